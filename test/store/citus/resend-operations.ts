import { defineConsumer, refused, sent } from "../../../src/index.ts";
import { storedSecretsPattern } from "../../../src/message/credential-headers.ts";
import { transaction } from "../../../src/store/connection.ts";
import { scrubHistory } from "../../../src/store/history/scrub-history.ts";
import { encrypts } from "../../../src/store/queue/route-names.ts";
import { dueTimes } from "../../../src/store/effects/due-times.ts";
import { lastStatuses, lastTried } from "../../../src/store/effects/effect-results.ts";
import { knownEffects } from "../../../src/store/effects/known-effects.ts";
import { extendLifetimes } from "../../../src/store/queue/lifetimes.ts";
import { keepsHistory } from "../../../src/store/queue/route-names.ts";
import { recallPutOff } from "../../../src/store/queue/list-waiting.ts";
import { sinceFirstTimeout } from "../../../src/store/queue/lone-timeouts.ts";
import { downRecipients } from "../../../src/store/stuck/down-recipients.ts";
import { keepLog } from "../../support/log.ts";
import { until } from "../../support/wait.ts";
import type { Operations } from "./message-operations.ts";

const ann = { by: "ann", why: "lost" };
const partner = { destination: "partner" };

export const resendOperations: Operations = {
  "find effects that were requested before": ({ pool, schema }) =>
    knownEffects(pool, schema, [{ digest: "0".repeat(32) }]),
  "scrub a destination's history, and ask whether a consumer encrypts": async ({ store, pool }) => {
    await pool.query(
      `insert into declared_route (consumer, source, route, secret_headers) values ('>scrubbed', 'sender', 'scrubbed', $1)
       on conflict (consumer, source) do update set scrubbed_headers = null`,
      [storedSecretsPattern()],
    );
    for (const job of await scrubHistory(store))
      await transaction(store, (connection) => job.delete(connection, { from: 0, to: 1 }));
    return [await encrypts(store, "sender")];
  },
  "note a first timeout": ({ store }) =>
    sinceFirstTimeout(store, "slow", { digest: "1".repeat(32), producer: "shop" }).then((ms) => ms >= 0),
  "find recipients that are down": async ({ store, pool }) => {
    await pool.query(
      "insert into breaker (queue, name, version, saved_at, state) values ('>customers', 'acme', 1, now(), $1)",
      [{ breaker: { inARow: ["0"] } }],
    );
    return downRecipients(store, "customers", 1);
  },
  "renew effects, find them by their keys, and try their tenant": async ({
    store,
    schema,
    pool,
    admin,
    column,
  }) => {
    const consumer = defineConsumer({
      name: "renewer",
      schema,
      pool: store.driver.pool as never,
      logger: keepLog().logger,
      routes: {
        orders: {
          handler(_, { outbox }) {
            for (const id of ["expired", "forgotten", "cancelled"])
              outbox.send({ destination: "hooks", tenant: "acme", id, key: id, json: {}, lifetimeMs: 1 });
            outbox.send({ destination: "hooks", tenant: "acme", id: "waits", json: {}, delayMs: 600_000 });
          },
        },
      },
      destinations: { hooks: { history: "1d", deliver: () => sent() } },
    });
    const acme = { destination: "hooks", tenant: "acme" };
    await consumer.route("orders").process({ producer: "web", id: "order", json: {} });
    // Not runDue, which would also wait for the cleanup of large tables.
    await consumer.start({ port: false, signals: false });
    await until(async () => (await admin.listHistory(acme)).rows.length === 3);
    await consumer.close();
    const [digest] = await column(
      "select replace(digest_of('>hooks', 'acme', 'renewer', 'forgotten')::text, '-', '')",
    );
    for (const table of ["effect", "attempt"])
      await pool.query(`delete from ${table} where digest = $1`, [digest]);
    await pool.query(
      "update waiting set expires_at = '2020-01-01', put_off_until = due_at where queue = '>hooks'",
    );
    const messageId = `sha256-${String(digest)}`;
    const found = [
      (await admin.explain({ id: messageId }))[0]?.id,
      (await admin.listHistory({ messageId })).rows.length,
    ];
    await admin.cancel({ ...acme, producer: "renewer", id: "cancelled" }, ann);
    await extendLifetimes(store, ["1"], 1);
    await keepsHistory(store, ">hooks");
    const { queued } = await admin.resend(acme, ann, { atMost: 3, renewForMs: 60_000 });
    await recallPutOff(store, "hooks", "acme");
    await admin.retryNow(acme, ann);
    return [
      found,
      queued,
      [...(await lastStatuses(store, [String(digest)]))],
      (await lastTried(store, [String(digest)])) ?? null,
      [...(await dueTimes(store, [String(digest)])).keys()],
    ];
  },
  "settle effects": async ({ store, schema, admin }) => {
    const bank = { destination: "doubtful" };
    const consumer = defineConsumer({
      name: "settler",
      schema,
      pool: store.driver.pool as never,
      logger: keepLog().logger,
      routes: {
        orders: {
          handler(_, { outbox }) {
            for (const id of ["a", "b", "c"]) outbox.send({ destination: "doubtful", id, key: id, json: {} });
          },
        },
      },
      destinations: { doubtful: { history: "1d", deliver: () => "perhaps" as never } },
    });
    await consumer.route("orders").process({ producer: "web", id: "order", json: {} });
    await consumer.start({ port: false, signals: false });
    const entries = await until(
      () => admin.listQuarantine(bank),
      ({ length }) => length === 3,
    );
    await consumer.close();
    await admin.countQuarantine(bank, "retry");
    await admin.countQuarantine(bank, "discard");
    await admin.settle(entries[0]!.id, { arrived: true, result: {} }, ann);
    await admin.settle(entries[1]!.id, { arrived: false }, ann);
    await admin.decideMany("discard", bank, { ...ann, notArrived: true, expected: 1 });
    return (await admin.listQuarantine({ ...bank, status: "all" })).map(({ status }) => status);
  },
  "keep effects, resend them, and erase them": async ({ store, schema, pool, admin, column }) => {
    const consumer = defineConsumer({
      name: "sender",
      schema,
      pool: store.driver.pool as never,
      logger: keepLog().logger,
      routes: {
        orders: {
          handler(_, { outbox }) {
            for (const id of ["kept", "forgotten", "cancelled", "refused"])
              outbox.send({ destination: "partner", id, key: id, json: {} });
          },
        },
      },
      destinations: {
        partner: {
          history: "1d",
          via: () => ({
            sendsIdAsKey: true,
            deliver: async ({ id }) => (id === "refused" ? refused("no") : sent()),
          }),
        },
      },
    });
    const order = { tenant: "", producer: "web", id: "order" };
    await consumer.route("orders").process({ ...order, json: {} });
    await admin.cancel({ ...partner, producer: "sender", id: "cancelled" }, ann);
    await consumer.runDue({ timeLimitMs: 120_000 });
    const [entry] = await admin.listQuarantine(partner);
    await admin.repair(entry!.id, { payload: "1" }, ann);
    await consumer.runDue({ timeLimitMs: 120_000 });
    await admin.decideMany("discard", partner, { ...ann, expected: 1 });
    const [digest] = await column("select digest_of('>partner', '', 'sender', 'forgotten')");
    for (const table of ["effect", "attempt", "effect_key"])
      await pool.query(`delete from ${table} where digest = $1`, [digest]);
    const { queued } = await admin.resend(partner, ann, { atMost: 2 });
    await consumer.runDue({ timeLimitMs: 120_000 });
    await consumer.close();
    return [queued, (await admin.erase("sender", order, ann)).history];
  },
};
