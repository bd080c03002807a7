import { createCipheriv, createDecipheriv, randomBytes } from "node:crypto";
import { InboxError } from "../errors.ts";
import { showValue } from "../util/show-value.ts";
import { convertedHeadersMark, formerOwner, type EffectName } from "./converted-effect.ts";
import { safeJson } from "./safe-text.ts";

/** A key of 32 bytes for AES-256-GCM, and its name. Never use a name for a second key. */
export interface PayloadKey {
  /** 1 to 128 characters. Stored beside everything that the key encrypts. */
  readonly id: string;
  /** The secret: 32 bytes. */
  readonly key: Uint8Array;
}

/**
 * Where keys come from: a file, an environment variable, a key service. Both functions are called for every
 * message, so cache what is slow to fetch. To rotate keys, let `current` return a new one, and keep the old one
 * in `byId` until `inbox rekey` says that nothing needs it. Change a key before it has encrypted four billion bodies.
 *
 * @remarks
 * With keys, the log has only the class and the code of an error, such as `DatabaseError 28P01`. You still see the full text at
 * startup, in your own code, in health reports, and in the output of every command except `inbox run`. The text of an error in
 * `afterCommit` is never stored, so catch that error if you need it.
 *
 * If a key cannot be fetched, the message fails with `payload-key-missing`. The start logs an error, and `inbox doctor` usually names
 * the key.
 */
export interface PayloadKeys {
  /** The key for new bodies. */
  current(): PayloadKey | Promise<PayloadKey>;
  /** The key with this name, or its bytes; `undefined` if it no longer exists. */
  byId(id: string): PayloadKey | Uint8Array | undefined | Promise<PayloadKey | Uint8Array | undefined>;
}

/** Whose body it is. An encrypted body can only be decrypted for its owner. */
export interface BodyOwner {
  readonly consumer: string;
  /** The digest of the message's identity, as 32 hex digits; `undefined` if it has none. */
  readonly digest: string | undefined;
  /** Needed to decrypt the effects of a converted database. */
  readonly identity?: EffectName;
}

/** A payload and its headers, as the producer wrote them. */
export interface Body {
  /** The body, or `null` for none. */
  readonly payload: Uint8Array | null;
  /** Its headers, by name. */
  readonly headers: Readonly<Record<string, string>>;
  /** Where a message came from, as `originText` writes it. For an effect, see `AskedEffect`. */
  readonly origin?: string | undefined;
  /** The routing key or subject that a message was published with. */
  readonly topic?: string | undefined;
  /** Whether the release that stored the message had a handler for its type. */
  readonly isForHandler?: boolean | undefined;
  /** For a malformed delivery: what a format needs to read it again, as text. */
  readonly delivery?: string | undefined;
}

/** A body as it is stored. Without a key id it is not encrypted. */
export interface StoredBody {
  readonly payload: Uint8Array | null;
  /** A JSON object, or `sealed:` and base64. */
  readonly headers: string;
  readonly keyId: string | null;
}

/** A body as it is read from a table: the payload as hex digits, which every driver reads alike. */
export interface BodyRow {
  readonly payloadHex: string | undefined;
  readonly headers: string;
  readonly keyId: string | undefined;
}

export const storedBody = ({ payloadHex, headers, keyId }: BodyRow): StoredBody => ({
  payload: payloadHex === undefined ? null : Buffer.from(payloadHex, "hex"),
  headers,
  keyId: keyId ?? null,
});

/**
 * Encrypts what is stored, and decrypts it again. Headers are encrypted with the payload, because webhooks send
 * credentials in them. Keys, types and ids of messages are not: order, lists and duplicates need them.
 */
