import assert from "node:assert/strict";
import { test } from "node:test";
import { postgres } from "../../../src/index.ts";
import { queryWithoutSort } from "../../../src/store/connection.ts";
import { inboxDatabase } from "../../support/postgres.ts";

test("queryWithoutSort takes the index that gives the whole order, although a smaller one gives a part of it", async (t) => {
  const { pool, schema } = await inboxDatabase(t);
  // The index with the whole order keeps the pages of the deleted rows.
  await pool.query(`
    create table entry (queue text, code text, id int);
    create index whole_order on entry (queue, id);
    insert into entry select 'q', 'failed', n from generate_series(1, 20000) n;
    delete from entry where id > 3`);
  await pool.query("vacuum analyze entry");
  await pool.query("create index part_of_order on entry (queue, code, id)");
  const statement = "explain select * from entry where queue between 'q' and 'q' order by queue, id";
  const plan = JSON.stringify(await queryWithoutSort(postgres(pool, { schema }), statement, []));
  assert.match(plan, /whole_order/);
});
