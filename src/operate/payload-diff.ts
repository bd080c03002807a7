import { canonicalJson } from "../message/canonical-json.ts";
import { decodeUtf8 } from "../message/utf8.ts";
import { indentJson } from "./indent-json.ts";

/** A comparison takes some fifty times the memory of its payloads. */
export const maxDiffBytes: number = 2 * 1024 * 1024;

/**
 * What a repair changed, as a unified diff. JSON is compared in its canonical form, with one value on each line and all digits as
 * they were written. Returns a sentence if the payloads cannot be compared line by line.
 */
export async function payloadDiff(before: Uint8Array | null, after: Uint8Array | null): Promise<string> {
  if (before === after || (before && after && Buffer.compare(before, after) === 0))
    return "The payload stays the same.";
  if (Math.max(before?.byteLength ?? 0, after?.byteLength ?? 0) > maxDiffBytes)
    return `${sizeOf(before)} became ${sizeOf(after)}; only payloads of up to ${maxDiffBytes} bytes are compared.`;
  const [old, fresh] = [linesOf(before), linesOf(after)];
  if (old === undefined || fresh === undefined) {
    return `${sizeOf(before)} became ${sizeOf(after)}; they are not text.`;
  }
  if (old === fresh) return "The payload has the same content, written in another way.";
  // Imported here, so that a service that only consumes does not load it.
  const { createTwoFilesPatch } = await import("diff");
  return (
    createTwoFilesPatch("before", "after", old, fresh, undefined, undefined, {
      context: 3,
      // The time grows with the square of the difference.
      maxEditLength: 2_000,
      timeout: 5_000,
    }) ?? `${sizeOf(before)} became ${sizeOf(after)}; they differ too much for a comparison.`
  );
}

const sizeOf = (payload: Uint8Array | null): string =>
  payload === null ? "a message without payload" : `${payload.byteLength} bytes`;

/** A payload as lines; `undefined` if it is not text. */
function linesOf(payload: Uint8Array | null): string | undefined {
  if (payload === null) return "";
  const text = decodeUtf8(payload);
  if (text === undefined) return undefined;
  const canonical = canonicalJson(text);
  if (canonical !== undefined) return `${indentJson(canonical)}\n`;
  return text.endsWith("\n") ? text : `${text}\n`;
}
