import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import type pg from "pg";
import { migrate, postgres, printMigrations, type InboxError } from "../../src/index.ts";
import { driverFor } from "../../src/store/drivers/detect.ts";
import { ping } from "../../src/store/ping.ts";
import { checkSchema, isOlder, thisVersion } from "../../src/store/schema/check-schema.ts";
import { migrateSchema } from "../../src/store/schema/install.ts";
import type { Release } from "../../src/store/schema/release.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { until } from "../support/wait.ts";
import { testDatabase, testPool, testUrl } from "../support/postgres.ts";
import { laterRelease } from "./later-release.ts";
import { TestRoute } from "../support/route.ts";
import { installOldSchema } from "../releases/old-schema.ts";

test("the release is that of the package", () => {
  const text = readFileSync(join(import.meta.dirname, "../../package.json"), "utf8");
  assert.equal(thisVersion.version, (JSON.parse(text) as { version: string }).version);
});

test("compares releases by their numbers", () => {
  const older = [
    ["0.1.0", "0.2.0"],
    ["0.9.0", "0.10.0"],
    ["0.9.9", "1.0.0"],
    ["1.2.3", "1.2.4"],
  ] as const;
  for (const [a, b] of older) {
    assert.equal(isOlder(a, b), true);
    assert.equal(isOlder(b, a), false);
    assert.equal(isOlder(b, b), false);
  }
  assert.equal(isOlder("0.2.0-beta.1", "0.2.0"), false);
});

const { schemaVersion } = thisVersion;

/** A release with one more upgrade. Processes older than `oldest` refuse its schema. */
const later = (version: string, oldest: string): Release => ({
  ...laterRelease({ note: ["alter table inbox.message add column note text"] }),
  version,
  previous: { version: oldest, schemaVersion },
});

test("a process goes on and starts beside a newer schema, and migrates nothing, if the new release lets it", async (t) => {
  const { pool, schema } = await testDatabase(t);
  const driver = driverFor(pool);
  const next = later("98.0.0", "0.1.0");
  assert.deepEqual((await migrateSchema(driver, { schema })).applied, ["baseline"]);
  const running = postgres(pool, { schema });
  await ping(running);
  assert.deepEqual(await migrateSchema(driver, { schema }, next), {
    from: schemaVersion,
    to: schemaVersion + 1,
    applied: ["note", "functions"],
  });
  await ping(running);
  // A process of the old release that starts now, as after a rollback.
  await ping(postgres(pool, { schema }));
  assert.deepEqual(await migrate(pool, { schema }), {
    from: schemaVersion + 1,
    to: schemaVersion + 1,
    applied: [],
  });
});

test("a migration lets running processes go on while a long transaction is in its way", async (t) => {
  const { pool, schema } = await testDatabase(t);
  const driver = driverFor(pool);
  await migrate(pool, { schema });
  const inbox = new TestRoute({ store: postgres(pool, { schema }), consumer: "accounting" });
  const message = (id: string) => ({ producer: "shop", id, payload: id });
  let end: () => void = () => undefined;
  const ended = new Promise<void>((resolve) => (end = resolve));
  let begun: () => void = () => undefined;
  const started = new Promise<void>((resolve) => (begun = resolve));
  const long = inbox.process(message("long"), () => {
    begun();
    return ended;
  });
  await started;
  const migrated = migrateSchema(driver, { schema }, later("98.0.0", "0.1.0"));
  await until(async () => {
    const { rows } = await pool.query(
      "select from pg_stat_activity where wait_event_type = 'Lock' and strpos(query, $1) > 0 and strpos(query, 'access exclusive') > 0",
      [schema],
    );
    return rows.length > 0;
  });
  await until(async () => {
    // While the migration waits, a claim can be busy.
    const { outcome } = await inbox.process(message("next"), () => undefined);
    return outcome === "applied";
  });
  end();
  assert.equal((await long).outcome, "applied");
  assert.deepEqual((await migrated).applied, ["note", "functions"]);
});

test("a migration ends when someone cancels one of its upgrades", async (t) => {
  const { pool, schema } = await testDatabase(t);
  await migrate(pool, { schema });
  const next = laterRelease({ slow: ["select pg_cancel_backend(pg_backend_pid()), pg_sleep(60)"] });
  const migrated = migrateSchema(driverFor(pool), { schema }, next);
  await assert.rejects(migrated, { code: "57014" });
});

