import assert from "node:assert/strict";
import test from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { httpReceiver } from "../../src/http.ts";
import {
  createAdmin,
  doctor,
  formats,
  postgres,
  retryIn,
  runDue,
  type Finding,
  type MessageHandler,
  type RunDueOptions,
} from "../../src/index.ts";
import { testOutbox } from "../support/outbox.ts";
import { again, sent, type RelayOptions } from "../../src/relay.ts";
import { createRelay } from "../../src/relay/create-relay.ts";
import { consumerStates } from "../../src/store/consumer-states.ts";
import { queueStatus } from "../../src/store/queue/queue-status.ts";
import { message, recordEffect, testInbox, type TestInbox } from "../inbox/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { keepLog } from "../support/log.ts";
import { testPool } from "../support/postgres.ts";
import { gate } from "../support/wait.ts";

/** Longer than a test may wait, so a call that waits for its limit fails the test. */
const timeLimitMs = 3_600_000;
const hourMs = 3_600_000;
const decider = { by: "test", why: "test" };
const identity = formats.header({ idHeader: "id", producer: "shop" });
const post = (id: string): Request =>
  new Request("http://localhost/", { method: "POST", headers: { id }, body: "{}" });
const many = (count: number) => Array.from({ length: count }, (_, i) => message(`m${i}`));

const workDue = ({ inbox }: TestInbox, handler: MessageHandler, more: Partial<RunDueOptions> = {}) =>
  runDue({ workers: [(options) => inbox.work(handler, options)], timeLimitMs, ...more });

const relayOf = ({ store }: TestInbox, destinations: RelayOptions["destinations"]) =>
  createRelay({ store, destinations, logger: keepLog().logger });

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
  const relay = relayOf(db, { email: (effect) => void mails.push(effect.json()) });
  const handler: MessageHandler = ({ id }, { outbox }) => {
    if (id === "later") return retryIn(2 * hourMs);
    outbox.send({ destination: "email", json: "receipt" });
    outbox.send({ destination: "email", json: "reminder", delayMs: hourMs });
    return undefined;
  };

  const report = await workDue(db, handler, { relays: [relay] });
  assert.deepEqual(mails, ["receipt"]);
  assert.deepEqual([report.messages.applied, report.messages.stored], [1, 1]);
  assert.deepEqual(report.effects, { sent: 1, failed: 0 });
  assert.ok(isAbout(report.nextDueInMs, hourMs), String(report.nextDueInMs));
  assert.equal(await leases(db), 0);

  const second = await workDue(db, handler);
  assert.equal(second.messages.stored, 0);
  assert.ok(isAbout(second.nextDueInMs, 2 * hourMs), String(second.nextDueInMs));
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
  const db = await testInbox(t, { retry: { maxAttempts: 1 } });
  let isBroken = true;
  const handler: MessageHandler = (one, context) => {
    if (isBroken && one.id === "first") throw new Error("no such account");
    return recordEffect(one, context);
  };
  await db.inbox.accept([message("first", { key: "k" }), message("second", { key: "k" })], {
    source: "hooks",
  });
  const receivers = [httpReceiver({ inbox: db.inbox, identity, handler, source: "hooks" })];
  assert.equal((await runDue({ receivers, timeLimitMs })).nextDueInMs, undefined);
  assert.equal((await db.quarantined()).length, 1);

  isBroken = false;
  await retryAll(db);
  await runDue({ receivers, timeLimitMs });
  assert.deepEqual(await db.effects(), { first: 1, second: 1 });
  assert.equal((await receivers[0]!(post("third"))).status, 204);
});

async function retryAll({ store }: TestInbox): Promise<void> {
  const admin = createAdmin({ store });
  for (const { id } of await admin.listQuarantine()) await admin.decide("retry", id, decider);
}

test("a worker for all sources leaves the messages of a scheduled receiver alone, also between its calls", async (t) => {
  const db = await testInbox(t);
  const receivers = [httpReceiver({ inbox: db.inbox, identity, handler: recordEffect, source: "hooks" })];
  await runDue({ receivers, timeLimitMs });
  await db.inbox.accept(message("hook"), { source: "hooks" });
  await db.inbox.accept(message("other"));
  const seen: string[] = [];
  const report = await workDue(db, ({ id }) => void seen.push(id));
  assert.deepEqual([seen, report.nextDueInMs], [["other"], undefined]);
  await runDue({ receivers, timeLimitMs });
  assert.deepEqual(await db.effects(), { hook: 1 });
});

