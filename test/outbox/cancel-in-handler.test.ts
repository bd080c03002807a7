import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { test } from "node:test";
import {
  defineConsumer,
  formats,
  postgres,
  sent,
  type HandlerContext,
  type MessageHandler,
} from "../../src/index.ts";
import { replay } from "../../src/replay.ts";
import { keepLog } from "../support/log.ts";
import { batch } from "../support/route.ts";
import { requestedEffects } from "../../src/testing/requested-effects.ts";
import { message, testInbox } from "../inbox/support.ts";
import { openDestination, settleEffects, takeEffects, verdict } from "../relay/support.ts";
import { payments, testReplay, why } from "../operate/replay/support.ts";

const mail = (id: string, payload = "first") => ({
  destination: "mail",
  id,
  payload,
  key: "k",
  delayMs: 60_000,
});
const target = (id: string) => ({ destination: "mail", id });

const waitingIn = async (store: Parameters<typeof requestedEffects>[0]): Promise<readonly string[]> =>
  (await requestedEffects(store)).map(({ id, payload }) => `${id} ${String(payload)}`);

test("a handler's cancellation commits or rolls back with the handler", async (t) => {
  const { inbox, store } = await testInbox(t);
  await inbox.process(message("invoice"), (_, { outbox }) => void outbox.send(mail("reminder")));
  await inbox.process(message("paid"), async (_, { outbox }) => {
    await outbox.cancel(target("reminder"));
    throw new Error("not now");
  });
  assert.deepEqual(await waitingIn(store), ["reminder first"]);
  const { result } = await inbox.process(message("paid"), (_, { outbox }) =>
    outbox.cancel(target("reminder")),
  );
  assert.deepEqual([result, await waitingIn(store)], ["cancelled", []]);
});

/** Sends and cancels the effect "a", as the words of the message's id say. */
const asNamed: MessageHandler = async ({ id }, { outbox }) => {
  for (const step of id.split(" "))
    if (step === "send") outbox.send(mail("a"));
    else if (step === "cancel") await outbox.cancel(target("a"));
};

const endOf = ({ outcome, error }: { outcome: string; error?: unknown }): string =>
  error === undefined ? outcome : `${outcome} ${(error as { code?: string }).code}`;

const conflict = "rejected effect-conflict";

for (const [ids, ends, waiting] of [
  [["send 1", "cancel", "send 2"], ["applied", "applied", conflict], []],
  [["send", "cancel send"], ["applied", conflict], ["a first"]],
  [["send cancel send"], [conflict], []],
  [["send 1", "send cancel"], ["applied", "applied"], []],
  [["cancel", "send"], ["applied", "applied"], ["a first"]],
  [["cancel send", "send"], ["applied", "applied"], ["a first"]],
] as const)
  for (const transactions of ["own", "shared"] as const)
    test(`only a send of a cancelled id is a conflict: ${ids.join(", ")}, in ${transactions} transactions`, async (t) => {
      const { inbox, store } = await testInbox(t, { transactions });
      const messages = ids.map((id) => message(id, { key: "k" }));
      assert.deepEqual((await inbox.processBatch(messages, asNamed)).map(endOf), ends);
      assert.deepEqual(await waitingIn(store), waiting);
    });

test("an id that was cancelled in a relay's hand is a conflict, unless that relay has sent it", async (t) => {
  const { inbox, store } = await testInbox(t);
  await openDestination(store, "mail");
  const send = async (id: string) =>
    endOf(
      await inbox.process(message(id), (_, { outbox }) => void outbox.send({ ...mail("a"), delayMs: 0 })),
    );
  await send("first");
  const [inHand] = await takeEffects(store, "mail");
  await inbox.process(message("cancel"), asNamed);
  assert.equal(await send("second"), conflict);
  await settleEffects(store, [verdict(inHand!)], [inHand!.lease], "mail");
  assert.equal(await send("third"), "applied");
});

test("a version that lags may request what the other version has cancelled since", async (t) => {
  const { inboxWith, store } = await testInbox(t);
  for (const consumer of ["accounting@2", "accounting@3"]) {
    const version = inboxWith({ consumer });
    for (const id of ["send", "cancel"])
      assert.equal(endOf(await version.process(message(id), asNamed)), "applied");
    if (consumer === "accounting@2")
      assert.equal(endOf(await version.process(message("send 2"), asNamed)), conflict);
  }
  assert.deepEqual(await waitingIn(store), []);
});

test("effects of the same handler are found, in order, and savepoints hold", async (t) => {
  const { inbox, store, pool } = await testInbox(t);
  const check = (title: string, expected: readonly string[], handler: (context: HandlerContext) => unknown) =>
    t.test(title, async () => {
      await pool.query("delete from waiting; delete from effect; delete from attempt");
      assert.ifError((await inbox.process(message(title), (_, context) => handler(context))).error);
      assert.deepEqual(await waitingIn(store), expected);
    });
  await check("sent and changed", ["a first", "b second", "d first"], async ({ outbox }) => {
    for (const id of ["a", "b", "c"]) outbox.send(mail(id));
    assert.equal(await outbox.replace(mail("b", "second")), "replaced");
    assert.equal(await outbox.cancel(target("c")), "cancelled");
    outbox.send(mail("d"));
  });
  await check("without an id of its own", [], async ({ outbox }) => {
    const ids = Array.from({ length: 20 }, () => outbox.send({ destination: "mail", payload: "x" }));
    for (const id of ids) assert.equal(await outbox.cancel(target(id)), "cancelled");
  });
  await check("a savepoint undoes the change, and keeps the effect", ["a first"], async ({ outbox, tx }) => {
    outbox.send(mail("a"));
    await tx.query("savepoint s");
    outbox.send(mail("b"));
    await outbox.replace(mail("b", "second"));
    await outbox.cancel(target("a"));
    await tx.query("rollback to s");
    assert.equal(await outbox.cancel(target("b")), "unknown");
  });
});

