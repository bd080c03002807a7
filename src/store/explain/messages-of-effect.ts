import type { Identity } from "../../message/message.ts";
import { query, type StoreCore } from "../connection.ts";
import { ignoredVersion } from "../ledger/ignored.ts";
import { comparable } from "../safe-text.ts";
import type { Traces } from "./find-traces.ts";
import { hasMoreRows } from "./has-more-rows.ts";

/** A message by its whole name. */
export interface MessageName extends Identity {
  /** The consumer that has applied it. */
  readonly consumer: string;
}

/** By the primary keys of both generations. */
const byDigestSql = `
select m.consumer, m.tenant, m.producer, m.message_id as id from inbox.ledger m
 where m.digest = $1::text::uuid and m.message_id is not null limit 1`;

/** The message with this digest, if the ledger has it. */
export const messageWithDigest = async (store: StoreCore, digest: string): Promise<MessageName | undefined> =>
  (await query<MessageName>(store, byDigestSql, [digest]))[0];

/** A scan of the ledger: messages and effects have the time of their transaction. A message whose id is in the effect's comes first. */
const byTimeSql = `
select m.consumer, m.tenant, m.producer, m.message_id as id
  from inbox.ledger m
 where m.processed_at = (select f.requested_at from inbox.effect f where f.digest = $1::text::uuid)
   and m.message_id is not null and m.handler_version not in ('', '${ignoredVersion}')
 order by strpos($2::text, m.message_id) = 0, length(m.message_id) desc, m.message_id
 limit 5`;

/** Up to five of the messages that were applied in the transaction that requested an effect. None if the ledger is too large to scan. */
export const messagesOfTransaction = async (
  store: StoreCore,
  effect: Traces,
): Promise<readonly MessageName[]> =>
  (await hasMoreRows(store, "ledger"))
    ? []
    : query<MessageName>(store, byTimeSql, [effect.digest, comparable(effect.id)]);
