import { causes, codeOf, InboxError, isPermanent } from "../../errors.ts";
import { within } from "../../util/within.ts";
import { printable } from "../../util/show-value.ts";
import { malformed, type RawDelivery, type ReadItem } from "./format.ts";

/** Reads a delivery with a function of the user. */
export type ReadLater = (delivery: RawDelivery) => Promise<readonly ReadItem[]>;

const timeoutMs = 20_000;
const networkCode =
  /^(?:ECONN|EHOST|ENET|UND_ERR_|ERR_(?:TLS|SSL|NETWORK))|^(?:EPIPE|ETIMEDOUT|ENOTFOUND|EAI_AGAIN)$|CERT|^UNABLE_TO_VERIFY/;
// Only at the start of a text, because the rest may quote the payload, and no payload may stop a source.
const networkText = /^(?:fetch failed|socket hang up|(?:connect|read|getaddrinfo) E[A-Z_]+)/;

/**
 * Tells the failures of a decoder apart. If the delivery is at fault, the result is a `malformed` message. If a registry is away, the
 * returned function rejects with `decoder-unavailable`.
 */
export function guardDecoder(read: ReadLater): ReadLater {
  let lastRead: RawDelivery | undefined;

  async function inTime(delivery: RawDelivery): Promise<readonly ReadItem[]> {
    const reading = read(delivery);
    if (await within(reading, timeoutMs)) return reading;
    throw new InboxError("decoder-unavailable", `no answer within ${timeoutMs} ms`);
  }

  /** An unknown error is not the delivery's fault if one that was read before now fails in the same way. */
  const failsAnyway = async (text: string): Promise<boolean> =>
    lastRead !== undefined &&
    inTime(lastRead).then(
      () => false,
      (error: unknown) => failureText(error) === text,
    );

  return async (delivery) => {
    try {
      const items = await inTime(delivery);
      lastRead = delivery;
      return items;
    } catch (error) {
      const text = failureText(error);
      if (!(isOutage(error) ?? (await failsAnyway(text)))) return unreadable(delivery, error);
      throw new InboxError("decoder-unavailable", `The decoder cannot work now: ${text}`, { cause: error });
    }
  };
}

/** Rejects a delivery for which a function of the user threw. */
export const unreadable = (delivery: RawDelivery, error: unknown): readonly ReadItem[] =>
  malformed(delivery, `The function that reads the delivery failed: ${failureText(error)}`);

/** The fields in which HTTP clients describe a failure. */
interface ClientError {
  readonly name?: unknown;
  readonly message?: unknown;
  readonly retryable?: unknown;
  readonly status?: unknown;
  readonly statusCode?: unknown;
  readonly response?: { readonly status?: unknown; readonly statusCode?: unknown };
  readonly $metadata?: { readonly httpStatusCode?: unknown };
}

/** Returns `undefined` if the error does not tell. */
function isOutage(error: unknown): boolean | undefined {
  try {
    for (const link of causes(error)) {
      if (isPermanent(link)) return false;
      const { name, message, retryable, status, statusCode, response, $metadata } = link as ClientError;
      if (retryable === true || name === "TimeoutError" || name === "AbortError") return true;
      if (networkCode.test(codeOf(link)) || networkText.test(String(message))) return true;
      const http =
        status ?? statusCode ?? response?.status ?? response?.statusCode ?? $metadata?.httpStatusCode;
      if (typeof http !== "number") continue;
      // @kafkajs/confluent-schema-registry says this if no registry has answered, with status 400 for a network error.
      if (/^\S* - Error, status \d/.test(String(message))) return true;
      return http >= 500 || [401, 403, 407, 408, 429].includes(http) || name === "ThrottlingException";
    }
  } catch {
    // An error that cannot be read tells nothing.
  }
  return undefined;
}

/** Describes what the function threw. The text of a SyntaxError is left out, because it may quote the payload. */
function failureText(error: unknown): string {
  try {
    if (!(error instanceof Error)) return "it did not throw an Error";
    if (error instanceof SyntaxError) return "a SyntaxError";
    return printable(error.message.replace(/\/\/[^/@\s]+@/, "//").slice(0, 200)) || codeOf(error);
  } catch {
    return "its error cannot be read";
  }
}
