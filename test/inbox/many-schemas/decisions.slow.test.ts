import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { createAdmin, defineConsumer, formats, postgres, quarantine } from "../../../src/index.ts";
import { rejectMessage } from "../../../src/message/reject-message.ts";
import { replay as replayInCode, replayFile } from "../../../src/replay.ts";
import { runHere } from "../../cli/in-process.ts";
import { onTestEnd, type Scope } from "../../support/cleanup.ts";
import { keepLog } from "../../support/log.ts";
import { until } from "../../support/wait.ts";
import { addTenant, payment, sumOf, tenantDatabase } from "./support.ts";
import { TestRoute } from "../../support/route.ts";

// The module must use the same copy of the package as the commands, which are bundled with this test.
Object.assign(globalThis, { tenantsLibrary: { defineConsumer, formats } });

/** A consumer's module, whose route reads the messages of one tenant. */
const moduleText = ({
  name = "accounting",
  tenant = "a",
  more = "schema: ({ tenant }) => `tenant_${tenant}`",
}) => `
  import pg from "${import.meta.resolve("pg")}";
  import handler from "./handler.mjs";
  const { defineConsumer, formats } = globalThis.tenantsLibrary;
  export default defineConsumer({
    name: "${name}",
    pool: (url) => new pg.Pool({ connectionString: url }),
    ${more},
    routes: {
      events: {
        format: formats.json({ idPath: "/id", producer: "shop" }),
        tenant: ${tenant === "" ? "undefined" : JSON.stringify(tenant)},
        handler,
      },
    },
  });`;

async function tenants(t: Scope) {
  const { url, pool } = await tenantDatabase(t, ["a", "b"]);
  const store = postgres(pool, { schema: ({ tenant }) => `tenant_${tenant}` });
  const options = { store, logger: keepLog().logger };
  const command = (schema: string, ...args: string[]) =>
    runHere([...args, "--schema", schema, "--why", "a test"], { env: { DATABASE_URL: url } });

  const directory = mkdtempSync(join(tmpdir(), "inbox-tenants-"));
  onTestEnd(t, async () => rmSync(directory, { recursive: true }));
  const [handler, file] = [join(directory, "handler.mjs"), join(directory, "a.ndjson")];
  writeFileSync(
    handler,
    `export default (_, { tx }) => tx.query("update account set balance = balance + 1 where id = 'a0'");`,
  );
  writeFileSync(file, '{"id":"good"}\n{"id":"fraud"}\n');
  let modules = 0;
  function moduleWith(changes: Parameters<typeof moduleText>[0] = {}): string {
    const path = join(directory, `consumer-${++modules}.mjs`);
    writeFileSync(path, moduleText(changes));
    return path;
  }
  const replay = (schema: string, policy: readonly string[], module = moduleWith()) =>
    command(
      schema,
      "replay",
      "run",
      handler,
      "--module",
      module,
      ...policy,
      "--source",
      file,
      "--at-most",
      "2",
    );

  const inbox = new TestRoute({ ...options, consumer: "accounting" });
  for (const id of ["good", "fraud"])
    await inbox.process({ ...payment("a", id), payload: JSON.stringify({ id }) }, () =>
      id === "fraud" ? quarantine("fraud") : undefined,
    );
  await createAdmin({ store: store.storeOf("tenant_a") }).decide("discard", "1", { by: "ann", why: "fraud" });
  return { url, pool, options, inbox, command, replay, moduleWith, file };
}

const rebuild = ["--rebuild-as", "view"];

test("a replay of one source in several schemas runs each message only in its own", async (t) => {
  const { pool, replay } = await tenants(t);
  for (const [at, policy] of [rebuild, ["--compensate", "cent"]].entries()) {
    const { code, stderr } = await replay("tenant_*", policy);
    // The correction skips a message that the original has not applied.
    const expected = [policy === rebuild ? 0 : 3, at + 1, 0];
    assert.deepEqual([code, await sumOf(pool, "a"), await sumOf(pool, "b")], expected, stderr);
  }
});

