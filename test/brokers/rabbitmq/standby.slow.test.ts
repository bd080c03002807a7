import assert from "node:assert/strict";
import test from "node:test";
import { clientOf, drive, idOf, testQueue } from "./support.ts";

const single = { "x-queue-type": "quorum", "x-single-active-consumer": true };
const setups = {
  "the queue's facts": [{ "x-delivery-limit": 20 }, { queueFacts: { singleActiveConsumer: true } }],
  "only a prefetch": [{ "x-delivery-limit": 20 }, { queueFacts: {}, prefetch: 10 }],
  "the broker's own delivery limit": [{}, { queueFacts: { singleActiveConsumer: true } }],
} as const;

for (const [name, [queueArguments, given]] of Object.entries(setups)) {
  test(`the standby goes on in order when the active consumer stops, with ${name}`, async (t) => {
    const at = await testQueue(t, { ...single, ...queueArguments });
    if (at === undefined) return;
    const options = { client: clientOf(at.url), queue: at.queue, ...given };
    const active = await drive(t, options, { maxInHand: 10 });
    const standby = await drive(t, options, { maxInHand: 10 });
    const ids = Array.from({ length: 30 }, (_, i) => `m${i}`);
    for (const messageId of ids) await at.publish("{}", { messageId });

    const inHand = await active.take(10);
    await active.source.stop();
    await active.source.settle(inHand.map((delivery, i) => [delivery, { kind: i < 3 ? "ack" : "release" }]));
    await active.source.close();

    for (const id of ids.slice(3)) {
      const delivery = await standby.next();
      assert.equal(idOf(delivery), id);
      await standby.settle(delivery);
    }
  });
}
