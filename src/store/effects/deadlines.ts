import { numberArray } from "../array.ts";
import { query, type StoreCore } from "../connection.ts";
import type { TakenMessage } from "../queue/take.ts";

/** An effect in the hands of a relay. Times come from `performance.now()`, and are never later than the true ones. */
export interface TakenEffect extends TakenMessage {
  /** When its lifetime ends. */
  readonly expiresAt?: number | undefined;
  /** When it was first sent, not counting attempts before a decision about it. */
  readonly firstTriedAt?: number | undefined;
  /** Whether an earlier attempt may have arrived. */
  readonly mayHaveArrived?: boolean | undefined;
  /** Set if it was found just now that another effect has reserved its id. */
  readonly sharesId?: boolean | undefined;
}

interface DeadlineRow {
  readonly position: string;
  readonly leftMs: number | undefined;
  readonly triedMs: number | undefined;
  readonly unclear: boolean | undefined;
}

/**
 * By `waiting_pkey`, and by `quarantine_digest` and `attempt_digest` for the few that have a row in the answer. A relay that
 * died ($2) recorded no attempt, so it may have sent the effect from the start.
 */
const deadlinesSql = `
select w.position::text as "position",
       (extract(epoch from w.expires_at - statement_timestamp()) * 1000)::float8 as "leftMs",
       (extract(epoch from statement_timestamp() - least(
          tried.first_at,
          case when w.position = any ($2::text::bigint[]) then coalesce(decided.at, w.stored_at) end)) * 1000)::float8 as "triedMs",
       tried.unclear
  from inbox.waiting w
 cross join lateral (select max(q.decided_at) as at from inbox.quarantine q where q.digest = w.digest) decided
 cross join lateral (select min(a.at - coalesce(a.took_ms, 0) * interval '1 millisecond')
                              filter (where a.at > coalesce(decided.at, '-infinity')) as first_at,
                            bool_or(a.outcome = 'ambiguous') as unclear
                       from inbox.attempt a where a.digest = w.digest) tried
 where w.position = any ($1::text::bigint[])
   and (w.expires_at is not null or w.attempts + w.deferrals > 0 or w.position = any ($2::text::bigint[]))`;

/** Adds what limits the time in which effects may be sent. */
export async function withDeadlines(
  store: StoreCore,
  effects: readonly TakenMessage[],
): Promise<readonly TakenEffect[]> {
  const askedAt = performance.now();
  const rows = await query<DeadlineRow>(store, deadlinesSql, [
    positionsOf(effects),
    positionsOf(effects.filter(({ suspect }) => suspect)),
  ]);
  const byPosition = new Map(rows.map((row) => [row.position, row]));
  return effects.map((taken) => {
    const row = byPosition.get(taken.position);
    if (row === undefined) return taken;
    return {
      ...taken,
      expiresAt: row.leftMs === undefined ? undefined : askedAt + row.leftMs,
      firstTriedAt: row.triedMs === undefined ? undefined : askedAt - row.triedMs,
      mayHaveArrived: taken.suspect || row.unclear === true,
    };
  });
}

const positionsOf = (effects: readonly TakenMessage[]): string =>
  numberArray(effects.map(({ position }) => position));
