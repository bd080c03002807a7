import assert from "node:assert/strict";
import test from "node:test";
import { gzipSync } from "node:zlib";
import { textSearch } from "../../src/message/text-search.ts";
import { scanHistory, type HistoryFilter } from "../../src/store/history/find-history.ts";
import { searchHistory } from "../../src/store/history/search-history.ts";
import { shop } from "../consumer/support.ts";

/** 3,000 rows of three routes. Ten rows share each time, and times differ by a microsecond. */
const fillSql = `
insert into inbox.inbox_history
select md5(n::text)::uuid, '2030-01-01Z'::timestamptz + n / 10 * interval '1 microsecond', case when n % 500 = 0 then 'ignored' else 'applied' end,
       case when n % 7 = 0 then 'bank' else 'shop' end, case when n % 7 = 1 then 'refunds' else 'orders' end, (array['', 'north'])[1 + n % 2], 'p', 'm' || n,
       'k' || n % 3, 't' || n % 5, null, '1', 'b', '\\x00', null, case when n <> 77 then '{}' end,
       convert_to('{"to":"c' || n % 1000 || '@example.com"}' || repeat(' ', case when n = 2005 then 40000 else 0 end), 'utf8')
  from generate_series(1, 3000) n`;

test("every filter gives each row once and in order, in both directions and in pages", async (t) => {
  const { pool, store } = await shop(t);
  await pool.query(fillSql);
  const cases: readonly (readonly [HistoryFilter & { text?: string }, string])[] = [
    [{}, "true"],
    [{ consumer: "shop", route: "orders" }, "consumer = 'shop' and source = 'orders'"],
    [{ key: "k1", type: "t2", tenant: "" }, "message_key = 'k1' and message_type = 't2' and tenant = ''"],
    [{ tenant: "north", route: "refunds" }, "tenant = 'north' and source = 'refunds'"],
    [{ type: "t1", producer: "p" }, "message_type = 't1'"],
    [{ outcome: "ignored" }, "outcome = 'ignored'"],
    [{ messageId: "m1500" }, "message_id = 'm1500'"],
    [{ text: '"C5@example' }, "message_id in ('m5', 'm1005', 'm2005')"],
    [{ key: "k\0" }, "false"],
    [{ route: "none" }, "false"],
    [{ until: new Date("2030-01-01Z") }, "false"],
    [{ since: new Date("2030-01-01Z"), key: "k0" }, "message_key = 'k0'"],
  ];
  for (const [filter, condition] of cases) {
    const { rows } = await pool.query<{ id: string }>(
      `select message_id as id from inbox.inbox_history where headers is not null and ${condition} order by handled_at, digest`,
    );
    const expected = rows.map(({ id }) => id);
    for (const order of ["oldest-first", "newest-first"] as const) {
      const found: string[] = [];
      let after: string | undefined;
      do {
        // Without time, a list still moves on.
        const withinMs = filter.text === undefined && order === "newest-first" ? 0 : undefined;
        const page = await searchHistory(store, filter, { order, after, limit: 777, withinMs });
        found.push(...page.rows.map(({ messageId }) => messageId));
        after = page.next;
      } while (after !== undefined);
      assert.deepEqual(
        order === "oldest-first" ? found : found.reverse(),
        expected,
        `${condition}, ${order}`,
      );
    }
  }
  const erased = [];
  for await (const { entries } of scanHistory(store, { messageId: "m77" }, { erased: true }))
    for (const entry of entries) erased.push([entry.row.erased, await entry.open()]);
  assert.deepEqual(erased, [[true, "gone"]]);
  for (const after of ["12", `2030-02-31T00:00:00.000000Z_${"0".repeat(32)}`])
    await assert.rejects(searchHistory(store, {}, { after }), /is not a place in the history/);
});

test("a text is found in any case, and wherever JSON, a URL or a form has escaped it", () => {
  const search = textSearch("René M/a+b@Example.com");
  const json = String.raw`{"to":"REN\u00c9 m\/a+b\u0040example.com"}`;
  const plain = "rené m/a+b@example.com";
  for (const payload of [
    plain,
    plain.normalize("NFD"),
    json,
    JSON.stringify({ Message: json }),
    String(new URLSearchParams({ To: plain })),
    String(new URLSearchParams({ payload: json })),
    "?to=ren%E9%20m/a+b%40example.com",
    Buffer.concat([Buffer.of(0xff, 0), Buffer.from(plain)]),
    Buffer.from(plain, "latin1"),
    Buffer.from(plain, "utf16le"),
    Buffer.from(plain, "utf16le").swap16(),
  ])
    assert.equal(search({ payload }), "found", String(payload));
  assert.equal(search({ payload: null, headers: { to: plain } }), "found");
  assert.equal(search({ payload: "rené m/aab@example.com 100% \\" }), "absent");
  assert.equal(search({ payload: gzipSync(plain.repeat(9)) }), "not-text");
  for (const text of ["%", "_", ".*", "\0", "\\", "\ud800"]) {
    assert.equal(textSearch(text)({ payload: "plain" }), "absent");
    assert.equal(textSearch(text)({ payload: JSON.stringify(`a${text}b`) }), "found");
  }
  assert.throws(() => textSearch(" "), /is empty/);
});
