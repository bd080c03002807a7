import { InboxError } from "../errors.ts";
import { showValue } from "../util/show-value.ts";
import { shownAs } from "./create-message.ts";
import type { Message } from "./message.ts";

/** Headers that hold credentials, in lower case. */
export const credentialHeaders: readonly string[] = [
  "authorization",
  "proxy-authorization",
  "cookie",
  "x-api-key",
];

// PostgreSQL reads these two patterns too.
const secretWords =
  "token|secret|passw(or)?d|credential|jwt|(api|access|auth|functions|subscription)[-_]?key|(webhook|client|app|private)[-_]?key(?![-_]?id|word)";
const secretEnds = "auth(entication|orization)?|cookie|bypass|verif-hash";
const secretName = new RegExp(`${secretWords}|(${secretEnds})$`, "i");

/** Whether the name of a header or a query parameter is that of a credential. `key` alone is not, because it also names ids and types. */
export const looksSecret = (name: string): boolean => secretName.test(name);

/** Whether a header must stay out of what is shown, exported or logged. With a signature, a reader could send a webhook again. */
export const isSecretHeader = (name: string, redactHeaders: readonly string[] = []): boolean =>
  looksSecret(name) ||
  /signature|hmac/i.test(name) ||
  redactHeaders.some((one) => one.toLowerCase() === name.toLowerCase());

/** Returns a message from a history with headers that throw if its handler reads a missing value. */
export function refusingNotKept<Data>(message: Message<Data>): Message<Data> {
  if (!Object.values(message.headers).includes(notKept)) return message;
  const get = (headers: Message["headers"], name: string): string | undefined => {
    if (headers[name] !== notKept) return headers[name];
    const text = `The history has not kept the header ${showValue(name)}. If only its name looks secret, give the route notSecret: [${showValue(name)}] for later messages.`;
    throw new InboxError("not-stored", text);
  };
  return shownAs(message, { headers: new Proxy(message.headers, { get }) });
}

/** A regular expression for PostgreSQL that finds credentials and these headers in stored headers. Its first group ends before the value. */
export function storedSecretsPattern(redactHeaders: readonly string[] = []): string {
  const listed = redactHeaders.map((name) => `|${name.replace(/[^\w-]/g, '[^"]')}`).join("");
  return String.raw`([{,] ?"([^"]*((${secretWords})[^"]*|${secretEnds})${listed})": ?)"([^"\\]|\\.)*"`;
}

/** What a history has in place of a credential. The function keep_effects writes it too. */
export const notKept = "(not kept)";

/** Marks a destination whose options may supply a credential. It calls `lostCredential` itself. */
export const addsHeaders: unique symbol = Symbol.for("transactional-inbox.adds-headers") as never;

/** Returns the error for an effect from a history that lacks a credential. */
export function lostCredential({ headers }: Pick<Message, "headers">): InboxError | undefined {
  const name = Object.keys(headers).find((one) => headers[one] === notKept);
  if (name === undefined) return undefined;
  return new InboxError(
    "not-stored",
    `The history does not keep the secret header ${showValue(name)}, so the effect was not sent. Set it in the headers of an HTTP destination and retry, or give admin.repair the headers.`,
  );
}
