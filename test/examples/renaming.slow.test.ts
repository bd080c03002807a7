import assert from "node:assert/strict";
import { test } from "node:test";
import { exampleDatabase, runProgram } from "../support/run-example.ts";

const head = `
  import pg from "pg";
  import { defineConsumer, formats, sql } from "transactional-inbox";
  import { z } from "zod";
  import { withOldConsumer } from "./examples/adopting/with-old-consumer.ts";
  const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
  const validate = z.object({ amount: z.int() });
  const credit = ({ data }) => sql\`update account set balance = balance + \${data.amount}\`.expecting(1);
  const balance = async () => (await pool.query("select balance from account")).rows[0].balance;`;

test("a renamed consumer applies each payment once, whichever name gets it first", async (t) => {
  const code = `${head}
    const format = formats.json({ producer: "bank", idPath: "/id" });
    const accounting = defineConsumer({
      name: "accounting",
      pool,
      routes: { payments: { format, validate, handler: credit }, renamed: { validate, handler: credit } },
    });
    const billing = defineConsumer({
      name: "billing",
      pool,
      formerConsumer: "accounting",
      outbox: { producer: "accounting" },
      routes: { payments: { format, validate, handler: withOldConsumer(accounting.route("renamed"), credit) } },
    });
    for (const [consumer, id] of [[accounting, "1"], [billing, "1"], [billing, "2"], [accounting, "2"]]) {
      const { settle } = await consumer.route("payments").process({ producer: "bank", id, json: { id, amount: 5 } });
      console.log(settle, await balance());
    }
    await Promise.all([billing.close(), accounting.close()]);
    await pool.end();`;
  const { stdout } = await runProgram(t, await exampleDatabase(t), "renamed-consumer", code, {});
  assert.equal(stdout, "ack 5\nack 5\nack 10\nack 10\n");
});
