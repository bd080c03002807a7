/** The parts of an effect from which its idempotency key is made. */
export interface KeyParts {
  readonly id: string;
  readonly tenant: string;
  readonly digest: string;
  readonly sharesId?: boolean | undefined;
}

/** Stands for an effect where its id does not fit. The same on every attempt, and different for every effect. */
export const digestId = ({ digest }: Pick<KeyParts, "digest">): string => `sha256-${digest}`;

/**
 * The id by which the other side recognizes an effect: its own id if that fits, and its digest otherwise. Two tenants may use the
 * same id, so an effect of a tenant always has its digest. Of two producers with the same id, the second has its digest.
 *
 * The relay logs a warning with the id before it sends that second effect. The effects of a replay such as `billing#fix`
 * count as effects of `billing`.
 */
const wireId = (effect: KeyParts, fits: (id: string) => boolean): string =>
  effect.tenant === "" && effect.sharesId !== true && fits(effect.id) ? effect.id : digestId(effect);

const fitsHeader = (id: string): boolean => /^[\x21-\x7e]{1,255}$/.test(id);

/** The header `Idempotency-Key`. It is a structured-field string (RFC 9651), see draft-ietf-httpapi-idempotency-key-header. */
export const idempotencyHeader = (effect: KeyParts): string =>
  `"${wireId(effect, fitsHeader).replace(/["\\]/g, "\\$&")}"`;

/**
 * The header `webhook-id`. The signed text has dots between id, time and body. If the id contained a dot, the signature would also
 * fit another message, with a shorter id and another time. So such an id is replaced by its digest.
 */
export const webhookId = (effect: KeyParts): string =>
  wireId(effect, (id) => fitsHeader(id) && !id.includes("."));

/** The `message_id` of AMQP, which writes its length in one byte. */
export const messageId = (effect: KeyParts): string => wireId(effect, (id) => Buffer.byteLength(id) <= 255);
