import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { drizzle } from "drizzle-orm/postgres-js";
import type pg from "pg";
import postgresJs from "postgres";
import { createAdmin, migrate, PermanentError, postgres, printMigrations } from "../../src/index.ts";
import { rotateLedger } from "../../src/store/retention/rotate-ledger.ts";
import { setWindow } from "../../src/store/retention/set-window.ts";
import { grantRights } from "../../src/store/schema/rights.ts";
import { runHere } from "../cli/in-process.ts";
import { tenantDatabase } from "../inbox/many-schemas/support.ts";
import { restoreDump } from "../releases/restore-dump.ts";
import { consumer, entryId, put, testStore } from "../operate/quarantine/support.ts";
import { onTestEnd, type Scope } from "../support/cleanup.ts";
import { keepLog } from "../support/log.ts";
import { inTime } from "../support/wait.ts";
import { testPool } from "../support/postgres.ts";
import { TestRoute } from "../support/route.ts";

const page = readFileSync(join(import.meta.dirname, "../../docs/deploying.md"), "utf8");
/** The statements that the page gives a role. */
const grantsOf = (role: string): string =>
  [...page.matchAll(/^```sql\n([\s\S]*?)^```/gm)]
    .map(([, text = ""]) => text)
    .find((text) => text.includes(` to ${role};`)) ?? "";

const ann = { by: "ann", why: "test" };

/** Tables with a window and a previous generation, and a role with the rights that the page lists. */
async function roleCase(t: Scope) {
  const given = await testStore(t);
  const { pool, schema, store } = given;
  await setWindow(store, { consumer: consumer }, 3_600_000, { by: "test", why: "test" });
  await new TestRoute({ store, consumer: consumer }).process(
    { producer: "shop", id: "old", payload: "x" },
    () => undefined,
  );
  assert.equal(
    await rotateLedger(store, { windowMs: 3_600_000, skewMs: 0, lockTimeoutMs: 5_000 }),
    "rotated",
  );
  const name = `${schema}_app`;
  await pool.query(`create role ${name} login password 'test'`);
  onTestEnd(t, async () => {
    await pool.query(`drop owned by ${name}`);
    await pool.query(`drop role ${name}`);
  });
  const grants = grantsOf("app");
  assert.notEqual(grants, "");
  await pool.query(grants.replaceAll(/\binbox\b/g, schema).replaceAll(" to app;", ` to ${name};`));
  const url = new URL(given.url);
  url.username = name;
  url.password = "test";
  const limited: pg.Pool = await testPool(t, { url: url.href });
  return { ...given, limited, env: { DATABASE_URL: url.href }, own: postgres(limited, { schema }) };
}

test("docs/deploying.md lists what --role grants", () => {
  assert.equal(grantsOf("app"), grantRights("inbox", "app").replaceAll('"', ""));
});

for (const way of ["migrate", "the script"])
  test(`${way} gives new functions to the roles that had the old ones, if public may not execute any`, async (t) => {
    const { url, pool } = await tenantDatabase(t, []);
    const [schema, role] = ["old", `${new URL(url).pathname.slice(1)}_app`];
    await pool.query(`create schema old; create role ${role}`);
    onTestEnd(t, async () => void (await pool.query(`drop owned by ${role}; drop role ${role}`)));
    await restoreDump("2f2d290d", { url, schema } as never);
    await pool.query(`alter default privileges revoke execute on functions from public;
      revoke execute on all functions in schema old from public; ${grantRights(schema, role)}`);
    const mayExecute = async (who: string) =>
      (
        await pool.query<{ may: boolean }>(
          "select has_function_privilege($1, oid, 'execute') as may from pg_proc where pronamespace = 'old'::regnamespace",
          [who],
        )
      ).rows.map(({ may }) => may);
    const before = await mayExecute(role);
    await (way === "migrate" ? migrate(pool, { schema }) : pool.query(await printMigrations({ schema })));
    const after = await mayExecute(role);
    assert.ok(after.length > before.length);
    assert.deepEqual([after.includes(false), (await mayExecute("public")).includes(true)], [false, false]);
  });

