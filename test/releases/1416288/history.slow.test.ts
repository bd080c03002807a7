// What the dump lacks. The real old release stores it.
import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { createAdmin, effectResults, formats, migrate, quarantine } from "../../../src/index.ts";
import type { Effect } from "../../../src/relay.ts";
import { listReplays, replay, replayFile } from "../../../src/replay.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import type { TestDatabase } from "../../support/postgres.ts";
import { until } from "../../support/wait.ts";
import { body, mended, openShop, payment } from "../shop.ts";
import { old, oldDatabase } from "./old-release.ts";

const done = (): never[] => [];
const reject = (): unknown => old.quarantine("no such account");
/** The old release only records a decision about many. Its caller carries it out, unless it is interrupted. */
const interrupted = { ...mended, expected: 1 };

async function convert(database: TestDatabase) {
  await migrate(database.pool, { schema: database.schema });
  const shop = openShop(database);
  const admin = createAdmin({ store: shop.encrypted });
  /** The status of an entry, its body, and that of its repair. */
  async function bodies(id: string): Promise<unknown[]> {
    const entry = (await admin.entry(id))!;
    return [
      entry.status,
      ...[entry.body, entry.repairedBody].map((one) => one?.payload && Buffer.from(one.payload).toString()),
    ];
  }
  return { ...shop, admin, bodies };
}

test("messages keep the bodies of all their entries, and an interrupted decision is finished", async (t) => {
  const database = await oldDatabase(t);
  const desk = database.inbox("desk");
  const entries = old.createQuarantine({ store: database.store });
  const work = (handler: unknown) => desk.work(handler, { untilDrained: true }).finished;
  await desk.process(payment("twice"), reject);
  await entries.retry("1", mended);
  await work(reject);
  await entries.repair("2", { payload: "12" }, mended);
  await work(done);
  await desk.process(payment(""), reject);
  await entries.repair("3", { producer: "shop", id: "named" }, mended);
  await desk.process(payment("chosen"), reject);
  await entries.retryMany({ consumer: "desk" }, interrupted);
  assert.equal((await entries.unfinished()).length, 1);
  await desk.process(payment("later"), reject);

  const { admin, bodies, withKeys, ...shop } = await convert(database);
  assert.deepEqual(await bodies("1"), ["retried", body, undefined]);
  assert.deepEqual(await bodies("2"), ["repaired", body, "12"]);
  assert.deepEqual([...(await shop.work("desk", 2, withKeys)).keys()].sort(), ["chosen", "named"]);
  assert.deepEqual(await bodies("5"), ["open", body, undefined]);
  assert.equal(await shop.outcome("desk", payment("twice")), "duplicate");
  assert.equal(await shop.outcome("desk", payment("twice", { payload: "12" })), "duplicate");
  await shop.route("desk", { handler: () => quarantine("no such account") }).process(payment("new"));
  assert.equal((await shop.entry({ messageId: "new" })).id, "6");

  await admin.erase("desk", { tenant: "", producer: "shop", id: "twice" }, mended);
  assert.deepEqual(await bodies("2"), ["repaired", undefined, undefined]);
});

test("effects keep their decisions and their digests, also after a repair", async (t) => {
  const database = await oldDatabase(t);
  const { store } = database;
  // An entry and a decision whose numbers the effects have too.
  await database.inbox("desk").process(payment("1"), reject);
  await old.createQuarantine({ store }).discard("1", mended);
  const ids = ["chosen", "discarded", "open", "repaired"];
  await database
    .inbox("orders")
    .process(payment("order", { tenant: "acme" }), (_: unknown, { outbox }: any) => {
      for (const id of ids)
        outbox.send({ tenant: "acme", destination: "bank", id, key: id, type: id, payload: "5" });
    });
  const digests = new Map<string, string>();
  const bank = ({ id, digest }: Effect): unknown => digests.set(id, digest) && old.refused("closed");
  const relay = old.createRelay({ store, destinations: { bank } });
  const refusals = old.createOutboxConsole({ store });
  await relay.start();
  await until(async () => (await refusals.count()) === ids.length).finally(() => relay.stop());
  await refusals.discard((await refusals.list({ type: "discarded" }))[0].id, {
    ...mended,
    why: "paid in cash",
  });
  await refusals.repair((await refusals.list({ type: "repaired" }))[0].id, { payload: "6" }, mended);
  await refusals.retryMany({ type: "chosen" }, interrupted);
  assert.equal((await refusals.unfinished()).length, 1);

  const { admin, bodies, encrypted, withKeys, entry, send } = await convert(database);
  const idOf = async (messageId: string): Promise<string> => (await entry({ messageId }, admin)).id;
  await admin.repair(await idOf("open"), { payload: "7" }, mended);
  const sent = await send("bank", 3, withKeys);
  assert.deepEqual(sent.map((effect) => `${effect.id} ${effect.text()}`).sort(), [
    "chosen 5",
    "open 7",
    "repaired 6",
  ]);
  for (const { id, digest } of sent) assert.equal(digest, digests.get(id));
  assert.deepEqual(await bodies(await idOf("repaired")), ["repaired", "5", "6"]);
  assert.deepEqual(await bodies(await idOf("open")), ["repaired", "5", "7"]);
  assert.deepEqual(await bodies(await idOf("discarded")), ["discarded", "5", undefined]);
  assert.equal((await entry({ messageId: "discarded" }, admin)).why, "paid in cash");
  assert.deepEqual((await admin.decisions()).find(({ why }) => why === "paid in cash")?.subject, {
    id: await idOf("discarded"),
  });
  const results = await effectResults(
    encrypted,
    ids.map((id) => ({ destination: "bank", tenant: "acme", producer: "orders", id })),
  );
  assert.deepEqual(
    results.map(({ outcome }) => outcome),
    ["sent", "discarded", "sent", "sent"],
  );
});

