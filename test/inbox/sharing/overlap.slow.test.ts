import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { test } from "node:test";
import * as fc from "fast-check";
import postgresJs from "postgres";
import { PermanentError, postgres, type MessageHandler } from "../../../src/index.ts";
import { onTestEnd, type Scope } from "../../support/cleanup.ts";
import { listen, message, testInbox, type TestInbox } from "../support.ts";

const sharing = { lanes: 1, transactions: "shared", maxTransactionMs: 60_000 } as const;
const modulus = 1_000_003;

/** One statement on a cell that messages of all keys share. What a write stores depends on what was there, and on the last read. */
interface Step {
  readonly kind: "read" | "write";
  readonly cell: number;
  /** What the handler waits for before the statement. `nothing`: it is sent together with the one before. */
  readonly after: "nothing" | "answer" | "event loop";
}

interface Program {
  readonly key: number;
  readonly steps: readonly Step[];
}

const program: fc.Arbitrary<Program> = fc.record({
  key: fc.nat(8),
  steps: fc.oneof(
    { weight: 3, arbitrary: fc.array(stepAfter("nothing"), { minLength: 0, maxLength: 1 }) },
    {
      weight: 1,
      arbitrary: fc.array(fc.oneof(stepAfter("nothing"), stepAfter("answer"), stepAfter("event loop")), {
        maxLength: 4,
      }),
    },
  ),
});

function stepAfter(after: Step["after"]): fc.Arbitrary<Step> {
  return fc.record({ kind: fc.constantFrom("read", "write"), cell: fc.nat(2), after: fc.constant(after) });
}

const written = (old: number, seen: number, at: number): number => (old * 31 + seen * 7 + at + 1) % modulus;

/** Runs 40 messages that each send one statement at once. After them, handlers of different keys may overlap. */
async function teach(
  { inbox }: Pick<TestInbox, "inbox">,
  handler: MessageHandler,
  round: string,
): Promise<void> {
  const simple = Array.from({ length: 40 }, (_, i) => message(`teach-${round}-${i}`, { key: `t${i}` }));
  await inbox.processBatch(simple, handler);
}

test(
  "any mix of handlers with 0 to 4 statements on shared rows ends like a run of one after another",
  { timeout: 240_000 },
  async (t) => {
    const { inbox, pool } = await testInbox(t, sharing);
    await pool.query("create table cell (id int primary key, value int not null)");
    let round = 0;
    let together = 0;
    await fc.assert(
      fc.property(fc.array(program, { minLength: 2, maxLength: 40 }), async (programs) => {
        round++;
        await pool.query("truncate cell");
        await pool.query("insert into cell select n, n from generate_series(0, 2) n");
        /** The messages in the order in which their last runs began. */
        const order = new Set<number>();
        let running = 0;
        const handler: MessageHandler = async ({ id, key }, { tx }) => {
          if (id.startsWith("teach")) return void (await tx.query("select 1"));
          const at = Number(id.split("-")[1]);
          order.delete(at);
          order.add(at);
          together = Math.max(together, ++running);
          let seen = 0;
          let answers: Promise<unknown>[] = [];
          assert.equal(key, `k${programs[at]!.key}`);
          try {
            for (const { kind, cell, after } of programs[at]!.steps) {
              if (after !== "nothing") await Promise.all(answers.splice(0));
              if (after === "event loop") await sleep(0);
              const known = seen;
              answers.push(
                kind === "read"
                  ? tx
                      .query<{ value: number }>("select value from cell where id = $1", [cell])
                      .then(({ rows }) => void (seen = rows[0]!.value))
                  : tx.query(
                      `update cell set value = (value::bigint * 31 + $2::int * 7 + $3::int + 1) % ${modulus} where id = $1`,
                      [cell, known, at],
                    ),
              );
            }
            await Promise.all(answers);
          } finally {
            await Promise.allSettled(answers);
            answers = [];
            running--;
          }
        };
        await teach({ inbox }, handler, String(round));
        order.clear();
        const processed = await inbox.processBatch(
          programs.map(({ key }, at) => message(`r${round}-${at}`, { key: `k${key}` })),
          handler,
        );
        assert.deepEqual(new Set(processed.map(({ outcome }) => outcome)), new Set(["applied"]));

        const cells = [0, 1, 2];
        for (const at of order) {
          let seen = 0;
          // Statements that are sent together use what was read before them.
          let reads: number[] = [];
          for (const { kind, cell, after } of programs[at]!.steps) {
            if (after !== "nothing") for (const value of reads.splice(0)) seen = value;
            if (kind === "read") reads.push(cells[cell]!);
            else cells[cell] = written(cells[cell]!, seen, at);
          }
          reads = [];
        }
        const { rows } = await pool.query<{ value: number }>("select value from cell order by id");
        assert.deepEqual(
          rows.map(({ value }) => value),
          cells,
        );
        for (let key = 0; key <= 8; key++) {
          const ran = [...order].filter((at) => programs[at]!.key === key);
          assert.deepEqual(
            ran,
            ran.toSorted((a, b) => a - b),
            "the order of a key",
          );
        }
      }),
      { numRuns: 60 },
    );
    assert.ok(together > 4, `at most ${together} handlers ran at the same time`);
  },
);

