// Turns the facts of a setback into a verdict. It awaits nothing and changes nothing, so one table tests it.
import { InboxError, type ErrorCode } from "../../errors.ts";
import { waitAfter } from "../../queue/wait-after.ts";
import { delayAfter, type Delays } from "../../util/back-off.ts";
import { partsAround, partsOf } from "../batch-parts.ts";
import { causeOf } from "../failure/failure.ts";
import type { Hindrance } from "../failure/hindrances.ts";
import type { Batch } from "../item.ts";
import type { Order } from "../options.ts";
import type { Facts, Verdict } from "./steps.ts";

type FactsOf<Trouble extends Facts["trouble"]> = Extract<Facts, { readonly trouble: Trouble }>;

const conflictDelays: Delays = { delayMs: 2, factor: 2, maxDelayMs: 128, jitter: 1 };

/**
 * Decides what becomes of messages that were not applied. The parts of a verdict are tried in order, so the messages of a key keep theirs.
 * Splitting finds the message at fault without savepoints, which would slow down every batch. `random` returns a number from 0 to 1.
 */
export function decide(facts: Facts, random: () => number = Math.random): Verdict {
  const { batch } = facts;
  switch (facts.trouble) {
    case "none":
      return { verdict: "again", batch, parts: [batch] };
    case "out-of-order":
      return { verdict: "give-way", batch, items: facts.items };
    case "outage":
      return inOutage(facts, [batch]);
    case "connection-lost":
      return afterLostConnection(facts);
    case "hindrance":
      return giveBack(facts, facts.hindrance);
    case "one-of-many":
      return { verdict: "split", batch, parts: partsOf(batch, facts.atFault), error: facts.error };
    case "conflict": {
      if (facts.times > facts.most) return giveBack(facts, "conflicts");
      const delayMs = delayAfter(conflictDelays, facts.times, random);
      return { verdict: "again", batch, parts: [batch], error: facts.error, delayMs };
    }
    case "ignored":
      return { verdict: "ignore", batch, reason: facts.reason };
    case "unclaimed":
      return { verdict: "claim-id", batch, ifNew: facts.ifNew };
    case "rejected":
      return quarantine(
        { batch, error: new Error(facts.reason) },
        "handler-rejected",
        facts.attemptsBefore + 1,
      );
    case "failure":
      return afterFailure(facts);
    case "counted":
      return afterCount(facts, random);
    case "exhausted":
      return quarantine(facts, "attempts-exhausted", facts.attempts);
    case "doubt":
      return inDoubt(facts);
    case "not-stored":
      if (facts.isAway)
        return { verdict: "wait-for-store", batch, error: facts.error, ifBack: { next: [batch] } };
      if (batch.length > 1) return { verdict: "split", batch, parts: partsOf(batch, undefined) };
      return giveBack(facts, facts.isConflict ? "claim-held" : "failed");
    case "not-recorded":
      if (!facts.isAway) return giveBack(facts, "failed");
      return { verdict: "wait-for-store", batch, error: facts.error, ifBack: { step: facts.redo } };
  }
}

interface Failed {
  readonly batch: Batch;
  readonly error: unknown;
}

const giveBack = ({ batch, error }: Failed, hindrance: Hindrance): Verdict => ({
  verdict: "give-back",
  batch,
  hindrance,
  error,
});

const quarantine = ({ batch, error }: Failed, code: ErrorCode, attempts: number): Verdict => ({
  verdict: "quarantine",
  batch,
  code,
  error,
  attempts,
});

/** No message is at fault. `next`: what to try when the database is back. */
function inOutage(
  { batch, error, isStopping }: Failed & { readonly isStopping: boolean },
  next: readonly Batch[],
): Verdict {
  if (!isStopping) return { verdict: "wait-for-store", batch, error, ifBack: { next } };
  // The stop closes connections itself, so this says nothing about the database.
  const interrupted = new InboxError("interrupted", "The process is stopping.", { cause: error });
  return giveBack({ batch, error: interrupted }, "failed");
}

