import { randomBytes, randomInt, randomUUID } from "node:crypto";
import { textArray } from "./array.ts";
import { connectionOver, noJit, type StoreCore } from "./connection.ts";

/** How long the server may be silent. It ends a wait for a lock before that, so that a lock is not taken for silence. */
const answerMs = 5_000;
const lockLimitSql = "set local lock_timeout = 1000";

// A full disk still takes a row that fits into an existing page. So the ids and the body each fill several pages of 8 kB.
const idCount = 64;
const bodyBytes = 24_000;

const idsSql = `
insert into inbox.message (digest, consumer, tenant, producer, message_id, fingerprint_mode, handler_version, fingerprint)
select digest, '', '', '', repeat('probe', 50), 'b', '', ''::bytea from unnest($1::text::uuid[]) as digest`;

const bodySql = `
insert into inbox.waiting (position, queue, slot, headers, payload)
values ($1::text::bigint, '', 0, '{}', decode($2::text, 'base64'))`;

/** Writes ids and a body, as applying and storing messages do, and rolls them back. Rejects as those writes would, or when `stop` is aborted. */
export async function probeWrite(store: StoreCore, stop?: AbortSignal): Promise<void> {
  const connection = await store.connect();
  const giveUp = (): void => connection.discard(new Error(`it has been silent for ${answerMs} ms`));
  const timer = setTimeout(giveUp, answerMs);
  stop?.addEventListener("abort", giveUp);
  try {
    stop?.throwIfAborted();
    const tx = connectionOver(store, (text, values) => connection.query(text, values));
    await Promise.all([
      connection.query("begin isolation level read committed"),
      connection.query(noJit),
      connection.query(lockLimitSql),
      tx.rows(idsSql, [textArray(Array.from({ length: idCount }, () => randomUUID()))]),
      // No message has a negative position. Random bytes cannot be compressed.
      tx.rows(bodySql, [String(-randomInt(1, 2 ** 47)), randomBytes(bodyBytes).toString("base64")]),
    ]).finally(() => connection.query("rollback"));
    connection.release();
  } catch (error) {
    // A session may stay read-only after the server takes writes again.
    connection.discard();
    throw (await store.lossBehind?.(error)) ?? error;
  } finally {
    clearTimeout(timer);
    stop?.removeEventListener("abort", giveUp);
  }
}
