import { receiveMessage } from "../../message/create-message.ts";
import type { RawDelivery } from "../../message/formats/format.ts";
import { headerTexts } from "../../message/formats/header-value.ts";
import { isRejected, type Message } from "../../message/message.ts";
import { Refusal } from "../answer/problem.ts";

/** Who makes a request. Take it from the authentication, never from the request itself. */
export interface Principal {
  /** Part of the identity, so that senders cannot use up ids of each other. Default `""`. */
  readonly tenant?: string | undefined;
  /**
   * Who chose the key, for `format: "idempotency-key"`. Two producers may use the same key. Leave it out if all callers of a tenant share
   * their keys and responses. An explicit `undefined` is refused.
   */
  readonly producer?: string | undefined;
}

/** The producer of a request whose principal has only a tenant. It is part of stored identities, so it must never change. */
const anyProducer = "idempotency-key";

/** The longest key, in characters. */
const maxKeyCharacters = 255;

/**
 * Returns the message of a request with an Idempotency-Key (draft-ietf-httpapi-idempotency-key-header). Throws a Refusal if
 * the key is missing, or cannot be read.
 */
export function keyedMessage(key: string | null, principal: Principal, delivery: RawDelivery): Message {
  if (key === null) {
    throw new Refusal({
      status: 400,
      code: "idempotency-key-missing",
      title: "The header Idempotency-Key is missing.",
      detail: "Choose a key for each operation, and send the same key when you repeat the operation.",
    });
  }
  const id = key.includes('"') ? parseString(key) : parseBare(key);
  if (id === undefined || id === "" || id.length > maxKeyCharacters) {
    throw new Refusal({
      status: 400,
      code: "idempotency-key-invalid",
      title: "The header Idempotency-Key cannot be read.",
      detail: `It must be one text of 1 to ${maxKeyCharacters} ASCII characters, with or without double quotes around it.`,
    });
  }
  const { tenant, producer: caller = anyProducer } = principal;
  // A row of the database may have a number.
  const producer = Number.isSafeInteger(caller) ? String(caller) : caller;
  const { body: payload } = delivery;
  const received = receiveMessage({ tenant, producer, id, payload, headers: headerTexts(delivery.headers) });
  if (!isRejected(received)) return received;
  // The key is valid, so the fault is in the principal that the option returned.
  throw new Error(`The option principal returned an invalid tenant or producer: ${received.rejected.code}.`);
}

/** Reads a key without quotes, as clients of Stripe's API send it. Servers join the values of a repeated header with a comma and a space. */
const parseBare = (value: string): string | undefined =>
  /^[\x20-\x7e]+$/.test(value) && !value.includes(", ") ? value : undefined;

/** Parses a structured-field string (RFC 9651) without parameters. */
function parseString(value: string): string | undefined {
  const match = /^[ ]*"((?:[\x20\x21\x23-\x5b\x5d-\x7e]|\\["\\])*)"[ ]*$/.exec(value.slice(0, 2_000));
  return match?.[1]?.replace(/\\(["\\])/g, "$1");
}