test("a process refuses to start if the schema needs a later release, and says which", async (t) => {
  const { pool, schema } = await testDatabase(t);
  const driver = driverFor(pool);
  await migrateSchema(driver, { schema }, later("99.0.0", "98.0.0"));
  const tooOld = {
    code: "schema-newer",
    message: new RegExp(`version ${schemaVersion + 1} and needs transactional-inbox 98.0.0 or later`),
  };
  await assert.rejects(ping(postgres(pool, { schema })), tooOld);
  await assert.rejects(migrate(pool, { schema }), tooOld);
  const connection = await driver.connect(5_000);
  await checkSchema(connection, schema, { ...thisVersion, version: "98.0.1" });
  connection.release();
});

test("a new release refuses the schema of an old one until that is migrated", async (t) => {
  const { pool, schema } = await testDatabase(t);
  await migrate(pool, { schema });
  const connection = await driverFor(pool).connect(5_000);
  await assert.rejects(checkSchema(connection, schema, later("98.0.0", "0.1.0")), {
    code: "schema-outdated",
    message: new RegExp(`is at version ${schemaVersion}, this release needs ${schemaVersion + 1}`),
  });
  connection.release();
});

test("takes plain schema names only, and says the rule", async (t) => {
  const { pool, schema } = await testDatabase(t);
  const upper = `${schema}_Upper`;
  onTestEnd(t, () => pool.query(`drop schema if exists "${upper}" cascade`).then(() => undefined));
  assert.equal((await migrate(pool, { schema: upper })).from, 0);
  await ping(postgres(pool, { schema: upper }));
  for (const wrong of [
    "",
    "x".repeat(64),
    "a\0b",
    "\ud800",
    "o'brien",
    "a$function$b",
    'a"b',
    "a b",
    "a-b",
    "1a",
    "Größe",
  ]) {
    await assert.rejects(migrate(pool, { schema: wrong }), {
      code: "invalid-option",
      message: /letters .* digits and underscores/,
    });
    assert.throws(() => postgres(pool, { schema: wrong }), { code: "invalid-option" });
  }
});

test("prints SQL that makes the same schema as migrate, and changes nothing when it runs again", async (t) => {
  const { pool, schema } = await testDatabase(t);
  const printed = `${schema}_p`;
  onTestEnd(t, () => pool.query(`drop schema if exists ${printed} cascade`).then(() => undefined));
  await migrate(pool, { schema });
  await pool.query(await printMigrations({ schema: printed }));
  await pool.query(await printMigrations({ schema: printed }));
  const shape = async (name: string): Promise<unknown[]> => {
    const { rows } = await pool.query<Record<string, unknown>>(
      `select table_name, column_name, data_type, is_nullable, collation_name from information_schema.columns
        where table_schema = $1 order by 1, ordinal_position`,
      [name],
    );
    const indexes = await pool.query<{ indexdef: string }>(
      "select indexdef from pg_indexes where schemaname = $1 order by indexname",
      [name],
    );
    return [...rows, ...indexes.rows.map(({ indexdef }) => indexdef.replaceAll(name, ""))];
  };
  assert.ok((await shape(schema)).length > 40);
  assert.deepEqual(await shape(printed), await shape(schema));
  await ping(postgres(pool, { schema: printed }));
});

/** A role of the test's own, with the settings given, and a pool of its connections. */
async function testRole(t: TestContext, pool: pg.Pool, name: string, settings: readonly string[] = []) {
  await pool.query(`create role ${name} login password 'test'`);
  onTestEnd(t, async () => {
    await pool.query(`drop owned by ${name} cascade`);
    await pool.query(`drop role ${name}`);
  });
  for (const setting of settings) await pool.query(`alter role ${name} set ${setting}`);
  const url = new URL(await testUrl());
  url.username = name;
  url.password = "test";
  return testPool(t, { url: url.href, max: 12 });
}

test("needs no right to create schemas where the schema is there", async (t) => {
  const { pool, schema } = await testDatabase(t);
  const limited = await testRole(t, pool, `${schema}_role`);
  await pool.query(`grant usage, create on schema ${schema} to ${schema}_role`);
  assert.deepEqual((await migrate(limited, { schema })).applied, ["baseline"]);
});

