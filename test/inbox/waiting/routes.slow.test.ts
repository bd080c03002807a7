import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import {
  createAdmin,
  createInbox,
  postgres,
  quarantine,
  retryIn,
  type Inbox,
  type MessageInput,
  type MessageHandler,
  type Source,
} from "../../../src/index.ts";
import { listUnrouted } from "../../../src/store/queue/unrouted.ts";
import { message, recordEffect, testInbox } from "../support.ts";
import { memoryBroker, payment, tenantDatabase } from "../many-schemas/support.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { keepLog } from "../../support/log.ts";
import { gate, until } from "../../support/wait.ts";
import { effectsInOrder, listSource } from "./support.ts";

const ann = { by: "ann", why: "it works now" };
const reject: MessageHandler = () => quarantine("not yet");
const ids = (name: string, length: number): string[] => Array.from({ length }, (_, i) => `${name}-${i}`);

/** Handlers write their own name before the id. Each run has an inbox of its own, as in another process. */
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
    start: (name: string, handle = handler(name)) => startRun(t, made.inboxWith({}), { name, handle }),
    /** Runs a source with these messages to its end. */
    read: (name: string, list: readonly string[] = [], handle = handler(name)) =>
      made.inboxWith({}).run({ ...listSource(list.map((id) => message(id))), name }, handle).finished,
    applied: (count: number) =>
      until(
        () => effectsInOrder(made.pool),
        ({ length }) => length >= count,
      ),
    retryAll: async () => admin.decideMany("retry", {}, { ...ann, expected: await admin.countQuarantine() }),
  };
}

function startRun(t: TestContext, inbox: Inbox, { name, handle }: { name: string; handle: MessageHandler }) {
  const broker = memoryBroker(name);
  const started = gate();
  const start: Source["start"] = (intake) => broker.source.start(intake).then(started.open);
  const run = inbox.run({ ...broker.source, start }, handle);
  onTestEnd(t, async () => void (await run.stop()));
  return { ...broker, started: started.opened, settled: () => until(() => broker.left() === 0) };
}

test("a retry reaches the handler of its source, also beside a worker for everything else", async (t) => {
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
  // A take that began before the runs were there may still get their messages. It is over when a later message is applied.
  for (const { started } of runs) await started;
  await inbox.accept(message("later"));
  await applied(2);
  for (const { name, send } of runs) send(ids(name, 20).map((id) => message(id, { key: id })));
  const expected = runs.flatMap(({ name }) => ids(name, 20).map((id) => `${name}: ${id}`));
  assert.deepEqual((await applied(42)).sort(), [...expected, "work: stored", "work: later"].sort());
});

test("a run and a worker that start together each take their own messages", async (t) => {
  const { inbox, read, retryAll, handler, applied } = await service(t);
  await read("pay", ["p"], reject);
  await retryAll();
  await inbox.accept(message("stored"));
  const work = inbox.work(handler("work"), { untilDrained: true });
  startRun(t, inbox, { name: "pay", handle: handler("pay") });
  await work.finished;
  assert.deepEqual((await applied(2)).sort(), ["pay: p", "work: stored"]);
});