export interface Sealer {
  /** Whether there are keys. */
  readonly seals: boolean;
  /**
   * Encrypts a body with the current key. Without keys, it only turns the headers into text. Rejects with
   * `payload-key-missing` if it cannot get the key: then do not store or acknowledge the message.
   */
  seal(owner: BodyOwner, body: Body): Promise<StoredBody>;
  /**
   * Decrypts a body. Rejects with `payload-key-missing` if it cannot get the key, and with `payload-damaged` if
   * the body was changed or belongs to another message.
   */
  open(owner: BodyOwner, stored: StoredBody): Promise<Body>;
  /** The same for a payload that was kept without headers. */
  openPayload(owner: BodyOwner, stored: Omit<StoredBody, "headers">): Promise<Body["payload"]>;
  /**
   * Encrypts a text that may quote a body, such as an error. Never rejects: without the key it stores a note
   * instead, so that the failure still counts.
   */
  sealText(text: string): Promise<string>;
  /** Decrypts a text. Never rejects: if it cannot be decrypted, the answer says so. */
  openText(stored: string): Promise<string>;
  /** Internal. Fetches the current key, and resolves with a sealer that encrypts without calling the user's code. Rejects as `seal` does. */
  withKey?(): Promise<Sealer>;
}

const version = 1;
const nonceBytes = 12;
const tagBytes = 16;
/** How many bytes encryption adds to a payload. */
export const sealedOverhead: number = 1 + nonceBytes + tagBytes;
const headersMark = "sealed:";
/**
 * `sealed-text:`, the id of the key, `:` and base64. It contains everything that is needed to decrypt it, so
 * SQL can copy it to any table. `inbox rekey` appends `:` and the text's `textName`, which all releases skip.
 */
export const textMark = "sealed-text:";
/** Stored in place of a text if the current key is missing. */
export const notStored = "(not stored: the payload key was not available)";
const textOwner: BodyOwner = { consumer: "", digest: undefined };

const isSealedText = (text: string): boolean => text.startsWith(textMark);

/** SQL for what identifies a stored text, whichever key encrypts it by now: the beginning of its first nonce. A plain text is its own name. */
export const textName = (text: string): string =>
  `case when starts_with(${text}, '${textMark}') then left(split_part(${text}, ':', -1), 16) else ${text} end`;

/** Encrypts stored values again, without reading them as headers or text. Each call rejects as `Sealer.open` does. */
export interface Resealer {
  /** The key that was current when it was made. */
  readonly keyId: string;
  /** Whether it can get this key. Never rejects. */
  has(keyId: string): Promise<boolean>;
  /** In a converted database, a repair may have no headers. */
  body(owner: BodyOwner, keyId: string, parts: SealedParts): Promise<SealedParts>;
  text(keyId: string, stored: string): Promise<string>;
}

interface SealedParts {
  readonly headers: string | undefined;
  readonly payload: Buffer | undefined;
}

/** Fetches each key once. Rejects unless `byId` returns the current key too, because nothing could be read afterwards. */
export async function createResealer(keys: PayloadKeys): Promise<Resealer> {
  const { id, key } = await currentKey(keys);
  if (Buffer.compare(key, await keyOf(keys, id)) !== 0)
    throw missing(`payloadKeys.current and payloadKeys.byId return different keys for ${showValue(id)}.`);
  const fetched = new Map<string, Promise<Uint8Array>>();
  const oldKey = (keyId: string): Promise<Uint8Array> =>
    fetched.getOrInsertComputed(keyId, () => keyOf(keys, keyId));
  return {
    keyId: id,
    has: (keyId) => oldKey(keyId).then(Boolean, () => false),
    async body(given, keyId, { headers, payload }) {
      const old = await oldKey(keyId);
      const { owner, mark } = bindingOf(given, headers ?? "");
      const again = (part: Part, sealed: Buffer): Buffer =>
        sealBytes(key, owner, part, openBytes(old, owner, part, sealed));
      return {
        headers:
          headers &&
          mark + again("headers", Buffer.from(headers.slice(mark.length), "base64")).toString("base64"),
        payload: payload && again("payload", payload),
      };
    },
    async text(keyId, stored) {
      const [, sealed = "", name = sealed.slice(0, 16)] = stored.slice(textMark.length).split(":");
      const text = openBytes(await oldKey(keyId), textOwner, "text", Buffer.from(sealed, "base64"));
      return `${textMark}${encodeURIComponent(id)}:${sealBytes(key, textOwner, "text", text).toString("base64")}:${name}`;
    },
  };
}

/** Whom a stored body is bound to, and how its headers begin. */
const bindingOf = (given: BodyOwner, headers: string): { owner: BodyOwner; mark: string } =>
  headers.startsWith(convertedHeadersMark)
    ? { owner: formerOwner(given.consumer, given.identity), mark: convertedHeadersMark }
    : { owner: given, mark: headersMark };

