import { ignore } from "../../errors.ts";
import { isRejected, type Received } from "../../message/message.ts";
import { ignoringName } from "../../store/ledger/ignored.ts";
import { hasFormerIdentity, takeFormerIdentities } from "../claim/former-identities.ts";
import { judge } from "../claim/known.ts";
import { noteIgnored } from "../claim/pass-ignored.ts";
import { storedMessage } from "../stored-message.ts";
import { conclude } from "../path/conclude.ts";
import { quarantineReceived } from "../failure/quarantine-received.ts";
import { ignoringUnstored } from "../handlers/ignoring.ts";
import type { Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { announce } from "../report/announce.ts";
import { reportIfIgnored } from "../report/report-ignored.ts";
import { join, knownResult, orBusy, quarantinedResult, type JoinedResult } from "./joined-result.ts";
import { itemToHandle } from "../new-item.ts";

/**
 * Stores a message inside the caller's transaction. One that cannot be read or is in conflict goes to
 * quarantine on another connection, so it stays there even if the caller rolls back.
 */
export async function acceptInTransaction(
  context: LaneContext,
  tx: unknown,
  received: Received,
): Promise<JoinedResult<never>> {
  const joined = await join(context, tx, "acceptInTransaction");
  if (isRejected(received)) return quarantinedResult(await quarantineReceived(context, received));
  const item = itemToHandle(context, received, { onSettled: ignore, isToStore: true });
  if (hasFormerIdentity(item)) await takeFormerIdentities(context, [item], joined);
  if (ignoringUnstored(context, item)) return ignoreIn(tx, context, { item, call: "acceptInTransaction" });
  const { known, doubtful } = judge([item], await orBusy(joined.accept([storedMessage(item)])));
  if (doubtful[0] !== undefined) {
    await conclude(context, { at: "doubt", batch: [item], doubt: doubtful[0].doubt });
    return quarantinedResult(item.processed);
  }
  const result = known[0] === undefined ? ({ outcome: "stored" } as const) : knownResult<never>(known[0]);
  announce(context, item, result);
  return result;
}

/** Notes a message that no handler takes, without storing it. */
export async function ignoreIn(
  tx: unknown,
  context: LaneContext,
  { item, call }: { readonly item: Item; readonly call: "acceptInTransaction" | "processInTransaction" },
): Promise<JoinedResult<never>> {
  const noting = await join({ ...context, name: ignoringName(context.name) }, tx, call);
  const isNew = (await orBusy(noteIgnored(context, noting, [item]))).get(item) === true;
  if (call === "processInTransaction") {
    const result = isNew
      ? ({ outcome: "applied", result: undefined as never } as const)
      : ({ outcome: "duplicate" } as const);
    announce(context, item, result);
    return result;
  }
  const result = { outcome: isNew ? "stored" : "duplicate" } as const;
  announce(context, item, result);
  // No worker will get it, so its second count is made here.
  if (isNew) {
    context.tally.add(item.message.producer, "applied");
    reportIfIgnored(context, item);
  }
  return result;
}
