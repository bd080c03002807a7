import { storableKey } from "../../message/check-message.ts";
import { query, type StoreCore } from "../connection.ts";
import { nearKey } from "../queue/by-key.ts";
import { queueColumns, type QueueFilter } from "../queue/queue-name.ts";
import { nameValues, type IdentityFilter } from "./find-traces.ts";
import { givenValue, hasProducer, hasValue } from "../decoded-values.ts";

/** Which key, and how many of its newest messages and effects. */
export interface KeyRequest extends IdentityFilter {
  readonly key: string;
  readonly limit: number;
}

/** A message or an effect with a key. An entry of quarantine may have no id. */
export interface Keyed extends QueueFilter {
  /** When it was stored, requested or handled. */
  readonly at: Date;
  readonly tenant: string | undefined;
  readonly producer: string | undefined;
  readonly id: string | undefined;
  readonly type: string | undefined;
  /** Its open entry in quarantine. */
  readonly entry?: string | undefined;
}

/** By `nearKey`, and scans of quarantine and of the bundles. */
const keyedSql = `
select ${queueColumns("k.queue")}, k.tenant, k.producer, k.id, max(k.type) as type, min(k.at) as at, k.entry::text as entry
  from (select w.queue, w.tenant, w.producer, w.message_id as id, w.message_type as type, w.stored_at as at, null::bigint as entry
          from inbox.waiting w where ${hasValue("w.message_key", "$1", "w.queue")} and w.digest is not null and ${nearKey("$1")}
        union all
        select q.queue, q.tenant, q.producer, q.message_id, q.message_type,
               least(q.first_failed_at, (select w.stored_at from inbox.waiting w where w.position = q.position and w.digest = q.digest)),
               case when q.digest is null then q.id end
          from inbox.quarantine q where ${hasValue("q.message_key", "$1", "q.queue")} and (q.digest is not null or q.status = 'open')
        union all
        select b.queue, e.tenant, e.producer, e.id, e.type, b.requested_at, null
          from inbox.effect_bundle b
         cross join unnest(b.tenants::text[], b.producers::text[], b.ids::text[], b.keys::text[], b.types::text[])
               as e (tenant, producer, id, key, type)
         where e.key = ${givenValue("$1")}) k
 where ($2::text is null or k.queue = $2::text) and ($3::text is null or k.tenant = $3::text)
   and ${hasProducer("k.producer", "$4", "k.queue")}
 group by k.queue, k.tenant, k.producer, k.id, k.entry
 order by min(k.at) desc, k.id desc
 limit $5::int`;

/** The newest messages and effects with a key that wait, or have an entry in quarantine. */
export function storedWithKey(store: StoreCore, request: KeyRequest): Promise<readonly Keyed[]> {
  const { key, limit } = request;
  return query<Keyed>(store, keyedSql, [...nameValues(store, storableKey(key)!, request), limit]);
}
