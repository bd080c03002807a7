import { showValue } from "../util/show-value.ts";
import type { Fate } from "../store/quarantine/fate.ts";
import type { QuarantineRow } from "../store/quarantine/quarantine-row.ts";
import { pauseEnd, type HoldingPause } from "./holding-pauses.ts";

/** What became of an entry after the decision, in words. */
export interface FateText {
  /** A few words. */
  readonly state: string;
  /** What that means, or what happens next. */
  readonly detail: string;
}

/** Says whether and how an effect whose lifetime has ended can still be sent. */
export const renewAdvice = ({ hasResultRoute }: Fate): string =>
  hasResultRoute === true
    ? "Its result route is told so, and it cannot be renewed. To send it after all, request a new effect."
    : "If its destination has a history, inbox history resend --renew can send it with a new lifetime.";

/** Describes a fate for the command and the console. `undefined` if no one has decided. */
export function describeFate(
  { destination }: Pick<QuarantineRow, "destination">,
  fate: Fate,
  [pause]: readonly HoldingPause[] = [],
): FateText | undefined {
  const [done, taker] = destination === undefined ? ["Applied", "worker"] : ["Sent", "relay"];
  const paused = pause && `It waits for ${pauseEnd(pause)}.`;
  switch (fate.is) {
    case "undecided":
      if (fate.mustBeSettled === true)
        return {
          state: "Cancelled or expired",
          detail: "It is not sent again, but it may have arrived. Ask the destination, and settle it.",
        };
      return fate.isPastLifetime
        ? { state: "Past its lifetime", detail: `A retry lets it expire unsent. ${renewAdvice(fate)}` }
        : undefined;
    case "expired":
      return { state: "Expired", detail: `Its lifetime had ended, so it was not sent. ${renewAdvice(fate)}` };
    case "copy":
      return {
        state: "Repaired before",
        detail: "An earlier entry had this id and payload. Discard this copy.",
      };
    case "alike":
      return {
        state: "Perhaps repaired before",
        detail:
          "An earlier entry without an id had the same payload, and was repaired. If this is a copy, discard it: under another id, it would be applied twice.",
      };
    case "unread": {
      const reader = fate.source ? `A run or a worker of ${showValue(fate.source, 200)}` : "A worker";
      return {
        state: "Waiting to be read again",
        detail: paused ?? `${reader} does that, if it has a format.`,
      };
    }
    case "empty":
      return {
        state: "No message",
        detail: "The format has read the delivery again, and found nothing to process.",
      };
    case "discarded":
      return { state: "Discarded", detail: `It will not be ${done.toLowerCase()}.` };
    case "failed":
      return { state: "Failed again", detail: `It is in quarantine as entry ${fate.nextId}.` };
    case "waiting":
      return { state: "Waiting", detail: paused ?? waitsFor(fate, taker) };
    case "done":
      return {
        state: done,
        detail: (fate.messages ?? 1) > 1 ? `The delivery held ${fate.messages} messages.` : "",
      };
    case "moved":
      return {
        state: "Applied or passed on",
        detail:
          "Look in its tenant's schema, where it may be in quarantine. If the consumer had only one schema at that time, it was applied here.",
      };
    case "gone":
      return {
        state: "No longer waiting",
        detail: `The inbox has no record that it was ${done.toLowerCase()}. Old ids are deleted.`,
      };
  }
}

function waitsFor({ state, attempts = 0 }: Fate, taker: string): string {
  if (state === "behind") return "An earlier one with the same key comes first.";
  if (attempts > 0)
    return `${attempts === 1 ? "One attempt has" : `${attempts} attempts have`} failed since. It will be tried again.`;
  return state === "ready" ? `The next free ${taker} takes it.` : "It will be tried later.";
}
