// PostgreSQL's clock cannot be set. So the kit lets time pass by moving the inbox's stored times back.
import type { Clock } from "../outbox/clock.ts";
import { onlyValue, query, type StoreCore } from "../store/connection.ts";
import { tablesAt } from "../store/schema/lost-tables.ts";

/**
 * Writes an update for each table, apart from counts, migrations and the cleanup's notes. The horizon stays, because it is compared with
 * the times of messages. A service would keep reporting its sources as up to date, so those times stay too.
 * Schedules follow the calendar, so they go by the kit's time instead.
 */
const updatesSql = `
select string_agg(name || '_moved as (update inbox' || '.' || name || ' set ' || changes || ')', ', ')
  from (select c.relname as name, string_agg(format('%1$I = %1$I - (table span)', a.attname), ', ') as changes
          from pg_class c join pg_attribute a on a.attrelid = c.oid and a.atttypid = 'timestamptz'::regtype
         where c.relnamespace = 'inbox'::regnamespace and c.relname = any ('{${tablesAt(Infinity).join()}}')
           and c.relname !~ 'tally|migration|stretch|schedule' and a.attname not in ('horizon', 'caught_up_at', 'advanced_at')
         group by c.relname) t`;

/** Updated rows move to other pages, so the cleanup's notes about pages are void. */
const moveSql = (updates: string): string => `
with span as (select $1::float8 * interval '1 ms'), ${updates}, notes as (delete from inbox.ledger_stretch), more as (delete from inbox.stretch),
     rates as (update inbox.rate r set times = array(select least(t, $2::float8) - $1 from unnest(r.times) as t) where r.written >= 0)
select pg_current_xact_id()::xid::text`;

/**
 * Makes the waits that were set after the transaction $2 count from the time $1, which was $3 for the kit. A failure tells when its wait
 * began, and an effect's time usually tells when it is due. Other waits count as set just now, and one that ends with a lifetime stays.
 * Searches must begin before the new times.
 */
const backdateSql = `
with t as (select to_timestamp($1::float8 / 1000) as at), marks as (update inbox.slot set due_from = '-infinity', next_due = '-infinity' where isfinite(next_due)),
     keys as (update inbox.parked_key set due_at = least(due_at, (table t)) where isfinite(due_at) and age(xmin) < age($2::text::xid))
update inbox.waiting w set expires_at = case when last_failed_at is null and stored_at > at then expires_at - (now() - at) else expires_at end,
       due_at = case when due_at <= at or due_at is null or due_at = expires_at and last_failed_at is not null then due_at
                     when last_failed_at > at then due_at - (last_failed_at - at) else least(due_at,
                greatest(at, due_at - (now() - at), substring(message_time from '^2.*')::timestamptz - ($3::float8 - $1) * interval '1 ms')) end
  from t where age(w.xmin) < age($2::text::xid) and due_at in (held_until, put_off_until) is not true`;

/** The time of a kit and of its consumers. */
export class KitClock implements Clock {
  readonly aheadMs: number = 0;
  /** How far the stored times have moved back. It differs from `aheadMs` if `Date` is fake. */
  movedMs = 0;
  /** The clock stands during `advance`. This has the last move's time by the kit, the database and `performance.now()`, and its transaction. */
  stop: { at: number; storedAt: number; since: number; xid?: string } | undefined;
  /** The clocks of the consumers that were given to `kit.use`. An application's code calls their outboxes. */
  readonly originals = new Set<Clock>();
  readonly now = (): number => this.stop?.at ?? Date.now() + this.aheadMs;
  #updates: string | undefined;

  /** Sets this clock and the originals. Other kits may set those too, so call it whenever the test uses this kit. */
  set(aheadMs = this.aheadMs, movedMs = this.movedMs): void {
    const get = (): number => (this.stop ? this.stop.at - Date.now() : aheadMs);
    for (const clock of [this, ...this.originals]) Object.defineProperty(clock, "aheadMs", { get });
    this.movedMs = movedMs;
  }

  /** Lets so many milliseconds pass in these schemas, and takes back the real time since `stop`. The first must be `inbox`. */
  async move(stores: readonly StoreCore[], ms: number): Promise<void> {
    this.#updates ??= await onlyValue<string>(query(stores[0]!, updatesSql));
    const now = await onlyValue<number>(query(stores[0]!, "select floor(date_part('epoch', now()) * 1000)"));
    const { at = this.now(), storedAt = now, xid = null } = this.stop ?? {};
    this.stop = { at: at + ms, storedAt: now, since: performance.now() };
    this.set(this.stop.at - Date.now(), this.movedMs + storedAt + ms - now);
    for (const store of stores) {
      await query(store, backdateSql, [storedAt, xid, at]);
      this.stop.xid = await onlyValue(query(store, moveSql(this.#updates), [storedAt + ms - now, storedAt]));
    }
  }
}
