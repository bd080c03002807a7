import assert from "node:assert/strict";
import { test } from "node:test";
import { retryIn, type MessageHandler } from "../../src/index.ts";
import type * as current from "../../src/index.ts";
import { traced } from "../../src/opentelemetry.ts";
import { define } from "../consumer/later.ts";
import { jobs } from "../consumer/schedules/support.ts";
import { message, shop } from "../consumer/support.ts";
import { importReleased } from "../releases/build-release.ts";
import { tracing } from "./tracing.ts";

const due = { timeLimitMs: 60_000 };
const destinations = { remind: { route: "remind" } } as const;
const effect = { destination: "remind", json: {} };
const remind = { handler: traced(() => undefined) };
const makeDue = "update inbox.waiting set due_at = now() where state = 'scheduled'";

test("a timer begins a trace with a link to its cause, and an effect without a delay continues the trace", async (t) => {
  const spans = tracing(t);
  const { options, pool, closing } = await shop(t);
  const book: MessageHandler = (_, { outbox }) => void outbox.send({ ...effect, id: "at once" });
  const plan: MessageHandler = ({ id, headers }, { outbox }) => {
    if (id !== "at once") return;
    outbox.setTimer({ ...effect, id: "set", notBefore: new Date(Date.now() + 3_600_000) });
    outbox.setTimer({ ...effect, id: "overdue", notBefore: new Date(Date.now() - 1_000) });
    outbox.send({ ...effect, id: "delayed", delayMs: 3_600_000 });
    const { traceparent: _, ...others } = headers;
    outbox.send({ ...effect, id: "passed on", delayMs: 3_600_000, headers: others });
  };
  const routes = { book: { handler: traced(book) }, remind: { handler: traced(plan) } };
  const consumer = closing(define({ ...options, routes, destinations }));
  await consumer.route("book").process(message("booking"));
  await consumer.runDue(due);
  await pool.query(makeDue);
  await consumer.runDue(due);

  const spanOf = (id: string) => spans().find(({ attributes }) => attributes["messaging.message.id"] === id)!;
  assert.equal(spanOf("at once").parentSpanContext?.spanId, spanOf("booking").spanContext().spanId);
  for (const id of ["set", "overdue", "delayed", "passed on"]) {
    const { parentSpanContext, links } = spanOf(id);
    assert.equal(parentSpanContext, undefined, id);
    assert.deepEqual(
      links.map(({ context }) => context.spanId),
      [spanOf("at once").spanContext().spanId],
    );
  }
  assert.equal(new Set(spans().map((span) => span.spanContext().traceId)).size, 5);
});

test("a timer that 0.13.0 has stored begins its own trace", async (t) => {
  const spans = tracing(t);
  const previous = (await importReleased("51baf43b", ["src/index.ts"])) as typeof current;
  const { options, pool, closing } = await shop(t);
  const book: MessageHandler = (_, { outbox }) => void outbox.send({ ...effect, delayMs: 3_600_000 });
  const definition = { ...options, routes: { book: { handler: traced(book) }, remind }, destinations };
  const old = closing((previous.defineConsumer as typeof define)(definition));
  await old.route("book").process(message("booking"));
  await pool.query(makeDue);
  await closing(define(definition)).runDue(due);

  const [cause, timer] = spans();
  assert.notEqual(timer!.spanContext().traceId, cause!.spanContext().traceId);
  assert.equal(timer!.links[0]?.context.spanId, cause!.spanContext().spanId);
});

test("each attempt of a tick has its own trace, and names its schedule and its tick", async (t) => {
  const spans = tracing(t);
  const { call, pool } = await jobs(t);
  const handler = traced(() => (spans().length === 0 ? retryIn(3_600_000) : undefined));
  const routes = { job: { schedule: "0 2 * * *", handler } };
  for (const time of ["2030-01-01T12:00Z", "2030-01-02T12:00Z", "2030-01-03T12:00Z"]) {
    await pool.query(makeDue);
    await call(time, "0 2 * * *", { routes });
  }

  assert.partialDeepStrictEqual(
    spans().map(({ name, attributes }) => ({ name, ...attributes })),
    ["2030-01-02", "2030-01-02", "2030-01-03"].map((date) => ({
      name: "process job",
      "inbox.schedule.name": "job",
      "inbox.tick.time": `${date}T02:00:00.000Z`,
      "messaging.message.id": `job/${date}T02:00:00+00:00`,
    })),
  );
  assert.equal(new Set(spans().map((span) => span.spanContext().traceId)).size, 3);
});