export function createSealer(keys: PayloadKeys | undefined): Sealer {
  return {
    seals: keys !== undefined,
    async withKey() {
      const current = keys && (await currentKey(keys));
      return createSealer(current && { current: () => current, byId: (id) => keys.byId(id) });
    },
    async seal(owner, body) {
      const { payload } = body;
      const headersText = storedHeaders(body);
      if (keys === undefined) return { payload, headers: headersText, keyId: null };
      const { id, key } = await currentKey(keys);
      return {
        payload: payload === null ? null : sealBytes(key, owner, "payload", payload),
        headers: headersMark + sealBytes(key, owner, "headers", Buffer.from(headersText)).toString("base64"),
        keyId: id,
      };
    },
    async open(given, { payload, headers, keyId }) {
      if (keyId === null) return { payload, ...headersIn(headers) };
      const key = await keyOf(keys, keyId);
      const { owner, mark } = bindingOf(given, headers);
      const text = openBytes(key, owner, "headers", Buffer.from(headers.slice(mark.length), "base64"));
      return {
        payload: payload === null ? null : openBytes(key, owner, "payload", payload),
        ...headersIn(text.toString()),
      };
    },
    async openPayload(owner, { payload, keyId }) {
      if (payload === null || keyId === null) return payload;
      return openBytes(await keyOf(keys, keyId), owner, "payload", payload);
    },
    async sealText(text) {
      // A text that only looks encrypted must stay readable.
      if (keys === undefined) return isSealedText(text) ? ` ${text}` : text;
      try {
        const { id, key } = await currentKey(keys);
        const sealed = sealBytes(key, textOwner, "text", Buffer.from(text));
        return `${textMark}${encodeURIComponent(id)}:${sealed.toString("base64")}`;
      } catch {
        return notStored;
      }
    },
    async openText(stored) {
      if (!isSealedText(stored)) return stored;
      const [id = "", sealed = ""] = stored.slice(textMark.length).split(":");
      try {
        const key = await keyOf(keys, decodeURIComponent(id));
        return openBytes(key, textOwner, "text", Buffer.from(sealed, "base64")).toString();
      } catch {
        return `(encrypted with the payload key ${showValue(id)})`;
      }
    },
  };
}

/** Headers over the limit were cut when they were stored, so they are not JSON. */
function headersIn(text: string): Omit<Body, "payload"> {
  try {
    const {
      [originName]: origin,
      [topicName]: topic,
      [deliveryName]: delivery,
      [handlerName]: handler,
      ...headers
    } = JSON.parse(text) as Record<string, string>;
    const body = {
      headers,
      origin,
      ...(topic !== undefined && { topic }),
      ...(handler && { isForHandler: true }),
    };
    return delivery === undefined ? body : { ...body, delivery };
  } catch {
    return { headers: { "cut headers": text } };
  }
}

/** Origin, topic and delivery are stored among the headers, so that they are encrypted with them. A header with such a name that came is left out. */
const originName = ":origin";
const deliveryName = ":delivery";
const topicName = "inbox-origin-topic";
const handlerName = "inbox-has-handler";

const withOwn = (headers: object, name: string, value: string | undefined): object =>
  value === undefined && !(name in headers) ? headers : { ...headers, [name]: value };

/** The headers of a body before they are encrypted. JSON escapes NUL and lone surrogates, so they stay exact whatever they hold. */
export function storedHeaders({
  headers,
  origin,
  topic,
  delivery,
  isForHandler,
}: Omit<Body, "payload">): string {
  const all = withOwn(
    withOwn(withOwn(headers, originName, origin), topicName, topic),
    deliveryName,
    delivery,
  );
  return safeJson(withOwn(all, handlerName, isForHandler === true ? "1" : undefined));
}

type Part = "payload" | "headers" | "text";

/**
 * What an encrypted part is bound to. A payload that is moved to another message, or read as headers, does not
 * decrypt.
 */
const boundTo = ({ consumer, digest }: BodyOwner, part: Part): Buffer =>
  Buffer.from(JSON.stringify(["transactional-inbox", version, part, consumer, digest ?? null]));