/** Runs 200 messages of 50 keys after the lesson, and returns how many handlers ran at the same time at most. */
async function mostTogether(
  t: Scope,
  handle: (...given: Parameters<MessageHandler>) => Promise<unknown>,
): Promise<{ readonly most: number; readonly keys: number }> {
  const { inbox } = await testInbox(t, sharing);
  let most = 0;
  let mostOfKey = 0;
  const running: (string | undefined)[] = [];
  const handler: MessageHandler = async (received, context) => {
    running.push(received.key);
    most = Math.max(most, running.length);
    mostOfKey = Math.max(mostOfKey, running.filter((key) => key === received.key).length);
    try {
      await handle(received, context);
    } finally {
      running.splice(running.indexOf(received.key), 1);
    }
  };
  for (const part of [0, 1])
    await inbox.processBatch(
      Array.from({ length: 200 }, (_, i) => message(`m${part}-${i}`, { key: `k${i % 50}` })),
      handler,
    );
  assert.equal(mostOfKey, 1);
  return { most, keys: 50 };
}

test("handlers of different keys that send their statements at once run at the same time", async (t) => {
  const { most, keys } = await mostTogether(t, (_, { tx }) => tx.query("select 1"));
  assert.ok(most > 20 && most <= keys, String(most));
});

test("a handler that waits for something else, before or after its statement, runs alone in its lane", async (t) => {
  const before = await mostTogether(t, async (_, { tx }) => {
    await sleep(0);
    await tx.query("select 1");
  });
  const after = await mostTogether(t, async (_, { tx }) => {
    await tx.query("select 1");
    await sleep(0);
  });
  const second = await mostTogether(t, async (_, { tx }) => {
    await tx.query("select 1");
    await tx.query("select 2");
  });
  assert.deepEqual([before.most, after.most, second.most], [1, 1, 1]);
});

test("of handlers that run at the same time only the one at fault uses up an attempt", async (t) => {
  const test = await testInbox(t, { ...sharing, retry: { maxAttempts: 1 } });
  const { inbox, pool, effects } = test;
  await pool.query("alter table applied add constraint no_poison check (message_id not like 'bad-%')");
  const handler: MessageHandler = async ({ id }, { tx }) => {
    try {
      await tx.query("insert into applied (message_id) values ($1)", [id]);
    } catch (error) {
      // Slower than its neighbours, whose statements failed because of this one.
      if (id.startsWith("bad")) await Promise.resolve().then(() => undefined);
      throw id === "bad-9" ? new PermanentError("Refused.", { cause: error }) : error;
    }
    if (id === "thrown") throw new PermanentError("This one is not wanted.");
  };
  await teach(test, handler, "a");
  const rolledBack = listen(t, "rolled-back", "accounting");
  const ids = Array.from({ length: 30 }, (_, i) =>
    i === 9 || i === 17 ? `bad-${i}` : i === 20 ? "thrown" : `m${i}`,
  );
  const processed = await inbox.processBatch(
    ids.map((id) => message(id, { key: id })),
    handler,
  );
  assert.deepEqual(
    processed.map(({ outcome }) => outcome),
    ids.map((id) => (id.startsWith("m") ? "applied" : "rejected")),
  );
  assert.ok(rolledBack.length > 0 && rolledBack.length <= 6, `${rolledBack.length} roll-backs`);
  assert.equal(Object.keys(await effects()).filter((id) => id.startsWith("m")).length, 27);
  const { rows } = await pool.query(
    "select message_id, count(*)::int as n from attempt group by 1 order by 1",
  );
  assert.deepEqual(
    rows,
    ["bad-17", "bad-9", "thrown"].map((id) => ({ message_id: id, n: 1 })),
  );
});

