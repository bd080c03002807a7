import assert from "node:assert/strict";
import { resolve } from "node:path";
import { test, type TestContext } from "node:test";
import { doctor } from "../../../src/doctor/doctor.ts";
import * as today from "../../../src/index.ts";
import { carryOutErase, planErase } from "../../../src/operate/erase-matching.ts";
import { rekey, type RekeyResult } from "../../../src/operate/rekey.ts";
import { leftCount } from "../../../src/store/quarantine/decision.ts";
import { createResealer, type Resealer } from "../../../src/store/sealer.ts";
import { runHere } from "../../cli/in-process.ts";
import { finished, spawnInbox } from "../../cli/run-inbox.ts";
import { shop } from "../../consumer/support.ts";
import { importReleased } from "../../releases/build-release.ts";
import { lastRelease, releasesFrom } from "../../releases/releases.ts";
import { restoreDump } from "../../releases/restore-dump.ts";
import { openShop, payloadKeys as keysOfDumps } from "../../releases/shop.ts";
import { storedCases } from "../../releases/stored-cases.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { ownServer, testDatabase } from "../../support/postgres.ts";
import { until } from "../../support/wait.ts";
import { keysOf } from "./support.ts";
import { TestRoute } from "../../support/route.ts";

const { createAdmin, postgres } = today;
const ann = { by: "ann", why: "leaked" };
const both = keysOf("new", "old");
const config = resolve(import.meta.dirname, "../../cli/handlers/rotated-keys.ts");
const command = ["rekey", "--config", config, "--by", "ann", "--why", "leaked"];
const patiently = { timeLimitMs: 120_000 };

interface Order {
  readonly mails?: readonly { readonly id: string; readonly json: string; readonly key?: string }[];
  readonly replaces?: true;
  readonly refusal?: string;
}

const order = (id: string, json: Order = {}) => ({ producer: "web", id, payload: JSON.stringify(json) });
const mailing = (id: string) => order(id, { mails: [{ id, json: id }] });
const keysIn = ({ uses }: RekeyResult): readonly string[] => [...new Set(uses.map(({ key }) => key))];

async function stage(t: TestContext, tenants: readonly string[] = []) {
  const { url, pool, options, closing } = await shop(t, tenants);
  const mails: string[] = [];
  const store = postgres(pool, { payloadKeys: both });
  function serve(payloadKeys: today.PayloadKeys, name = "shop", library = today) {
    const consumer = closing(
      library.defineConsumer({
        ...options,
        name,
        payloadKeys,
        destinations: {
          email: { deliver: (effect) => (mails.push(effect.json() as string), library.sent()) },
        },
        routes: {
          orders: {
            history: "7d",
            async handler(message, { outbox }) {
              const { mails = [], replaces, refusal } = message.json() as Order;
              if (refusal !== undefined)
                return library.quarantine(`no account for ${refusal.toUpperCase()}!`);
              for (const mail of mails)
                if (replaces)
                  assert.equal(await outbox.replace({ destination: "email", ...mail }), "replaced");
                else outbox.send({ destination: "email", ...mail });
              return undefined;
            },
          },
        },
      }),
    );
    return { orders: consumer.route("orders"), runDue: () => consumer.runDue(patiently) };
  }
  /** `meanwhile` runs once, after rekey has read its first body or text, and before it writes. */
  async function run(meanwhile?: () => Promise<unknown>): Promise<RekeyResult> {
    const real = await createResealer(both);
    let once: Promise<unknown> | undefined;
    const resealer: Resealer = {
      ...real,
      body: async (...given) => (await (once ??= meanwhile?.()), real.body(...given)),
      text: async (...given) => (await (once ??= meanwhile?.()), real.text(...given)),
    };
    return rekey(store, { resealer, decider: ann, consumer: "shop", destinations: ["email"] });
  }
  return {
    url,
    pool,
    store,
    mails,
    serve,
    run,
    old: serve(keysOf("old")),
    admin: createAdmin({ store }),
    inbox: (...more: string[]) => runHere([...command, ...more], { env: { DATABASE_URL: url } }),
    column: async (text: string) =>
      (await pool.query<unknown[]>({ text, rowMode: "array" })).rows.map(([one]) => one),
  };
}

