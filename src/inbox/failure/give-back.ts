// The endings of messages that do not run, and use no attempt.
import { hasCode, InboxError } from "../../errors.ts";
import { hasRouteKey } from "../../message/keyless.ts";
import { isDone, type Known } from "../claim/known.ts";
import type { Batch, Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { whereToWait, type GivenBack } from "../path/decide.ts";
import type { Ending } from "../path/steps.ts";
import { logConflicts } from "../report/announce.ts";
import { answerFor, type Hindrance } from "./hindrances.ts";
import { noteBusy } from "./note-busy.ts";

/** Why messages are given back. */
export interface Hindered {
  readonly hindrance: Hindrance;
  readonly error?: unknown;
}

/** Notes that messages are hindered, and returns where each of them waits. */
export const giveBackEndings = (context: LaneContext, batch: Batch, why: Hindered): readonly Ending[] =>
  batch.map((item) => givenBack(context, item, why));

function givenBack(context: LaneContext, item: Item, why: Hindered): Ending {
  const { settings, upkeep } = context;
  if (why.hindrance === "claim-held") upkeep.metLock();
  if (why.hindrance === "conflicts") logConflicts(context, item, why.error);
  const processed = answerFor(settings, item, why);
  const from = originOf(context, item);
  const isOfCaller = from === "caller";
  const noted =
    processed.outcome === "busy" ? noteBusy(context, item, processed.error, isOfCaller) : undefined;
  const hindrance = hasCode(processed.error, "log-lost") ? "log-lost" : why.hindrance;
  const order = hasRouteKey(item.message) ? "skip" : settings.order;
  switch (whereToWait({ hindrance, from, hasKey: item.order !== undefined, order })) {
    case "queue":
      return { item, staysIn: "queue" };
    case "memory":
      return { item, staysIn: "memory", key: item.order ?? item.digest, delayMs: processed.retryAfterMs };
    case "sender":
      return { item, processed, after: isOfCaller ? noted : undefined };
  }
}

function originOf({ keeper }: LaneContext, { pending, position }: Item): GivenBack["from"] {
  if (keeper === undefined) return "caller";
  return pending !== undefined ? "queue" : position !== undefined ? "record" : "broker";
}

/** Returns the endings of messages that a claim has found to need no work. Stored ones that are done get theirs from `leaveQueue`. */
export const knownEndings = (context: LaneContext, known: readonly Known[]): readonly Ending[] =>
  known.flatMap(({ item, as, result }): Ending | [] => {
    if (as === "stored") return { item, processed: { outcome: as, settle: "ack" } };
    if (isDone(as)) {
      const outcome = { outcome: as, settle: "ack" } as const;
      return item.pending ? [] : { item, processed: result === undefined ? outcome : { ...outcome, result } };
    }
    if (as === "gone") return givenBack(context, item, { hindrance: "claim-held" });
    if (as === "not-held") return { item, staysIn: "queue" };
    return givenBack(context, item, { hindrance: "failed", error: new InboxError(as, logTexts[as]) });
  });

const logTexts = {
  "log-lost": "Another process reads this message's partition now. It applies the message.",
  "log-gap": "The record before this one is not done. This one waits for it.",
} as const;
