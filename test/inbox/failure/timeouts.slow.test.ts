import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { createAdmin, doctor, type MessageHandler, type QuarantineEntry } from "../../../src/index.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { testRandom } from "../../support/seed.ts";
import { until } from "../../support/wait.ts";
import { message, testInbox } from "../support.ts";
import type { TestRoute } from "../../support/route.ts";

const timeOut = (): never => {
  throw new DOMException("The operation timed out.", "TimeoutError");
};
const handler: MessageHandler = ({ id }) => (id.startsWith("huge") ? timeOut() : undefined);
const deliver = (inbox: TestRoute, id: string, type = "invoice") =>
  inbox.process(message(id, { type }), handler);

for (const where of ["one process", "a new process for each delivery"])
  test(`a message that times out while its type works reaches quarantine after 17 runs, in ${where}`, async (t) => {
    const { inbox, inboxWith, quarantined } = await testInbox(t);
    const next = () => (where === "one process" ? inbox : inboxWith({}));
    let runs = 0;
    await deliver(next(), "small");
    while (++runs < 25 && (await deliver(next(), "huge")).settle === "retry")
      await deliver(next(), `small ${runs}`);
    // A success is shared only after its type has had a timeout.
    assert.equal(runs, where === "one process" ? 17 : 18);
    assert.deepEqual(
      (await quarantined()).map(({ code, attempts }) => [code, attempts]),
      [["attempts-exhausted", 5]],
    );
  });

for (const retry of [{}, { maxAttempts: 5 }])
  test(`forty such messages are an outage that the doctor reports, unless attempts are stated: ${JSON.stringify(retry)}`, async (t) => {
    const { inbox, store, quarantined } = await testInbox(t, { retry });
    for (let run = 0; run < 19; run++) {
      await deliver(inbox, `small ${run}`);
      await Promise.all(Array.from({ length: 40 }, (_, n) => deliver(inbox, `huge ${n}`)));
    }
    const isReported = (await doctor(store, { stuckAfterMs: 0 })).some(
      ({ code }) => code === "sender-must-retry",
    );
    assert.deepEqual([(await quarantined()).length, isReported], retry.maxAttempts ? [40, false] : [0, true]);
  });

test("two messages that time out are an outage, also if each delivery has a new process", async (t) => {
  const { inboxWith, quarantined } = await testInbox(t);
  for (let run = 0; run < 20; run++)
    for (const id of [`small ${run}`, "huge 1", `small again ${run}`, "huge 2"])
      await deliver(inboxWith({}), id);
  assert.deepEqual(await quarantined(), []);
});

test("maxElapsedMs ends timeouts by the time since the first, and a retry from quarantine begins it again", async (t) => {
  const { inbox, store, pool } = await testInbox(t, { retry: { maxElapsedMs: 3_600_000 } });
  for (let run = 0; run < 8; run++) assert.equal((await deliver(inbox, "huge")).settle, "retry");
  await pool.query("update attempt set at = at - interval '1 hour'");
  assert.equal((await deliver(inbox, "huge")).outcome, "rejected");
  const [{ id, code }] = (await createAdmin({ store }).listQuarantine({})) as [QuarantineEntry];
  assert.equal(code, "attempts-exhausted");

  await createAdmin({ store }).decide("retry", id, { by: "test", why: "The service is back." });
  let runs = 0;
  const worker = inbox.work(() => (++runs === 1 ? timeOut() : undefined));
  onTestEnd(t, async () => void (await worker.stop()));
  await until(() => runs === 2);
});

const withStatus = (fields: object) => Object.assign(new Error("Too Many Requests"), fields);

test("429 from a service uses no attempt, unless attempts are stated or it is the handler's own answer", async (t) => {
  const { inbox, inboxWith } = await testInbox(t);
  let ids = 0;
  let thrown: unknown;
  const throwing: MessageHandler = async ({ id }) => {
    if (!id.startsWith("good")) throw thrown;
  };
  const attemptsAfter = async (error: unknown, one = inbox) => {
    thrown = error;
    await one.process(message(`good ${++ids}`), throwing);
    return (await one.process(message(`m${ids}`), throwing)).attempts;
  };
  for (const fields of [
    { status: 429 },
    { statusCode: 429 },
    { response: { status: 429 } },
    { $metadata: { httpStatusCode: 429 } },
  ]) {
    assert.equal(await attemptsAfter(withStatus(fields)), undefined);
    assert.equal(await attemptsAfter(new Error("wrapped", { cause: withStatus(fields) })), undefined);
    assert.equal(await attemptsAfter(withStatus(fields), inboxWith({ retry: { maxAttempts: 3 } })), 1);
  }
  const limited = inboxWith({ retry: { maxElapsedMs: 0 } });
  const { outcome } = await limited.process(message("late"), () =>
    Promise.reject(withStatus({ status: 429 })),
  );
  assert.equal(outcome, "rejected");
  for (const own of [
    new Response(null, { status: 429 }),
    withStatus({ status: 429, expose: true }),
    withStatus({ status: 500 }),
  ])
    assert.equal(await attemptsAfter(own), 1);
});

