import assert from "node:assert/strict";
import { test } from "node:test";
import { headers } from "@nats-io/transport-node";
import { natsDestination } from "../../../src/brokers/nats/destination.ts";
import { kindOf } from "../../../src/relay/answer.ts";
import { effectOf } from "../../../src/relay/effect.ts";
import { taken } from "../../relay/support.ts";

test("only a sequence above 0 confirms an effect, even if the stream calls it a duplicate", async () => {
  const kinds: string[] = [];
  for (const seq of [0, 7])
    for (const duplicate of [false, true]) {
      const jetstream = { publish: () => Promise.resolve({ stream: "ORDERS", seq, duplicate }) };
      const destination = natsDestination({ jetstream, headers, subject: "orders" });
      kinds.push(
        kindOf(
          await destination.deliver!(effectOf("there", taken()), { signal: new AbortController().signal }),
        ),
      );
    }
  assert.deepEqual(kinds, ["again", "again", "sent", "sent"]);
});