test("each message gets its own result if a handler beside it recovers from an error", async (t) => {
  const test = await testInbox(t, sharing);
  await test.pool.query("create unique index on applied (message_id)");
  await test.pool.query("insert into applied values ('m9')");
  const handler: MessageHandler = async ({ id }, { tx }) => {
    // Only the last one of those that run at the same time can recover beside them.
    if (!id.startsWith("teach") && id !== "m9") return id;
    const insert = [tx.query("savepoint s"), tx.query("insert into applied (message_id) values ($1)", [id])];
    await Promise.all(insert).catch(() => tx.query("rollback to savepoint s"));
    return id;
  };
  await teach(test, handler, "a");
  const ids = Array.from({ length: 20 }, (_, i) => `m${i}`);
  const processed = await test.inbox.processBatch(
    ids.map((id, i) => message(id, { key: `k${i % 10}` })),
    handler,
  );
  assert.deepEqual(
    processed.map((one) => one.outcome === "applied" && one.result),
    ids,
  );
});

test("a value that the postgres client cannot convert fails its message alone", async (t) => {
  const test = await testInbox(t, sharing);
  const client = postgresJs(test.url, { max: 4, connection: { search_path: test.schema } });
  onTestEnd(t, () => client.end({ timeout: 1 }));
  const inbox = test.inboxWith({ store: postgres(client, { schema: test.schema }) });
  const handler: MessageHandler = ({ id }, { tx }) =>
    tx.query("insert into applied values ($1, $2::timestamptz)", [id, id === "bad" ? "no date" : new Date()]);
  await teach({ inbox }, handler, "a");
  const rolledBack = listen(t, "rolled-back", "accounting");
  const ids = Array.from({ length: 50 }, (_, i) => (i === 30 ? "bad" : `m${i}`));
  const processed = await inbox.processBatch(
    ids.map((id) => message(id, { key: id })),
    handler,
  );
  assert.deepEqual(
    processed.map(({ outcome, attempts }) => [outcome, attempts]),
    ids.map((id) => (id === "bad" ? ["failed", 1] : ["applied", undefined])),
  );
  assert.ok(rolledBack.length <= 4, `${rolledBack.length} roll-backs`);
});

test("effects keep the order of their messages when handlers run at the same time", async (t) => {
  const test = await testInbox(t, sharing);
  const running = new Set<string>();
  let together = 0;
  const handler: MessageHandler = async ({ id }, { tx, outbox }) => {
    running.add(id);
    together = Math.max(together, running.size);
    await tx.query("select 1");
    // The later a message, the sooner it asks for its effect.
    for (let i = 0; i < 30 - Number(id.slice(1)); i++) await Promise.resolve();
    outbox.send({ destination: "there", id, key: "all", payload: "" });
    running.delete(id);
  };
  await teach(test, handler, "a");
  const ids = Array.from({ length: 30 }, (_, i) => `m${i}`);
  await test.inbox.processBatch(
    ids.map((id) => message(id, { key: id })),
    handler,
  );
  assert.ok(together > 20, String(together));
  const { rows } = await test.pool.query<{ message_id: string }>(
    "select message_id from waiting where queue = '>there' and message_id like 'm%' order by position",
  );
  assert.deepEqual(
    rows.map((row) => row.message_id),
    ids,
  );
});
