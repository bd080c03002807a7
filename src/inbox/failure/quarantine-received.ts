import { InboxError } from "../../errors.ts";
import { computeFingerprint } from "../../message/fingerprint.ts";
import { deliveryText, unreadFingerprint } from "../../message/formats/kept-delivery.ts";
import { errorHider } from "../../message/hide-in-errors.ts";
import type { RejectedMessage } from "../../message/message.ts";
import { storedOrigin } from "../../message/origin.ts";
import { firstDelay } from "../../queue/retry.ts";
import { quarantineMessage, type QuarantineInsert } from "../../store/quarantine/quarantine-message.ts";
import { announce } from "../report/announce.ts";
import { asError, isStoreAway } from "./classify-error.ts";
import { withLetter } from "./dead-letter.ts";
import { LetterRefused } from "./failure.ts";
import type { LaneContext } from "../lane-context.ts";
import type { Processed } from "../../message/outcome.ts";

/**
 * Stores a delivery in quarantine that could not be read as a message. It has no id, so a redelivery cannot
 * be told from a second message with the same body: each delivery gets its own entry. Never rejects.
 */
export async function quarantineReceived(
  context: LaneContext,
  received: RejectedMessage,
  source: string = context.settings.route.storesAs,
): Promise<Processed<never>> {
  const processed = await keepReceived(context, received, source);
  announce(context, undefined, processed);
  return processed;
}

/** `quarantineReceived` without a log line. */
export async function keepReceived(
  context: LaneContext,
  received: RejectedMessage,
  source: string,
): Promise<Processed<never>> {
  const { store, name, settings } = context;
  const { code, text } = errorHider([received], store.hidden, ["text"])(received.rejected);
  try {
    const insert = { ...receivedInsert(received, source), error: text };
    await quarantineMessage(store, name, withLetter(context, insert));
    return { outcome: "rejected", settle: "ack", error: new InboxError(code, text), attempts: 0 };
  } catch (error) {
    return {
      outcome: "failed",
      settle: "retry",
      retryAfterMs: firstDelay(settings.retry),
      error: settings.route.deadLetters && !isStoreAway(error) ? new LetterRefused(error) : asError(error),
    };
  }
}

/** What quarantine stores of a delivery that could not be read. */
export const receivedInsert = (received: RejectedMessage, source: string): QuarantineInsert => ({
  identity: undefined,
  rawIdentity: received.identity,
  source,
  key: received.key,
  type: received.type,
  headers: received.headers,
  payload: received.bytes,
  ...storedOrigin(received.origin),
  delivery: deliveryText(received),
  deliveryFingerprint: unreadFingerprint(received),
  fingerprint: computeFingerprint("b", received.bytes),
  code: received.rejected.code,
  error: received.rejected.text,
  attempts: 0,
});
