// No index has the ids of effects, because every effect would have to write it. The effects of a message are found by the time of its
// transaction. Only if that time is not enough, an erasure scans the tables.
import { hexArray, textArray } from "../array.ts";
import { columnOf, onlyValue, type Connection } from "../connection.ts";
import { among, hexOf } from "../digest-sql.ts";
import { fewMessages, requestedNear, requestedWith, sharedTimes } from "./requested-with.ts";
import { effectsWindowSql } from "./set-window.ts";
import {
  followsFrom,
  leadsTo,
  storedEffects,
  type ErasedEffect,
  type StoredEffect,
} from "./stored-effects.ts";

/** Whose effects to find. */
export interface Requesters {
  /** Of messages. */
  readonly digests: readonly string[];
  /** Their tenant, if the caller knows it. */
  readonly tenant?: string;
  readonly reachesHistory: boolean;
}

/** Whether an effect's id begins with one of the digests in parameter 1. */
export const isDerived = "left(e.message_id, 33) in (select d || '-' from unnest($1::text::text[]) d)";

/**
 * By the indexes on digests. Whether a message may have been applied at a time that the ledger lacks, or that the cleanup of effects has passed.
 * An unprocessed message may repeat one that a route without ids has applied. So may any message, if effects outlast its consumer's ids.
 */
const lacksTimeSql = (reachesHistory: boolean): string => `
select count(*) > 0
  from (select coalesce(statement_timestamp() - (${effectsWindowSql}) * interval '1 millisecond', '-infinity') as cut offset 0) w, unnest($1::text::uuid[]) d (digest)
  left join lateral (select m.digest, m.processed_at, m.consumer from inbox.ledger m where m.digest = d.digest limit 1) m on true
 where m.processed_at < w.cut or m.digest is not null and m.processed_at is null or exists (
         select from inbox.retention k where k.consumer in (m.consumer, '') and m.digest is not null and k.deleted_to > w.cut
         union all select from inbox.quarantine q where q.digest = d.digest and (m.digest is null or q.code = 'late')
         union all select from inbox.attempt a where a.digest = d.digest and m.digest is null
         union all select from inbox.response r where r.digest = d.digest and m.digest is null
         ${reachesHistory ? "union all select from inbox.inbox_history h where h.digest = d.digest and h.outcome = 'applied' and (m.processed_at is null or h.handled_at < w.cut)" : ""})`;

/** By the indexes on digests. It tries the ids in parameter 2 with each destination and producer, and with the messages' tenants or none. */
const likelySql = (reachesHistory: boolean): string => `
select ${hexOf("d.digest")} as digest
  from (select inbox.digest_of(s.queue, t.tenant, s.producer, i.id) as digest
          from (select p.queue, p.producer from inbox.producer_slots p
                union select q.queue, k.consumer from inbox.retention k,
                       (select s.queue from inbox.slot s where starts_with(s.queue, '>') except select p.queue from inbox.producer_slots p
                        union (select u.queue from inbox.unsorted_queue u limit 1000)) q) s,
               (select m.tenant from inbox.ledger m where m.digest ${among("$1")} union select unnest(array['', $3::text])) t,
               unnest($2::text::text[]) i (id) offset 0) d
 where exists (select from inbox.effect f where f.digest = d.digest union all select from inbox.quarantine q where q.digest = d.digest
               ${reachesHistory ? "union all select from inbox.inbox_history h where h.digest = d.digest" : ""} offset 0)`;

/** Scans for effects, and for the messages that they have become, whose ids follow from messages or are in parameter 2. */
const scanSql = (reachesHistory: boolean): string => `
select distinct ${hexOf("e.digest")} as digest
  from (select queue, producer, message_id, digest from inbox.waiting
        union all select queue, producer, message_id, digest from inbox.quarantine
        union all select queue, producer, message_id, digest from inbox.attempt
        union all select consumer, producer, message_id, digest from inbox.ledger
        ${reachesHistory ? "union all select consumer, producer, message_id, digest from inbox.inbox_history" : ""}) e
 where (starts_with(e.queue, '>') or starts_with(e.producer, '>')) and e.digest is not null and (${isDerived} or e.message_id ${among("$2", "text")})`;

/** The effects with these ids that have the tenant of one of the messages, or none. */
export async function likelyEffects(connection: Connection, of: Requesters, ids: readonly string[]) {
  const values = [hexArray(of.digests), textArray(ids), of.tenant ?? ""];
  const digests = await columnOf("digest", connection.rows(likelySql(of.reachesHistory), values));
  return storedEffects(connection, digests, of.reachesHistory);
}

