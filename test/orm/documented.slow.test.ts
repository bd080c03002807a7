import assert from "node:assert/strict";
import { test } from "node:test";
import { compileErrors } from "../support/compile-examples.ts";
import { exampleDatabase, examplesOf, runExample } from "../support/run-example.ts";
import { generatePrismaClient } from "./prisma-client.ts";

test("the programs of docs/advanced/drivers.md compile under strict, and store an order once", async (t) => {
  const client = await generatePrismaClient();
  const examples = examplesOf("docs/advanced/drivers.md");
  assert.equal(examples.length, 7);
  const programsIn = (root: string) =>
    examples.map((text) => text.replace("./generated/prisma/client.js", root + client));
  const programs = programsIn("../");
  const wrong = programs.map((text) => text.replace("{ db }) => {", "{ db }) => {\n  db.nothing();"));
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
      .replace("{ connectionString }) });", `{ connectionString }, { schema: "${schema}" }) });`)
      .replace("{ clientUrl,", `{ clientUrl, schema: "${schema}",`);
    const call = here.slice(here.indexOf("await inbox.process"));
    const twice = here.replace(call, `console.log((${call.replace(/;\s*$/, "")}).outcome);\n`.repeat(2));
    const output = await runExample(t, database, "driver", `${twice}process.exit();`, {});
    assert.equal(output, "applied\nduplicate\n", program);
    assert.deepEqual((await pool.query("select id from orders")).rows, [{ id: "order-1" }]);
  }
});
