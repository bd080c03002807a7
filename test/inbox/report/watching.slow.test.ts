import assert from "node:assert/strict";
import { fork } from "node:child_process";
import { join } from "node:path";
import { Readable } from "node:stream";
import { test } from "node:test";
import { bundle } from "../../../scripts/bundle.ts";
import { formats, ndjson, postgres, type MessageHandler, type RunHealth } from "../../../src/index.ts";
import { listSource } from "../waiting/support.ts";
import { httpCase } from "../../webhooks/support.ts";
import { onTestEnd, type Scope } from "../../support/cleanup.ts";
import { until } from "../../support/wait.ts";
import { message, recordEffect, testInbox } from "../support.ts";

interface Consumer {
  readonly stderr: () => string;
  /** Resolves with the first health that fits. */
  readonly until: (fits: (health: RunHealth) => boolean) => Promise<RunHealth>;
  /** Resolves with the exit code. */
  readonly ended: Promise<number | null>;
  readonly stop: () => void;
}

async function consumer(t: Scope, mistake: "table" | "header" | "listener"): Promise<Consumer> {
  const { url, schema } = await testInbox(t);
  const program = await bundle(join(import.meta.dirname, "failing-consumer.ts"));
  const child = fork(program, [url, schema, mistake], { silent: true });
  onTestEnd(t, () => void child.kill("SIGKILL"));
  let stderr = "";
  child.stderr!.on("data", (chunk: Buffer) => (stderr += chunk.toString()));
  const ended = new Promise<number | null>((resolve) => child.once("close", resolve));
  return {
    stderr: () => stderr,
    ended,
    stop: () => void child.send("stop"),
    until: (fits) =>
      new Promise((resolve, reject) => {
        child.on("message", (health: RunHealth) => {
          if (fits(health)) resolve(health);
        });
        void ended.then((code) => reject(new Error(`The consumer ended with ${code}: ${stderr}`)));
      }),
  };
}

test("a handler that always throws is on stderr, and health says failing", async (t) => {
  const failing = await consumer(t, "table");
  const health = await failing.until(({ status }) => status === "failing");
  assert.match(health.lastError!, /relation "acount" does not exist/);
  // The log comes through another pipe than the health, and may be later.
  await until(failing.stderr, (text) => /is failing.*\n/.test(text));
  const lines = failing.stderr().trimEnd().split("\n");
  assert.match(lines[0]!, /^inbox warning: Consumer "accounting" failed on message "k-\d+": .*"acount"/);
  assert.match(lines[1]!, /^inbox error: Consumer "accounting" is failing: .*"acount" does not exist/);
  assert.equal(lines.length, 2, failing.stderr());
  failing.stop();
  assert.equal(await failing.ended, 0);
  assert.match(failing.stderr(), /\(\d+ more like this\)/, "the counts of the last minute");
});

test("a misspelt id header that rejects every record is on stderr, and health says failing", async (t) => {
  const failing = await consumer(t, "header");
  const health = await failing.until(({ status }) => status === "failing");
  assert.match(health.lastError!, /^No id: the header "messageId" is missing/);
  await until(failing.stderr, (text) => text.includes("\n"));
  assert.match(
    failing.stderr(),
    /^inbox error: Consumer "accounting" put a message without an id into quarantine: No id: the header "messageId" is missing/,
  );
});

test("a listener that throws does not end the process and stops no message", async (t) => {
  const listening = await consumer(t, "listener");
  assert.equal(await listening.ended, 0);
  const [first] = listening.stderr().split("\n");
  assert.match(first!, /A listener for the event "outcome" failed: the listener fails for k-\d+/);
});

test("a run logs its start, its end and each duplicate for whoever wants to know", async (t) => {
  const { inbox, logged } = await testInbox(t);
  await inbox.process(message("m1"), recordEffect);
  await inbox.run(listSource([message("m1"), message("m2")]), recordEffect).finished;
  assert.deepEqual(logged, [
    'info: The run of list for consumer "accounting" starts.',
    'debug: Consumer "accounting" skipped the duplicate "m1". [route events]',
    'info: The run of list for consumer "accounting" has ended.',
  ]);
});

test("a conflict and a failure are logged whichever way the message came", async (t) => {
  const { inbox, logged } = await testInbox(t);
  const failing: MessageHandler = () => {
    throw new Error("typo in my handler");
  };
  await inbox.process(message("one"), failing);
  await inbox.accept(message("two"));
  await inbox.accept(message("two", { payload: "another" }));
  assert.equal(logged.length, 2);
  assert.match(
    logged[0]!,
    /^warn: Consumer "accounting" failed on message "one": typo in my handler \(at \/.*watching\.slow\.test\.m?[jt]s:\d+:\d+\) \[route events\]$/,
  );
  assert.match(
    logged[1]!,
    /^error: Consumer "accounting" put message "two" into quarantine: .*another payload.* \[route events\]\. See: npx --no-install inbox quarantine list --groups --route events --schema \w+$/,
  );
});

test("a webhook's handler that throws is in the log, not only in the answer", async (t) => {
  const { send, logged } = await httpCase(t, {
    identity: "idempotency-key",
    principal: () => ({ producer: "alice" }),
    handler() {
      throw new Error("typo in my handler");
    },
  });
  const { status } = await send({ headers: { "idempotency-key": '"order-1"' }, body: "{}" });
  assert.equal(status, 500);
  assert.match(logged[0]!, /^warn: Consumer "accounting" failed on message "order-1": .*typo in my handler/);
});