test("messages of two sources behind one key keep their order and their handlers", async (t) => {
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

test("stored messages of three sources keep the order of each key, though nothing fails", async (t) => {
  const { inbox, inboxWith, handler, applied } = await service(t);
  const sources = ["a", "b", "c"];
  const all = Array.from({ length: 48 }, (_, i) => ({
    id: `${i}/${i % 4}`,
    key: `${i % 4}`,
    source: sources[((i * i) % 7) % 3]!,
  }));
  for (const { id, key, source } of all) await inbox.accept(message(id, { key }), { source });
  await Promise.all(
    sources.map(
      (name) => inboxWith({}).work(handler(name), { sources: [name], untilDrained: true }).finished,
    ),
  );
  const byKey = (list: string[]): string[] => list.sort((a, b) => Number(a.at(-1)) - Number(b.at(-1)));
  assert.deepEqual(byKey(await applied(0)), byKey(all.map(({ id, source }) => `${source}: ${id}`)));
});

test("a message whose source is not read waits visibly, and goes to the only other run once the source is retired", async (t) => {
  const { store, admin, logged, start, read, applied, retryAll } = await service(t);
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
  assert.deepEqual(await applied(1), ["new: m"]);
});

test("with several sources left, only a worker takes the messages of a retired one", async (t) => {
  const { inbox, admin, read, handler, applied, retryAll } = await service(t);
  await read("old", ["m"], reject);
  await read("pay");
  await retryAll();
  await admin.retireSource("accounting", "old", ann);
  await read("refund");
  await inbox.work(handler("work"), { untilDrained: true }).finished;
  assert.deepEqual(await applied(0), ["work: m"]);
});

test("a Kafka source keeps its messages when a topic is added", async (t) => {
  const { read, applied, retryAll } = await service(t);
  await read("kafka:a", ["m"], reject);
  await retryAll();
  await read("kafka:b");
  await read("kafka:a,c");
  assert.deepEqual(await applied(0), ["kafka:a,c: m"]);
});

test("what process leaves goes to a worker, or to a run with the same function", async (t) => {
  const { inbox, read, handler, applied, retryAll } = await service(t);
  let isMended = false;
  const same: MessageHandler = (one, context) => (isMended ? handler("same") : reject)(one, context);
  await inbox.process(message("unnamed"), same);
  await inbox.processBatch([message("named")], reject, { source: "hooks" });
  isMended = true;
  await retryAll();
  await read("pay");
  await inbox.work(handler("hooks"), { sources: ["hooks"], untilDrained: true }).finished;
  await inbox.run(listSource([]), same).finished;
  assert.deepEqual(await applied(0), ["hooks: named", "same: unnamed"]);
  assert.throws(() => inbox.work(same, { sources: [] }), /sources must be a list/);
  await assert.rejects(inbox.accept(message("x"), { source: 5 as never }), /source must be a name/);
});

test("a run that has the function of an earlier call does not get the messages of other calls", async (t) => {
  const { inbox, inboxWith, logged, handler, applied, retryAll } = await service(t);
  const pay = handler("pay");
  const source = (...list: MessageInput[]) => ({ ...listSource(list), name: "pay" });
  await inbox.process(message("first"), pay);
  await inboxWith({}).run(source(message("parks", { key: "k" })), reject).finished;
  await inboxWith({}).process(message("behind", { key: "k" }), handler("refund"));
  await inboxWith({}).process(message("retried"), reject);
  await retryAll();
  await inbox.run(source(), pay).finished;
  assert.deepEqual(await applied(0), ["pay: first", "pay: parks"]);
  assert.match(logged.join(), /No running handler takes the waiting messages from "process"/);
  await inbox.work(handler("refund"), { sources: ["process"], untilDrained: true }).finished;
  assert.deepEqual((await applied(0)).slice(2).sort(), ["refund: behind", "refund: retried"]);
});

test("a run takes over exactly what its function has left, and keeps it after a restart", async (t) => {
  const { inbox, inboxWith, read, handler, applied, retryAll } = await service(t);
  const source = (...list: MessageInput[]) => ({ ...listSource(list), name: "pay" });
  const pay: MessageHandler = () => quarantine("not yet");
  await inboxWith({}).run(source(message("parks", { key: "k" })), reject).finished;
  await inbox.processBatch([message("rejected")], pay);
  await inbox.process(message("behind", { key: "k" }), pay);
  await inbox.process(message("refund", { key: "k" }), handler("refund"));
  await inbox.run(source(), pay).finished;
  await retryAll();
  await read("pay");
  assert.deepEqual((await applied(0)).sort(), ["pay: behind", "pay: parks", "pay: rejected"]);
});

test("accepted messages go to a run only if the consumer has no other handler", async (t) => {
  const { inbox, admin, logged, read, handler, applied } = await service(t);
  await read("pay");
  await inbox.accept(message("unclear"));
  await read("refund");
  assert.deepEqual(await applied(0), []);
  assert.match(logged.join(), /No running handler takes the waiting messages without a source/);
  await admin.retireSource("accounting", "refund", ann);
  await read("pay");
  const both = handler("both");
  await inbox.run({ ...listSource([]), name: "pay" }, both).finished;
  await inbox.accept(message("clear"));
  await inbox.run({ ...listSource([]), name: "refund" }, both).finished;
  assert.deepEqual(await applied(0), ["pay: unclear", "both: clear"]);
});

/** Makes the consumer one that release 0.1.0 has used, and that has read two queues. */
async function upgradedService(t: TestContext) {
  const made = await service(t);
  for (const name of ["rabbitmq:payments", "rabbitmq:dead"]) await made.read(name);
  await made.pool.query(`insert into source (consumer, source, every_ms)
    values ('accounting', 'rabbitmq:payments', 15000), ('accounting', 'rabbitmq:dead', 15000) on conflict do nothing`);
  await made.pool.query("update source set since = '2000-01-01'");
  return made;
}

test("what an old process stores after the migration goes to the run that its origin names, in order", async (t) => {
  const { inbox, pool, read, applied } = await upgradedService(t);
  for (const id of ["first", "second"]) await inbox.accept(message(id, { key: "k" }));
  await pool.query("update message set origin = 'payments'");
  await read("rabbitmq:dead");
  assert.deepEqual(await applied(0), []);
  await read("rabbitmq:payments");
  assert.deepEqual(await applied(0), ["rabbitmq:payments: first", "rabbitmq:payments: second"]);
});

test("any run of an upgraded consumer takes messages without a source, until it has a worker", async (t) => {
  const { inbox, admin, read, handler, applied, retryAll } = await upgradedService(t);
  await inbox.accept(message("webhook"));
  await read("rabbitmq:dead", [], reject);
  await inbox.accept(message("accepted"));
  await retryAll();
  await read("rabbitmq:payments");
  assert.deepEqual((await applied(0)).toSorted(), [
    "rabbitmq:payments: accepted",
    "rabbitmq:payments: webhook",
  ]);
  const worker = inbox.work(handler("work"), { sources: ["hooks"] });
  await until(async () => (await admin.consumers())[0]?.state === "running");
  await worker.stop();
  await inbox.accept(message("unclear"));
  await read("rabbitmq:payments");
  assert.equal((await applied(0)).length, 2);
});

test("a run leaves accepted messages to a worker that restarts, until the worker is retired", async (t) => {
  const { inbox, admin, read, handler, applied } = await service(t);
  await inbox.work(handler("work")).stop();
  await inbox.accept(message("m"));
  await read("pay");
  assert.deepEqual(await applied(0), []);
  await admin.retireSource("accounting", "inbox.work", ann);
  await read("pay");
  assert.deepEqual(await applied(0), ["pay: m"]);
});

test("a worker for everything else leaves a named source to a worker that restarts, and says so", async (t) => {
  const { inbox, inboxWith, admin, logged, handler, applied } = await service(t);
  const source = "http:stripe";
  const drain = () => inboxWith({}).work(handler("rest"), { untilDrained: true }).finished;
  await inbox.work(handler("hooks"), { sources: [source] }).stop();
  await inbox.accept(message("hook", { key: "k" }), { source });
  await inbox.accept([message("behind", { key: "k" }), message("free")]);
  await drain();
  assert.deepEqual(await applied(0), ["rest: free"]);
  assert.match(logged.join(), /No running handler takes the waiting messages from "http:stripe"/);
  await admin.retireSource("accounting", source, ann);
  await drain();
  assert.deepEqual(await applied(0), ["rest: free", "rest: hook", "rest: behind"]);
});

test("a worker that names the messages without a source reserves them too", async (t) => {
  const { inbox, inboxWith, handler, applied } = await service(t);
  await inbox.work(handler("own"), { sources: [""] }).stop();
  await inbox.accept(message("bare"));
  await inbox.accept(message("named"), { source: "other" });
  await inboxWith({}).work(handler("rest"), { untilDrained: true }).finished;
  assert.deepEqual(await applied(0), ["rest: named"]);
  await inboxWith({}).work(handler("own"), { sources: [""], untilDrained: true }).finished;
  assert.deepEqual(await applied(0), ["rest: named", "own: bare"]);
});

test("a call has the source of a run with its function, also after another such run has ended", async (t) => {
  const { inbox, pool } = await service(t);
  startRun(t, inbox, { name: "pay", handle: reject });
  await inbox.run(listSource([]), reject).finished;
  await inbox.process(message("m"), reject);
  const { rows } = await pool.query<{ source: string }>("select source from waiting");
  assert.deepEqual(
    rows.map(({ source }) => source),
    ["pay"],
  );
});

test("with many schemas, a run takes over only what its function has left", async (t) => {
  const { pool } = await tenantDatabase(t, ["a"]);
  const store = postgres(pool, { schema: ({ tenant }) => `tenant_${tenant}` });
  const inbox = createInbox({ store, consumer: "accounting", lanes: 2, logger: keepLog().logger });
  const pay: MessageHandler = () => quarantine("not yet");
  await inbox.process(payment("a", "p", "p"), pay);
  await inbox.process(payment("a", "r", "r"), reject);
  await inbox.run({ ...listSource([]), name: "pay" }, pay).finished;
  const { rows } = await pool.query("select message_id, source from tenant_a.waiting order by 1");
  assert.deepEqual(rows, [
    { message_id: "p", source: "pay" },
    { message_id: "r", source: "process" },
  ]);
});

test("with many schemas, messages keep their handler while their schema is away, and when they fail afterwards", async (t) => {
  const { pool } = await tenantDatabase(t, ["a"]);
  const store = postgres(pool, { schema: ({ tenant }) => `tenant_${tenant}` });
  const inbox = createInbox({ store, consumer: "accounting", lanes: 2, logger: keepLog().logger });
  const [failed, handled] = [new Set<string>(), new Set<string>()];
  const runs = ["pay", "refund"].map((name) => {
    const handle: MessageHandler = ({ id }) => {
      if (failed.has(id)) return void handled.add(`${name}: ${id}`);
      failed.add(id);
      return retryIn(20);
    };
    return { name, list: ids(name, 6), ...startRun(t, inbox, { name, handle }) };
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
