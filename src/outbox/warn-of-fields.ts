import { property } from "../message/property.ts";
import { showValue } from "../util/show-value.ts";
import { nearestName } from "../util/options/unknown-names.ts";

const warnedOf = new Set<string>();
const mostWarnings = 100;

/**
 * Warns once of each field that `known` does not have. An effect or an answer is data, and may have other fields, so this never throws.
 * `path` stands before the names. The caller may have no logger, so it is a warning of the process.
 */
export function warnOfFields(path: string, given: object, known: object): void {
  for (const name in given) {
    if (Object.hasOwn(known, name) || property(given, name) === undefined) continue;
    if (warnedOf.has(path + name) || warnedOf.size >= mostWarnings) continue;
    warnedOf.add(path + name);
    const { nearest, edits } = nearestName(name, known);
    const question = edits <= 3 ? ` Did you mean ${nearest}?` : "";
    const text = `There is no option ${path}${showValue(name).slice(1, -1)}. It is ignored.${question}`;
    process.emitWarning(text, { code: "INBOX_OPTION" });
  }
}
