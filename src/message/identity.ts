import { hash } from "node:crypto";
import type { Identity } from "./message.ts";

// Each part has its length in front, so that different identities never give the same text. In SQL:
//   substr(encode(sha256(convert_to(octet_length(consumer) || ':' || consumer || octet_length(tenant) || ':' || tenant
//     || octet_length(producer) || ':' || producer || octet_length(id) || ':' || id, 'utf8')), 'hex'), 1, 32)::uuid
const part = (text: string): string => `${Buffer.byteLength(text)}:${text}`;

const digest = (prefix: string, id: string): string => hash("sha256", prefix + part(id), "hex").slice(0, 32);

/**
 * The primary key of a message for one consumer: the first 16 bytes of SHA-256 over consumer, tenant, producer and id, as
 * 32 hex digits, which PostgreSQL reads as a `uuid`. Only for checked identities, because lone surrogates would merge.
 */
export const identityDigest = (consumer: string, identity: Identity): string =>
  digest(part(consumer) + part(identity.tenant) + part(identity.producer), identity.id);

/** `identityDigest` for many messages of one consumer. It reuses the prefix while tenant and producer stay the same. */
export function createIdentityDigest(consumer: string): (identity: Identity) => string {
  const start = part(consumer);
  let tenant = "";
  let producer = "";
  let prefix = start + part("") + part("");
  return (identity) => {
    if (identity.producer !== producer || identity.tenant !== tenant) {
      ({ tenant, producer } = identity);
      prefix = start + part(tenant) + part(producer);
    }
    return digest(prefix, identity.id);
  };
}

/** The digits that a digest shares with its siblings. */
export const digestStem = (own: string): string => own.slice(0, 20);

/** Another digest for a message with the same identity. Its first 20 digits stay, so that erasing finds all of them. */
export const siblingDigest = (own: string, name: string): string =>
  digestStem(own) + hash("sha256", name, "hex").slice(0, 12);
