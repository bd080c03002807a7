import assert from "node:assert/strict";
import test from "node:test";
import { rabbitmqDestination } from "../../../src/brokers/rabbitmq/destination.ts";
import { kindOf } from "../../../src/relay/answer.ts";
import { effectOf } from "../../../src/relay/effect.ts";
import { taken } from "../../relay/support.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { clientOf, drive, idOf, testQueue, until } from "./support.ts";

test("headers beyond the client's buffer are refused, and those just within it are sent", async (t) => {
  const at = await testQueue(t);
  if (at === undefined) return;
  const destination = rabbitmqDestination({ client: clientOf(at.url), queue: at.queue, uriSource: true });
  onTestEnd(t, () => destination.close?.());
  for (const [bytes, expected] of [
    [66_000, "refused"],
    [65_000, "sent"],
  ] as const) {
    const effect = effectOf(
      "there",
      taken({ tenant: "acme", producer: "shop", headers: { large: "x".repeat(bytes) } }),
    );
    assert.equal(kindOf(await destination.deliver!(effect, { signal: t.signal })), expected);
  }
  const message = await at.admin.get(at.queue);
  assert.equal(message && message.properties.headers?.["cloudEvents:source"], "acme%7Cshop");
});

test("a queue whose node is down does not count as deleted", async (t) => {
  const at = await testQueue(t);
  if (at === undefined) return;
  const first = await clientOf(at.url)();
  let calls = 0;
  const client = async () => {
    if (++calls === 1) return first;
    if (calls > 3) return clientOf(at.url)();
    throw new Error(
      "NOT_FOUND - home node 'rabbit@b' of durable queue 'q' in vhost '/' is down or inaccessible",
    );
  };
  const driven = await drive(t, { client, queue: at.queue, timing: { missingQueueMs: 0 } });
  await first.close();
  await until(() => calls > 3);
  await at.publish("{}", { messageId: "a" });
  assert.equal(idOf(await driven.next()), "a");
});
