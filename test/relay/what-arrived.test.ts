import assert from "node:assert/strict";
import { test } from "node:test";
import { readStatus } from "../../src/brokers/http/read-status.ts";
import { isTurnedAway } from "../../src/brokers/sqs/sdk-error.ts";
import { createAdmin } from "../../src/operate/admin.ts";
import { refused, sent, type Again } from "../../src/relay/answer.ts";
import type { Effect } from "../../src/relay/effect.ts";
import { answerOfError } from "../../src/relay/failure.ts";
import { testOutbox } from "../outbox/support.ts";
import { effect, networkError, startRelay, until } from "./support.ts";

const now = Date.parse("2026-01-01T00:00:00Z");
const read = (status: number, headers = {}): Again => readStatus({ status, headers, body: "" }, now) as Again;

test("only an HTTP status that turns the request away proves that the effect did not arrive", () => {
  const statuses = [301, 302, 303, 307, 401, 403, 408, 409, 429, 500, 502, 503, 504, 507, 524];
  assert.deepEqual(
    statuses.filter((status) => !read(status).ambiguous),
    [307, 401, 403, 408, 429],
  );
  assert.equal(read(503, { "retry-after": "5" }).ambiguous, false);
});

test("an error that a function throws proves it only if no connection was made", () => {
  const errors = [
    networkError("ECONNREFUSED"),
    networkError("ECONNRESET"),
    new Error("The provider answered 500."),
  ];
  assert.deepEqual(
    errors.map((error) => (answerOfError(error) as Again).ambiguous),
    [false, true, true],
  );
});

test("an internal error of SQS does not prove it", () => {
  const names = [
    "ECONNREFUSED",
    "RequestThrottled",
    "AccessDenied",
    "InternalError",
    "ServiceUnavailable",
    "TimeoutError",
  ];
  assert.deepEqual(names.filter(isTurnedAway), ["ECONNREFUSED", "RequestThrottled", "AccessDenied"]);
});

test("Retry-After may have a fraction, and without a wait it counts as missing", () => {
  const pauseOf = (value: string) => read(429, { "retry-after": value }).pauseMs;
  assert.deepEqual(["1.5", " 2 ", "Thu, 01 Jan 2026 00:00:03 GMT"].map(pauseOf), [1_500, 2_000, 3_000]);
  for (const none of ["0", "-1", "", "soon", "Wed, 31 Dec 2025 00:00:00 GMT"])
    assert.equal(pauseOf(none), undefined, none);
});

test("the entry of a refused effect says if an earlier attempt may have arrived", async (t) => {
  const place = await testOutbox(t);
  await place.commit((client) => place.outbox.sendAll(client, [effect("charged"), effect("plain")]));
  const deliver = async ({ id, attempt }: Effect) =>
    id === "charged" && attempt === 1 ? read(500) : refused("Not valid.");
  await startRelay(t, place, { there: { deliver, retry: { delayMs: 0 } } });
  const admin = createAdmin({ store: place.store });
  const entries = await until(
    () => admin.listQuarantine(),
    ({ length }) => length === 2,
  );
  assert.deepEqual(Object.fromEntries(entries.map(({ messageId, error }) => [messageId, error])), {
    charged: "An earlier attempt may have arrived. Not valid.",
    plain: "Not valid.",
  });
});

test("a function that returns sent(response) with an error status has not sent its effect", async (t) => {
  const place = await testOutbox(t);
  await place.commit((client) => place.outbox.send(client, effect("mail")));
  const there = ({ attempt }: Effect) => sent(new Response("", { status: attempt === 1 ? 500 : 200 }));
  await startRelay(t, place, { there });
  await until(place.waiting, (waiting) => waiting.length === 0);
  assert.deepEqual(await place.attempts(), ["mail: ambiguous", "mail: sent"]);
});
