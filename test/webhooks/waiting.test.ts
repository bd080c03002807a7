import assert from "node:assert/strict";
import test from "node:test";
import type { RequestHandler } from "../../src/webhooks/http-options.ts";
import { createAdmin, PermanentError } from "../../src/index.ts";
import { testInbox } from "../inbox/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { until } from "../support/wait.ts";
import { httpCase, record, testReceiver } from "./support.ts";

const github = { identity: "github", verify: false } as const;
const push = {
  headers: { "x-github-delivery": "d1", "x-github-hook-id": "7", "x-github-event": "push" },
  body: "{}",
};

/** Writes its row each time, and then fails so often. */
const failing =
  (times: number): RequestHandler =>
  async (message, context) => {
    assert.equal(context.request.headers.get("x-github-event"), "push");
    await record(message, context);
    return new Response(null, { status: times-- > 0 ? 500 : 200 });
  };

test("a webhook that GitHub sends once is kept when it fails, and applied once", async (t) => {
  const { receiver, send, effects } = await httpCase(t, { ...github, handler: failing(2) });
  const work = receiver.work();
  onTestEnd(t, async () => void (await work.stop()));
  assert.equal((await send(push)).status, 202);
  await until(() => work.stats().outcomes.applied === 1);
  assert.equal(work.stats().outcomes.stored, 1, "the second 500 was rolled back");
  assert.equal((await send(push)).status, 200, "the response of the worker's attempt was stored");
  assert.deepEqual(await effects(), { d1: 1 });
});

test("without a worker it is kept too, GitHub sees the failure, and a redelivery applies it", async (t) => {
  const { send, effects, store, logged } = await httpCase(t, { ...github, handler: failing(1) });
  assert.equal((await send(push)).status, 500);
  assert.equal(await createAdmin({ store }).countWaiting(), 1);
  assert.match(logged.join(), /waits for the consumer's start or runDue/);
  await until(async () => (await send(push)).status === 200);
  assert.deepEqual(await effects(), { d1: 1 });
});

test("a retry never sees an invented URL", async (t) => {
  const seen: string[] = [];
  const handler: RequestHandler = (message, context) => {
    if (seen.push(context.request.url) === 1) throw new Error("not now");
    return record(message, context);
  };
  const { receiver, inbox, send, effects, quarantined } = await httpCase(t, {
    ...github,
    handler,
    keepUrl: { path: true, query: ["a"] },
  });
  await send({
    ...push,
    path: "/first?a=1",
    headers: { ...push.headers, "inbox-request": "POST http://localhost/other" },
  });
  await inbox.accept({ producer: "github", id: "without a URL", payload: "{}" });
  await receiver.work({ untilDrained: true }).finished;
  assert.deepEqual(seen, ["http://localhost/first?a=1", "http://localhost/first?a=1"]);
  assert.deepEqual([await effects(), (await quarantined()).length], [{ d1: 1 }, 1]);
});

test("webhooks that an operator retries go to the handler of their own route", async (t) => {
  const place = await testInbox(t);
  const { inbox, store } = place;
  const handled: string[] = [];
  let broken = true;
  const receivers = ["payments", "refunds"].map((route) =>
    testReceiver(
      place,
      {
        identity: "stripe",
        verify: false,
        handler({ id }) {
          if (broken) throw new PermanentError("no invoice");
          handled.push(`${route} ${id}`);
        },
      },
      { route },
    ),
  );
  for (const [i, receiver] of receivers.entries()) {
    const request = new Request("http://localhost/", { method: "POST", body: `{"id":"evt_${i}"}` });
    assert.equal((await receiver(request)).status, 202);
  }
  broken = false;
  await createAdmin({ store }).decideMany(
    "retry",
    { consumer: inbox.consumer },
    { by: "ops", why: "fixed", expected: 2 },
  );
  for (const receiver of receivers) await receiver.work({ untilDrained: true }).finished;
  assert.deepEqual(handled, ["payments evt_0", "refunds evt_1"]);
});