test("finds nothing to do for a role that may only use the tables, and says what to grant to one that may not", async (t) => {
  const { pool, schema } = await testDatabase(t);
  const role = `${schema}_role`;
  const limited = await testRole(t, pool, role);
  const refused = async (work: Promise<unknown>, advice: string): Promise<void> => {
    await assert.rejects(work, (error: InboxError) => {
      assert.equal(error.code, "rights-missing");
      assert.ok(error.message.includes(advice), error.message);
      return true;
    });
  };
  await refused(
    migrate(limited, { schema: `${schema}_new` }),
    `. Let the owner of the database run: npx --no-install inbox migrate --schema ${schema}_new --role ${role}. Or `,
  );
  await refused(migrate(limited, { schema }), `grant usage, create on schema "${schema}" to ${role}`);
  await migrate(pool, { schema });
  await refused(migrate(limited, { schema }), `inbox migrate --schema ${schema} --role ${role}`);
  await refused(ping(postgres(limited, { schema })), `inbox migrate --schema ${schema} --role ${role}`);
  await migrate(pool, { schema, role });
  assert.deepEqual((await migrate(limited, { schema })).applied, []);
  await ping(postgres(limited, { schema }));
});

test("a role that does not own the functions cannot upgrade them, and is told who can", async (t) => {
  const { pool, schema } = await testDatabase(t);
  const role = `${schema}_role`;
  const limited = await testRole(t, pool, role);
  await migrate(pool, { schema, role });
  await pool.query(`grant create on schema ${schema} to ${role}`);
  await assert.rejects(migrateSchema(driverFor(limited), { schema }, laterRelease({})), {
    code: "rights-missing",
    message: /must be owner of function.*Migrate as the role that owns the tables/,
  });
});

