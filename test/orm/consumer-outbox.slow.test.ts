import assert from "node:assert/strict";
import { test } from "node:test";
import { defineConsumer, sent } from "../../src/index.ts";
import { joined } from "../../src/orm/joined/joined.ts";
import { postgres } from "../../src/store/postgres.ts";
import type { Store } from "../../src/store/store.ts";
import { requestedEffects } from "../../src/testing/requested-effects.ts";
import { clients } from "./joined/clients.ts";
import { fail, openScene } from "./joined/scene.ts";
import { subjectNames } from "./subjects.ts";
import { testOrm } from "./test-orm.ts";

type Transaction = (work: (tx: unknown) => Promise<unknown>) => Promise<unknown>;

const mail = (id: string, payload = "first") => ({ destination: "mail", id, payload }) as const;

/** Leaves one effect with this id. The function `schema` and the versioned name make the outbox use all its statements. */
async function useOutbox(transaction: Transaction, schema: string, id: string): Promise<void> {
  const destinations = { mail: { history: "1d", deliver: () => sent() } };
  const { outbox } = defineConsumer({ name: "shop@2", pool: fail, schema: () => schema, destinations });
  await transaction(async (tx) => {
    await outbox.sendAll(tx, [mail(id), mail(`${id}/cancelled`)]);
    await outbox.cancel(tx, mail(`${id}/cancelled`));
    await outbox.replace(tx, mail(id, "second"));
  });
  await assert.rejects(
    transaction((tx) => outbox.send(tx, mail("undone")).then(fail)),
    /midway/,
  );
}

const stored = async (store: Store) =>
  (await requestedEffects(store)).map(({ id, payload }) => `${id} ${String(payload)}`);

for (const name of subjectNames)
  test(`a consumer's outbox takes a transaction of ${name}`, async (t) => {
    const { transaction, store } = await testOrm(t, name);
    await useOutbox(transaction, store.schema, "a");
    assert.deepEqual(await stored(store), ["a second"]);
  });

function transactionOf(orm: object): Transaction {
  const call = (method: string, ...args: unknown[]): unknown =>
    (Reflect.get(orm, method) as (...args: unknown[]) => unknown).apply(orm, args);
  return async (work) => {
    if ("$transaction" in orm) return await call("$transaction", work, { maxWait: 60_000, timeout: 60_000 });
    if ("selectFrom" in orm) return (call("transaction") as { execute: Transaction }).execute(work);
    return await call("begin" in orm ? "begin" : "transaction", work);
  };
}

for (const name of Object.keys(clients))
  test(`a consumer's outbox takes a transaction of joined ${name}, inside and outside a handler`, async (t) => {
    const scene = await openScene(t, name, joined);
    const { schema } = scene;
    const use = (id: string) => useOutbox(transactionOf(scene.orm), schema, id);
    await use("outside");
    assert.equal(await scene.handle(() => use("inside")), "applied");
    assert.equal(
      await scene.handle(({ id }) => use(id), { transactions: "shared" }, ["x", "y"]),
      "applied,applied",
    );
    assert.match(await scene.handle(() => use("inside")), /was cancelled/);
    assert.match(await scene.handle(() => use("failed").then(fail)), /midway/);
    const effects = await stored(postgres(scene.pool, { schema }));
    assert.deepEqual(effects.sort(), ["inside second", "outside second", "x second", "y second"]);
  });

for (const name of Object.keys(clients))
  test(`a consumer's outbox on joined ${name} finds what the handler has requested`, async (t) => {
    const scene = await openScene(t, name, joined);
    const options = { name: "shop", schema: scene.schema, destinations: { mail: () => sent() } };
    const { outbox } = defineConsumer({ ...options, pool: fail });
    const outcome = await scene.handle(async (_, context) => {
      for (const id of ["a", "b"]) context.outbox.send(mail(id));
      await outbox.cancel(scene.orm, mail("a"));
      await transactionOf(scene.orm)((tx) => outbox.replace(tx, mail("b", "second")));
    }, options);
    assert.equal(outcome, "applied");
    assert.deepEqual(await stored(postgres(scene.pool, { schema: scene.schema })), ["b second"]);
  });

for (const name of Object.keys(clients))
  test(`with ${name}, a handler's effect that repeats an id with another payload is a conflict`, async (t) => {
    const scene = await openScene(t, name, joined);
    const options = { name: "shop", schema: scene.schema, destinations: { mail: () => sent() } };
    const send = (payload: string) =>
      scene.handle(async (_, { outbox }) => void outbox.send(mail("a", payload)), options, [payload]);
    assert.equal(await send("first"), "applied");
    assert.match(await send("second"), /effect "a"/);
  });
