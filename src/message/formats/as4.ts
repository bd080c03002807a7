import { promisify } from "node:util";
import { gunzip, gunzipSync, type ZlibOptions } from "node:zlib";
import { percentDecoded } from "../../util/percent-decoded.ts";
import type { Fault } from "../check-message.ts";
import { storeText, type FormatNotes } from "../create-message.ts";
import { checkOptions, mustBe } from "../../util/options/option-rules.ts";
import { readEnvelope, type PartInfo, type TypedName, type UserMessage } from "./as4-envelope.ts";
import { fault, ignored, malformed, refused } from "./format.ts";
import type { Format, RawDelivery, ReadItem, Why } from "./format.ts";
import { optionalHeader } from "./header-value.ts";
import { joinName } from "./join-name.ts";
import { noId } from "./no-id.ts";
import { mimeParts, splitHeaders, type MimePart } from "./mime.ts";
import { noted } from "./notes.ts";
import { readTimed } from "./timed.ts";
import { partRules, withParts, type PartOptions } from "./parts.ts";
import { parametersOf } from "./media-type.ts";

export interface As4Options extends PartOptions {
  /** The most bytes of all payload parts after decompression. Default 64 MiB. A larger message is `too-large`. */
  readonly maxPayloadBytes?: number | undefined;
}

const why: Why = {
  identity:
    "eb:MessageId of the user message, without the white space round it, in the name of the sending party",
  payload:
    "the SOAP body and the attachments, decompressed: one as it is, several as a JSON list; else what the user message says, without its timestamp",
  key: "eb:ConversationId, as a text, or the sender if that is 1",
  time: "eb:Timestamp",
};

/**
 * AS4 user messages (ebMS3), from HTTP or a file: a SOAP envelope alone, or in a MIME multipart body with its payloads.
 * Check the signature first. The payload leaves out what a resend may change, such as the timestamp. Signals (receipts,
 * errors, pull requests) are ignored.
 *
 * The producer is the sender. The key is `ConversationId`, or the sender if that is `1`, which means "no conversation".
 *
 * @remarks
 * If the message carries one payload part, that part is the handler's payload. Several parts become a JSON array of `{
 * href, mimeType, base64 }`. An encrypted message goes to quarantine.
 */
export function as4(options: As4Options = {}): Format {
  checkOptions("as4: ", options, {
    ...partRules,
    maxPayloadBytes: mustBe("a number of bytes", (value) => typeof value === "number" && value >= 0),
  });
  const { maxPayloadBytes = 64 * 1024 * 1024 } = options;
  const format: Format = {
    name: "as4",
    identifiedBy: { id: "(eb:MessageId)", producer: "(the AS4 party)" },
    read(delivery) {
      const reading = readDelivery(delivery, maxPayloadBytes);
      let step = reading.next();
      while (step.done !== true) step = reading.next(unpackSync(step.value));
      return step.value;
    },
    async readAsync(delivery) {
      const reading = readDelivery(delivery, maxPayloadBytes);
      let step = reading.next();
      let small = smallBytes;
      while (step.done !== true) {
        const maxBytes = Math.min(step.value.maxBytes, small);
        let content = maxBytes < 1 ? tooLarge : await unpack({ ...step.value, maxBytes });
        if (content === tooLarge && maxBytes < step.value.maxBytes) {
          await delivery.waitForMemory?.();
          content = await unpack(step.value);
        }
        small -= "code" in content ? 0 : content.byteLength;
        step = reading.next(content);
      }
      return step.value;
    },
  };
  return withParts(options, format, { makesOwnHeaders: true });
}

/** Up to so many decompressed bytes, a request does not wait for others. */
const smallBytes = 2 * 1024 * 1024;

/** A compressed part. The reading generator yields it, and continues with the decompressed bytes. */
interface Packed {
  readonly content: Uint8Array;
  readonly maxBytes: number;
}

type Reading<Result> = Generator<Packed, Result, Uint8Array | Fault>;

function unpackSync({ content, maxBytes }: Packed): Uint8Array | Fault {
  try {
    return gunzipSync(content, { maxOutputLength: maxBytes });
  } catch (error) {
    return unpackFault(error);
  }
}

const gunzipAsync = promisify<Uint8Array, ZlibOptions, Uint8Array>(gunzip);

const unpack = ({ content, maxBytes }: Packed): Promise<Uint8Array | Fault> =>
  gunzipAsync(content, { maxOutputLength: maxBytes }).catch(unpackFault);

const unpackFault = (error: unknown): Fault =>
  (error as NodeJS.ErrnoException).code === "ERR_BUFFER_TOO_LARGE"
    ? tooLarge
    : fault("malformed", "A payload part of the AS4 message is not gzip, although it says so.");

