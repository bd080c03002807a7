// Turns the answer of a destination into the result that its `resultRoute` gets.
import { maxResultBytes, type KeptResult } from "../store/effects/result-messages.ts";
import { parseJson } from "../util/parse-json.ts";
import type { Sent } from "./answer.ts";
import { hasRequest, readBody, resultText, statusOf } from "./client-response.ts";

/** Names the number of bytes that a destination must read of a response, in its context. Missing: the usual beginning is enough. */
export const resultBytes: unique symbol = Symbol.for("transactional-inbox.result-bytes") as never;

/** Whether the context of a call is that of a destination with a `resultRoute`, which returns money on "not arrived". */
export const hasResultRoute = (context: object): boolean => resultBytes in context;

const bodyMark = Symbol.for("transactional-inbox.result-is-body");

/** Marks an answer whose result is the text of a response, so that JSON in it counts as JSON. */
export const withBody = (answer: Sent, { isWhole }: { readonly isWhole: boolean }): Sent =>
  Object.assign({ [bodyMark]: isWhole }, answer);

const missing = (why: string): KeptResult => ({ field: "resultError", json: JSON.stringify(why) });
const tooLarge = missing(`It has more than ${maxResultBytes / 1024} KiB.`);
const incomplete = missing("Its response was not read to the end.");

/** Resolves with `undefined` if the answer has no result. Never rejects, because the effect is sent. */
export async function keptResult(answer: Sent): Promise<KeptResult | undefined> {
  try {
    const kept = await read(answer);
    return kept !== undefined && Buffer.byteLength(kept.json) > maxResultBytes ? tooLarge : kept;
  } catch {
    return missing("It cannot be written as JSON.");
  }
}

async function read(answer: Sent): Promise<KeptResult | undefined> {
  const { result } = answer;
  if (bodyMark in answer) {
    const text = (result ?? "") as string;
    if (Buffer.byteLength(text) > maxResultBytes) return tooLarge;
    return answer[bodyMark] === true ? ofBody(text) : incomplete;
  }
  if (result === undefined) return undefined;
  if (!(result instanceof Response || (statusOf(result) !== undefined && hasRequest(result))))
    return ofValue(result);
  // `confirmed` has read the beginning of a stream of JSON.
  const body = await readBody(result, 0);
  if (!(result instanceof Response)) return typeof body === "string" ? ofBody(body) : ofValue(body);
  if (result.body === null) return undefined;
  return typeof body === "string" && isJson(body) ? ofBody(body) : incomplete;
}

const isJson = (text: string): boolean => parseJson(text) !== undefined;

function ofBody(text: string): KeptResult | undefined {
  if (text === "") return undefined;
  const json = text.replace(/^\uFEFF/, "");
  return isJson(json) ? { field: "result", json } : { field: "resultText", json: JSON.stringify(text) };
}

function ofValue(value: unknown): KeptResult | undefined {
  if (value === undefined) return undefined;
  const json = typeof value === "string" ? JSON.stringify(value) : resultText(value);
  return json === undefined ? missing("It cannot be written as JSON.") : { field: "result", json };
}
