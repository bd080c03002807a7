import assert from "node:assert/strict";
import { test } from "node:test";
import { exampleDatabase, runElsewhere } from "../support/run-example.ts";
import { contractCode, installPrisma8 } from "./prisma-8-client.ts";
import { generatePrismaClient } from "./prisma-client.ts";

/** Credits an account with Prisma. The process may die in its handler, or when the server has committed. */
const program = `
  import { PrismaPg } from "@prisma/adapter-pg";
  import pg from "pg";
  import { defineConsumer } from "transactional-inbox";
  import { subscribe } from "./src/observe/events.ts";
  import { PrismaClient } from "./${await generatePrismaClient()}";

  const die = () => process.kill(process.pid, "SIGKILL");
  const { DATABASE_URL: connectionString, SCHEMA: schema, DIES } = process.env;
  const prisma = new PrismaClient({ adapter: new PrismaPg({ connectionString }, { schema }) });
  const pool = new pg.Pool({ connectionString });
  if (DIES === "after the commit") subscribe("committed", die);
  async function handler(message, { db }) {
    await db.account.update({ where: { id: "a" }, data: { balance: { increment: 5 } } });
    if (DIES === "before the commit") {
      die();
      await new Promise(() => undefined);
    }
  }
  const consumer = defineConsumer({ name: "accounting", pool, orm: () => prisma, routes: { credits: { handler } } });
  const { outcome } = await consumer.route("credits").process({ producer: "p", id: "1", payload: "{}" });
  console.log(outcome);
  await consumer.close();
  await prisma.$disconnect();
  await pool.end();`;

/** The same program with Prisma 8. */
const withPrisma8 = (schema: string): string =>
  `${contractCode(schema)}\nimport prisma8 from "@prisma/orm-postgres/runtime";` +
  program
    .replaceAll(/import \{ Prisma.*/g, "")
    .replace(/new PrismaClient.*/, "prisma8({ contract, url: connectionString });")
    .replace(
      /await db\.account.*/,
      "const { Account } = db.orm[schema]; await Account.where({ id: 'a' }).updateFirst({ balance: (await Account.first()).balance + 5 });",
    )
    .replace("$disconnect", "close");

for (const version of [7, 8])
  for (const [dies, next] of [
    ["before the commit", "applied"],
    ["after the commit", "duplicate"],
  ] as const) {
    test(`Prisma ${version} applies a message once if the process is killed ${dies}`, async (t) => {
      const database = await exampleDatabase(t);
      await database.pool.query("alter table account alter balance type int");
      const own =
        version === 7
          ? { code: program }
          : { code: withPrisma8(database.schema), directory: await installPrisma8() };
      const deliver = (DIES: string) =>
        runElsewhere(t, database, { name: "prisma-killed", ...own, env: { DIES, SCHEMA: database.schema } });
      await assert.rejects(deliver(dies), { signal: "SIGKILL" });
      assert.equal((await deliver("never")).stdout, `${next}\n`);
      const { rows } = await database.pool.query("select balance::int from account");
      assert.deepEqual(rows, [{ balance: 5 }]);
    });
  }
