import type { Interface } from "./side.ts";

const addSql = `
insert into inbox.schedule (consumer, name, route, cron, time_zone, missed, queue, next_at)
values ('shop', 'nightly', 'nightly', '0 2 * * *', 'UTC', 'all', 'shop', now() + interval '1 day')`;

/** Runs an interface while the database has the schedule of a route that is gone. */
export const withSchedule = (inner: Interface): Interface => ({
  ...inner,
  async run(side) {
    await side.pool.query(addSql);
    return inner.run(side).finally(() => side.pool.query("delete from inbox.schedule"));
  },
});