test("a role that may use the tables consumes, decides, cleans up and sets windows, and changes no table", async (t) => {
  const { schema, env, own, limited } = await roleCase(t);
  const inbox = new TestRoute({ store: own, consumer: consumer });
  const message = (id: string) => ({ producer: "shop", id, payload: "x", key: "k" });
  assert.equal((await inbox.process(message("old"), () => undefined)).outcome, "duplicate");
  const applied = await inbox.process(
    message("1"),
    (_, { outbox }) => void outbox.send({ destination: "mail", payload: "x" }),
  );
  assert.equal(applied.outcome, "applied");
  const no = await inbox.process(message("2"), () => {
    throw new PermanentError("no such account");
  });
  assert.equal(no.settle, "ack");
  const admin = createAdmin({ store: own });
  const [entry] = await admin.listQuarantine();
  await admin.decide("retry", entry!.id, ann);
  assert.equal((await inbox.accept(message("3"))).outcome, "stored");
  const handled: string[] = [];
  await inTime(
    "pending messages are handled",
    inbox.work(({ id }) => void handled.push(id), { untilDrained: true }).finished,
  );
  assert.deepEqual(handled, ["2", "3"]);
  for (const command of [
    ["retention", "set", "2h", "--consumer", consumer, "--by", "ann", "--why", "test"],
    ["retention", "clean"],
    ["quarantine", "list"],
    ["explain", "1"],
    ["status"],
    ["migrate"],
  ]) {
    const { code, stderr } = await runHere([...command, "--schema", schema], { env });
    assert.equal(code, 0, `${command.join(" ")}: ${stderr}`);
  }
  await assert.rejects(limited.query(`alter table ${schema}.message add column x int`), { code: "42501" });
});

test("every command that reads works where the role writes dates in German and has old string constants", async (t) => {
  const { pool, schema, env, own, url } = await roleCase(t);
  const role = `${schema}_app`;
  await pool.query(`alter role ${role} set DateStyle = 'German'`);
  await pool.query(`alter role ${role} set standard_conforming_strings = off`);
  await put(own, "rejected");
  const inbox = new TestRoute({ store: own, consumer });
  await inbox.accept({ producer: "shop", id: "pending", payload: "x" });
  await inbox.process({ producer: "shop", id: "1", payload: "x" }, (_, { outbox }) => {
    outbox.send({ destination: "mail", payload: "x" });
  });
  const id = await entryId(own, "rejected");
  for (const command of [
    ["quarantine", "list"],
    ["quarantine", "list", "--groups"],
    ["quarantine", "show", id],
    ["waiting", "list"],
    ["decisions"],
    ["explain", "rejected"],
    ["explain", "old"],
    ["status"],
    ["replay", "list"],
    ["reconcile", "--consumer", consumer, "--other-consumer", consumer, "--other-schema", schema],
  ]) {
    const { code, stderr } = await runHere([...command, "--schema", schema], { env });
    // These find the message in quarantine.
    const finds = ["explain rejected", "status"].includes(command.join(" "));
    assert.equal(code, finds ? 3 : 0, `${command.join(" ")}: ${stderr}`);
  }
  const roleUrl = new URL(url);
  roleUrl.username = role;
  roleUrl.password = "test";
  const client = postgresJs(roleUrl.href, { max: 1, onnotice: () => undefined });
  onTestEnd(t, () => client.end());
  const [entry] = await createAdmin({ store: postgres(client, { schema }) }).listQuarantine();
  assert.ok(Math.abs(entry!.firstFailedAt.getTime() - Date.now()) < 3_600_000);
});

test("twenty workers start at once where the role's default is serializable", async (t) => {
  const { pool, schema, own } = await roleCase(t);
  await pool.query(`alter role ${schema}_app set default_transaction_isolation = 'serializable'`);
  const workers = Array.from({ length: 20 }, () =>
    new TestRoute({ store: own, consumer }).work(() => undefined, { untilDrained: true }),
  );
  await inTime("all of them end well", Promise.all(workers.map(({ finished }) => finished)));
});

test("if the role of Drizzle's own client lacks privileges, the error says so and no attempt is used up", async (t) => {
  const { pool, schema, url, env } = await roleCase(t);
  await pool.query(`revoke usage on schema ${schema} from ${schema}_app`);
  const [owner, limited] = [postgresJs(url), postgresJs(env.DATABASE_URL)];
  for (const sql of [owner, limited]) onTestEnd(t, () => sql.end({ timeout: 5 }));
  const store = postgres(owner, { schema });
  const inbox = new TestRoute({ store, consumer, orm: drizzle(limited), logger: keepLog().logger });
  const processed = await inbox.process({ producer: "shop", id: "1", payload: "x" }, () => undefined);
  assert.deepEqual([processed.settle, processed.attempts], ["retry", undefined]);
  assert.equal(processed.error?.message, `permission denied for schema ${schema}`);
});
