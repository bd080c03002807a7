import assert from "node:assert/strict";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import test, { type TestContext } from "node:test";
import { GetQueueAttributesCommand, ReceiveMessageCommand } from "@aws-sdk/client-sqs";
import { nanos } from "@nats-io/transport-node";
import ts from "typescript";
import { createAdmin, postgres, quarantine, sql } from "../../src/index.ts";
import {
  confluentDirectory,
  confluentFor,
  confluentPackage,
  confluentRequire,
} from "../support/services/confluent.ts";
import { service } from "../support/services/service.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { TestRoute } from "../support/route.ts";
import { until } from "../support/wait.ts";
import type { TestDatabase } from "../support/postgres.ts";
import { exampleDatabase, runExample, stoppedAfter } from "../support/run-example.ts";
import { brokerService, confluentService, exampleFile, withModule } from "./documented-programs.ts";
import { testTopic } from "./kafka/support.ts";
import { streamAt } from "./nats/support.ts";
import { queueAt } from "./rabbitmq/support.ts";
import { testQueue } from "./sqs/support.ts";

// The programs of docs/sources/dead-letters.md on real brokers. The consumer has applied e1 and died before it acknowledged it; it has
// never applied e2. The broker gives both up.

// For all but NATS, the page says to use the program of docs/brokers.md.
const examples = [
  brokerService("rabbitmq"),
  brokerService("sqs"),
  confluentService(),
  withModule(exampleFile("nats-dead-letters/main.ts"), exampleFile("nats-dead-letters/accounting.ts")),
];
const [rabbitmq = "", sqs = "", kafka = "", nats = ""] = examples;
const payment = (eventId: string): string => JSON.stringify({ eventId, account: "a", amount: 5 });

async function databaseWithE1(t: TestContext): Promise<TestDatabase> {
  const database = await exampleDatabase(t);
  const { pool, schema } = database;
  const inbox = new TestRoute({ store: postgres(pool, { schema }), consumer: "accounting" });
  const { outcome } = await inbox.process(
    { producer: "shop", id: "e1", payload: payment("e1") },
    () => sql`update account set balance = balance + 5 where id = 'a'`,
  );
  assert.equal(outcome, "applied");
  return database;
}

async function assertBothOnce({ pool }: TestDatabase): Promise<void> {
  const { rows } = await pool.query("select balance::int as balance from account");
  assert.deepEqual(rows, [{ balance: 10 }]);
}

test("docs/sources/dead-letters.md: what is behind a RabbitMQ dead-letter exchange is applied unless it was before", async (t) => {
  const facts = await service(t, "rabbitmq");
  if (facts === undefined) return;
  const database = await databaseWithE1(t);
  const dead = await queueAt(t, facts);
  const main = await queueAt(t, facts, {
    "x-dead-letter-exchange": "",
    "x-dead-letter-routing-key": dead.queue,
  });
  for (const id of ["e1", "e2"]) {
    await main.publish(payment(id), { messageId: id });
    const message = await main.admin.get(main.queue);
    assert.ok(message);
    main.admin.nack(message, false, false);
  }
  const env = { AMQP_URL: facts.url, QUEUE: dead.queue };
  const printed = await runExample(t, database, "rabbitmq", stoppedAfter(2, rabbitmq), env);
  assert.equal(printed, "applied duplicate\n");
  await assertBothOnce(database);
});

test("docs/sources/dead-letters.md: what is in an SQS dead-letter queue is applied unless it was before", async (t) => {
  const queue = await testQueue(t, { maxReceiveCount: 1, visibilitySeconds: 1 });
  if (queue === undefined) return;
  const database = await databaseWithE1(t);
  await queue.send([payment("e1"), payment("e2")]);
  const deadUrl = `${queue.queueUrl}-dead`;
  await until(async () => {
    await queue.client.send(new ReceiveMessageCommand({ QueueUrl: queue.queueUrl, MaxNumberOfMessages: 10 }));
    const names = ["ApproximateNumberOfMessages"] as const;
    const asked = new GetQueueAttributesCommand({ QueueUrl: deadUrl, AttributeNames: [...names] });
    const { Attributes } = await queue.client.send(asked);
    return Attributes?.[names[0]] === "2";
  });
  const { region, endpoint, credentials } = queue.facts;
  const printed = await runExample(t, database, "sqs", stoppedAfter(2, sqs), {
    ...{ QUEUE_URL: deadUrl, AWS_REGION: region, AWS_ENDPOINT_URL_SQS: endpoint },
    ...{ AWS_ACCESS_KEY_ID: credentials.accessKeyId, AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey },
  });
  assert.equal(printed, "applied duplicate\n");
  await assertBothOnce(database);
});