test("an id that several tenants use neither cancels their effects nor ends their delays", async (t) => {
  const { pool, inbox, command } = await tenants(t);
  for (const tenant of ["a", "b"])
    await inbox.process(payment(tenant, "issued"), (_, { outbox }) => {
      for (const id of ["instalment/1", `only/${tenant}`])
        outbox.send({ destination: "bank", tenant, id, payload: "5", delayMs: 86_400_000 });
    });
  const scheduled = () =>
    Promise.all(
      ["tenant_a", "tenant_b"].map((schema) =>
        createAdmin({ store: postgres(pool, { schema }) }).countWaiting({ state: "scheduled" }),
      ),
    );

  assert.equal((await command("tenant_*", "cancel", "instalment/1", "--destination", "bank")).code, 2);
  assert.equal((await command("tenant_*", "waiting", "instalment/1", "--retry-now")).code, 2);
  assert.deepEqual(await scheduled(), [2, 2]);
  await command("tenant_*", "waiting", "only/b", "--retry-now");
  assert.deepEqual(await scheduled(), [2, 1]);
  await command("tenant_*", "waiting", "instalment/1", "--tenant", "a", "--retry-now");
  assert.deepEqual(await scheduled(), [1, 1]);
});

test("a former name's decisions hold for a tenant that had no message since the rename", async (t) => {
  const { pool, options, replay, moduleWith } = await tenants(t);
  const billing = new TestRoute({ ...options, consumer: "billing", formerConsumer: "accounting" });
  const worker = billing.work(() => undefined);
  onTestEnd(t, async () => void (await worker.stop()));
  await until(async () => (await pool.query("select from tenant_a.former_name")).rowCount === 1);
  await worker.stop();
  await replay("tenant_a", rebuild, moduleWith({ name: "billing" }));
  assert.equal(await sumOf(pool, "a"), 1);
});

const ann = { by: "ann", why: "a test" };
const unreadable = (text: string) =>
  rejectMessage({ code: "malformed", text: "It has no id.", bytes: Buffer.from(text) });

test("a former name's decisions hold for a quiet tenant of a program that only calls process", async (t) => {
  const { pool, options, replay, moduleWith } = await tenants(t);
  const billing = new TestRoute({ ...options, consumer: "billing", formerConsumer: "accounting" });
  await billing.process(payment("b", "other"), () => undefined);
  await replay("tenant_a", rebuild, moduleWith({ name: "billing" }));
  assert.equal(await sumOf(pool, "a"), 1);
});

test("a discard of an unreadable delivery stops a tenant's replay of what may come from it, and erase lists the entry", async (t) => {
  const { pool, options, inbox, command, replay, file } = await tenants(t);
  await inbox.process(unreadable('{"id":"unread"}'), () => undefined);
  const erased = await command(
    "tenant_a",
    "erase",
    "unread",
    ...["--consumer", "accounting", "--producer", "shop", "--tenant", "a"],
  );
  assert.match(erased.stderr, /schema "inbox" has 1 delivery without an id.*entry 1\./);
  await createAdmin({ store: options.store.home }).decide("discard", "1", ann);
  writeFileSync(file, '{"id":"good"}\n{"id":"unread"}\n');
  const { stderr } = await replay("tenant_a", rebuild);
  assert.match(stderr, /could not read these deliveries.*may come from them: "unread"/);
  assert.equal(await sumOf(pool, "a"), 0);
});

test("a replay in the default schema is refused, because it would see no tenant's decisions", async (t) => {
  const { replay } = await tenants(t);
  const { stderr } = await replay("inbox", [...rebuild, "--dry-run"]);
  assert.match(stderr, /"accounting" has many schemas/);
});

test("a discard from the time when a tenant had no schema holds in its replay", async (t) => {
  const { pool, options, command, replay, moduleWith } = await tenants(t);
  const inbox = new TestRoute({ ...options, consumer: "accounting", retry: { maxAttempts: 1 } });
  await inbox.process({ ...payment("c", "fraud"), payload: '{"id":"fraud"}' }, () => undefined);
  const erased = ["erase", "fraud", "--consumer", "accounting", "--producer", "shop", "--tenant", "c"];
  await addTenant(pool, "c");
  assert.match((await command("tenant_c", ...erased)).stderr, /--schema inbox --consumer accounting/);
  await createAdmin({ store: options.store.home }).decide("discard", "1", ann);
  await replay("tenant_c", rebuild, moduleWith({ tenant: "c" }));
  assert.equal(await sumOf(pool, "c"), 1);
});

