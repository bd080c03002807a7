import assert from "node:assert/strict";
import { mock, test } from "node:test";
import { createAdmin, defineConsumer, type MessageHandler } from "../../src/index.ts";
import { again, sent, type Answer } from "../../src/relay/answer.ts";
import type { Destination } from "../../src/relay/destination.ts";
import type { Effect } from "../../src/relay/effect.ts";
import { queueStatus } from "../../src/store/queue/queue-status.ts";
import { tryDestinationNow } from "../../src/store/workers/report.ts";
import { message, recordEffect, testInbox } from "../inbox/support.ts";
import { testOutbox, type TestOutbox } from "../outbox/support.ts";
import { effect, startRelay, until } from "../relay/support.ts";
import { keepLog } from "../support/log.ts";
import { lengthenTimers } from "../support/timers.ts";
import { onTestEnd } from "../support/cleanup.ts";

const ids = (name: string, count: number): string[] =>
  Array.from({ length: count }, (_, i) => `${name}-${i}`);
const anHour = again("429", { fault: "destination", pauseMs: 3_600_000 });
const decider = { by: "ann", why: "it is back" };
const hourly = { delayMs: 3_600_000, maxDelayMs: 3_600_000, idempotencyWindowMs: 23 * 3_600_000 };

// After two seconds without an answer, a process goes on without what is stored. These tests need the answer, however busy the machine is.
lengthenTimers(mock, 2_000);

const request = (place: TestOutbox, names: readonly string[]): Promise<unknown> =>
  place.commit((client) =>
    place.outbox.sendAll(
      client,
      names.map((id) => effect(id)),
    ),
  );

/** One scheduled call in a new instance. */
async function send({ pool, schema }: TestOutbox, there: Destination): Promise<number | undefined> {
  const destinations = { there: { via: () => there } };
  const sender = defineConsumer({ name: "orders", pool, schema, destinations, logger: keepLog().logger });
  return (await sender.runDue({ timeLimitMs: 60_000 }).finally(sender.close)).nextDueInMs;
}

const answering = (answerOf: (effect: Effect) => Answer, more: Destination = {}): Destination => ({
  retry: { maxAttempts: 3, delayMs: 0 },
  deliver: (one) => Promise.resolve(answerOf(one)),
  ...more,
});

for (const recipientOf of [undefined, () => "https://customer.example/secret"]) {
  const which = recipientOf === undefined ? "destination" : "recipient";

  test(`an outage of a ${which} exhausts no effect in scheduled calls, and afterwards only the bad one`, async (t) => {
    const place = await testOutbox(t);
    const admin = createAdmin({ store: place.store });
    let isDown = true;
    const retry = { maxAttempts: 6, ...hourly };
    const there = answering(({ id }) => (isDown || id === "bad" ? again("500") : sent()), {
      recipientOf,
      retry,
    });
    const later = async (): Promise<void> => {
      await admin.retryNow({ destination: "there" });
      await send(place, there);
    };
    // No call sees five different effects fail for the first time.
    for (const id of [...ids("charge", 6), "bad"]) {
      await request(place, [id]);
      await later();
    }
    for (let call = 0; call < 8; call++) await later();
    assert.equal(await admin.countQuarantine(), 0);
    assert.doesNotMatch(JSON.stringify((await place.pool.query("select * from breaker")).rows), /secret/);
    isDown = false;
    await until(async () => (await later(), (await admin.countQuarantine()) === 1));
    assert.deepEqual(
      (await admin.listQuarantine()).map(({ messageId }) => messageId),
      ["bad"],
    );
    assert.equal((await place.attempts()).filter((line) => line.endsWith(": sent")).length, 6);
  });

  test(`the pause that a ${which} asked for holds for a new instance`, async (t) => {
    const place = await testOutbox(t);
    let calls = 0;
    const there = answering(() => (calls++, anHour), { recipientOf });
    for (const id of ids("mail", 3)) {
      await request(place, [id]);
      assert.ok((await send(place, there))! > 200_000);
    }
    assert.equal(calls, 1);
  });
}

