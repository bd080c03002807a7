import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import pg from "pg";
import {
  defineConsumer,
  migrate,
  retryIn,
  sql,
  type Consumer,
  type EndedEffect,
  type Message,
  type MessageHandler,
} from "../../src/index.ts";
import { again, refused, sent } from "../../src/relay.ts";
import { createTestKit, type TestKit } from "../../src/testing.ts";
import { inTransaction } from "../outbox/support.ts";
import { keepLog } from "../support/log.ts";
import { testUrl } from "../support/postgres.ts";

const [minuteMs, hourMs, dayMs] = [60_000, 3_600_000, 86_400_000];
const secret = "whsec_c2VjcmV0IG9mIGEgdGVzdA==";
const outage = Object.assign(new Error("down"), { code: "ECONNREFUSED" });

async function newKit(t: TestContext): Promise<TestKit> {
  const kit = await createTestKit({
    url: await testUrl(),
    prepare: (db) => db.query("create table note (at timestamptz not null default now())"),
  });
  t.after(kit.close);
  return kit;
}

interface Given {
  readonly handler?: MessageHandler;
  readonly remind?: MessageHandler;
  readonly deliver?: (effect: { id: string }) => unknown;
  readonly email?: object;
  readonly options?: object;
}

/** A consumer on a kit of its own. `happened` gets each call of `remind`, `ended` and `email`, with the whole hours since the start. */
async function billingWith(t: TestContext, { handler = () => [], remind, deliver, email, options }: Given) {
  const kit = await newKit(t);
  const start = Date.now();
  const happened: string[] = [];
  const note = (text: string) =>
    happened.push(`${Math.floor((kit.now().getTime() - start) / hourMs)}h ${text}`);
  const declared = defineConsumer({
    name: "billing",
    pool: (url: string) => new pg.Pool({ connectionString: url, max: 4 }),
    logger: keepLog().logger,
    routes: {
      invoices: { handler },
      hook: { format: "github", webhook: { verify: false }, handler },
      remind: {
        handler: ((message, context) => (
          note(`remind ${message.id}`),
          remind?.(message, context)
        )) as MessageHandler,
      },
      ended: { handler: (message: Message) => void note(`${(message.json() as EndedEffect).outcome}`) },
    },
    destinations: {
      remind: { route: "remind" },
      email: {
        deliver: (effect) => (deliver?.(effect) ?? (note(`email ${effect.id}`), sent())) as never,
        failureRoute: "ended",
        ...email,
      },
    },
    ...options,
  }) as Consumer;
  const billing = await kit.use(declared);
  const invoices = billing.route("invoices");
  return {
    kit,
    declared,
    billing,
    invoices,
    happened,
    pass: (span: string | number) => kit.advance(span, { relay: billing }),
    send: (...effects: object[]) =>
      inTransaction(kit.pool, (tx) =>
        declared.outbox.sendAll(
          tx,
          effects.map((one) => ({ destination: "email", json: {}, ...one })) as never,
        ),
      ),
    accept: (id: string, key?: string) => invoices.accept({ producer: "shop", id, key, json: {} }),
    states: async () =>
      (await kit.pool.query<{ state: string }>("select state from inbox.waiting order by position")).rows.map(
        ({ state }) => state,
      ),
  };
}

const mailsOnReminder: MessageHandler = ({ id }, { outbox }) =>
  void outbox.send({ destination: "email", id, json: {} });

test("advance stops at day two, and does what falls due in order", async (t) => {
  const { pass, send, happened } = await billingWith(t, { remind: mailsOnReminder });
  await send(
    { id: "late", delayMs: 4 * dayMs },
    { id: "r", destination: "remind", delayMs: 3 * dayMs },
    { id: "early", delayMs: hourMs },
    { id: "now" },
  );
  await pass("2d");
  assert.deepEqual(happened.splice(0), ["0h email now", "1h email early"]);
  await pass(2 * dayMs);
  assert.deepEqual(happened, ["72h remind r", "72h email r", "96h email late"]);
});

