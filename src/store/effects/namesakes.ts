import { identityDigest } from "../../message/identity.ts";
import type { Identity } from "../../message/message.ts";
import { hexArray } from "../array.ts";
import { inSchema } from "../in-schema.ts";
import { destinationQueue } from "../queue/queue-name.ts";
import type { ChangeIn } from "./cancel.ts";
import type { NamedEffect } from "./effect-results.ts";

/** Whose effect it is. */
export type Owner = Pick<Identity, "tenant" | "producer">;

/** By `effect_pkey`. */
const requestedSql = `
select replace(e.digest::text, '-', '') as digest from inbox.effect e where e.digest = any ($1::text::uuid[])`;

/** No index has the ids of effects, so it reads a limited number of rows: by `waiting_scheduled`, `waiting_ready` and `waiting_behind`. */
const sampleSql = `
select e.tenant, e.producer
  from ((select w.queue, w.tenant, w.producer, w.message_id from inbox.waiting w where w.queue = $1::text and w.state = 'scheduled' limit 10000)
        union all
        (select w.queue, w.tenant, w.producer, w.message_id from inbox.waiting w where w.queue = $1::text and w.state = 'ready' limit 2000)
        union all
        (select w.queue, w.tenant, w.producer, w.message_id from inbox.waiting w where w.queue = $1::text and w.state = 'behind' limit 2000)
        union all
        (select a.queue, a.tenant, a.producer, a.message_id from inbox.attempt a limit 2000)
        union all
        select b.queue, n.tenant, n.producer, n.id
          from (select b.queue, b.tenants, b.producers, b.ids from inbox.effect_bundle b where b.queue = $1::text limit 4) b
         cross join unnest(b.tenants::text[], b.producers::text[], b.ids::text[]) as n (tenant, producer, id)) e
 where e.queue = $1::text and e.message_id = $2::text and (e.tenant <> $3::text or e.producer <> $4::text)
 limit 1`;

/** Finds another owner of an effect with this destination and id. It is certain to find those in `likely`, but may miss others. */
export async function findNamesake(
  tx: ChangeIn,
  { destination, id, tenant, producer }: NamedEffect,
  likely: readonly Owner[],
): Promise<Owner | undefined> {
  const { schema } = tx.store;
  const queue = destinationQueue(destination);
  const owners = new Map(
    likely
      .filter((owner) => owner.tenant !== tenant || owner.producer !== producer)
      .map((owner) => [identityDigest(queue, { ...owner, id }), owner]),
  );
  if (owners.size > 0) {
    const { rows } = await tx.query(inSchema(requestedSql, schema), [hexArray([...owners.keys()])]);
    const [found] = rows as readonly { readonly digest: string }[];
    if (found !== undefined) return owners.get(found.digest);
  }
  const { rows } = await tx.query(inSchema(sampleSql, schema), [queue, id, tenant, producer]);
  return rows[0] as Owner | undefined;
}
