import { addNotes } from "../../message/create-message.ts";
import { firstDelay, nextDelay } from "../../queue/retry.ts";
import { settle } from "../settle.ts";
import { countFailure, noteUncounted } from "./count-failure.ts";
import type { FailurePolicy } from "./failure-policy.ts";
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
    addNotes(item.message, { failedWith: failure.code });
    if (!failure.counts) {
      await noteUncounted(context, item, failure);
      const retryAfterMs = failure.afterMs ?? firstDelay(retry);
      settle(context, item, { outcome: "failed", settle: "retry", retryAfterMs, error });
      return false;
    }
    const count = await countFailure(context, item, failure);
    const { attempts } = count;
    // A sender has all its attempts, although a worker has tried the copy in between.
    const deliveries = attempts - (item.copy?.workerAttempts ?? 0);
    const retryAfterMs = nextDelay(retry.counted, { ...count, attempts: deliveries });
    if (retryAfterMs === undefined)
      await quarantineItem(context, item, { code: "attempts-exhausted", error, attempts });
    else settle(context, item, { outcome: "failed", settle: "retry", retryAfterMs, error, attempts });
    return false;
  },
};
