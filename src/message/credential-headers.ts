import type { Message } from "./message.ts";

/** Headers that hold credentials, in lower case. */
export const credentialHeaders: readonly string[] = [
  "authorization",
  "proxy-authorization",
  "cookie",
  "x-api-key",
];

/** Whether the name of a header or a query parameter is that of a credential. `key` alone is not, because it also names ids and types. */
export const looksSecret = (name: string): boolean =>
  /token|secret|passw(or)?d|credential|jwt|(api|access|auth|functions|subscription)[-_]?key|(auth|authentication|authorization|cookie|bypass|verif-hash)$/i.test(
    name,
  );

const isCredential = (name: string): boolean => credentialHeaders.includes(name.toLowerCase());

/** Drops those headers. A receiver has done so for a webhook already, but a broker's message may still have some. */
export const withoutCredentials = (headers: Message["headers"]): Message["headers"] =>
  Object.keys(headers).some(isCredential)
    ? Object.fromEntries(Object.entries(headers).filter(([name]) => !isCredential(name)))
    : headers;