for (const release of ["this release", lastRelease] as const)
  test(`${release} reads what rekey has written, without the old key`, async (t) => {
    const { old, serve, inbox, mails, pool, admin } = await stage(t);
    await old.orders.process(mailing("applied"));
    await old.orders.process(order("refused", { refusal: "jane" }));
    await old.orders.accept(mailing("stored"));
    const { code, stderr } = await inbox();
    assert.equal(code, 0, stderr);
    assert.match(
      stderr,
      /No stored data in the schema "inbox" needs the key "old" any more.\n.*backups.*replica/,
    );
    assert.match(
      (await inbox()).stderr,
      /^Encrypted 0 rows.*\nNo stored data .* needs any key but the key "new"/,
    );
    assert.deepEqual(
      (await admin.decisions(9)).map(({ why, subject }) => [why, subject]),
      [["leaked", { rekey: "new" }]],
    );

    const library: typeof today =
      release === "this release"
        ? today
        : ((await importReleased(release, ["src/index.ts"])) as typeof today);
    const reader = library.createAdmin({ store: library.postgres(pool, { payloadKeys: keysOf("new") }) });
    assert.match((await reader.listQuarantine())[0]!.error, /no account for JANE/);
    const found = await reader.eraseMatching("shop", { text: "mails" }, ann, { dryRun: true });
    assert.deepEqual([found.matched, found.unsearched.keyMissing, found.unsearched.damaged], [2, 0, 0]);
    await serve(keysOf("new"), "shop", library).runDue();
    assert.deepEqual(mails.sort(), ["applied", "stored"]);
  });

for (const release of ["1416288", ...releasesFrom("c6d1c702")] as const)
  test(`a database of ${release} opens with the new key alone`, async (t) => {
    // Several dumps have the schema tenant_7.
    const database = await testDatabase(t, { url: (await ownServer(t)).url });
    const { pool, schema } = database;
    await restoreDump(release, database);
    await today.migrate(pool, { schema });
    const resealer = await createResealer({ ...both, byId: (id) => both.byId(id) ?? keysOfDumps.byId() });
    const encrypted = postgres(pool, { schema, payloadKeys: keysOf("new") });
    const result = await rekey(encrypted, { resealer, decider: ann });
    assert.deepEqual([keysIn(result), result.unencrypted > 0], [["new"], true]);
    await storedCases["encrypted payloads"]!(openShop(database, keysOf("new")));
  });

for (const way of ["process", "accept"] as const)
  test(`rekey does not undo an erasure of a row that it has read, after ${way}`, async (t) => {
    const { old, run, admin, column } = await stage(t);
    for (const id of ["erased", "kept"]) await old.orders[way](order(id));
    const result = await run(() =>
      admin.erase("shop", { tenant: "", producer: "web", id: "erased" }, ann, { discard: true }),
    );
    assert.deepEqual([result.rekeyed, keysIn(result)], [1, ["new"]]);
    const table = way === "process" ? "inbox_history" : "waiting";
    assert.deepEqual(await column(`select message_id from inbox.${table} where payload is not null`), [
      "kept",
    ]);
  });

test("an erasure clears an error that was encrypted again after its search", async (t) => {
  const { old, run, store, column } = await stage(t);
  for (const id of ["jane", "john"]) await old.orders.process(order(id, { refusal: id }));
  const plan = await planErase([store], "shop", { text: "for JANE!" });
  await run();
  await rekey(store, { resealer: await createResealer(keysOf("newer", "new")), decider: ann });
  await carryOutErase(plan, ann, {});
  assert.deepEqual(await column("select left(error, 17) from inbox.quarantine order by id"), [
    "(erased)",
    "sealed-text:newer",
  ]);
});

test("rekey does not undo a handler's replace, even one with the old key", async (t) => {
  const { old, run, serve, mails } = await stage(t);
  await old.orders.process(mailing("first"));
  const second = order("second", { replaces: true, mails: [{ id: "first", json: "second" }] });
  assert.deepEqual(keysIn(await run(() => old.orders.process(second))), ["new"]);
  await serve(keysOf("new")).runDue();
  assert.deepEqual(mails, ["second"]);
});

test("a row does not get the body of another row whose place it has taken", async (t) => {
  const { old, run, serve, mails, pool } = await stage(t);
  for (const id of ["gone", "moved"]) await old.orders.accept(mailing(id));
  await run(async () => {
    await pool.query("delete from inbox.waiting where message_id = 'gone'");
    await pool.query("vacuum full inbox.waiting");
  });
  await serve(keysOf("new")).runDue();
  assert.deepEqual(mails, ["moved"]);
});

