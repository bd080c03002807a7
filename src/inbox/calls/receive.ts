import { invalidOption } from "../../errors.ts";
import { checkPayload } from "../../message/check-message.ts";
import { asArrived, receiveMessage } from "../../message/create-message.ts";
import type { MessageInput, Received } from "../../message/message.ts";
import { jsonText, type NotJsonError } from "../../outbox/json-text.ts";
import type { Given, JsonMessageInput } from "../given.ts";

/**
 * Makes a message, or a rejected one, of what the caller passed. A payload of a wrong type is a mistake in
 * the program, and quarantine could not store it: throws `invalid-option`.
 */
export function receive(given: Given): Received {
  if ("rejected" in given || "bytes" in given) return asArrived(given);
  const input = isJsonInput(given) ? withPayload(given) : given;
  const fault = checkPayload(input.payload);
  if (fault !== undefined) throw invalidOption(fault.text);
  return receiveMessage(input);
}

// A caller's object may have a member `json` of its own beside the payload.
const isJsonInput = (given: Partial<MessageInput & JsonMessageInput>): given is JsonMessageInput =>
  given.payload === undefined && given.json !== undefined;

function withPayload({ json, ...parts }: JsonMessageInput): MessageInput {
  try {
    return { ...parts, payload: jsonText(json) };
  } catch (error) {
    throw invalidOption(`The message's json cannot be written as JSON. ${(error as NotJsonError).message}`);
  }
}
