import type { FingerprintMode } from "../../message/fingerprint.ts";
import { isOwn } from "../../message/hidden.ts";
import { noneIfForbidden, query, type StoreCore } from "../connection.ts";
import { sealedOverhead, storedBody, type Body, type BodyRow } from "../sealer.ts";
import { queueOf } from "../queue/queue-name.ts";
import { isRowId } from "../safe-text.ts";
import { openErrors, quarantineColumns, sourceColumn, type QuarantineRow } from "./quarantine-row.ts";
import { withRoutes } from "../queue/route-names.ts";
import { listReplays } from "../replay/runs.ts";

/** A row of quarantine with its bodies. */
export interface QuarantineEntry extends QuarantineRow {
  /** What arrived in place of a usable id, as JSON text. */
  readonly rawIdentity: string | undefined;
  /** When its producer sent it, if that is known. */
  readonly time: Date | undefined;
  /** The hash by which its payload is compared with a copy's, in hex. */
  readonly fingerprint: string;
  /** How the fingerprint was made: `b` from bytes, `j…` from JSON. */
  readonly fingerprintMode: FingerprintMode;
  /** What was quarantined. `undefined`: it was processed after a retry, or deleted. */
  readonly body: Body | undefined;
  /** The repaired body. `undefined` if there was no repair, or if that body is no longer stored. */
  readonly repairedBody: Body | undefined;
}

/**
 * By primary keys and quarantine_original. The body that waits is the one that was quarantined, or the one that a repair put in
 * its place. After a later repair it is neither.
 */
const findSql = `
select ${quarantineColumns}, ${sourceColumn}, q.raw_identity as "rawIdentity", w.message_time as time,
       encode(q.fingerprint, 'hex') as fingerprint, q.fingerprint_mode as "fingerprintMode",
       replace(q.digest::text, '-', '') as digest, replace(w.digest::text, '-', '') as "waitingDigest",
       w.headers, encode(w.payload, 'hex') as "payloadHex", w.payload_key_id as "keyId",
       q.original_headers as "originalHeaders", encode(q.original_payload, 'hex') as "originalHex",
       q.original_key_id as "originalKeyId", replace(q.repaired_digest::text, '-', '') as "repairedDigest",
       q.repaired_headers as "repairedHeaders", encode(q.repaired_payload, 'hex') as "repairedHex",
       q.repaired_key_id as "repairedKeyId"
  from inbox.quarantine q
  left join inbox.decision d on d.id = q.decision_id
  left join inbox.waiting w
    on w.position = q.position
   and not exists (select from inbox.quarantine r
                    where r.position = q.position and r.id > q.id and r.original_headers is not null)
 where q.id = $1::text::bigint`;

interface EntryRow extends Omit<QuarantineEntry, "time" | "body" | "repairedBody"> {
  readonly time: string | undefined;
  readonly digest: string | undefined;
  readonly waitingDigest: string | undefined;
  readonly headers: string | undefined;
  readonly payloadHex: string | undefined;
  readonly keyId: string | undefined;
  readonly originalHeaders: string | undefined;
  readonly originalHex: string | undefined;
  readonly originalKeyId: string | undefined;
  readonly repairedDigest: string | undefined;
  readonly repairedHeaders: string | undefined;
  readonly repairedHex: string | undefined;
  readonly repairedKeyId: string | undefined;
}

/** A rebuild may have any name. As with a version, the original's module shows and repairs its entries. */
export async function adoptIfRebuilt(store: StoreCore, consumer: string | undefined): Promise<void> {
  const { hidden } = store;
  if (hidden?.adopt === undefined || consumer === undefined || isOwn(hidden, { consumer })) return;
  const [last] = await listReplays(store, { consumer, limit: 1 }).catch(noneIfForbidden);
  if (last !== undefined && isOwn(hidden, { consumer: last.of })) hidden.adopt(consumer);
}

/**
 * One row with its bodies; `undefined` if it does not exist. Rejects with `payload-key-missing` or `payload-damaged` if a body
 * cannot be decrypted.
 */
export async function findEntry(store: StoreCore, id: string): Promise<QuarantineEntry | undefined> {
  if (!isRowId(id)) return undefined;
  const rows = await query<EntryRow>(store, findSql, [id]);
  const [found] = await withRoutes(store, await openErrors(store, rows));
  if (found === undefined) return undefined;
  await adoptIfRebuilt(store, found.consumer);
  const { digest, waitingDigest, headers, payloadHex, keyId, ...rest } = found;
  const { originalHeaders, originalHex, originalKeyId, time, ...more } = rest;
  const { repairedDigest, repairedHeaders, repairedHex, repairedKeyId, ...row } = more;
  const consumer = queueOf(row)!;
  const identity = { tenant: row.tenant, producer: row.producer, id: row.messageId };
  const open = async (
    owner: string | undefined,
    text: string | undefined,
    payload: Omit<BodyRow, "headers">,
  ): Promise<Body | undefined> => {
    if (text === undefined) return undefined;
    const stored = storedBody({ ...payload, headers: text });
    // It is hidden as a whole, so only its size counts, and its key is not needed.
    if (stored.keyId !== null && !isOwn(store.hidden, row))
      return { headers: {}, payload: stored.payload?.subarray(sealedOverhead) ?? null };
    return store.sealer.open({ consumer, digest: owner, identity }, stored);
  };
  const waiting = await open(waitingDigest, headers, { payloadHex, keyId });
  const original = await open(digest, originalHeaders, { payloadHex: originalHex, keyId: originalKeyId });
  /** In a converted database, the repair of a message has no headers of its own. */
  const keptRepair = async (): Promise<Body | undefined> => {
    const kept = { payloadHex: repairedHex, keyId: repairedKeyId };
    if (repairedHeaders !== undefined) return open(repairedDigest, repairedHeaders, kept);
    if (repairedHex === undefined) return undefined;
    const payload = await store.sealer.openPayload(
      { consumer, digest: repairedDigest },
      storedBody({ ...kept, headers: "" }),
    );
    return { payload, headers: original?.headers ?? {} };
  };
  return {
    ...row,
    time: time === undefined ? undefined : new Date(time),
    body: row.status === "repaired" ? original : (original ?? waiting),
    repairedBody: row.status === "repaired" ? (waiting ?? (await keptRepair())) : undefined,
  };
}
