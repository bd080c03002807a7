import { hexArray, textArray } from "../array.ts";
import { columnOf, type Connection } from "../connection.ts";
import { among, hexOf } from "../digest-sql.ts";

/** A transaction that has applied some of the messages, and the effects that it has requested. */
export interface Requested {
  /** When it began. `undefined`: unknown, so the effects may be those of other messages too. */
  readonly at?: string;
  readonly messages: readonly string[];
  readonly tenants: readonly string[];
  /** Without those in bundles. */
  readonly effects: readonly string[];
}

/** For more messages, one scan costs less than a search for each. */
export const fewMessages = 50;

/** The times of the transactions that have given each effect a body. */
const written = `(select f.digest, f.requested_at from inbox.effect f union all select r.digest, r.replaced_at from inbox.replacement r)`;

/** An effect with an id of its own only has the time of its message. By primary keys, effect_requested, replacement_time and a scan of the bundles. */
const requestedSql = (areFew: boolean): string => `
with applied as (
  select m.processed_at as at, json_agg(${hexOf("m.digest")}) as messages, json_agg(distinct m.tenant) as tenants
    from inbox.ledger m where m.digest ${among("$1")} and m.processed_at is not null group by 1
)
select to_json(a.at) #>> '{}' as at, a.messages, a.tenants, coalesce(f.effects, '[]') as effects
  from applied a
  left join (select f.requested_at as at, json_agg(distinct ${hexOf("f.digest")}) as effects from ${written} f
              where f.requested_at ${areFew ? "= any (array(select at from applied))" : "in (select at from applied)"} group by 1) f on f.at = a.at
 where f.at is not null or a.at in (select b.requested_at from inbox.effect_bundle b)`;

/** The effects that were requested or replaced together with messages. */
export async function requestedWith(
  connection: Connection,
  digests: readonly string[],
): Promise<Requested[]> {
  if (digests.length === 0) return [];
  if (digests.length > fewMessages) return connection.rows(requestedSql(false), [hexArray(digests)]);
  // The planner expects a BRIN index to be useless once pages are used again, or for several times.
  void connection.rows("set local enable_seqscan = off");
  const requested = await connection.rows<Requested>(requestedSql(true), [hexArray(digests)]);
  void connection.rows("set local enable_seqscan to default");
  return requested;
}

/** During a rename, one transaction stores a message's id under two names. */
const sharedSql = (which: string): string => `
select distinct to_json(o.processed_at) #>> '{}' as at from inbox.ledger o
 where o.processed_at ${among("$2", "timestamptz")} ${which}
   and (o.processed_at, o.tenant, o.producer, o.message_id) not in (
         select m.processed_at, m.tenant, m.producer, m.message_id from inbox.ledger m where m.digest ${among("$1")} and m.processed_at is not null)`;

/**
 * Those of the `times` at which a transaction has applied other messages too. It tries the `others` by primary key. But only a scan of the
 * ledger proves that a message was alone: the rows of a transaction go wherever a page has room.
 */
export async function sharedTimes(
  connection: Connection,
  digests: readonly string[],
  { times, others }: Record<"times" | "others", readonly string[]>,
): Promise<ReadonlySet<string>> {
  const find = async (which: string, open: readonly string[], ...more: string[]): Promise<string[]> =>
    open.length === 0
      ? []
      : columnOf("at", connection.rows(sharedSql(which), [hexArray(digests), textArray(open), ...more]));
  const shared = new Set(await find(`and o.digest ${among("$3")}`, times, hexArray(others)));
  return shared.union(
    new Set(
      await find(
        "",
        times.filter((at) => !shared.has(at)),
      ),
    ),
  );
}

/**
 * Scans, if there is such a message. A route may keep no ids, or keep them for a shorter time than its history. An effect that has the time
 * of an id in the ledger is that message's. The attempts rule out most others: those with a derived id, or for another tenant.
 */
const nearSql = `
with kept as (
  select date_trunc('minute', h.handled_at) + n * interval '1 minute' as at, h.digest, h.tenant from inbox.inbox_history h, generate_series(-1, 1) n
   where h.digest ${among("$1")} and h.outcome = 'applied' and not exists (select from inbox.ledger m where m.digest = h.digest offset 0)
)
select a.messages, a.tenants, f.effects
  from (select k.at, json_agg(${hexOf("k.digest")}) as messages, json_agg(distinct k.tenant) as tenants from kept k group by 1) a
  join (select date_trunc('minute', f.at) as at, json_agg(${hexOf("f.digest")}) as effects
          from (select f.digest, f.requested_at as at from ${written} f
                 where not exists (select from inbox.ledger m where m.processed_at = f.requested_at)
                union all select h.digest, h.handled_at from inbox.inbox_history h
                 where h.consumer >= '>' and h.consumer < '?' and not exists (select from inbox.effect f where f.digest = h.digest)) f
         where exists (select from kept) and date_trunc('minute', f.at) in (select at from kept)
           and not exists (select from inbox.attempt t where t.digest = f.digest and (t.message_id ~ '^[0-9a-f]{32}-[0-9]+$'
                              or t.tenant <> '' and t.tenant not in (select tenant from kept) and '' not in (select tenant from kept)))
         group by 1) f on f.at = a.at`;

/** The effects that were requested around the time of those messages that only a history knows. */
export const requestedNear = (connection: Connection, digests: readonly string[]): Promise<Requested[]> =>
  connection.rows(nearSql, [hexArray(digests)]);
