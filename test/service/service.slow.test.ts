import assert from "node:assert/strict";
import test, { type TestContext } from "node:test";
import {
  createAdmin,
  again,
  defineConsumer,
  formats,
  quarantine,
  sent,
  type ConsumerDefinition,
  type Intake,
  type MessageHandler,
  type Source,
  type StartOptions,
  type Stuck,
} from "../../src/index.ts";
import { createRelay } from "../../src/relay/create-relay.ts";
import { Entrance } from "../../src/consumer/service/entrance.ts";
import { serviceHealth } from "../../src/consumer/service/service-health.ts";
import { runOf } from "../inbox/memory-run.ts";
import { message, testInbox, type TestInbox } from "../inbox/support.ts";
import { inTransaction } from "../outbox/support.ts";
import { onTestEnd, type Scope } from "../support/cleanup.ts";
import { keepLog } from "../support/log.ts";
import { gate, until } from "../support/wait.ts";

const format = formats.header({ idHeader: "id", producer: "shop" });
const post = (id: string): RequestInit => ({ method: "POST", headers: { id }, body: "{}" });

/** A source without messages. `steps` gets what is done to it. */
function idleSource(steps: string[]): Source & { readonly intake: Promise<Intake> } {
  let started: (intake: Intake) => void;
  return {
    name: "idle",
    intake: new Promise((resolve) => (started = resolve)),
    start: async (intake) => (steps.push("source starts"), started(intake)),
    settle: async () => undefined,
    stop: async () => void steps.push("source stops"),
    close: async () => undefined,
  };
}

/** Starts a consumer with a webhook, a source and a destination. `steps` gets what happens to them. */
async function startAll(
  t: Scope,
  { pool, schema }: TestInbox,
  handler: MessageHandler<unknown, void>,
  { changes, ...options }: StartOptions & { changes?: Partial<ConsumerDefinition> } = {},
) {
  const steps: string[] = [];
  const source = idleSource(steps);
  function info(text: string): void {
    if (text.startsWith("The relay sends to")) steps.push("relay has started");
    if (text.startsWith("The relay has stopped")) steps.push("relay has stopped");
  }
  const definition: ConsumerDefinition = {
    name: "accounting",
    pool,
    schema,
    logger: { ...keepLog().logger, info },
    routes: {
      hooks: { format, webhook: { keepFailed: true, path: "/hooks", verify: false }, handler },
      queue: { source: () => source, handler },
    },
    destinations: { email: () => sent() },
    ...changes,
  };
  const consumer = defineConsumer(definition as never);
  const starting = consumer.start({
    port: 0,
    host: "127.0.0.1",
    close: () => steps.push("close"),
    ...options,
  });
  onTestEnd(t, () => consumer.close().catch(() => undefined));
  return { consumer, starting, steps, source };
}

test("SIGTERM stops the intake, lets a request finish, then stops the relay, and closes last", async (t) => {
  const [entered, release] = [gate(), gate()];
  const listeners = process.listeners("SIGTERM");
  const handler = async (): Promise<void> => {
    entered.open();
    await release.opened;
    steps.push("handler ends");
  };
  const { starting, steps, source } = await startAll(t, await testInbox(t), handler, { drainMs: 0 });
  const service = await starting;
  await source.intake;
  const url = `http://127.0.0.1:${service.port}`;
  assert.deepEqual(await (await fetch(`${url}/health`)).json(), { status: "ok" });
  assert.equal((await fetch(`${url}/other`, post("0"))).status, 404);
  const answer = fetch(`${url}/hooks`, post("1"));
  await entered.opened;

  const [onSignal] = process.listeners("SIGTERM").filter((one) => !listeners.includes(one));
  onSignal!("SIGTERM");
  await until(async () => (await service.health()).runs["queue"]!.status === "ended");
  assert.equal((await service.fetch(new Request(`${url}/hooks`, post("2")))).status, 503);
  assert.equal((await service.fetch(new Request(`${url}/health`))).status, 503);
  release.open();
  assert.equal((await answer).status, 204);
  await service.finished;
  assert.deepEqual(steps, [
    "relay has started",
    "source starts",
    "source stops",
    "handler ends",
    "relay has stopped",
    "close",
  ]);
  await assert.rejects(fetch(`${url}/health`));
});

