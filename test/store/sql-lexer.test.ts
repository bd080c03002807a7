import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { sqlStatements } from "../../src/util/sql-text/lexer.ts";
import { changesData, loneCall, onlyCounts } from "../../src/util/sql-text/statement-kind.ts";
import { unexpectedRows } from "../../src/store/row-count.ts";
import { statement } from "../../src/store/statement.ts";
import { testInbox } from "../inbox/support.ts";

const inside = fc
  .array(fc.constantFrom("'", '"', "\\", ";", "$", "--", "/*", "*/", "\n", "e", "é", " "))
  .map((parts) => parts.join(""));
const escaped = inside.map((text) => text.replace(/['\\]/g, "\\$&"));
const value = fc.oneof(
  inside.map((text) => `'${text.replaceAll("'", "''")}'`),
  escaped.map((text) => `E'${text}'`),
  fc.tuple(escaped, escaped).map(([first, second]) => `e'${first}' -- ;'\n '${second}'`),
  inside.map((text) => `$q$${text}$q$`),
  inside.map((text) => `1 as "a${text.replaceAll('"', '""')}"`),
  inside.map((text) => `/* /* ${text.replaceAll("*", "")} */ ; */ 1`),
  inside.map((text) => `--${text.replaceAll("\n", "")}\r 1`),
  fc.constantFrom("1 as a$$", "1 as é$q$", "name'\\'"),
);

test("finds as many statements in a text as PostgreSQL does", async (t) => {
  const { pool } = await testInbox(t);
  const select = fc
    .array(value, { minLength: 1, maxLength: 3 })
    .map((values) => `select ${values.join(", ")}`);
  await fc.assert(
    fc.property(fc.array(select, { minLength: 1, maxLength: 3 }), async (selects) => {
      const text = selects.join(";");
      assert.equal(sqlStatements(text).length, [await pool.query(text)].flat().length);
    }),
  );
});

test("tells what kind a statement is, whatever its strings, names and comments say", () => {
  const kinds: [text: string, changes: boolean, counts: boolean, call?: string][] = [
    ["select * from a for no key update", false, false],
    [`select 'x); delete', ("update") /* ; insert */ from a`, false, false],
    ["/* c */ UPDATE a set b = 'returning';", true, true],
    ["update a set b = 1 returning b", true, false],
    ["with gone as (delete from a returning b) insert into c select b from gone", true, true],
    ["with gone as (delete from a returning b) select b from gone for update", true, false],
    ['with one as (select 1) update "A" set b = 1', true, true],
    ["select sum(call.seconds), max(update), (merge.id = 1) from call, merge", false, false],
    ["select * from (call join a using (id))", false, false],
    ["select 1; truncate a", true, false],
    [`select "Books".Post($1, f(')'));`, false, false, "post"],
    ["select post($1) as Done", false, false, "done"],
    ["select post($1), 1", false, false],
  ];
  for (const [text, changes, counts, call] of kinds)
    assert.deepEqual([changesData(text), onlyCounts(text), loneCall(text)], [changes, counts, call], text);
});

test("an error shows a statement without its strings, however they are quoted", () => {
  const wrong = statement("update a set b = $$secret$$, c = E'it\\'s secret', d = 'secret'").expecting(1);
  assert.match(unexpectedRows(wrong, 1, { rowCount: 0 })!.message, /set b = '...', c = '...', d = '...'$/);
});