test("rekey finds bodies and errors that move to another table while it runs", async (t) => {
  const { old, run, admin, pool, column } = await stage(t);
  await old.orders.process(order("refused", { refusal: "jane" }));
  const result = await run(async () => {
    await admin.repair("1", { payload: "{}" }, ann);
    await pool.query(
      "insert into inbox.attempt (queue, outcome, error) select queue, 'failed', error from inbox.quarantine",
    );
  });
  assert.deepEqual(keysIn(result), ["new"]);
  const keys =
    "select original_key_id from inbox.quarantine union select split_part(error, ':', 2) from inbox.attempt";
  assert.deepEqual(await column(keys), ["new"]);
});

const manyMails = Array.from({ length: 3_000 }, (_, i) => ({ id: `m${i}`, json: `${i}`, key: `k${i % 7}` }));

async function requestMany({ old }: Awaited<ReturnType<typeof stage>>): Promise<void> {
  for (let at = 0; at < manyMails.length; at += 100)
    await old.orders.process(order(`o${at}`, { mails: manyMails.slice(at, at + 100) }));
}

const byKey = (mails: readonly string[]): readonly string[] =>
  mails.toSorted((a, b) => (Number(a) % 7) - (Number(b) % 7));

test("beside rekey, a relay sends each effect once and in the order of its key", async (t) => {
  const given = await stage(t);
  await requestMany(given);
  const relay = given.serve(both);
  const sending = until(relay.runDue, () => given.mails.length >= manyMails.length);
  await until(() => given.mails.length > 0);
  const result = await given.run();
  await sending;
  assert.deepEqual(keysIn(result), ["new"]);
  assert.deepEqual(byKey(given.mails), byKey(manyMails.map(({ json }) => json)));
});

test("a second run finishes a killed one, and a locked row keeps its key in use", async (t) => {
  const given = await stage(t);
  const { url, pool, inbox, serve, mails } = given;
  await requestMany(given);
  const holder = await pool.connect();
  onTestEnd(t, () => holder.release(true));
  await holder.query("begin; select from inbox.waiting where message_id = 'm5' for update");
  const child = spawnInbox(command, { env: { DATABASE_URL: url } });
  const ended = finished(child);
  await until(async () => ((await given.admin.decisions())[0]?.done ?? 0) > 0);
  child.kill("SIGKILL");
  assert.equal((await ended).code, null);
  const killed = (await given.admin.decisions())[0]!;
  assert.ok(killed.done > 0 && leftCount(killed) > 0);
  assert.deepEqual([killed.done + leftCount(killed), killed.finishedAt], [3_030, undefined]);
  const second = await inbox();
  assert.equal(second.code, 3);
  assert.match(second.stderr, /Left: 1 row under the key "old".\nRows were locked/);
  assert.doesNotMatch(second.stderr, /No stored data/);
  await holder.query("commit");
  assert.equal((await inbox()).code, 0);
  assert.equal(leftCount((await given.admin.decisions())[0]!), 0);
  await until(serve(keysOf("new")).runDue, () => mails.length >= manyMails.length);
  assert.deepEqual(byKey(mails), byKey(manyMails.map(({ json }) => json)));
});

test("rows that cannot be decrypted stay untouched, with exit code 3", async (t) => {
  const { old, serve, inbox, pool, column } = await stage(t);
  for (const id of ["sound", "damaged"]) await old.orders.accept(order(id));
  await serve(keysOf("lost")).orders.accept(order("lost"));
  await pool.query("update inbox.waiting set payload = payload || 'x' where message_id = 'damaged'");
  const others = "select w::text from inbox.waiting w where message_id <> 'sound' order by 1";
  const before = await column(others);
  const { code, stderr } = await inbox();
  assert.equal(code, 3);
  assert.match(
    stderr,
    /Encrypted 1 row[^]*1 row could not be decrypted[^]*1 row under the key "lost", which/,
  );
  assert.doesNotMatch(stderr, /No stored data|locked/);
  assert.deepEqual(await column(others), before);
});

