import type { Connection } from "../connection.ts";
import { destinationQueue } from "../queue/queue-name.ts";
import { storedBody, type BodyRow } from "../sealer.ts";
import type { NewEffect } from "./effect.ts";

/** By both primary keys. */
const payloadSql = `
select encode(w.payload, 'hex') as "payloadHex", w.headers, w.payload_key_id as "keyId"
  from inbox.waiting w
 where w.position = (select e.position from inbox.effect e where e.digest = $1::text::uuid) and w.digest = $1::text::uuid`;

/** Returns the payload that waits under an effect's id, or `undefined` if it is gone or this process lacks its key. */
export async function firstPayload(
  { rows, sealer }: Pick<Connection, "rows" | "sealer">,
  { destination, digest }: NewEffect,
): Promise<Uint8Array | null | undefined> {
  const [row] = await rows<BodyRow>(payloadSql, [digest]);
  const owner = { consumer: destinationQueue(destination), digest };
  return row && (await sealer.open(owner, storedBody(row)).catch(() => undefined))?.payload;
}
