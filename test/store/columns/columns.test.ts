import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import type pg from "pg";
import { sqlFiles } from "../../../src/store/schema/sql-files.ts";
import {
  createAdmin,
  defineConsumer,
  postgres,
  quarantine,
  sent,
  type PayloadKeys,
} from "../../../src/index.ts";
import { refused } from "../../../src/relay.ts";
import { rekey } from "../../../src/operate/rekey.ts";
import { encryptedTables } from "../../../src/store/rekey/encrypted-tables.ts";
import { createResealer, createSealer } from "../../../src/store/sealer.ts";
import { keysOf } from "../../operate/rekey/support.ts";
import { message, shop } from "../../consumer/support.ts";
import { inboxDatabase } from "../../support/postgres.ts";
import { ownText, usersText, type Protection } from "./columns.ts";
import { noteReplay, startReplay } from "../../../src/store/replay/runs.ts";

const marker = "zebra";
const ann = { by: "ann", why: "asked" };

/** As `table.column`. */
const listed = (has: (protection: Protection) => boolean): string[] =>
  Object.entries(usersText)
    .flatMap(([table, columns]) =>
      Object.entries(columns).flatMap(([name, one]) => (has(one) ? [`${table}.${name}`] : [])),
    )
    .sort();

const erasedWithMessage = listed(({ erased }) => erased === "with its message");

/** The columns of all types but numbers, times and digests, with their types. */
async function textColumns(pool: pg.Pool, schema = "inbox"): Promise<Map<string, string>> {
  const { rows } = await pool.query<[string, string]>({
    text: `select relname || '.' || attname, atttypid::regtype::text from pg_attribute join pg_class c on c.oid = attrelid
            where relnamespace = $1::regnamespace and relkind in ('r', 'p') and attnum > 0 and not attisdropped
              and atttypid::regtype::text !~ '^(smallint|integer|bigint|double|boolean|timestamp|tstz|int8range|uuid|oid|xid8)'`,
    values: [schema],
    rowMode: "array",
  });
  return new Map(rows);
}

async function columnsWithMarker(pool: pg.Pool): Promise<string[]> {
  const each = [...(await textColumns(pool))].map(([name, type]) => {
    const [table, column] = name.split(".");
    const text = type === "bytea" ? `encode("${column}", 'escape')` : `"${column}"::text`;
    return `select '${name}' as name from inbox.${table} where strpos(${text}, '${marker}') > 0`;
  });
  return (await pool.query<{ name: string }>(each.join(" union "))).rows.map(({ name }) => name).sort();
}

/** Lets a service leave the marker in each part of messages, effects, errors and answers. Returns a function that erases them. */
async function serve(t: TestContext, payloadKeys?: PayloadKeys) {
  const { pool, options, closing } = await shop(t);
  const admin = createAdmin({ store: postgres(pool, { payloadKeys }) });
  const body = { payload: `"${marker}"`, headers: { from: marker } };
  const consumer = closing(
    defineConsumer({
      ...options,
      payloadKeys,
      destinations: {
        mail: { deliver: () => sent(marker) },
        fax: { deliver: () => refused(new Error(`unknown ${marker}`)) },
      },
      routes: {
        orders: {
          history: "7d",
          handler({ id, bytes }, { outbox }) {
            if (id === "fails") throw new Error(`no account for ${marker}`);
            if (id === "repaired" && bytes?.length !== 1) return quarantine(`no account for ${marker}`);
            for (const destination of ["mail", "fax"] as const) outbox.send({ destination, ...body });
            return undefined;
          },
        },
        api: {
          format: "idempotency-key",
          webhook: { principal: () => ({ tenant: "", producer: "shop" }) },
          handler: () => new Response(marker, { headers: { location: `/${marker}` } }),
        },
      },
    }),
  );
  const orders = consumer.route("orders");
  const about = (id: string) => ({ ...message(id, `${id} ${marker}`), type: marker, ...body });
  for (const id of ["applied", "repaired"]) await orders.process(about(id));
  await admin.repair("1", { headers: { to: marker }, payload: `"${marker} 2"` }, ann);
  await orders.accept(about("fails"));
  const request = {
    method: "POST",
    body: "{}",
    headers: { "idempotency-key": '"answered"', "content-type": "application/json" },
  };
  assert.equal((await consumer.route("api").fetch(new Request("http://shop.test/", request))).status, 200);
  await consumer.runDue({ timeLimitMs: 120_000 });
  await admin.decideMany("discard", { destination: "fax" }, { ...ann, expected: 1 });
  const run = { policy: "rebuild", consumer: "copy", of: "shop", source: "file", effects: "drop" } as const;
  const store = postgres(pool, { payloadKeys });
  const { id } = await startReplay(store, { ...run, handlerVersion: "1", rate: undefined, ...ann });
  await noteReplay(store, id, {}, { ended: "failed", error: `no account for ${marker}` });
  async function erase(): Promise<void> {
    for (const id of ["applied", "repaired", "fails", "answered"])
      await admin.erase("shop", { tenant: "", producer: "shop", id }, ann, { discard: true });
  }
  return { pool, admin, erase };
}

