import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, get } from "node:http";
import type { AddressInfo } from "node:net";
import test from "node:test";
import { InboxError } from "../../../src/errors.ts";
import { classifyError, kindOfError } from "../../../src/inbox/failure/classify-error.ts";

test("a rule that names no class leaves the error to the built-in rules", () => {
  const refused = Object.assign(new Error("refused"), { code: "ECONNREFUSED" });
  for (const answer of [undefined, false, null, Promise.resolve(undefined)])
    assert.equal(
      classifyError(refused, () => answer as never),
      "environment",
    );
  assert.equal(
    classifyError(refused, () => "permanent"),
    "permanent",
  );
});

test("a request's timeout is an outage, but a plain abort and the handler's timeout are failures", async (t) => {
  const server = createServer().listen(0, "127.0.0.1");
  t.after(() => server.close().closeAllConnections());
  await once(server, "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const classesOf = (signal: AbortSignal): Promise<unknown[]> =>
    Promise.all([
      fetch(url, { signal }).catch(classifyError),
      once(get(url, { signal }), "response").catch(classifyError),
    ]);
  assert.deepEqual(await classesOf(AbortSignal.timeout(20)), ["environment", "environment"]);
  for (const reason of [undefined, new InboxError("handler-timeout", "The handler took too long.")])
    assert.deepEqual(await classesOf(AbortSignal.abort(reason)), ["failure", "failure"]);
});

test("the timeouts of HTTP clients are outages, and similar errors are not", () => {
  const canceled = (reason?: unknown): object => ({
    code: "ERR_CANCELED",
    config: { signal: AbortSignal.abort(reason) },
  });
  const classOf = (fields: object): string => classifyError(Object.assign(new Error("failed"), fields));
  for (const fields of [
    canceled(new DOMException("late", "TimeoutError")),
    { ...canceled(new DOMException("late", "TimeoutError")), code: "TimeoutError" },
    { constructor: class APIConnectionTimeoutError extends Error {} },
    { name: "TimeoutError", request: {} },
    { name: "TimeoutError", $metadata: {} },
    { name: "FetchError", type: "request-timeout" },
    { name: "FetchError", type: "body-timeout" },
    { type: "StripeConnectionError", detail: { code: "ETIMEDOUT" } },
  ])
    assert.equal(classOf(fields), "environment", JSON.stringify(fields));
  for (const fields of [
    canceled(),
    { name: "TimeoutError" },
    { name: "FetchError", type: "invalid-json" },
    { type: "StripeConnectionError", detail: { code: "ERR_INVALID_CHAR" } },
  ])
    assert.equal(classOf(fields), "failure", JSON.stringify(fields));
});

const failed = (fields: object): Error => Object.assign(new Error("failed"), fields);
const timedOut = { signal: AbortSignal.abort(new DOMException("late", "TimeoutError")) };

test("the timeouts of gaxios 6 and 7 are timeouts, and its other aborts are failures", () => {
  const aborted = failed({ name: "AbortError", type: "aborted" });
  for (const fields of [
    { config: {}, error: failed({ name: "FetchError", type: "request-timeout" }) },
    { config: {}, error: failed({ name: "FetchError", type: "body-timeout" }) },
    { config: timedOut, error: aborted },
    { config: timedOut, error: aborted, cause: aborted },
    { config: timedOut, error: new DOMException("late", "TimeoutError") },
  ])
    assert.equal(kindOfError(failed(fields)), "timeout");
  for (const fields of [
    { config: { signal: AbortSignal.abort() }, error: aborted },
    { config: timedOut, error: failed({ name: "FetchError", type: "invalid-json" }) },
    { config: timedOut, status: 500 },
  ])
    assert.equal(kindOfError(failed(fields)), "failure");
});

test("a request that the network has refused, or that the program calls an outage, is not a timeout", () => {
  const stripe = (code: string) => failed({ type: "StripeConnectionError", detail: { code } });
  assert.equal(kindOfError(stripe("ETIMEDOUT")), "timeout");
  assert.equal(kindOfError(stripe("ECONNREFUSED")), "environment");
  const cause = failed({ code: "UND_ERR_CONNECT_TIMEOUT" });
  assert.equal(kindOfError(failed({ name: "TimeoutError", request: {}, cause })), "environment");
  assert.equal(
    kindOfError(timedOut.signal.reason, () => "environment"),
    "environment",
  );
});

test("the timeouts of OpenAI and Stripe are recognized after a minifier has renamed their classes", () => {
  const openAi = { message: "Request timed out.", status: undefined, headers: undefined };
  const stripe = { type: "k", rawType: undefined, detail: { code: "ETIMEDOUT" } };
  for (const fields of [openAi, stripe]) assert.equal(classifyError(failed(fields)), "environment");
  for (const fields of [
    { ...openAi, status: 400 },
    { message: openAi.message },
    { ...stripe, detail: undefined },
  ])
    assert.equal(classifyError(failed(fields)), "failure");
});