async function scan(connection: Connection, of: Requesters, ids: readonly string[] = []) {
  const rows = connection.rows(scanSql(of.reachesHistory), [hexArray(of.digests), textArray(ids)]);
  return storedEffects(connection, await columnOf("digest", rows), of.reachesHistory);
}

/**
 * Whether the effects in `timed` include all whose ids follow from the messages. A route without ids may have applied a message before, and
 * have kept no trace of that. The first ids of its effects show it.
 */
async function areAll(connection: Connection, of: Requesters, timed: readonly string[]): Promise<boolean> {
  const { digests, reachesHistory } = of;
  if (digests.length > fewMessages) return false;
  if (await onlyValue(connection.rows(lacksTimeSql(reachesHistory), [hexArray(digests)]))) return false;
  const ids = digests.flatMap((digest) => [0, 1, 2, 3].map((index) => `${digest}-${index}`));
  return (await likelyEffects(connection, of, ids)).every(({ digest }) => timed.includes(digest));
}

const isIn = (named: readonly ErasedEffect[] | undefined, { destination, id }: ErasedEffect): boolean =>
  named?.some((one) => one.destination === destination && one.id === id) === true;

/** What the tables have under these names. It looks at other tenants and unlisted producers only if a name is unknown otherwise. */
export async function namedEffects(connection: Connection, of: Requesters, named: readonly ErasedEffect[]) {
  const ids = named.map(({ id }) => id);
  const found = of.tenant === undefined || ids.length === 0 ? [] : await likelyEffects(connection, of, ids);
  const all = named.every((one) => isIn(found, one)) ? found : await scan(connection, of, ids);
  return all.filter((one) => isIn(named, one));
}

/**
 * The effects of messages: those whose ids are `derived` from them, and those that are `linked` to each transaction. An effect with an id of
 * its own is tied to its message only by the time of that transaction. If that fits other messages too, the effect is doubtful unless the
 * operator has `named` it. An erasure never passes over a doubtful effect in silence: it reports each as left, or as dismissed if the operator
 * has answered with a list, which may be empty.
 */
export async function findEffects(connection: Connection, of: Requesters, named?: readonly ErasedEffect[]) {
  const { digests, reachesHistory } = of;
  const isTarget = new Set(digests);
  const near = reachesHistory ? await requestedNear(connection, digests) : [];
  const requested = [...(await requestedWith(connection, digests)), ...near];
  const timed = requested.flatMap((one) => one.effects);
  const rows = await storedEffects(connection, timed, reachesHistory);
  const stored = Map.groupBy(rows, ({ digest }) => digest);
  const rowsOf = (effects: readonly string[]): StoredEffect[] =>
    effects.flatMap((digest) => stored.get(digest) ?? []);
  const isOther = (one: StoredEffect): boolean => !followsFrom(one, isTarget);
  const candidates = (await areAll(connection, of, timed)) ? rows : await scan(connection, of);
  // If all effects of a transaction follow from one of the messages, it does not matter what else it has applied.
  const times = requested.flatMap(({ at, messages, effects }) =>
    at && (messages.length > 1 || rowsOf(effects).some(isOther)) ? at : [],
  );
  const others = rows.filter((one) => one.isDerived && isOther(one)).map(({ id }) => id.slice(0, 32));
  const shared = await sharedTimes(connection, digests, { times, others });
  const isShared = (at: string | undefined): boolean => at === undefined || shared.has(at);
  // A passed-on message that keeps nothing may still have effects.
  const passed = requested
    .flatMap(({ at, effects }) => (isShared(at) ? rowsOf(effects) : []))
    .flatMap((one) => one.passedOn ?? []);
  const leads = new Set((await requestedWith(connection, passed)).flatMap((one) => one.messages));
  const mayHold = ({ hasContent, passedOn }: StoredEffect): boolean =>
    passedOn?.some((one) => !isTarget.has(one) && (hasContent || leads.has(one))) ?? hasContent;
  const linked = requested.map(({ at, messages, tenants, effects }) => {
    if (!isShared(at)) return { messages, effects, doubtful: [] };
    const possible = rowsOf(effects).filter(
      ({ tenant }) => !tenant || tenants.includes("") || tenants.includes(tenant),
    );
    const doubtful = possible.filter((one) => mayHold(one) && !one.isDerived && !isIn(named, one));
    return { messages, effects: possible.flatMap((one) => (isIn(named, one) ? one.digest : [])), doubtful };
  });
  return { linked, derived: candidates.filter((one) => !isOther(one)).flatMap(leadsTo) };
}
