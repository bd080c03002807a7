import assert from "node:assert/strict";
import test from "node:test";
import { nats } from "../../src/nats.ts";
import { formats, type MessageHandler, type Message, type RouteContext } from "../../src/index.ts";
import { replay } from "../../src/replay.ts";
import { testStream } from "../brokers/nats/support.ts";
import { books, quietly } from "../consumer/support.ts";
import { importReleased } from "../releases/build-release.ts";
import { lastRelease } from "../releases/releases.ts";
import { eachKind, entry, feed, sharingIds, type SenderName, type Sent } from "../senders/events.ts";
import { senderRoutes, type current } from "../senders/routes.ts";
import { cases } from "../senders/support.ts";
import { applied, correction, decider, order, rebuild, releases, replayed } from "./using.ts";

const route = { history: "7d" };
const names = Object.keys(cases) as SenderName[];
const lists = (["adyen", "sendgrid", "meta"] as const).map((sender) => ({
  sender,
  webhook: cases[sender].request([7, 8, 9], ""),
}));
const comments = (time: number): Sent[] => [
  feed("comment", "add", time),
  entry({ field: "comments", value: { id: "7" } }, time),
];
const all = [
  ...eachKind(1),
  ...lists,
  ...sharingIds("a").flatMap(([first, second]) => [first, second]),
  ...comments(1),
];
const events = all.length + 2 * lists.length;

function seen(message: Message): string {
  const { producer, id, key, type, time, headers } = message;
  return JSON.stringify([producer, id, key, type, time, headers, message.text()]);
}

test("a correction from the history gets every event of each sender as its handler did, once", async (t) => {
  const { open, codes } = await senderRoutes(t);
  const first: string[] = [];
  const { consumer, send } = open({ route, before: (message) => first.push(seen(message)) });
  await send(...all);
  assert.deepEqual([names.length, first.length], [10, events]);
  const again: string[] = [];
  for (const name of [...names, ...names]) {
    function handler(message: Message, context: object): void {
      assert.equal((context as RouteContext).request!.method, "POST");
      again.push(seen(message));
    }
    assert.equal((await replayed(consumer, { route: name, policy: correction, handler })).warned, "");
  }
  assert.deepEqual([again.sort(), await codes()], [first.sort(), []]);
});

test("after a rebuild from the history, each sender's repeat is a duplicate", async (t) => {
  const { open, codes, bookings } = await senderRoutes(t);
  await open({ route }).send(...all);
  const view = open({ options: { name: "view" } });
  for (const name of names)
    await replay({
      consumer: view.consumer,
      route: name,
      policy: rebuild,
      source: { history: true },
      ...decider,
    }).finished;
  assert.equal((await bookings()).length, 2 * events);
  await view.send(...all.toReversed(), ...comments(2));
  assert.deepEqual([(await bookings()).length, await codes()], [2 * events, []]);
});

test("each sender's ignored events are applied once, also those that share an id or come under two", async (t) => {
  const { open, codes, bookings } = await senderRoutes(t);
  await open({ route: { ...route, ignore: () => true } }).send(...all, ...comments(2));
  const { consumer, send } = open({ route });
  for (const name of [...names, ...names]) await applied(consumer, name);
  assert.equal((await bookings()).length, events);
  await send(...all.toReversed(), ...comments(3));
  assert.deepEqual([(await bookings()).length, await codes()], [events, []]);
  let rebuilt = 0;
  for (const name of names) rebuilt += (await replayed(consumer, { route: name })).ids.length;
  assert.deepEqual([rebuilt, await codes()], [events, []]);
});

test("a rollback to the last release and a route without history leaves a gap that a rebuild refuses, also beside a route with the same producer", async (t) => {
  const release = (await importReleased(lastRelease, ["src/index.ts", "src/senders.ts"])) as typeof current;
  const { open, options, closing, pool } = await releases(t);
  const handler = (): void => undefined;
  const routes = { orders: { ...route, handler }, others: { handler } };
  await open(routes).route("orders").process(order("a"));
  const older = closing(
    release.defineConsumer({ ...options, routes: { orders: { handler }, others: { handler } } }),
  );
  await older.route("orders").process(order("b"));
  const consumer = open(routes);
  await assert.rejects(replayed(consumer), /lacks 1 message, such as "b"/);
  await consumer.route("orders").process(order("c"));
  await assert.rejects(replayed(consumer), /lacks 1 message, such as "b"/);
  assert.match(
    (await replayed(consumer, { policy: correction, allowDoubts: true })).warned,
    /lacks 1 message/,
  );

  await open({ orders: { ...routes.orders, ignore: () => true } })
    .route("orders")
    .process(order("d"));
  assert.deepEqual(await applied(consumer), { applied: 1 });
  assert.equal((await older.route("orders").process(order("d"))).outcome, "duplicate");
  const [decision] = await release.createAdmin({ store: release.postgres(pool) }).decisions();
  assert.equal(decision!.subject["appliedFromHistory"], 1);
});

test("a correction from the history gets what came from NATS, with its origin", async (t) => {
  const at = await testStream(t);
  if (at === undefined) return;
  const { open, booked } = await releases(t);
  const first: Message[] = [];
  const { jetstream, stream, consumer: durable } = at;
  const consumer = open({
    orders: {
      ...route,
      format: formats.nats({ producer: "payments" }),
      keyless: "parallel",
      source: (own) => nats({ ...own, jetstream, stream, consumer: durable }),
      handler: (message: Message, context: Parameters<MessageHandler>[1]) => (
        first.push(message),
        books("shop")(message, context)
      ),
    },
  });
  for (const id of ["a", "b", "c"]) await at.publish(`"${id}"`, id, { trace: id });
  await consumer.start(quietly);
  await booked(3);
  const parts = (messages: readonly Message[]) =>
    messages.map((one) => seen(one) + JSON.stringify(one.origin)).sort();
  assert.deepEqual(parts((await replayed(consumer, { policy: correction })).messages), parts(first));
  assert.deepEqual((await replayed(consumer, { policy: correction })).ids, []);
});
