import assert from "node:assert/strict";
import test from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import {
  createAdmin,
  defineConsumer,
  doctor,
  formats,
  retryIn,
  type Consumer,
  type ConsumerDefinition,
  type Finding,
  type MessageHandler,
  type RunDueOptions,
} from "../../src/index.ts";
import { testOutbox } from "../support/outbox.ts";
import { again, sent, type DeliveryContext, type Effect } from "../../src/relay.ts";
import { consumerStates } from "../../src/store/consumer-states.ts";
import { queueStatus } from "../../src/store/queue/queue-status.ts";
import { message, recordEffect, testInbox, usualOptions, type TestInbox } from "../inbox/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { keepLog } from "../support/log.ts";
import { gate } from "../support/wait.ts";

/** Longer than a test may wait, so a call that waits for its limit fails the test. */
const timeLimitMs = 3_600_000;
const hourMs = 3_600_000;
const decider = { by: "test", why: "test" };
const format = formats.header({ idHeader: "id", producer: "shop" });
const post = (id: string): Request =>
  new Request("http://localhost/", { method: "POST", headers: { id }, body: "{}" });
const many = (count: number) => Array.from({ length: count }, (_, i) => message(`m${i}`));

type Changes = Partial<ConsumerDefinition>;

/** The consumer whose messages `db.inbox` stores, as a scheduled function declares it. */
function consumerOf({ pool, schema }: TestInbox, changes: Changes): Consumer {
  const { consumer: name, ...usual } = usualOptions;
  const definition = { name, ...usual, pool, schema, logger: keepLog().logger, ...changes };
  return defineConsumer(definition as never);
}

/** One call in a new instance of the function. */
async function callOnce(db: TestInbox, changes: Changes, options: Partial<RunDueOptions> = {}) {
  await using consumer = consumerOf(db, changes);
  return await consumer.runDue({ timeLimitMs, ...options });
}

const workDue = (
  db: TestInbox,
  handler: MessageHandler,
  changes: Changes = {},
  options?: Partial<RunDueOptions>,
) => callOnce(db, { routes: { events: { handler } }, ...changes }, options);

const hooks = (handler: MessageHandler = recordEffect) =>
  ({ hooks: { format, webhook: { keepFailed: true, verify: false }, handler } }) as const;

const request = ({ inbox }: TestInbox, id: string, delayMs?: number) =>
  inbox.process(
    message(id),
    (_, { outbox }) => void outbox.send({ destination: "email", json: id, delayMs }),
  );

/** Leases of slots and tasks, and workers that are not closed. */
async function leases({ pool }: TestInbox): Promise<number> {
  const { rows } = await pool.query<{ n: number }>(
    `select ((select count(*) from slot where leased_until is not null) + (select count(*) from worker where closed_at is null)
           + (select count(*) from housekeeping where leased_until > now()))::int as n`,
  );
  return rows[0]!.n;
}

const isAbout = (ms: number | undefined, wanted: number): boolean =>
  ms !== undefined && ms <= wanted && ms > wanted - 180_000;

test("a call applies what is due, sends the effects that this requests, and says when more is due", async (t) => {
  const db = await testInbox(t);
  await db.inbox.accept([message("now"), message("later")]);
  const mails: unknown[] = [];
  const destinations = { email: (effect: Effect) => (mails.push(effect.json()), sent()) };
  const handler: MessageHandler = ({ id }, { outbox }) => {
    if (id === "later") return retryIn(2 * hourMs);
    outbox.send({ destination: "email", json: "receipt" });
    outbox.send({ destination: "email", json: "reminder", delayMs: hourMs });
    return undefined;
  };

  const report = await workDue(db, handler, { destinations });
  assert.deepEqual(mails, ["receipt"]);
  assert.deepEqual([report.messages.applied, report.messages.stored], [1, 1]);
  assert.deepEqual(report.effects, { sent: 1, failed: 0 });
  assert.ok(isAbout(report.nextDueInMs, hourMs), String(report.nextDueInMs));
  assert.equal(await leases(db), 0);

  const second = await workDue(db, handler);
  assert.equal(second.messages.stored, 0);
  assert.ok(isAbout(second.nextDueInMs, 2 * hourMs), String(second.nextDueInMs));
});

test("another consumer's delayed effect for a destination of the same name is not due here", async (t) => {
  const db = await testInbox(t);
  const destinations = { email: () => sent() };
  await request(db, "reminder", hourMs);
  const other = await callOnce(db, { name: "other", destinations });
  assert.equal(other.nextDueInMs, undefined);
  const own = await callOnce(db, { destinations });
  assert.ok(isAbout(own.nextDueInMs, hourMs), String(own.nextDueInMs));
});

