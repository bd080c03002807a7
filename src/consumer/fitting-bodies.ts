import type { StandardSchemaV1 } from "@standard-schema/spec";
import { InboxError } from "../errors.ts";
import { property } from "../message/property.ts";
import { describeIssues } from "../message/schema.ts";
import { showValue } from "../util/show-value.ts";
import { refused, type Answer } from "../relay/answer.ts";
import type { DeliveryContext, Destination } from "../relay/destination.ts";
import { orderOf, originOf, type Effect } from "../relay/effect.ts";
import { isoTime, issuesOf, issuesSince, jsonIn, pathOf, uncheckedPlaces } from "./accepted-body.ts";

/** Returns a destination that refuses effects whose bodies do not fit the schema, and passes the others on. */
export function onlyFitting(schema: StandardSchemaV1, real: Destination): Destination {
  const refusal = (effect: Effect): Answer | undefined => {
    const error = unfitBody(schema, effect);
    return error === undefined ? undefined : refused(error);
  };
  async function deliverBatch(effects: readonly Effect[], context: DeliveryContext) {
    const answers = new Map<Effect, Answer | undefined>();
    const stopped = new Set<string>();
    for (const effect of effects) {
      const answer = stopped.has(orderOf(effect)) ? undefined : refusal(effect);
      if (answer !== undefined) stopped.add(orderOf(effect));
      if (stopped.has(orderOf(effect))) answers.set(effect, answer);
    }
    if (answers.size === 0) return real.deliverBatch!(effects, context);
    const fitting = effects.filter((effect) => !answers.has(effect));
    const given = fitting.length === 0 ? [] : await real.deliverBatch!(fitting, context);
    fitting.forEach((effect, at) => answers.set(effect, given[at]));
    return effects.map((effect) => answers.get(effect));
  }
  // A class may have these as getters, which a spread does not copy.
  const { concurrency, maxBatch, timeoutMs, retry, afterRefusal, rateLimit, sendsIdAsKey } = real;
  const options = { concurrency, maxBatch, timeoutMs, retry, afterRefusal, rateLimit, sendsIdAsKey };
  const checking = {
    deliver:
      real.deliver &&
      (async (effect: Effect, context: DeliveryContext) => refusal(effect) ?? real.deliver!(effect, context)),
    deliverBatch: real.deliverBatch && deliverBatch,
    recipientOf: real.recipientOf && ((effect: Effect) => (refusal(effect) ? "" : real.recipientOf!(effect))),
    open: real.open?.bind(real),
    close: real.close?.bind(real),
  };
  return { ...real, ...options, ...checking } as Destination;
}

/** Says why a stored effect does not fit its destination's schema, which may have changed since it was requested. Never throws. */
function unfitBody(schema: StandardSchemaV1, effect: Effect): unknown {
  try {
    const { destination, payload } = effect;
    const json = jsonIn(payload);
    const unchecked = uncheckedPlaces(originOf(effect));
    const found = issuesSince(unchecked, json, (body) => issuesOf(schema, destination, body));
    const issues = found.filter((issue) => !isLostInJson(issue, json));
    if (issues.length === 0) return undefined;
    return new InboxError(
      "invalid-effect",
      `The body does not fit the validate of ${showValue(effect.destination)}, so it was not sent: ${describeIssues(issues, json).join("; ")}. ` +
        "Let validate and deliver accept this shape too and retry the effect, or repair its body.",
    );
  } catch (error) {
    return error;
  }
}

const className = /^(?:an? |an instance of )?(?!Object$|Array$)[A-Z][\w$]*(?: instance)?$/;

/**
 * Guesses whether a schema asks for a `Date` or another class, which is stored as a text. Earlier releases sent every body that passes this
 * way, so it holds for all bodies. Add no case to it.
 */
function isLostInJson(issue: StandardSchemaV1.Issue, json: unknown): boolean {
  const value = pathOf(issue).map(String).reduce(property, json);
  if (typeof value !== "string") return false;
  // Zod, Valibot and ArkType name a class in `expected`. Zod has none for a union or a check of your own.
  const { expected, code, type } = issue as Partial<Record<"expected" | "code" | "type", unknown>>;
  if (typeof expected === "string" && className.test(expected)) return true;
  if (type === "custom") return true;
  if (code === "custom" && /^(?:Invalid input|Input not instance of .*)$/.test(issue.message)) return true;
  return isoTime.test(value) && (code === "invalid_union" || /\bdate\b/i.test(issue.message));
}