test("without relay, advance sends nothing, and leaves the user's times alone", async (t) => {
  const { kit, send, happened, pass } = await billingWith(t, { options: { schema: "public" } });
  await kit.pool.query("insert into note default values");
  const before = (await kit.pool.query("table note")).rows;
  await send({ id: "r", destination: "remind", delayMs: hourMs }, { id: "m", delayMs: 3 * dayMs });
  const dueAt = (await kit.effects()).map((effect) => effect.dueAt);
  await kit.advance("2d");
  assert.deepEqual([happened, (await kit.effects()).map((effect) => effect.dueAt)], [[], dueAt]);
  assert.deepEqual((await kit.pool.query("table note")).rows, before);
  await pass(0);
  assert.deepEqual(happened, ["48h remind r"]);
});

test("notBefore and the time of an effect count from the kit's time, in every outbox", async (t) => {
  const times: number[] = [];
  const { kit, declared, billing, invoices, send, pass, happened } = await billingWith(t, {
    handler: async (_, { outbox, tx }) => {
      outbox.send({ destination: "email", id: "handler", json: {}, notBefore: inDays(2) });
      await declared.outbox.send(tx, { destination: "email", id: "inner", json: {}, notBefore: inDays(3) });
    },
    remind: ({ time }) => void times.push(time!.getTime() - kit.now().getTime()),
  });
  const inDays = (days: number) => new Date(kit.now().getTime() + days * dayMs);
  await pass("10d");
  await send(
    { id: "original", notBefore: inDays(1) },
    { id: "r", destination: "remind", delayMs: 5 * dayMs },
  );
  await kit.deliver(invoices, { id: "1", json: {} });
  await inTransaction(kit.pool, (tx) =>
    billing.outbox.send(tx, { destination: "email", id: "copy", json: {}, notBefore: inDays(4) }),
  );
  await pass("5d");
  assert.deepEqual(happened, [
    "264h email original",
    "288h email handler",
    "312h email inner",
    "336h email copy",
    "360h remind r",
  ]);
  assert.ok(Math.abs(times[0]!) < hourMs, String(times));
});

test("each kit has its own time, and reset and close put it back", async (t) => {
  const { kit, declared, billing, pass } = await billingWith(t, {});
  const other = await newKit(t);
  const second = await other.use(declared);
  const notBefore = new Date(Date.now() + 10 * dayMs);
  let count = 0;
  async function daysLeft(pool: pg.Pool, { outbox }: Consumer): Promise<number> {
    const id = `${count++}`;
    await inTransaction(pool, (tx) => outbox.send(tx, { destination: "email", id, json: {}, notBefore }));
    const text =
      "select round(extract(epoch from due_at - now()) / 86400)::int as days from inbox.waiting where message_id = $1";
    return (await pool.query<{ days: number }>(text, [id])).rows[0]!.days;
  }
  await pass("3d");
  await other.advance("1d");
  assert.deepEqual([await daysLeft(kit.pool, billing), await daysLeft(other.pool, second)], [7, 9]);
  assert.deepEqual([await daysLeft(kit.pool, declared), await daysLeft(other.pool, declared)], [7, 9]);
  await other.reset();
  assert.deepEqual([await daysLeft(other.pool, declared), await daysLeft(kit.pool, billing)], [10, 7]);
  const plain = new pg.Pool({ connectionString: other.url });
  await kit.close();
  assert.equal(await daysLeft(plain, declared).finally(() => plain.end()), 10);
});

for (const way of ["delivered", "stored"] as const) {
  test(`a ${way} message is retried after its backoff, until its attempts are used up`, async (t) => {
    let calls = 0;
    const { kit, invoices, accept, states } = await billingWith(t, {
      handler: () => Promise.reject(new Error(`call ${++calls}`)),
      options: { retry: { delayMs: hourMs, maxDelayMs: hourMs, maxAttempts: 15 } },
    });
    await (way === "stored" ? accept("1") : kit.deliver(invoices, { id: "1", json: {} }));
    await kit.advance("29m");
    assert.equal(calls, 1);
    await kit.advance("31m");
    assert.equal(calls, 2);
    await kit.advance("14h");
    assert.deepEqual([calls, await states()], [15, ["quarantined"]]);
  });

  test(`a ${way} message gets each retryIn, and the next one of its key follows`, async (t) => {
    const calls: string[] = [];
    const { kit, invoices, accept } = await billingWith(t, {
      handler: ({ id }) => (calls.push(id) <= 15 ? retryIn(hourMs) : []),
    });
    for (const id of ["1", "2"])
      await (way === "stored" ? accept(id, "k") : kit.deliver(invoices, { id, key: "k", json: {} }));
    await kit.advance("14h30m");
    assert.equal(calls.length, 15);
    await kit.advance("1h");
    assert.deepEqual(calls.slice(15), ["1", "2"]);
  });
}