test("a stored pause shows in the status, and someone can end it without a running relay", async (t) => {
  const place = await testOutbox(t);
  const { store } = place;
  const ways = [
    () => tryDestinationNow(store, "there", decider),
    () => createAdmin({ store }).retryNow({ destination: "there" }, decider),
  ];
  for (const [i, endPause] of ways.entries()) {
    await request(place, [`first-${i}`]);
    await send(
      place,
      answering(() => anHour),
    );
    assert.ok((await queueStatus(store))[0]!.pausedForMs! > 3_000_000);
    await request(place, [`second-${i}`]);
    await endPause();
    await send(
      place,
      answering(() => sent()),
    );
    assert.ok((await place.attempts()).includes(`second-${i}: sent`));
  }
});

test("a running relay obeys the pause that another relay was asked for", async (t) => {
  const place = await testOutbox(t);
  const calls: string[] = [];
  const there = answering(({ id }) => (calls.push(id), anHour));
  const relays = [await startRelay(t, place, { there }), await startRelay(t, place, { there })];
  await request(place, ["first"]);
  // A relay goes by what it has read for a second, and an idle one reads again only when it finds work.
  const sql = "select from breaker where name = 'asked' and saved_at < now() - interval '2 seconds'";
  await until(async () => (await place.pool.query(sql)).rowCount === 1);
  await request(place, ids("later", 20));
  await until(() => relays.every((relay) => relay.health()["there"]?.state === "paused"));
  await Promise.all(relays.map((relay) => relay.stop()));
  assert.deepEqual(calls, ["first"]);
});

test("retryNow for a whole destination also sends the effects that its relay has put off again", async (t) => {
  const place = await testOutbox(t);
  const calls: string[] = [];
  const there = answering(({ id }) => (calls.push(id) === 1 ? anHour : sent()));
  await startRelay(t, place, { there });
  await request(place, ["first"]);
  const count = async (rows: string) => (await place.pool.query(`select from ${rows}`)).rowCount;
  await until(async () => (await count("breaker where name = 'asked'")) === 1);
  await until(async () => (await count("worker where report ? 'pausedForMs'")) === 1);
  await until(async () => (await count("waiting where state = 'scheduled'")) === 1);
  // As if the relay had put the effect off again right after the command.
  await place.pool.query(`
    create function put_off() returns trigger language plpgsql as 'begin new.due_at := old.due_at; return new; end';
    create sequence hurries;
    create trigger put_off before update of due_at on waiting for each row
      when (new.due_at < old.due_at and nextval('hurries') = 1) execute function put_off()`);
  await createAdmin({ store: place.store }).retryNow({ destination: "there" }, decider);
  await until(place.attempts, (attempts) => attempts.includes("first: sent"));
});

test("retryNow ends the pause in a running relay, and hurries only the effects that it names", async (t) => {
  const place = await testOutbox(t);
  const calls: string[] = [];
  const there = answering(({ id }) => (calls.push(id) === 1 ? anHour : sent()));
  await startRelay(t, place, { there });
  await request(place, ["first"]);
  const count = async (rows: string) => (await place.pool.query(`select from ${rows}`)).rowCount;
  await until(async () => (await count("breaker where name = 'asked'")) === 1);
  await until(async () => (await count("worker where report ? 'pausedForMs'")) === 1);
  await until(async () => (await count("waiting where state = 'scheduled'")) === 1);
  await request(place, ["second"]);
  await createAdmin({ store: place.store }).retryNow({ destination: "there", messageId: "second" }, decider);
  await until(place.attempts, (attempts) => attempts.includes("second: sent"));
  assert.deepEqual(calls, ["first", "second"]);
});

test("an effect that is forbidden while other calls succeed goes to quarantine", async (t) => {
  const place = await testOutbox(t);
  const admin = createAdmin({ store: place.store });
  const retry = { maxAttempts: 2, ...hourly };
  const there = answering(({ id }) => (id === "bad" ? again("403", { fault: "destination" }) : sent()), {
    retry,
  });
  await request(place, ["bad"]);
  await send(place, there);
  for (const id of ids("good", 2)) {
    await request(place, [id]);
    await send(place, there);
    await admin.retryNow({ destination: "there" });
    await send(place, there);
  }
  assert.equal(await admin.countQuarantine(), 1);
});

test("while all goes well, nothing is written", async (t) => {
  const place = await testOutbox(t);
  await request(place, ids("mail", 20));
  await send(
    place,
    answering(() => sent()),
  );
  const { inbox, pool } = await testInbox(t);
  await inbox.process(message("m"), recordEffect);
  for (const one of [place.pool, pool]) assert.equal((await one.query("select from breaker")).rowCount, 0);
});

