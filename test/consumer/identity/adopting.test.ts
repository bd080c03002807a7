import assert from "node:assert/strict";
import { mkdtempDisposableSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { alreadyApplied, formats, ignored, type Consumer, type MessageHandler } from "../../../src/index.ts";
import { replayFile, type RouteReplayOptions } from "../../../src/replay.ts";
import { applied, correction, rebuild, releases, replayed } from "../../history/using.ts";
import { loadRecipe } from "../../inbox/adopting-recipes.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { books } from "../support.ts";

const plain = { producerPath: "/from", idPath: "/id", keyPath: "/id" };
const [before, after] = [
  formats.json(plain),
  formats.json({ ...plain, producerAliases: { checkout: "payments" } }),
];
const common = { history: "7d", handler: books("orders") };
const fingerprint = { by: "json", except: ["/from"] } as const;
const event = (producer: string, id: string) => ({ producer, id, json: { from: producer, id } });
const underBoth = (...ids: string[]) => ids.flatMap((id) => [event("checkout", id), event("payments", id)]);

async function send(consumer: Consumer, events: readonly ReturnType<typeof event>[]): Promise<string[]> {
  return Array.fromAsync(events, async (one) => (await consumer.route("orders").process(one)).outcome);
}

function fileOf(t: TestContext, events: readonly ReturnType<typeof event>[]): RouteReplayOptions["source"] {
  const directory = mkdtempDisposableSync(join(tmpdir(), "adopting-"));
  onTestEnd(t, () => directory.remove());
  const from = join(directory.path, "events.ndjson");
  writeFileSync(from, events.map(({ json }) => `${JSON.stringify(json)}\n`).join(""));
  return (route) => replayFile({ ...route, from });
}

/** The recipe of release 0.13.0. */
const withOldProducer =
  (consumer: () => Consumer, handler: MessageHandler): MessageHandler =>
  async (message, context) => {
    if (message.producer !== "checkout") return handler(message, context);
    const former = { producer: "payments", id: message.id, payload: message.bytes };
    const { outcome } = await consumer()
      .route("renamed")
      .processInTransaction(context.tx, former, () => undefined);
    return outcome === "applied" ? handler(message, context) : ignored("known under the old producer");
  };

test("an event under two names is applied once, by requests and by calls", async (t) => {
  const { open, bookings, pool } = await releases(t);
  const webhook = { verify: false, keepFailed: true } as const;
  const route = () =>
    open({ orders: { ...common, format: after, webhook } }, { fingerprint }).route("orders");
  const [one, other] = [route(), route()];
  const post = (body: object) =>
    one.fetch(new Request("http://localhost/", { method: "POST", body: JSON.stringify(body) }));
  await post(event("checkout", "1").json);
  await other.process(event("checkout", "2"));
  for (const copy of underBoth("1", "2"))
    assert.deepEqual(
      [(await post(copy.json)).status, (await other.process(copy)).outcome],
      [204, "duplicate"],
    );
  const tx = await pool.connect();
  await tx.query("begin");
  const { outcome } = await one.processInTransaction(tx, event("checkout", "1"), () => assert.fail());
  await tx.query("commit").finally(() => tx.release());
  assert.equal(outcome, "duplicate");
  assert.deepEqual((await bookings()).sort(), ["orders: 1", "orders: 2"]);
  assert.deepEqual((await pool.query("select distinct producer from inbox.seen")).rows, [
    { producer: "payments" },
  ]);
});

test("an alias that comes late still knows the ids under the new name, and cannot be removed unnoticed", async (t) => {
  const { open, pool } = await releases(t);
  const release = (format: typeof before) => open({ orders: { ...common, format } }, { fingerprint });
  await send(release(before), [event("checkout", "1"), event("payments", "2")]);
  assert.deepEqual(await send(release(after), underBoth("1", "2")), Array(4).fill("duplicate"));
  await pool.query("update inbox.route_identity set changed_at = changed_at - interval '8 days'");
  await assert.rejects(send(release(before), underBoth("1")), {
    message: /acceptChangeFrom: \{ producerAliases: "checkout as payments" \}/,
  });
});

test("after the recipe withOldProducer, repeats, replays and a backfill get each event once", async (t) => {
  const { open, bookings } = await releases(t);
  const withRecipe = (format: typeof before): Consumer => {
    const handler = withOldProducer(() => consumer, common.handler);
    const consumer = open(
      { orders: { ...common, format, handler }, renamed: { handler() {} } },
      { fingerprint },
    );
    return consumer;
  };
  const old = withRecipe(before);
  await send(old, [...underBoth("1"), ...underBoth("2").reverse(), event("checkout", "3")]);
  await old.route("orders").accept(event("checkout", "4"));
  const next = withRecipe(after);
  assert.deepEqual(await send(next, underBoth("4")), ["stored", "stored"]);
  await next.runDue({ timeLimitMs: 20_000 });
  const last = open({ orders: { ...common, format: after } }, { fingerprint });
  const all = underBoth("1", "2", "3", "4");
  assert.deepEqual(await send(last, all), Array(8).fill("duplicate"));
  assert.deepEqual(await applied(last), { known: 1 });
  assert.deepEqual(await bookings(), ["orders: 1", "orders: 2", "orders: 3", "orders: 4"]);
  for (const [name, source] of [
    ["file", fileOf(t, all)],
    ["history", { history: true }],
  ] as const)
    for (const policy of [
      { ...rebuild, consumer: name },
      { ...correction, migration: name },
    ]) {
      const { messages } = await replayed(last, { policy, source, allowDoubts: true });
      assert.deepEqual(messages.map(({ producer, id }) => `${producer} ${id}`).sort(), [
        "payments 1",
        "payments 2",
        "payments 3",
        "payments 4",
      ]);
    }
});

test("wrong aliases are refused", () => {
  for (const producerAliases of [{ a: "" }, { a: 1 }, ["a"], "a", new Map(), { a: "a" }, { c: "b", b: "a" }])
    assert.throws(() => formats.cloudevents({ producerAliases } as never), {
      code: "invalid-option",
      message: /producerAliases/,
    });
});

test("a correction and a backfill leave alone what withOldTable has skipped, and a rebuild gets it", async (t) => {
  const { open, pool, bookings } = await releases(t);
  await pool.query(
    "create table public.processed_messages (message_id text primary key); insert into processed_messages values ('old')",
  );
  const withOldTable = loadRecipe("withOldTable", { alreadyApplied }) as (
    handler: MessageHandler,
  ) => MessageHandler;
  const events = [event("payments", "old"), event("payments", "new")];
  await send(open({ orders: { ...common, format: before, handler: withOldTable(common.handler) } }), [
    ...events,
    ...events,
  ]);
  const later = open({ orders: { ...common, format: before } });
  assert.deepEqual((await replayed(later, { policy: correction })).ids, ["new"]);
  const source = fileOf(t, events);
  assert.deepEqual((await replayed(later, { policy: { ...correction, migration: "file" }, source })).ids, [
    "new",
  ]);
  assert.deepEqual(await applied(later), { known: 1 });
  assert.deepEqual((await replayed(later)).ids.sort(), ["new", "old"]);
  assert.deepEqual(await bookings(), ["orders: new"]);
});