test("docs/sources/dead-letters.md: what is in a Kafka topic for dead letters is applied unless it was before", async (t) => {
  const main = await testTopic(t);
  const dead = await testTopic(t);
  if (main === undefined || dead === undefined || confluentFor(t) === undefined) return;
  const database = await databaseWithE1(t);
  await main.publish([{ id: "e1", value: payment("e1") }]);
  await dead.publish(["e1", "e2"].map((id) => ({ id, value: payment(id) })));
  const example = kafka
    .replace("process.env.TOPIC!", "process.env.TOPIC!, process.env.DEAD_TOPIC!")
    .replace(`"${confluentPackage}"`, JSON.stringify(confluentRequire.resolve(confluentPackage)))
    .replace('groupId: "accounting"', `groupId: ${JSON.stringify(main.groupId)}`);
  const env = { KAFKA_BROKER: main.brokers.join(","), TOPIC: main.topic, DEAD_TOPIC: dead.topic };
  const printed = await runExample(t, database, "kafka", stoppedAfter(3, example), env);
  assert.equal(printed, "applied duplicate duplicate\n");
  await assertBothOnce(database);
});

test("docs/sources/dead-letters.md: what a NATS consumer has given up is applied unless it was before", async (t) => {
  const facts = await service(t, "nats");
  if (facts === undefined) return;
  const database = await databaseWithE1(t);
  const at = await streamAt(t, facts, { durable_name: "accounting", max_deliver: 1, ack_wait: nanos(100) });
  for (const id of ["e1", "e2"]) await at.publish(payment(id), id);
  // Takes both, answers nothing and asks for more, as a server finds out then that it has to give them up.
  const giveUp = `
    const main = await jetstream(connection).consumers.get(stream, "accounting");
    void (async () => {
      for (;;) {
        for await (const _ of await main.fetch({ max_messages: 2, expires: 1_000 }));
        const { ack_floor } = await manager.consumers.info(advisories, "accounting");
        if (ack_floor.stream_seq === 2) break;
      }
      process.kill(process.pid, "SIGTERM");
    })();
    `;
  const loop = "for await (const advisory";
  const env = { NATS_URL: facts.url, STREAM: at.stream };
  await runExample(t, database, "nats", nats.replace(loop, giveUp + loop), env);
  await assertBothOnce(database);
});

test("docs/sources/dead-letters.md: the NATS program applies a dead letter that is retried from quarantine", async (t) => {
  const facts = await service(t, "nats");
  if (facts === undefined) return;
  const database = await databaseWithE1(t);
  const store = postgres(database.pool, { schema: database.schema });
  const e2 = { producer: "shop", id: "e2", payload: payment("e2") };
  await new TestRoute({ store, consumer: "accounting", route: "payments" }).process(e2, () =>
    quarantine("not yet"),
  );
  const admin = createAdmin({ store });
  await admin.decide("retry", (await admin.listQuarantine())[0]!.id, { by: "ann", why: "mended" });
  const at = await streamAt(t, facts, { durable_name: "accounting" });
  const untilApplied = `
    const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
    while ((await pool.query("select from account where balance = 10")).rowCount === 0)
      await new Promise((resolve) => setTimeout(resolve, 20));
    await pool.end();
    process.kill(process.pid, "SIGTERM");
    `;
  const loop = "for await (const advisory";
  const env = { NATS_URL: facts.url, STREAM: at.stream };
  await runExample(t, database, "nats-worker", nats.replace(loop, untilApplied + loop), env);
  await assertBothOnce(database);
});

test("the programs of docs/sources/dead-letters.md compile in strict mode", async (t) => {
  if (confluentFor(t) === undefined) return;
  const source = resolve(import.meta.dirname, "../../src");
  // There the client's types are found.
  const directory = join(confluentDirectory, "dead-letters");
  mkdirSync(directory, { recursive: true });
  onTestEnd(t, () => rmSync(directory, { recursive: true, force: true }));
  const files = examples.map((example, i) => {
    const file = join(directory, `program-${i}.mts`);
    const imported = example
      .replaceAll('"transactional-inbox"', JSON.stringify(join(source, "index.ts")))
      .replace(/"transactional-inbox\/(\w+)"/g, (_, name) => JSON.stringify(join(source, `${name}.ts`)));
    writeFileSync(file, imported);
    return file;
  });
  const program = ts.createProgram(files, {
    ...{ strict: true, noEmit: true, skipLibCheck: true, allowImportingTsExtensions: true, types: ["node"] },
    ...{ target: ts.ScriptTarget.ES2023, lib: ["lib.es2023.d.ts", "lib.esnext.disposable.d.ts"] },
    ...{ module: ts.ModuleKind.NodeNext, moduleResolution: ts.ModuleResolutionKind.NodeNext },
  });
  const found = files.flatMap((file) => ts.getPreEmitDiagnostics(program, program.getSourceFile(file)));
  assert.deepEqual(
    found.map(({ messageText }) => ts.flattenDiagnosticMessageText(messageText, "\n")),
    [],
  );
});
