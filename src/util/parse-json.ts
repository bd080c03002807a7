import { jsonExcess } from "./json-limits.ts";

/** Returns what `JSON.parse` returns, or `undefined` if the text is not JSON, or is over a limit of `jsonExcess`. */
export function parseJson(text: string): unknown {
  try {
    return jsonExcess(text) === undefined ? JSON.parse(text) : undefined;
  } catch {
    return undefined;
  }
}
