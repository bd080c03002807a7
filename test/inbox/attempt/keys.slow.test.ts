import assert from "node:assert/strict";
import { describe, test, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import {
  formats,
  idempotent,
  postgres,
  sql,
  versions,
  type MessageHandler,
  type Processed,
} from "../../../src/index.ts";
import { answerBeforeMs, createSqsLambda } from "../../../src/brokers/sqs/lambda.ts";
import { batch, type TestRoute } from "../../support/route.ts";
import { testPool } from "../../support/postgres.ts";
import { until } from "../../support/wait.ts";
import { runOf } from "../memory-run.ts";
import { gate, testInbox, type TestInbox, type TestInboxOptions } from "../support.ts";

const keyed = (id: string, key = "k") => ({
  producer: "shop",
  id,
  key,
  payload: JSON.stringify({ id, key }),
});
const identity = formats.json({ producer: "shop", idPath: "/id", keyPath: "/key" });
const outcomes = (all: readonly Processed[]): string[] => all.map(({ outcome }) => outcome);
const takesWebhooks = { format: identity, webhook: { verify: false } } as const;
const nothing = (): undefined => undefined;

/** An inbox on a pool of its own, which shares only the database with the others. */
async function otherProcess(
  t: TestContext,
  { schema, inboxWith }: TestInbox,
  options: TestInboxOptions = {},
) {
  const pool = await testPool(t, { schema });
  return inboxWith({ store: postgres(pool, { schema }), ...options });
}

/** Resolves when a transaction waits for the lock of a key. */
const someoneWaits = ({ pool, schema, inbox }: TestInbox): Promise<unknown> =>
  until(async () => {
    const { rowCount } = await pool.query(
      `select from pg_locks
        where locktype = 'advisory' and not granted and (classid::bigint << 32) | objid::bigint = hashtextextended($1, 0)`,
      [`${schema}\n${inbox.consumer}\n\nk`],
    );
    return rowCount;
  });

/** Starts a handler of the key `k` that runs until `release` is called. */
async function holdKey(inbox: TestRoute) {
  const [begun, released] = [gate(), gate()];
  const done = inbox.process(keyed("holder"), async (_, { tx }) => {
    await tx.query("insert into applied (message_id) values ('holder')");
    begun.open();
    await released.opened;
  });
  await begun.opened;
  return { release: () => (released.open(), done) };
}

type Path = (
  t: TestContext,
  inbox: TestRoute,
  handler: MessageHandler,
) => (id: string, key: string) => Promise<unknown>;

const paths: Readonly<Record<string, Path>> = {
  process: (_, inbox, handler) => (id, key) => inbox.process(keyed(id, key), handler),
  processBatch: (_, inbox, handler) => (id, key) => inbox.processBatch([keyed(id, key)], handler),
  run(t, inbox, handler) {
    const run = runOf(t, inbox, handler);
    return (id, key) => run.deliver([keyed(id, key)]);
  },
  work(t, inbox, handler) {
    const worker = inbox.work(handler);
    t.after(() => worker.stop());
    return (id, key) => inbox.accept(keyed(id, key));
  },
  http(_, inbox, handler) {
    const receiver = inbox.open(handler).receiver();
    return (id, key) =>
      receiver(new Request("http://shop.test/", { method: "POST", body: keyed(id, key).payload }));
  },
  lambda(_, inbox, handler) {
    const lambda = createSqsLambda(inbox.open(handler).engine, { identity, answerBeforeMs });
    const eventSourceARN = "arn:aws:sqs:eu-central-1:1:payments";
    return (id, key) =>
      lambda({
        Records: [
          {
            messageId: id,
            body: keyed(id, key).payload,
            eventSourceARN,
            attributes: {},
            messageAttributes: {},
          },
        ],
      });
  },
};

describe("handlers of one key never overlap", () => {
  const settings: Readonly<Record<string, TestInboxOptions>> = {
    "by default": {},
    "in shared transactions": { transactions: "shared" },
    "without order": { order: "skip" },
    "without ids": { protect: idempotent() },
  };
  for (const [name, options] of Object.entries(settings))
    test(`on all paths of two processes, ${name}`, async (t) => {
      const kit = await testInbox(t, { ...takesWebhooks, ...options });
      const { pool } = kit;
      const keys = ["1", "2", "3"];
      await pool.query("insert into account (id) values (1), (2), (3)");
      const count: MessageHandler = async ({ id, key }, { tx }) => {
        const { rows } = await tx.query<{ n: number }>(
          "select balance::int as n from account where id = $1",
          [key],
        );
        await sleep(2);
        await tx.query("update account set balance = $2 where id = $1", [key, rows[0]!.n + 1]);
        await tx.query("insert into applied (message_id) values ($1)", [id]);
      };
      const inboxes = [kit.inbox, await otherProcess(t, kit)];
      const senders = inboxes.flatMap((inbox) => Object.values(paths).map((path) => path(t, inbox, count)));
      await Promise.all(
        senders.flatMap((send, i) => [...keys, ...keys].map((key, j) => send(`${i}-${j}`, key))),
      );
      await until(async () => Object.keys(await kit.effects()).length === 72);
      const { rows } = await pool.query("select balance::int from account");
      assert.deepEqual(rows, Array(3).fill({ balance: 24 }));
    });
});

test("in one process, a message waits without a connection, in order, until the callbacks of the one before have ended", async (t) => {
  const { inbox, inboxWith } = await testInbox(t, {}, { max: 2 });
  const seen: string[] = [];
  const first = await holdKey(inbox);
  const handler: MessageHandler = ({ id }, { afterCommit }) => {
    seen.push(id);
    afterCommit(() => sleep(5).then(() => seen.push(`${id} committed`)));
  };
  const ids = ["a", "b", "c", "d"];
  const waiting = ids.map((id) => inbox.process(keyed(id), handler));
  assert.equal((await inbox.process(keyed("free", "other"), nothing)).outcome, "applied");
  assert.equal((await inboxWith({ consumer: "other" }).process(keyed("free"), nothing)).outcome, "applied");
  assert.equal((await inbox.process({ ...keyed("free"), tenant: "other" }, nothing)).outcome, "applied");
  assert.deepEqual(seen, []);
  await first.release();
  await Promise.all(waiting);
  assert.deepEqual(
    seen,
    ids.flatMap((id) => [id, `${id} committed`]),
  );
});

test("a message that fails passes its key on", async (t) => {
  const { inbox } = await testInbox(t);
  const failing = inbox.process(keyed("a"), () => Promise.reject(new Error("no")));
  assert.deepEqual(outcomes(await Promise.all([failing, inbox.process(keyed("b"), nothing)])), [
    "failed",
    "applied",
  ]);
});

for (const isolation of ["read committed", "repeatable read", "serializable"] as const)
  test(`at ${isolation}, a message that has waited for another process sees its changes`, async (t) => {
    const kit = await testInbox(t, { isolation });
    const other = await otherProcess(t, kit);
    const first = await holdKey(kit.inbox);
    const second = other.process(
      keyed("b"),
      async (_, { tx }) => (await tx.query("select from applied")).rowCount,
    );
    await someoneWaits(kit);
    await first.release();
    assert.deepEqual(await second, { outcome: "applied", settle: "ack", result: 1 });
  });

test("if the session's default is repeatable read, a message that has waited for another process sees its changes", async (t) => {
  const kit = await testInbox(t);
  const options = `-c search_path=${kit.schema} -c default_transaction_isolation=repeatable\\ read`;
  const other = kit.inboxWith({ store: postgres(await testPool(t, { options }), { schema: kit.schema }) });
  const begun = gate();
  const first = kit.inbox.process(keyed("a"), async () => {
    begun.open();
    await someoneWaits(kit);
    return sql`insert into account (id) values (1)`;
  });
  await begun.opened;
  const { result } = await other.process(
    keyed("b"),
    async (_, { tx }) => (await tx.query("select from account")).rowCount,
  );
  assert.equal((await first).outcome, "applied");
  assert.equal(result, 1);
});

for (const form of ["shared", "batch"] as const)
  test(`a call from a ${form} transaction sees the earlier messages of its key`, async (t) => {
    const options = { transactions: "shared", lanes: 1, limits: { slowStart: false } } as const;
    const { inbox, pool } = await testInbox(t, { ...options, retry: { maxAttempts: 1 } });
    const count: MessageHandler = () => sql`insert into account select 1, count(*) from applied`;
    const handler: MessageHandler = async ({ id }, { tx }) => {
      if (id === "deposit") return void (await tx.query("insert into applied values ('deposit')"));
      const { settle } = await inbox.process(keyed("credit", "b"), count);
      if (settle !== "ack") throw new Error("The call was not applied.");
    };
    const all = await inbox.processBatch(
      [keyed("deposit", "b"), keyed("transfer", "a")],
      form === "shared"
        ? handler
        : batch(async (messages, context) => {
            for (const message of messages) await handler(message, context);
          }),
    );
    assert.deepEqual(outcomes(all), ["applied", "applied"]);
    assert.deepEqual((await pool.query("select balance::int from account")).rows, [{ balance: 1 }]);
  });

test("with versions, a message waits for the key before it locks the entity", async (t) => {
  const kit = await testInbox(t, {
    protect: versions({ entity: ({ key }) => key, version: ({ id }) => id }),
  });
  const inboxes = [kit.inbox, await otherProcess(t, kit), await otherProcess(t, kit)];
  const slowly: MessageHandler = () => sleep(2);
  const all = await Promise.all(
    Array.from({ length: 90 }, (_, i) => inboxes[i % 3]!.process(keyed(String(i)), slowly)),
  );
  assert.deepEqual(
    all.filter(({ settle }) => settle !== "ack"),
    [],
  );
});

test("a caller gets busy after handlerTimeoutMs, and no attempt is used up", async (t) => {
  const kit = await testInbox(t);
  const impatient = { handlerTimeoutMs: 500, retry: { maxAttempts: 1 } };
  const inboxes = [kit.inboxWith(impatient), await otherProcess(t, kit, impatient)];
  const first = await holdKey(kit.inbox);
  for (const inbox of inboxes) {
    const { outcome, settle, error } = await inbox.process(keyed("b"), nothing);
    assert.deepEqual([outcome, settle], ["busy", "retry"]);
    assert.match(String(error), /with this key is still running/);
  }
  await first.release();
  assert.equal((await kit.inbox.process(keyed("b"), nothing)).outcome, "applied");
  assert.deepEqual(await kit.quarantined(), []);
});

for (const order of ["park-key", "skip"] as const)
  test(`with order ${order}, a run keeps the messages of a key that is held elsewhere, and its lane goes on`, async (t) => {
    const kit = await testInbox(t, { order });
    const seen: string[] = [];
    const run = runOf(t, await otherProcess(t, kit, { lanes: 1 }), ({ id }) => void seen.push(id));
    const first = await holdKey(kit.inbox);
    const held = run.deliver([keyed("a"), keyed("b")]);
    assert.deepEqual(await run.deliver([keyed("free", "other")]), ["ack"]);
    await first.release();
    assert.deepEqual(await held, ["ack", "ack"]);
    assert.deepEqual(seen, ["free", "a", "b"]);
  });

describe("a handler that calls the inbox with its own key", () => {
  test("does not wait for itself, on any path or at any depth", async (t) => {
    const kit = await testInbox(t, takesWebhooks);
    const { inbox } = kit;
    const other = await otherProcess(t, kit);
    const seen: Processed[] = [];
    const calling: MessageHandler = async ({ id }, { afterCommit }) => {
      seen.push(await inbox.process(keyed(`${id} one`), nothing));
      seen.push(await other.process(keyed(`${id} on another pool`), nothing));
      seen.push(...(await inbox.processBatch([keyed(`${id} two`), keyed(`${id} three`, "other")], nothing)));
      const withoutKey = { producer: "shop", id: `${id} four`, payload: "" };
      await inbox.processBatch([withoutKey], () =>
        inbox.process(
          keyed(`${id} five`),
          async () => void seen.push(await inbox.process(keyed(`${id} six`), nothing)),
        ),
      );
      afterCommit(async () => seen.push(await inbox.process(keyed(`${id} later`), nothing)));
    };
    for (const name of ["process", "processBatch", "run", "http"])
      await paths[name]!(t, inbox, calling)(name, "k");
    assert.deepEqual(outcomes(seen), Array(24).fill("applied"));
  });

  /** Notes when each handler begins and ends. */
  const noting =
    (seen: string[], meanwhile: () => unknown = () => sleep(10)): MessageHandler =>
    async ({ id }) => {
      seen.push(id);
      await meanwhile();
      seen.push(id);
    };

  test("gets the calls that it awaits handled one after another, before the next message of the key", async (t) => {
    const { inbox } = await testInbox(t);
    const seen: string[] = [];
    const slow = noting(seen);
    const outer = inbox.process(keyed("outer"), async () => {
      await Promise.all([inbox.process(keyed("a"), slow), inbox.process(keyed("b"), slow).catch(nothing)]);
    });
    await Promise.all([outer, inbox.process(keyed("next"), slow)]);
    assert.deepEqual(seen, ["a", "a", "b", "b", "next", "next"]);
  });

  test("has ended before a call begins that it does not await", async (t) => {
    const { inbox } = await testInbox(t);
    const seen: string[] = [];
    const calls: Promise<unknown>[] = [];
    const calling = async (): Promise<void> => {
      calls.push(inbox.process(keyed("a"), noting(seen)));
      calls.push(inbox.processBatch([keyed("a too")], noting(seen)).catch(nothing));
      await inbox.process(keyed("awaited"), noting(seen));
    };
    await inbox.process(keyed("outer"), noting(seen, calling));
    await Promise.all(calls);
    assert.deepEqual(seen, ["outer", "awaited", "awaited", "outer", "a", "a", "a too", "a too"]);
  });

  const around: TestInboxOptions["around"] = async (_, next) => await next();
  for (const options of [{}, { around }])
    test(`is told apart from a helper that awaits the call${"around" in options ? ", inside around" : ""}`, async (t) => {
      const limits = { unseenAwaitMs: 600_000 };
      const { inbox } = await testInbox(t, { ...options, limits, handlerTimeoutMs: 600_000 });
      const seen: string[] = [];
      const helper = async (id: string): Promise<unknown> => await inbox.process(keyed(id), noting(seen));
      const calls: Promise<unknown>[] = [];
      const calling = async (): Promise<void> => {
        calls.push(helper("helper"), inbox.process(keyed("then"), noting(seen)).then(nothing));
        calls.push(inbox.process(keyed("between", "other"), () => helper("last")).then(nothing));
        await helper("awaited");
      };
      await inbox.process(keyed("outer"), noting(seen, calling));
      await Promise.all(calls);
      assert.deepEqual(seen.slice(0, 4), ["outer", "awaited", "awaited", "outer"]);
      assert.equal(seen.length, 10);
    });

  test("may reuse the object of a call that it does not await", async (t) => {
    const { inbox } = await testInbox(t);
    const calls: Promise<Processed>[] = [];
    await inbox.process(keyed("outer"), () => {
      const reused = keyed("a");
      for (const id of ["a", "b", "c"]) calls.push(inbox.process(Object.assign(reused, { id }), nothing));
    });
    assert.deepEqual(outcomes(await Promise.all(calls)), ["applied", "applied", "applied"]);
  });

  test("may end during a call that it seemed to await, which then runs again with the key", async (t) => {
    const { inbox, pool, logged } = await testInbox(t, { limits: { unseenAwaitMs: 10 } });
    await pool.query("insert into account (id) values (1)");
    const [read, committed] = [gate(), gate()];
    const add =
      (amount: number, meanwhile: () => Promise<unknown>): MessageHandler =>
      async (_, { tx }) => {
        const { rows } = await tx.query<{ n: number }>("select balance::int as n from account");
        await meanwhile();
        await tx.query("update account set balance = $1", [rows[0]!.n + amount]);
      };
    let inner: Promise<string> | undefined;
    const late = add(100, () => (read.open(), committed.opened));
    const early = add(10, () => {
      inner = inbox.process(keyed("inner"), late).then(({ outcome }) => outcome);
      return read.opened;
    });
    await inbox.process(keyed("outer"), early);
    committed.open();
    assert.equal(await inner, "applied");
    assert.deepEqual((await pool.query("select balance::int from account")).rows, [{ balance: 110 }]);
    assert.equal(logged.filter((line) => line.includes("cannot see it awaiting")).length, 1);
  });

  test("gets busy for its own message", async (t) => {
    const { inbox } = await testInbox(t);
    const { result } = await inbox.process(
      keyed("a"),
      async () => (await inbox.process(keyed("a"), nothing)).outcome,
    );
    assert.equal(result, "busy");
  });
});

for (const transactions of ["own", "shared"] as const)
  test(`in ${transactions} transactions, a callback's call runs after the other callbacks of its key`, async (t) => {
    const { inbox } = await testInbox(t, { transactions, lanes: 1, limits: { slowStart: false } });
    const cache = new Map<string | undefined, number>();
    const add: MessageHandler = ({ id, key }, { afterCommit }) => {
      const balance = (cache.get(key) ?? 0) + 1;
      if (id === "to itself") afterCommit(() => inbox.process(keyed("bonus", key), add));
      afterCommit(async () => {
        if (/^[0-2]$/.test(id)) await inbox.process(keyed(`from ${id}`, String(Number(id) + 1)), add);
        cache.set(key, balance);
      });
    };
    await inbox.processBatch(
      [keyed("0", "0"), keyed("1", "1"), keyed("2", "2"), keyed("to itself", "3")],
      add,
    );
    assert.deepEqual(Object.fromEntries(cache), { 0: 1, 1: 2, 2: 2, 3: 3 });
  });

describe("two handlers that call the inbox with each other's key", { concurrency: true }, () => {
  for (const [where, from] of [
    ["one process", "handler"],
    ["two processes", "handler"],
    ["one process", "callback"],
  ] as const)
    test(`are applied with their calls, from a ${from} in ${where}`, async (t) => {
      const options = { retry: { maxAttempts: 1 } };
      const kit = await testInbox(t, options);
      const other = where === "one process" ? kit.inbox : await otherProcess(t, kit, options);
      const begun = { x: gate(), y: gate() };
      const apply: MessageHandler = ({ id }) => sql`insert into applied (message_id) values (${id})`;
      const cross = (inbox: TestRoute, own: "x" | "y", wanted: "x" | "y") =>
        inbox.process(keyed(own, own), async (message, context) => {
          const call = async (): Promise<void> => {
            begun[own].open();
            await begun[wanted].opened;
            const { settle } = await inbox.process(keyed(`from ${own}`, wanted), apply);
            if (settle !== "ack") throw new Error("The call was not applied.");
          };
          if (from === "handler") await call();
          else context.afterCommit(call);
          return apply(message, context);
        });
      const all = await Promise.all([cross(kit.inbox, "x", "y"), cross(other, "y", "x")]);
      assert.deepEqual(outcomes(all), ["applied", "applied"]);
      assert.deepEqual(await kit.effects(), { x: 1, y: 1, "from x": 1, "from y": 1 });
      const warnings = kit.logged.filter((line) => line.includes("waiting for each other's key"));
      assert.equal(warnings.length, from === "callback" ? 1 : 0);
    });
});

test("two handlers that repeat their call with each other's key until it is acknowledged are both applied", async (t) => {
  const { inbox, effects } = await testInbox(t, { retry: { maxAttempts: 1 } });
  const begun = { x: gate(), y: gate() };
  const apply: MessageHandler = ({ id }) => sql`insert into applied (message_id) values (${id})`;
  const cross = (own: "x" | "y", wanted: "x" | "y") =>
    inbox.process(keyed(own, own), async (message, context) => {
      begun[own].open();
      await begun[wanted].opened;
      while ((await inbox.process(keyed(`from ${own}`, wanted), apply)).settle !== "ack") await sleep(10);
      return apply(message, context);
    });
  assert.deepEqual(outcomes(await Promise.all([cross("x", "y"), cross("y", "x")])), ["applied", "applied"]);
  assert.deepEqual(await effects(), { x: 1, y: 1, "from x": 1, "from y": 1 });
});

test("the callback of a call keeps waiting for its key when the outer handler gives way", async (t) => {
  const { inbox } = await testInbox(t);
  const [held, gaveWay] = [gate(), gate()];
  const holder = inbox.process(keyed("slow", "fees"), () => (held.open(), gaveWay.opened));
  await held.opened;
  const fees: Promise<Processed>[] = [];
  const credit: MessageHandler = (_, { afterCommit }) =>
    afterCommit(() => fees[fees.push(inbox.process(keyed("fee", "fees"), nothing)) - 1]);
  const transfer = inbox.process(keyed("transfer", "payer"), async (_, { signal }) => {
    signal.addEventListener("abort", () => gaveWay.open());
    await inbox.process(keyed("credit", "payee"), credit);
  });
  assert.deepEqual(outcomes(await Promise.all([transfer, holder])), ["applied", "applied"]);
  assert.deepEqual(outcomes(await Promise.all(fees)), ["applied"]);
});

for (const other of ["a", "z"])
  describe(`a call with the other key ${other}`, { concurrency: true }, () => {
    test("leaves a callback its own key, however long it waits", async (t) => {
      const { inbox } = await testInbox(t);
      const seen: string[] = [];
      const [held, called] = [gate(), gate()];
      const holder = inbox.process(keyed("slow", other), async () => {
        held.open();
        await called.opened;
        await sleep(700);
      });
      await held.opened;
      const first = inbox.process(keyed("first"), (_, { afterCommit }) =>
        afterCommit(async () => {
          called.open();
          seen.push((await inbox.process(keyed("fee", other), nothing)).outcome);
        }),
      );
      await called.opened;
      await Promise.all([holder, first, inbox.process(keyed("second"), () => void seen.push("second"))]);
      assert.deepEqual(seen, ["applied", "second"]);
    });

    test("makes its handler give way if the key's holder waits for that handler's row", async (t) => {
      const { inbox, pool } = await testInbox(t, { retry: { maxAttempts: 1 } });
      await pool.query("insert into account (id) values (1)");
      const [locked, held] = [gate(), gate()];
      const order = inbox.process(keyed("order"), async (_, { tx }) => {
        await tx.query("update account set balance = balance - 1");
        locked.open();
        await held.opened;
        const { settle } = await inbox.process(keyed("note", other), nothing);
        if (settle !== "ack") throw new Error("The call was not applied.");
      });
      await locked.opened;
      const restock = inbox.process(keyed("restock", other), () => {
        held.open();
        return sql`update account set balance = balance + 10`;
      });
      assert.deepEqual(outcomes(await Promise.all([order, restock])), ["applied", "applied"]);
      assert.deepEqual((await pool.query("select balance::int from account")).rows, [{ balance: 9 }]);
    });
  });

for (const [max, mostKeys] of [
  [2, 192],
  [5, 480],
  [90, 960],
] as const)
  test(`shared transactions take no more locks than their connections may count on: a pool of ${max}`, async (t) => {
    const { inbox } = await testInbox(
      t,
      { lanes: 1, maxBatch: 1_000, limits: { slowStart: false } },
      { max },
    );
    const locks: number[] = [];
    const handler = batch(async (messages, { tx }) => {
      const { rowCount } = await tx.query(
        "select from pg_locks where locktype = 'advisory' and pid = pg_backend_pid()",
      );
      assert.equal(rowCount, messages.length);
      locks.push(messages.length);
      return sql`select`;
    });
    const messages = Array.from({ length: 1_000 }, (_, i) => keyed(`m${i}`, `k${i}`));
    assert.deepEqual(new Set(outcomes(await inbox.processBatch(messages, handler))), new Set(["applied"]));
    assert.equal(Math.max(...locks), mostKeys);
  });
