import assert from "node:assert/strict";
import test from "node:test";
import { exampleDatabase, examplesOf, runExample } from "../../support/run-example.ts";
import { brokerModule, brokerService, withModule } from "../documented-programs.ts";
import { testQueue } from "./support.ts";

const process_ = brokerService("sqs");
const lambda = withModule(examplesOf("docs/sources/sqs.md")[1]!, brokerModule("sqs"));
const inSchema = (example: string, schema: string): string =>
  example.replace('name: "accounting",', `$& schema: ${JSON.stringify(schema)},`);
const payment = JSON.stringify({ eventId: "e1", account: "a", amount: 5 });

test("the process of docs/sources/sqs.md applies a payment once, as it says", async (t) => {
  const queue = await testQueue(t);
  if (queue === undefined) return;
  const database = await exampleDatabase(t);
  await queue.send([payment, payment, '{"eventId":"e2","account":"a","amount":7}']);
  const { region, endpoint, credentials } = queue.facts;
  const stop = `
    const probe = new pg.Pool({ connectionString: process.env.DATABASE_URL });
    while ((await probe.query("select from account where balance < 12")).rowCount > 0)
      await new Promise((resolve) => setTimeout(resolve, 20));
    await probe.end();
    process.kill(process.pid, "SIGTERM");
    await service.finished;`;
  const program = inSchema(process_, database.schema).replace("await service.finished;", stop);
  await runExample(t, database, "sqs", program, {
    ...{ QUEUE_URL: queue.queueUrl, AWS_REGION: region, AWS_ENDPOINT_URL_SQS: endpoint },
    ...{ AWS_ACCESS_KEY_ID: credentials.accessKeyId, AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey },
  });
  const { rows } = await database.pool.query("select balance::int from account");
  assert.deepEqual(rows, [{ balance: 12 }]);
  await queue.empty();
});

test("the Lambda function of docs/sources/sqs.md applies a payment once and throws for what is not done", async (t) => {
  const database = await exampleDatabase(t);
  const eventSourceARN = "arn:aws:sqs:eu-central-1:123456789012:payments";
  const records = [payment, payment, '{"eventId":"e2","account":"unknown","amount":5}'].map((body, i) => ({
    ...{ messageId: `m${i}`, body, attributes: {}, messageAttributes: {}, eventSourceARN },
  }));
  const call = `
    import assert from "node:assert/strict";
    const event = ${JSON.stringify({ Records: records })};
    await assert.rejects(handler(event, { getRemainingTimeInMillis: () => 30_000 }), {
      code: "deliver-again",
      message: /1 of 3 messages/,
    });
    await accounting.close();`;
  await runExample(t, database, "sqs", inSchema(lambda, database.schema) + call, {});
  const { rows } = await database.pool.query("select balance::int from account");
  assert.deepEqual(rows, [{ balance: 5 }]);
});
