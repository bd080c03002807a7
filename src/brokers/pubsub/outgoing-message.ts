import { hash } from "node:crypto";
import { InboxError } from "../../errors.ts";
import { showValue } from "../../util/show-value.ts";
import { brokerEvent, encodedAttribute, type PlainOption } from "../../relay/cloud-event.ts";
import type { Effect } from "../../relay/effect.ts";
import { digestId } from "../../message/wire-id.ts";

/** The attribute that holds the id of an effect. */
const idAttribute = "id";

/** A message of a publish request, and about how many bytes it takes there. */
export interface OutgoingMessage {
  readonly message: {
    readonly data: Uint8Array;
    readonly attributes: Readonly<Record<string, string>>;
    readonly orderingKey: string;
  };
  readonly bytes: number;
}

const maxBytes = 10_000_000;
const maxAttributes = 100;
const maxNameBytes = 256;
const maxValueBytes = 1_024;
// For the tags and lengths around each field.
const framingBytes = 16;

/**
 * Turns an effect into a CloudEvent in binary mode. Its key becomes the ordering key, and its digest the attribute `id`. Throws
 * `invalid-effect` if Pub/Sub cannot carry it.
 */
export function outgoingMessage(effect: Effect, { plain = false }: PlainOption = {}): OutgoingMessage {
  const data = effect.payload ?? new Uint8Array();
  const orderingKey = orderingKeyOf(effect);
  const attributes = attributesOf(effect, plain);
  if (attributes.size > maxAttributes)
    throw cannotSend(`at most ${maxAttributes} attributes, and this message has ${attributes.size}`);
  let bytes = data.length + Buffer.byteLength(orderingKey) + framingBytes;
  for (const [name, value] of attributes) {
    const [nameBytes, valueBytes] = [Buffer.byteLength(name), Buffer.byteLength(value)];
    if (nameBytes > maxNameBytes || valueBytes > maxValueBytes) {
      const limits = `attributes with names of at most ${maxNameBytes} bytes and values of at most ${maxValueBytes}`;
      throw cannotSend(`${limits}, and ${showValue(name)} is longer`);
    }
    bytes += nameBytes + valueBytes + framingBytes;
  }
  if (bytes > maxBytes) throw cannotSend(`at most ${maxBytes} bytes, and this message has ${bytes}`);
  return { message: { data, attributes: Object.fromEntries(attributes), orderingKey }, bytes };
}

function attributesOf(effect: Effect, plain: boolean): ReadonlyMap<string, string> {
  const { attributes, headers, contentType } = brokerEvent(effect, { plain });
  // A handler may pass on the headers of its message. Their id is not this effect's, and Pub/Sub reserves names with "goog".
  const texts = new Map(
    [...headers].filter(([name]) => (plain || name.toLowerCase() !== idAttribute) && !/^goog/i.test(name)),
  );
  if (plain) return texts;
  for (const [name, value] of attributes) texts.set(`ce-${name}`, encodedAttribute(name, value));
  // The ordering key carries the key too, so a long key is no reason to refuse the effect.
  if ((texts.get("ce-partitionkey")?.length ?? 0) > maxValueBytes) texts.delete("ce-partitionkey");
  if (contentType !== undefined) texts.set("content-type", contentType);
  return texts.set(idAttribute, digestId(effect));
}

/** Returns the key, or its digest if the key is too long. An empty text means no key. */
const orderingKeyOf = ({ key = "" }: Effect): string =>
  Buffer.byteLength(key) <= maxValueBytes ? key : `sha256:${hash("sha256", key, "hex")}`;

const cannotSend = (what: string): InboxError => new InboxError("invalid-effect", `Pub/Sub carries ${what}.`);
