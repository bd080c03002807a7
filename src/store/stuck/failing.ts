import { textArray } from "../array.ts";
import { queryByIndex, type StoreCore } from "../connection.ts";
import { afterHomePauses } from "../many-schemas/home-pauses.ts";
import { openErrors } from "../quarantine/quarantine-row.ts";
import { queueColumns, queueOf, type QueueFilter } from "../queue/queue-name.ts";
import { withoutPaused } from "./paused-sources.ts";
import { decidedAt, queueNames, runningQueues } from "./queue-names.ts";
import { withRoutes } from "../queue/route-names.ts";
import { ignoredDigestSql } from "../ledger/ignored.ts";

/** Where the counts of one consumer or destination end, so that they are fast. */
export const mostStuck = 1_000;

/** A message or an effect whose last attempt failed, and that is not in quarantine. */
export interface Failing extends QueueFilter {
  /** `attempt`: the inbox tries it again. `sender`: nothing is stored, so its sender must deliver it again. */
  readonly waitsFor: "attempt" | "sender";
  readonly source: string | undefined;
  readonly route?: string | undefined;
  readonly tenant: string;
  readonly producer: string;
  readonly messageId: string;
  readonly code: string;
  readonly error: string | undefined;
  /** Since its first failure, in milliseconds. */
  readonly forMs: number;
  readonly lastFailedAt: Date;
}

/** The oldest rows `w` of the queue `n` that wait after a failure, without some sources. By waiting_failing. */
export const oldestFailed = (without = "'{}'::text[]"): string => `(
  select w.* from inbox.waiting w
   where w.queue = n.queue and w.state = 'scheduled' and w.last_code <> 'handler-deferred' and w.source <> all (${without})
   order by w.stored_at limit ${mostStuck + 1}) w`;

/** By attempt_digest. A message has no attempt for a failure that does not count. */
const stored = (without: string, code: string): string => `
select w.queue, 'attempt' as waits_for, w.source, w.tenant, w.producer, w.message_id, w.last_code as code, w.last_error as error,
       w.last_failed_at as last_at, w.digest, w.slot / 64 * 64 as first_slot,
       greatest(coalesce((select min(a.at) from inbox.attempt a where a.digest = w.digest and (w.source <> '(resend)' or a.position = w.position)),
                         case when w.deferrals = 1 then w.last_failed_at else w.stored_at end),
                ${decidedAt("w.digest")}) as since
  from ${oldestFailed(without)} where ${code} is null or w.last_code = ${code}`;

/**
 * By attempt_awaited, and the primary keys of the ledger. No sender says that it has given up, so a message counts for a day after
 * its last attempt. One that holds its lane counts until its next attempt is overdue, because its process may have died.
 * A busy copy may be recorded after its twin was ignored, and the sender then has its answer.
 * The messages are sorted before they are looked up, so that the lookups end at the limit.
 */
const awaited = (without: string, code: string): string => `
select l.queue, case when l.held_until is null then 'sender' else 'attempt' end, l.source, l.tenant, l.producer, l.message_id, l.code, l.error, l.at, l.awaited, 0,
       greatest(least(l.first_at, (select min(a.at) from inbox.attempt a where a.digest = l.awaited)), ${decidedAt("l.awaited")})
  from (select * from (select distinct on (a.awaited) a.*, min(a.at) over (partition by a.awaited) as first_at
          from (select a.queue, a.awaited, a.held_until, a.at, a.source, a.tenant, a.producer, a.message_id, a.code, a.error
                  from inbox.attempt a
                 where a.queue = n.queue and a.awaited is not null and a.at > statement_timestamp() - interval '1 day'
                   and coalesce(a.source, '') <> all (${without})
                 order by a.at desc limit ${10 * mostStuck}) a
         order by a.awaited, a.at desc) a order by a.first_at offset 0) l
 where coalesce(l.held_until > statement_timestamp(), true) and (${code} is null or l.code = ${code})
   and not exists (select from inbox.ledger m
                    where m.digest = l.awaited and (l.held_until is null or m.processed_at is not null) offset 0)
   and not exists (select from inbox.ledger m where m.digest = ${ignoredDigestSql("l.awaited")}
                      and m.processed_at > l.at - case l.code when 'busy' then interval '1 minute' else interval '0' end offset 0)
   and not exists (select from inbox.quarantine q
                    where q.digest = l.awaited and (l.held_until is null or q.status in ('open', 'discarded')) offset 0)
 order by l.first_at limit ${mostStuck + 1}`;

/** What is failing in the queues `$1`. `without`: an array of sources to leave out. `code`: only with this one. */
export const failingSql = (without = "'{}'::text[]", code = "null::text"): string => `
select f.*, (extract(epoch from statement_timestamp() - greatest(f.since, n.resumed_at)) * 1000)::float8 as for_ms
  from ${runningQueues} cross join lateral ((${stored(without, code)}) union all (${awaited(without, code)})) f`;

const listSql = `
select ${queueColumns("f.queue")}, f.waits_for as "waitsFor", f.source, f.tenant, f.producer, f.message_id as "messageId", f.code, f.error,
       f.for_ms as "forMs", f.last_at as "lastFailedAt"
  from (${failingSql(undefined, "$2::text")}) f
 order by f.for_ms desc limit ${5 * mostStuck + 1}`;

type Filter = QueueFilter & { readonly code?: string };

/** Lists what is failing, however briefly, the oldest first. */
export async function listFailing(store: StoreCore, filter: Filter = {}): Promise<readonly Failing[]> {
  const queue = queueOf(filter);
  const queues = (await queueNames(store)).filter((name) => name === (queue ?? name));
  const all = await queryByIndex<Failing>(store, listSql, [textArray(queues), filter.code]);
  const rows = await withoutPaused(store, all, 0);
  return withRoutes(store, await openErrors(store, await afterHomePauses(store, rows)));
}
