import type { Message } from "./message.ts";

/** Headers that hold credentials, in lower case. */
export const credentialHeaders: readonly string[] = [
  "authorization",
  "proxy-authorization",
  "cookie",
  "x-api-key",
];

const isCredential = (name: string): boolean => credentialHeaders.includes(name.toLowerCase());

/** Drops those headers. A receiver has done so for a webhook already, but a broker's message may still have some. */
export const withoutCredentials = (headers: Message["headers"]): Message["headers"] =>
  Object.keys(headers).some(isCredential)
    ? Object.fromEntries(Object.entries(headers).filter(([name]) => !isCredential(name)))
    : headers;
