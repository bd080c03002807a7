import assert from "node:assert/strict";
import test from "node:test";
import { transform } from "esbuild";
import { exampleFile } from "../brokers/documented-programs.ts";
import { testTopic } from "../brokers/kafka/support.ts";
import { exampleDatabase, runExample } from "../support/run-example.ts";

test("the @EventPattern of examples/recipes gets a failed payment again, and applies a copy once", async (t) => {
  const at = await testTopic(t);
  if (at === undefined) return;
  await at.publish(
    ["p1", "p1", "p2"].map((id) => ({ key: "a", value: JSON.stringify({ id, account: "a", amount: 5 }) })),
  );
  const database = await exampleDatabase(t);
  // Only the first update fails.
  await database.pool.query(
    "create sequence tries; alter table account add check (nextval('tries') > 1) not valid",
  );
  const controller = exampleFile("recipes/nestjs-event-pattern.ts");
  const client = JSON.stringify({ brokers: at.brokers });
  const program = `
    import "reflect-metadata";
    import { Module } from "@nestjs/common";
    import { NestFactory } from "@nestjs/core";
    import { Transport } from "@nestjs/microservices";
    import pg from "pg";
    import { defineConsumer, sql, subscribe } from "transactional-inbox";
    import { ConsumerModule } from "transactional-inbox/nestjs";
    ${controller.replace('@EventPattern("payments")', `@EventPattern("${at.topic}")`)}
    const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
    const handler = (message) => sql\`update account set balance = balance + \${message.json().amount}\`.expecting(1);
    const consumer = defineConsumer({ name: "accounting", pool, routes: { payments: { handler } } });
    @Module({ imports: [ConsumerModule.forRoot({ consumer })], controllers: [PaymentsController] })
    class App {}
    subscribe("outcome", ({ message, outcome }) => {
      console.log(outcome);
      if (message.id === "p2") process.exit(0);
    });
    const options = { client: ${client}, consumer: { groupId: "${at.topic}" }, subscribe: { fromBeginning: true } };
    await (await NestFactory.createMicroservice(App, { transport: Transport.KAFKA, options, logger: false })).listen();`;
  const tsconfigRaw = { compilerOptions: { experimentalDecorators: true } };
  const { code } = await transform(program, { loader: "ts", tsconfigRaw });
  const output = await runExample(t, database, "event-pattern", code, {});
  assert.deepEqual(output.trim().split("\n"), ["failed", "applied", "duplicate", "applied"]);
  assert.deepEqual((await database.pool.query("select balance::int from account")).rows, [{ balance: 10 }]);
});
