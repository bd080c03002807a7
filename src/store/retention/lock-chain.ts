import { hasCode } from "../../errors.ts";
import type { Sought } from "../../message/timer-content.ts";
import { hexArray, numberArray } from "../array.ts";
import type { InHand } from "../built-work.ts";
import { transaction, type Connection } from "../connection.ts";
import { among, hexOf, isSibling } from "../digest-sql.ts";
import { lookAgain } from "../queue/parked.ts";
import { findEffects, isDerived, type Requesters } from "./find-effects.ts";
import { nameOf, storedEffects, type ErasedEffect, type StoredEffect } from "./stored-effects.ts";
import { bareTimers, waitingTimers } from "./waiting-timers.ts";

/** An entry that was given back no longer has the payload by which a search would find it. */
const isGivenBack = "q.status in ('retried', 'repaired') and q.code <> 'payload-conflict'";

/** By the indexes on digests, and quarantine_unnamed. It locks the entries in the order in which everyone does. */
const lockEntriesSql = `
select q.id::text as id, q.position::text as position, q.status = 'open' as open, ${isGivenBack} as "isGivenBack",
       case when q.code <> 'payload-conflict' then ${hexOf("q.digest")} end as "failedAs", q.code = 'payload-conflict' as "isConflict",
       replace(array_to_string(array[q.digest, q.repaired_digest] || q.reread_as, ' '), '-', '') as digests
  from inbox.quarantine q
 where q.id = any ($2::text::bigint[] || array(
         select q.id from unnest($1::text::text[]) d cross join lateral (
           select q.id from inbox.quarantine q where ${isSibling("q.digest", "d")} and (q.digest = d::uuid or ${isGivenBack})
           union all select q.id from inbox.quarantine q where q.repaired_digest = d::uuid offset 0) q
         union all select q.id from inbox.quarantine q where q.reread_as is not null and q.reread_as && array(select unnest($1::text::uuid[]))))
 order by q.id for update`;

/** By primary keys. Waits for a worker that is handling the message. */
const lockBodiesSql = `
select w.position::text as position, w.state not in ('discarded', 'quarantined') as waits, ${hexOf("w.digest")} as digest,
       w.state = 'discarded' as "isDiscarded"
  from inbox.waiting w
 where (w.digest ${among("$1")} or w.position ${among("$3", "bigint")})
   and w.position in (select unnest($2::text::bigint[])
                      union all
                      select m.position from inbox.message m where m.digest ${among("$1")})
 order by w.position for update`;

/** By primary key. A resend could otherwise copy a body between the look for unsent effects and the erasure. */
const lockEffectHistorySql = `
select from inbox.inbox_history e where e.digest ${among("$1")} and e.consumer ~ '^>' and e.headers is not null order by e.digest for update`;

/** A scan of the bundles. */
const bundledSql = `
select substr(b.queue, 2) as destination, e.message_id as id
  from inbox.effect_bundle b cross join unnest(b.ids::text[]) as e (message_id) where ${isDerived}`;

/** Runs the transaction of an erasure. For 30 seconds, it begins again if it does not get a lock: see `lockTargets`. */
export const erasing: typeof transaction = async (store, work) => {
  for (const end = performance.now() + 30_000; ;)
    try {
      return await transaction(store, work);
    } catch (error) {
      if (!hasCode(error, "55P03") || performance.now() > end) throw error;
    }
};

/** What to erase. Each statement runs once for all of it. */
export interface Targets extends Requesters {
  /** Entries of quarantine that have no message's id, or are conflicts. */
  readonly entries: readonly string[];
  /** The digests of effects, as `storedEffects` takes them. */
  readonly effects: readonly string[];
  /** Without ids, several events may be applied under one digest. A digest that begins one of these loses only the fingerprints that follow it here. */
  readonly applied?: readonly string[];
  /**
   * Ignored events that a vendor has given one id keep that id in the history. If this is set, only those with these digests and
   * fingerprint modes are erased.
   */
  readonly ignored?: readonly string[];
}

/** The rows of messages that this transaction has locked. */
export interface Locked {
  readonly entries: readonly Entry[];
  readonly bodies: readonly Body[];
}

/**
 * Locks the rows of messages against workers and decisions, in their order. Workers lock a slot first, and relays lock a history in the order
 * of their effects. So each later lock of the erasure gives way before PostgreSQL looks for a deadlock.
 */
async function lockTargets(connection: Connection, targets: Start): Promise<Locked> {
  const [digests, unnamed] = [hexArray(targets.digests), numberArray(targets.entries)];
  const entries = await connection.rows<Entry>(lockEntriesSql, [digests, unnamed]);
  const isUnnamed = new Set(targets.entries);
  const positions = [entries, entries.filter(({ id }) => isUnnamed.has(id))].map(positionsOf);
  const bodies = await connection.rows<Body>(lockBodiesSql, [digests, ...positions]);
  void connection.rows("set local lock_timeout = '200ms'");
  const discarded = bodies.flatMap(({ position, isDiscarded }) => (isDiscarded ? [] : position));
  if (targets.discard) await lookAgain(connection, discarded);
  return { entries, bodies };
}

