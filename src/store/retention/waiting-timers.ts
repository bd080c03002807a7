import { mayOutlast, type Sought } from "../../message/timer-content.ts";
import { hexArray } from "../array.ts";
import { transaction, type Connection, type StoreCore } from "../connection.ts";
import { hexOf } from "../digest-sql.ts";
import { unreadableBy } from "../history/history-row.ts";
import { storedBody, type BodyRow } from "../sealer.ts";
import { storedEffects, type StoredEffect } from "./stored-effects.ts";

/** An effect that waits for the time that it has asked for. */
export interface WaitingTimer {
  readonly dueAt: Date;
  /** False if it holds more than ids, or cannot be read. */
  readonly mayStay: boolean;
}

/** What an erasure says about the timers that keep it waiting. */
export const timerAdvice =
  "Cancelling a timer strands what it would have done, such as releasing a payment. Wait until it has run, or let your program replace its body " +
  "with one that only repeats parts of its id: outbox.replace({ destination, id, notBefore, json: {} }), with the same notBefore. " +
  "A replacement keeps the id and the key. If those name the customer, set a timer with another id and key first, and then cancel the old timer. " +
  "An encrypted timer can only be judged with its payload key, so give --module.";

/** By primary keys. An effect that a relay has tried or put off is not a timer, and neither is a resend. */
const timersSql = `
select ${hexOf("w.digest")} as digest, w.queue, w.tenant, w.producer, w.message_id as id, w.message_key as "key", w.message_type as "type",
       w.due_at as "dueAt", w.headers, encode(w.payload, 'hex') as "payloadHex", w.payload_key_id as "keyId",
       (select m.message_id from inbox.ledger m
         where m.digest = substring(w.message_id from '^([0-9a-f]{32})-[0-9]+$')::uuid limit 1) as "messageId"
  from unnest($1::text::uuid[]) d (digest)
 cross join lateral (select f.position from inbox.effect f where f.digest = d.digest offset 0) f
 cross join lateral (select w.* from inbox.waiting w where w.position = f.position offset 0) w
 where w.digest = d.digest and w.due_at > statement_timestamp() and w.source = '' and w.last_failed_at is null and w.last_error is null
   and w.due_at is distinct from w.held_until and w.due_at is distinct from w.put_off_until`;

interface Row
  extends
    BodyRow,
    Readonly<Record<"digest" | "queue" | "tenant" | "producer" | "id", string>>,
    Readonly<Record<"key" | "type" | "messageId", string | undefined>> {
  readonly dueAt: Date;
}

/** The timers among the effects with these digests, by digest. It locks nothing. */
export async function waitingTimers(
  connection: Connection,
  digests: readonly string[],
  sought: Sought = {},
): Promise<ReadonlyMap<string, WaitingTimer>> {
  const timers = new Map<string, WaitingTimer>();
  if (digests.length === 0) return timers;
  const judge = mayOutlast(sought);
  for (const row of await connection.rows<Row>(timersSql, [hexArray(digests)])) {
    const owner = { consumer: row.queue, digest: row.digest, identity: row };
    const body = await connection.sealer.open(owner, storedBody(row)).catch(unreadableBy);
    const mayStay = typeof body !== "string" && judge({ ...row, ...body });
    timers.set(row.digest, { dueAt: row.dueAt, mayStay });
  }
  return timers;
}

/** The digests of those effects that an erasure has nothing to do with: timers that may stay, and of which no earlier run is kept. */
export async function bareTimers(
  connection: Connection,
  effects: readonly StoredEffect[],
  sought?: Sought,
): Promise<ReadonlySet<string>> {
  const fresh = effects.flatMap((one) => (one.isUnsent && !one.hasPast ? one.digest : []));
  const timers = await waitingTimers(connection, fresh, sought);
  return new Set(fresh.filter((digest) => timers.get(digest)?.mayStay));
}

/** `bareTimers` for an erasure without a text or a key, among the effects with these digests. */
export const bareTimersAmong = (
  { store, reachesHistory }: { readonly store: StoreCore; readonly reachesHistory: boolean },
  digests: readonly string[],
): Promise<ReadonlySet<string>> =>
  transaction(store, async (connection) => {
    const timers = await waitingTimers(connection, digests);
    return bareTimers(connection, await storedEffects(connection, [...timers.keys()], reachesHistory));
  });
