// Calls the functions that find the URL and the secret of an effect.
import { ignore, InboxError } from "../../errors.ts";
import type { Query } from "../../message/query.ts";
import type { DeliveryContext } from "../../relay/destination.ts";
import { ownStores, type ContextWithStores } from "../../relay/route-destination.ts";
import { WatchedQuery } from "../../message/watched-query.ts";
import { showValue } from "../../util/show-value.ts";
import { isAgain, isAnswer, refused, type Answer } from "../../relay/answer.ts";
import { namedByTenant, type Effect } from "../../relay/effect.ts";
import { answerOfError } from "../../relay/failure.ts";
import { isThenable } from "../../util/is-thenable.ts";
import { race } from "../../util/within.ts";

/** The second argument of `endpoint`, and of a function for `url` or `secret`. */
export interface LookupContext {
  /** Queries the consumer's database, beside the pool. If it fails, the effect has not arrived, and is tried again. */
  readonly query: Query;
}

/** Returns the `query` of one attempt. */
export function queryFor({ destination }: Effect, context: DeliveryContext): WatchedQuery {
  const lookups = (context as Partial<ContextWithStores>)[ownStores]?.().home.driver.lookups;
  return new WatchedQuery(lookups?.queryOf(`destination ${destination}`));
}

/** Resolves with what `find` has found, or else with the answer for the relay. No request was made then, so nothing can have arrived. */
export async function lookUp<Found>(
  find: (context: LookupContext) => Promise<Found>,
  watched: WatchedQuery,
  { withinMs, option }: { readonly withinMs: number; readonly option: string },
): Promise<Found | Answer> {
  try {
    const found = await race(find({ query: watched.query }), { ms: withinMs, ref: false }, () => {
      const text = `The function for ${option} did not answer in ${withinMs} ms.`;
      return Promise.reject(Object.assign(new Error(text), { name: "TimeoutError" }));
    });
    // The function may have found nothing only because it has caught the error of its query.
    return isAnswer(found) && watched.failure !== undefined ? lookupFailed(watched.failure) : found;
  } catch (error) {
    return lookupFailed(watched.failure ?? error);
  }
}

/** The answer for an error that came before any request. */
export function lookupFailed(error: unknown): Answer {
  if (error instanceof InboxError && !error.retryable) return refused(error);
  const answer = answerOfError(error);
  return isAgain(answer) ? { ...answer, ambiguous: false } : answer;
}

/**
 * Returns the default `recipientOf`: the host and the tenant. If `url` is async, the tenant alone names the recipient, so that the
 * effects of a paused recipient cost no lookups.
 */
export function recipientByUrl(
  url: (effect: Effect, context: LookupContext) => unknown,
): (effect: Effect) => string {
  let isAsync = false;
  let hasWarned = false;
  // A function that asks for `query` is stopped there, so that it never sees a query fail.
  const withoutQuery: LookupContext = {
    get query(): never {
      isAsync = true;
      throw new Error("A recipient is named without a query.");
    },
  };
  return (effect) => {
    if (!isAsync) {
      try {
        const given = url(effect, withoutQuery);
        if (!isThenable(given)) return `${new URL(String(given)).origin} ${effect.tenant}`.trimEnd();
        isAsync = true;
        void Promise.resolve(given).catch(ignore);
      } catch {
        // The attempt meets the same error, and reports it.
        if (!isAsync) return effect.tenant;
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