test("a replay takes no messages of other tenants, also after their ids are deleted", async (t) => {
  const { pool, options, inbox, file } = await tenants(t);
  await inbox.process(payment("b", "theirs"), () => undefined);
  await pool.query("delete from tenant_b.message");
  writeFileSync(file, '{"id":"ours","tenant":"a"}\n{"id":"theirs","tenant":"b"}\n');
  const format = formats.json({ idPath: "/id", producer: "shop", tenantFrom: { path: "/tenant" } });
  const consumer = defineConsumer({
    name: "view",
    pool,
    schema: ({ tenant }) => `tenant_${tenant}`,
    logger: options.logger,
    routes: {
      events: {
        format,
        handler: (_, { tx }) => tx.query("update account set balance = balance + 1 where id = 'a0'"),
      },
    },
  });
  onTestEnd(t, consumer.close);
  const { counts } = await replayInCode({
    consumer,
    route: "events",
    schema: "tenant_a",
    policy: { kind: "rebuild", of: "accounting", consumer: "view" },
    source: (route) => replayFile({ ...route, from: file }),
    ...ann,
  }).finished;
  assert.deepEqual([counts.applied, await sumOf(pool, "a"), await sumOf(pool, "b")], [1, 1, 0]);
});

test("commands give a handler its tenant's tables, and leave another application's search path alone", async (t) => {
  const { url, pool, inbox, replay, moduleWith, file } = await tenants(t);
  const run = (...args: string[]) => runHere(args, { env: { DATABASE_URL: url } });
  await inbox.process(payment("a", "held"), () => quarantine("not now"));
  assert.equal(
    (await run("quarantine", "try", "2", "--module", moduleWith(), "--schema", "tenant_a")).code,
    0,
  );
  writeFileSync(file, '{"id":"first"}\n{"id":"second"}\n');
  await run("run", moduleWith(), "--source", file);
  assert.equal(await sumOf(pool, "a"), 2);

  await addTenant(pool, "other");
  await pool.query("create table public.account as select 'a0' as id, 0 as balance");
  await new TestRoute({ store: postgres(pool, { schema: "tenant_other" }), consumer: "stock" }).process(
    payment("", "1"),
    () => undefined,
  );
  await replay(
    "tenant_other",
    rebuild,
    moduleWith({ name: "stock", tenant: "", more: 'schema: "tenant_other"' }),
  );
  assert.deepEqual((await pool.query("select balance from public.account")).rows, [{ balance: 2 }]);
});

test("a delivery that was given an id in the default schema, and discarded in the tenant's, is not replayed or shown as applied", async (t) => {
  const { url, pool, options, inbox, replay, file } = await tenants(t);
  await inbox.process(unreadable('{"id":"unread"}'), () => undefined);
  const identity = { id: "by-hand", producer: "shop", tenant: "a" };
  await createAdmin({ store: options.store.home }).repair("1", identity, ann);
  const worker = inbox.work(() => quarantine("fraud"));
  onTestEnd(t, async () => void (await worker.stop()));
  const admin = createAdmin({ store: options.store.storeOf("tenant_a") });
  await until(async () => (await admin.listQuarantine({ status: "open" })).length === 1);
  await worker.stop();
  await admin.decide("discard", "2", ann);
  const { stdout } = await runHere(["quarantine", "show", "1"], { env: { DATABASE_URL: url } });
  assert.match(stdout, /passed on/i);
  writeFileSync(file, '{"id":"good"}\n{"id":"unread"}\n');
  const { stderr } = await replay("tenant_a", rebuild);
  assert.match(stderr, /could not read these deliveries.*may come from them: "unread"/);
  assert.equal(await sumOf(pool, "a"), 0);
});