test("another consumer keeps its key, although it can be read here and the destination has the same name", async (t) => {
  const { old, serve, inbox, run, column } = await stage(t);
  await old.orders.process(mailing("own"));
  await serve(keysOf("old"), "bank").orders.process(mailing("other"));
  assert.equal((await run()).rekeyed, 2);
  assert.deepEqual(await column("select payload_key_id from inbox.waiting order by position"), [
    "new",
    "old",
  ]);
  const { code, stderr } = await inbox("--consumer", "shop");
  assert.equal(code, 3);
  assert.match(stderr, /Left: 2 rows under the key "old", of the consumer "bank"/);
  assert.equal((await inbox("--consumer", "bank")).code, 0);
});

test("many schemas and their detours get one answer, which names what was not searched", async (t) => {
  const { pool, inbox } = await stage(t, ["a", "b"]);
  for (const [schema, consumer] of Object.entries({
    inbox: "shop@tenant_a",
    tenant_a: "shop",
    tenant_b: "shop#fix",
  })) {
    const store = postgres(pool, { schema, payloadKeys: keysOf("old") });
    await new TestRoute({ store, consumer }).accept({ ...order("1"), tenant: "a" });
  }
  assert.match((await inbox("--schema", "tenant_a")).stderr, /Not searched: the schemas "inbox", "tenant_b"/);
  const failed = await inbox("--schema", "tenant_a,tenant_c");
  assert.equal(failed.code, 1);
  assert.match(failed.stderr, /Keep all keys: .* "tenant_c"/);
  assert.doesNotMatch(failed.stderr, /No stored data/);
  const all = JSON.parse(
    (await inbox("--schema", "tenant_*,inbox", "--consumer", "shop", "--json")).stdout,
  ) as Record<string, unknown>;
  assert.deepEqual([all.isComplete, all.rekeyed, all.otherSchemas], [true, 2, []]);
  assert.deepEqual(all.uses, [{ key: "new", table: "waiting", rows: 3, state: "current" }]);
});

test("a read-only user can count, and gets an error from a real run", async (t) => {
  const { old, url, pool } = await stage(t);
  await old.orders.accept(order("1"));
  const username = `${new URL(url).pathname.slice(1)}_reader`;
  await pool.query(`create role ${username} login password 'test' in role pg_read_all_data`);
  onTestEnd(t, async () => void (await pool.query(`drop role ${username}`)));
  const env = { DATABASE_URL: Object.assign(new URL(url), { username, password: "test" }).href };
  const real = await runHere(command, { env });
  assert.equal(real.code, 1);
  assert.match(real.stderr, /permission denied/);
  const dry = await runHere([...command, "--dry-run"], { env });
  assert.deepEqual(
    [dry.code, dry.stderr],
    [0, 'Would encrypt 1 row under the key "old" again with the key "new".\n'],
  );
  const keyless = await runHere(["rekey", "--dry-run"], { env });
  assert.equal(keyless.code, 2);
  assert.match(keyless.stderr, /needs payloadKeys/);
});

test("rekey refuses a current key that byId does not return", async () => {
  await assert.rejects(createResealer({ ...both, byId: () => undefined }), /no payload key "new"/);
  await assert.rejects(createResealer({ ...both, byId: () => Buffer.alloc(32) }), /different keys for "new"/);
});

const withoutOld: Readonly<Record<string, today.PayloadKeys["byId"]>> = {
  "returns nothing": () => undefined,
  throws: () => assert.fail("no such file"),
  "returns too few bytes": () => Buffer.alloc(3),
};

for (const [how, byId] of Object.entries(withoutOld))
  test(`the doctor names a key for which byId ${how}, until the key is back`, async (t) => {
    const { old, serve, pool, store, mails } = await stage(t);
    const problems = async (of: typeof store) =>
      (await doctor(of)).filter(({ code }) => code === "payload-key-missing").map(({ problem }) => problem);
    await old.orders.process(mailing("applied"));
    for (let i = 0; i < 30; i++) await old.orders.accept(mailing(`stored ${i}`));
    await serve({ ...both, byId }).runDue();
    assert.deepEqual(await problems(postgres(pool)), [
      'A process cannot get a payload key: "old" for "shop" (30 messages).',
    ]);
    const failing = (await doctor(store)).find(({ code }) => code === "consumer-failing");
    assert.match(failing!.why, /^A payload key is missing/);
    assert.match((await problems(store)).join(), /"old" for "email" \(1 effect\)/);
    await until(serve(both).runDue, () => mails.length === 31);
    assert.doesNotMatch((await problems(store)).join(), /payload key/);
  });
