import { hexArray } from "../array.ts";
import { columnOf, type Connection } from "../connection.ts";

/** A transaction that has applied some of the messages, and the effects that it has requested. */
export interface Requested {
  readonly messages: readonly string[];
  readonly tenants: readonly string[];
  readonly effects: readonly string[];
  /** Whether the effects may be those of other messages too. */
  readonly isShared: boolean;
}

/** During a rename, one transaction stores a message's id under two names. */
const identity = "(m.tenant, m.producer, m.message_id)";

/** An effect with an id of its own only has the time of its message. By one scan of the ledger, and effect_requested. */
const requestedSql = `
with applied as (
  select m.processed_at as at, json_agg(replace(m.digest::text, '-', '')) filter (where d is not null) as messages,
         json_agg(distinct m.tenant) filter (where d is not null) as tenants,
         count(distinct ${identity}) > count(distinct ${identity}) filter (where d is not null) as shared
    from inbox.ledger m left join unnest($1::text::uuid[]) d on d = m.digest
   where m.processed_at in (select o.processed_at from inbox.ledger o where o.digest in (select unnest($1::text::uuid[])))
   group by 1
)
select a.messages, a.tenants, f.effects, a.shared as "isShared"
  from applied a
  join (select f.requested_at as at, json_agg(replace(f.digest::text, '-', '')) as effects from inbox.effect f
         where f.requested_at in (select at from applied) group by 1) f on f.at = a.at`;

/** The effects that were requested together with messages. */
export const requestedWith = (connection: Connection, digests: readonly string[]): Promise<Requested[]> =>
  connection.rows(requestedSql, [hexArray(digests)]);

/**
 * Scans, if there is such a message. A route may keep no ids, or keep them for a shorter time than its history. An effect that has the time
 * of an id in the ledger is that message's.
 */
const nearSql = `
with applied as (
  select date_trunc('minute', h.handled_at) + n * interval '1 minute' as at, json_agg(replace(h.digest::text, '-', '')) as messages,
         json_agg(distinct h.tenant) as tenants
    from inbox.inbox_history h, generate_series(-1, 1) n
   where h.digest in (select unnest($1::text::uuid[])) and h.outcome = 'applied'
     and not exists (select from inbox.ledger m where m.digest = h.digest offset 0)
   group by 1
)
select a.messages, a.tenants, f.effects, true as "isShared"
  from applied a
  join (select date_trunc('minute', f.at) as at, json_agg(replace(f.digest::text, '-', '')) as effects
          from (select f.digest, f.requested_at as at from inbox.effect f
                 where not exists (select from inbox.ledger m where m.processed_at = f.requested_at)
                union all select h.digest, h.handled_at from inbox.inbox_history h
                 where h.consumer >= '>' and h.consumer < '?' and not exists (select from inbox.effect f where f.digest = h.digest)) f
         where exists (select from applied) and date_trunc('minute', f.at) in (select at from applied) group by 1) f on f.at = a.at`;

/** The effects that were requested around the time of those messages that only a history knows. */
export const requestedNear = (connection: Connection, digests: readonly string[]): Promise<Requested[]> =>
  connection.rows(nearSql, [hexArray(digests)]);

/** By primary keys, effect_requested and a scan of the bundles. */
const withEffectsSql = `
select replace(m.digest::text, '-', '') as digest from inbox.ledger m
 where m.digest in (select unnest($1::text::uuid[]))
   and m.processed_at in (select f.requested_at from inbox.effect f union all select b.requested_at from inbox.effect_bundle b)`;

/** Those of the messages whose transaction has requested an effect. */
export const withEffects = async (connection: Connection, digests: readonly string[]): Promise<string[]> =>
  columnOf("digest", connection.rows(withEffectsSql, [hexArray(digests)]));