/** Keeps a drain from ending until the test says so. `asked` gets the time of each drain. */
function holdDrain(t: TestContext) {
  const over = gate();
  const asked: number[] = [];
  const drain = t.mock.method(Entrance.prototype, "drain", async function (this: Entrance, ms: number) {
    asked.push(ms);
    drain.mock.restore();
    await this.drain(1);
    await over.opened;
  });
  return { asked, end: over.open };
}

test("after SIGTERM, /health answers 503 and webhooks are applied until the drain is over", async (t) => {
  const drain = holdDrain(t);
  const listeners = process.listeners("SIGTERM");
  const { starting } = await startAll(t, await testInbox(t), () => undefined);
  onTestEnd(t, drain.end);
  const service = await starting;
  const url = `http://127.0.0.1:${service.port}`;
  assert.equal((await fetch(`${url}/hooks`, post("1"))).headers.get("keep-alive"), "timeout=620");

  process.listeners("SIGTERM").find((one) => !listeners.includes(one))!("SIGTERM");
  const { runs } = await until(service.health, ({ runs }) => runs["queue"]!.status === "ended");
  assert.deepEqual([drain.asked, runs["/hooks"]!.status], [[2_000], "ok"]);
  assert.equal((await fetch(`${url}/health`)).status, 503);
  const late = await fetch(`${url}/hooks`, post("2"));
  assert.deepEqual([late.status, late.headers.get("connection")], [204, "close"]);
  drain.end();
  await service.finished;
  await assert.rejects(fetch(`${url}/health`));
});

for (const [name, how, options, expected] of [
  ["stop() does not drain by default", "stop", {}, []],
  ["Ctrl-C does not drain by default", "SIGINT", {}, []],
  ["a service without a port does not drain by default", "SIGTERM", { port: false }, []],
  ["a service without webhooks does not drain by default", "SIGTERM", { changes: { routes: {} } }, []],
  ["drainMs also holds for stop() and a server of your own", "stop", { port: false, drainMs: 9 }, [9]],
] as const)
  test(name, async (t) => {
    const drain = holdDrain(t);
    drain.end();
    const listeners = process.listeners("SIGTERM");
    const service = await (await startAll(t, await testInbox(t), () => undefined, options)).starting;
    if (how === "stop") await service.stop();
    else process.listeners("SIGTERM").find((one) => !listeners.includes(one))!(how as "SIGTERM");
    await service.finished;
    assert.deepEqual(drain.asked, expected);
  });

test("the service runs the worker of a route with a webhook, which applies a webhook that is retried from quarantine", async (t) => {
  const at = await testInbox(t);
  const calls: string[] = [];
  const { starting } = await startAll(
    t,
    at,
    ({ id }) => (calls.push(id) === 1 ? quarantine("not yet") : undefined),
    { port: false, signals: false },
  );
  const service = await starting;
  assert.equal(service.port, undefined);
  assert.equal((await service.fetch(new Request("http://localhost/hooks?a=b", post("1")))).status, 202);
  const admin = createAdmin({ store: at.store });
  const [entry] = await admin.listQuarantine();
  await admin.decide("retry", entry!.id, { by: "test", why: "fixed" });
  await until(() => calls.length === 2);
});

test("if a run fails, all parts stop and finished rejects with its error", async (t) => {
  const { starting, steps, source } = await startAll(t, await testInbox(t), () => undefined);
  const service = await starting;
  (await source.intake).end(new Error("the queue was deleted"));
  await assert.rejects(service.finished, { code: "source-failed" });
  assert.deepEqual(steps.slice(-2), ["relay has stopped", "close"]);
  assert.equal((await service.health()).status, "stopping");
});

test("if the port is taken, what has started is stopped, and the start rejects", async (t) => {
  const { port } = await (
    await startAll(t, await testInbox(t), () => undefined, { changes: { routes: {} } })
  ).starting;
  const listeners = process.listenerCount("SIGINT");
  const { starting, steps } = await startAll(t, await testInbox(t), () => undefined, { port });
  await assert.rejects(starting, { code: "EADDRINUSE" });
  assert.deepEqual(steps.slice(2), ["source stops", "relay has stopped", "close"]);
  assert.equal(process.listenerCount("SIGINT"), listeners);
});

