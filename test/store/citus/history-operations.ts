import { defineConsumer } from "../../../src/consumer/define-consumer.ts";
import { transaction } from "../../../src/store/connection.ts";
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

export const historyOperations: Operations = {
  "keep a history, and delete what is old": async (place) => {
    const consumer = remembering(place, "remembered");
    for (const type of ["order", "ping"])
      await consumer.route("orders").process({ producer: "shop", id: type, type, key: "k", payload: "1" });
    await consumer.close();
    await place.pool.query(
      "update history set handled_at = '2020-01-01' where consumer = 'remembered' and source = 'orders' and outcome = 'applied'",
    );
    for (const job of await oldHistory(place.store))
      await transaction(place.store, (connection) => job.delete(connection, job.ranges[0]!));
    return place.column("select message_id from history where consumer = 'remembered'");
  },
};