const tooLarge = fault("too-large", "The payload parts of the AS4 message are over maxPayloadBytes.");

function* readDelivery(delivery: RawDelivery, maxPayloadBytes: number): Reading<readonly ReadItem[]> {
  const { body } = delivery;
  if (body === null) return malformed(delivery, "The AS4 message has no body.");
  const opened = openAs4(delivery, typeof body === "string" ? storeText(body) : body);
  if (typeof opened === "string") {
    return malformed(delivery, `The AS4 message cannot be read: ${opened}.`);
  }
  const envelope = readEnvelope(opened.envelope);
  if (envelope === "signal") return ignored("an AS4 signal: a receipt, an error or a pull request");
  if ("code" in envelope) return refused(delivery, envelope);
  return yield* readUserMessage(delivery, envelope, opened.parts, maxPayloadBytes);
}

/** The envelope and the parts of a delivery. */
export interface Opened {
  readonly envelope: Uint8Array;
  /** `undefined` if the envelope came alone. */
  readonly parts: readonly MimePart[] | undefined;
}

/** Splits a delivery into envelope and parts, or returns a reason. A file may begin with the MIME headers. */
export function openAs4(delivery: RawDelivery, body: Uint8Array): Opened | string {
  let contentType = optionalHeader(delivery.headers, "content-type");
  let bytes = Buffer.from(body.buffer, body.byteOffset, body.byteLength);
  if (bytes.toString("hex", 0, 3) === "efbbbf") bytes = bytes.subarray(3);
  const beginning = bytes.toString("latin1", 0, 300);
  if (contentType === undefined && /^[A-Za-z][A-Za-z0-9-]*:/.test(beginning)) {
    const split = splitHeaders(bytes);
    if (typeof split === "string") return split;
    contentType = split.headers.get("content-type");
    bytes = split.rest;
  } else if (contentType === undefined && beginning.startsWith("--")) {
    const boundary = /^--([^\r\n]{1,200})\r?\n/.exec(beginning)?.[1] ?? "";
    contentType = `multipart/related; boundary="${boundary.replace(/["\\]/g, "\\$&")}"`;
  }
  if (contentType === undefined || !/^\s*multipart\//i.test(contentType))
    return { envelope: bytes, parts: undefined };
  const parameters = parametersOf(contentType);
  if (parameters === undefined) return "its content type is malformed";
  const parts = mimeParts(bytes, parameters.get("boundary") ?? "");
  if (typeof parts === "string") return parts;
  const start = parameters.get("start");
  const root = parts.find((part) => part.headers.get("content-id") === start) ?? parts[0];
  return root === undefined ? "it has no parts" : { envelope: root.content, parts };
}

function* readUserMessage(
  delivery: RawDelivery,
  message: UserMessage,
  parts: readonly MimePart[] | undefined,
  maxPayloadBytes: number,
): Reading<readonly ReadItem[]> {
  const producer = message.from.some(({ value }) => value !== "") ? joinParties(message.from) : undefined;
  const identity = { producer, id: message.messageId };
  if (!message.messageId) return refused(delivery, noId("eb:MessageId", message.messageId), identity);
  if (!producer) return refused(delivery, noId("eb:From", producer, undefined, "producer"), identity);
  if (message.encrypted) return malformed(delivery, encrypted, identity);
  const attachments = parts === undefined ? [] : yield* readAttachments(message, parts, maxPayloadBytes);
  if ("code" in attachments) return refused(delivery, attachments, identity);
  const all = [...bodyPart(message), ...attachments];
  const items = readTimed(delivery, why, {
    ...identity,
    payload: attachments.length === 0 ? (message.body ?? summary(message)) : joinContents(all),
    // The AS4 profile tells every sender that has no conversations to write 1.
    key: message.conversationId === "1" ? producer : message.conversationId,
    type: message.action,
    // ebMS times are in UTC, and the Z is optional.
    time: message.timestamp?.replace(/T[\d:.]{8,30}$/, "$&Z"),
    headers: describe(message),
  });
  const carried = (info: PartInfo): boolean =>
    isInBody(info) ? message.body !== undefined : isAttached(info) && parts !== undefined;
  if (!message.parts.every(carried)) noted(items, { warning: partsElsewhere });
  if (parts === undefined && message.parts.some(isAttached)) noted(items, lacksAttachment);
  if (attachments.length === 0 || message.body === undefined) return items;
  // Release 0.1.0 left out the body.
  return noted(items, { otherPayloads: () => [joinContents(attachments)] });
}

/** The notes of an AS4 message. */
export interface As4Notes extends FormatNotes {
  /** Set if the envelope came alone, and names an attachment. */
  readonly lacksPart?: true | undefined;
}

const lacksAttachment: As4Notes = { lacksPart: true };

const encrypted =
  "The AS4 message is encrypted. The inbox cannot decrypt it: let your AS4 gateway do that first.";

const partsElsewhere =
  "An AS4 message names payload parts that it does not carry. The handler does not get them, and they are not compared.";

interface Content {
  readonly href: string;
  readonly mimeType: string;
  readonly content: Uint8Array;
}

const isAttached = ({ href }: PartInfo): boolean => href?.startsWith("cid:") === true;
const isInBody = ({ href }: PartInfo): boolean => !href || href.startsWith("#");

/** The SOAP body as a part, if the envelope names it or it holds an element. */
function bodyPart({ body, parts }: UserMessage): readonly Content[] {
  const info = parts.find(isInBody);
  if (body === undefined || (info === undefined && !/<[^!?]/.test(body))) return [];
  const mimeType = (info && propertyOf(info, "MimeType")) || "application/xml";
  return [{ href: info?.href ?? "", mimeType, content: storeText(body) }];
}

function* readAttachments(
  message: UserMessage,
  parts: readonly MimePart[],
  maxPayloadBytes: number,
): Reading<readonly Content[] | Fault> {
  const attached = message.parts.filter(isAttached);
  const contents: Content[] = [];
  const byId = new Map(parts.map((part) => [part.headers.get("content-id"), part]));
  let left = maxPayloadBytes;
  for (const info of attached) {
    const name = info.href!.slice("cid:".length);
    const id = `<${percentDecoded(name) ?? name}>`;
    const part = byId.get(id);
    if (part === undefined) {
      const text = "The AS4 message names a payload part that it does not carry, or names one twice.";
      return fault("malformed", text);
    }
    // Use each part only once. Otherwise a small part could be decompressed again and again.
    byId.delete(id);
    const isPacked = propertyOf(info, "CompressionType").toLowerCase() === "application/gzip";
    if (isPacked && left < 1) return tooLarge;
    const content = isPacked ? yield { content: part.content, maxBytes: left } : part.content;
    if ("code" in content) return content;
    if (content.byteLength > left) return tooLarge;
    left -= content.byteLength;
    contents.push({ href: info.href!, mimeType: propertyOf(info, "MimeType"), content });
  }
  return contents;
}

/** Writes the JSON straight into bytes. As strings, each part would be in memory four times. */
function joinContents(contents: readonly Content[]): Uint8Array {
  if (contents.length === 1) return contents[0]!.content;
  const fields = contents.map(({ href, mimeType }) => JSON.stringify({ href, mimeType, base64: "" }));
  const heads = fields.map((text, at) => (at === 0 ? "[" : '"},') + text.slice(0, -2));
  const encoded = contents.reduce((sum, { content }) => sum + 4 * Math.ceil(content.byteLength / 3), 0);
  const json = Buffer.alloc(Buffer.byteLength(heads.join("")) + encoded + 3);
  let end = 0;
  for (const [at, { content }] of contents.entries()) {
    end += json.write(heads[at]!, end);
    const bytes = Buffer.from(content.buffer, content.byteOffset, content.byteLength);
    // Base64 can be cut after any multiple of three bytes.
    for (let from = 0; from < bytes.length; from += 30_000)
      end += json.write(bytes.toString("base64", from, from + 30_000), end);
  }
  json.write('"}]', end);
  return json;
}

const propertyOf = (info: PartInfo, name: string): string =>
  info.properties.find(({ type }) => type.toLowerCase() === name.toLowerCase())?.value ?? "";

const joinParties = (parties: readonly TypedName[]): string =>
  joinName(parties.flatMap(({ type, value }) => [type, value]));

/** What the message says, without what a resend may change. For an envelope whose parts are stored elsewhere. */
const summary = (message: UserMessage): string =>
  JSON.stringify({ ...message, timestamp: undefined, body: undefined, encrypted: undefined });

function describe(message: UserMessage): Record<string, string> {
  const headers: [string, string | undefined][] = [
    ["as4-message-id", message.messageId],
    ["as4-ref-to-message-id", message.refToMessageId],
    ["as4-timestamp", message.timestamp],
    ["as4-from", joinParties(message.from)],
    ["as4-to", joinParties(message.to)],
    ["as4-agreement", message.agreement],
    ["as4-service", message.service?.value],
    ["as4-action", message.action],
    ["as4-conversation-id", message.conversationId],
    ...message.properties.map(({ type, value }): [string, string] => [`as4-property-${type}`, value]),
  ];
  return Object.fromEntries(headers.filter((header): header is [string, string] => header[1] !== undefined));
}