export type Start = Targets & {
  readonly discard: boolean;
  readonly inHand: InHand | undefined;
  readonly sought?: Sought;
};

/**
 * Locks messages, and follows their effects. The message that a route destination has made of an effect is erased as a message, together
 * with that effect, and so are its own effects, and so on. But such a message may be a job for all customers. So its effect is doubtful, and
 * is followed only if the operator has chosen it, if the message would be discarded, has sent several effects to one destination, or leads
 * to its own destination again. A timer that may stay is neither `unsent` nor doubtful.
 */
export async function lockChain(
  connection: Connection,
  start: Start,
  named: readonly ErasedEffect[] | undefined,
) {
  const chosen = new Set([...start.effects, ...(named ?? []).map(nameOf)]);
  const [given, held] = [new Set(start.digests), new Set(start.inHand?.items.map(({ digest }) => digest))];
  // Each passed-on message, with the messages that have requested its effect, and the effects that lead to it.
  const found = new Map<string, { messages: readonly string[]; via: readonly StoredEffect[] }>();
  const jobs = new Set<StoredEffect>();
  const doubt = (one: StoredEffect | undefined): void => {
    if (one !== undefined && !chosen.has(one.digest) && !chosen.has(nameOf(one))) jobs.add(one);
  };
  void connection.rows("set local lock_timeout = '5s'");
  // Workers and relays go on meanwhile, so only a round that finds nothing new is complete.
  for (;;) {
    const count = found.size + jobs.size;
    const passedOn = new Map(found.entries().filter(([, { via }]) => !via.some((one) => jobs.has(one))));
    const message = { ...start, digests: [...given, ...passedOn.keys()] };
    const locked = await lockTargets(connection, message);
    // First, because a relay may unpack a bundle at any moment.
    const bundled = await connection.rows<UnsentEffect>(bundledSql, [hexArray(message.digests)]);
    const { linked, derived } = await findEffects(connection, message, named);
    const targets = { ...message, effects: [...start.effects, ...linked.flatMap((one) => one.effects)] };
    const effects = [...targets.effects, ...derived];
    if (start.reachesHistory) await connection.rows(lockEffectHistorySql, [hexArray(effects)]);
    const own = await storedEffects(connection, effects, start.reachesHistory);
    const unsent = [...own.filter((one) => one.isUnsent), ...bundled];
    const requesters = new Map(linked.flatMap((one) => one.effects.map((effect) => [effect, one.messages])));
    for (const { digest, isDiscarded } of start.discard ? locked.bodies : [])
      if (!isDiscarded) doubt(found.get(digest ?? "")?.via.at(-1));
    const sentTo = new Set<string>();
    for (const effect of own) {
      const messages = effect.isDerived ? [effect.id.slice(0, 32)] : (requesters.get(effect.digest) ?? []);
      const via = found.get(messages[0] ?? "")?.via ?? [];
      for (const one of via) if (one.destination === effect.destination) doubt(one);
      if (sentTo.size === sentTo.add(`${messages[0]} ${effect.destination}`).size) doubt(via.at(-1));
      for (const digest of effect.passedOn ?? [])
        if (held.has(digest)) unsent.push(...(start.inHand!.entersHistory ? [effect] : []));
        else if (!given.has(digest) && !found.has(digest))
          found.set(digest, { messages, via: [...via, effect] });
    }
    if (found.size + jobs.size > count) continue;
    for (const { messages, via } of found.values())
      if (via.findIndex((one) => jobs.has(one)) === via.length - 1)
        linked.push({ messages, effects: [], doubtful: via.slice(-1) });
    const waiting = own.flatMap((one) =>
      one.isUnsent && !one.passedOn?.some((digest) => held.has(digest)) ? one.digest : [],
    );
    const timers = await waitingTimers(connection, waiting, start.sought);
    const doubted = linked.flatMap((one) => one.doubtful);
    const bare = await bareTimers(connection, doubted, start.sought);
    return {
      targets,
      locked,
      linked: linked.map((one) => ({
        ...one,
        doubtful: one.doubtful.filter(({ digest }) => !bare.has(digest)),
      })),
      unsent: unsent.flatMap((one): UnsentEffect[] => {
        const timer = timers.get(one.digest ?? "");
        return timer?.mayStay === true ? [] : [{ ...one, dueAt: timer?.dueAt }];
      }),
      passedOn,
      own,
    };
  }
}

interface UnsentEffect extends ErasedEffect {
  /** `undefined` in a bundle. */
  readonly digest: string | undefined;
  /** Set for a timer. */
  readonly dueAt?: Date | undefined;
}

interface Entry {
  readonly id: string;
  readonly position: string;
  readonly open: boolean;
  readonly isGivenBack: boolean;
  /** The digest under which its attempts were recorded. A conflict has had no attempt. */
  readonly failedAs: string | undefined;
  readonly isConflict: boolean;
  /** Those of the messages that it belongs to, with spaces between them. */
  readonly digests: string;
}

interface Body {
  readonly position: string;
  readonly waits: boolean;
  readonly isDiscarded: boolean;
  readonly digest: string | undefined;
}

export const positionsOf = (rows: readonly { readonly position: string }[]): string =>
  numberArray(rows.map(({ position }) => position));
