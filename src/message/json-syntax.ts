import { jsonExcess } from "../util/json-limits.ts";
import { withoutByteOrderMark } from "./utf8.ts";

/** Says where a text stops being JSON, or which limit it is over, without quoting it. Returns `undefined` for valid JSON. */
export function jsonSyntaxError(written: string): string | undefined {
  const text = withoutByteOrderMark(written);
  const excess = jsonExcess(text);
  if (excess !== undefined) return excess;
  const fault = faultIn(text);
  if (fault === undefined) return undefined;
  if (fault === "end")
    return text.trim() === "" ? "it is empty" : `it is cut short in ${placeOf(text, text.trimEnd().length)}`;
  return `there is a syntax error in ${placeOf(text, fault === "somewhere" ? searchFault(text) : fault)}`;
}

function faultIn(text: string): number | "end" | "somewhere" | undefined {
  try {
    JSON.parse(text);
    return undefined;
  } catch (error) {
    const { message } = error as Error;
    const at = / JSON at position (\d+)(?: \(line \d+ column \d+\))?$/.exec(message)?.[1];
    if (at === undefined) return message.startsWith("Unexpected end") ? "end" : "somewhere";
    return Number(at) < text.length ? Number(at) : "end";
  }
}

/** The parser gives no position for an unexpected token. It ends the shortest beginning that has this error. */
function searchFault(text: string): number {
  let [good, bad] = [0, text.length];
  while (bad - good > 1) {
    const middle = (good + bad) >>> 1;
    if (faultIn(text.slice(0, middle)) === "somewhere") bad = middle;
    else good = middle;
  }
  return good;
}

function placeOf(text: string, position: number): string {
  let [line, start] = [1, 0];
  for (let at = text.indexOf("\n"); at !== -1 && at < position; at = text.indexOf("\n", start))
    [line, start] = [line + 1, at + 1];
  return `line ${line}, column ${position - start + 1}`;
}
