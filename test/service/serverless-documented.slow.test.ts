import assert from "node:assert/strict";
import test from "node:test";
import { compileErrors } from "../support/compile-examples.ts";
import { exampleDatabase, examplesOf, runExample } from "../support/run-example.ts";
import { brokerModule, withModule } from "../brokers/documented-programs.ts";

const lambda =
  withModule(examplesOf("docs/sources/sqs.md")[1]!, brokerModule("sqs")) +
  examplesOf("docs/advanced/serverless.md")[0]!;

test("the scheduled function of docs/advanced/serverless.md applies a message of sqsLambda that an operator has retried", async (t) => {
  const rest = `
    import assert from "node:assert/strict";
    import { createAdmin } from "transactional-inbox";
    const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
    const body = '{"eventId":"p1","account":"b","amount":5}';
    const Records = [{ messageId: "m1", receiptHandle: "r", body, eventSourceARN: "arn:aws:sqs:eu-west-1:000000000000:payments" }];
    const admin = createAdmin({ store: await accounting.store() });
    while ((await admin.listQuarantine()).length === 0) await handler({ Records }).catch((error) => assert.equal(error.code, "deliver-again"));
    await pool.query("insert into account (id) values ('b')");
    for (const { id } of await admin.listQuarantine()) await admin.decide("retry", id, { by: "test", why: "test" });
    const { messages } = await scheduled({}, { getRemainingTimeInMillis: () => 60_000 });
    console.log(messages.applied, (await pool.query("select balance from account where id = 'b'")).rows[0].balance);
    await Promise.all([pool.end(), accounting.close()]);`;
  assert.deepEqual(compileErrors([lambda]), []);
  assert.equal(await runExample(t, await exampleDatabase(t), "serverless", lambda + rest, {}), "1 5\n");
});