test("maxElapsedMs counts the kit's time", async (t) => {
  const { kit, accept, states } = await billingWith(t, {
    handler: () => Promise.reject(new Error("no")),
    options: { retry: { delayMs: hourMs, maxDelayMs: hourMs, maxAttempts: 99, maxElapsedMs: 3 * hourMs } },
  });
  await accept("1");
  await kit.advance("2h59m");
  assert.deepEqual(await states(), ["scheduled"]);
  await kit.advance("62m");
  assert.deepEqual(await states(), ["quarantined"]);
});

test("a broken handler uses no attempts for a day, and then its messages go to quarantine", async (t) => {
  const { kit, accept, states } = await billingWith(t, { handler: () => Promise.reject(new Error("no")) });
  for (let id = 0; id < 6; id++) await accept(`${id}`);
  await kit.advance("23h");
  assert.deepEqual(await states(), Array(6).fill("scheduled"));
  await kit.advance("3h");
  assert.deepEqual(await states(), Array(6).fill("quarantined"));
});

test("a webhook that keeps failing has three days, and a reminder waits for it, also in quarantine", async (t) => {
  let calls = 0;
  const { kit, billing, send, pass, states, happened } = await billingWith(t, {
    handler: () => Promise.reject(new Error(`call ${++calls}`)),
  });
  await kit.webhook(billing.route("hook"), {
    scheme: "github",
    secret,
    id: "1",
    json: { issue: { id: 7, number: 7 }, repository: { id: 1 } },
    headers: { "x-github-event": "issues" },
  });
  const { rows } = await kit.pool.query<{ key: string }>("select message_key as key from inbox.waiting");
  await send({ id: "r", destination: "remind", key: rows[0]!.key, delayMs: dayMs });
  await pass("71h");
  assert.deepEqual(await states(), ["scheduled", "scheduled"]);
  await pass("2d");
  await kit.drain({ relay: billing });
  assert.deepEqual([await states(), happened], [["quarantined", "scheduled"], []]);
  assert.ok(calls < 100, String(calls));
});

for (const isolation of ["read committed", "serializable"])
  test(`a reminder follows at once when the earlier message is applied, at ${isolation}`, async (t) => {
    let calls = 0;
    const { accept, send, pass, happened } = await billingWith(t, {
      handler: () => (calls++ === 0 ? retryIn(30 * hourMs) : []),
      options: { isolation },
    });
    await accept("payment", "k");
    await send({ id: "r", destination: "remind", key: "k", delayMs: dayMs });
    await pass("3d");
    assert.deepEqual(happened, ["30h remind r"]);
  });

test("an effect expires on time while its destination is down, after few calls", async (t) => {
  let calls = 0;
  const { send, pass, happened } = await billingWith(t, {
    deliver: () => (calls++, again(outage, { fault: "destination", ambiguous: false })),
  });
  await send({ id: "m", lifetimeMs: 2 * dayMs });
  await pass("3d");
  assert.deepEqual(happened, ["48h expired"]);
  assert.ok(calls > 10 && calls < 30, String(calls));
});

test("effects are sent soon after a long outage has ended, and after the pause that was asked for", async (t) => {
  let answer: unknown = again(outage, { fault: "destination", ambiguous: false });
  const { send, pass, happened } = await billingWith(t, { deliver: () => answer });
  await send(...Array.from({ length: 8 }, (_, id) => ({ id: `${id}` })));
  await pass("3d");
  answer = again("busy", { fault: "destination", ambiguous: false, pauseMs: hourMs });
  await pass("5m");
  answer = undefined;
  await pass("50m");
  assert.deepEqual(happened, []);
  await pass("15m");
  assert.equal(happened.length, 8);
});

