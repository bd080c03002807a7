import { ignore } from "../errors.ts";
import { nearestName } from "../util/options/unknown-names.ts";
import { showValue } from "../util/show-value.ts";
import { property } from "./property.ts";

const otherUnit = /(?:in)?(?:millis|sec|min|hour|day)[a-z]*$/;
const times: Readonly<Record<string, string>> = { delay: "delayMs", lifetime: "lifetimeMs" };
/** What other libraries call a field. These must match exactly, because `sentAt` is a usual column. Any one of the fields will do. */
const otherNames = new Map([
  ["idempotencykey", ["id"]],
  ["sendat", ["notBefore", "delayMs"]],
  ["ttlms", ["lifetimeMs"]],
]);
const mostRemembered = 1_000;

/** A misspelt field: the field that was probably meant, and the text for an error. */
type NearMiss = Readonly<Record<"field" | "text", string>>;

/**
 * Returns a function that finds a misspelt field. Programs spread rows into effects and messages, so an unknown field counts only if it is
 * nearly the name of one of `fields` that is absent, also from `supplied`. `onOther` is called once for each other unknown field.
 */
export function nearMissFinder(
  fields: object,
  onOther: (name: string) => void = ignore,
): (given: object, supplied?: object) => NearMiss | undefined {
  const meant = new Map<string, readonly string[]>();
  return (given, supplied) => {
    for (const name in given) {
      if (Object.hasOwn(fields, name) || (property(given, name) ?? undefined) === undefined) continue;
      const like = meant.get(name) ?? fieldsLike(name, fields).filter((one) => Object.hasOwn(fields, one));
      const field = like[0];
      const isAbsent = like.every((one) => Reflect.get(given, one) === undefined && !property(supplied, one));
      if (field !== undefined && isAbsent) return { field, text: adviceFor(name, field) };
      if (meant.has(name) || meant.size >= mostRemembered) continue;
      meant.set(name, like);
      onOther(name);
    }
    return undefined;
  };
}

const adviceFor = (name: string, field: string): string =>
  `There is no field ${showValue(name)}. Did you mean ${field}? If not, leave it out.`;

/** Returns the fields that a name may stand for. After the first letter, one in three may differ. A time may have any ending. */
function fieldsLike(name: string, fields: object): readonly string[] {
  const bare = name.toLowerCase().replaceAll(/(?<=.)[_-]/g, "");
  const stem = Object.keys(times).find((time) => bare.startsWith(time)) ?? bare.replace(otherUnit, "ms");
  const { nearest, edits } = nearestName(stem, { ...fields, ...times });
  const isNear = nearest[0] === bare[0] && edits <= nearest.length / 3;
  return otherNames.get(stem) ?? (isNear ? [times[nearest] ?? nearest] : []);
}
