import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import test from "node:test";
import { codeOf } from "../../../src/errors.ts";
import {
  detached,
  defineConsumer,
  sent,
  type HandlerContext,
  type MessageHandler,
} from "../../../src/index.ts";
import { testOutbox } from "../../support/outbox.ts";
import { effects, messageOf, payments, testReplay } from "./support.ts";

const rebuild = { kind: "rebuild", of: "accounting", consumer: "view" } as const;

test("a policy holds for the context of around, and for an outbox of the application", async (t) => {
  const { lines, replay, pool, store } = await testReplay(t);
  const current = new AsyncLocalStorage<HandlerContext>();
  const own = testOutbox({ store, producer: "shop" });
  let callbacks = 0;
  const { counts } = await replay({
    policy: { ...rebuild, effects: "drop" },
    source: lines("log.ndjson", payments(3)),
    changes: { around: (context, next) => current.run(context, next) },
    async handler({ id }, { tx }) {
      current.getStore()!.outbox.send({ destination: "mail", json: {} });
      current.getStore()!.afterCommit(() => callbacks++);
      await own.send(tx, { id, destination: "mail", json: {} });
    },
  }).finished;
  assert.deepEqual([counts.applied, counts.effectsDropped, callbacks, await effects(pool)], [3, 6, 0, 0]);
});

test("an effect of the application's outbox is refused, even if the handler catches that", async (t) => {
  const { lines, replay, pool, store, column } = await testReplay(t);
  const own = testOutbox({ store, producer: "shop" });
  const { finished } = replay({
    policy: rebuild,
    source: lines("log.ndjson", payments(1)),
    async handler({ id }, { tx }) {
      await tx.query("insert into done values ('view', $1)", [id]);
      await own.send(tx, { id, destination: "mail", json: {} }).catch(() => undefined);
    },
  });
  assert.equal(await finished.catch(codeOf), "effect-refused");
  assert.deepEqual([await effects(pool), await column("select message_id from done")], [0, []]);
});

test("other transactions of the process store their effects during a replay", async (t) => {
  const { lines, replay, pool, store } = await testReplay(t);
  const own = testOutbox({ store, producer: "shop" });
  await replay({
    policy: rebuild,
    source: lines("log.ndjson", payments(1)),
    async handler() {
      const client = await pool.connect();
      await client.query("begin");
      await detached(() => own.send(client, { id: "live", destination: "mail", json: {} }));
      await client.query("commit").finally(() => client.release());
    },
  }).finished;
  assert.equal(await effects(pool), 1);
});

const mailing: MessageHandler = ({ id }, { outbox }) => {
  outbox.send({ id: `statement/${id}`, destination: "mail", json: {} });
  outbox.send({ destination: "audit", json: {} });
};

test("two versions of a projection that run at the same time request each effect once", async (t) => {
  const { inboxWith, pool } = await testReplay(t);
  const all = payments(40).map(messageOf);
  const outcomes = await Promise.all(
    ["balances@2", "balances@3"].map((consumer) => inboxWith({ consumer }).processBatch(all, mailing)),
  );
  assert.deepEqual([...new Set(outcomes.flat().map(({ outcome }) => outcome))], ["applied"]);
  assert.equal(await effects(pool), 80);
});

test("an effect keeps the identity of the version that requested it first, and another payload is a conflict", async (t) => {
  const { inboxWith, column } = await testReplay(t);
  const [first, second, third] = payments(3).map(messageOf);
  const [older, newer] = ["balances@2", "balances@3"].map((consumer) => inboxWith({ consumer }));
  for (const inbox of [older, newer]) await inbox!.process(first!, mailing);
  for (const inbox of [newer, older]) await inbox!.process(second!, mailing);
  assert.deepEqual(
    await column("select producer || ' ' || message_id from waiting where queue = '>mail' order by 1"),
    ["balances@2 statement/p-0", "balances@3 statement/p-1"],
  );
  const { outcome, error } = await newer!.process(
    third!,
    (_, { outbox }) => void outbox.send({ id: "statement/p-0", destination: "mail", json: { other: 1 } }),
  );
  assert.deepEqual([outcome, codeOf(error)], ["rejected", "effect-conflict"]);
});

test("a correction does not send an effect of its original again, but does send its own", async (t) => {
  const { inbox, lines, replay, column } = await testReplay(t);
  await inbox.processBatch(payments(1).map(messageOf), mailing);
  const policy = { kind: "compensate", of: "accounting", migration: "fix", effects: "send" } as const;
  await replay({ policy, source: lines("log.ndjson", payments(1)), handler: mailing }).finished;
  assert.deepEqual(await column("select queue || ' ' || producer from waiting order by 1"), [
    ">audit accounting",
    ">audit accounting#fix",
    ">mail accounting",
  ]);
});

test("a correction may repeat an effect that was cancelled since, through either outbox", async (t) => {
  const { inbox, lines, replay, column, pool, store } = await testReplay(t);
  const destinations = { mail: () => sent() };
  const shop = defineConsumer({ name: "accounting", pool, schema: store.schema, destinations });
  const mail = (id: string) => ({ destination: "mail", id, json: {} }) as const;
  await inbox.processBatch(payments(1).map(messageOf), async (_, { outbox }) => {
    outbox.send(mail("reminder"));
    await outbox.cancel(mail("reminder"));
  });
  const { counts } = await replay({
    policy: { kind: "compensate", of: "accounting", migration: "fix", effects: "send" },
    source: lines("log.ndjson", payments(1)),
    async handler(_, { tx, outbox }) {
      await shop.outbox.send(tx, mail("reminder"));
      for (const id of ["reminder", "sorry"]) outbox.send(mail(id));
    },
  }).finished;
  assert.deepEqual([counts.applied, await column("select message_id from waiting")], [1, ["sorry"]]);
});
