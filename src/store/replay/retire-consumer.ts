import { InboxError } from "../../errors.ts";
import { showValue } from "../../util/show-value.ts";
import { textArray } from "../array.ts";
import { query, transaction, type StoreCore } from "../connection.ts";
import { insertDecision, type Decider } from "../quarantine/decision.ts";
import { homeOf } from "../many-schemas/home.ts";
import { hasLateCopy, lineageOf } from "./find-decisions.ts";
import { ignoredDigestSql, ignoredVersion } from "../ledger/ignored.ts";

/** How far a successor has come, as of one moment. */
export interface Succession {
  /** How many messages the consumer has applied, as far as they are not deleted. */
  readonly applied: number;
  /** How many of them, and of those that wait or are in quarantine, the successor has never seen. */
  readonly missing: number;
  /** How many of them, and of those that wait, the successor has stored but not applied. */
  readonly stored: number;
  /** How many messages were discarded or repaired for the consumer, and the successor has applied without a decision. */
  readonly overruled: number;
  /** How many messages wait for the consumer itself. */
  readonly waiting: number;
  /** Running processes of the consumer. */
  readonly workers: number;
}

/**
 * Starts from the successor's messages, because the consumer's ids may be deleted. $3: the consumer and its former names. By a scan of the
 * ledger, and the indexes on the digest.
 */
const overruledSql = `
select count(distinct s.digest)::float8
  from inbox.ledger s
 cross join lateral (select inbox.digest_of(o.name, s.tenant, s.producer, s.message_id) as digest
                       from unnest($3::text::text[]) as o (name)) c
  left join inbox.ledger m on m.digest = c.digest
  left join inbox.waiting o on o.position = m.position and m.processed_at is null
 where s.consumer = $2::text and s.processed_at is not null and s.handler_version <> '${ignoredVersion}'
   and (m.processed_at is null and coalesce(o.state, 'discarded') = 'discarded'
          and (m.digest is not null
               or exists (select from inbox.any_entry q
                           where q.digest = c.digest and q.status = 'discarded'
                             and (q.fingerprint = s.fingerprint or q.fingerprint_mode <> s.fingerprint_mode)))
          and not ${hasLateCopy("c.digest")}
        or exists (select from inbox.any_entry q
                    where q.digest = c.digest and q.status = 'repaired'
                      and (q.code <> 'payload-conflict' or q.repaired_digest = c.digest
                           or q.fingerprint = s.fingerprint or q.fingerprint_mode <> s.fingerprint_mode)))
   and not exists (select from inbox.any_entry q where q.digest = s.digest)`;

/** By a scan of the ledger, and its primary keys for each message. */
const compareSql = `
select count(m.processed_at)::float8 as applied,
       count(*) filter (where s.digest is null and (m.processed_at is not null or o.state <> 'discarded'))::float8 as missing,
       count(*) filter (where s.digest is not null and s.processed_at is null
                          and (m.processed_at is not null or o.state in ('ready', 'scheduled', 'behind')))::float8 as stored,
       (${overruledSql}) as overruled,
       (select count(*) from inbox.waiting w
         where w.queue = $1::text and w.state in ('ready', 'scheduled', 'behind'))::float8 as waiting,
       (select count(*) from inbox.worker w
         where w.queue = $1::text and w.source = '' and w.closed_at is null and w.lease_until > clock_timestamp())::int as workers
  from inbox.ledger m
  left join inbox.ledger s on s.digest = inbox.digest_of($2::text, m.tenant, m.producer, m.message_id)
  left join inbox.waiting o on o.position = m.position and m.processed_at is null
 where m.consumer = $1::text and m.handler_version <> '${ignoredVersion}'
   -- The successor has seen a message that it ignores.
   and (s.digest is not null
        or not exists (select from inbox.ledger i
                        where i.digest = ${ignoredDigestSql("inbox.digest_of($2::text, m.tenant, m.producer, m.message_id)")} offset 0))`;

/** By decision_retired. */
const retiredSql = `
select d.decided_by as by, d.subject ->> 'successor' as successor
  from inbox.decision d where d.queue = $1::text and d.kind = 'retire'`;

/** How far a successor has come compared with its consumer. */
export async function compareConsumers(
  store: StoreCore,
  consumer: string,
  successor: string,
): Promise<Succession> {
  const [names] = await lineageOf(store, consumer, (await homeOf(store))?.store);
  const [row] = await query<Succession>(store, compareSql, [consumer, successor, textArray(names!)]);
  return row!;
}

/** Records that a successor has taken over. Workers of the consumer stop. Rejects with `consumer-retired` if they have already. */
export async function retireConsumer(
  store: StoreCore,
  consumer: string,
  successor: string,
  decider: Decider,
  { applied, missing, stored, overruled }: Succession,
): Promise<void> {
  const subject = { successor, applied, missing: missing + stored + overruled };
  try {
    await transaction(store, (connection) =>
      insertDecision(connection, decider, { kind: "retire", queue: consumer, subject }),
    );
  } catch (error) {
    // Someone else was faster.
    await refuseRetired(store, consumer);
    throw error;
  }
}

/** Throws `consumer-retired` if another consumer has taken over. */
export async function refuseRetired(store: StoreCore, consumer: string): Promise<void> {
  const [row] = await query<{ by: string; successor: string }>(store, retiredSql, [consumer]);
  if (row === undefined) return;
  throw new InboxError(
    "consumer-retired",
    `${showValue(row.by, 256)} has already retired ${showValue(consumer)}. ${showValue(row.successor)} has taken over.`,
  );
}
