import { waitAfter } from "../../queue/wait-after.ts";
import { settle } from "../settle.ts";
import { countFailure, noteUncounted } from "./count-failure.ts";
import { causeOf, type FailurePolicy } from "./failure-policy.ts";
import { noteBusy } from "./note-busy.ts";
import { quarantineItem } from "./quarantine-item.ts";
import { spareIfAllFailAnywhere } from "../breaker/spare.ts";

/** For `process` and the like: tells the caller when to deliver a failed message again, and keeps nothing. */
export const answerCaller: FailurePolicy = {
  keepsMessages: false,
  ready: (batch) => batch,
  postpone(context, item, answer) {
    const noted = answer.outcome === "busy" ? noteBusy(context, item, answer.error, true) : undefined;
    // The caller may end its pool as soon as it has the answer.
    if (noted === undefined) settle(context, item, answer);
    else void noted.then(() => settle(context, item, answer));
  },
  async failed(context, item, thrown) {
    const failure = await spareIfAllFailAnywhere(context, item, thrown);
    const { retry } = context.settings;
    const { error } = failure;
    // If refusals have made the handler count as broken, that is no reason to answer 202.
    if (item.request !== undefined)
      item.request.failedWith = (context.breakers.of(item.source).hasRefused ? thrown : failure).code;
    const count = failure.counts ? await countFailure(context, item, failure) : undefined;
    if (count === undefined) await noteUncounted(context, item, failure);
    const { attempts = 0, elapsedMs = 0 } = count ?? {};
    // A sender has all its attempts, although a worker has tried the copy in between.
    const deliveries = { attempts: attempts - (item.copy?.workerAttempts ?? 0), elapsedMs };
    const wait = waitAfter(retry, {
      work: "call",
      cause: causeOf(failure),
      askedMs: failure.afterMs,
      loneRateLimits: failure.loneRateLimits,
      ...deliveries,
    });
    if (wait === "quarantine")
      await quarantineItem(context, item, { code: "attempts-exhausted", error, attempts });
    else {
      const answer = { outcome: "failed", settle: "retry", retryAfterMs: wait.delayMs, error } as const;
      settle(context, item, count === undefined ? answer : { ...answer, attempts });
    }
    return false;
  },
};
