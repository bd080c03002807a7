// Rule: a search reads in full only the rows that may have its text, and finds and reports the same as a search of each row.
import assert from "node:assert/strict";
import test from "node:test";
import { gzipSync } from "node:zlib";
import * as fc from "fast-check";
import { textSearch } from "../../src/message/text-search.ts";
import { createAdmin } from "../../src/operate/admin.ts";
import { searchHistory } from "../../src/store/history/search-history.ts";
import type { Store } from "../../src/store/store.ts";
import { sievedSql, textSieve } from "../../src/store/text-sieve.ts";
import { desk } from "../console/desk.ts";
import { shop } from "../consumer/support.ts";

const text = "ann@example.com";
const encodings: readonly ((bytes: Buffer) => Buffer | string)[] = [
  (bytes) => bytes.toString("base64"),
  (bytes) => bytes.toString("hex"),
  (bytes) => JSON.stringify({ note: bytes.toString() }).replace("@", "\\u0040"),
  (bytes) => encodeURIComponent(bytes.toString()),
  (bytes) => bytes.toString().replace("@", "&#64;"),
  (bytes) => bytes.toString().replace("@", "=\r\n=40"),
  (bytes) => Buffer.from(bytes.toString(), "utf16le"),
  (bytes) => Buffer.from(bytes.toString(), "latin1"),
  (bytes) => `%PDF-${bytes.toString()}`,
  (bytes) => gzipSync(bytes),
  (bytes) => gzipSync(bytes).subarray(10),
];
const encoded = fc
  .tuple(
    fc.constantFrom(`to ${text}`, "to bob@example.com", "to Zoë"),
    fc.array(fc.constantFrom(...encodings), { maxLength: 3 }),
  )
  .map(([plain, all]) => all.reduce((bytes, encode) => Buffer.from(encode(bytes)), Buffer.from(plain)));
const body = fc.record({
  payload: fc.option(encoded),
  headers: fc.oneof({ arbitrary: fc.constant({}), weight: 4 }, fc.record({ note: encoded.map(String) })),
});

/** The same store, which counts its statements and their rows. */
function counting(store: Store): { store: Store; counts: { statements: number; rows: number } } {
  const counts = { statements: 0, rows: 0 };
  const connect: Store["connect"] = async () => {
    const connection = await store.connect();
    const query = (sql: string, values?: readonly unknown[]): unknown => {
      const answer = connection.query(sql, values);
      counts.statements++;
      answer.then(
        ({ rows }) => (counts.rows += rows.length),
        () => {},
      );
      return answer;
    };
    return new Proxy(connection, {
      get(own, name) {
        const value: unknown = name === "query" ? query : Reflect.get(own, name);
        return typeof value === "function" ? (value.bind(own) as unknown) : value;
      },
    });
  };
  return { store: { ...store, connect }, counts };
}

const intoHistory = `
insert into inbox.inbox_history (digest, handled_at, outcome, consumer, source, tenant, producer, message_id, handler_version, fingerprint_mode, fingerprint, headers, payload)
select digest, now() - position / 3 * interval '1 second', 'applied', queue, 'orders', tenant, producer, message_id, '', 'b', '', headers, payload from inbox.waiting`;

test("what waits and the history give the same answers as a search of each body", async (t) => {
  const { pool, store } = await shop(t);
  const bodies = await fc.sample(body, { numRuns: 3_000 });
  await pool.query(
    `insert into inbox.waiting (position, digest, queue, slot, tenant, producer, message_id, headers, payload)
     select n, md5(n::text)::uuid, 'shop', 0, '', 'web', n, headers, payload from unnest($1::text[], $2::bytea[]) with ordinality as b (headers, payload, n)`,
    [bodies.map(({ headers }) => JSON.stringify(headers)), bodies.map(({ payload }) => payload)],
  );
  await pool.query(intoHistory);
  const results = bodies.map(textSearch(text));
  const ids = results.flatMap((result, at) => (result === "found" ? String(at + 1) : [])).sort();
  const notText = results.filter((result) => result === "not-text").length;
  assert.ok(ids.length > 300 && ids.length < 1_000 && notText > 300, `${ids.length} ${notText}`);
  const waiting = await createAdmin({ store }).searchWaiting({ text, limit: 1_000, withinMs: Infinity });
  const history = await searchHistory(store, { text });
  for (const { rows, unsearched } of [waiting, history]) {
    assert.deepEqual(rows.map(({ messageId }) => messageId).sort(), ids);
    assert.equal(unsearched.notText, notText);
  }
  assert.equal(history.searched, bodies.length - notText);
});