test("functions are replaced only when the version rises", async (t) => {
  const { pool, schema } = await testDatabase(t);
  const next = laterRelease({});
  const functions = next.functions.map((text) =>
    text.replace(/^(.*inbox\.stamp\([^]*\nreturn ).*/, "$1'next'"),
  );
  await migrate(pool, { schema });
  assert.deepEqual((await migrateSchema(driverFor(pool), { schema }, { ...next, functions })).applied, [
    "functions",
  ]);
  await migrate(pool, { schema });
  await pool.query(await printMigrations({ schema }));
  assert.deepEqual((await pool.query("select stamp()")).rows, [{ stamp: "next" }]);
});

test("a role with rights on only some tables gets those of worker on the new table breaker", async (t) => {
  const { pool, schema } = await testDatabase(t);
  const limited = await testRole(t, pool, `${schema}_role`);
  await installOldSchema({ pool, schema }, 19);
  await pool.query(
    `grant usage on schema ${schema} to ${schema}_role; grant select on worker to ${schema}_role`,
  );
  await migrate(pool, { schema });
  assert.equal((await limited.query(`select from ${schema}.breaker`)).rowCount, 0);
  await assert.rejects(limited.query(`delete from ${schema}.breaker`), { code: "42501" });
});

test("a role with rights on only some tables gets those of tally on the new table route_tally", async (t) => {
  const { pool, schema } = await testDatabase(t);
  const limited = await testRole(t, pool, `${schema}_role`);
  await installOldSchema({ pool, schema }, 26);
  await pool.query(
    `grant usage on schema ${schema} to ${schema}_role; grant select on tally to ${schema}_role`,
  );
  await migrate(pool, { schema });
  assert.equal((await limited.query(`select from ${schema}.route_tally`)).rowCount, 0);
  await assert.rejects(limited.query(`delete from ${schema}.route_tally`), { code: "42501" });
});

test("a role with rights on only some tables gets those of ledger_stretch on the new table stretch", async (t) => {
  const { pool, schema } = await testDatabase(t);
  const limited = await testRole(t, pool, `${schema}_role`);
  await installOldSchema({ pool, schema }, 46);
  await pool.query(
    `grant usage on schema ${schema} to ${schema}_role; grant all on ledger_stretch to ${schema}_role`,
  );
  await migrate(pool, { schema });
  await limited.query(`insert into ${schema}.stretch values ('effect', 0, 0, now())`);
});

test("grants to the very role that is named, however it is called", async (t) => {
  const { pool, schema } = await testDatabase(t);
  const odd = `${schema}"; drop table x; --`;
  const quoted = `"${odd.replaceAll('"', '""')}"`;
  await pool.query(`create role ${quoted}`);
  onTestEnd(t, async () => {
    await pool.query(`drop owned by ${quoted}`);
    await pool.query(`drop role ${quoted}`);
  });
  await migrate(pool, { schema, role: odd });
  const { rows } = await pool.query("select has_table_privilege($1, $2, 'insert') as may", [
    odd,
    `${schema}.message`,
  ]);
  assert.deepEqual(rows, [{ may: true }]);
  for (const role of ["", "x".repeat(64), "a\0b"]) {
    await assert.rejects(migrate(pool, { schema, role }), { code: "invalid-option" });
  }
});

for (const level of ["serializable", "repeatable read"]) {
  test(
    `twelve at once all succeed where the role's default is ${level} and its timeouts are short`,
    { timeout: 120_000 },
    async (t) => {
      const { pool, schema } = await testDatabase(t);
      const role = `${schema}_role`;
      const limited = await testRole(t, pool, role, [
        `default_transaction_isolation = '${level}'`,
        // It also limits the statements that turn it off, in twelve new sessions at once.
        "statement_timeout = '2500ms'",
        "lock_timeout = '200ms'",
      ]);
      await pool.query(`grant usage, create on schema ${schema} to ${role}`);
      // Another process migrates for longer than they may wait for anything else.
      const other = await pool.connect();
      await other.query("begin");
      await other.query("select pg_advisory_xact_lock(hashtextextended($1, 0))", [
        `transactional-inbox ${schema}`,
      ]);
      const all = Promise.allSettled(
        Array.from({ length: 12 }, () => migrate(limited, { schema, connectTimeoutMs: 60_000 })),
      );
      await until(async () => {
        const { rows } = await pool.query<{ waiting: number }>(
          `select count(*)::int as waiting from pg_stat_activity
          where usename = $1 and wait_event = 'advisory' and clock_timestamp() - query_start > interval '2700 ms'`,
          [role],
        );
        return rows[0]!.waiting === 12;
      });
      await other.query("rollback");
      other.release();
      const applied = (await all).map((one) =>
        one.status === "fulfilled" ? one.value.applied.length : String(one.reason),
      );
      assert.deepEqual(applied.sort(), [...Array<number>(11).fill(0), 1]);
    },
  );
}

test("refuses a database whose encoding cannot hold every id", async (t) => {
  const { pool, schema } = await testDatabase(t);
  for (const [encoding, outcome] of [
    ["LATIN1", /encoding LATIN1.*UTF8/],
    ["SQL_ASCII", undefined],
  ] as const) {
    const name = `${schema}_${encoding.toLowerCase()}`;
    await pool.query(`create database ${name} encoding '${encoding}' locale 'C' template template0`);
    onTestEnd(t, () => pool.query(`drop database ${name} with (force)`).then(() => undefined));
    const url = new URL(await testUrl());
    url.pathname = name;
    const other = await testPool(t, { url: url.href, max: 1 });
    if (outcome === undefined) assert.equal((await migrate(other)).from, 0);
    else await assert.rejects(migrate(other), { code: "invalid-option", message: outcome });
    await other.end();
  }
});

test("says what is wrong with a schema that is not installed", async (t) => {
  const { pool, schema } = await testDatabase(t);
  const check = () => ping(postgres(pool, { schema }));
  await assert.rejects(check(), { code: "schema-missing", message: /Run: npx --no-install inbox migrate/ });
  await migrate(pool, { schema });
  await check();
  await pool.query(`delete from ${schema}.migration`);
  await assert.rejects(check(), { code: "schema-outdated", message: /is at version 0, this release needs/ });
});

test("rolls a failing migration back whole and gives the connection back", async (t) => {
  const { pool, schema } = await testDatabase(t);
  await pool.query("create table quarantine (something int)");
  await assert.rejects(migrate(pool, { schema }), { code: "42P07" });
  const { rows } = await pool.query(
    "select table_name from information_schema.tables where table_schema = $1",
    [schema],
  );
  assert.deepEqual(rows, [{ table_name: "quarantine" }]);
  await pool.query("drop table quarantine");
  assert.deepEqual((await migrate(pool, { schema })).applied, ["baseline"]);
});
