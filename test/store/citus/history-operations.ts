import { defineConsumer } from "../../../src/consumer/define-consumer.ts";
import { codeOf } from "../../../src/errors.ts";
import { createMessage } from "../../../src/message/create-message.ts";
import { withScope } from "../../../src/message/id-scope.ts";
import { refuseUnknown } from "../../../src/operate/known-names.ts";
import { transaction } from "../../../src/store/connection.ts";
import { hasMoreRows } from "../../../src/store/explain/has-more-rows.ts";
import { isStoredName } from "../../../src/store/explain/stored-name.ts";
import { oldHistory } from "../../../src/store/history/old-history.ts";
import { keepLog } from "../../support/log.ts";
import type { Operations } from "./message-operations.ts";
import type { Place } from "./place.ts";

/** A consumer whose route `orders` has a history, and ignores the type `ping`. */
export const remembering = ({ store, schema }: Place, name: string) =>
  defineConsumer({
    name,
    schema,
    pool: store.driver.pool as never,
    logger: keepLog().logger,
    routes: { orders: { history: "1d", ignore: ({ type }) => type === "ping", handler: () => [] } },
  });

/** The search for answers without a key runs only while no other row lacks its key. So this comes before all other operations. */
export const firstOperations: Operations = {
  "erase by a key that every row has": async (place) => {
    const consumer = remembering(place, "keyed");
    await consumer.route("orders").process({ producer: "shop", id: "keyed", key: "only", payload: "{}" });
    await consumer.close();
    const decider = { by: "ann", why: "asked" };
    const { matched, unsearched } = await place.admin.eraseMatching("keyed", { key: "only" }, decider, {
      dryRun: true,
    });
    return [matched, unsearched.withoutKey];
  },
};

export const historyOperations: Operations = {
  "list and search the history": async (place) => {
    const consumer = remembering(place, "listed");
    const payload = `${" ".repeat(40_000)}Ann`;
    await consumer
      .route("orders")
      .process({ producer: "shop", id: "long", tenant: "t", type: "order", key: "k", payload });
    await consumer.close();
    const found = [];
    for (const filter of [{ text: "ann" }, { key: "k" }, { type: "order" }, { tenant: "t" }])
      found.push((await place.admin.listHistory({ ...filter, consumer: "listed" })).rows.length);
    const decider = { by: "ann", why: "asked" };
    found.push((await place.admin.eraseMatching("listed", { key: "k" }, decider, { dryRun: true })).matched);
    const [one] = await place.admin.explain({ id: "long" });
    return [found, one?.history?.length, await hasMoreRows(place.store, "inbox_history", 0)];
  },
  "look for a name with spaces around it": ({ store }) =>
    Promise.all(
      (["key", "type", "id", "tenant", "producer", "consumer", "destination", "route"] as const).map((kind) =>
        isStoredName([store], { kind, name: "none ", inLedger: true }),
      ),
    ),
  "look for a name that nothing has used": ({ store }) =>
    Promise.all(
      (["consumer", "destination", "route", "producer", "version", "code", "group"] as const).map((kind) =>
        refuseUnknown(store, { kind, name: "none" }).catch(codeOf),
      ),
    ),
  "keep an event under its second id": async (place) => {
    const consumer = remembering(place, "scoped");
    for (const [scope, type] of [
      ["a", "ping"],
      ["b", "order"],
      ["a", "order"],
    ] as const) {
      const event = createMessage({ producer: "shop", id: "e", type, payload: `"${scope}"` });
      withScope(event, scope);
      await consumer.route("orders").process(event);
      if (type === "ping")
        await place.admin.eraseMatching(
          "scoped",
          { text: '"a"' },
          { by: "ann", why: "asked" },
          { atMost: 1 },
        );
    }
    await consumer.close();
    return place.column(
      "select message_id || ' ' || outcome || ' ' || (headers is null)::text from inbox_history where consumer = 'scoped' and source = 'orders' order by 1",
    );
  },
  "keep a history, and delete what is old": async (place) => {
    const consumer = remembering(place, "remembered");
    for (const type of ["order", "ping"])
      await consumer.route("orders").process({ producer: "shop", id: type, type, key: "k", payload: "1" });
    await consumer.close();
    await place.pool.query(
      "update inbox_history set handled_at = '2020-01-01' where consumer = 'remembered' and source = 'orders' and outcome = 'applied'",
    );
    for (const job of await oldHistory(place.store))
      await transaction(place.store, (connection) => job.delete(connection, job.ranges[0]!));
    return place.column("select message_id from inbox_history where consumer = 'remembered'");
  },
};
