import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { createAdmin, postgres, quarantine, retryIn, type MessageHandler } from "../../../src/index.ts";
import { listUnrouted } from "../../../src/store/queue/unrouted.ts";
import { message, recordEffect, testInbox } from "../support.ts";
import { memoryBroker, payment, tenantDatabase } from "../many-schemas/support.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { keepLog } from "../../support/log.ts";
import { until } from "../../support/wait.ts";
import { effectsInOrder, listSource } from "./support.ts";
import { TestRoute } from "../../support/route.ts";

const ann = { by: "ann", why: "it works now" };
const reject: MessageHandler = () => quarantine("not yet");
const ids = (name: string, length: number): string[] => Array.from({ length }, (_, i) => `${name}-${i}`);

/** Handlers write their own name before the id. Each route is opened by itself, as in another process. */
async function service(t: TestContext) {
  const made = await testInbox(t, { lanes: 2, limits: { lookEveryMs: 50 } });
  const admin = createAdmin({ store: made.store });
  const handler =
    (name: string): MessageHandler =>
    (one, context) =>
      recordEffect({ ...one, id: `${name}: ${one.id}` }, context);
  return {
    ...made,
    admin,
    handler,
    start: (name: string, handle = handler(name)) => startRun(t, made.inboxWith({ route: name }), handle),
    /** Runs a source with these messages through a route, to its end. */
    read: (name: string, list: readonly string[] = [], handle = handler(name)) =>
      made.inboxWith({ route: name }).run(listSource(list.map((id) => message(id))), handle).finished,
    applied: (count: number) =>
      until(
        () => effectsInOrder(made.pool),
        ({ length }) => length >= count,
      ),
    retryAll: async () => admin.decideMany("retry", {}, { ...ann, expected: await admin.countQuarantine() }),
  };
}

function startRun(t: TestContext, inbox: TestRoute, handle: MessageHandler) {
  const broker = memoryBroker(inbox.name);
  const run = inbox.run(broker.source, handle);
  onTestEnd(t, async () => void (await run.stop()));
  return { ...broker, settled: () => until(() => broker.left() === 0) };
}

test("a retry reaches the handler of its route, also beside the worker of another route", async (t) => {
  const { inbox, start, handler, applied } = await service(t);
  const work = inbox.work(handler("work"));
  onTestEnd(t, async () => void (await work.stop()));
  await inbox.accept(message("stored"));
  await applied(1);
  const failed = new Set<string>();
  const runs = ["pay", "refund"].map((name) => ({
    name,
    ...start(name, (one, context) => {
      if (failed.has(one.id)) return handler(name)(one, context);
      failed.add(one.id);
      return retryIn(20);
    }),
  }));
  for (const { name, send } of runs) send(ids(name, 20).map((id) => message(id, { key: id })));
  const expected = runs.flatMap(({ name }) => ids(name, 20).map((id) => `${name}: ${id}`));
  assert.deepEqual((await applied(41)).sort(), [...expected, "work: stored"].sort());
});

test("messages of two routes behind one key keep their order and their handlers", async (t) => {
  const { start, handler, applied, retryAll } = await service(t);
  let isMended = false;
  const pay = start("pay", (one, context) => (isMended ? handler("pay") : reject)(one, context));
  const runs = { pay, refund: start("refund") };
  const line = ["pay", "refund", "refund", "pay", "refund", "pay", "pay"] as const;
  for (const [i, name] of line.entries()) {
    runs[name].send([message(String(i), { key: "k" })]);
    await runs[name].settled();
  }
  isMended = true;
  await retryAll();
  assert.deepEqual(
    await applied(line.length),
    line.map((name, i) => `${name}: ${i}`),
  );
});

test("stored messages of three routes keep the order of each key, though nothing fails", async (t) => {
  const { inboxWith, handler, applied } = await service(t);
  const sources = ["a", "b", "c"];
  const all = Array.from({ length: 48 }, (_, i) => ({
    id: `${i}/${i % 4}`,
    key: `${i % 4}`,
    source: sources[((i * i) % 7) % 3]!,
  }));
  for (const { id, key, source } of all) await inboxWith({ route: source }).accept(message(id, { key }));
  await Promise.all(
    sources.map((name) => inboxWith({ route: name }).work(handler(name), { untilDrained: true }).finished),
  );
  const byKey = (list: string[]): string[] => list.sort((a, b) => Number(a.at(-1)) - Number(b.at(-1)));
  assert.deepEqual(byKey(await applied(0)), byKey(all.map(({ id, source }) => `${source}: ${id}`)));
});