test("one call applies a backlog with keys in order, over a pool of one connection", async (t) => {
  const db = await testInbox(t, {}, { max: 1 });
  await db.inbox.accept(many(300).map((one, i) => ({ ...one, key: `k${i % 7}` })));
  const seen: number[] = [];
  const report = await workDue(db, ({ id }) => void seen.push(Number(id.slice(1))));
  assert.deepEqual([report.messages.applied, report.nextDueInMs], [300, undefined]);
  for (let key = 0; key < 7; key++) {
    const own = seen.filter((i) => i % 7 === key);
    assert.deepEqual(
      own,
      own.toSorted((a, b) => a - b),
    );
  }
});

test("a webhook that an operator has retried is applied by the next call, and so is what waited behind it", async (t) => {
  const db = await testInbox(t, { route: "hooks" });
  let isBroken = true;
  const handler: MessageHandler = (one, context) => {
    if (isBroken && one.id === "first") throw new Error("no such account");
    return recordEffect(one, context);
  };
  await db.inbox.accept([message("first", { key: "k" }), message("second", { key: "k" })]);
  await using consumer = consumerOf(db, { retry: { maxAttempts: 1 }, routes: hooks(handler) });
  assert.equal((await consumer.runDue({ timeLimitMs })).nextDueInMs, undefined);
  assert.equal((await db.quarantined()).length, 1);

  isBroken = false;
  await retryAll(db);
  await consumer.runDue({ timeLimitMs });
  assert.deepEqual(await db.effects(), { first: 1, second: 1 });
  assert.equal((await consumer.route("hooks").fetch(post("third"))).status, 204);
});

async function retryAll({ store }: TestInbox): Promise<void> {
  const admin = createAdmin({ store });
  for (const { id } of await admin.listQuarantine()) await admin.decide("retry", id, decider);
}

test("a call leaves the messages of a route alone that another function's schedule serves", async (t) => {
  const db = await testInbox(t);
  await callOnce(db, { routes: hooks() });
  await db.inboxWith({ route: "hooks" }).accept(message("hook"));
  await db.inbox.accept(message("other"));
  const seen: string[] = [];
  const report = await workDue(db, ({ id }) => void seen.push(id));
  assert.deepEqual([seen, report.nextDueInMs], [["other"], undefined]);
  await callOnce(db, { routes: hooks() });
  assert.deepEqual(await db.effects(), { hook: 1 });
});

test("when the time runs out, a call has finished all that it began, and says that more is due", async (t) => {
  const db = await testInbox(t);
  await db.inbox.accept(many(100));
  for (let i = 0; i < 40; i++) await request(db, `e${i}`);
  const counts = { begun: 0, interrupted: 0 };
  const slow = async ({ signal }: { signal: AbortSignal }): Promise<void> => {
    counts.begun++;
    await sleep(1_500);
    if (signal.aborted) counts.interrupted++;
  };
  const email = {
    concurrency: 2,
    deliver: (_: Effect, context: DeliveryContext) => slow(context).then(() => sent()),
  };
  const changes = { lanes: 2, destinations: { email } };
  const report = await workDue(db, (_, context) => slow(context), changes, { timeLimitMs: 15_000 });
  assert.ok(report.messages.applied > 0 && report.effects.sent > 0);
  assert.deepEqual(counts, { begun: report.messages.applied + report.effects.sent, interrupted: 0 });
  assert.equal(report.nextDueInMs, 0);
  assert.equal(await leases(db), 0);
});

test("a handler and a destination that hang are interrupted within the time limit, and use up no attempt", async (t) => {
  const db = await testInbox(t);
  await db.inbox.accept(message("hangs"));
  await request(db, "e");
  const hang = (): Promise<never> => new Promise(() => undefined);
  const report = await workDue(
    db,
    hang,
    { retry: { maxAttempts: 1, delayMs: 10 }, destinations: { email: hang } },
    { timeLimitMs: 15_000 },
  );
  assert.deepEqual([report.messages.applied, report.effects], [0, { sent: 0, failed: 1 }]);
  assert.notEqual(report.nextDueInMs, undefined);
  assert.deepEqual([await leases(db), await db.quarantined()], [0, []]);
});

