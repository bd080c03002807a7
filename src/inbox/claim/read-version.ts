import { ignore, InboxError } from "../../errors.ts";
import { errorToStore } from "../../message/error-text.ts";
import { maxKeyBytes } from "../../message/limits.ts";
import type { Message } from "../../message/message.ts";
import { isLongerThan, isStorableText } from "../../message/text-rules.ts";
import type { Entity } from "../../store/ledger/entities.ts";
import type { VersionsProtection } from "../protection.ts";

/** What a message is about, and which version of it the message carries. */
export interface EntityVersion extends Entity {
  readonly version: bigint;
}

/** Reads a message's entity. Returns an error if that is impossible. Never throws. */
export function readEntity({ entity }: VersionsProtection, message: Message): string | InboxError {
  const value = call("entity", entity, message);
  if (value instanceof InboxError) return value;
  // JSON.parse has rounded larger numbers, so two entities would become one.
  const text = typeof value === "bigint" || Number.isSafeInteger(value) ? String(value) : value;
  const usable =
    typeof text === "string" && text !== "" && isStorableText(text) && !isLongerThan(text, maxKeyBytes);
  return usable
    ? text
    : wrong(
        `entity() must return a text of 1 to ${maxKeyBytes} bytes without NUL, or a whole number up to 2^53`,
        value,
      );
}

/** Reads a message's entity and version. Returns an error if that is impossible. Never throws. */
export function readVersion(protect: VersionsProtection, message: Message): EntityVersion | InboxError {
  const entity = readEntity(protect, message);
  if (entity instanceof InboxError) return entity;
  const value = call("version", protect.version, message);
  if (value instanceof InboxError) return value;
  const version = wholeVersion(value);
  if (version === undefined)
    return wrong(
      "version() must return a whole number that fits into a bigint of PostgreSQL, or its digits",
      value,
    );
  return { tenant: message.tenant, entity, version };
}

function call(name: string, read: (message: Message) => unknown, message: Message): unknown {
  try {
    const value = read(message);
    // A promise is refused. Its rejection must not end the process.
    if (value instanceof Promise) value.catch(ignore);
    return value;
  } catch (error) {
    if (error instanceof InboxError) return error;
    const text = `protect: versions(): ${name}() threw an error for this message: ${errorToStore(error)}`;
    return new InboxError("invalid-version", text, { cause: error });
  }
}

/** Numbers above 2^53 are refused, because JSON.parse has rounded them. Their digits as text are exact. */
function wholeVersion(value: unknown): bigint | undefined {
  const isWhole =
    typeof value === "bigint" ||
    (typeof value === "number" && Number.isSafeInteger(value)) ||
    (typeof value === "string" && /^-?\d{1,19}$/.test(value));
  if (!isWhole) return undefined;
  const version = BigInt(value);
  return BigInt.asIntN(64, version) === version ? version : undefined;
}

/** The value may be payload, so the error only says what kind it is. */
function wrong(rule: string, value: unknown): InboxError {
  const nothing = value === undefined || value === null || Number.isNaN(value);
  const got = nothing ? String(value) : `an unusable ${typeof value}`;
  return new InboxError("invalid-version", `protect: versions(): ${rule}. It returned ${got}.`);
}
