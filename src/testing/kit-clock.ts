// PostgreSQL's clock cannot be set. So the kit lets time pass by moving the inbox's stored times back.
import type { Clock } from "../outbox/clock.ts";
import { usualPace } from "../inbox/maintenance/effort.ts";
import { textArray } from "../store/array.ts";
import { onlyValue, query, type StoreCore } from "../store/connection.ts";
import { changeRetention } from "../store/retention/move-horizons.ts";
import { tablesAt } from "../store/schema/lost-tables.ts";

/**
 * The updates of the tables `$1`. The horizon is compared with the times of messages, which follow the kit's time. A running service
 * would report that its sources are still up to date, so those times stay too.
 */
const updatesSql = `
select string_agg(format('%1$I_moved as (update %2$s.%1$I set %3$s)', name, 'inbox', changes), ', ')
  from (select c.relname as name, string_agg(format('%1$I = %1$I - $%2$s::float8 * interval ''1 ms''', a.attname, 1), ', ') as changes
          from pg_class c join pg_attribute a on a.attrelid = c.oid
         where c.relnamespace = 'inbox'::regnamespace and c.relname = any ($1::text::name[]) and a.atttypid = 'timestamptz'::regtype
           and a.attname not in ('horizon', 'caught_up_at', 'advanced_at')
         group by c.relname) t`;

/** Counts for people, the first migration, whose row must never be rewritten, and the notes that `restSql` deletes. */
const unmoved = ["tally", "route_tally", "migration", "ledger_stretch", "stretch"];

/** Updated rows move to other pages, so the cleanup's notes about pages are void. */
const restSql = `
rates as (update inbox.rate r set times = array(select t - $1::float8 from unnest(r.times) as t) where r.written >= 0),
notes as (delete from inbox.ledger_stretch)
delete from inbox.stretch`;

const horizonsSql = `
update inbox.retention
   set horizon = greatest(horizon, deleted_to + ($1::float8 + least($2::float8, window_ms / 2)) * interval '1 ms')`;

/** The time of a kit and of its consumers. */
export class KitClock implements Clock {
  aheadMs = 0;
  /** The clocks of the consumers that were given to `kit.use`. An application's code calls their outboxes. */
  readonly originals = new Set<Clock>();
  readonly #home: StoreCore;
  #updates: string | undefined;

  /** `home`: the store of the schema `inbox`. */
  constructor(home: StoreCore) {
    this.#home = home;
  }

  /** Sets the originals to this time. Other kits may use them too, so call it whenever the test uses this kit. */
  share(): void {
    for (const clock of this.originals) clock.aheadMs = this.aheadMs;
  }

  /** Returns to the real time. */
  reset(): void {
    this.aheadMs = 0;
    this.share();
  }

  /** Lets so many milliseconds pass in these schemas. */
  async move(stores: readonly StoreCore[], ms: number): Promise<void> {
    const tables = tablesAt(Infinity).filter((name) => !unmoved.includes(name));
    this.#updates ??= await onlyValue<string>(query(this.#home, updatesSql, [textArray(tables)]));
    for (const store of stores) await query(store, `with ${this.#updates}, ${restSql}`, [ms]);
    this.aheadMs += ms;
    this.share();
  }

  /** Call it after a cleanup has deleted ids, because that sets the horizons by the database's clock. */
  async followWithHorizons(store: StoreCore): Promise<void> {
    await changeRetention(store, (tx) => tx.rows(horizonsSql, [this.aheadMs, usualPace.skewMs]));
  }
}
