import assert from "node:assert/strict";
import test from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import pg from "pg";
import type { HttpReceiver, RequestHandler } from "../../src/http.ts";
import { createAdmin, formats, postgres } from "../../src/index.ts";
import { testInbox } from "../inbox/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { gate, until } from "../support/wait.ts";
import { record, testReceiver } from "./support.ts";
import { scheduledCall } from "../support/scheduled-call.ts";

const keepUrl = { path: false, query: ["n"] };
const github = { identity: "github", verify: false, storeAfterMs: 100, keepUrl } as const;

const post = async (receiver: HttpReceiver, id: string, repository = 1): Promise<number> => {
  const body = JSON.stringify({
    id,
    repository: { id: repository },
    data: { object: { id: `${repository}` } },
  });
  const headers = {
    "x-github-delivery": id,
    "x-shopify-webhook-id": id,
    "x-shopify-shop-domain": "shop.example",
  };
  return (await receiver(new Request(`http://localhost/hook?n=${id}`, { method: "POST", headers, body })))
    .status;
};

/** A handler that stays in the messages `held` until `open` is called. */
function holding(...held: string[]) {
  const { opened, open } = gate();
  const seen: string[] = [];
  const handler: RequestHandler = async (message, context) => {
    seen.push(new URL(context.request.url).searchParams.get("n")!);
    if (held.includes(message.id)) await opened;
    await record(message, context);
  };
  return { handler, seen, open };
}

const once = (...ids: string[]) => Object.fromEntries(ids.map((id) => [id, 1]));

test("webhooks that wait for their key are stored, and applied in order", async (t) => {
  const { inboxWith, effects } = await testInbox(t);
  const { handler, seen, open } = holding("a");
  // Long enough for a message with a free key to begin on a busy machine.
  const receiver = testReceiver({ inboxWith }, { ...github, storeAfterMs: 2_000, handler });
  await using _work = receiver.work();
  const first = post(receiver, "a");
  await until(() => seen.length === 1);
  assert.deepEqual(await Promise.all([post(receiver, "b"), post(receiver, "c")]), [202, 202]);
  assert.deepEqual([await post(receiver, "d"), await post(receiver, "c")], [202, 202]);
  assert.equal(await post(receiver, "other", 2), 204);
  open();
  assert.equal(await first, 204);
  await post(receiver, "e");
  await until(async () => Object.keys(await effects()).length === 6);
  assert.equal(await post(receiver, "f"), 204, "the key is handled directly again");
  // These two were sent at the same time, so either may have arrived first.
  const together = seen[2] === "c" ? ["c", "b"] : ["b", "c"];
  assert.deepEqual(seen, ["a", "other", ...together, "d", "e", "f"]);
  assert.deepEqual(await effects(), once(...seen));
});

test("a webhook that waits for the key of another process is stored", async (t) => {
  const { inboxWith, effects, url, schema } = await testInbox(t);
  const pool = new pg.Pool({ connectionString: url, options: `-c search_path=${schema}` });
  onTestEnd(t, () => pool.end());
  const { handler, seen, open } = holding("a");
  const stripe = { identity: "stripe", verify: false, keepUrl, handler } as const;
  const other = testReceiver({ inboxWith }, stripe, { store: postgres(pool, { schema }) });
  const receiver = testReceiver({ inboxWith }, stripe);
  await using _work = receiver.work();
  const first = post(other, "a");
  await until(() => seen.length === 1);
  const status = await post(receiver, "b");
  open();
  assert.deepEqual([await first, status], [204, 202]);
  await until(async () => (await effects())["b"] === 1);
});

test("a webhook in the format of a sender that sends again is stored too", async (t) => {
  const { inboxWith, effects } = await testInbox(t);
  const { handler, seen, open } = holding("a");
  const receiver = testReceiver(
    { inboxWith },
    {
      identity: formats.shopify({ keyPath: "/repository/id" }),
      verify: false,
      keepUrl,
      handler,
    },
  );
  await using _work = receiver.work();
  const first = post(receiver, "a");
  await until(() => seen.length === 1);
  const status = await post(receiver, "b");
  open();
  assert.deepEqual([await first, status], [204, 202]);
  await until(async () => (await effects())["b"] === 1);
  assert.deepEqual(await effects(), once("a", "b"));
});

