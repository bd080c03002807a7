import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { format } from "node:util";
import { runInNewContext } from "node:vm";
import {
  detached,
  byType,
  PermanentError,
  quarantine,
  retryIn,
  sql,
  statement,
  type BuiltStatement,
  type InboxError,
  type MessageHandler,
} from "../../../src/index.ts";
import { batch } from "../../support/route.ts";
import { inTransaction } from "../../outbox/support.ts";
import { testPool } from "../../support/postgres.ts";
import { gate, message, testInbox } from "../support.ts";

const here = /dropped-work\.test\.ts:\d+:\d+/;
const book = (id: string): BuiltStatement => sql`insert into applied (message_id) values (${id})`;
const codeOf = (error: unknown): string | undefined => (error as InboxError | undefined)?.code;

const mistakes: Readonly<Record<string, MessageHandler>> = {
  "an awaited statement": async ({ id }, { outbox }) => {
    // eslint-disable-next-line @typescript-eslint/await-thenable -- the mistake under test
    await sql`insert into applied (message_id) values (${id})`.expecting(1);
    outbox.send({ destination: "receipts", json: {} });
  },
  "a forgotten return": ({ id }) => void statement("insert into applied (message_id) values ($1)", [id]),
  "a forgotten return after a query": async ({ id }, { tx }) => {
    await tx.query(book(id));
    void sql`delete from applied`;
  },
  "one of two statements": ({ id }) => [sql`select 1`, book(id)][1],
  "an expectation that is added too late": async ({ id }, { tx }) => {
    const booking = sql`insert into applied (message_id) values (${id}) on conflict do nothing`;
    await tx.query(booking);
    booking.expecting(1);
  },
  "a statement whose text is only logged": async ({ id }, { tx }) => {
    await tx.query("select 1");
    format("%s", sql`insert into applied (message_id) values (${id})`.text);
  },
  "a statement that is only logged as JSON": () => void JSON.stringify({ query: sql`delete from applied` }),
  "a statement that is only printed": ({ id }) =>
    void format(sql`delete from applied where message_id = ${id}`),
  "a statement with a fragment": () => void sql`select ${sql`1`}`,
  quarantine: async ({ id }) => {
    await setImmediate();
    quarantine("closed");
    return book(id);
  },
  retryIn: ({ id }) => {
    retryIn(1_000);
    return book(id);
  },
  byType: byType({ paid: () => void sql`select 2` }, { others: "ignore" }),
};

test("a route fails a handler that drops its work, names the place, and commits nothing", async (t) => {
  const { inbox, effects, pool } = await testInbox(t);
  for (const [name, handler] of Object.entries(mistakes)) {
    const { settle, error } = await inbox.process(message(name, { type: "paid" }), handler);
    assert.deepEqual([settle, codeOf(error)], ["retry", "dropped-work"], name);
    assert.match(error!.message, here, name);
    assert.match(error!.message, /Write:? (await tx\.query|return)/);
    const { answer } = await inbox.dryRun(message(name, { type: "paid" }), handler);
    assert.equal(answer.kind === "failed" && answer.code, "dropped-work", name);
  }
  assert.deepEqual(await effects(), {});
  assert.equal((await pool.query("select from effect")).rowCount, 0);
});

test("only the message that drops its work fails, however messages share transactions", async (t) => {
  const { inboxWith, effects } = await testInbox(t);
  const plain: MessageHandler = ({ id }) => (id.endsWith("bad") ? void book(id) : book(id));
  const waiting: MessageHandler = async ({ id }, { tx }) => {
    await tx.query("select 1");
    return id.endsWith("bad") ? void book(id) : book(id);
  };
  const many = batch((messages) =>
    messages.map(({ id }) => book(id)).filter((_, i) => !messages[i]!.id.endsWith("bad")),
  );
  const expected: Record<string, number> = {};
  for (const transactions of ["auto", "shared"] as const)
    for (const [name, handler] of Object.entries({ plain, waiting, many })) {
      const ids = [1, 2, 3, "bad", 4, 5].map((n) => `${transactions} ${name} ${n}`);
      const results = await inboxWith({ transactions, lanes: 1 }).processBatch(
        ids.map((id) => message(id)),
        handler,
      );
      assert.deepEqual(
        results.map(({ error }) => codeOf(error)),
        ids.map((id) => (id.endsWith("bad") ? "dropped-work" : undefined)),
      );
      for (const id of ids) if (!id.endsWith("bad")) expected[id] = 1;
    }
  assert.deepEqual(await effects(), expected);
});