test("a stored message that times out while its type works reaches quarantine", async (t) => {
  const { inbox, quarantined } = await testInbox(t, { retry: { delayMs: 0 } });
  let runs = 0;
  let applied = 0;
  const worker = inbox.work(async ({ id }, { afterCommit }) => {
    if (id !== "huge") return afterCommit(() => void applied++);
    await inbox.accept(message(`small ${++runs}`, { type: "invoice", key: "small" }));
    await until(() => applied === runs);
    await sleep(20);
    timeOut();
  });
  onTestEnd(t, async () => void (await worker.stop()));
  await inbox.accept(message("huge", { type: "invoice", key: "huge" }));
  await until(async () => (await quarantined()).length === 1);
  assert.equal(runs, 17);
});

for (const [which, isOtherDown] of [
  ["all calls", true],
  ["all calls of one type", false],
] as const)
  test(`no attempt is used if ${which} time out`, async (t) => {
    const { inbox } = await testInbox(t);
    await deliver(inbox, "before the outage");
    for (let run = 0; run < 25; run++) {
      await deliver(inbox, `${isOtherDown ? "huge" : "small"} mail ${run}`, "mail");
      const { settle, attempts } = await deliver(inbox, "huge");
      assert.deepEqual([settle, attempts], ["retry", undefined]);
    }
  });

test("nothing reaches quarantine if a random third of the calls time out, also after a long outage", async (t) => {
  const { inbox } = await testInbox(t);
  const random = testRandom();
  let open = Array.from({ length: 150 }, (_, n) => message(`${n}`));
  let isDown = true;
  const flaky = () => (isDown || random.whole(0, 2) === 0 ? timeOut() : undefined);
  for (let run = 0; run < 20; run++)
    await Promise.all(open.slice(0, 10).map((one) => inbox.process(one, flaky)));
  isDown = false;
  while (open.length > 0) {
    const outcomes = await Promise.all(open.map((one) => inbox.process(one, flaky)));
    assert.deepEqual(
      outcomes.filter(({ outcome, attempts }) => outcome === "rejected" || attempts !== undefined),
      [],
    );
    open = open.filter((_, n) => outcomes[n]!.outcome !== "applied");
  }
});

for (const [retry, runs] of [
  [{ maxAttempts: 1 }, 1],
  [{ maxAttempts: 3 }, 3],
  [{ maxElapsedMs: 0 }, 1],
] as const)
  test(`a timeout uses an attempt with ${JSON.stringify(retry)}`, async (t) => {
    const { inbox } = await testInbox(t, { retry });
    const settles: string[] = [];
    for (let run = 0; run < runs; run++) settles.push((await deliver(inbox, "huge")).settle);
    assert.equal(settles.indexOf("ack"), runs - 1);
  });

test("with a stated limit, the breaker spares the timeouts of an outage", async (t) => {
  const { inbox, quarantined } = await testInbox(t, { retry: { maxAttempts: 2 } });
  for (let run = 0; run < 4; run++) for (let n = 0; n < 6; n++) await deliver(inbox, `huge ${n}`);
  assert.deepEqual(await quarantined(), []);
});

test("classifyError can call a timeout an outage, although a limit is stated", async (t) => {
  const { inbox } = await testInbox(t, { retry: { maxAttempts: 1 }, classifyError: () => "environment" });
  assert.equal((await deliver(inbox, "huge")).settle, "retry");
});

test("a dry run says whether a timeout would use an attempt", async (t) => {
  const { inbox, inboxWith } = await testInbox(t);
  const classes: unknown[] = [];
  for (const one of [inbox, inboxWith({ retry: { maxAttempts: 2 } })]) {
    const { answer } = await one.dryRun(message("huge"), handler);
    classes.push(answer.kind === "failed" && answer.class);
  }
  assert.deepEqual(classes, ["environment", "failure"]);
});

for (const [what, fail] of [
  ["gets 429", () => Promise.reject(withStatus({ status: 429 }))],
  ["times out", timeOut],
] as const)
  test(`while every message ${what}, maxElapsedMs sends none to quarantine`, async (t) => {
    const { inbox, quarantined } = await testInbox(t, { retry: { maxElapsedMs: 2_000 } });
    for (const waitMs of [2_100, 0]) {
      for (let n = 0; n < 12; n++) await inbox.process(message(`m${n}`), fail);
      await sleep(waitMs);
    }
    assert.deepEqual(await quarantined(), []);
  });
