import { invalidOption } from "../../errors.ts";
import { checkPayload } from "../../message/check-message.ts";
import { receiveMessage } from "../../message/create-message.ts";
import type { Received } from "../../message/message.ts";
import type { Given } from "../inbox.ts";

/**
 * Makes a message, or a rejected one, of what the caller passed. A payload of a wrong type is a mistake in
 * the program, and quarantine could not store it: throws `invalid-option`.
 */
export function receive(given: Given): Received {
  if ("rejected" in given || "bytes" in given) return given;
  const fault = checkPayload(given.payload);
  if (fault !== undefined) throw invalidOption(fault.text);
  return receiveMessage(given);
}
