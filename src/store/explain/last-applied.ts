import type { Identity } from "../../message/message.ts";
import { query, type StoreCore } from "../connection.ts";
import { comparable } from "../safe-text.ts";

/** A message that a consumer has applied. */
export interface AppliedMessage extends Identity {
  readonly processedAt: Date;
  readonly handlerVersion: string;
}

/** A scan of the ledger, because every claim would have to write another index. */
const lastSql = `
select m.tenant, m.producer, m.message_id as id, m.processed_at as "processedAt", m.handler_version as "handlerVersion"
  from inbox.ledger m
 where m.consumer = $1::text and m.processed_at is not null and m.handler_version <> ''
 order by m.processed_at desc, m.message_id desc
 limit $2::int`;

/** The messages that a consumer applied last, newest first. Reads all ids. */
export const lastApplied = (
  store: StoreCore,
  consumer: string,
  limit: number,
): Promise<readonly AppliedMessage[]> => query(store, lastSql, [comparable(consumer), limit]);
