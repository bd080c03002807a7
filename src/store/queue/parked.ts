import { hexArray, nullableTextArray, numberArray, textArray } from "../array.ts";
import type { Connection } from "../connection.ts";
import type { ConsumerName } from "../store.ts";
import type { StoredMessage } from "./stored-message.ts";
import { storedParameters } from "./stored-parameters.ts";

/** By `parked_key_pkey`. The keys are locked until the transaction ends, so that they stay parked. */
const parkedSql = `
select replace(m.digest::text, '-', '') as digest
  from unnest($2::text::uuid[], $3::text::text[], $4::text::text[]) as m (digest, tenant, message_key)
 cross join lateral (select from inbox.parked_key k
                      where k.queue = $1::text and k.tenant = m.tenant and k.message_key = m.message_key for key share) k`;

/** Messages by `message_pkey`, in the order they are given. `::text` because Prisma cannot read void. */
const storeBehindSql = `
select inbox.store_behind_from($1::text, $2::text, $3::boolean, $4::text::uuid[], $5::text::text[], $6::text::text[],
                          $7::text::text[], $8::text::bytea[], $9::text::text[], $10::text::text[], $11::text::text[],
                          $12::text::text[], $13::text::text[], $14::text::bytea[], $15::text::text[],
                          $16::text::text[], $17::text::text[])::text`;

/** The digests of those messages whose key is parked. It stays parked until the transaction ends. */
export async function findParked(
  connection: Connection,
  consumer: string,
  messages: readonly Pick<StoredMessage, "digest" | "tenant" | "key">[],
): Promise<ReadonlySet<string>> {
  const keyed = messages.filter(({ key }) => key !== undefined);
  if (keyed.length === 0) return new Set();
  const rows = await connection.rows<{ readonly digest: string }>(parkedSql, [
    consumer,
    hexArray(keyed.map(({ digest }) => digest)),
    textArray(keyed.map(({ tenant }) => tenant)),
    nullableTextArray(keyed.map(({ key }) => key)),
  ]);
  return new Set(rows.map(({ digest }) => digest));
}

/** Stores messages behind their parked keys. `from`: what they are in this transaction. */
export async function storeBehind(
  connection: Connection,
  { consumer, handlerVersion }: ConsumerName,
  from: "claims" | "records of a log",
  messages: readonly StoredMessage[],
): Promise<void> {
  const stored = await storedParameters(connection.sealer, consumer, messages);
  await connection.rows(storeBehindSql, [consumer, handlerVersion, from === "claims", ...stored]);
}

/**
 * Parks the keys of messages that failed and hold them, by `waiting_pkey` and `parked_key_pkey`. Need not be awaited: if it fails,
 * nothing commits.
 */
export const parkKeys = (connection: Connection, positions: readonly string[]): Promise<unknown> =>
  connection.rows("select inbox.park_keys($1::text::bigint[])", [numberArray(positions)]);

/**
 * Makes the owners of slots look again at messages, and at their keys. Call it after any change to `waiting` that is not made by the
 * worker that leases the slot, in the same transaction. Need not be awaited: if it fails, nothing commits.
 */
export const lookAgain = (connection: Connection, positions: readonly string[]): Promise<unknown> =>
  connection.rows("select inbox.look_again($1::text::bigint[])", [numberArray(positions)]);
