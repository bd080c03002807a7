import { textArray } from "../array.ts";
import { queryByIndex, type StoreCore } from "../connection.ts";

/** When an effect that waits was stored, and when its delay has ended. Both are milliseconds since 1970, by the database's clock. */
export interface DueTimes {
  /** The start of the transaction that has requested it. */
  readonly storedAt: number;
  /** `undefined` if it has no delay, or a retry has taken the delay's place. */
  readonly dueAt: number | undefined;
}

/** By `effect_pkey` and `waiting_pkey`. */
const dueTimesSql = `
select d.digest, floor(extract(epoch from w.stored_at) * 1000)::float8 as "storedAt",
       case when w.last_failed_at is null and w.put_off_until is null then floor(extract(epoch from w.due_at) * 1000)::float8 end as "dueAt"
  from unnest($1::text::text[]) as d (digest)
 cross join lateral (select f.position from inbox.effect f where f.digest = d.digest::uuid offset 0) f
 cross join lateral (select w.stored_at, w.due_at, w.last_failed_at, w.put_off_until from inbox.waiting w
                      where w.position = f.position offset 0) w`;

/** Returns the times of those effects that still wait, by digest. */
export async function dueTimes(store: StoreCore, digests: readonly string[]): Promise<Map<string, DueTimes>> {
  const rows = await queryByIndex<DueTimes & { digest: string }>(store, dueTimesSql, [textArray(digests)]);
  return new Map(rows.map((row) => [row.digest, row]));
}