test("an effect that may have arrived is not repeated after 50 minutes", async (t) => {
  const { send, pass, states, happened } = await billingWith(t, {
    deliver: () => again("no answer", { fault: "destination", ambiguous: true }),
  });
  await send({ id: "m" });
  await pass("45m");
  assert.deepEqual(await states(), ["scheduled"]);
  await pass("10m");
  assert.deepEqual([await states(), happened.length], [["quarantined"], 1]);
});

for (const limit of [{ max: 5 }, { maxPerTenant: 5 }])
  test(`the rate limit ${JSON.stringify(limit)} follows the kit's time`, async (t) => {
    const { send, pass, happened } = await billingWith(t, {
      email: { rateLimit: { ...limit, perMs: hourMs } },
    });
    await send(...Array.from({ length: 18 }, (_, id) => ({ id: `${id}` })));
    await pass("30m");
    assert.equal(happened.length, 5);
    await pass("3h");
    const hours = happened.map((text) => parseInt(text));
    assert.deepEqual(
      hours,
      Array.from({ length: 18 }, (_, n) => Math.floor(n / 5)),
    );
  });

test("retention deletes ids by the kit's time, and an old message is late", async (t) => {
  const { kit, invoices, send, pass, happened } = await billingWith(t, {});
  const dated = { id: "dated", time: kit.now(), json: {} };
  const outcomes = async () => [
    (await kit.deliver(invoices, { id: "undated", json: {} })).outcome,
    (await kit.deliver(invoices, dated)).outcome,
    (await send({ id: "m" }))[0]!.fresh,
  ];
  assert.deepEqual(await outcomes(), ["applied", "applied", true]);
  await pass("29d");
  assert.deepEqual(await outcomes(), ["duplicate", "duplicate", false]);
  await pass("2d");
  assert.deepEqual(await outcomes(), ["applied", "late", true]);
  assert.equal((await kit.deliver(invoices, { id: "new", time: kit.now(), json: {} })).outcome, "applied");
  await send({ id: "r", destination: "remind", delayMs: 90 * dayMs });
  await pass("90d");
  assert.equal(happened.at(-1), `${121 * 24}h remind r`);
  await kit.reset();
  assert.equal((await kit.deliver(invoices, dated)).outcome, "applied");
});

test("time passes in the schema of each tenant, and in the history", async (t) => {
  const kit = await createTestKit({
    url: await testUrl(),
    prepare: async (db) => {
      for (const schema of ["tenant_a", "tenant_b"]) await migrate(db, { schema });
    },
  });
  t.after(kit.close);
  const reminded: string[] = [];
  const billing = await kit.use(
    defineConsumer({
      name: "billing",
      pool: (url) => new pg.Pool({ connectionString: url }),
      logger: keepLog().logger,
      schema: ({ tenant }) => `tenant_${tenant}`,
      routes: {
        invoices: {
          history: "2d",
          handler: ({ id }, { outbox }) =>
            void outbox.send({ destination: "remind", json: {}, delayMs: Number(id) * dayMs }),
        },
        remind: { handler: ({ tenant }) => void reminded.push(tenant) },
      },
      destinations: { remind: { route: "remind" } },
    }),
  );
  const kept = async () => (await kit.pool.query("select from tenant_a.inbox_history")).rowCount;
  await kit.deliver(billing.route("invoices"), { tenant: "a", id: "3", json: {} });
  await kit.deliver(billing.route("invoices"), { tenant: "b", id: "1", json: {} });
  await kit.advance("36h", { relay: billing });
  assert.deepEqual([reminded, await kept()], [["b"], 1]);
  await kit.advance("36h", { relay: billing });
  assert.deepEqual([reminded, await kept()], [["b", "a"], 0]);
});

test("a webhook that the route does not keep comes again after a minute, and then after an hour", async (t) => {
  const kit = await newKit(t);
  let calls = 0;
  const app = () => new Response(null, { status: ++calls < 3 ? 500 : 204 });
  await kit.webhook(app, { scheme: "github", secret, id: "1", json: {} });
  const after = async (span: string) => (await kit.advance(span), calls);
  assert.deepEqual(
    [await after("1m"), await after("30m"), await after("30m"), await after("9d")],
    [2, 2, 3, 3],
  );
});

