import { query, type StoreCore } from "../connection.ts";
import type { Unreadable } from "../history/history-row.ts";
import { queueOf } from "../queue/queue-name.ts";
import { comparable } from "../safe-text.ts";
import type { Body, BodyRow } from "../sealer.ts";
import type { Traces } from "./find-traces.ts";
import { openStored } from "../queue/scan-waiting.ts";
import { ownKeyColumn } from "../queue/own-key.ts";

/** By primary keys. Bundles are only scanned if there is no row. One statement, because a relay may be unpacking the bundle. */
const bodySql = `
select ${ownKeyColumn("w")}, w.message_type as type, w.headers, encode(w.payload, 'hex') as "payloadHex", w.payload_key_id as "keyId"
  from inbox.waiting w
 where w.position = coalesce($4::text::bigint, (select f.position from inbox.effect f where f.digest = $1::text::uuid))
   and w.digest = $1::text::uuid
union all
select e.key, e.type, (b.headers::text[])[e.n], encode(decode((b.payloads::text[])[e.n], 'base64'), 'hex'), null
  from inbox.effect_bundle b
 cross join unnest(b.tenants::text[], b.producers::text[], b.ids::text[], b.keys::text[], b.types::text[])
       with ordinality as e (tenant, producer, id, key, type, n)
 where $4::text is null and b.queue = $2::text and e.id = $3::text
   and inbox.digest_of(b.queue, e.tenant, e.producer, e.id) = $1::text::uuid
 limit 1`;

interface Labels {
  readonly key: string | undefined;
  readonly type: string | undefined;
}

/** Reads and decrypts a message or an effect that waits. Nothing is redacted. `undefined`: it no longer waits. */
export async function waitingBody(
  store: StoreCore,
  one: Traces,
): Promise<(Labels & { readonly body: Body | Unreadable }) | undefined> {
  const { digest, id, waiting } = one;
  const queue = queueOf(one)!;
  const [row] = await query<Labels & BodyRow>(store, bodySql, [
    digest,
    queue,
    comparable(id),
    waiting?.position,
  ]);
  if (row === undefined) return undefined;
  const body = await openStored(store, { ...one, ...row, messageId: id });
  return { key: row.key, type: row.type, body };
}