test("replays, retired consumers and sources, file positions and outages are kept", async (t) => {
  const database = await oldDatabase(t);
  const { pool, schema, store } = database;
  const folder = mkdtempSync(join(tmpdir(), "inbox-converted-"));
  onTestEnd(t, () => rmSync(folder, { recursive: true }));
  const file = join(folder, "orders.ndjson");
  writeFileSync(file, '{"id":"1"}\n{"id":"2"}\n');
  const byId = { producer: "shop", idPath: "/id" };
  const policy = { kind: "projection", name: "balances", version: 2, of: "first" } as const;
  const lines = { from: file, identity: old.formats.json(byId) };
  await database.inbox("first").run(old.ndjson(lines), done).finished;
  await old.replay(pool, { schema, policy, source: old.replayFile(lines), handler: done, ...mended })
    .finished;
  await old.retire(pool, { schema, consumer: "first", successor: old.projection("balances", 2), ...mended });
  for (const name of ["gone", "queue"]) await database.inbox("second").caughtUp(name);
  await old.createRetentionAdmin({ store }).retire("second", "gone", mended);
  await pool.query("insert into source_stop values ('second', 'queue', '2020-01-01Z', '2020-01-03Z')");
  const positions = (await pool.query("select * from cursor order by 1, 2")).rows;
  assert.notDeepEqual(positions, []);

  const shop = await convert(database);
  assert.deepEqual((await pool.query("select * from bookmark order by 1, 2")).rows, positions);
  assert.deepEqual(
    (await shop.admin.decisions()).map(({ kind }) => kind),
    ["retire-source", "retire"],
  );
  await assert.rejects(shop.consumer("first").runDue({ timeLimitMs: 120_000 }), { code: "consumer-retired" });
  assert.equal(await shop.outcome("second", payment("1")), "applied");
  const stopped = await pool.query("select source from source where stopped @> '2020-01-02Z'::timestamptz");
  assert.deepEqual(stopped.rows, [{ source: "queue" }]);
  await replay({
    consumer: shop.consumer("balances@2", { format: formats.json(byId), handler: shop.book("again") }),
    route: "main",
    policy,
    source: (route) => replayFile({ ...route, from: file }),
    fromStart: true,
    ...mended,
  }).finished;
  assert.deepEqual(await shop.booked("again"), []);
  assert.deepEqual((await listReplays(shop.store)).map(({ id }) => id).sort(), ["1", "2"]);
});

test("an S3 event whose sequencer ends in zeros is still a duplicate", async (t) => {
  const database = await oldDatabase(t);
  const s3 = { bucket: { name: "invoices" }, object: { key: "17.pdf", sequencer: "0055AED6DCD9028100" } };
  const delivery = { body: JSON.stringify({ Records: [{ eventName: "ObjectCreated:Put", s3 }] }) };
  assert.equal(
    (await database.inbox("files").process(old.formats.s3().read(delivery)[0].received, done)).outcome,
    "applied",
  );

  const { route } = await convert(database);
  const [item] = formats.s3().read(delivery);
  assert.ok(item?.kind === "message");
  assert.equal((await route("files").process(item.received)).outcome, "duplicate");
});