const nightly: MessageHandler = ({ time }, { outbox }) => {
  const notBefore = new Date(time!.getTime() + dayMs);
  outbox.send({ destination: "remind", id: notBefore.toISOString(), json: {}, notBefore });
};

test("a nightly job runs once a night with advance, and drain advises advance", async (t) => {
  const { kit, billing, send, pass, happened } = await billingWith(t, { remind: nightly });
  await send({ id: "first", destination: "remind", delayMs: dayMs });
  await pass("3d");
  assert.deepEqual(
    happened.map((text) => parseInt(text)),
    [24, 48, 72],
  );
  await assert.rejects(
    kit.drain({ relay: billing }),
    /each effect for "remind" leads to another.*kit\.advance/,
  );
});

test("drain goes through route destinations and failure routes to the end", async (t) => {
  const { kit, billing, send, happened } = await billingWith(t, {
    remind: ({ id }, { outbox }) =>
      void outbox.send({
        destination: id.length < 12 ? "remind" : "email",
        id: `${id}+`,
        json: {},
        delayMs: dayMs,
      }),
    deliver: () => refused("no such address"),
  });
  await send({ id: "r", destination: "remind", delayMs: dayMs });
  await kit.drain({ relay: billing });
  assert.deepEqual([happened.length, happened.at(-1), await kit.effects()], [13, "0h quarantined", []]);
});

test("drain uses up more than ten attempts on every way in, and of an effect", async (t) => {
  const calls = new Map<string, number>();
  const fail = ({ id }: { id: string }): never => {
    calls.set(id, (calls.get(id) ?? 0) + 1);
    throw new Error("no");
  };
  const { kit, billing, invoices, accept, send, states } = await billingWith(t, {
    handler: fail,
    deliver: fail,
    options: { retry: { maxAttempts: 15, maxOutageMs: 0 } },
  });
  await accept("stored");
  await kit.deliver(invoices, { id: "delivered", json: {} });
  await kit.webhook(billing.route("hook"), { scheme: "github", secret, id: "webhook", json: {} });
  await send({ id: "effect" });
  await kit.drain({ relay: billing });
  assert.deepEqual(await states(), Array(4).fill("quarantined"));
  assert.deepEqual([calls.get("stored"), calls.get("delivered"), calls.get("effect")], [15, 15, 20]);
});

test("drain counts the ten tries for each message and effect, and for each call", async (t) => {
  const calls = new Map<string, number>();
  let failures = 9;
  const fails = (id: string): boolean => calls.set(id, (calls.get(id) ?? 0) + 1).get(id)! <= failures;
  const { kit, billing, accept, send, states } = await billingWith(t, {
    handler: ({ id }) => (fails(id) ? retryIn(minuteMs) : sql`insert into note default values`),
    deliver: ({ id }) => (fails(id) ? again(outage, { fault: "destination" }) : undefined),
  });
  for (let id = 0; id < 12; id++) await Promise.all([accept(`message ${id}`), send({ id: `effect ${id}` })]);
  await kit.drain({ relay: billing });
  assert.deepEqual(await states(), []);
  failures = 15;
  await accept("stubborn");
  await assert.rejects(kit.drain(), /gave up.*10 tries/);
  assert.equal(calls.get("stubborn"), 10);
  await kit.drain();
  assert.deepEqual(await states(), []);
});

test("advance refuses a wrong span, and a consumer that is not the kit's", async (t) => {
  const { kit, declared } = await billingWith(t, {});
  for (const span of ["2 days", "", -1, Number.NaN, Infinity, new Date(), undefined])
    await assert.rejects(kit.advance(span as never), { code: "invalid-option", message: /such as "2d"/ });
  await assert.rejects(kit.advance("1d", { relay: declared }), /a consumer from kit.use/);
  assert.ok(kit.now().getTime() <= Date.now());
});

