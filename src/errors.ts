import type { ErrorCode } from "./util/error-catalogue.ts";

export type { ErrorCode };

/** The meanings of all codes are in `errorCatalogue`. They are not here, because every page of an application loads this file. */
const retryableCodes = [
  "floating-query",
  "dropped-work",
  "swallowed-error",
  "unexpected-row-count",
  "commit-refused",
  "commit-unknown",
  "connection-lost",
  "store-unavailable",
  "busy",
  "transaction-conflict",
  "deliver-again",
  "handler-failed",
  "handler-timeout",
  "handler-deferred",
  "webhook-failing",
  "consumer-failing",
  "consumer-paused",
  "interrupted",
  "lease-lost",
  "log-lost",
  "log-gap",
  "payload-key-missing",
  "count-changed",
  "not-caught-up",
  "decoder-unavailable",
  "handler-missing",
  "provider-missing",
  "source-failed",
] as const;

export type RetryableCode = (typeof retryableCodes)[number];

/** Every error that this library throws or reports. Check `code`, which is stable; the message may change. */
export class InboxError extends Error {
  override readonly name: string = "InboxError";
  readonly code: ErrorCode;
  /** Whether the same call may succeed later without any change. */
  readonly retryable: boolean;

  constructor(code: ErrorCode, message: string, options?: { cause?: unknown }) {
    super(message, options);
    this.code = code;
    this.retryable = (retryableCodes as readonly ErrorCode[]).includes(code);
  }
}

/** The error for a wrong option. Name the option, its rule and the value. */
export const invalidOption = (text: string): InboxError => new InboxError("invalid-option", text);

// `Symbol.for`, so that several copies of this package in one process recognise each other's errors.
const permanent: unique symbol = Symbol.for("transactional-inbox.permanent") as never;

/**
 * Throw this from a handler if trying again cannot help. The message then goes to quarantine at once. Any other error is
 * retried.
 */
export class PermanentError extends Error {
  override readonly name = "PermanentError";
  readonly [permanent] = true;
}

/** Whether a value is a `PermanentError`. */
export const isPermanent = (value: unknown): boolean =>
  typeof value === "object" && value !== null && permanent in value;

/** Whether the error or one of its causes has this SQLSTATE or code. */
export function hasCode(error: unknown, code: string): boolean {
  for (const link of causes(error)) if (codeOf(link) === code) return true;
  return false;
}

/** Whether an open database connection was lost, either in use or while it was idle in the pool. */
export const isConnectionLost = (error: unknown): boolean =>
  hasCode(error, "connection-lost") || hasCode(error, "commit-unknown");

/** Whether the pool gave no usable connection, so that no statement was sent. */
export const isConnectFailure = (error: unknown): boolean => codeOf(error) === "store-unavailable";

/** The error and its causes, outermost first. At most eight, because causes may form a circle. Ends before one that cannot be read. */
export function* causes(error: unknown): Generator {
  let link = error;
  for (let depth = 0; depth < 8 && link !== undefined && link !== null && isReadable(link); depth++) {
    yield link;
    link = causeOf(link);
  }
}

/** Returns a thrown value, or an error in its place if looking at it would throw. Use it on whatever a user's code throws. */
export const readable = (thrown: unknown): unknown =>
  isReadable(thrown) ? thrown : new Error("A value was thrown that cannot be read, such as a revoked Proxy.");

/** A revoked Proxy throws at any touch, and so may a getter. */
function isReadable(link: unknown): boolean {
  try {
    isPermanent(link);
    return !(link instanceof Error) || typeof `${link.name}${link.message}` === "string";
  } catch {
    return false;
  }
}

/** Sequelize and Prisma keep the driver's error under names of their own. */
function causeOf(link: unknown): unknown {
  if (typeof link !== "object" || link === null) return undefined;
  try {
    const { cause, parent, meta } = link as {
      cause?: unknown;
      parent?: unknown;
      meta?: { driverAdapterError?: unknown } | null;
    };
    return cause ?? parent ?? meta?.driverAdapterError;
  } catch {
    return undefined;
  }
}

/** The error's code, or "". Never throws, whatever the value is. */
export function codeOf(link: unknown): string {
  if (typeof link !== "object" || link === null) return "";
  try {
    const { code, originalCode, message } = link as {
      code?: unknown;
      originalCode?: unknown;
      message?: unknown;
    };
    const state = "clientVersion" in link ? prismaEngineState(link) : undefined;
    if (state !== undefined) return state;
    if (typeof code === "string") return code;
    // Prisma's name for it.
    return typeof originalCode === "string" ? originalCode : denoNetworkCode(message);
  } catch {
    return "";
  }
}

/** The Rust engine of Prisma 5 and 6 does not keep the driver's error. Returns the SQLSTATE, if its own error tells it. */
function prismaEngineState(error: object): string | undefined {
  const { code, meta, message } = error as {
    code?: unknown;
    meta?: { code?: unknown; driverAdapterError?: unknown } | null;
    message?: unknown;
  };
  if (meta?.driverAdapterError !== undefined) return undefined;
  if (code === "P2034") return "40001";
  if (code === "P2010") return /^\w{5}$/.exec(String(meta?.code))?.[0];
  if (code !== undefined) return undefined;
  return /^ConnectorError\([^"\n]{1,200}PostgresError \{ code: "(\w{5})"/m.exec(String(message))?.[1];
}

// Only at the start of a text, because the rest of another error may quote a payload.
const ofDenoFetch = /^(?:error (?:sending request|reading a body)|[A-Za-z ]+ \(os error \d+\)$)/;

/** Deno's `fetch` gives its errors no code. Returns the code that Node.js has for the same failure, or "". */
function denoNetworkCode(message: unknown): string {
  if (!("Deno" in globalThis) || typeof message !== "string" || !ofDenoFetch.test(message)) return "";
  if (message.includes("client error (Connect)"))
    return message.includes("dns error") ? "ENOTFOUND" : "ECONNREFUSED";
  return /^(?:error |Connection (?:reset|timed out)|Broken pipe)/.test(message) ? "ECONNRESET" : "";
}

/** For `promise.catch(ignore)`, so that a rejection that nothing awaits does not end the process. */
export const ignore = (): void => undefined;

/** Returns the result of `work`, or `undefined` if it throws. */
export function unlessThrown<T>(work: () => T): T | undefined {
  try {
    return work();
  } catch {
    return undefined;
  }
}
