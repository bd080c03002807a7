import { property } from "../message/property.ts";
import { nearestName } from "../util/options/unknown-names.ts";
import { showValue } from "../util/show-value.ts";

const otherUnit = /(?:in)?(?:millis|sec|min|hour|day)[a-z]*$/;
const times: Readonly<Record<string, string>> = { delay: "delayMs", lifetime: "lifetimeMs" };
const mostRemembered = 1_000;
const meant = new Map<string, string>();

/**
 * Names a misspelt field of an effect, if it has one. Programs spread rows into effects, so an unknown field counts only if it is
 * nearly the name of a field that is absent. The process warns once of each other unknown field.
 */
export function nearMissIn(given: object, fields: object): string | undefined {
  for (const name in given) {
    if (Object.hasOwn(fields, name) || property(given, name) === undefined) continue;
    const field = meant.get(name) ?? fieldLike(name, fields);
    if (field !== name && Reflect.get(given, field) === undefined)
      return `There is no field ${showValue(name)}. Did you mean ${field}? If not, leave it out.`;
    if (meant.has(name) || meant.size >= mostRemembered) continue;
    meant.set(name, field);
    const text = `There is no option send: ${showValue(name).slice(1, -1)}. It is ignored.`;
    process.emitWarning(text, { code: "INBOX_OPTION" });
  }
  return undefined;
}

/** Returns the field that a name nearly is, or else the name. After the first letter, one in three may differ. A time may have any ending. */
function fieldLike(name: string, fields: object): string {
  const bare = name.toLowerCase().replaceAll(/(?<=.)[_-]/g, "");
  const stem = Object.keys(times).find((time) => bare.startsWith(time)) ?? bare.replace(otherUnit, "ms");
  const { nearest, edits } = nearestName(stem, { ...fields, ...times });
  return nearest[0] === bare[0] && edits <= nearest.length / 3 ? (times[nearest] ?? nearest) : name;
}