test("a statement that is dropped deep in a shared transaction is found, and a fragment is not taken for one", async (t) => {
  const { inboxWith, effects, pool } = await testInbox(t, { transactions: "auto", lanes: 1 });
  const odd: Readonly<Record<string, (id: string) => unknown>> = {
    dropped: (id) => void book(id),
    fragment: (id) => statement(book(id).text, [id]),
  };
  let applied = 0;
  for (const [name, handle] of Object.entries(odd)) {
    const messages = Array.from({ length: 300 }, (_, n) => message(`${applied} ${n}`));
    const results = await inboxWith({}).processBatch(messages, ({ id }) =>
      id.endsWith(" 250") ? handle(id) : book(id).expecting(1),
    );
    assert.deepEqual(
      results.flatMap(({ error }) => codeOf(error) ?? []),
      name === "dropped" ? ["dropped-work"] : [],
    );
    applied += name === "dropped" ? 299 : 300;
  }
  assert.deepEqual(Object.values(await effects()), Array<number>(applied).fill(1));
  const { rowCount } = await pool.query("select distinct xmin::text from applied");
  assert.ok(rowCount! < applied / 2, "The messages have shared transactions.");
});

test("processInTransaction rejects for dropped work, and runs returned statements", async (t) => {
  const { inbox, pool, effects } = await testInbox(t);
  const run = (work: () => unknown) =>
    inTransaction(pool, (client) => inbox.processInTransaction(client, message("m"), work));
  await assert.rejects(
    run(() => setImmediate().then(() => void book("dropped"))),
    { code: "dropped-work", message: here },
  );
  assert.equal((await run(() => book("m"))).outcome, "applied");
  assert.deepEqual(await effects(), { m: 1 });
});

test("correct handlers are not failed", async (t) => {
  const { inbox, schema, effects, logged } = await testInbox(t);
  const pool = await testPool(t, { schema });
  const atModuleLevel = [sql`select 1`, retryIn(5), quarantine("never")] as const;
  let cache: readonly BuiltStatement[] | undefined;
  const correct: Readonly<Record<string, MessageHandler>> = {
    "built before": ({ id }) => [atModuleLevel[0], book(id)],
    "kept for later": ({ id }) => [(cache ??= [sql`select 1`, sql`select 2`])[0]!, book(id)],
    "copied with a name": async ({ id }, { tx }) => void (await tx.query({ ...book(id), name: "book" })),
    "run on another pool": async ({ id }) => {
      const { text, values } = book(id);
      await detached(() => pool.query(text, [...values]));
    },
    "joined from fragments": ({ id }) => statement(`${book(id).text} ${sql`returning 1`.text}`, [id]),
    nested: ({ id }) => [sql`select ${sql`upper(${"a value"})`}::text`, book(id)],
    "logged and run": async ({ id }, { tx }) => {
      const booking = book(id);
      assert.deepEqual(JSON.parse(JSON.stringify(booking)), { text, values: [id] });
      assert.match(format(booking), /insert into applied.*logged and run/s);
      await tx.query(booking.text, [id]);
    },
    "built in afterCommit": ({ id }, { afterCommit }) => {
      afterCommit(() => sql`select 1`);
      return book(id);
    },
    "an inner message": async ({ id }) => {
      await inbox.process(
        message("inner"),
        (_, { outbox }) => void outbox.send({ destination: "a", json: 1 }),
      );
      await inbox.process(message("put off"), () => setImmediate().then(() => (book("unused"), retryIn(1))));
      return book(id);
    },
  };
  for (const [name, handler] of Object.entries(correct)) {
    const { outcome, error } = await inbox.process(message(name), handler);
    assert.deepEqual([outcome, error], ["applied", undefined], name);
  }
  assert.deepEqual(await effects(), Object.fromEntries(Object.keys(correct).map((name) => [name, 1])));
  assert.deepEqual(
    logged.filter((line) => line.includes("built")),
    [],
  );
  const doubts = logged.filter((line) => line.includes("did not run it in the message's transaction"));
  assert.equal(doubts.length, 1, "Only the statement that ran on the pool may have been logged.");
  assert.match(doubts[0]!, here);
});

