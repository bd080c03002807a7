import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { test } from "node:test";
import { codeOf, ignore } from "../../../src/errors.ts";
import {
  postgres,
  quarantine,
  retryIn,
  sql,
  type Around,
  type HandlerContext,
  type MessageHandler,
} from "../../../src/index.ts";
import { batch } from "../../support/route.ts";
import { traced } from "../../../src/integrations/telemetry/traced.ts";
import { faultProxy } from "../../support/fault-proxy.ts";
import { testPool } from "../../support/postgres.ts";
import { message, recordEffect, testInbox } from "../support.ts";

const insert = (id: string | null) => sql`insert into applied (message_id) values (${id})`;

test("around gives code deep in the call stack the transaction of its own message", async (t) => {
  const current = new AsyncLocalStorage<Parameters<Around>[0]>();
  const { inbox, effects } = await testInbox(t, { around: (context, next) => current.run(context, next) });
  async function deep(): Promise<void> {
    const { tx, messages } = current.getStore()!;
    for (const { id } of messages) await tx.query(insert(id));
  }
  await inbox.processBatch([message("a"), message("bad"), message("b")], async ({ id }) => {
    await deep();
    if (id === "bad") throw new Error("not now");
  });
  await inbox.processBatch([message("a"), message("c"), message("d")], batch(deep));
  assert.equal((await inbox.dryRun(message("e"), deep)).statements.length, 1);
  assert.deepEqual(await effects(), { a: 1, b: 1, c: 1, d: 1 });
});

test("a mistake in around never makes a message count as applied without its change", async (t) => {
  const { inboxWith, effects } = await testInbox(t);
  const returning: MessageHandler = ({ id }) => insert(id);
  const cases: Record<string, readonly [Around, MessageHandler, string]> = {
    skips: [ignore, returning, "rejected"],
    late: [(_, next) => setImmediate(() => void next()), returning, "rejected"],
    twice: [(_, next) => next().then(next).catch(ignore), recordEffect, "rejected"],
    hides: [(_, next) => next().catch(ignore), () => Promise.reject(new Error("no")), "failed"],
    throws: [(_, next) => next().then(() => Promise.reject(new Error("no"))), recordEffect, "failed"],
    refuses: [() => quarantine("unknown tenant"), returning, "rejected"],
    drops: [(_, next) => next().then(ignore), returning, "applied"],
    floats: [(_, next) => void next(), recordEffect, "applied"],
  };
  for (const [id, [around, handler, outcome]] of Object.entries(cases))
    assert.equal((await inboxWith({ around }).process(message(id), handler)).outcome, outcome, id);
  assert.deepEqual(await effects(), { drops: 1, floats: 1 });
  assert.throws(() => inboxWith({ around: {} as never }), /around must be a function/);
});

test("afterCommit sees the committed change, before the caller has the outcome, and not for a duplicate", async (t) => {
  const { inbox, effects } = await testInbox(t);
  const seen: unknown[] = [];
  const handler: MessageHandler = ({ id }, { afterCommit }) => {
    afterCommit(async () => seen.push(await effects()));
    afterCommit(() => seen.push("second"));
    return insert(id);
  };
  for (const outcome of ["applied", "duplicate"]) {
    assert.equal((await inbox.process(message("a"), traced(handler))).outcome, outcome);
    assert.deepEqual(seen, [{ a: 1 }, "second"]);
  }
});

test("afterCommit is not called after any kind of rollback, and once for the neighbours of a failed message", async (t) => {
  const { inbox, pool } = await testInbox(t);
  await pool.query("create table once (n int unique deferrable initially deferred)");
  const ends: Record<string, () => unknown> = {
    a: () => insert("a"),
    throws: () => Promise.reject(new Error("no")),
    later: () => retryIn(10),
    never: () => quarantine("no"),
    b: () => insert("b"),
    statement: () => insert(null),
    commit: () => sql`insert into once values (1), (1)`,
  };
  const called: string[] = [];
  const handler: MessageHandler = ({ id }, { afterCommit }) => {
    afterCommit(() => called.push(id));
    return ends[id]!();
  };
  await inbox.dryRun(message("a"), handler);
  await inbox.processBatch(
    Object.keys(ends).map((id) => message(id)),
    handler,
  );
  await inbox.processBatch(
    [message("c"), message("bad"), message("d")],
    batch((messages, { afterCommit }) => {
      afterCommit(() => called.push(...messages.map(({ id }) => id)));
      return messages.map(({ id }) => insert(id === "bad" ? null : id));
    }),
  );
  assert.deepEqual(called.sort(), ["a", "b", "c", "d"]);
});

test("afterCommit is not called if the answer to COMMIT is lost", async (t) => {
  const { url, schema, inboxWith } = await testInbox(t);
  const server = new URL(url);
  const proxy = await faultProxy(t, { host: server.hostname, port: Number(server.port) });
  server.port = String(proxy.port);
  const inbox = inboxWith({ store: postgres(await testPool(t, { url: server.href, schema }), { schema }) });
  let calls = 0;
  const handler: MessageHandler = async (received, context) => {
    await recordEffect(received, context);
    context.afterCommit(() => calls++);
    proxy.dropReplyTo("commit");
  };
  assert.equal(codeOf((await inbox.process(message("a"), handler)).error), "commit-unknown");
  assert.equal((await inbox.process(message("a"), handler)).outcome, "duplicate");
  assert.equal(calls, 0);
});

test("a callback that fails or hangs is logged, and changes neither the outcome nor other callbacks", async (t) => {
  const { inbox, logged } = await testInbox(t, { handlerTimeoutMs: 50 });
  let kept: HandlerContext | undefined;
  const { outcome } = await inbox.process(message("a"), (_, context) => {
    context.afterCommit(() => Promise.reject(new Error("the cache is down")));
    context.afterCommit(() => new Promise(ignore));
    context.afterCommit(() => (kept = context));
  });
  assert.equal(outcome, "applied");
  assert.match(logged.join("\n"), /applied message "a".*the cache is down[^]*took longer than 50 ms/);
  assert.throws(() => kept?.afterCommit(ignore), { code: "transaction-sealed" });
  const wrong = await inbox.process(message("b"), (_, { afterCommit }) => afterCommit(1 as never));
  assert.equal(codeOf(wrong.error), "invalid-handler");
});

test("a rollback to a savepoint in SQL drops its callbacks, except those that report an SQL error", async (t) => {
  const { inbox } = await testInbox(t);
  const called: string[] = [];
  const { outcome } = await inbox.process(message("a"), async (_, { tx, afterCommit }) => {
    const ask = (name: string) => afterCommit(() => called.push(name));
    ask("before");
    await tx.query("savepoint released");
    ask("released");
    await tx.query("release released");
    await tx.query("savepoint undone");
    ask("undone");
    await tx.query("select 1 / 0").catch(() => ask("report"));
    await tx.query("rollback to undone");
    await tx.query("savepoint second");
    ask("undone too");
    await tx.query("rollback to second");
    ask("after");
  });
  assert.deepEqual([outcome, called], ["applied", ["before", "released", "report", "after"]]);
});
