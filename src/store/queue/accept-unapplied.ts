import type { Unapplied } from "./unapplied.ts";
import type { NotNew } from "../ledger/claim.ts";
import { errorLimit, safeText } from "../safe-text.ts";
import type { ConsumerName } from "../store.ts";
import { acceptIn } from "./accept.ts";
import { lookAgain } from "./parked.ts";
import type { StoredMessage } from "./stored-message.ts";
import { reschedule } from "./reschedule.ts";
import { holdBack, moveToPlace, reservePlace } from "./webhook-places.ts";
import { onlyValue, transaction, type StoreCore } from "../connection.ts";
import { holdCopies } from "./webhook-copies.ts";
import { withErrorPlace } from "../../message/error-place.ts";

/** A message to store, and how it waits. */
export type UnappliedMessage = StoredMessage & Partial<Unapplied>;

/** By primary keys. The row is new, or locked by `holdCopies`. A deferral lets it hold its key, although it has failed before. */
const readySql = `
update inbox.waiting w
   set state = 'ready', due_at = null, deferrals = (w.last_code is not null)::int,
       failed_deliveries = case when $2::boolean then coalesce(w.failed_deliveries, 0) end
 where w.position = (select m.position from inbox.message m where m.digest = $1::text::uuid)
returning w.position::text as position`;

/** The same after a failure. */
const scheduleSql = `
update inbox.waiting w
   set state = case when $3::float8 = 0 then 'ready' else 'scheduled' end, deferrals = $7::int,
       due_at = statement_timestamp() + nullif($3::float8, 0) * interval '1 millisecond',
       failed_deliveries = case when $2::boolean then coalesce(w.failed_deliveries, 0) + coalesce($4::int - w.attempts, 0) end,
       attempts = coalesce($4::int, w.attempts), last_failed_at = statement_timestamp(), last_code = $5::text, last_error = $6::text
 where w.position = (select m.position from inbox.message m where m.digest = $1::text::uuid)
returning w.position::text as position`;

/**
 * `accept` for webhooks that were not applied. It also updates a copy that an earlier delivery has left. One transaction, so that no worker
 * takes a copy before its time.
 */
export async function acceptUnapplied(
  store: StoreCore,
  name: ConsumerName,
  lockTimeoutMs: number,
  messages: readonly UnappliedMessage[],
): Promise<readonly NotNew[]> {
  const seal = async ({ failure }: UnappliedMessage): Promise<string | undefined> =>
    failure &&
    store.sealer.sealText(
      safeText(
        withErrorPlace(failure.error, store.sealer.seals ? failure.errorPlace : undefined),
        errorLimit,
      ),
    );
  const errors = await Promise.all(messages.map(seal));
  const held = new Map<string, string>();
  const answer = await transaction(store, async (connection) => {
    for (const { behind } of messages) if (behind !== undefined) await reservePlace(connection, behind);
    const notNew = await acceptIn(connection, name, lockTimeoutMs, messages);
    const known = new Set(notNew.map(({ digest }) => digest));
    const copies = known.size === 0 ? undefined : await holdCopies(connection, [...known]);
    let hasMoved = false;
    for (const { digest, place } of messages)
      if (place !== undefined && !known.has(digest) && (await moveToPlace(connection, digest, place)))
        hasMoved = true;
    const scheduled = messages.flatMap(({ digest, fingerprint, isCopy, failure, behind }, i) => {
      const isOwn = copies?.get(digest)?.fingerprint.digest === fingerprint.digest;
      // A delivery that did not run must not hide the error of one that did.
      if (known.has(digest) && (!isOwn || failure?.code === "busy")) return [];
      if (behind !== undefined && !known.has(digest))
        return [holdBack(connection, digest).then((position) => (held.set(digest, position), position))];
      if (failure === undefined) return [onlyValue<string>(connection.rows(readySql, [digest, isCopy]))];
      const values = [
        digest,
        isCopy,
        failure.delayMs,
        failure.attempts,
        failure.code,
        errors[i],
        failure.deferrals ?? 0,
      ];
      return [onlyValue<string>(connection.rows(scheduleSql, values))];
    });
    const positions = await Promise.all(scheduled);
    if (hasMoved || (copies !== undefined && copies.size > 0)) void lookAgain(connection, positions);
    return notNew;
  });
  const setDelay = (positions: readonly string[], delayMs: number): Promise<void> =>
    reschedule(store, positions, { delayMs, haveFailed: false });
  await Promise.all(
    messages.flatMap(({ digest, behind }) =>
      held.has(digest) ? [behind!.hold(held.get(digest)!, setDelay)] : [],
    ),
  );
  return answer;
}