test("a webhook that waits at a stop is stored, and the next process applies it", async (t) => {
  const { inboxWith, effects, store } = await testInbox(t);
  const { handler, seen, open } = holding("a");
  const receiver = testReceiver({ inboxWith }, { ...github, storeAfterMs: 2_000, handler });
  const work = receiver.work();
  const first = post(receiver, "a");
  await until(() => seen.length === 1);
  const second = post(receiver, "b");
  await work.stop();
  assert.equal(await second, 202);
  open();
  await first;
  assert.deepEqual([await effects(), await createAdmin({ store }).countWaiting()], [once("a"), 1]);
  await testReceiver({ inboxWith }, { ...github, handler }).work({ call: scheduledCall() }).finished;
  assert.deepEqual(await effects(), once("a", "b"));
});

test("webhooks that wait for a connection are stored", async (t) => {
  const { inboxWith, effects, pool } = await testInbox(t, {}, { max: 2 });
  const receiver = testReceiver({ inboxWith }, { ...github, handler: record });
  await receiver.work().stop();
  const taken = [await pool.connect(), await pool.connect()];
  const answers = Promise.all([1, 2, 3].map((n) => post(receiver, `${n}`, n)));
  await sleep(1_500);
  for (const client of taken) client.release();
  assert.deepEqual([await answers, await effects()], [[202, 202, 202], {}]);
  await receiver.work({ untilDrained: true }).finished;
  assert.deepEqual(await effects(), once("1", "2", "3"));
});

test("the rest of a list that waits for a lane is stored", async (t) => {
  const { inboxWith, effects } = await testInbox(t, { lanes: 1 });
  const identity = formats.custom(() =>
    ["a", "b", "c"].map((id) => ({ producer: "mailer", id, payload: id })),
  );
  const handler: RequestHandler = async (message, context) => {
    await sleep(300);
    await record(message, context);
  };
  const receiver = testReceiver({ inboxWith }, { ...github, keepFailed: true, identity, handler });
  await using _work = receiver.work();
  assert.equal(await post(receiver, "list"), 202);
  await until(async () => Object.keys(await effects()).length === 3);
  assert.deepEqual(await effects(), once("a", "b", "c"));
});

test("a webhook that waits does not reach the handler of another route", async (t) => {
  const { inboxWith, effects } = await testInbox(t);
  const [ours, theirs] = [holding("a"), holding()];
  const options = { ...github, storeAfterMs: 2_000 };
  const receiver = testReceiver({ inboxWith }, { ...options, handler: ours.handler });
  const other = testReceiver({ inboxWith }, { ...options, handler: theirs.handler }, { route: "other" });
  await using _theirs = other.work();
  await using _ours = receiver.work();
  const first = post(receiver, "a");
  await until(() => ours.seen.length === 1);
  const second = await post(receiver, "b");
  assert.equal(await post(other, "c", 2), 204);
  ours.open();
  assert.deepEqual([await first, second], [204, 202]);
  await until(async () => Object.keys(await effects()).length === 3);
  assert.deepEqual([ours.seen, theirs.seen], [["a", "b"], ["c"]]);
});

test("without a worker, the repeat of a list runs each of its stored messages", async (t) => {
  const { inboxWith, effects } = await testInbox(t);
  const messages = ["a", "b", "c"].map((id) => ({ producer: "mailer", id, payload: id }));
  const identity = formats.custom(() => messages);
  let isMended = false;
  const handler: RequestHandler = (...given) => (isMended ? record(...given) : assert.fail("not now"));
  const receiver = testReceiver({ inboxWith }, { identity, verify: false, keepFailed: true, handler });
  assert.equal(await post(receiver, "list"), 503);
  isMended = true;
  assert.deepEqual([await post(receiver, "list"), await effects()], [204, once("a", "b", "c")]);
});

for (const end of ["has drained the queue", "could not start"]) {
  test(`a webhook is not stored after the program's only worker ${end}`, async (t) => {
    const { inboxWith, effects, pool, logged } = await testInbox(t);
    const { handler, seen, open } = holding("a");
    const receiver = testReceiver({ inboxWith }, { ...github, handler });
    if (end === "has drained the queue") await receiver.work({ untilDrained: true }).finished;
    else {
      const away = t.mock.method(pool, "connect", () => Promise.reject(new Error("away")));
      await assert.rejects(receiver.work().finished);
      away.mock.restore();
    }
    const first = post(receiver, "a");
    await until(() => seen.length === 1);
    const second = post(receiver, "b");
    await until(() => logged.join().includes("no worker would apply it"));
    await sleep(300);
    open();
    assert.deepEqual([await first, await second, await effects()], [204, 204, once("a", "b")]);
  });
}
