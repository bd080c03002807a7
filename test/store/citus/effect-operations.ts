import { testOutbox } from "../../support/outbox.ts";
import { checkEffect } from "../../../src/outbox/check-effect.ts";
import { userTransaction } from "../../../src/store/drivers/user-transaction.ts";
import { conflictIn, sendEffects } from "../../../src/store/effects/send.ts";
import { listScheduled } from "../../../src/store/effects/list-scheduled.ts";
import { transaction } from "../../../src/store/connection.ts";
import { listStranded } from "../../../src/store/doctor/stranded-effects.ts";
import { waitingTimers } from "../../../src/store/retention/waiting-timers.ts";
import { recordDestinations } from "../../../src/store/workers/recorded-destinations.ts";
import { listUnserved, ownQueue } from "../../../src/store/effects/producers.ts";
import { ration } from "../../../src/store/effects/ration.ts";
import { advanceLeastFailed, advanceLines, holdBack } from "../../../src/store/effects/tenant-lines.ts";
import { mayHaveArrived } from "../../../src/store/quarantine/may-have-arrived.ts";
import { readBreakers, saveBreakers } from "../../../src/store/queue/breakers.ts";
import { countDelayed } from "../../../src/store/queue/list-waiting.ts";
import { bundle, inTransaction as transactionOf } from "../../outbox/support.ts";
import { effect, openDestination, settleEffects, takeEffects, until, verdict } from "../../relay/support.ts";
import { keepLog } from "../../support/log.ts";
import type { Operations } from "./message-operations.ts";

const target = (id: string) => ({ destination: "there", id });