test("the sieve searches the headers of a row, whichever of its names it lacks", async (t) => {
  const { pool } = await shop(t);
  const { rows } = await pool.query<{ sieved: string }>(
    `select ${sievedSql("w.n::text", "'shop'")} as sieved
       from (select row_number() over () as n, producer, message_id, message_key, payload, headers, null as payload_key_id
               from unnest('{web,null}'::text[]) producer, unnest('{1,null}'::text[]) message_id, unnest('{k,null}'::text[]) message_key,
                    unnest('{a,null}'::bytea[]) payload, unnest(array[$1, '{}']) headers) w
      group by w.headers order by w.headers = '{}'`,
    [JSON.stringify({ from: text })],
  );
  assert.deepEqual(
    rows.map(({ sieved }) => textSieve(text)(sieved).length),
    [16, 0],
  );
});

test("the pages of a search count each row of the history once", async (t) => {
  const { pool, store } = await shop(t);
  await pool.query(`
    insert into inbox.waiting (position, digest, queue, slot, tenant, producer, message_id, headers, payload)
    select n, md5(n::text)::uuid, 'shop', 0, '', 'web', n, '{}', case when n % 70 = 0 then '${text}' else 'other' end::bytea
      from generate_series(1, 2000) n;
    ${intoHistory}`);
  for (const order of ["oldest-first", "newest-first"] as const) {
    let [searched, after] = [0, undefined as string | undefined];
    do {
      const page = await searchHistory(store, { text }, { limit: 5, order, after });
      [searched, after] = [searched + page.searched, page.next];
    } while (after !== undefined);
    assert.equal(searched, 2_000);
  }
});

test("a search and a preview fetch few of the rows that they pass, and a page asks before it counts many", async (t) => {
  const made = await shop(t);
  await made.pool.query(`
    insert into inbox.waiting (position, digest, queue, slot, tenant, producer, message_id, headers, payload)
    select n, md5(n::text)::uuid, case when n % 1000 = 0 then '>rare' when n % 2 = 0 then '>mail' else 'shop' end, 0, 't' || n % 100, 'web', n, '{}',
           convert_to('{"hash":"' || md5(n::text) || '"}', 'utf8') from generate_series(1, 20000) n;
    ${intoHistory} where queue = 'shop'`);
  const { store, counts } = counting(made.store);
  assert.deepEqual((await createAdmin({ store }).searchWaiting({ text, withinMs: Infinity })).rows, []);
  assert.equal((await searchHistory(store, { text })).searched, 10_000);
  assert.ok(counts.rows < 500, `${counts.rows} of 30,000 rows`);
  const { get } = desk({ store });
  for (const [path, expected] of [
    ["/cancel-matching?destination=rare", /Cancel 20 effects/],
    [
      "/cancel-matching?destination=mail",
      /More than 5,000 wait for mail[^]*destination=mail&#38;count=all">Count them/,
    ],
    ["/cancel-matching?destination=mail&tenant=t2&count=all", /Cancel 200 effects/],
    ["/give-up?consumer=shop", /More than 5,000 wait for shop[^]*--give-up/],
    ["/give-up?consumer=shop&count=all", /No failed message was found/],
  ] as const) {
    Object.assign(counts, { statements: 0, rows: 0 });
    assert.match((await get(path)).text, expected);
    assert.ok(counts.statements < 60 && counts.rows < 300, `${path}: ${JSON.stringify(counts)}`);
  }
});
