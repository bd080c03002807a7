import assert from "node:assert/strict";
import test from "node:test";
import { formats } from "../../../src/index.ts";
import { pubsub } from "../../../src/pubsub.ts";
import { pubsubDestination, type Destination } from "../../../src/relay.ts";
import { isAgain, isSent, type Answer } from "../../../src/relay/answer.ts";
import { effectOf } from "../../../src/relay/effect.ts";
import { testOutbox } from "../../outbox/support.ts";
import { effect, startRelay, taken } from "../../relay/support.ts";
import { faultProxy } from "../../support/fault-proxy.ts";
import { localPubsub } from "../../support/pubsub-client.ts";
import { until } from "../../support/wait.ts";
import { roundTrip } from "../round-trip.ts";
import { testTopic } from "./support.ts";

type Given = NonNullable<Parameters<typeof taken>[0]>;

async function deliver(destination: Destination, list: readonly Given[]) {
  const effects = list.map((more, i) =>
    effectOf("there", taken({ digest: String(i).padStart(32, "0"), ...more })),
  );
  const answers = await destination.deliverBatch!(effects, { signal: new AbortController().signal });
  await destination.close!();
  return answers;
}

const kindOf = (answer: Answer | undefined): string =>
  answer === undefined
    ? "-"
    : isSent(answer)
      ? "sent"
      : !isAgain(answer)
        ? "refused"
        : answer.ambiguous
          ? "unclear"
          : "again";

for (const identity of [formats.header({ idHeader: "id", producer: "orders" }), formats.cloudevents()])
  test(`what is published twice is applied once and in order by a route with the format ${identity.name}`, async (t) => {
    const topic = await testTopic(t, { enableMessageOrdering: true });
    if (topic === undefined) return;
    const { client, name } = topic;
    const rows = await roundTrip(t, {
      destination: pubsubDestination({ client, topic: name }),
      source: pubsub({ client, subscription: name, identity }),
      ...{ copies: 2, keyed: true },
    });
    for (const { key, id } of rows) {
      assert.match(key!, /^account \d$/);
      assert.match(id, identity.name === "cloudevents" ? /^receipt\/\d+$/ : /^sha256-/);
    }
  });

test("an effect that Pub/Sub cannot carry is refused, and holds up only the later ones of its key", async (t) => {
  const topic = await testTopic(t);
  if (topic === undefined) return;
  const headers = { note: "x".repeat(1_025) };
  const answers = await deliver(pubsubDestination({ client: topic.client, topic: topic.topic }), [
    ...[{ key: "a" }, { key: "a", headers }, { key: "a" }],
    ...[{ key: "b".repeat(2_000) }, { headers }, {}],
  ]);
  assert.deepEqual(answers.map(kindOf), ["sent", "refused", "-", "sent", "refused", "sent"]);
  assert.equal(await topic.unacknowledged(), 3);
});

test("a missing topic and a refused permission are the destination's fault, and say what to do", async (t) => {
  const topic = await testTopic(t, {}, "deny-Publish");
  if (topic === undefined) return;
  const { client } = topic;
  assert.throws(() => pubsubDestination({ client, topic: "a b" }), { code: "invalid-option" });
  for (const [name, message] of [
    ["missing", /does not exist/],
    [topic.name, /pubsub.topics.publish/],
  ] as const) {
    const [answer] = await deliver(pubsubDestination({ client, topic: name }), [{ key: "a" }]);
    assert.ok(answer !== undefined && isAgain(answer));
    assert.deepEqual([answer.fault, answer.ambiguous], ["destination", false]);
    assert.match(String(answer.error), message);
  }
});

test("after failed publishes, a key goes on in its order", async (t) => {
  const topic = await testTopic(t, { enableMessageOrdering: true });
  if (topic === undefined) return;
  const proxy = await faultProxy(t, topic.facts);
  const place = await testOutbox(t);
  const client = localPubsub(`${proxy.host}:${proxy.port}`);
  await startRelay(t, place, {
    there: pubsubDestination({ client, topic: topic.name, maxBatch: 2, retry: { delayMs: 10 } }),
  });
  const ids = Array.from({ length: 9 }, (_, i) => `e${i}`);
  const send = (list: string[]) =>
    place.commit((tx) =>
      place.outbox.sendAll(
        tx,
        list.map((id) => effect(id, { key: "k" })),
      ),
    );
  await send(ids.slice(0, 3));
  await until(place.waiting, (waiting) => waiting.length === 0);
  proxy.refuses = true;
  proxy.cutAll();
  await send(ids.slice(3, 6));
  await until(place.attempts, (lines) => lines.some((line) => line.endsWith(": ambiguous")));
  await send(ids.slice(6));
  proxy.refuses = false;
  await until(place.waiting, (waiting) => waiting.length === 0);

  const { subscriber, subscription } = topic;
  const arrived: string[] = [];
  while ((await topic.unacknowledged()) > 0) {
    const [{ receivedMessages }] = await subscriber.pull({ subscription, maxMessages: 10 });
    arrived.push(...receivedMessages!.map(({ message }) => message!.attributes!["ce-id"]!));
    await subscriber.acknowledge({ subscription, ackIds: receivedMessages!.map(({ ackId }) => ackId!) });
  }
  assert.deepEqual(arrived, ids);
});
