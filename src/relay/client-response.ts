// Reads the responses of HTTP clients, which a destination may pass to `sent`.
import { unlessThrown } from "../errors.ts";
import { readBeginning } from "../util/read-beginning.ts";

/** The status of a response of `fetch`, of `node:http`, or of a client such as axios, got or undici. `undefined` for any other value. */
export function statusOf(value: unknown): number | undefined {
  if (typeof value !== "object" || value === null || !("headers" in value)) return undefined;
  const { status, statusCode } = value as { readonly status?: number; readonly statusCode?: number };
  return [status, statusCode].find(Number.isInteger);
}

/** The body of a response, as its client has left it: parsed, as text, or as a stream. */
export const bodyOf = (response: object): unknown =>
  Reflect.get(response, "data" in response ? "data" : "body");

/** Whether a value is a response that has its request, and with that the credentials and the payload. */
export const hasRequest = (value: unknown): value is object =>
  statusOf(value) !== undefined && ["config", "request"].some((name) => name in (value as object));

/** When to stop waiting for a body, by `performance.now()`: just before the timeout of a call that begins now. */
export const bodyDeadline = (timeoutMs: number): number =>
  performance.now() + Math.max(0.9 * timeoutMs, timeoutMs - 100);

/** A stream can be read only once, but the effects of a batch may share one response. */
const texts = new WeakMap<ReadableStream, Promise<string>>();

/** `bodyOf`, with the beginning of a stream of JSON as text. Any other stream may never end, so it stays unread. */
export async function readBody(response: object, bodyUntil: number): Promise<unknown> {
  const body = bodyOf(response);
  if (!(body instanceof ReadableStream)) return body;
  const type = (response as { readonly headers?: Partial<Headers> }).headers?.get?.("content-type");
  if (body.locked || !/[/+]json\b/i.test(type ?? "")) return texts.get(body);
  const signal = AbortSignal.timeout(Math.max(0, Math.floor(bodyUntil - performance.now())));
  const read = () => readBeginning(body.pipeThrough<Uint8Array>(new TransformStream(), { signal }), false);
  return texts.getOrInsertComputed(body, read);
}

/** A result can be any value. What cannot be written as JSON is not kept, and neither is the request of a response. */
export function resultText(result: unknown): string | undefined {
  if (result === undefined || typeof result === "string") return result;
  return unlessThrown(() =>
    JSON.stringify(result, function (this: Record<string, unknown>, key, part: unknown) {
      // `part` is the result of `toJSON`, which may no longer look like a response.
      const given = this[key];
      if (hasRequest(given)) return bodyOf(given);
      return typeof part === "bigint" ? `${part}` : part;
    }),
  );
}
