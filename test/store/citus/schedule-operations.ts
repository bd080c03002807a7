import { defineConsumer } from "../../../src/index.ts";
import { keepLog } from "../../support/log.ts";
import { until } from "../../support/wait.ts";
import type { Operations } from "./message-operations.ts";

export const scheduleOperations: Operations = {
  "declare a schedule, change it, and store a tick": async ({ store, schema, pool, column }) => {
    const dates: string[] = [];
    const start = async (schedule: string) => {
      const consumer = defineConsumer({
        name: "reports",
        schema,
        pool: store.driver.pool as never,
        logger: keepLog().logger,
        routes: { yearly: { schedule, handler: ({ data }) => void dates.push(data.date) } },
      });
      await consumer.start({ port: false, signals: false });
      return consumer;
    };
    await (await start("0 2 1 1 *")).close();
    const consumer = await start("0 0 1 1 *");
    await pool.query("update schedule set next_at = date_trunc('year', now(), 'UTC')");
    await until(() => dates.length === 1);
    await consumer.close();
    return [dates[0]!.slice(5), await column("select cron from schedule")];
  },
  "find an overdue schedule, and end it": async ({ admin, pool }) => {
    await pool.query(
      `insert into schedule (consumer, name, route, cron, time_zone, missed, queue, next_at)
       values ('former', 'gone', 'gone', '0 2 * * *', 'UTC', 'all', 'former', '2020-01-01')`,
    );
    const stuck = (await admin.stuck()).filter(({ consumer }) => consumer === "former");
    const ended = await admin.endSchedule({ route: "gone" }, { by: "ann", why: "a test" });
    return [stuck.map(({ waitsFor }) => waitsFor), ended];
  },
};
