import { isUint8Array } from "node:util/types";
import type { Fault, MessageCandidate } from "../check-message.ts";
import { fault } from "./format.ts";
import { headerTexts, keyText } from "./header-value.ts";

const textParts = ["tenant", "producer", "id", "key", "type"] as const;

/** The same text that `formats.json` reads from the same field. */
const wholeAsText = (value: unknown): unknown =>
  typeof value === "bigint" || Number.isSafeInteger(value) ? String(value) : value;

/** Converts the parts that a user's function has returned, as the other formats convert fields. What cannot be converted is rejected later. */
export function customParts(given: MessageCandidate): MessageCandidate {
  const { tenant, producer, id, key, type, time, headers, payload } = given;
  const hasHeaders = typeof headers === "object" && headers !== null && !Array.isArray(headers);
  return {
    tenant: wholeAsText(tenant),
    producer: wholeAsText(producer),
    id: wholeAsText(id),
    key: isUint8Array(key) ? keyText(key) : wholeAsText(key),
    type: wholeAsText(type ?? undefined),
    time: time ?? undefined,
    headers:
      hasHeaders && !Object.values(headers).every((one) => typeof one === "string")
        ? headerTexts(headers)
        : headers,
    payload,
  };
}

/** `JSON.parse` has rounded such a number, so two different ones may look the same. */
export function inexactPart(parts: MessageCandidate): Fault | undefined {
  const name = textParts.find((one) => typeof parts[one] === "number");
  if (name === undefined) return undefined;
  return fault(
    name === "key" || name === "type" ? "malformed" : "invalid-identity",
    `The ${name} is a number that is not whole, or too large to be exact. Return the text that the sender wrote.`,
  );
}
