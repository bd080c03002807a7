import assert from "node:assert/strict";
import { test } from "node:test";
import { compileErrors, errorsOfEach } from "../support/compile-examples.ts";
import { exampleDatabase, examplesOf, runElsewhere, runExample } from "../support/run-example.ts";
import { contractCode, installPrisma8 } from "./prisma-8-client.ts";
import { generatePrismaClient } from "./prisma-client.ts";

/** A consumer like that of docs/handlers.md, with the table of the examples in docs/advanced/drivers.md. */
const first = `
import { PrismaPg } from "@prisma/adapter-pg";
import pg from "pg";
import { defineConsumer } from "transactional-inbox";
import { PrismaClient } from "./generated/prisma/client.js";

export const shop = defineConsumer({
  name: "shop",
  pool: (url) => new pg.Pool({ connectionString: url }),
  orm: (pool) => new PrismaClient({ adapter: new PrismaPg(pool) }),
  routes: {
    orders: {
      async handler({ id }, { db }) {
        await db.order.create({ data: { id } });
      },
    },
  },
});
`;

/** Puts the parts of an example into that program, in place of Prisma. */
function completed(example: string): string {
  const [head, orm, body] = example.split(/^\/\/ in (?:defineConsumer|the handler):\n/m);
  const rest = first.replaceAll(/^import .*Prisma.*\n/gm, "");
  return head! + rest.replace(/orm: .*/, () => orm!).replace(/await db\..*/, () => body!);
}

const deliveredTwice = `
  const order = { producer: "web", id: "order-1", payload: "{}" };
  console.log((await shop.route("orders").process(order)).outcome);
  console.log((await shop.route("orders").process(order)).outcome);
  await shop.close();
  process.exit();`;

test("the programs of docs/advanced/drivers.md compile under strict, and store an order once", async (t) => {
  const client = await generatePrismaClient();
  const [, ...others] = examplesOf("docs/advanced/drivers.md");
  const examples = [first, ...others.map((example) => completed(example))];
  assert.equal(examples.length, 7);
  const programsIn = (root: string) =>
    examples.map((text) => text.replace("./generated/prisma/client.js", root + client));
  const programs = programsIn("../");
  const wrong = programs.map((text) => text.replace("{ db }) {", "{ db }) {\n  db.nothing();"));
  // Only the wrong ones: `db` has the ORM's own type, not any.
  const errors = compileErrors([...programs, ...wrong]);
  assert.deepEqual(
    errors.map((text) => text.slice(0, 27)),
    wrong.map(() => "Property 'nothing' does not"),
    errors.join("\n"),
  );
  const database = await exampleDatabase(t);
  for (const program of programsIn("./")) {
    const { pool, schema } = database;
    await pool.query("drop table if exists orders; create table orders (id text primary key)");
    await pool.query("delete from message");
    // Prisma and MikroORM name the schema in their statements.
    const here = program
      .replace("new PrismaPg(pool)", `new PrismaPg(pool, { schema: "${schema}" })`)
      .replace("{ clientUrl:", `{ schema: "${schema}", clientUrl:`);
    const output = await runExample(t, database, "driver", here + deliveredTwice, {});
    assert.equal(output, "applied\nduplicate\n", program);
    assert.deepEqual((await pool.query("select id from orders")).rows, [{ id: "order-1" }]);
  }
});

test("the program with Prisma 8 in docs/advanced/drivers.md compiles under strict, and stores an order once", async (t) => {
  const directory = await installPrisma8();
  const [example = ""] = examplesOf("docs/advanced/drivers.md");
  const programIn = (schema: string): string =>
    completed(example)
      .replace(/import \{ contract.*/, contractCode(schema))
      .replace(".public.", `.${schema}.`);
  const wrong = programIn("public").replace("create({ id })", "create({ id: 1 })");
  assert.deepEqual(
    errorsOfEach([programIn("public"), wrong], directory).map(({ length }) => length),
    [0, 1],
  );
  const database = await exampleDatabase(t);
  await database.pool.query("create table orders (id text primary key)");
  const code = programIn(database.schema) + deliveredTwice;
  const { stdout } = await runElsewhere(t, database, { name: "prisma-8", code, env: {}, directory });
  assert.equal(stdout, "applied\nduplicate\n");
  assert.deepEqual((await database.pool.query("select id from orders")).rows, [{ id: "order-1" }]);
});

test("the consumer with Prisma in docs/handlers.md compiles under strict, and books a payment once", async (t) => {
  const client = await generatePrismaClient();
  const example = examplesOf("docs/handlers.md").find((text) => text.includes("PrismaClient"))!;
  const programIn = (root: string) => example.replace("./generated/prisma/client.js", root + client);
  assert.deepEqual(compileErrors([programIn("../")]), []);
  const database = await exampleDatabase(t);
  const program = programIn("./")
    .replace("export default", "const accounting =")
    .replace("new PrismaPg(pool)", `new PrismaPg(pool, { schema: "${database.schema}" })`);
  const rest = `
    for (const account of ["a", "a", "unknown"]) {
      const payment = { producer: "bank", id: account, json: { account, amount: 5 } };
      console.log((await accounting.route("payments").process(payment).catch((error) => error.results[0])).outcome);
    }
    await accounting.close();`;
  assert.equal(await runExample(t, database, "prisma", program + rest, {}), "applied\nduplicate\nfailed\n");
  assert.deepEqual((await database.pool.query("select balance::int from account")).rows, [{ balance: 5 }]);
});
