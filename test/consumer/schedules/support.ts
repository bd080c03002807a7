import type { TestContext } from "node:test";
import { definitionOf } from "../../../src/consumer/define-consumer.ts";
import { sql, type ConsumerDefinition, type Message, type Schedule, type Tick } from "../../../src/index.ts";
import { clockOf } from "../../../src/outbox/clock.ts";
import { define } from "../later.ts";
import { shop } from "../support.ts";

/** A database, and consumers whose route `job` books the date and the time of each tick. `before` runs first, and may end the handler. */
export async function jobs(t: TestContext, before: (tick: Message) => unknown = () => undefined) {
  const place = await shop(t);
  const handler = (tick: Message) =>
    before(tick) ??
    sql`insert into public.booking (entry) values (${`${(tick.data as Tick).date} ${tick.time!.toISOString()}`})`;

  /** Makes a consumer for which the database's clock shows `time` now. */
  function at(time: string, schedule: string | Schedule, more: Partial<ConsumerDefinition> = {}) {
    const retry = { delayMs: 3_600_000, maxDelayMs: 3_600_000 };
    const consumer = define({ ...place.options, retry, routes: { job: { schedule, handler } }, ...more });
    clockOf(definitionOf(consumer)).aheadMs = Date.parse(time) - Date.now();
    return place.closing(consumer);
  }

  return {
    ...place,
    handler,
    at,
    /** One call of `runDue` at this time, by a new process. */
    async call(...given: Parameters<typeof at>) {
      await using consumer = at(...given);
      return await consumer.runDue({ timeLimitMs: 120_000 });
    },
    dates: async () => (await place.bookings()).map((entry) => entry.slice(0, 10)),
    /** The times of the booked ticks, such as `01-31T02:00`. */
    times: async () => (await place.bookings()).map((entry) => entry.slice(16, 27)),
  };
}
