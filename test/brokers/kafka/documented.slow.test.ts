import assert from "node:assert/strict";
import test from "node:test";
import { confluentFor, confluentPackage, confluentRequire } from "../../support/services/confluent.ts";
import {
  exampleDatabase,
  examplesOf,
  inlineCodeOf,
  stoppedAfter,
  runExample,
  runProgram,
} from "../../support/run-example.ts";
import { brokerService, confluentService } from "../documented-programs.ts";
import { assertCommitted, testTopic } from "./support.ts";

const page = "docs/sources/kafka.md";
const process_ = confluentService();
const kafkajs = brokerService("kafka");
const byOffset = `
  import { offsets } from "transactional-inbox";
  ${process_.replace(/format: .*/, `${inlineCodeOf(page, "protect:")},`).replace(/const service = .*/s, "")}`;
const value = JSON.stringify({ account: "a", amount: 5 });

test("the process of docs/sources/kafka.md applies a payment once, as it says", async (t) => {
  const at = await testTopic(t);
  if (at === undefined || confluentFor(t) === undefined) return;
  const database = await exampleDatabase(t);
  await at.publish([
    { id: "e1", key: "a", value },
    { id: "e1", key: "a", value },
  ]);
  const env = { KAFKA_BROKER: at.brokers[0]!, TOPIC: at.topic };
  const example = process_
    .replace(`"${confluentPackage}"`, JSON.stringify(confluentRequire.resolve(confluentPackage)))
    .replace('groupId: "accounting"', `groupId: ${JSON.stringify(at.groupId)}`);
  assert.equal(await runExample(t, database, "kafka", stoppedAfter(2, example), env), "applied duplicate\n");
  const { rows } = await database.pool.query("select balance::int as balance from account");
  assert.deepEqual(rows, [{ balance: 5 }]);
  await assertCommitted(at, 2);
});

test("the source of docs/sources/kafka.md with kafkajs applies a record, and writes no error when it is stopped", async (t) => {
  const at = await testTopic(t);
  if (at === undefined) return;
  const database = await exampleDatabase(t);
  await at.publish([{ id: "e1", key: "a", value }]);
  const env = { KAFKA_BROKER: at.brokers[0]!, TOPIC: at.topic };
  const example = kafkajs.replace('groupId: "accounting"', `groupId: ${JSON.stringify(at.groupId)}`);
  // kafkajs itself sets a timer with a negative delay.
  const quiet = { ...env, NODE_OPTIONS: "--disable-warning=TimeoutNegativeWarning" };
  const { stdout, stderr } = await runProgram(t, database, "kafka", stoppedAfter(1, example), quiet);
  // kafkajs writes its log to the same place.
  assert.equal(stdout.trim().split("\n").at(-1), "applied");
  assert.equal(stderr, "");
});

test("the source of docs/sources/kafka.md for records without ids applies each record once, also for another group", async (t) => {
  const at = await testTopic(t);
  if (at === undefined || confluentFor(t) === undefined) return;
  const database = await exampleDatabase(t);
  await at.publish([{ value }, { value }]);
  const rest = `
    import { subscribe } from "transactional-inbox";
    let applied = 0;
    subscribe("outcome", ({ outcome }) => void (applied += Number(outcome === "applied")));
    const service = await accounting.start();
    const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
    const done = () => pool.query("select applied::int as applied from log_owner").then(({ rows }) => rows[0]?.applied === 1);
    while (!(await done())) await new Promise((resolve) => setTimeout(resolve, 10));
    await service.stop();
    console.log(applied);
    await pool.end();`;
  const env = { KAFKA_BROKER: at.brokers[0]!, TOPIC: at.topic };
  const as = (groupId: string): string =>
    byOffset
      .replace(`"${confluentPackage}"`, JSON.stringify(confluentRequire.resolve(confluentPackage)))
      .replace('groupId: "accounting"', `groupId: ${JSON.stringify(groupId)}`) + rest;
  assert.equal(await runExample(t, database, "kafka", as(at.groupId), env), "2\n");
  assert.equal(await runExample(t, database, "kafka", as(`${at.groupId}-2`), env), "0\n");
  const { rows } = await database.pool.query("select balance::int as balance from account");
  assert.deepEqual(rows, [{ balance: 10 }]);
});

test("the README's service for Kafka applies a payment once", async (t) => {
  const at = await testTopic(t);
  if (at === undefined) return;
  const database = await exampleDatabase(t);
  const record = { key: "a", value: JSON.stringify({ eventId: "e1", account: "a", amount: 5 }) };
  await at.publish([record, record]);
  const [, service = ""] = examplesOf("README.md");
  const example = service
    .replace("export default", "const accounting =")
    .replace('["payments"]', JSON.stringify([at.topic]))
    .replace('groupId: "accounting"', `groupId: ${JSON.stringify(at.groupId)}`)
    .concat("await (await accounting.start()).finished;");
  const env = { KAFKA_BROKER: at.brokers[0]! };
  const output = await runExample(t, database, "kafka", stoppedAfter(2, example), env);
  assert.equal(output.trim().split("\n").at(-1), "applied duplicate");
  const { rows } = await database.pool.query("select balance::int as balance from account");
  assert.deepEqual(rows, [{ balance: 5 }]);
});
