import type { Fingerprint } from "../../message/fingerprint.ts";
import type { Identity } from "../../message/message.ts";
import { textArray } from "../array.ts";
import { query, type StoreCore } from "../connection.ts";

/** By scans of the ledger and of quarantine, whose entries outlive their ids. */
const producersSql = `
select k.producer, bool_or(k.tenant = '') as "isMixed"
  from (select m.producer, m.tenant from inbox.ledger m where m.consumer = any ($1::text::text[])
        union all
        select q.producer, q.tenant from inbox.quarantine q where q.queue = any ($1::text::text[]) and q.digest is not null) k
 group by k.producer having bool_or(k.tenant <> '')`;

/** The producers whose messages these consumers know with a tenant. The value tells whether they also know some without one. */
export async function findProducersWithTenants(
  store: StoreCore,
  consumers: readonly string[],
): Promise<Map<string, boolean>> {
  const rows = await query<{ producer: string; isMixed: boolean }>(store, producersSql, [
    textArray(consumers),
  ]);
  return new Map(rows.map(({ producer, isMixed }) => [producer, isMixed]));
}

/** By the same scans. */
const idsSql = `
select k.tenant, k.producer, k.id, encode(k.fingerprint, 'hex') as digest, k.mode
  from (select m.consumer, m.tenant, m.producer, m.message_id as id, m.fingerprint, m.fingerprint_mode as mode from inbox.ledger m
        union all
        select q.queue, q.tenant, q.producer, q.message_id, q.fingerprint, q.fingerprint_mode from inbox.quarantine q) k
 where k.consumer = any ($1::text::text[]) and k.tenant <> '' and k.id = any ($2::text::text[])`;

/** The messages with these ids that these consumers know under any tenant, with their payloads' fingerprints. */
export const findTenantIds = (
  store: StoreCore,
  consumers: readonly string[],
  ids: readonly string[],
): Promise<readonly (Identity & Fingerprint)[]> =>
  query(store, idsSql, [textArray(consumers), textArray(ids)]);