function sealBytes(key: Uint8Array, owner: BodyOwner, part: Part, open: Uint8Array): Buffer {
  const nonce = randomBytes(nonceBytes);
  const cipher = createCipheriv("aes-256-gcm", key, nonce);
  cipher.setAAD(boundTo(owner, part));
  const sealed = [cipher.update(open), cipher.final()];
  return Buffer.concat([Buffer.of(version), nonce, cipher.getAuthTag(), ...sealed]);
}

function openBytes(key: Uint8Array, owner: BodyOwner, part: Part, sealed: Uint8Array): Buffer {
  if (sealed.byteLength < sealedOverhead || sealed[0] !== version) throw damaged(part);
  const nonce = sealed.subarray(1, 1 + nonceBytes);
  const tag = sealed.subarray(1 + nonceBytes, sealedOverhead);
  const decipher = createDecipheriv("aes-256-gcm", key, nonce, { authTagLength: tagBytes });
  decipher.setAAD(boundTo(owner, part));
  decipher.setAuthTag(tag);
  try {
    return Buffer.concat([decipher.update(sealed.subarray(sealedOverhead)), decipher.final()]);
  } catch (cause) {
    throw damaged(part, cause);
  }
}

const damaged = (part: string, cause?: unknown): InboxError =>
  new InboxError(
    "payload-damaged",
    `The encrypted ${part} of a message cannot be decrypted with its key. It was changed, or belongs to another message.`,
    { cause },
  );

/** Gets the key that encrypts new data. Rejects with `payload-key-missing`. */
export async function currentKey(keys: PayloadKeys): Promise<PayloadKey> {
  let given: unknown;
  try {
    given = await keys.current();
  } catch (cause) {
    throw missing("payloadKeys.current did not return the payload key.", cause);
  }
  const { id, key } = (given ?? {}) as { id?: unknown; key?: unknown };
  if (typeof id !== "string" || id === "" || id.length > 128 || /[\0-\u001f]/.test(id) || !id.isWellFormed())
    throw missing(`payloadKeys.current returned a key without a usable id: ${showValue(id)}.`);
  return { id, key: checkedKey(key, id) };
}

async function keyOf(keys: PayloadKeys | undefined, id: string): Promise<Uint8Array> {
  if (keys === undefined) {
    const text = `A stored message is encrypted with the key ${showValue(id)}. Set payloadKeys in your consumer, and run commands with its --module. Without a declared consumer, pass payloadKeys to postgres(), or with --config.`;
    throw missing(text);
  }
  let given: PayloadKey | Uint8Array | undefined;
  try {
    given = await keys.byId(id);
  } catch (cause) {
    throw missing(`payloadKeys.byId did not return the payload key ${showValue(id)}.`, cause);
  }
  if (given === undefined || given === null) {
    throw missing(
      `There is no payload key ${showValue(id)}. Keep old keys while something is encrypted with them.`,
    );
  }
  return checkedKey(given instanceof Uint8Array ? given : given.key, id);
}

/** Whether a stored error, once decrypted, is one of `keyOf` or of `inboxDestination`, or `notStored`. */
export const saysKeyIsMissing = (error: string): boolean =>
  error === notStored ||
  error.includes("The receiving consumer encrypts") ||
  /(?:stored message is encrypted with the|(?:byId did not return the|There is no|The) payload) key "/.test(
    error,
  );

function checkedKey(key: unknown, id: string): Uint8Array {
  if (key instanceof Uint8Array && key.byteLength === 32) return key;
  // Never shows the value: it may be a key of another length.
  const what = key instanceof Uint8Array ? `${key.byteLength} bytes` : "no bytes";
  throw missing(`The payload key ${showValue(id)} must be 32 bytes (AES-256), not ${what}.`);
}

const missing = (text: string, cause?: unknown): InboxError =>
  new InboxError("payload-key-missing", text, { cause });

/** Whether a value has the two functions of `PayloadKeys`. */
export const arePayloadKeys = (value: unknown): value is PayloadKeys =>
  ["current", "byId"].every(
    (name) => typeof (value as Record<string, unknown> | null)?.[name] === "function",
  );
