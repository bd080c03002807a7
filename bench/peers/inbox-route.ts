import { setTimeout as sleep } from "node:timers/promises";
import { defineConsumer, migrate, type RouteDefinition } from "../../src/index.ts";
import { arrivals, type Arrival } from "../contenders/arrivals.ts";
import type { Contender } from "../contenders/contender.ts";
import { memorySource } from "../contenders/memory-source.ts";
import { benchPool, checkTotal, freshSchema, total } from "../setup.ts";

const patienceMs = 120_000;

/** The inbox as a declared route. The time ends when every payment is in its balance, also with `mode: "store-first"`. */
export const inboxRoute = (name: string, payments: RouteDefinition): Contender => ({
  name,
  async run(options) {
    const { schema, drop } = await freshSchema(options.url, options.accounts);
    const pool = benchPool(options.url, schema, 10, false);
    await migrate(pool, { schema });
    const consumer = defineConsumer({ name: "accounting", pool, schema, routes: { payments } });
    await consumer.store();

    let messages = 0;
    async function* counted(): AsyncGenerator<Arrival> {
      for await (const arrival of arrivals(options, 500)) {
        messages += arrival.payments.length;
        yield arrival;
      }
    }
    const started = performance.now();
    const run = await consumer.route("payments").run(() => memorySource(counted(), true));
    await run.finished;
    if (payments.mode === "store-first") await consumer.start({ port: false, signals: false });
    while ((await total(pool)) < messages && performance.now() < started + patienceMs) await sleep(5);
    const ms = performance.now() - started;

    await consumer.close();
    await checkTotal(pool, name, messages);
    await pool.end();
    await drop();
    return { messages, ms, latencies: [] };
  },
});