test("a reminder waits for a delivered message that keeps failing, as it would for a broker's", async (t) => {
  let isDown = true;
  const { kit, invoices, send, pass, happened } = await billingWith(t, {
    handler: () => (isDown ? Promise.reject(outage) : void happened.push("paid")),
  });
  await send({ destination: "remind", id: "due", key: "k", delayMs: hourMs });
  await kit.deliver(invoices, { id: "payment", key: "k", json: {} });
  await pass("2h");
  assert.deepEqual([...happened], []);
  isDown = false;
  await pass("5m");
  assert.deepEqual(happened, ["paid", "2h remind due"]);
});

for (const [max, count, span, expected, callMs] of [
  [20, 400, 5_000, 100, 0],
  [10, 100, 1_000, 10, 0],
  [10, 100, 1_000, 10, 700],
] as const)
  test(`a limit of ${max} a second sends ${expected} in ${span} ms, if a call takes ${callMs} ms`, async (t) => {
    let calls = 0;
    const { kit, send, pass } = await billingWith(t, {
      email: { rateLimit: { max } },
      deliver: () => (calls++, sleep(callMs, sent())),
    });
    await send(...Array.from({ length: count }, (_, id) => ({ id: `${id}` })));
    const before = kit.now().getTime();
    await pass(span);
    const extraMs = kit.now().getTime() - before - span;
    assert.equal(calls, expected);
    assert.ok(extraMs >= 0 && extraMs < 500, String(extraMs));
  });

test("the real time of a slow handler makes nothing due, and delays nothing that it requests", async (t) => {
  const { send, pass, happened } = await billingWith(t, {
    async remind({ id }, { outbox }) {
      await sleep(id === "r" ? 2_500 : 0);
      outbox.send({ destination: "remind", id: `${id}+`, json: {}, delayMs: hourMs });
    },
  });
  await send({ id: "r", destination: "remind" }, { id: "m", delayMs: 2_000 });
  await pass(0);
  assert.deepEqual(happened.splice(0), ["0h remind r"]);
  await pass("2h");
  assert.deepEqual(happened, ["0h email m", "1h remind r+", "2h remind r++"]);
});

for (const [retry, lifetimeMs] of [
  [{ delayMs: 50, maxDelayMs: 200, maxElapsedMs: 57_000 }, minuteMs],
  [{}, dayMs],
] as const)
  test(`an outage ends in quarantine at a deadline shortly before a lifetime of ${lifetimeMs} ms`, async (t) => {
    const { send, pass, states } = await billingWith(t, {
      email: { retry },
      deliver: () => again("no answer", { fault: "destination", ambiguous: true }),
    });
    await send({ id: "m", lifetimeMs });
    await pass("3d");
    assert.deepEqual(await states(), ["quarantined"]);
  });

test("an effect behind a rate limit expires at its turn", async (t) => {
  const { send, pass, happened } = await billingWith(t, { email: { rateLimit: { max: 1, perMs: hourMs } } });
  await send({ id: "first", key: "k" }, { id: "second", key: "k", lifetimeMs: minuteMs });
  await pass("30m");
  assert.deepEqual(happened, ["0h email first"]);
  await pass("1h");
  assert.match(happened[1]!, /expired/);
});

test("with a fake Date, advance moves the kit's time by exactly its span, and dueAt follows", async (t) => {
  const { kit, send, pass } = await billingWith(t, {});
  t.mock.timers.enable({ apis: ["Date"], now: new Date("2024-01-01") });
  const notBefore = new Date("2024-01-04");
  await send({ id: "now" }, { id: "m", notBefore });
  await pass("2d");
  assert.deepEqual(kit.now(), new Date("2024-01-03"));
  const [effect] = await kit.effects();
  assert.ok(Math.abs(effect!.dueAt!.getTime() - notBefore.getTime()) < 5_000, String(effect!.dueAt));
});

test("an effect whose backoff outlasts its lifetime is tried once, and expires", async (t) => {
  let calls = 0;
  const { send, pass, happened } = await billingWith(t, {
    deliver: () => (calls++, again(new Error("Later."), { fault: "effect", ambiguous: false })),
    email: { retry: { delayMs: dayMs, maxDelayMs: dayMs, idempotencyWindowMs: 0 } },
  });
  await send({ id: "m", lifetimeMs: 90 * minuteMs });
  await pass("3h");
  assert.deepEqual([calls, happened], [1, ["1h expired"]]);
});
