import assert from "node:assert/strict";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import test from "node:test";
import { onTestEnd, type Scope } from "../support/cleanup.ts";
import { exampleDatabase, inlineCodeOf, runExample, stoppedAfter } from "../support/run-example.ts";
import { brokerService, exampleFile } from "./documented-programs.ts";

const page = "docs/sources/writing-a-source.md";
const source =
  exampleFile("recipes/http-queue.ts") +
  brokerService("rabbitmq").replace(/source: .*?format: [^\n]*/s, `${inlineCodeOf(page, "source:")},`);

interface Call {
  readonly method: string;
  readonly path: string;
  readonly body: string;
}

/** Serves until the test ends, and notes each request. */
async function serve(
  t: Scope,
  answer: (call: Call) => unknown,
): Promise<{ readonly url: string; readonly calls: readonly Call[] }> {
  const calls: Call[] = [];
  const server = createServer((request, response) => {
    let body = "";
    request.on("data", (part: Buffer) => (body += part.toString()));
    request.on("end", () => {
      const call = { method: request.method!, path: request.url!, body };
      calls.push(call);
      response.end(JSON.stringify(answer(call)));
    });
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestEnd(t, () => {
    server.closeAllConnections();
    server.close();
  });
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/queue`, calls };
}

test("the source of docs/sources/writing-a-source.md applies a payment once, and settles every message", async (t) => {
  const database = await exampleDatabase(t);
  const payment = JSON.stringify({ account: "a", amount: 5 });
  const waiting = [
    { receipt: "r1", id: "e1", body: payment },
    { receipt: "r2", id: "e1", body: payment },
    { receipt: "r3", id: "e2", body: "not JSON" },
  ];
  const { url, calls } = await serve(t, ({ method }) => (method === "GET" ? waiting.splice(0) : {}));
  const env = { QUEUE_URL: url };
  assert.equal(
    await runExample(t, database, "source", stoppedAfter(3, source), env),
    "applied duplicate rejected\n",
  );
  const { rows } = await database.pool.query("select balance::int as balance from account");
  assert.deepEqual(rows, [{ balance: 5 }]);
  const settled = calls
    .filter(({ method }) => method !== "GET")
    .map(({ method, path }) => `${method} ${path}`);
  assert.deepEqual(settled.sort(), ["DELETE /queue/r1", "DELETE /queue/r2", "DELETE /queue/r3"]);
});
