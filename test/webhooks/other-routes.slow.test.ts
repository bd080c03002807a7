import assert from "node:assert/strict";
import test, { type TestContext } from "node:test";
import pg from "pg";
import type { HttpReceiver } from "../../src/http.ts";
import { defineConsumer, postgres, type Message } from "../../src/index.ts";
import { testInbox } from "../inbox/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { gate, until } from "../support/wait.ts";
import { testReceiver } from "./support.ts";

async function post(receiver: HttpReceiver, path: string, id: string, repository = 1): Promise<number> {
  const body = JSON.stringify({ repository: { id: repository } });
  const headers = { "x-github-delivery": id };
  return (await receiver(new Request(`http://localhost${path}`, { method: "POST", headers, body }))).status;
}

/** A receiver with a pool of its own, which shares no memory with another. Its handler stays in the message "held" until `open` is called. */
function inProcess(
  t: TestContext,
  { inboxWith, url, schema }: Awaited<ReturnType<typeof testInbox>>,
  route = "events",
) {
  const own = new pg.Pool({ connectionString: url });
  onTestEnd(t, () => own.end());
  const { opened, open } = gate();
  const seen: string[] = [];
  const handler = async ({ id }: Message) => {
    seen.push(id);
    if (id === "held") await opened;
  };
  const webhook = { verify: false } as const;
  const receiver = testReceiver(
    { inboxWith },
    { identity: "github", ...webhook, handler },
    { store: postgres(own, { schema }), route },
  );
  const routes = { [route]: { format: "github", webhook, handler } } as const;
  const runDue = () =>
    defineConsumer({ name: "accounting", pool: own, schema, routes }).runDue({ timeLimitMs: 50_000 });
  return { receiver, engine: receiver.route.engine, runDue, seen, open };
}

test("a webhook that waits does not reach the handler of another route and process", async (t) => {
  const setup = await testInbox(t);
  const [stock, billing] = [inProcess(t, setup, "stock"), inProcess(t, setup, "billing")];
  await using _billing = billing.receiver.work();
  await using _stock = stock.receiver.work();
  const first = post(stock.receiver, "/stock", "held");
  await until(() => stock.seen.length === 1);
  assert.equal(await post(billing.receiver, "/billing", "bill", 2), 204);
  const status = await post(stock.receiver, "/stock", "late");
  stock.open();
  assert.deepEqual([await first, status], [204, 202]);
  await until(() => stock.seen.length + billing.seen.length === 3);
  assert.deepEqual([stock.seen, billing.seen], [["held", "late"], ["bill"]]);
});

test("a receiver with two paths stores a webhook that waits, beside a replica at a third path", async (t) => {
  const setup = await testInbox(t);
  const [one, other] = [inProcess(t, setup), inProcess(t, setup)];
  await using _work = one.receiver.work();
  assert.equal(await post(other.receiver, "/c", "other"), 204);
  const first = post(one.receiver, "/a", "held");
  await until(() => one.seen.length === 1);
  const status = await post(one.receiver, "/b", "late");
  one.open();
  assert.deepEqual([await first, status], [204, 202]);
  await until(() => one.seen.includes("late"));
});

test("a request starts no worker, whose leases a scheduled function would have to wait for", async (t) => {
  const setup = await testInbox(t);
  const [scheduled, fresh] = [inProcess(t, setup), inProcess(t, setup)];
  await setup.inbox.accept({ producer: "github", id: "stored", payload: "{}" });
  const work = t.mock.method(fresh.engine, "work");
  assert.equal(await post(fresh.receiver, "/a", "new"), 204);
  await scheduled.receiver.work({ untilDrained: true }).finished;
  assert.equal(work.mock.callCount(), 0);
  assert.deepEqual([fresh.seen, scheduled.seen], [["new"], ["stored"]]);
});

for (const kind of ["worker", "schedule"]) {
  test(`a webhook that waits is stored for the ${kind} of another process`, async (t) => {
    const setup = await testInbox(t);
    const [web, other] = [inProcess(t, setup), inProcess(t, setup)];
    await using _work = kind === "worker" ? other.receiver.work() : undefined;
    if (kind === "worker") await until(() => web.engine.answers.hasWorker());
    else await other.runDue();
    const first = post(web.receiver, "/a", "held");
    await until(() => web.seen.length === 1);
    const status = await post(web.receiver, "/a", "late");
    web.open();
    assert.deepEqual([await first, status], [204, 202]);
    if (kind === "schedule") await other.runDue();
    await until(() => other.seen.includes("late"));
  });
}
