import type { Identity } from "../../message/message.ts";
import { hexArray, textArray } from "../array.ts";
import { query, queryByIndex, type StoreCore } from "../connection.ts";
import { destinationQueue } from "../queue/queue-name.ts";

/** How an effect ended, or that it did not. */
export interface EffectEnd {
  readonly digest: string;
  /** `undefined`: it waits, or needs a decision. */
  readonly outcome: "sent" | "expired" | "ambiguous" | "discarded" | "cancelled" | undefined;
  readonly quarantined: boolean;
  readonly result: string | undefined;
  readonly status: number | undefined;
  readonly at: Date | undefined;
}

/** An effect by its name, and the digest of that. */
export interface NamedEffect extends Identity {
  readonly destination: string;
  readonly digest: string;
}

/**
 * By primary keys, attempt_digest and quarantine_digest. What was never unpacked is looked for in the bundles. An effect that does
 * not wait and has no such attempt was discarded, and its body is deleted. The first confirmation stands, whatever becomes of a resend.
 */
const endsSql = `
select replace(d.digest::text, '-', '') as digest, 
       coalesce(case when a.outcome <> 'sent' and a.unclear then 'ambiguous' when a.outcome = 'rejected' then 'cancelled' end, a.outcome,
                case when f.digest is not null and coalesce(w.state, 'discarded') = 'discarded' then 'discarded' end)
         as outcome,
       coalesce(w.state = 'quarantined' and w.source <> '(resend)', false) as quarantined, a.result, a.status, coalesce(a.at, q.decided_at) as at
  from unnest($1::text::uuid[], $2::text::text[], $3::text::text[]) as d (digest, queue, id)
  left join inbox.effect f on f.digest = d.digest
  left join inbox.waiting w on w.position = f.position
  left join lateral (select a.outcome, a.result, a.status, a.at,
                            exists (select from inbox.attempt u
                                     where u.digest = f.digest and inbox.is_unclear(u.outcome, u.code, u.result)) as unclear
                       from inbox.attempt a
                      where a.digest = f.digest and (a.outcome in ('sent', 'expired') or a.code = 'cancelled')
                      order by case when a.outcome = 'sent' then a.at end, a.at desc limit 1) a on true
  left join lateral (select q.decided_at from inbox.quarantine q
                      where q.digest = f.digest and q.status = 'discarded' and coalesce(w.state, 'discarded') = 'discarded'
                      order by q.id desc limit 1) q on true
 where f.digest is not null
    or exists (select from inbox.effect_bundle b
                cross join unnest(b.tenants::text[], b.producers::text[], b.ids::text[]) as e (tenant, producer, id)
                where b.queue = d.queue and e.id = d.id
                  and inbox.digest_of(b.queue, e.tenant, e.producer, e.id) = d.digest)`;

/** What became of effects. Effects that were never requested, or are deleted, are left out. */
export async function effectEnds(
  store: StoreCore,
  effects: readonly NamedEffect[],
): Promise<readonly EffectEnd[]> {
  const rows = await query<EffectEnd>(store, endsSql, [
    hexArray(effects.map(({ digest }) => digest)),
    textArray(effects.map(({ destination }) => destinationQueue(destination))),
    textArray(effects.map(({ id }) => id)),
  ]);
  return Promise.all(
    rows.map(async (row) =>
      row.result === undefined ? row : { ...row, result: await store.sealer.openText(row.result) },
    ),
  );
}

/** By attempt_digest. */
const statusesSql = `
select d.digest, a.status
  from unnest($1::text::text[]) as d (digest)
 cross join lateral (select a.status from inbox.attempt a where a.digest = d.digest::uuid and a.status is not null order by a.at desc limit 1) a`;

/** The last status that each of these effects has got, by its digest. */
export async function lastStatuses(
  store: StoreCore,
  digests: readonly string[],
): Promise<Map<string, number>> {
  const rows = await queryByIndex<{ digest: string; status: number }>(store, statusesSql, [
    textArray(digests),
  ]);
  return new Map(rows.map(({ digest, status }) => [digest, status]));
}

/** By attempt_digest. */
const lastTriedSql = `
select d.digest
  from unnest($1::text::text[]) as d (digest)
 cross join lateral (select a.at from inbox.attempt a
                      where a.digest = d.digest::uuid and a.outcome <> 'expired' and coalesce(a.code, '') not in ('renewed', 'cancelled')
                      order by a.at desc limit 1) a
 order by a.at desc limit 1`;

/** The digest of the effect, among these, that a relay has last tried to send. */
export const lastTried = async (store: StoreCore, digests: readonly string[]): Promise<string | undefined> =>
  (await queryByIndex<{ digest: string }>(store, lastTriedSql, [textArray(digests)]))[0]?.digest;
