import { hexArray, timeArray } from "../array.ts";
import {
  transaction,
  withDriverConnection,
  type Connection,
  type StoreCore,
  type StoreFacts,
  columnOf,
} from "../connection.ts";
import { inSchema } from "../in-schema.ts";
import { claimedFrom, type NotNew } from "../ledger/claim.ts";
import { stated } from "../stated-answer.ts";
import type { Statement } from "../statement.ts";
import type { ConsumerName } from "../store.ts";
import { parkKeys } from "./parked.ts";
import type { StoredMessage } from "./stored-message.ts";
import { storedParameters } from "./stored-parameters.ts";

/** By `message_pkey`. A function for the same reasons as the claim. */
const acceptSql = stated(
  "new",
  4,
  `
       inbox.accept_from($1::text, $2::text, $3::int, $4::text::uuid[], $5::text::text[], $6::text::text[],
                    $7::text::text[], $8::text::bytea[], $9::text::text[], $10::text::text[], $11::text::text[],
                    $12::text::text[], $13::text::text[], $14::text::bytea[], $15::text::text[],
                    $16::text::text[], $17::text::text[], $18::text::bigint[])`,
).sql;

/** Stores messages, no two with the same digest, in the order they are given. */
export async function acceptStatement(
  { schema, sealer }: StoreFacts,
  { consumer, handlerVersion }: ConsumerName,
  lockTimeoutMs: number,
  messages: readonly StoredMessage[],
): Promise<Statement & { readonly values: readonly unknown[] }> {
  const stored = await storedParameters(sealer, consumer, messages);
  return {
    text: inSchema(acceptSql, schema),
    values: [consumer, handlerVersion, lockTimeoutMs, ...stored, timeArray(messages)],
  };
}

/** Stores messages and resolves with those that were not new. All or none. */
export async function accept(
  store: StoreCore,
  name: ConsumerName,
  lockTimeoutMs: number,
  messages: readonly StoredMessage[],
): Promise<readonly NotNew[]> {
  const { text, values } = await acceptStatement(store, name, lockTimeoutMs, messages);
  // One statement outside a transaction: answered means committed.
  return withDriverConnection(
    store,
    async (connection) => claimedFrom({ text, values }, (await connection.query(text, values)).rows).notNew,
  );
}

/** `accept` in an open transaction of the store. */
export async function acceptIn(
  connection: Connection,
  name: ConsumerName,
  lockTimeoutMs: number,
  messages: readonly StoredMessage[],
): Promise<readonly NotNew[]> {
  const statement = await acceptStatement(connection, name, lockTimeoutMs, messages);
  return claimedFrom(statement, await connection.rows(acceptSql, statement.values)).notNew;
}

/** By `message_pkey` and `waiting_pkey`. */
const holdKeysSql = `
update inbox.waiting w set holds_key = true
 where w.position = any (array(select m.position from inbox.message m where m.digest = any ($1::text::uuid[])))
   and w.message_key is not null
returning w.position::text as position`;

/** `accept`, which also parks the keys of the new messages. No later message with such a key is then applied before them, in any process. */
export const acceptHoldingKeys = (
  store: StoreCore,
  name: ConsumerName,
  lockTimeoutMs: number,
  messages: readonly StoredMessage[],
): Promise<readonly NotNew[]> =>
  transaction(store, async (connection) => {
    const notNew = await acceptIn(connection, name, lockTimeoutMs, messages);
    const known = new Set(notNew.map(({ digest }) => digest));
    const digests = messages.flatMap(({ digest }) => (known.has(digest) ? [] : [digest]));
    void parkKeys(connection, await columnOf("position", connection.rows(holdKeysSql, [hexArray(digests)])));
    return notNew;
  });
