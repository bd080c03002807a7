import assert from "node:assert/strict";
import test, { type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import pg from "pg";
import { httpReceiver, type HttpReceiver, type RequestHandler } from "../../src/http.ts";
import { postgres, runDue } from "../../src/index.ts";
import { testInbox } from "../inbox/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { gate, until } from "../support/wait.ts";

async function post(receiver: HttpReceiver, path: string, id: string, repository = 1): Promise<number> {
  const body = JSON.stringify({ repository: { id: repository } });
  const headers = { "x-github-delivery": id };
  return (await receiver(new Request(`http://localhost${path}`, { method: "POST", headers, body }))).status;
}

/** A receiver with a pool of its own, which shares no memory with another. Its handler stays in the message "held" until `open` is called. */
function inProcess(
  t: TestContext,
  { inboxWith, url, schema }: Awaited<ReturnType<typeof testInbox>>,
  options = {},
) {
  const own = new pg.Pool({ connectionString: url });
  onTestEnd(t, () => own.end());
  const { opened, open } = gate();
  const seen: string[] = [];
  const handler: RequestHandler = async ({ id }) => {
    seen.push(id);
    if (id === "held") await opened;
  };
  const inbox = inboxWith({ store: postgres(own, { schema }) });
  const receiver = httpReceiver({ identity: "github", verify: false, inbox, handler, ...options });
  return { receiver, inbox, seen, open };
}

test("a webhook that waits does not reach the handler of another route and process", async (t) => {
  const setup = await testInbox(t);
  const [stock, billing] = [inProcess(t, setup), inProcess(t, setup)];
  await using _billing = billing.receiver.work();
  await using _stock = stock.receiver.work();
  const first = post(stock.receiver, "/stock", "held");
  await until(() => stock.seen.length === 1);
  assert.equal(await post(billing.receiver, "/billing", "bill", 2), 204);
  const second = post(stock.receiver, "/stock", "late");
  await sleep(3_500);
  stock.open();
  assert.deepEqual([await first, await second], [204, 204]);
  assert.deepEqual([stock.seen, billing.seen], [["held", "late"], ["bill"]]);
});

for (const [name, path, options] of [
  ["a replica at the same path", "/a", {}],
  ["a receiver that names its source", "/c", { source: "github" }],
] as const) {
  test(`a receiver with two paths stores a webhook that waits, beside ${name}`, async (t) => {
    const setup = await testInbox(t);
    const [one, other] = [inProcess(t, setup, options), inProcess(t, setup, options)];
    await using _work = one.receiver.work();
    assert.equal(await post(other.receiver, path, "other"), 204);
    const first = post(one.receiver, "/a", "held");
    await until(() => one.seen.length === 1);
    const status = await post(one.receiver, "/b", "late");
    one.open();
    assert.deepEqual([await first, status], [204, 202]);
    await until(() => one.seen.includes("late"));
  });
}

test("a request starts no worker, whose leases a scheduled function would have to wait for", async (t) => {
  const setup = await testInbox(t);
  const [scheduled, fresh] = [inProcess(t, setup), inProcess(t, setup)];
  await setup.inbox.accept({ producer: "github", id: "stored", payload: "{}" }, { source: "http:github" });
  const work = t.mock.method(fresh.inbox, "work");
  assert.equal(await post(fresh.receiver, "/a", "new"), 204);
  await scheduled.receiver.work({ untilDrained: true }).finished;
  assert.equal(work.mock.callCount(), 0);
  assert.deepEqual([fresh.seen, scheduled.seen], [["new"], ["stored"]]);
});

for (const kind of ["worker", "schedule"]) {
  test(`a webhook that waits is stored for the ${kind} of another process`, async (t) => {
    const setup = await testInbox(t);
    const [web, other] = [inProcess(t, setup), inProcess(t, setup)];
    const call = () => runDue({ receivers: [other.receiver], timeLimitMs: 50_000 });
    await using _work = kind === "worker" ? other.receiver.work() : undefined;
    if (kind === "worker") await until(() => web.inbox.answers.hasWorker("http:github"));
    else await call();
    const first = post(web.receiver, "/a", "held");
    await until(() => web.seen.length === 1);
    const status = await post(web.receiver, "/a", "late");
    web.open();
    assert.deepEqual([await first, status], [204, 202]);
    if (kind === "schedule") await call();
    await until(() => other.seen.includes("late"));
  });
}
