import { invalidOption } from "../../errors.ts";
import { checkPayload } from "../../message/check-message.ts";
import { addNotes, asArrived, receiveMessage, refuseWrongFields } from "../../message/create-message.ts";
import { indexOfLongDigits, roundedForms } from "../../message/large-integers.ts";
import type { MessageInput, Received } from "../../message/message.ts";
import type { PayloadNotes } from "../../message/same-payload.ts";
import { jsonText, type NotJsonError } from "../../outbox/json-text.ts";
import type { Given, JsonMessageInput } from "../given.ts";

/**
 * Makes a message, or a rejected one, of what the caller passed. A payload of a wrong type is a mistake in
 * the program, and quarantine could not store it: throws `invalid-option`.
 */
export function receive(given: Given, checkFields: (given: Given) => void = refuseWrongFields): Received {
  checkFields(given);
  if ("rejected" in given || "bytes" in given) return asArrived(given);
  const input = isJsonInput(given) ? withPayload(given) : given;
  const fault = checkPayload(input.payload);
  if (fault !== undefined) throw invalidOption(fault.text);
  const received = receiveMessage(input);
  if (typeof input.payload === "string") noteRoundedForms(received, input.payload, input !== given);
  return received;
}

/**
 * A handler may forward a body under this release and under one that rounds large integers, and both copies must count as one. That release
 * only knows its own form, so the fingerprint of that form is stored. A bare number in a `payload` has never been rounded.
 */
function noteRoundedForms(received: Received, payload: string, isJson: boolean): void {
  if (indexOfLongDigits(payload) < 0 || !(isJson || /"-?\d{16}/.test(payload))) return;
  const forms = roundedForms(payload);
  const notes: PayloadNotes = {
    // Another process may have stored the first copy.
    otherPayloads: () => [...forms, ...roundedForms(payload, "all")],
    comparedPayload: isJson && forms.length > 0 ? () => Buffer.from(forms[0]!) : undefined,
  };
  addNotes(received, notes);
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
