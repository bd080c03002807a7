import { invalidOption } from "../errors.ts";
import { maxConsumerBytes } from "./limits.ts";
import { showValue } from "../util/show-value.ts";
import { isLongerThan, isStorableText } from "./text-rules.ts";

/** Whether a value can be the name of a consumer, a producer or a destination. */
export const isName = (value: unknown, maxBytes: number): value is string =>
  typeof value === "string" && value !== "" && isStorableText(value) && !isLongerThan(value, maxBytes);

/** Returns the name. Throws `invalid-option`, with field, rule and value, if it is wrong. */
export function checkName(field: string, value: unknown, maxBytes: number): string {
  if (isName(value, maxBytes)) return value;
  const rule = `must be a text of 1 to ${maxBytes} bytes without NUL`;
  throw invalidOption(`${field} ${rule}; got ${showValue(value)}.`);
}

/** `checkName` for the name of a consumer. */
export function checkConsumer(field: string, value: unknown): string {
  const consumer = checkName(field, value, maxConsumerBytes);
  if (!consumer.startsWith(">")) return consumer;
  throw invalidOption(`${field} must not begin with ">", which stands for destinations.`);
}

/**
 * Throws `invalid-option` if a name that is part of identities has characters that nobody sees, such as the line end of the
 * file that it came from. With them it is another name, and all old messages would be new.
 */
export function refuseInvisible(field: string, name: unknown): void {
  if (typeof name !== "string" || !/^[\s\p{Cc}\u200b]|[\s\p{Cc}\u200b]$/u.test(name)) return;
  if (process.env["INBOX_EXACT_NAMES"] === "1") return;
  throw invalidOption(
    `${field} ${showValue(name)} begins or ends with white space or an invisible character. Remove it. ` +
      "If messages were already applied under exactly this name, keep it and set INBOX_EXACT_NAMES=1.",
  );
}
