import { InboxError, type ErrorCode } from "../../errors.ts";
import { errorToStore } from "../../message/error-text.ts";
import { noteRequests } from "../../store/effects/requests.ts";
import { quarantineMessage } from "../../store/quarantine/quarantine-message.ts";
import { isStoreAway } from "./classify-error.ts";
import { takeSecondId } from "../claim/second-id.ts";
import type { Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { settle } from "../settle.ts";
import { leave, leaveFollowers, parksKey } from "./blocked-keys.ts";
import { deadLetterOf } from "./dead-letter.ts";
import { failUncounted } from "./not-at-fault.ts";
import { storedMessage } from "./put-off.ts";
import { storedError } from "./stored-error.ts";

/** Why a message goes to quarantine. */
export interface QuarantineReason {
  readonly code: ErrorCode;
  readonly error: unknown;
  readonly attempts: number;
}

/**
 * Stores a message in quarantine and settles it. If that fails too, the message is not acknowledged. Never
 * rejects.
 */
export async function quarantineItem(
  context: LaneContext,
  item: Item,
  reason: QuarantineReason,
): Promise<void> {
  const { pending } = item;
  const { code, attempts } = reason;
  const text = errorToStore(reason.error);
  const doubt = code === "payload-conflict" ? "conflict" : code === "late" ? "late" : undefined;
  const blocking = doubt === undefined && parksKey(context, item);
  const letter = deadLetterOf(context, item, code);
  try {
    const outcome = await quarantineMessage(context.store, context.name, {
      ...storedMessage(item),
      identity: item,
      rawIdentity: undefined,
      code,
      error: storedError(context.store, reason.error),
      attempts,
      position: item.position,
      pending: pending && { lease: pending.grant, position: pending.position },
      blocking,
      letter,
    });
    if (letter !== undefined) noteRequests(context.store.schema, [context.settings.route.deadLetters!]);
    if (outcome === "gone") return leave(context, item);
    if (outcome === "copy-waits") return settle(context, item, { outcome: "stored", settle: "ack" });
    if (blocking) leaveFollowers(context, item);
    if (outcome === "already-applied") {
      // Another event with this id may have been applied since the rollback.
      const id = await takeSecondId(context, item);
      if (id === "taken") await quarantineItem(context, item, reason);
      if (id === "kept") settle(context, item, { outcome: "duplicate", settle: "ack" });
      return;
    }
    settle(context, item, {
      outcome: outcome === "late" ? "late" : (doubt ?? "rejected"),
      settle: "ack",
      error: new InboxError(code, text, { cause: reason.error }),
      attempts,
    });
  } catch (error) {
    if (isStoreAway(error) && (await context.waitForStore(error)))
      return quarantineItem(context, item, reason);
    failUncounted(context, [item], error);
  }
}