test("with payload keys, log and health name an error and hold none of its text", async (t) => {
  const { inboxWith, pool, schema, logged } = await testInbox(t);
  const key = { id: "2030", key: new Uint8Array(32) };
  const store = postgres(pool, { schema, payloadKeys: { current: () => key, byId: () => key } });
  const inbox = inboxWith({ store, retry: { maxAttempts: 1 } });
  const quoting: MessageHandler = () => {
    throw new TypeError("No account for Jane Roe, card 4111111111111111.");
  };
  const run = inbox.run(listSource(["m1", "m2", "m3"].map((id) => message(id))), quoting);
  await run.finished;
  const worker = inbox.work(quoting);
  const { lastError } = worker.health();
  await worker.stop();
  const text = [lastError, ...logged].join("\n");
  assert.match(lastError!, /^attempts-exhausted: TypeError \(.* inbox explain shows it\)$/);
  assert.doesNotMatch(text, /Jane|4111|No account/);
});

test("a message that blocks its lane is logged while the lane waits", async (t) => {
  const { inboxWith, logged, effects } = await testInbox(t);
  let attempts = 0;
  const run = inboxWith({ order: "block" }).run(
    listSource([message("m1", { key: "k" })]),
    async (received, context) => {
      if (++attempts < 3) throw new Error("not yet");
      await recordEffect(received, context);
    },
  );
  await run.finished;
  assert.deepEqual(await effects(), { m1: 1 });
  const failures = logged.filter((line) => line.startsWith("warn: "));
  assert.match(failures[0]!, /failed on message "m1": not yet \(at /);
});

test("a table that stays locked is logged, and health says stalled though the message is tried all the time", async (t) => {
  const { inboxWith, pool, logged, effects } = await testInbox(t, {}, { max: 8 });
  const blocker = await pool.connect();
  await blocker.query("begin");
  await blocker.query("lock table applied in access exclusive mode");
  const run = inboxWith({ limits: { maxConflicts: 1, claimLockTimeoutMs: 50 } }).run(
    listSource([message("m1")]),
    async (received, context) => {
      await context.tx.query("set local lock_timeout = '20ms'");
      await recordEffect(received, context);
    },
    { stalledAfterMs: 1_000 },
  );
  await until(() => run.stats().outcomes.busy > 0);
  await until(async () => (await run.health()).status === "stalled");
  const { busy } = run.stats().outcomes;
  await until(async () => {
    assert.equal((await run.health()).status, "stalled", "also between two deliveries");
    return run.stats().outcomes.busy >= busy + 2;
  });
  const [line] = logged.filter((text) => text.startsWith("warn: "));
  assert.match(
    line!,
    /could not finish message "m1": other transactions were in the way 2 times: .*lock timeout/,
  );
  await blocker.query("rollback");
  blocker.release();
  await run.finished;
  assert.deepEqual(await effects(), { m1: 1 });
});

test("a second missing table is logged at once beside the first", async (t) => {
  const { inbox, logged } = await testInbox(t);
  for (const table of ["marketing_clicks", "payments", "payments"])
    await inbox.process(message(table), async (_message, { tx }) => {
      await tx.query(`insert into ${table} values (1)`);
    });
  const failures = logged.filter((line) => line.startsWith("warn: "));
  assert.equal(failures.length, 2);
  assert.match(failures[1]!, /relation "payments" does not exist/);
});

test("messages without an id are one kind of line, whatever their senders write", async (t) => {
  const { inbox, logged } = await testInbox(t);
  const lines = ["x-apple", "x-pear", "x-plum"].map((name) =>
    JSON.stringify({ headers: { [name]: "1" }, body: "{}" }),
  );
  const identity = formats.header({ idHeader: "message-id", producer: "shop" });
  await inbox.run(ndjson({ from: Readable.from([lines.join("\n")]), identity }), recordEffect).finished;
  const errors = logged.filter((line) => line.includes("without an id"));
  assert.equal(errors.length, 2);
  assert.match(errors[0]!, /x-apple/);
  assert.match(errors[1]!, /x-plum.* \(2 more like this\)$/);
});

test("the log says once that a consumer fails, and once that messages are applied again", async (t) => {
  const { inbox, logged } = await testInbox(t);
  let isBroken = true;
  const handler: MessageHandler = () => {
    if (isBroken) throw new Error("no rate");
  };
  const ids = ["m1", "m2", "m3", "m4", "m5"];
  for (const id of ids) await inbox.process(message(id), handler);
  isBroken = false;
  for (const id of ids) await inbox.process(message(id), handler);
  const states = logged.filter((line) => line.includes("failing"));
  assert.equal(states.length, 2);
  assert.match(
    states[0]!,
    /^error: Consumer "accounting" is failing: .* Last error: no rate \[route events\]$/,
  );
  assert.equal(
    states[1],
    'warn: Consumer "accounting" is no longer failing: messages are applied again. [route events]',
  );
});

test("the health of a run that ended with an error says which", async (t) => {
  const { inbox } = await testInbox(t);
  const source = listSource([]);
  const run = inbox.run({ ...source, start: () => Promise.reject(new Error("no such queue")) }, recordEffect);
  await assert.rejects(run.finished);
  const { status, lastError } = await run.health();
  assert.deepEqual({ status, lastError }, { status: "ended", lastError: "no such queue" });
});
