import assert from "node:assert/strict";
import { test } from "node:test";
import { testPool, testUrl } from "../../support/postgres.ts";
import { operations } from "./operations.ts";
import { openPlace } from "./place.ts";
import { recordStatements } from "./sent-statements.ts";
import { faultsOf, readCatalog } from "./statement-rules.ts";
import { statementsInFunctions, statementsInStore } from "./written-statements.ts";

test("the inbox sends only statements that Citus takes", async (t) => {
  const url = await testUrl();
  const { config, statements, lines } = recordStatements();
  const place = await openPlace(t, { url, ...config });
  for (const operation of Object.values(operations)) await operation(place);
  const plain = await testPool(t, { url });
  const catalog = await readCatalog(plain, place.schema);
  const named = statements.map(({ tree, text }) => ({
    tree,
    text: text.replaceAll(`"${place.schema}".`, "inbox."),
  }));
  const refused = named.flatMap(({ tree, text }) =>
    faultsOf(tree, catalog).map((fault) => `${fault}: ${text}`),
  );
  assert.deepEqual(refused, [], "Citus refuses these. The rules are in src/store/schema/README.md.");

  // So that the next statement is looked at, too.
  const unsent = statementsInStore().filter((part) => !named.some(({ text }) => text.includes(part)));
  assert.deepEqual(unsent, [], "No operation in test/store/citus sends these. Add one that does.");
  // A statement that reads Citus's own catalog runs only there, in moves.slow.test.ts.
  const unreached = (await statementsInFunctions(plain, place.schema)).filter(
    ({ at, text }) => !lines.has(at) && !text.includes("pg_dist_schema"),
  );
  assert.deepEqual(unreached, [], "No operation in test/store/citus reaches these. Add one that does.");
});

const refusedStatements = {
  "update parked_key set due_at = clock_timestamp()": "a volatile function in where or set",
  "delete from waiting where stored_at < clock_timestamp()": "a volatile function in where or set",
  "update parked_key set due_at = due_at + interval '1 day'":
    "a stable function of a column, or inside case or coalesce, in where or set",
  "update worker set closed_at = case when careful then now() end":
    "a stable function of a column, or inside case or coalesce, in where or set",
  "update parked_key k set due_at = o.later from (select slot, due_at + interval '1 day' as later from parked_key) o where o.slot = k.slot":
    "a stable function of a column in a subquery without offset 0",
  "insert into bookmark values ('', '', '') on conflict (consumer, source) do update set updated_at = now()":
    "a function in on conflict that is not immutable",
  "insert into bookmark select s, s, s from unnest(array['a']) s on conflict (consumer, source) do update set position = $1::text":
    "a parameter in on conflict of an insert that selects",
  "insert into slot as t (queue, slot) select s, 0 from unnest(array['a']) s on conflict (queue, slot) do update set lost = t.lost[1:2]":
    "a subscript in on conflict of an insert that selects",
  "insert into bookmark values ('', 'other', (select coalesce(max(source), '') from source))":
    "a subquery in an insert of values",
  "insert into bookmark select consumer, source, '', now() from source":
    "a stable function in an insert that reads a table",
  "insert into decision (kind, decided_by, reason, subject) select 'retry', consumer, '', '{}' from source":
    "a new identity in an insert that reads a table",
  "with gone as (delete from route) insert into bookmark select consumer, '', '', since from source":
    "a table in the with of an insert that reads a table",
  "delete from bookmark returning updated_at::text": "a function in returning that is not immutable",
  "with gone as (delete from route returning consumer), noted as (insert into bookmark select consumer, '', '' from gone) select 1":
    "an insert inside with that reads only another part of it",
  "select pg_try_advisory_xact_lock(1) from bookmark":
    "pg_try_advisory_xact_lock in a statement that reads a table",
  "with cut as materialized (select 'a' as name) delete from bookmark b using cut where b.ctid < '(1,0)' and b.source = cut.name":
    "ctid in the where of a change that reads a part of with",
  "with gone as (delete from route) select from unnest(array['a'], array[1]) as g (name, n) join bookmark on source = name":
    "unnest of several arrays beside a table, after a with that changes rows",
  "select nextval('lease') from bookmark": "nextval in a statement that reads a table",
  "select pg_relation_size('message') from bookmark": "pg_relation_size in a statement that reads a table",
};

test("statements that Citus refuses are found", async (t) => {
  if (process.env["TEST_POSTGRES"] === "14") return t.skip("PostgreSQL 14 prints them in another way");
  const { config, statements } = recordStatements();
  const { pool, schema } = await openPlace(t, { url: await testUrl(), ...config });
  const catalog = await readCatalog(pool, schema);
  const found: Record<string, string> = {};
  for (const text of Object.keys(refusedStatements)) {
    await pool.query(text, text.includes("$1") ? ["a"] : []);
    const { tree } = statements.find((one) => one.text.endsWith(text))!;
    found[text] = faultsOf(tree, catalog).join(", ");
  }
  assert.deepEqual(found, refusedStatements);
});
