import type { StandardSchemaV1 } from "@standard-schema/spec";
import { invalidOption, unlessThrown } from "../errors.ts";
import { parseEffectJson } from "../message/large-integers.ts";
import { property } from "../message/property.ts";
import { notStored, textMark } from "../store/sealer.ts";

/** What each message on a `resultRoute` says of its effect. */
interface AboutEffect {
  /** The destination's name. */
  readonly destination: string;
  /** The effect's id. */
  readonly id: string;
  /** The effect's key, or `null` for none. */
  readonly key: string | null;
}

/**
 * The `data` of a message on a destination's `resultRoute`. With the outcome `sent`, `result` is the value of `sent(result)`, or the
 * response of an `httpDestination`. With any other outcome, the effect has not arrived, and never will. `expired` also means that its endpoint is gone.
 */
export type EffectFate<Result = unknown> = AboutEffect &
  (
    | {
        /** What has become of the effect. */
        readonly outcome: "sent";
        /** For a sent effect: what the destination has answered. */
        readonly result: Result;
      }
    | {
        /** What has become of the effect. */
        readonly outcome: "expired" | "cancelled" | "discarded";
      }
  );

// The command line may be another copy of this package.
const mark = Symbol.for("transactional-inbox.effect-result");

/** Whether `effectResult` has made a schema. */
export const isEffectResult = (schema: unknown): boolean => mark in Object(schema);

const unsent: readonly unknown[] = ["expired", "cancelled", "discarded"];
const howToRepair = "Ask the destination, and repair this message: give it the field result.";

/**
 * Makes the schema for a route that is a destination's `resultRoute`: `validate: effectResult(Payout)`. `schema` checks the result of
 * a sent effect, and gives it its type. A message whose result does not fit goes to quarantine, and the effect stays sent.
 */
export function effectResult<Result = unknown>(
  schema?: StandardSchemaV1<unknown, Result>,
): StandardSchemaV1<unknown, EffectFate<Result>> {
  if (schema !== undefined && typeof schema?.["~standard"]?.validate !== "function")
    throw invalidOption("effectResult takes a Standard Schema for the result, or nothing.");
  type Checked = StandardSchemaV1.Result<EffectFate<Result>>;

  function validate(value: unknown): Checked | Promise<Checked> {
    const { destination, id, key, outcome } = Object(value) as EffectFate;
    // The message for a `failureRoute` may say "expired" of an effect that has arrived.
    const isFate = outcome === "sent" || unsent.includes(outcome);
    if (!isFate || typeof id !== "string" || property(value, "mayHaveArrived") !== undefined)
      return { issues: [{ message: "It is not about the fate of an effect." }] };
    if (outcome !== "sent") return { value: { destination, id, key, outcome } };
    const found = resultIn(value as object);
    if ("missing" in found)
      return { issues: [{ message: `${found.missing} ${howToRepair}`, path: ["result"] }] };
    const wrap = (checked: StandardSchemaV1.Result<Result>): Checked =>
      checked.issues
        ? { issues: checked.issues.map(({ message, path = [] }) => ({ message, path: ["result", ...path] })) }
        : { value: { destination, id, key, outcome, result: checked.value } };
    const checked = schema?.["~standard"].validate(found.result) ?? { value: found.result as Result };
    return "then" in checked ? checked.then(wrap) : wrap(checked);
  }

  return { "~standard": { version: 1, vendor: "transactional-inbox", validate }, ...{ [mark]: true } };
}

/** See `KeptResult`. A relay that does not know the route leaves only `resultText`, as it is stored with the attempt. */
function resultIn(payload: object): { readonly result: unknown } | { readonly missing: string } {
  const { result, resultText: text, resultError } = payload as Record<string, unknown>;
  if ("result" in payload) return { result };
  if (typeof resultError === "string") return { missing: resultError };
  if (typeof text !== "string") return { result };
  if (text.startsWith(textMark) || text === notStored || / … \(\d+ characters\)$/.test(text))
    return {
      missing: "A relay without this resultRoute has sent the effect, and has cut or encrypted its result.",
    };
  return { result: (/^\s*[[{]/.test(text) && unlessThrown(() => parseEffectJson(text.trim()))) || text };
}
