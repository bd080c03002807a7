import { hexArray, numberArray, textArray } from "../array.ts";
import { onlyValue, type Connection } from "../connection.ts";
import { among, hexOf, isSibling } from "../digest-sql.ts";
import { lookAgain } from "../queue/parked.ts";
import type { Erased } from "./erase.ts";
import { positionsOf, type Locked, type Targets } from "./lock-chain.ts";
import { hasAnswer, hasBody, hasReason } from "./stored-effects.ts";

const discardEntriesSql = "select inbox.decide($1::text::bigint, 'discard', $2::text::bigint[])";

/** A message that was not in quarantine gets a row there, which says that it will not be processed. See `noteDiscardedSql`. */
const discardWaitingSql = `
with gone as (
  update inbox.waiting w set state = 'discarded', due_at = null, holds_key = false
   where w.position ${among("$1", "bigint")} and w.state in ('ready', 'scheduled', 'behind')
  returning w.position, w.digest, w.stored_at, w.attempts, w.queue, w.tenant, w.producer, w.message_id, w.fingerprint,
            w.fingerprint_mode
)
select json_agg(g)::text as discarded from gone g`;

const noteDiscardedSql = `
insert into inbox.quarantine
  (position, digest, status, first_failed_at, attempts, payload_bytes, queue, tenant, producer, message_id, fingerprint,
   fingerprint_mode, code, error, error_shape, error_group, decision_id, decided_at)
select g.position, g.digest, 'discarded', g.stored_at, g.attempts, 0, g.queue, g.tenant, g.producer, g.message_id, g.fingerprint,
       g.fingerprint_mode, 'erased', 'erased', 'erased', 'erased', $1::text::bigint, clock_timestamp()
  from json_populate_recordset(null::inbox.waiting, $2::text::json) g`;

/** Key and type can tell something about a person, too. */
const eraseBodies = (which: string): string => `
update inbox.waiting e
   set payload = null, headers = '{}', payload_key_id = null, message_key = null, message_type = null, last_error = null
 where ${which} and ${hasBody}
returning 1`;

const eraseEntries = (which: string): string => `
update inbox.quarantine e
   set original_payload = null, original_headers = null, original_key_id = null, payload_bytes = 0, raw_identity = null,
       error = 'erased', error_shape = 'erased', message_key = null, message_type = null, repaired_headers = null,
       repaired_payload = null, repaired_key_id = null
 where ${which} and ${hasReason}
returning 1`;

/** By primary keys. */
const eraseBodiesSql = eraseBodies(`e.position ${among("$1", "bigint")}`);
const eraseEntriesSql = eraseEntries(`e.id ${among("$1", "bigint")}`);

/** The rows stay, so that a repeat does not bring the message back. */
const eraseHistory = (which: string): string => `
update inbox.inbox_history e
   set payload = null, headers = null, payload_key_id = null, message_key = null, message_type = null, message_time = null
 where ${which}
returning 1`;

/** By primary key. See `Targets.ignored` for parameters 2 and 3, and `Targets.applied` for 4. */
const eraseHistorySql = eraseHistory(`e.digest ${among("$1")} and e.headers is not null
   and ($2::text is null or e.outcome = 'ignored' and ${hexOf("e.digest")} || e.fingerprint_mode ${among("$2", "text")}
        or e.digest ${among("$3")} and (e.outcome = 'applied' or strpos(e.fingerprint_mode, '/(scope)') = 0))
   and (e.outcome <> 'applied' or ${hexOf("e.digest")} || encode(e.fingerprint, 'hex') ${among("$4", "text")}
        or ${hexOf("e.digest")} not in (select left(a, 32) from unnest($4::text::text[]) a))`);

/** By primary key. A repeat then gets 410 if it has an Idempotency-Key. A webhook is acknowledged. */
const eraseResponseSql = `delete from inbox.response r where r.digest ${among("$1")} returning 1`;

/** By attempt_digest. A repair may have changed the message's digest, and a failure that does not count has none. */
const eraseAttemptsSql = [
  `a.digest = any (array(select s.digest from unnest($1::text::text[]) d
                          cross join lateral (select s.digest from inbox.attempt s where ${isSibling("s.digest", "d")} offset 0) s))`,
  `a.digest is null and a.awaited ${among("$1")}`,
].map(
  (which) => `update inbox.attempt a set error = 'erased' where ${which} and a.error <> 'erased' returning 1`,
);

