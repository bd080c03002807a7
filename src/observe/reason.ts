import { causes, codeOf, InboxError, isPermanent, unlessThrown } from "../errors.ts";

/**
 * A word for why something failed: one of the inbox's error codes, another code such as `40P01`, or the class of the
 * error. Never its text, which may quote a payload.
 */
export function reasonOf(error: unknown): string {
  for (const link of causes(error)) {
    if (isPermanent(link)) return "handler-rejected";
    const code = codeOf(link);
    if (link instanceof InboxError || isCode(code)) return code;
  }
  return error instanceof Error ? classOf(error) : typeof error;
}

/** The classes and codes of an error and its causes, such as `handler-failed: DatabaseError 23505`. */
export const namesOf = (error: unknown): string => [...causes(error)].map(nameOf).join(": ");

/** The code of the inbox's own errors. For others, the class and the code, unless the code could be a word from a payload. */
function nameOf(link: unknown): string {
  const code = codeOf(link);
  if (link instanceof InboxError) return code;
  const name = link instanceof Error ? classOf(link) : typeof link;
  const shown = isCode(code) ? code : brokerCodeOf(link);
  return shown === undefined ? name : `${name} ${shown}`;
}

/** Kafka, AMQP and gRPC number their errors. amqplib has the number of a refused login only in its text. */
function brokerCodeOf(link: unknown): string | undefined {
  if (!(link instanceof Error)) return undefined;
  const code: unknown = Object.getOwnPropertyDescriptor(link, "code")?.value;
  if (typeof code === "number" && /^-?\d{1,3}$/.test(String(code))) return String(code);
  return /^(?:Handshake terminated by server|Connection closed): (\d{3} \([A-Z-]+\))/.exec(link.message)?.[1];
}

/** Whether a code looks like one, and not like a word from a payload. */
export const isCode = (code: string): boolean => /^[A-Z0-9_]{5,40}$/.test(code);

// Timeouts and cancellations of the platform have one class, and a name each.
export const classOf = (error: Error): string =>
  unlessThrown(() =>
    String(error instanceof DOMException ? error.name : error.constructor.name).slice(0, 100),
  ) ?? "Error";
