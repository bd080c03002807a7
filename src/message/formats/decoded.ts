import { PermanentError } from "../../errors.ts";
import { refuseOption } from "../../util/options/refuse-option.ts";
import { guardDecoder } from "./call-decoder.ts";
import type { Format, RawDelivery } from "./format.ts";
import { toFormat, type FormatChoice } from "./formats.ts";
import { undecoded } from "./undecoded.ts";

/** Decodes a body, and may be async. Text and bytes that it returns stay as they are; other values become JSON. */
export type Decoder = (body: Buffer, delivery: RawDelivery) => unknown;

/**
 * Decodes each body, such as Avro or Protobuf, and then reads it with a format. Id, fingerprint, schema and handler see
 * the decoded payload. While a registry is unavailable, messages wait in order and use up no attempts. Throws
 * `invalid-option`.
 *
 * `decode` gets the body and the whole delivery, but is not called for a tombstone. A source decodes one body at a time,
 * so use a registry client that caches schemas.
 *
 * @remarks
 * In a returned object, bytes become a base64 string, and a `Map` becomes an object. A `bigint`, `NaN` or `Infinity`
 * becomes a string. With protobufjs, the result lacks the fields that were not sent, such as an amount of 0, so give those
 * a default in `validate`.
 *
 * An event that comes again with another schema id is a duplicate. It is a conflict only if that schema changes the
 * result, for example by adding a field with a default. In a file, write each body on one line: `{"bodyBase64":"…"}`.
 *
 * If `decode` throws, the error tells what is wrong:
 * - The registry is unavailable after a network or TLS error, no answer in 20 seconds, an error with `retryable: true`, or
 *   the HTTP status 5xx, 401, 403, 407, 408 or 429. A source then keeps trying, and pauses for up to 5 seconds between
 *   tries. All later messages wait, because they might have the same key.
 * - The message is bad after `PermanentError`, or any other HTTP status, such as 404.
 * - After any other error, the inbox decodes the last good body again. If that fails with the same error, the registry is
 *   unavailable. Otherwise, or if no body has been decoded yet, the message is bad.
 */
export function decoded(decode: Decoder, choice: FormatChoice): Format {
  if (typeof decode !== "function")
    refuseOption("formats.decoded needs a function that decodes a body", decode);
  const format = toFormat(choice);
  const decodeBody = guardDecoder(async (delivery) => {
    // A copy, because a decoder may change its input, which a second try needs.
    const body = bodyOf(await decode(Buffer.from(delivery.body ?? ""), delivery));
    return format.read({ ...delivery, body });
  });
  const read: Format["read"] = (delivery, maxMessages) =>
    delivery.body === null
      ? format.read(delivery, maxMessages)
      : undecoded(delivery, () => decodeBody(delivery));
  const decoding: Decoding = {
    ...format,
    [inner]: behindDecoder(format),
    read,
    readAsync: async (delivery, maxMessages) => read(delivery, maxMessages),
  };
  return decoding;
}

const inner = Symbol("format behind the decoder");

type Decoding = Format & { readonly [inner]?: Format };

/** Returns the format that reads payloads which are decoded already. */
export const behindDecoder = (format: Format): Format => (format as Decoding)[inner] ?? format;

function bodyOf(value: unknown): RawDelivery["body"] {
  if (value === null || typeof value === "string" || value instanceof Uint8Array) return value;
  const json = JSON.stringify(value, withoutLoss) as string | undefined;
  if (json === undefined) throw new PermanentError("the decoder returned nothing");
  return json;
}

/** Writes values that JSON.stringify would refuse or lose, as the JSON form of Protobuf does. */
function withoutLoss(this: Record<string, unknown>, key: string, value: unknown): unknown {
  // `value` is the result of toJSON, which a Buffer has.
  const original = this[key];
  if (original instanceof Uint8Array) return Buffer.from(original).toString("base64");
  if (typeof value === "bigint" || (typeof value === "number" && !Number.isFinite(value)))
    return String(value);
  if (value instanceof Map) return Object.fromEntries(value);
  return value instanceof Set ? [...value] : value;
}