/** Cancellations and rate limits. */
export const effectOperations: Operations = {
  "cancel by a filter": async ({ schema, admin, inTransaction }) => {
    const destination = "mistakes";
    const effects = Array.from({ length: 51 }, (_, n) => effect(`${"c".repeat(32)}-${n}`, { destination }));
    await inTransaction((tx) => bundle({ schema }, tx, effects));
    const decider = { by: "ann", why: "a test" };
    return (await admin.cancelMatching({ destination, text: "ccc" }, decider, { atMost: 51 })).answers;
  },
  "cancel and replace effects in each state": async ({ store, pool, schema, admin, inTransaction }) => {
    const outbox = testOutbox({ store, producer: "orders" });
    const cancel = (id: string) => inTransaction((tx) => outbox.cancel(tx, target(id)));
    const replace = (id: string) =>
      inTransaction((tx) => outbox.replace(tx, effect(id, { delayMs: 60_000 })));
    const send = (...ids: string[]) =>
      inTransaction((tx) =>
        outbox.sendAll(
          tx,
          ids.map((id) => effect(id, { key: id })),
        ),
      );
    await openDestination(store);
    await send("refused", "corrected", "in hand", "sent");
    await pool.query("update slot set in_hand = null where queue = '>there'");
    const taken = await takeEffects(store);
    const answers = [await cancel("in hand"), await cancel("sent")];
    const refusal = {
      action: "quarantine",
      outcome: "rejected",
      code: "destination-refused",
      error: "no",
    } as const;
    const verdicts = [verdict(taken[0]!, refusal), verdict(taken[1]!, refusal), verdict(taken[3]!)];
    await settleEffects(
      store,
      verdicts,
      taken.map(({ lease }) => lease),
    );
    answers.push(await cancel("refused"));
    const replaced = await replace("corrected");
    await send("lost");
    await takeEffects(store, "there", { leaseMs: 1 });
    await until(async () => (await takeEffects(store)).length > 0);
    await send("open");
    const open = await transactionOf(
      pool,
      async (tx) => [await outbox.cancel(tx, target("open")), (await takeEffects(store)).length],
      "begin isolation level repeatable read",
    );
    const bundled = `${"a".repeat(32)}-0`;
    await inTransaction((tx) => bundle({ schema }, tx, [effect(bundled)]));
    answers.push(
      await admin.cancel({ ...target(bundled), producer: "orders" }, { by: "ann", why: "a test" }),
    );
    return [
      answers,
      replaced,
      open,
      (await listScheduled(store, "there", { limit: 5 })).map(({ messageId }) => messageId),
      await countDelayed(store, { destination: "there" }),
      await admin.retryNow({ messageId: "corrected" }),
    ];
  },
  "sort the effects of two producers": async ({ store, pool, inTransaction }) => {
    const destination = "shared";
    for (const producer of ["orders", "payroll"])
      await inTransaction((tx) =>
        testOutbox({ store, producer }).send(tx, effect("1", { destination, key: "k" })),
      );
    await openDestination(store, destination);
    await pool.query("update waiting set slot = slot % 64 where queue = '>shared' and state = 'ready'");
    await takeEffects(store, destination, { ownQueue: ownQueue(destination, "orders") });
    const taken = await takeEffects(store, destination, { ownQueue: ownQueue(destination, "payroll") });
    const unserved = (await listUnserved(store)).filter((one) => one.destination === destination);
    return [taken.map(({ producer }) => producer), unserved];
  },
  "find a stranded timer, and judge it for an erasure": async ({ store, pool, inTransaction }) => {
    const [destination, producer] = ["gone", "releases"];
    await inTransaction((tx) =>
      testOutbox({ store, producer }).send(tx, { destination, id: "hold/1", json: {}, delayMs: 600_000 }),
    );
    for (const destinations of [[destination], []])
      await recordDestinations(store, {
        consumer: producer,
        producers: [producer],
        destinations,
        routes: [],
      });
    const stranded = (await listStranded(store, store)).filter((one) => one.producer === producer);
    const { rows } = await pool.query<{ digest: string }>(
      "select replace(digest_of('>gone', '', 'releases', 'hold/1')::text, '-', '') as digest",
    );
    const timers = await transaction(store, (tx) => waitingTimers(tx, [rows[0]!.digest]));
    return [stranded, [...timers.values()].map(({ mayStay }) => mayStay)];
  },
  "save a breaker once for each version": async ({ store }) => {
    const save = (version: number) =>
      saveBreakers(store, ">down", [{ name: "", version, state: "{}", pausedForMs: 60_000 }]);
    const saved = [await save(1), await save(1), await save(2)];
    return [
      saved,
      (await readBreakers(store, ">down", { withinMs: 0, names: [""] })).map(({ version }) => version),
    ];
  },
  "look for an unknown effect, and for attempts that may have arrived": async ({ store, inTransaction }) => {
    const { logger, logged } = keepLog();
    const outbox = testOutbox({ store, producer: "orders", logger });
    const name = { destination: "elsewhere", id: "r" };
    await inTransaction((tx) => outbox.send(tx, { ...name, tenant: "a", json: {}, delayMs: 60_000 }));
    const answers = [];
    for (const tenant of ["b", "a"])
      answers.push(await inTransaction((tx) => outbox.cancel(tx, { ...name, tenant })));
    return [answers, logged, await mayHaveArrived(store, "0")];
  },
  "request a cancelled effect in a handler": async ({ store, pool, inTransaction }) => {
    const outbox = testOutbox({ store, producer: "orders" });
    const reminder = effect("r", { destination: "withdrawn" });
    const again = { ...checkEffect("orders", reminder, undefined), failsIfEndedUnsent: true };
    const sendAgain = () =>
      transactionOf(pool, (tx) =>
        sendEffects({ store, tx: userTransaction(tx), proof: undefined }, [again]),
      ).then((known) => known.size, conflictIn);
    await inTransaction((tx) => outbox.send(tx, reminder));
    const before = await sendAgain();
    await inTransaction((tx) => outbox.cancel(tx, reminder));
    return [before, await sendAgain()];
  },
  "keep a rate limit": async ({ store, inTransaction }) => {
    const effects = ["1", "2"].map((id) => effect(id, { destination: "limited", tenant: "a" }));
    await inTransaction((tx) => testOutbox({ store, producer: "orders" }).sendAll(tx, effects));
    const limit = { destination: "limited", rate: { max: 30, maxPerTenant: 10, perMs: 3_600_000 } };
    const allowed = async (name: string) => (await ration(store, limit, [{ name, count: 2 }]))[0]!.allowed;
    await openDestination(store, "limited");
    await takeEffects(store, "limited", { passOver: ["a"] });
    await holdBack(
      store,
      { destination: "limited", producer: "orders" },
      { waitsMs: new Map([["a", 0]]), most: 100 },
    );
    await advanceLeastFailed(
      store,
      { destination: "limited", producer: "orders" },
      { tenants: ["a"], count: 1 },
    );
    return [
      await allowed("a"),
      await allowed("b"),
      (await advanceLines(store, { destination: "limited", producer: "orders" }, { count: 1 })) !== undefined,
    ];
  },
};
