import { nullableNumberArray, numberArray, textArray } from "../array.ts";
import {
  onlyValue,
  query,
  queryCommitted,
  queryOften,
  type Connection,
  type StoreCore,
  columnOf,
} from "../connection.ts";
import { ownSlots } from "../effects/producers.ts";
import { destinationPausedSql } from "./pauses.ts";
import { destinationQueue } from "./queue-name.ts";

/** A row of `breaker`. */
export interface StoredBreaker {
  readonly name: string;
  readonly version: number;
  /** JSON. */
  readonly state: string;
  /** How long nothing may be sent, in milliseconds. `undefined` if there is no such wait. */
  readonly pausedForMs: number | undefined;
}

/** A row as it is read. */
export interface ReadBreaker extends StoredBreaker {
  /** Milliseconds since it was saved. */
  readonly ageMs: number;
}

/** The name of a row that is not stored. It is read with the breakers of a destination that someone has paused, which saves a statement. */
export const pausedByOperator = "operator";

/** The value of `breaker.queue` for the consumer or the `ownQueue` in `$1`. */
const queueSql = `(select case when not starts_with(q.name, '>') then q.name when q.low = 0 then q.queue else q.queue || chr(1) || q.low end
                     from ${ownSlots("array[$1::text]")})`;

/** By `breaker_pkey`. A queue that has had no failure lately has no rows. */
const readSql = `
select b.name, b.version, b.state::text as state, greatest(0, b.age)::float8 as "ageMs",
       case when b.paused > 0 then b.paused end::float8 as "pausedForMs"
  from (select b.*, extract(epoch from statement_timestamp() - b.saved_at) * 1000 as age,
               extract(epoch from b.paused_until - statement_timestamp()) * 1000 as paused
          from inbox.breaker b where b.queue = ${queueSql}) b
 where $2::float8 is null or b.age < $2::float8 or b.name = any ($3::text::text[])
union all
select '${pausedByOperator}', 0, '{}', 0, null where ${destinationPausedSql}`;

/** Reads the rows of a queue that were saved within `withinMs`, and those with these `names`. Without `withinMs`, it reads all. */
export const readBreakers = (
  store: StoreCore,
  queue: string,
  { withinMs, names }: { readonly withinMs: number | undefined; readonly names: readonly string[] },
): Promise<readonly ReadBreaker[]> =>
  queryOften<ReadBreaker>(store, readSql, [queue, withinMs, textArray(names)]);

/** By `breaker_pkey`, in one order for all. */
const saveSql = `
insert into inbox.breaker as b (queue, name, version, saved_at, paused_until, state)
select $1::text, r.name, r.version, statement_timestamp(), statement_timestamp() + r.paused_ms * interval '1 millisecond', r.state::jsonb
  from unnest($2::text::text[], $3::text::int[], $4::text::float8[], $5::text::text[]) as r (name, version, paused_ms, state)
 order by r.name
on conflict (queue, name) do update
   set version = excluded.version, saved_at = excluded.saved_at, paused_until = excluded.paused_until, state = excluded.state
 where b.version = excluded.version - 1
returning b.name`;

/** Saves each row, unless another process has saved that version first. Resolves with the names of the saved rows. */
export async function saveBreakers(
  store: StoreCore,
  queue: string,
  rows: readonly StoredBreaker[],
): Promise<readonly string[]> {
  return columnOf(
    "name",
    queryCommitted(store, saveSql, [
      queue.startsWith(">") ? await onlyValue(query(store, `select ${queueSql}`, [queue])) : queue,
      textArray(rows.map(({ name }) => name)),
      numberArray(rows.map(({ version }) => version)),
      nullableNumberArray(rows.map(({ pausedForMs }) => pausedForMs)),
      textArray(rows.map(({ state }) => state)),
    ]),
  );
}

/** The rows `b` of all producers at the destination whose queue is `$1`. */
export const ofAllProducers = "b.queue >= $1::text and b.queue < $1::text || chr(2)";

/** By `breaker_pkey`. */
const liftSql = `
update inbox.breaker b set paused_until = null where ${ofAllProducers} and paused_until > statement_timestamp()
   and ($2::text is null or name in ('', 'asked') or state ->> 'tenant' = $2::text)
returning 1`;

/** Lets the next relay that starts try a destination at once. The evidence of an outage stays. With a tenant, the pauses of other recipients stay. Resolves with false if no pause was stored. */
export const liftStoredPause = async (
  connection: Connection,
  destination: string,
  tenant?: string,
): Promise<boolean> => (await connection.rows(liftSql, [destinationQueue(destination), tenant])).length > 0;

/** A scan of a small table. A destination can ask for a pause of 7 days. */
const forgetSql = `
delete from inbox.breaker where saved_at < statement_timestamp() - interval '8 days'`;

/** Deletes rows that no process goes by any more. */
export async function forgetOldBreakers(connection: Connection): Promise<void> {
  await connection.rows(forgetSql);
}