test("each column that can hold text is classified, once", async (t) => {
  const { pool, schema } = await inboxDatabase(t);
  const own = Object.entries(ownText).flatMap(([table, names]) =>
    names.split(" ").map((name) => `${table}.${name}`),
  );
  const classified = [...listed(() => true), ...own];
  const columns = [...(await textColumns(pool, schema)).keys()];
  assert.deepEqual(
    columns.filter((name) => !classified.includes(name)),
    [],
    "Say in test/store/columns/columns.ts what erases, encrypts and hides these columns.",
  );
  assert.deepEqual(classified.sort(), columns.sort());
});

test("a service writes users' text only into the listed columns, and payloadKeys encrypts those that say so", async (t) => {
  const key = Buffer.alloc(32, 1);
  const plain = await columnsWithMarker((await serve(t)).pool);
  const withKeys = await serve(t, { current: () => ({ id: "k1", key }), byId: () => key });
  const encrypted = listed((one) => one.encrypted);
  const clear = await columnsWithMarker(withKeys.pool);
  assert.deepEqual(
    plain.filter((name) => !clear.includes(name)),
    encrypted,
  );
  const unencrypted = listed((one) => !one.encrypted);
  assert.deepEqual(
    clear.filter((name) => !unencrypted.includes(name)),
    [],
  );
});

test("rekey leaves out no encrypted column", async (t) => {
  const encrypted = listed((one) => one.encrypted);
  const written = encryptedTables().flatMap(({ name, values }) =>
    values.flatMap(({ writes }) => writes.map(([column]) => `${name}.${column}`)),
  );
  assert.deepEqual(
    written.filter((name) => !name.endsWith("key_id")).sort(),
    encrypted,
    "List each encrypted column in src/store/rekey/encrypted-tables.ts.",
  );
  // The old key's id is the marker, so any column that still names that key shows.
  const { pool } = await serve(t, keysOf(marker));
  const clear = listed((one) => !one.encrypted);
  const valuesOf = async (name: string): Promise<string[]> => {
    const [table, column] = name.split(".");
    const value = name === "worker.report" ? "report ->> 'lastError'" : `${column}::text`;
    const { rows } = await pool.query<{ value: string }>(
      `select ${value} as value from inbox.${table} where ${value} is not null`,
    );
    return rows.map((row) => row.value).filter((one) => /^(sealed|\\x)/.test(one));
  };
  const texts = async (values: readonly string[], id: string): Promise<string[]> =>
    (
      await Promise.all(
        values
          .filter((one) => one.startsWith("sealed-text"))
          .map((one) => createSealer(keysOf(id)).openText(one)),
      )
    ).sort();
  const before = await Promise.all(encrypted.map(valuesOf));
  // The second run must decrypt all that the first has written, without the first key.
  for (const keys of [keysOf("second: ü", marker), keysOf("third", "second: ü")]) {
    const { uses } = await rekey(postgres(pool), {
      resealer: await createResealer(keys),
      decider: ann,
      consumer: "shop",
    });
    assert.deepEqual([...new Set(uses.map(({ state }) => state))], ["current"]);
  }
  for (const [i, name] of encrypted.entries()) {
    const [old, now] = [before[i]!, await valuesOf(name)];
    assert.ok(old.length > 0 && now.length === old.length && !now.some((one) => old.includes(one)), name);
    assert.deepEqual(await texts(now, "third"), await texts(old, marker), name);
  }
  assert.deepEqual(
    (await columnsWithMarker(pool)).filter((name) => !clear.includes(name)),
    [],
  );
});

test("an erasure clears each column that says so", async (t) => {
  const { pool, admin, erase } = await serve(t);
  const types = await textColumns(pool);
  // The service may not write a column, or not yet.
  const written = await columnsWithMarker(pool);
  const tables = erasedWithMessage.map((name) => name.split(".")[0]);
  const ifItMatches = listed(({ erased }) => erased === "if it matches");
  const toFill = [...erasedWithMessage, ...ifItMatches.filter((name) => tables.includes(name.split(".")[0]))];
  for (const name of toFill.filter((one) => !written.includes(one))) {
    const [table, column] = name.split(".");
    const value = /json|\[/.test(types.get(name)!)
      ? `{"${marker}"${/json/.test(types.get(name)!) ? ":1" : ""}}`
      : marker;
    await pool.query(`update inbox.${table} set "${column}" = '${value}'`);
  }
  const before = await columnsWithMarker(pool);
  assert.deepEqual(
    erasedWithMessage.filter((name) => !before.includes(name)),
    [],
    "The service must leave a row in the tables of these columns.",
  );
  await erase();
  assert.deepEqual(
    (await columnsWithMarker(pool)).filter((name) => !ifItMatches.includes(name)),
    [],
    "Clear these columns in src/store/retention/erase-rows.ts.",
  );
  await admin.eraseMatching("shop", { text: marker }, ann, { atMost: 10 });
  assert.deepEqual(await columnsWithMarker(pool), [], "Clear these in src/store/retention/erase-found.ts.");
});

test("keep_history keeps each erased column of the history empty, for a repeat and for a second id", () => {
  const statement = sqlFiles()["functions/history/keep_history.sql"]!;
  const columns = erasedWithMessage.flatMap((name) => /^inbox_history\.(.*)/.exec(name)?.[1] ?? []);
  assert.ok(columns.includes("payload"));
  for (const column of columns)
    for (const value of [`case when h.headers is not null then excluded.${column} end`, "null"])
      assert.ok(statement.includes(` ${column} = ${value}`), `keep_history lacks: ${column} = ${value}`);
});
