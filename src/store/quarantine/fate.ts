import { query, type StoreCore } from "../connection.ts";
import { detourIn } from "../many-schemas/detour-name.ts";
import { isHomeOf } from "../many-schemas/home.ts";
import { earlierRepairs, isLikeRepaired } from "./quarantine-filter.ts";
import { unansweredIds } from "./unanswered.ts";
import { ignoredDigestSql } from "../ledger/ignored.ts";

/** What became of an entry's message or effect after the decision. */
export interface Fate {
  /**
   * `copy`: it is open, and the same payload was repaired before. `alike`: the same without an id, so it may be another message.
   * `unread`: a malformed delivery waits to be read again. `empty`: the format found no message in it. `failed`: it has a newer entry.
   * `done`: it was applied or sent. `moved`: the schema `inbox` is done with it, and its consumer has many schemas. It went on to its
   * tenant's schema, unless the consumer had only one schema then. `expired`: the lifetime of the effect has ended.
   * `gone`: it no longer waits, and nothing says that it is done.
   */
  readonly is:
    | "undecided"
    | "copy"
    | "alike"
    | "unread"
    | "empty"
    | "discarded"
    | "failed"
    | "waiting"
    | "done"
    | "moved"
    | "expired"
    | "gone";
  /** With `failed`: the newer entry. */
  readonly nextId: string | undefined;
  /** With `waiting`: its state, and how many attempts have failed since the decision. */
  readonly state: "ready" | "scheduled" | "behind" | undefined;
  readonly attempts: number | undefined;
  /** Whether it is an effect that waits or needs a decision past its lifetime. */
  readonly isPastLifetime?: boolean | undefined;
  /** With `undecided`: it is past its lifetime, may have arrived, and has a result route. A retry brings it back to quarantine. */
  readonly mustBeSettled?: boolean | undefined;
  /** With `expired` or `isPastLifetime`: a result route hears that it has expired, so it cannot be renewed. */
  readonly hasResultRoute?: boolean | undefined;
  /** With `done`. */
  readonly doneAt: Date | undefined;
  /** The id that a repair gave it, while the ledger has it. */
  readonly newId: string | undefined;
  readonly newProducer: string | undefined;
  /** How many messages a format has found in a malformed delivery. */
  readonly messages: number | undefined;
  /** With `unread`: who has retried it, and whose format is needed. */
  readonly retriedBy: string | undefined;
  readonly source: string | undefined;
}

/** By primary keys, quarantine_next, quarantine_digest and attempt_digest. */
const fateSql = `
select case when q.status = 'open' then case when q.reread_by is not null then 'unread'
                                             when exists (select from ${earlierRepairs} and r.fingerprint = q.fingerprint) then 'copy'
                                             when ${isLikeRepaired} then 'alike'
                                             else 'undecided' end
            when q.status = 'discarded' then case when q.reread_as is null then 'discarded' else 'empty' end
            when later.id is not null then 'failed'
            when w.state is not null then 'waiting'
            when done.at is not null then 'done'
            when ended.outcome = 'expired' then 'expired'
            when ended.code in ('endpoint-gone', 'cancelled') then 'discarded'
            else 'gone' end as "is",
       own.expires_at <= statement_timestamp() as "isPastLifetime",
       later.id::text as "nextId", w.state, w.attempts, done.at as "doneAt", renamed.message_id as "newId",
       renamed.producer as "newProducer", cardinality(q.reread_as) as messages, d.decided_by as "retriedBy", own.source, q.queue,
       q.producer, case when own.position is null then ended.at::text end as "endedAt"
  from inbox.quarantine q
 cross join lateral (select coalesce(q.reread_as, array[coalesce(q.repaired_digest, q.digest)]) as digests) c
 cross join lateral (select least((select min(n.id) from inbox.quarantine n where n.previous_id = q.id),
                                  (select min(n.id) from inbox.quarantine n where n.digest = any (q.reread_as) and n.id > q.id)) as id) later
 cross join lateral (select coalesce((select max(m.processed_at) from inbox.ledger m where m.digest = any (c.digests)),
                                     (select max(m.processed_at) from inbox.ledger m where m.digest = ${ignoredDigestSql("c.digests[1]")}),
                                     (select max(a.at) from inbox.attempt a where a.digest = q.digest and a.outcome = 'sent')) as at) done
  left join lateral (
    select w.state, w.attempts from inbox.waiting w
     where w.position = any (q.position || array(select m.position from inbox.message m where m.digest = any (q.reread_as)))
       and w.state in ('ready', 'scheduled', 'behind')
     order by w.position limit 1) w on true
  left join lateral (select a.outcome, a.code, a.at from inbox.attempt a where a.digest = q.digest order by a.at desc limit 1) ended on true
  left join inbox.ledger renamed on renamed.digest = q.repaired_digest and q.repaired_digest is distinct from q.digest
  left join inbox.decision d on d.id = q.reread_by
  left join inbox.waiting own on own.position = q.position
 where q.id = $1::text::bigint`;

interface FateRow extends Fate {
  readonly queue: string;
  readonly producer: string | undefined;
  readonly endedAt: string | undefined;
}

/** It needs a statement of its own, because on Citus a shard cannot call the function. */
const routeSql =
  "select r.source from inbox.result_route_at($1::text, $2::text, $3::text::timestamptz) r where r.source is not null";

/** What became of an entry that exists. */
export async function fateOf(store: StoreCore, id: string): Promise<Fate | undefined> {
  const [row] = await query<FateRow>(store, fateSql, [id]);
  if (row === undefined) return undefined;
  const { queue, producer, endedAt = "infinity", ...fate } = row;
  if (fate.is === "undecided" && fate.isPastLifetime === true) {
    const unanswered = await unansweredIds(store, { ids: [id] }, { kind: "discard" });
    if (unanswered.length > 0) return { ...fate, mustBeSettled: true };
  }
  if (fate.is === "expired" || fate.isPastLifetime === true) {
    const routes = await query(store, routeSql, [queue, producer, endedAt]);
    return { ...fate, hasResultRoute: routes.length > 0 };
  }
  // The schema `inbox` is done with a message as soon as the tenant's schema has it, even in quarantine.
  return fate.is === "done" && (await mayPassOn(store, queue))
    ? { ...fate, is: "moved", doneAt: undefined }
    : fate;
}

/** `loans@tenant_a` holds messages of a schema that was away, but `loans@2` is a version of a projection. */
async function mayPassOn(store: StoreCore, queue: string): Promise<boolean> {
  if (await isHomeOf(store, queue)) return true;
  const detour = detourIn(queue);
  return detour !== undefined && !/^\d+$/.test(detour.schema) && isHomeOf(store, detour.consumer);
}