test("when the time runs out, a call has finished all that it began, and says that more is due", async (t) => {
  const db = await testInbox(t, { lanes: 2 });
  await db.inbox.accept(many(100));
  for (let i = 0; i < 40; i++) await request(db, `e${i}`);
  const counts = { begun: 0, interrupted: 0 };
  const slow = async ({ signal }: { signal: AbortSignal }): Promise<void> => {
    counts.begun++;
    await sleep(1_500);
    if (signal.aborted) counts.interrupted++;
  };
  const relay = relayOf(db, {
    email: { concurrency: 2, deliver: (_, context) => slow(context).then(() => sent()) },
  });
  const report = await workDue(db, (_, context) => slow(context), { relays: [relay], timeLimitMs: 15_000 });
  assert.ok(report.messages.applied > 0 && report.effects.sent > 0);
  assert.deepEqual(counts, { begun: report.messages.applied + report.effects.sent, interrupted: 0 });
  assert.equal(report.nextDueInMs, 0);
  assert.equal(await leases(db), 0);
});

test("a handler and a destination that hang are interrupted within the time limit, and use up no attempt", async (t) => {
  const db = await testInbox(t, { retry: { maxAttempts: 1, delayMs: 10 } });
  await db.inbox.accept(message("hangs"));
  await request(db, "e");
  const hang = (): Promise<never> => new Promise(() => undefined);
  const report = await workDue(db, hang, { relays: [relayOf(db, { email: hang })], timeLimitMs: 15_000 });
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
  const relays = [relayOf(db, { email: () => (sends++, sending.open(), release.opened) })];
  const handler: MessageHandler = async (one, context) => {
    handling.open();
    await release.opened;
    await recordEffect(one, context);
  };
  const first = workDue(db, handler, { relays });
  await Promise.all([handling.opened, sending.opened]);
  const second = await workDue(db, handler, { relays });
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
  const outbox = testOutbox({ store: db.store, producer: "shop" });
  const client = await db.pool.connect();
  await client.query("begin");
  for (const destination of ["limited", "closed", "fine"])
    await outbox.send(client, { destination, id: "e", json: 1 });
  await client.query("commit").finally(() => client.release());
  const relay = relayOf(db, {
    limited: () => again(new Error("429"), { pauseMs: hourMs }),
    closed: { open: () => Promise.reject(new Error("refused")), deliver: async () => sent() },
    fine: () => undefined,
  });
  assert.equal((await runDue({ relays: [relay], timeLimitMs })).effects.sent, 1);
  const states = Object.values(relay.health()).map(({ state }) => state);
  assert.deepEqual([states, await leases(db)], [["paused", "paused", "open"], 0]);
});

test("a relay serves any number of calls, and opens its destination only when something is due", async (t) => {
  const db = await testInbox(t);
  const steps: string[] = [];
  const step = async (name: string): Promise<void> => void steps.push(name);
  const relay = relayOf(db, {
    email: {
      open: () => step("open"),
      deliver: () => step("send").then(() => sent()),
      close: () => step("close"),
    },
  });
  await relay.start({ once: true });
  assert.deepEqual(steps, []);
  for (const id of ["a", "b"]) {
    await request(db, id);
    await relay.start({ once: true });
  }
  assert.deepEqual(steps, ["open", "send", "close", "open", "send", "close"]);
  await relay.start();
  await assert.rejects(relay.start({ once: true }), /This relay is running/);
  await relay.stop();
});

test("a call deletes old ids, unless a process has done so in the last ten minutes", async (t) => {
  const db = await testInbox(t, { retention: "1d" });
  await db.inbox.processBatch(many(3), recordEffect);
  await db.pool.query(`update message set processed_at = processed_at - interval '3 days';
                       update source set since = since - interval '5 days'`);
  const lastRun = async (): Promise<unknown> =>
    (await db.pool.query("select finished_at from housekeeping where task = 'messages'")).rows;
  assert.equal((await workDue(db, recordEffect)).deleted, 3);
  const before = await lastRun();
  await workDue(db, recordEffect);
  assert.deepEqual([await lastRun(), await leases(db)], [before, 0]);
});