test("a message whose route is gone waits visibly, until another route has its name as a former one", async (t) => {
  const { store, inboxWith, admin, logged, start, read, handler, applied, retryAll } = await service(t);
  await read("old", ["m"], reject);
  await retryAll();
  await read("new");
  assert.deepEqual(await applied(0), []);
  assert.match(logged.join(), /No running handler takes the waiting messages from "old"/);
  start("new");
  const unrouted = await until(
    () => listUnrouted(store),
    ({ length }) => length > 0,
  );
  assert.deepEqual(unrouted, [{ consumer: "accounting", source: "old", messages: 1 }]);
  await admin.retireSource("accounting", "old", ann);
  await read("new");
  assert.deepEqual(await applied(0), []);
  await inboxWith({ route: "new", formerNames: ["old"] }).work(handler("new"), { untilDrained: true })
    .finished;
  assert.deepEqual(await applied(0), ["new: m"]);
});

test("a worker takes only the names of its route, and ends although a message waits behind one of a stopped route", async (t) => {
  const { inboxWith, handler, applied } = await service(t);
  const [hooks, rest] = [inboxWith({ route: "hooks" }), inboxWith({ route: "rest", formerNames: [""] })];
  const drain = (route: TestRoute) => route.work(handler(route.name), { untilDrained: true }).finished;
  await hooks.work(handler("hooks")).stop();
  await hooks.accept(message("hook", { key: "k" }));
  await rest.accept([message("behind", { key: "k" }), message("free")]);
  await drain(rest);
  assert.deepEqual(await applied(0), ["rest: free"]);
  await drain(hooks);
  assert.deepEqual(await applied(0), ["rest: free", "hooks: hook"]);
  await drain(rest);
  assert.deepEqual(await applied(0), ["rest: free", "hooks: hook", "rest: behind"]);
});

test("what a call leaves in quarantine or behind a parked key goes to the handler of its route", async (t) => {
  const { inboxWith, read, handler, applied, retryAll } = await service(t);
  await inboxWith({ route: "pay" }).run(listSource([message("parks", { key: "k" })]), reject).finished;
  const refund = inboxWith({ route: "refund" });
  await refund.process(message("behind", { key: "k" }), handler("refund"));
  await refund.processBatch([message("retried")], reject);
  await retryAll();
  await read("pay");
  assert.deepEqual(await applied(0), ["pay: parks"]);
  await read("refund");
  assert.deepEqual((await applied(0)).slice(1).sort(), ["refund: behind", "refund: retried"]);
});

test("with many schemas, messages keep their handler while their schema is away, and when they fail afterwards", async (t) => {
  const { pool } = await tenantDatabase(t, ["a"]);
  const store = postgres(pool, { schema: ({ tenant }) => `tenant_${tenant}` });
  const options = { store, consumer: "accounting", lanes: 2, logger: keepLog().logger };
  const [failed, handled] = [new Set<string>(), new Set<string>()];
  const runs = ["pay", "refund"].map((name) => {
    const handle: MessageHandler = ({ id }) => {
      if (failed.has(id)) return void handled.add(`${name}: ${id}`);
      failed.add(id);
      return retryIn(20);
    };
    return { name, list: ids(name, 6), ...startRun(t, new TestRoute({ ...options, route: name }), handle) };
  });
  for (const { send, list } of runs) send([payment("a", list[0]!, list[0])]);
  await until(() => handled.size >= 2);
  await pool.query("alter schema tenant_a rename to elsewhere");
  for (const { send, list } of runs) send(list.slice(1).map((id) => payment("a", id, id)));
  for (const { settled } of runs) await settled();
  await pool.query("alter schema elsewhere rename to tenant_a");
  await until(() => handled.size >= 12);
  assert.deepEqual(
    [...handled].sort(),
    runs.flatMap(({ name, list }) => list.map((id) => `${name}: ${id}`)),
  );
});
