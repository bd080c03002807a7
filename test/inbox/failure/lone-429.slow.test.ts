// Rule: a message that alone keeps getting 429 ends as a lone timeout does, unless it is stored.
import assert from "node:assert/strict";
import { Readable } from "node:stream";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { ndjson } from "../../../src/brokers/files/ndjson.ts";
import { formats, type MessageHandler } from "../../../src/index.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { until } from "../../support/wait.ts";
import { vendorShop } from "../../webhooks/kept-support.ts";
import { message, testInbox } from "../support.ts";
import { listSource } from "../waiting/support.ts";
import type { TestRoute } from "../../support/route.ts";

/** Fails for the ids that begin with "large" or "slow". */
function callVendor(id: string): void {
  if (id.startsWith("large")) throw Object.assign(new Error("Request too large."), { status: 429 });
  if (id.startsWith("slow")) throw new DOMException("The operation timed out.", "TimeoutError");
}
const handler: MessageHandler = ({ id }) => callVendor(id);
const deliver = (inbox: TestRoute, id: string, handle = handler) => inbox.process(message(id), handle);

/** Delivers these messages up to 20 times, each after a success. Resolves with the run in which each one has ended. */
async function endsOf(
  next: () => TestRoute,
  ids: readonly string[],
  handle = handler,
): Promise<Record<string, number>> {
  const ends: Record<string, number> = {};
  for (let run = 1; run <= 20; run++)
    for (const id of ids.filter((one) => !(one in ends))) {
      await deliver(next(), `small ${run} before ${id}`, handle);
      if ((await deliver(next(), id, handle)).settle === "ack") ends[id] = run;
    }
  return ends;
}

for (const where of ["one process", "a new process for each delivery"]) {
  const isOne = where === "one process";

  test(`a caller's lone 429 reaches quarantine as a lone timeout does, in ${where}`, async (t) => {
    const { inbox, inboxWith, quarantined } = await testInbox(t);
    // A success is shared only after its type has had a failure.
    assert.deepEqual(await endsOf(() => (isOne ? inbox : inboxWith({})), ["large"]), {
      large: isOne ? 17 : 18,
    });
    assert.deepEqual(
      (await quarantined()).map(({ code, attempts }) => [code, attempts]),
      [["attempts-exhausted", 5]],
    );
  });

  test(`two messages that get 429 are an outage, and leave a timeout lone, in ${where}`, async (t) => {
    const { inbox, inboxWith } = await testInbox(t);
    const ends = await endsOf(() => (isOne ? inbox : inboxWith({})), ["large 1", "large 2", "slow"]);
    assert.deepEqual(ends, { slow: 17 });
  });
}

test("a caller that waits as it is told outlasts a quota of two minutes", async (t) => {
  const { inbox } = await testInbox(t, { retry: { delayMs: 1_000 } });
  let waitedMs = 0;
  for (let run = 0; waitedMs < 120_000; run++) {
    await deliver(inbox, `small ${run}`);
    const { outcome, retryAfterMs } = await deliver(inbox, "large");
    assert.equal(outcome, "failed", `after ${waitedMs} ms`);
    waitedMs += retryAfterMs!;
  }
});

test("a lone 429 and a lone timeout both end", async (t) => {
  const { inbox } = await testInbox(t);
  assert.deepEqual(await endsOf(() => inbox, ["large", "slow"]), { large: 17, slow: 17 });
});

test("a lone 429 uses no attempt while nothing succeeds in between", async (t) => {
  const { inbox } = await testInbox(t);
  await deliver(inbox, "small");
  for (let run = 0; run < 20; run++) assert.equal((await deliver(inbox, "large")).attempts, undefined);
});

for (const [what, order, ends] of [
  ["that waits in its lane reaches quarantine", "block", true],
  ["that is stored uses no attempt", "park-key", false],
] as const)
  test(`a source's lone 429 ${what}`, async (t) => {
    const { inbox, quarantined } = await testInbox(t, { order, retry: { delayMs: 0 } });
    let runs = 0;
    const afterSuccess: MessageHandler = async ({ id }) => {
      if (id !== "large") return;
      await inbox.process(message(`small ${++runs}`), afterSuccess);
      await sleep(20);
      callVendor(id);
    };
    const run = inbox.run(listSource([message("large", { key: "k" })]), afterSuccess);
    onTestEnd(t, async () => void (await run.stop()));
    await until(async () => runs > 20 || (await quarantined()).length > 0);
    assert.equal((await quarantined()).length, ends ? 1 : 0);
  });

test("a stored message's 429 shows that a caller's is not lone", async (t) => {
  const { inbox } = await testInbox(t);
  let runs = 0;
  const counting: MessageHandler = ({ id }) => (runs++, callVendor(id));
  const worker = inbox.work(counting);
  onTestEnd(t, async () => void (await worker.stop()));
  await inbox.accept(message("large and stored"));
  await until(() => runs > 1);
  assert.deepEqual(await endsOf(() => inbox, ["large"], counting), {});
});

test("the repeats of a webhook that has a stored copy use no attempt for a lone 429", async (t) => {
  const shop = await vendorShop(t);
  const replica = shop.replica();
  shop.state.trouble = callVendor;
  for (let run = 0; run < 20; run++) {
    assert.equal(await replica.status(`small ${run}`, { key: "other" }), 204);
    assert.ok((await replica.status("large")) >= 500);
  }
  assert.deepEqual(
    (await shop.waiting()).map(({ messageId, attempts }) => [messageId, attempts]),
    [["large", 0]],
  );
});

for (const order of ["park-key", "block"] as const)
  test(`an import says what it waits for, with order ${order}`, async (t) => {
    const { inbox, logged } = await testInbox(t, { order });
    const identity = formats.json({ producer: "app", idPath: "/id", keyPath: "/id" });
    const run = inbox.run(ndjson({ from: Readable.from(['{"id":"large"}\n']), identity }), handler);
    onTestEnd(t, async () => void (await run.stop()));
    const said = /cannot end while message "large" keeps failing.*Request too large.*maxElapsedMs/;
    await until(() => logged.some((line) => said.test(line)));
  });