for (const transactions of ["auto", "shared", "own"] as const) {
  test(`with ${transactions} transactions, a message cancels what the one before has requested`, async (t) => {
    const { inbox, store } = await testInbox(t, { transactions, lanes: 2 });
    const answers = new Map<string, string>();
    const handler: MessageHandler = ({ id }, { outbox }) => {
      const [kind, n = ""] = id.split(" ");
      if (kind === "invoice") return void outbox.send(mail(n));
      return outbox.cancel(target(n)).then((answer) => void answers.set(n, answer));
    };
    const messages = Array.from({ length: 60 }, (_, n) =>
      ["invoice", "paid"].map((kind) => message(`${kind} ${n}`, { key: String(n % 7) })),
    );
    const outcomes = await inbox.processBatch(messages.flat(), handler);
    assert.deepEqual([...new Set(outcomes.map(({ outcome }) => outcome))], ["applied"]);
    assert.deepEqual([[...answers.values()], await waitingIn(store)], [Array(60).fill("cancelled"), []]);
  });
}

test("a batch handler replaces an encrypted effect", async (t) => {
  const { inboxWith, pool, schema } = await testInbox(t);
  const key = { id: "1", key: randomBytes(32) };
  const store = postgres(pool, { schema, payloadKeys: { current: () => key, byId: () => key } });
  const inbox = inboxWith({ store });
  await inbox.process(message("invoice"), (_, { outbox }) => void outbox.send(mail("a")));
  await inbox.processBatch(
    [message("changed")],
    batch((_, { outbox }) => outbox.replace(mail("a", "second"))),
  );
  assert.deepEqual(await waitingIn(store), ["a second"]);
  assert.equal((await pool.query("select from waiting where position('second' in payload) > 0")).rowCount, 0);
});

test("a cancellation that is not awaited fails the message", async (t) => {
  const { inbox, store } = await testInbox(t);
  await inbox.process(message("invoice"), (_, { outbox }) => void outbox.send(mail("a")));
  const { error } = await inbox.process(message("paid"), (_, { outbox }) => void outbox.cancel(target("a")));
  assert.deepEqual(
    [(error as { code?: string }).code, await waitingIn(store)],
    ["floating-query", ["a first"]],
  );
});

test("a new version of a consumer cancels what the old one has requested", async (t) => {
  const { inbox, inboxWith, store } = await testInbox(t);
  await inbox.process(message("invoice"), (_, { outbox }) => void outbox.send(mail("a")));
  const next = inboxWith({ consumer: "accounting@2" });
  const { result } = await next.process(message("paid"), (_, { outbox }) => outbox.cancel(target("a")));
  assert.deepEqual([result, await waitingIn(store)], ["cancelled", []]);
});

test("a version that lags does not put an older replacement back", async (t) => {
  const { inbox, inboxWith, store } = await testInbox(t);
  const next = inboxWith({ consumer: "accounting@2" });
  await inbox.process(message("invoice"), (_, { outbox }) => void outbox.send(mail("a")));
  const extend: MessageHandler = async ({ id }, { outbox }) => {
    await outbox.replace(mail("a", "draft"));
    return outbox.replace(mail("a", id));
  };
  for (const [version, id, expected] of [
    [inbox, "May", "May"],
    [inbox, "June", "June"],
    [next, "May", "June"],
    [next, "July", "July"],
    [next, "August", "August"],
    [inbox, "July", "August"],
  ] as const) {
    const { result } = await version.process(message(id), extend);
    assert.deepEqual([result, await waitingIn(store)], ["replaced", [`a ${expected}`]]);
  }
});

test("a replay that sends no effects takes none back", async (t) => {
  const { inbox, lines, pool, schema, store } = await testReplay(t);
  await inbox.process(
    message("invoice", { producer: "shop" }),
    (_, { outbox }) => void outbox.send(mail("a")),
  );
  await using accounting = defineConsumer({
    name: "accounting",
    pool,
    schema,
    logger: keepLog().logger,
    routes: { events: { format: formats.json({ producer: "shop", idPath: "/id" }), handler() {} } },
    destinations: { mail: () => sent() },
  });
  const run = (consumer: string, effects?: "drop") =>
    replay({
      ...why,
      consumer: accounting,
      route: "events",
      policy: { kind: "rebuild", of: "accounting", consumer, effects },
      source: lines("log.ndjson", payments(1)),
      handler: (_, { outbox }) => outbox.cancel({ ...target("a"), producer: "accounting" }),
    }).finished;
  await assert.rejects(run("refusing"), { code: "effect-refused" });
  assert.equal((await run("dropping", "drop")).counts.applied, 1);
  assert.deepEqual(await waitingIn(store), ["a first"]);
});
