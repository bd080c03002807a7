import assert from "node:assert/strict";
import test from "node:test";
import { confluentFor, confluentPackage, confluentRequire } from "../../support/services/confluent.ts";
import {
  exampleDatabase,
  examplesOf,
  followedBy,
  runExample,
  runProgram,
} from "../../support/run-example.ts";
import { assertCommitted, testTopic } from "./support.ts";

const [process_ = "", kafkajs = "", byOffset = ""] = examplesOf("docs/kafka.md");
const value = JSON.stringify({ account: "a", amount: 5 });

// Behind an example: waits until both deliveries have their outcome, then stops as SIGTERM would.
const untilTwo = `
  while (run.stats().settled < 2) await new Promise((resolve) => setTimeout(resolve, 10));
  const { outcomes } = await run.stop();
  console.log(outcomes.applied, outcomes.duplicate);
  await pool.end();`;

test("the process of docs/kafka.md applies a payment once, as it says", async (t) => {
  const at = await testTopic(t);
  if (at === undefined || confluentFor(t) === undefined) return;
  const database = await exampleDatabase(t);
  await at.publish([
    { id: "e1", key: "a", value },
    { id: "e1", key: "a", value },
  ]);
  const env = { KAFKA_BROKERS: at.brokers.join(","), TOPIC: at.topic };
  const example = process_
    .replace(`"${confluentPackage}"`, JSON.stringify(confluentRequire.resolve(confluentPackage)))
    .replace('groupId: "accounting"', `groupId: ${JSON.stringify(at.groupId)}`);
  assert.equal(await runExample(t, database, "kafka", followedBy(example, untilTwo), env), "1 1\n");
  const { rows } = await database.pool.query("select balance::int as balance from account");
  assert.deepEqual(rows, [{ balance: 5 }]);
  await assertCommitted(at, 2);
});

test("the source of docs/kafka.md with kafkajs applies a record, and writes no error when it is stopped", async (t) => {
  const at = await testTopic(t);
  if (at === undefined) return;
  const database = await exampleDatabase(t);
  await at.publish([{ id: "e1", value }]);
  const rest = `
    import pg from "pg";
    import { createInbox, postgres } from "transactional-inbox";
    const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
    const run = createInbox({ store: postgres(pool), consumer: "accounting" }).run(source, async (message, { tx }) => {
      await tx.query("update account set balance = balance + 5 where id = 'a'");
    });
    process.once("SIGTERM", () => run.stop());
    while (run.stats().settled < 1) await new Promise((resolve) => setTimeout(resolve, 10));
    process.kill(process.pid, "SIGTERM");
    const { outcomes } = await run.finished;
    console.log(outcomes.applied);
    await pool.end();`;
  const env = { KAFKA_BROKERS: at.brokers.join(","), TOPIC: at.topic };
  const example = kafkajs.replace('groupId: "accounting"', `groupId: ${JSON.stringify(at.groupId)}`);
  const { stdout, stderr } = await runProgram(t, database, "kafka", example + rest, env);
  // kafkajs writes its log to the same place.
  assert.equal(stdout.trim().split("\n").at(-1), "1");
  assert.equal(stderr, "");
});

test("the source of docs/kafka.md for records without ids applies each record once, also for another group", async (t) => {
  const at = await testTopic(t);
  if (at === undefined || confluentFor(t) === undefined) return;
  const database = await exampleDatabase(t);
  await at.publish([{ value }, { value }]);
  const rest = `
    const run = inbox.run(source, async (message, { tx }) => {
      await tx.query("update account set balance = balance + $1 where id = 'a'", [message.json().amount]);
    });
    const done = () => pool.query("select applied::int as applied from log_owner").then(({ rows }) => rows[0]?.applied === 1);
    while (!(await done())) await new Promise((resolve) => setTimeout(resolve, 10));
    const { outcomes } = await run.stop();
    console.log(outcomes.applied);
    await pool.end();`;
  const env = { KAFKA_BROKERS: at.brokers.join(","), TOPIC: at.topic };
  const as = (groupId: string): string =>
    byOffset
      .replace(`"${confluentPackage}"`, JSON.stringify(confluentRequire.resolve(confluentPackage)))
      .replace('groupId: "accounting"', `groupId: ${JSON.stringify(groupId)}`) + rest;
  assert.equal(await runExample(t, database, "kafka", as(at.groupId), env), "2\n");
  assert.equal(await runExample(t, database, "kafka", as(`${at.groupId}-2`), env), "0\n");
  const { rows } = await database.pool.query("select balance::int as balance from account");
  assert.deepEqual(rows, [{ balance: 10 }]);
});
