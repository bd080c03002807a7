import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { differenceKinds } from "../../../src/operate/reconcile/difference.ts";
import { runExample } from "../../support/run-example.ts";
import { brokerModule, exampleFile, withModule } from "../../brokers/documented-programs.ts";
import { ledgerCase } from "./ledger-case.ts";

const page = "docs/operations/reconcile.md";
const example = withModule(
  exampleFile("recipes/reconcile-query.ts").replace("../nestjs/", "./").replace('import pg from "pg";', ""),
  brokerModule("rabbitmq"),
);

test("the example of docs/operations/reconcile.md finds what was not applied", async (t) => {
  const database = await ledgerCase(t);
  await database.fill([{ id: "1", payload: "a" }]);
  await database.pool.query("create table payment_sent (no bigint, body text, sent_at timestamptz)");
  await database.pool.query(
    "insert into payment_sent values (1, 'a', now() - interval '1 hour'), (2, 'b', now() - interval '1 hour')",
  );
  const source = example.replace("2026-11-01T00:00:00Z", "2020-01-01T00:00:00Z");
  const output = await runExample(
    t,
    database,
    "reconcile",
    `${source}\nawait Promise.all([pool.end(), consumer.close()]);`,
    {},
  );
  assert.equal(output, "missing 2\n2 1 1\n");
});

test("docs/operations/reconcile.md names every kind of difference, and its index is one that PostgreSQL makes", async (t) => {
  const text = readFileSync(join(import.meta.dirname, "../../..", page), "utf8");
  const explained = [.../^The command exits with 3.*?\n\n/ms.exec(text)![0].matchAll(/`([a-z]+)`/g)].map(
    ([, kind]) => kind,
  );
  assert.deepEqual(explained.sort(), [...differenceKinds].sort());
  const [, sql = ""] = /```sql\n([\s\S]*?)```/.exec(text) ?? [];
  const { pool, schema, fill, compare } = await ledgerCase(t);
  await pool.query(sql.replace("inbox.message", `${schema}.message`));
  await fill([{ id: "a" }]);
  const { report } = await compare({
    producers: ["payments"],
    sent: { name: "none", open: async () => ({ read: async function* () {}, close: async () => undefined }) },
  });
  assert.equal(report.differences.extra, 1);
});