test("onProblem is called before the call returns", async (t) => {
  const told: string[] = [];
  const onProblem = ({ code }: Finding): void => void told.push(code);
  const db = await testInbox(t, { retry: { maxAttempts: 1 }, onProblem });
  await db.inbox.accept(message("m"));
  await workDue(db, () => Promise.reject(new Error("no such account")));
  assert.ok(told.includes("quarantine-open"), String(told));
});

test("a service with only a schedule is healthy between its calls, until two calls are missing", async (t) => {
  const db = await testInbox(t);
  const { store, pool } = db;
  const receivers = [httpReceiver({ inbox: db.inbox, identity, handler: recordEffect, source: "hooks" })];
  await runDue({
    receivers,
    relays: [relayOf(db, { email: () => undefined })],
    timeLimitMs,
    everyMs: 600_000,
  });
  await db.inbox.accept(message("waits"), { source: "hooks" });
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

test("a schedule does not hide messages of a source that it does not serve", async (t) => {
  const db = await testInbox(t);
  const receivers = [httpReceiver({ inbox: db.inbox, identity, handler: recordEffect, source: "hooks" })];
  await db.inbox.accept(message("forgotten"), { source: "other" });
  await db.pool.query("update waiting set stored_at = stored_at - interval '2 minutes'");
  await runDue({ receivers, timeLimitMs, everyMs: hourMs });
  assert.ok((await doctor(db.store)).some(({ code }) => code === "handler-missing"));
});

test("an error of a destination is no longer shown once a later call has sent to it", async (t) => {
  const db = await testInbox(t);
  await request(db, "e");
  const errors = async () => (await queueStatus(db.store)).flatMap(({ error }) => error ?? []);
  await relayOf(db, { email: () => again(new Error("down"), { afterMs: hourMs }) }).start({ once: true });
  assert.match(String(await errors()), /down/);
  await request(db, "f");
  await relayOf(db, { email: () => undefined }).start({ once: true });
  assert.deepEqual(await errors(), []);
});

test("if one part's database is away, the call serves the other parts and then rejects", async (t) => {
  const db = await testInbox(t);
  await db.inbox.accept(message("m"));
  const away = postgres(
    await testPool(t, { url: Object.assign(new URL(db.url), { pathname: "/missing" }).href }),
  );
  const relays = [
    createRelay({ store: away, destinations: { email: () => undefined }, logger: keepLog().logger }),
  ];
  await assert.rejects(workDue(db, recordEffect, { relays }), /missing/);
  assert.deepEqual(await db.effects(), { m: 1 });
});

test("a call rejects at its time limit if the database does not answer", async (t) => {
  const db = await testInbox(t, {}, { max: 1 });
  const onlyConnection = await db.pool.connect();
  await assert.rejects(workDue(db, recordEffect, { timeLimitMs: 300 }), /did not end within 300 ms/);
  onlyConnection.release();
  await workDue(db, recordEffect);
});

test("wrong options are refused", async (t) => {
  const db = await testInbox(t);
  const { inbox } = db;
  const refused = (options: object, text: RegExp) =>
    assert.rejects(runDue(options as RunDueOptions), { code: "invalid-option", message: text });
  const workers = [() => inbox.work(recordEffect)];
  await refused({ workers }, /needs timeLimitMs/);
  await refused({ timeLimitMs }, /at least one/);
  await refused({ workers, timeLimitMs: -1 }, /timeLimitMs must be a whole number/);
  await refused({ workers, timeLimitMs, every: 1 }, /Did you mean everyMs/);
  await refused({ receivers: {}, timeLimitMs }, /receivers must be a list/);
  await refused({ workers, timeLimitMs }, /must pass on their options/);
  assert.throws(
    () => inbox.work(recordEffect, { once: true, untilDrained: true }),
    /either once or untilDrained/,
  );
  assert.equal(await leases(db), 0);
});
