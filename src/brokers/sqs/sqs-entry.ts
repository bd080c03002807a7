import { hash } from "node:crypto";
import { InboxError } from "../../errors.ts";
import { showValue } from "../../util/show-value.ts";
import { decodeUtf8 } from "../../message/utf8.ts";
import { brokerEvent, encodedAttribute, percentEncoded, type PlainOption } from "../../relay/cloud-event.ts";
import type { Effect } from "../../relay/effect.ts";
import { digestId } from "../../message/wire-id.ts";

type MessageAttributes = Readonly<
  Record<string, { readonly DataType: "String"; readonly StringValue: string }>
>;

/** A message of `SendMessageBatch`, without its id in the batch. */
export interface SqsEntry {
  readonly MessageBody: string;
  readonly MessageAttributes: MessageAttributes;
  readonly MessageGroupId?: string;
  readonly MessageDeduplicationId?: string;
}

export interface SizedEntry {
  readonly entry: SqsEntry;
  /** The size that SQS limits: the body, and the names, types and values of the attributes. */
  readonly bytes: number;
}

// The largest message of any queue. Many queues have a lower limit, and refuse larger ones themselves.
const mostBytes = 1_048_576;
const mostAttributes = 10;
// Without these, a dead letter has at most ten attributes of its own.
const notInLetters = ["ce-time", "dead-letter-amqp-correlation-id", "dead-letter-amqp-reply-to"];
const attributeName = /^(?!aws\.|amazon\.)(?!\.)(?!.*\.\.)[a-z0-9_.-]{1,256}(?<!\.)$/i;
const groupName = /^[\x21-\x7e]{1,128}$/;
// Characters that XML 1.0 cannot represent.
const notWritable = /[\x00-\x08\x0b\x0c\x0e-\x1f\ufffe\uffff]/;

/**
 * Turns an effect into an SQS message: a CloudEvent with its attributes in message attributes. In a FIFO queue, its key
 * becomes the group, and its digest the deduplication id. Throws `invalid-effect` if SQS cannot carry it.
 */
export function sqsEntry(effect: Effect, fifo: boolean, options: PlainOption = {}): SizedEntry {
  const MessageBody = bodyOf(effect);
  const attributes = attributesOf(effect, options);
  let bytes = Buffer.byteLength(MessageBody);
  for (const [name, value] of attributes) bytes += name.length + "String".length + Buffer.byteLength(value);
  if (bytes > mostBytes) {
    throw cannotSend(`SQS carries at most ${mostBytes} bytes, and this message has ${bytes}`);
  }
  const MessageAttributes: MessageAttributes = Object.fromEntries(
    Array.from(attributes, ([name, StringValue]) => [name, { DataType: "String", StringValue }]),
  );
  if (!fifo) return { entry: { MessageBody, MessageAttributes }, bytes };
  const MessageDeduplicationId = digestId(effect);
  const MessageGroupId = effect.key === undefined ? MessageDeduplicationId : groupOf(effect.key);
  return { entry: { MessageBody, MessageAttributes, MessageDeduplicationId, MessageGroupId }, bytes };
}

function bodyOf({ payload }: Effect): string {
  const body = payload === null ? "" : decodeUtf8(payload);
  if (body === undefined || notWritable.test(body)) {
    throw cannotSend("SQS carries only text, and the payload is not UTF-8 or contains control characters");
  }
  if (body === "") throw cannotSend("SQS does not carry an empty body");
  return body;
}

function attributesOf(effect: Effect, { plain }: PlainOption): ReadonlyMap<string, string> {
  const { attributes, headers, contentType } = brokerEvent(effect, { plain });
  const texts = new Map<string, string>();
  const add = (name: string, text: string): void => {
    if (text !== "") texts.set(name, notWritable.test(text) ? percentEncoded(text) : text);
  };
  for (const [name, value] of headers) if (attributeName.test(name)) add(name, value);
  for (const [name, value] of attributes) add(`ce-${name}`, encodedAttribute(name, value));
  if (contentType !== undefined) add("content-type", contentType);
  if (texts.has("dead-letter-code")) for (const name of notInLetters) texts.delete(name);
  if (texts.size <= mostAttributes) return texts;
  const names = showValue([...texts.keys()].join(", "));
  throw cannotSend(
    `SQS carries at most ${mostAttributes} attributes, and this message has ${texts.size}: ${names}`,
  );
}

/** Returns the key if SQS accepts it as a group, or its digest. */
const groupOf = (key: string): string =>
  groupName.test(key) && !key.startsWith("sha256:") ? key : `sha256:${hash("sha256", key, "hex")}`;

const cannotSend = (why: string): InboxError => new InboxError("invalid-effect", `${why}.`);
