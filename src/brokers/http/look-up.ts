// Calls the functions that find the URL and the secret of an effect.
import { ignore, InboxError } from "../../errors.ts";
import { showValue } from "../../util/show-value.ts";
import { isAgain, refused, type Answer } from "../../relay/answer.ts";
import { namedByTenant, type Effect } from "../../relay/effect.ts";
import { answerOfError } from "../../relay/failure.ts";
import { isThenable } from "../../util/is-thenable.ts";
import { race } from "../../util/within.ts";

/** Resolves with what `find` has found, or else with the answer for the relay. No request was made then, so nothing can have arrived. */
export async function lookUp<Found>(
  find: () => Promise<Found>,
  withinMs: number,
  option: string,
): Promise<Found | Answer> {
  try {
    return await race(find(), { ms: withinMs, ref: false }, () => {
      const text = `The function for ${option} did not answer in ${withinMs} ms.`;
      return Promise.reject(Object.assign(new Error(text), { name: "TimeoutError" }));
    });
  } catch (error) {
    if (error instanceof InboxError && !error.retryable) return refused(error);
    const answer = answerOfError(error);
    return isAgain(answer) ? { ...answer, ambiguous: false } : answer;
  }
}

/**
 * Returns the default `recipientOf`: the host and the tenant. If `url` is async, the tenant alone names the recipient, so that the
 * effects of a paused recipient cost no lookups.
 */
export function recipientByUrl(url: (effect: Effect) => unknown): (effect: Effect) => string {
  let isAsync = false;
  let hasWarned = false;
  return (effect) => {
    if (!isAsync) {
      try {
        const given = url(effect);
        if (!isThenable(given)) return `${new URL(String(given)).origin} ${effect.tenant}`.trimEnd();
        isAsync = true;
        void Promise.resolve(given).catch(ignore);
      } catch {
        // The attempt meets the same error, and reports it.
        return effect.tenant;
      }
    }
    if (effect.tenant === "" && !hasWarned) {
      hasWarned = true;
      process.emitWarning(
        `The host of an effect for ${showValue(effect.destination)} is known only after a lookup, so all effects without a tenant have one recipient, and pause together. Give them a tenant, or set recipientOf.`,
        { code: "INBOX_ONE_RECIPIENT" },
      );
    }
    namedByTenant.add(effect);
    return effect.tenant;
  };
}