test("a call does not wait for what an overlapping call has in hand", async (t) => {
  const db = await testInbox(t);
  await db.inbox.accept(message("slow"));
  await request(db, "e");
  const [handling, sending, release] = [gate(), gate(), gate()];
  let sends = 0;
  const destinations = { email: () => (sends++, sending.open(), release.opened.then(() => sent())) };
  const handler: MessageHandler = async (one, context) => {
    handling.open();
    await release.opened;
    await recordEffect(one, context);
  };
  await using consumer = consumerOf(db, { routes: { events: { handler } }, destinations });
  const first = consumer.runDue({ timeLimitMs });
  await Promise.all([handling.opened, sending.opened]);
  const second = await consumer.runDue({ timeLimitMs });
  assert.deepEqual([second.messages.applied, second.effects.sent, second.nextDueInMs], [0, 0, 0]);
  release.open();
  await first;
  assert.deepEqual([await db.effects(), sends, await leases(db)], [{ slow: 1 }, 1, 0]);
});

test("a call returns although a frozen process has locked a message, or a handler always asks to run again", async (t) => {
  const db = await testInbox(t);
  await db.inbox.accept([message("locked"), message("again"), message("free")]);
  const frozen = await db.pool.connect();
  onTestEnd(t, () => frozen.release(true));
  await frozen.query("begin; select from waiting where message_id = 'locked' for update");
  await workDue(db, (one, context) => (one.id === "again" ? retryIn(1) : recordEffect(one, context)));
  assert.deepEqual([await db.effects(), await leases(db)], [{ free: 1 }, 0]);
});

test("a call returns during a pause, and nothing is due then", async (t) => {
  const db = await testInbox(t);
  await db.inbox.accept(message("m"));
  await createAdmin({ store: db.store }).pause("accounting", decider);
  assert.equal((await workDue(db, recordEffect)).nextDueInMs, undefined);
  assert.deepEqual(await db.effects(), {});
});

test("a call returns although a destination asks for a pause or cannot be opened, and serves the others", async (t) => {
  const db = await testInbox(t);
  const outbox = testOutbox({ store: db.store, producer: usualOptions.consumer });
  const client = await db.pool.connect();
  await client.query("begin");
  for (const destination of ["limited", "closed", "fine"])
    await outbox.send(client, { destination, id: "e", json: 1 });
  await client.query("commit").finally(() => client.release());
  const closed = { open: () => Promise.reject(new Error("refused")), deliver: async () => sent() };
  const destinations = {
    limited: () => again(new Error("429"), { pauseMs: hourMs }),
    closed: { via: () => closed },
    fine: () => sent(),
  };
  assert.deepEqual((await callOnce(db, { destinations })).effects, { sent: 1, failed: 1 });
  const waiting = await createAdmin({ store: db.store }).listWaiting();
  assert.deepEqual(
    [waiting.map(({ destination }) => destination).sort(), await leases(db)],
    [["closed", "limited"], 0],
  );
});

test("a consumer serves any number of calls, and opens its destination only when something is due", async (t) => {
  const db = await testInbox(t);
  const steps: string[] = [];
  const step = async (name: string): Promise<void> => void steps.push(name);
  const via = () => ({
    open: () => step("open"),
    deliver: () => step("send").then(() => sent()),
    close: () => step("close"),
  });
  await using consumer = consumerOf(db, { destinations: { email: { via } } });
  await consumer.runDue({ timeLimitMs });
  assert.deepEqual(steps, []);
  for (const id of ["a", "b"]) {
    await request(db, id);
    await consumer.runDue({ timeLimitMs });
  }
  assert.deepEqual(steps, ["open", "send", "close", "open", "send", "close"]);
  // The service has a relay of its own.
  await using _service = await consumer.start({ port: false, signals: false });
  assert.deepEqual((await consumer.runDue({ timeLimitMs })).effects, { sent: 0, failed: 0 });
});

test("a call deletes old ids, unless a process has done so in the last ten minutes", async (t) => {
  const db = await testInbox(t, { retention: "1d" });
  await db.inbox.processBatch(many(3), recordEffect);
  await db.pool.query(`update message set processed_at = processed_at - interval '3 days';
                       update source set since = since - interval '5 days'`);
  const lastRun = async (): Promise<unknown> =>
    (await db.pool.query("select finished_at from housekeeping where task = 'messages'")).rows;
  assert.equal((await workDue(db, recordEffect, { retention: "1d" })).deleted, 3);
  const before = await lastRun();
  await workDue(db, recordEffect, { retention: "1d" });
  assert.deepEqual([await lastRun(), await leases(db)], [before, 0]);
});