test("an error of close rejects the stop", async (t) => {
  const close = () => Promise.reject(new Error("no end"));
  const service = await (await startAll(t, await testInbox(t), () => undefined, { close })).starting;
  await assert.rejects(service.stop(), /no end/);
});

test("a part in trouble makes the service degraded, and /health still answers 200, without the error", async (t) => {
  const at = await testInbox(t);
  const email = () => again("secret", { fault: "destination", pauseMs: 3_600_000 });
  const { consumer, starting } = await startAll(t, at, () => undefined, {
    changes: { destinations: { email } },
  });
  const service = await starting;
  await inTransaction(at.pool, (tx) =>
    consumer.outbox.send(tx, { destination: "email", id: "e", json: 1 } as never),
  );
  const { runs, relays } = await until(service.health, ({ status }) => status === "degraded");
  assert.deepEqual([Object.keys(runs), relays[0]!["email"]!.lastError], [["/hooks", "queue"], "secret"]);
  const response = await service.fetch(new Request("http://localhost/health"));
  assert.deepEqual([response.status, await response.json()], [200, { status: "degraded" }]);
});

test("something stuck in a run or a relay makes the service degraded", async (t) => {
  const { inbox, store } = await testInbox(t);
  const work = inbox.work(() => undefined);
  onTestEnd(t, async () => void (await work.stop()));
  const relay = createRelay({ producer: "shop", store, destinations: { email: () => sent() } });
  const stuck: Stuck[] = [
    {
      consumer: "accounting",
      destination: undefined,
      waitsFor: "attempt",
      count: 1,
      forMs: 60_000,
      cause: undefined,
    },
  ];
  async function statusWith(ofRun: object, ofRelay: object): Promise<string> {
    const run = { ...work, health: () => ({ ...work.health(), ...ofRun }) };
    const health = () => ({ email: { ...relay.health()["email"]!, ...ofRelay } });
    return (await serviceHealth(new Map([["queue", run]]), { ...relay, health }, t.signal)).status;
  }
  assert.deepEqual(
    [await statusWith({}, {}), await statusWith({ stuck }, {}), await statusWith({}, { stuck })],
    ["ok", "degraded", "degraded"],
  );
});

test("a run is failing as soon as its handler fails for all, however many were applied before", async (t) => {
  const { inbox } = await testInbox(t, { retry: { delayMs: 3_600_000, maxDelayMs: 3_600_000 } });
  const run = runOf(t, inbox, ({ id }) =>
    id.startsWith("bad") ? Promise.reject(new Error("broken")) : undefined,
  );
  const some = (name: string) => Array.from({ length: 10 }, (_, i) => message(`${name}-${i}`));
  await run.deliver(some("good"));
  await run.deliver(some("bad"));
  const { lastError } = await until(run.health, ({ status }) => status === "failing");
  assert.match(lastError!, /broken/);
  await run.deliver(some("mended"));
  await until(run.health, ({ status }) => status === "ok");
  await run.stop();
});

test("wrong options are refused with what to give", async (t) => {
  const at = await testInbox(t);
  for (const [options, message] of [
    [{ port: Number.NaN }, /port must be a whole number/],
    [{ drainMs: -1 }, /drainMs must be a whole number/],
    [{ signals: "no" }, /signals must be true or false/],
    [{ close: true }, /close must be a function/],
  ] as const) {
    const { starting } = await startAll(t, at, () => undefined, options as StartOptions);
    await assert.rejects(starting, { code: "invalid-option", message });
  }
});

test("a consumer whose service has stopped starts again, with a new relay", async (t) => {
  const { consumer, starting, steps } = await startAll(t, await testInbox(t), () => undefined, {
    changes: { routes: {} },
  });
  await (await starting).stop();
  await (await consumer.start({ port: false, signals: false })).stop();
  const life = ["relay has started", "relay has stopped"];
  assert.deepEqual(steps, [...life, "close", ...life]);
});
