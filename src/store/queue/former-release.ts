import { onlyValue, query, queryByIndex, type StoreCore } from "../connection.ts";

/** By `source_pkey`. */
const olderSql = `
select exists (select from inbox.source s, inbox.migration m
                where s.consumer = $1::text and m.name = 'routes' and s.since < m.applied_at) as older`;

/** Whether a consumer was in use before waiting messages had sources. Its program expects any run to take them. */
export const isOlderThanSources = (store: StoreCore, consumer: string): Promise<boolean> =>
  onlyValue(query(store, olderSql, [consumer]));

/** By `worker_open`. */
const workersSql = `
select exists (select from inbox.worker w
                where w.queue = $1::text and w.source = '' and w.closed_at is null
                  and w.lease_until > statement_timestamp() and w.report -> 'takes' is null) as running`;

/** Whether a worker of release 0.1.0 may be running: those do not report what they take. */
export const hasFormerWorker = (store: StoreCore, consumer: string): Promise<boolean> =>
  onlyValue(query(store, workersSql, [consumer]));

/** By `waiting_source`, `waiting_behind`, `quarantine_list` and primary keys. It does not wait for locks, which a handler may hold for long. */
const deriveSql = `
with nameless as materialized (
  select w.position, w.digest from inbox.waiting w
   where w.queue = $1::text and w.source = '' and w.state in ('ready', 'scheduled') and not starts_with(w.queue, '>')
   union all
  select w.position, w.digest from inbox.waiting w where w.queue = $1::text and w.source = '' and w.state = 'behind'
   union all
  select w.position, w.digest
    from (select q.position from inbox.quarantine q where q.queue between $1::text and $1::text and q.status = 'open' order by q.queue, q.id) q
   cross join lateral (select w.position, w.digest from inbox.waiting w where w.position = q.position and w.source = '' offset 0) w
), known as materialized (
  select n.position, min(s.source) as source
    from nameless n
   cross join lateral (select m.origin from inbox.message m where m.digest = n.digest offset 0) m
    join inbox.source s on s.consumer = $1::text and s.source <> ''
     and regexp_replace(m.origin, '([[][0-9]+])?@[^@]*$', '')
         = any (string_to_array(case when starts_with(s.source, 'nats:') then split_part(substr(s.source, 6), '/', 1)
                                     else regexp_replace(s.source, '^[a-z]+:', '') end, ','))
   where (select count(*) from inbox.source o where o.consumer = $1::text and o.source <> '') > 1
   group by n.position having count(*) = 1
)
update inbox.waiting w set source = known.source
  from known
 where w.position = any (array[known.position])
   and known.position = any (array(
         select o.position from inbox.waiting o
          where o.position = any (array(select k.position from known k)) and o.source = '' for no key update skip locked))`;

/** Gives messages without a source the one that their origin names, if that fits exactly one of a consumer's several sources. */
export async function deriveSources(store: StoreCore, consumer: string): Promise<void> {
  await queryByIndex(store, deriveSql, [consumer]);
}
