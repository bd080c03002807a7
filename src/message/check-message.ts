import { hash } from "node:crypto";
import { isDate, isUint8Array } from "node:util/types";
import { maxIdBytes, maxKeyBytes, maxProducerBytes, maxTenantBytes, maxTypeBytes } from "./limits.ts";
import type { RejectionCode, MessageInput } from "./message.ts";
import { isOrigin } from "./origin.ts";
import { showValue } from "../util/show-value.ts";
import { isLongerThan, isStorableText } from "./text-rules.ts";

/** An unchecked `MessageInput`: any field may hold anything. */
export type MessageCandidate = { readonly [Field in keyof MessageInput]?: unknown };

/** Why a candidate cannot be a message. */
export interface Fault {
  readonly code: RejectionCode;
  readonly text: string;
  /** Set if the format's `keyFrom` has failed. */
  readonly isOfKeyFrom?: true | undefined;
}

function checkName(name: string, value: unknown, limit: number): Fault | undefined {
  if (typeof value !== "string") {
    return { code: "invalid-identity", text: `The ${name} must be a string, not ${showValue(value)}.` };
  }
  if (isLongerThan(value, limit)) {
    return { code: "identity-too-long", text: `The ${name} ${showValue(value)} is over ${limit} bytes.` };
  }
  if (!isStorableText(value)) {
    return {
      code: "invalid-identity",
      text: `The ${name} ${showValue(value)} holds a NUL or a lone surrogate.`,
    };
  }
  return undefined;
}

const isMissing = (value: unknown): boolean => value === undefined || value === null || value === "";

/** Returns the first fault of a candidate's identity. Ids are never trimmed, normalised or made up. */
export function checkIdentity(candidate: MessageCandidate): Fault | undefined {
  const { id, producer, tenant } = candidate;
  if (isMissing(id)) return { code: "no-identity", text: `The message has no id (${showValue(id)}).` };
  if (isMissing(producer)) {
    return { code: "no-identity", text: `The message has no producer (${showValue(producer)}).` };
  }
  return (
    checkName("id", id, maxIdBytes) ??
    checkName("producer", producer, maxProducerBytes) ??
    (tenant === undefined ? undefined : checkName("tenant", tenant, maxTenantBytes))
  );
}

const malformed = (text: string): Fault => ({ code: "malformed", text });

/** Returns a fault for a payload that is not a string, bytes or null. */
export function checkPayload(payload: unknown): Fault | undefined {
  if (payload === null || typeof payload === "string" || isUint8Array(payload)) return undefined;
  return malformed(
    payload === undefined
      ? "payload is missing. It must be a string or bytes, or null for a message without a body."
      : `payload must be a string or bytes, not ${showValue(payload)}. Use JSON.stringify, or pass the raw body.`,
  );
}

/** Returns the first fault of everything besides the identity. Its code is always `malformed`. */
export function checkContent(candidate: MessageCandidate): Fault | undefined {
  const { payload, key, type, time, headers, origin } = candidate;
  const wrongPayload = checkPayload(payload);
  if (wrongPayload !== undefined) return wrongPayload;
  if (typeof payload === "string" && !payload.isWellFormed()) {
    return malformed("The payload is a string with a lone surrogate, which UTF-8 cannot hold.");
  }
  if (key !== undefined && key !== null && typeof key !== "string") {
    return malformed(`The key must be a string, not ${showValue(key)}.`);
  }
  if (type !== undefined) {
    if (typeof type !== "string") return malformed(`The type must be a string, not ${showValue(type)}.`);
    if (isLongerThan(type, maxTypeBytes) || !isStorableText(type)) {
      return malformed(
        `The type ${showValue(type)} is over ${maxTypeBytes} bytes, or holds a NUL or a lone surrogate.`,
      );
    }
  }
  if (time !== undefined && !(isDate(time) && !Number.isNaN(time.getTime()))) {
    return malformed(`The time must be a valid Date, not ${showValue(time)}.`);
  }
  if (origin !== undefined && !isOrigin(origin)) {
    return malformed("The origin must be an object with the strings source and position.");
  }
  return headers === undefined ? undefined : checkHeaders(headers);
}

function checkHeaders(headers: unknown): Fault | undefined {
  if (typeof headers !== "object" || headers === null || Array.isArray(headers)) {
    return malformed(`The headers must be an object, not ${showValue(headers)}.`);
  }
  for (const name in headers) {
    const value = (headers as Record<string, unknown>)[name];
    if (typeof value !== "string") {
      return malformed(`The header ${showValue(name)} must be a string, not ${showValue(value)}.`);
    }
  }
  return undefined;
}

/**
 * Returns the key in a form that can be stored. A key that is over `maxKeyBytes`, or that PostgreSQL cannot store, is
 * replaced by its digest. Equal keys stay equal, so messages keep their order, and no message is rejected for its key.
 */
export function storableKey(key: string | null | undefined): string | undefined {
  if (key === undefined || key === null) return undefined;
  if (!isLongerThan(key, maxKeyBytes) && isStorableText(key)) return key;
  // As UTF-16, because UTF-8 would merge different lone surrogates.
  return `sha256:${hash("sha256", Buffer.from(key, "utf16le"), "hex")}`;
}
