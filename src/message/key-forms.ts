// Each attempt records the forms in which its destination sends an idempotency key, so that a command without a module can show that key.
import { digestId, idempotencyHeader, messageId, webhookId, type KeyParts } from "./wire-id.ts";

/** An idempotency key as the other side has got it. */
export interface SentKey {
  /** The header or the field that has carried it, such as `Idempotency-Key`. `effect.digest`: your own function has got it to pass on. */
  readonly field: string;
  /** Its exact text. */
  readonly value: string;
}

/** The names are stored, so they never change. */
const forms = {
  digest: ["effect.digest", ({ digest }: KeyParts): string => digest],
  http: ["Idempotency-Key", idempotencyHeader],
  signed: ["webhook-id", webhookId],
  amqp: ["message_id", messageId],
  nats: ["Nats-Msg-Id", digestId],
  sqs: ["MessageDeduplicationId", digestId],
  pubsub: ["attribute id", digestId],
} as const;

type KeyForm = "digest" | "http" | "signed" | "amqp" | "nats" | "sqs" | "pubsub";

/** `none`: the other side gets no key from us, or one that an option of the user has made. */
export type KeyForms = KeyForm | "http signed" | "none";

/** Names the function of a built-in destination that returns its `KeyForms`. The relay may be another copy of this package. */
export const keyForms: unique symbol = Symbol.for("transactional-inbox.key-forms") as never;

/** The part of a destination that states its forms. */
export const sendsKeyAs = (current: () => KeyForms): object => ({ [keyForms]: current });

export const keyFormsOf = (destination: object): KeyForms =>
  (destination as { readonly [keyForms]?: () => KeyForms })[keyForms]?.() ?? "digest";

/** The keys that an attempt with these stored forms has sent. */
export const sentKeys = (stored: string, effect: KeyParts): readonly SentKey[] =>
  Object.entries(forms)
    .filter(([form]) => stored.split(" ").includes(form))
    .map(([, [field, keyOf]]) => ({ field, value: keyOf(effect) }));