test("onProblem is called before the call returns", async (t) => {
  const told: string[] = [];
  const onProblem = ({ code }: Finding): void => void told.push(code);
  const db = await testInbox(t);
  await db.inbox.accept(message("m"));
  await workDue(db, () => Promise.reject(new Error("no such account")), {
    retry: { maxAttempts: 1 },
    onProblem,
  });
  assert.ok(told.includes("quarantine-open"), String(told));
});

test("a service with only a schedule is healthy between its calls, until two calls are missing", async (t) => {
  const db = await testInbox(t, { route: "hooks" });
  const { store, pool } = db;
  await callOnce(db, { routes: hooks(), destinations: { email: () => sent() } }, { everyMs: 600_000 });
  await db.inbox.accept(message("waits"));
  await request(db, "e");
  const pass = (minutes: number, tables = ["worker", "queues"]) => {
    const by = `interval '${minutes} minutes'`;
    return pool.query(`update waiting set stored_at = stored_at - ${by};
                       update effect_bundle set requested_at = requested_at - ${by};
                       update tally set minute = minute - ${by}, last_at = last_at - ${by};
                       update worker set closed_at = closed_at - ${by}, lease_until = lease_until - ${by} where ${tables.includes("worker")}`);
  };
  const stuck = async (): Promise<string[]> =>
    (await doctor(store))
      .map(({ code }) => code)
      .filter((code) => /stopped|overdue|handler-missing/.test(code));

  await pass(19);
  assert.deepEqual([await stuck(), await createAdmin({ store }).stuck()], [[], []]);
  assert.deepEqual(
    (await queueStatus(store)).map((row) => row.calledEveryMs),
    [600_000, 600_000],
  );
  assert.equal((await consumerStates(store))[0]!.state, "running");

  // Calls come, and take nothing.
  await pass(10, ["queues"]);
  assert.deepEqual(await stuck(), ["overdue"]);

  await pass(7);
  assert.deepEqual(await stuck(), ["consumer-stopped", "relay-stopped"]);
  assert.equal((await consumerStates(store))[0]!.state, "stopped");
});

test("a schedule does not hide messages of a route that it does not serve", async (t) => {
  const db = await testInbox(t);
  await db.inbox.accept(message("forgotten"));
  await db.pool.query("update waiting set stored_at = stored_at - interval '2 minutes'");
  await callOnce(db, { routes: hooks() }, { everyMs: hourMs });
  assert.ok((await doctor(db.store)).some(({ code }) => code === "handler-missing"));
});

test("an error of a destination is no longer shown once a later call has sent to it", async (t) => {
  const db = await testInbox(t);
  await request(db, "e");
  const errors = async () => (await queueStatus(db.store)).flatMap(({ error }) => error ?? []);
  await callOnce(db, { destinations: { email: () => again(new Error("down"), { afterMs: hourMs }) } });
  assert.match(String(await errors()), /down/);
  await request(db, "f");
  await callOnce(db, { destinations: { email: () => sent() } });
  assert.deepEqual(await errors(), []);
});

test("if the relay fails, the call serves the routes and then rejects", async (t) => {
  const db = await testInbox(t);
  await db.inbox.accept(message("m"));
  await db.pool.query(`
    create function refuse() returns trigger language plpgsql as $$ begin raise 'no relays today'; end $$;
    create trigger refuse before insert on worker for each row when (new.queue like '>%') execute function refuse()`);
  await assert.rejects(
    workDue(db, recordEffect, { destinations: { email: () => sent() } }),
    /no relays today/,
  );
  assert.deepEqual(await db.effects(), { m: 1 });
});

test("a call rejects at its time limit if the database does not answer", async (t) => {
  const db = await testInbox(t, {}, { max: 1 });
  const onlyConnection = await db.pool.connect();
  await using consumer = consumerOf(db, { routes: { events: { handler: recordEffect } } });
  await assert.rejects(consumer.runDue({ timeLimitMs: 300 }), /did not end within 300 ms/);
  onlyConnection.release();
  await consumer.runDue({ timeLimitMs });
});

test("wrong options are refused", async (t) => {
  const db = await testInbox(t);
  await using consumer = consumerOf(db, { routes: hooks() });
  const refused = (options: object, text: RegExp) =>
    assert.rejects(consumer.runDue(options as RunDueOptions), { code: "invalid-option", message: text });
  await refused({}, /needs timeLimitMs/);
  await refused({ timeLimitMs: -1 }, /timeLimitMs must be a whole number/);
  await refused({ timeLimitMs, every: 1 }, /Did you mean everyMs/);
  await refused({ timeLimitMs, workers: [] }, /There is no option .*workers/);
  assert.equal(await leases(db), 0);
});
