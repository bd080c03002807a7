// PostgreSQL's clock cannot be set. So the kit lets time pass by moving the inbox's stored times back.
import type { Clock } from "../outbox/clock.ts";
import { onlyValue, query, type StoreCore } from "../store/connection.ts";
import { tablesAt } from "../store/schema/lost-tables.ts";

/**
 * Writes an update for each table, apart from counts, migrations and the cleanup's notes. The horizon stays, because it is compared with
 * the times of messages. A service would keep reporting its sources as up to date, so those times stay too.
 */
const updatesSql = `
select string_agg(name || '_moved as (update inbox' || '.' || name || ' set ' || changes || ')', ', ')
  from (select c.relname as name, string_agg(format('%1$I = %1$I - (table span)', a.attname), ', ') as changes
          from pg_class c join pg_attribute a on a.attrelid = c.oid and a.atttypid = 'timestamptz'::regtype
         where c.relnamespace = 'inbox'::regnamespace and c.relname = any ('{${tablesAt(Infinity).join()}}')
           and c.relname !~ 'tally|migration|stretch' and a.attname not in ('horizon', 'caught_up_at', 'advanced_at')
         group by c.relname) t`;

/** Updated rows move to other pages, so the cleanup's notes about pages are void. */
const moveSql = (updates: string): string => `
with span as (select $1::float8 * interval '1 ms'), ${updates}, notes as (delete from inbox.ledger_stretch), more as (delete from inbox.stretch)
update inbox.rate r set times = array(select t - $1::float8 from unnest(r.times) as t) where r.written >= 0`;

/** The time of a kit and of its consumers. */
export class KitClock implements Clock {
  aheadMs = 0;
  /** The clocks of the consumers that were given to `kit.use`. An application's code calls their outboxes. */
  readonly originals = new Set<Clock>();
  #updates: string | undefined;

  /** Sets this clock and the originals. Other kits may set those too, so call it whenever the test uses this kit. */
  set(aheadMs = this.aheadMs): void {
    for (const clock of [this, ...this.originals]) clock.aheadMs = aheadMs;
  }

  /** Lets so many milliseconds pass in these schemas. The first must be `inbox`. */
  async move(stores: readonly StoreCore[], ms: number): Promise<void> {
    this.#updates ??= await onlyValue<string>(query(stores[0]!, updatesSql));
    for (const store of stores) await query(store, moveSql(this.#updates), [ms]);
    this.set(this.aheadMs + ms);
  }
}
