// Rule: a result route hears that an effect has not arrived only if no request of any call can have delivered it.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { describe, test, type TestContext } from "node:test";
import { PermanentError } from "../../src/index.ts";
import { httpDestination, kafkaDestination, sqsDestination, type Destination } from "../../src/relay.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { ann } from "./later.ts";
import { payouts } from "./payouts.ts";

/** Tries a payout, cancels it, and returns what the result route has heard. */
async function afterCancel(t: TestContext, via: () => Destination): Promise<readonly string[]> {
  const it = await payouts(t, { via });
  await it.payOut("p");
  await it.run();
  assert.notEqual((await it.pool.query("select from inbox.attempt")).rowCount, 0);
  await it.admin.cancel({ destination: "bank", producer: "shop", id: "p" }, ann);
  return it.fates();
}

async function answering(t: TestContext, status: number): Promise<string> {
  const server = createServer((_, response) => response.writeHead(status).end("{}")).listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestEnd(t, () => void server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

const throwing = (error: Error) => (): never => {
  throw error;
};
const heard = (isCertain: boolean): string[] => (isCertain ? ["p cancelled"] : []);

describe("a cancel after a failure", { concurrency: 4 }, () => {
  for (const [status, error, isCertain] of [
    [200, new PermanentError("Unexpected."), false],
    [200, new URIError("Unexpected."), false],
    [422, new PermanentError("Declined."), true],
  ] as const)
    test(`a judge that throws a ${error.name} for ${status}`, async (t) => {
      const url = await answering(t, status);
      const via = () => httpDestination({ url, judge: throwing(error) });
      assert.deepEqual(await afterCancel(t, via), heard(isCertain));
    });

  test("a function for headers that throws has sent nothing", async (t) => {
    const url = await answering(t, 200);
    const via = () => httpDestination({ url, headers: throwing(new Error("No token.")) });
    assert.deepEqual(await afterCancel(t, via), heard(true));
  });

  for (const attempts of [1, 2]) {
    const $metadata = { attempts };
    for (const [what, send] of Object.entries({
      connection: () => Promise.reject(Object.assign(new Error("No."), { code: "ECONNREFUSED", $metadata })),
      entry: () => Promise.resolve({ Failed: [{ Id: "0", Code: "RequestThrottled" }], $metadata }),
    }))
      test(`SQS refuses the ${what} in request ${attempts} of the SDK`, async (t) => {
        const queueUrl = `${await answering(t, 200)}/1/payouts`;
        const via = () => sqsDestination({ client: { send }, queueUrl });
        assert.deepEqual(await afterCancel(t, via), heard(attempts === 1));
      });
  }

  for (const mayBeStored of [false, true])
    test(`Kafka forbids a record that ${mayBeStored ? "may have been" : "was not"} sent before`, async (t) => {
      const failure = { error: new Error("Not allowed."), kind: "forbidden", mayBeStored } as const;
      const producer = { name: "test", async connect() {}, async close() {}, send: async () => [failure] };
      const via = () => kafkaDestination({ producer, topic: () => "payouts" });
      assert.deepEqual(await afterCancel(t, via), heard(!mayBeStored));
    });
});
