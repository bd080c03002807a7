import { InboxError } from "../../errors.ts";
import type { Answer } from "../../inbox/calls/answers.ts";

// Headers that are still true when the request is repeated. Cookies, dates and headers of the connection are not.
const keptHeaders = [
  "content-type",
  "content-language",
  "content-location",
  "content-disposition",
  "etag",
  "last-modified",
  "link",
  "location",
];

/** Turns a handler's response into the form that is stored. Throws, so that nothing is committed, if the body is too large. */
export async function storedResponse(response: Response, request: string, maxBytes: number): Promise<Answer> {
  const { status } = response;
  const headers: Record<string, string> = {};
  for (const name of keptHeaders) {
    const value = response.headers.get(name);
    if (value !== null) headers[name] = value;
  }
  return { request, status, headers, body: await bodyOf(response, maxBytes) };
}

/** The `request` of a response that a worker has stored, because it does not know the method and the URL. */
export const anyRequest = "*";

/** The response if a handler returns none: 204 without a body. */
export const emptyAnswer = (request: string): Answer => ({
  request,
  status: 204,
  headers: {},
  body: new Uint8Array(),
});

// HTTP allows no body with these.
const bodiless = [204, 205, 304];

export const responseOf = (answer: Answer, more: Readonly<Record<string, string>> = {}): Response =>
  new Response(bodiless.includes(answer.status) ? null : Buffer.from(answer.body), {
    status: answer.status,
    headers: { ...answer.headers, ...more },
  });

async function bodyOf(response: Response, maxBytes: number): Promise<Uint8Array> {
  if (response.body === null) return new Uint8Array();
  const chunks: Uint8Array[] = [];
  let size = 0;
  for await (const chunk of response.body as AsyncIterable<Uint8Array>) {
    size += chunk.byteLength;
    if (size > maxBytes) {
      throw new InboxError(
        "handler-failed",
        `A handler's response has more than ${maxBytes} bytes and cannot be stored. Return less, or raise maxAnswerBytes.`,
      );
    }
    chunks.push(chunk);
  }
  return Buffer.concat(chunks, size);
}

/** Whether a handler returned a Response, also one of another framework. */
export const isResponse = (value: unknown): value is Response =>
  value instanceof Response ||
  (typeof value === "object" &&
    value !== null &&
    "status" in value &&
    "headers" in value &&
    "arrayBuffer" in value &&
    typeof value.arrayBuffer === "function");
