import { jetstreamManager, type ConsumerConfig } from "@nats-io/jetstream";
import { nanos } from "@nats-io/transport-node";
import assert from "node:assert/strict";
import { test } from "node:test";
import { formats } from "../../../src/index.ts";
import { nats } from "../../../src/nats.ts";
import { books, quietly } from "../../consumer/support.ts";
import { releases } from "../../history/using.ts";
import { testStream } from "./support.ts";

const expires = { inactive_threshold: nanos(3_600_000) };
const cases: [Partial<ConsumerConfig>, retention: "limits" | "interest" | "workqueue", refusal?: RegExp][] = [
  [{ max_deliver: 3 }, "limits", /max_deliver: 3.*Set max_deliver: -1/],
  [{ headers_only: true }, "limits", /headers_only/],
  [expires, "interest", /inactive_threshold.*"interest"/],
  [{ mem_storage: true }, "interest", /because of mem_storage/],
  [{ ...expires, deliver_policy: "new" }, "limits", /deliver_policy: "new"/],
  [expires, "limits"],
  [expires, "workqueue"],
  [{ deliver_policy: "new" }, "interest"],
];

for (const [config, retention, refusal] of cases)
  test(`${JSON.stringify(config)} with the retention ${retention} ${refusal ? "needs allowDrops" : "starts"}`, async (t) => {
    const at = await testStream(t);
    if (at === undefined) return;
    const { jetstream, stream, consumer } = at;
    const { streams, consumers } = await jetstreamManager(at.connection);
    await streams.delete(stream);
    await streams.add({ name: stream, subjects: [`${stream}.>`], retention });
    await consumers.add(stream, { durable_name: consumer, ack_policy: "explicit", ...config });
    await at.publish("{}", "p1");
    const { open, booked } = await releases(t);
    const start = (allowDrops: boolean | undefined) =>
      open({
        orders: {
          source: (route) => nats({ ...route, jetstream, stream, consumer, allowDrops }),
          format: formats.nats({ producer: "shop" }),
          handler: books("shop"),
        },
      }).start(quietly);
    if (refusal !== undefined) {
      const message = new RegExp(`${refusal.source}.*allowDrops: true`);
      await assert.rejects(start(undefined), { code: "invalid-option", message });
      assert.equal((await consumers.info(stream, consumer)).delivered.consumer_seq, 0);
    }
    await start(refusal && true);
    assert.equal((await booked(1)).length, 1);
  });