/** Each table has an index for this, but for waiting. A discarded effect has its position in its entry, or in the table effect. */
const isEffect = `e.digest ${among("$1")}`;

const eraseEffectsSql = [
  eraseBodies(`${isEffect} and e.state = 'discarded' and e.position = any (array(
    select e.position from inbox.quarantine e where ${isEffect} union all select e.position from inbox.effect e where ${isEffect}))`),
  eraseEntries(isEffect),
  `
update inbox.attempt e set result = case when e.outcome = 'failed' then e.result end, error = null
 where ${isEffect} and ${hasAnswer}
returning 1`,
];

/** Relays report the last error of each destination. By the new mark, a running relay learns that it must forget the text: see `reportDestinations`. */
const eraseReportsSql = `
update inbox.worker w
   set report = w.report || jsonb_build_object('erased', $2::text)
                || case when w.report -> 'lastError' is null then '{}' else '{"lastError": "erased"}' end::jsonb
 where (w.id, w.queue) in (select o.id, o.queue from inbox.worker o
                            where o.queue in (select e.queue from inbox.attempt e where ${isEffect} and e.outcome <> 'sent')
                            order by o.id, o.queue for update)`;

/** A decision about many entries keeps its filter, which may quote an error or name a key. */
export const eraseFilters = (ids: string): string => `
update inbox.decision d
   set subject = d.subject || (select jsonb_object_agg(f, 'erased'::text) from unnest('{text,key}'::text[]) f where d.subject -> f is not null)
 where coalesce(d.subject -> 'text', d.subject -> 'key') is not null and d.id ${ids}`;

const eraseFiltersSql = eraseFilters(`= any (array(
  select e.decision_id from inbox.quarantine e where e.id ${among("$2", "bigint")} union select e.decision_id from inbox.quarantine e where ${isEffect}))`);

/** Discards those of the locked messages that are not processed yet, and erases all of them. None of their effects may be unsent. */
export async function eraseLocked(
  connection: Connection,
  targets: Targets & { readonly decision: string },
  { entries, bodies }: Locked,
): Promise<Erased> {
  const { decision, digests, ignored, applied = [] } = targets;
  const open = entries.filter((entry) => entry.open);
  const waiting = bodies.filter(({ waits }) => waits);
  if (open.length > 0) await connection.rows(discardEntriesSql, [decision, idsOf(open)]);
  if (waiting.length > 0) {
    const discarded = await onlyValue(connection.rows(discardWaitingSql, [positionsOf(waiting)]));
    await connection.rows(noteDiscardedSql, [decision, discarded]);
    const positions = waiting.map(({ position }) => position);
    await lookAgain(connection, positions);
  }
  const count = async (sql: string, values: readonly unknown[]): Promise<number> =>
    (await connection.rows(sql, values)).length;
  const named = [hexArray(targets.effects)];
  let erasedEffects = 0;
  for (const sql of eraseEffectsSql) erasedEffects += await count(sql, named);
  await connection.rows(eraseFiltersSql, [...named, idsOf(entries)]);
  const inHistory = hexArray([...digests, ...(ignored ?? []).map((name) => name.slice(0, 32))]);
  const history = targets.reachesHistory
    ? (await count(eraseHistorySql, [
        inHistory,
        ignored && textArray(ignored),
        hexArray(digests),
        textArray(applied),
      ])) + (await count(eraseHistory(`${isEffect} and e.headers is not null`), named))
    : 0;
  const failed = [hexArray([...digests, ...entries.flatMap(({ failedAs }) => failedAs ?? [])])];
  const erased = {
    bodies: await count(eraseBodiesSql, [positionsOf(bodies)]),
    quarantine: await count(eraseEntriesSql, [idsOf(entries)]),
    responses: await count(eraseResponseSql, [hexArray(digests)]),
    attempts: (await count(eraseAttemptsSql[0]!, failed)) + (await count(eraseAttemptsSql[1]!, failed)),
    effects: erasedEffects,
    ...(history > 0 && { history }),
  };
  // Last, because a relay's next report waits for the commit.
  await connection.rows(eraseReportsSql, [...named, decision]);
  return erased;
}

const idsOf = (entries: Locked["entries"]): string => numberArray(entries.map(({ id }) => id));