/** The message that may have ended its connection is tried again alone. See `besideWitness`. */
function afterLostConnection(facts: FactsOf<"connection-lost">): Verdict {
  const { batch, error, answers } = facts;
  if (!answers && facts.wasAnnounced) return inOutage(facts, [batch]);
  const parts = partsAround(batch, facts.atFault);
  // A caller's single message goes back to the caller, who delivers it again.
  const goesOn = answers && (facts.keepsMessages || batch.length > 1);
  return goesOn ? { verdict: "split", batch, parts, error } : inOutage(facts, parts);
}

function afterFailure({ batch, failure, waitsIn, isOver }: FactsOf<"failure">): Verdict {
  if (isOver) return { verdict: "count", batch, failure, waitsIn: "over" };
  if (failure.permanent) return { verdict: "count", batch, failure, waitsIn: "rejected" };
  // The queue counts the attempt in the statement that stores the message.
  return waitsIn === "queue"
    ? { verdict: "store", batch, failure }
    : { verdict: "count", batch, failure, waitsIn };
}

function afterCount(facts: FactsOf<"counted">, random: () => number): Verdict {
  const { batch, failure, waitsIn, count, deferrals } = facts;
  const { error, code, afterMs: askedMs, loneRateLimits } = failure;
  const { attempts } = count;
  if (waitsIn === "rejected")
    return quarantine({ batch, error }, code === "handler-failed" ? "handler-rejected" : code, attempts);
  const exhausted = quarantine({ batch, error }, "attempts-exhausted", attempts);
  if (waitsIn === "over") return exhausted;
  const failed = { ...count, cause: causeOf(failure), askedMs };
  if (waitsIn === "lane") {
    const wait = waitAfter(facts.retry, { ...failed, work: "in lane", deferrals }, random);
    return wait === "quarantine" ? exhausted : { verdict: "hold", batch, failure, delayMs: wait.delayMs };
  }
  // A sender has all its attempts, although a worker has tried the copy in between.
  const deliveries = attempts - facts.workerAttempts;
  const { cause, elapsedMs } = failed;
  const ofCall = { work: "call", cause, askedMs, loneRateLimits, attempts: deliveries, elapsedMs } as const;
  const wait = waitAfter(facts.retry, ofCall, random);
  if (wait === "quarantine") return exhausted;
  const answer = { outcome: "failed", settle: "retry", retryAfterMs: wait.delayMs, error } as const;
  return { verdict: "done", batch, processed: failure.counts ? { ...answer, attempts } : answer };
}

function inDoubt(facts: FactsOf<"doubt">): Verdict {
  const { batch, whole, knownAs } = facts;
  if (whole !== undefined) return { verdict: "quarantine-whole", batch, whole };
  if (knownAs !== undefined)
    return { verdict: "done", batch, processed: { outcome: knownAs, settle: "ack" } };
  return quarantine(facts, facts.code, 0);
}

/** A message that is given back. */
export interface GivenBack {
  readonly hindrance: Hindrance | "log-lost";
  /** `record`: a record of a log, which is known by its offset. */
  readonly from: "caller" | "queue" | "broker" | "record";
  readonly hasKey: boolean;
  readonly order: Order;
}

/** Decides where a message waits that is given back. `sender`: the caller or the broker must deliver it again. */
export function whereToWait({ hindrance, from, hasKey, order }: GivenBack): "sender" | "queue" | "memory" {
  if (from === "caller") return "sender";
  if (from === "queue") return "queue";
  // A redelivery for each look at the lease would use up the broker's limit, so it waits in memory, even without a key.
  if (hindrance === "running-elsewhere") return "memory";
  // Records are applied strictly in order. If another process has taken the log over, it handles them.
  if (from === "record") return hindrance === "log-lost" ? "sender" : "memory";
  if (!hasKey || hindrance === "failed" || hindrance === "log-lost") return "sender";
  // A redelivery for each wait for the key would use up the queue's delivery limit.
  return hindrance === "key-held" || order !== "skip" ? "memory" : "sender";
}
