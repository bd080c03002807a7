import assert from "node:assert/strict";
import test from "node:test";
import { compileErrors } from "../support/compile-examples.ts";
import { exampleDatabase, examplesOf, runExample } from "../support/run-example.ts";

const imports = `
  import pg from "pg";
  import { defineConsumer, idempotent, sql, versions } from "transactional-inbox";
  import { z } from "zod";
  const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });`;

const nameOf = (route: string): string => route.slice(0, route.indexOf(":"));

const consumerWith = (route: string): string =>
  `const consumer = defineConsumer({ name: "${nameOf(route)}", pool, routes: { ${route} } });`;

/** What each example of docs/advanced/protection.md gets, in this order, and what is in the database then. */
const deliveries: readonly (readonly [messages: readonly object[], query: string, expected: string])[] = [
  [
    [
      { order: "o1", total: 7 },
      { order: "o1", total: 7 },
    ],
    "select count(*)::int as found from orders",
    "applied applied 1",
  ],
  [
    [
      { sku: "s", version: 2, price: 20 },
      { sku: "s", version: 1, price: 10 },
      { sku: "s", version: 2, price: 20 },
    ],
    "select price as found from price",
    "applied superseded duplicate 20",
  ],
];

test("the examples of docs/advanced/protection.md do what the page says with repeated messages", async (t) => {
  const examples = examplesOf("docs/advanced/protection.md");
  assert.equal(examples.length, deliveries.length);
  assert.deepEqual(
    compileErrors(examples.map((example) => `${imports}\nexport ${consumerWith(example)}`)),
    [],
  );
  const database = await exampleDatabase(t);
  await database.pool.query("create table orders (id text primary key, total int, shipped boolean)");
  await database.pool.query("create table price (sku text primary key, price int)");
  const parts = examples.map((example, i) => {
    const [messages, query] = deliveries[i]!;
    return `{
      ${consumerWith(example)}
      const outcomes = [];
      for (const one of ${JSON.stringify(messages)}) {
        const payload = JSON.stringify(one);
        outcomes.push((await consumer.route("${nameOf(example)}").process({ producer: "p", id: payload, payload })).outcome);
      }
      const { rows } = await pool.query(${JSON.stringify(query)});
      console.log(outcomes.join(" "), rows[0].found);
    }`;
  });
  const output = await runExample(
    t,
    database,
    "protection",
    `${imports}\n${parts.join("\n")}\nawait pool.end();`,
    {},
  );
  assert.deepEqual(
    output.trim().split("\n"),
    deliveries.map(([, , expected]) => expected),
  );
});