const broken: MessageHandler = () => Promise.reject(new Error("broken"));
const exceptBad: MessageHandler = (one, context) =>
  (one.id.startsWith("bad") ? broken : recordEffect)(one, context);

for (const atOnce of [false, true])
  test(`a broken handler exhausts no message if each request has a new instance, ${atOnce ? "all at once" : "in turn"}`, async (t) => {
    const { inboxWith, quarantined } = await testInbox(t);
    const call = (id: string, handler: MessageHandler) =>
      inboxWith({ retry: { maxAttempts: 3 } }).process(message(id), handler);
    for (let round = 0; round < 4; round++) {
      if (atOnce) await Promise.all(ids("m", 8).map((id) => call(id, broken)));
      else for (const id of ids("m", 8)) await call(id, broken);
    }
    assert.deepEqual(await quarantined(), []);
    for (const id of ids("m", 8)) assert.equal((await call(id, exceptBad)).outcome, "applied");
    for (let round = 0; round < 3; round++) await call("bad", exceptBad);
    assert.equal((await quarantined()).length, 1);
  });

test("bad messages among good ones reach quarantine if each request has a new instance", async (t) => {
  const { inboxWith, quarantined } = await testInbox(t);
  const call = (id: string) => inboxWith({ retry: { maxAttempts: 2 } }).process(message(id), exceptBad);
  for (const id of ids("bad", 12)) for (const one of [id, `after-${id}`]) await call(one);
  for (const id of ids("bad", 12)) await call(id);
  assert.equal((await quarantined()).length, 12);
});

test("a healthy replica does not make a broken one use up attempts", async (t) => {
  const { inboxWith, quarantined } = await testInbox(t);
  const [healthy, mistaken] = [inboxWith({}), inboxWith({ retry: { maxAttempts: 2 } })];
  for (const id of ids("m", 12)) {
    await mistaken.process(message(id), broken);
    await inboxWith({}).process(message(`new-${id}`), recordEffect);
    await healthy.process(message(`good-${id}`), recordEffect);
  }
  for (const id of ids("m", 12)) await mistaken.process(message(id), broken);
  assert.deepEqual(await quarantined(), []);
});

for (const isWarm of [false, true])
  test(`scheduled calls wait out a bad release, and the first call of the mended one applies all: ${isWarm ? "one instance" : "new instances"}`, async (t) => {
    const { store, pool, schema, inbox, quarantined } = await testInbox(t);
    const admin = createAdmin({ store });
    let release = broken;
    function create() {
      const consumer = defineConsumer({
        name: "accounting",
        pool,
        schema,
        logger: keepLog().logger,
        retry: { maxAttempts: 6, delayMs: 3_600_000, maxDelayMs: 3_600_000 },
        routes: { events: { handler: (one, context) => release(one, context) } },
      });
      onTestEnd(t, consumer.close);
      return consumer;
    }
    const warm = create();
    const call = async (handler: MessageHandler): Promise<number> => {
      release = handler;
      return (await (isWarm ? warm : create()).runDue({ timeLimitMs: 60_000 })).messages.applied;
    };
    const later = async (handler: MessageHandler): Promise<number> => (
      await admin.retryNow({}),
      call(handler)
    );
    await inbox.accept(message("bad"));
    for (const id of ids("early", 5)) {
      await later(broken);
      await inbox.accept(message(id));
    }
    await inbox.accept(ids("m", 40).map((id) => message(id)));
    for (let round = 0; round < 7; round++) await later(broken);
    assert.deepEqual(await quarantined(), []);
    assert.equal(await call(exceptBad), 45);
    for (let round = 0; round < 6; round++) await later(exceptBad);
    assert.deepEqual(
      (await quarantined()).map((row) => row.message_id),
      ["bad"],
    );
  });

test("a missing column in one type of message is waited out by new instances", async (t) => {
  const { inboxWith, quarantined } = await testInbox(t);
  const misfit: MessageHandler = (_, { tx }) => tx.query("select missing");
  const call = (id: string, handler: MessageHandler) =>
    inboxWith({ retry: { maxAttempts: 2 } }).process(message(id), handler);
  for (let round = 0; round < 2; round++)
    for (const id of ids("m", 11)) {
      await call(id, misfit);
      await call(`good-${round}-${id}`, recordEffect);
    }
  assert.deepEqual(await quarantined(), []);
});
