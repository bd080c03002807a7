import { query, type StoreCore } from "../connection.ts";

/** Messages seem to have moved from one name to another. Either the consumers or the producers are the same. */
export interface LikelyRename {
  readonly oldConsumer: string;
  readonly oldProducer: string;
  readonly consumer: string;
  readonly producer: string;
}

/**
 * The names `o` and `n` differ in one part. The old consumer does not run any more, and is not a replay of the new one. The new one is
 * not from a replay.
 */
const related = `(o.consumer = n.consumer) <> (o.producer = n.producer)
   and n.first > statement_timestamp() - interval '3 days'
   and (o.consumer = n.consumer
        or not exists (select from inbox.worker w
                        where w.queue = o.consumer and w.closed_at is null and w.lease_until > statement_timestamp())
       and not exists (select from inbox.replay r
                        where r.consumer = n.consumer or r.consumer = o.consumer and r.of_consumer = n.consumer))`;

const names = `o.consumer as "oldConsumer", o.producer as "oldProducer", n.consumer, n.producer`;

/**
 * The new name applied messages again, after the old name's last one. Digests are random, so the first thousand of the primary key
 * are a sample. It shows at once that a topic is read again from its beginning.
 */
const appliedAgainSql = `
with sample as (
  select m.consumer, m.tenant, m.producer, m.message_id, m.fingerprint, m.processed_at
    from inbox.message m order by m.digest limit 1000
), span as (
  select s.consumer, s.producer, min(s.processed_at) as first, max(s.processed_at) as last
    from sample s group by s.consumer, s.producer having count(s.processed_at) >= 10
)
select ${names}
  from span o join span n on o.last < n.first
 where ${related}
   and (select count(*) from sample s
         where s.consumer = n.consumer and s.producer = n.producer
           and s.fingerprint = (select m.fingerprint from inbox.message m
                                 where m.digest = inbox.digest_of(o.consumer, s.tenant, o.producer, s.message_id))) >= 10`;

/**
 * The old name fell silent within half an hour of the new name's first message. It has been silent for a quarter of an hour, and three
 * times as long as ever before, so a night or a daily job does not count. A scan of eight days of the tally.
 */
const tookOverSql = `
with active as (
  select t.consumer, t.producer, t.minute,
         t.minute - lag(t.minute) over (partition by t.consumer, t.producer order by t.minute) as pause
    from inbox.tally t
   where t.minute > statement_timestamp() - interval '8 days' and t.outcome = 'applied' and t.producer not in ('other', 'unknown')
), span as (
  select a.consumer, a.producer, min(a.minute) as first, max(a.minute) as last, max(a.pause) as pause
    from active a group by a.consumer, a.producer having count(*) >= 5
)
select ${names}
  from span o join span n on o.last between n.first - interval '30 minutes' and n.first + interval '30 minutes'
 where ${related}
   and o.first < n.first - interval '1 hour' and n.last - o.last >= greatest(interval '15 minutes', 3 * o.pause)`;

/**
 * Finds consumers and producers that seem to have got another name within three days. One may be listed twice.
 *
 * There are two signs: 10 of 1,000 sampled messages were applied under both names, or a new name has appeared and the old name has had
 * no message for 15 minutes. With little traffic, both can miss a rename. They can also mistake two unrelated names for one.
 */
export const likelyRenames = async (store: StoreCore): Promise<readonly LikelyRename[]> => [
  ...(await query<LikelyRename>(store, appliedAgainSql)),
  ...(await query<LikelyRename>(store, tookOverSql)),
];