test("a handler is not blamed for what others build while it waits", async (t) => {
  const { inbox, effects } = await testInbox(t);
  const [began, built, ended] = [gate(), gate(), gate()];
  let calls = 0;
  const first = inbox.process(message("first"), async ({ id }) => {
    calls++;
    began.open();
    await built.opened;
    return book(id);
  });
  await began.opened;
  book("outside any handler");
  const second = inbox.process(message("second"), async ({ id }) => {
    await setImmediate();
    const booking = book(id);
    built.open();
    await ended.opened;
    return booking;
  });
  await first;
  ended.open();
  await second;
  assert.deepEqual([calls, await effects()], [1, { first: 1, second: 1 }]);
});

test("a delay that has passed means now", () => {
  assert.equal(retryIn(-3_600_000).afterMs, 0);
});

const text = "insert into applied (message_id) values ($1)";

const unrun: Readonly<Record<string, MessageHandler>> = {
  "a query object": ({ id }) => ({ text, values: [id] }),
  "a list of them": ({ id }) => [{ text: `-- book\n${text}`, values: [id] }],
  "a compiled query": ({ id }) => ({ sql: text, parameters: [id] }),
  "a list of texts without values": () => [{ text: "delete from applied where message_id = 'a'" }],
  "a bare text": () => "update applied set message_id = 'a'",
  "a bare text after a query": async ({ id }, { tx }) => {
    await tx.query(book(id));
    return "update applied set message_id = 'a'";
  },
  "a text with a comment and a with clause after a query": async ({ id }, { tx }) => {
    await tx.query(book(id));
    return "-- book\nwith one as (select 1) update applied set (message_id) = row('a')";
  },
  "a text and its values after a query": async ({ id }, { tx }) => {
    await tx.query(book(id));
    return [text, [id]];
  },
  "a query object after a query": async ({ id }, { tx }) => {
    await tx.query(book(id));
    return { text, values: [id] };
  },
};

test("a route fails a handler that returns SQL which would not run", async (t) => {
  const { inbox, effects } = await testInbox(t);
  for (const [name, handler] of Object.entries(unrun)) {
    const { settle, error } = await inbox.process(message(name), handler);
    assert.deepEqual([settle, codeOf(error)], ["retry", "dropped-work"], name);
  }
  assert.deepEqual(await effects(), {});
});

test("a route fails a handler that returns a function", async (t) => {
  const { inbox } = await testInbox(t);
  const { error } = await inbox.process(
    message("a"),
    ({ id }) =>
      () =>
        book(id),
  );
  assert.equal(codeOf(error), "dropped-work");
});

test("a route fails a handler that returns an error", async (t) => {
  const { inbox } = await testInbox(t);
  for (const [n, result] of [
    new PermanentError("no account"),
    new Error("no"),
    [1, new Error("no")],
    runInNewContext("new Error()") as Error,
  ].entries()) {
    const { settle, error } = await inbox.process(message(`m${n}`), () => result);
    assert.deepEqual([settle, codeOf(error)], ["retry", "dropped-work"]);
  }
});

test("a handler may return data that only resembles a statement", async (t) => {
  const { inbox } = await testInbox(t);
  const read: MessageHandler = async (_, { tx }) => (await tx.query("select 'select a plan' as text")).rows;
  const memos = ["With thanks as always (Ann)", "Delete from my tab", "Update me and set a date", "Call me"];
  const results = [
    ...memos.flatMap((memo) => [memo, { text: memo }, [{ text: memo }]]),
    { id: 7, text: "update account set balance = 0" },
    { text: "Sales", values: [1] },
  ];
  for (const [at, handler] of [read, ...results.map((result) => () => result)].entries())
    assert.equal((await inbox.process(message(String(at)), handler)).outcome, "applied");
});
