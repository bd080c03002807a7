import { property } from "../message/property.ts";
import { nearestName } from "../util/options/unknown-names.ts";
import { showValue } from "../util/show-value.ts";

const otherUnit = /_?(?:in)?_?(?:millis|sec|min|hour|day)[a-z]*$/i;
const mostRemembered = 1_000;

/**
 * Makes a function that names a misspelt field of an object, if it has one. Programs spread rows into such objects, so an unknown field
 * counts only if it is nearly the name of a field that is absent: one letter in three may differ, and so may the unit of a time.
 */
export function nearMissOf(fields: object): (given: object) => string | undefined {
  const meant = new Map<string, string>();
  function fieldLike(name: string): string {
    const { nearest, edits } = nearestName(name.replace(otherUnit, "Ms"), fields);
    const field = edits <= nearest.length / 3 ? nearest : name;
    if (meant.size < mostRemembered) meant.set(name, field);
    return field;
  }
  return (given) => {
    for (const name in given) {
      if (Object.hasOwn(fields, name) || property(given, name) === undefined) continue;
      const field = meant.get(name) ?? fieldLike(name);
      if (field !== name && Reflect.get(given, field) === undefined)
        return `There is no field ${showValue(name)}. Did you mean ${field}? If not, leave it out.`;
    }
    return undefined;
  };
}
