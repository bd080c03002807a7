import { isUint8Array } from "node:util/types";
import { InboxError, invalidOption } from "../errors.ts";
import { checkContent, checkIdentity, storableKey } from "./check-message.ts";
import type { Fault, MessageCandidate } from "./check-message.ts";
import { computeFingerprint, type Fingerprint, type FingerprintMode } from "./fingerprint.ts";
import { formPayload } from "./form-payload.ts";
import { mayHoldLargeInteger, parseKeepingDigits } from "./large-integers.ts";
import type { Identity, Message, MessageInput, Received, RejectedMessage } from "./message.ts";
import { nearMissFinder } from "./near-miss.ts";
import type { Origin } from "./origin.ts";
import { rejectMessage } from "./reject-message.ts";
import { jsonExcess } from "../util/json-limits.ts";
import { changesIds } from "../util/options/unknown-names.ts";
import { showValue } from "../util/show-value.ts";
import { decodeUtf8, withoutByteOrderMark } from "./utf8.ts";

/**
 * Checks the input and returns it as a message. Throws `no-identity`, `invalid-identity`, `identity-too-long`, or
 * `invalid-option` for anything else that is wrong.
 *
 * Bytes and headers are not copied. Do not change them until the message is settled.
 */
export function createMessage(input: MessageInput): Message {
  refuseWrongFields(input);
  const fault = checkIdentity(input) ?? checkContent(input);
  if (fault === undefined) return build(input);
  throw new InboxError(fault.code === "malformed" ? "invalid-option" : fault.code, fault.text);
}

/** Only the optional fields can be missing without an error. */
const nearMissIn = nearMissFinder({ tenant: true, key: true, type: true, time: true, headers: true });

/** Throws `invalid-option` for a message with a misspelt field, or with the delay of an effect, because the message would be applied without it. */
export function refuseWrongFields(given: object, ofRoute?: object): void {
  const miss = nearMissIn(given, ofRoute);
  if (miss !== undefined)
    throw invalidOption(
      `The message is refused. ${miss.text}${miss.field === "tenant" ? ` ${changesIds}` : ""}`,
    );
  const { delayMs, notBefore } = given as Record<string, unknown>;
  if ((delayMs ?? notBefore ?? undefined) === undefined) return;
  throw invalidOption(
    "A message cannot have delayMs or notBefore. To handle it later, declare a route destination, such as " +
      'destinations: { remind: { route: "remind" } }, and pass the delay to outbox.send.',
  );
}

/**
 * `createMessage` for data from outside. Never throws: if the input cannot be a message, it returns a rejected one that
 * keeps everything that came.
 */
export function receiveMessage(input: MessageCandidate): Received {
  const candidate = typeof input === "object" && input !== null ? input : {};
  const fault = checkIdentity(candidate) ?? checkContent(candidate);
  return fault === undefined ? build(candidate as MessageInput) : reject(candidate, fault);
}

/** `receiveMessage` for a payload that was already parsed with its envelope. `json` must equal `JSON.parse(payload)`. */
export function receiveParsed(
  input: MessageCandidate & { readonly payload: string },
  json: unknown,
): Received {
  const received = receiveMessage(input);
  return received instanceof CheckedMessage && !mayHoldLargeInteger(input.payload)
    ? received.parsedAs(json)
    : received;
}

/** Returns the same message with `data`, which the consumer's schema made from the payload. */
export function withData<Data>(message: Message, data: Data): Message<Data> {
  if (message instanceof CheckedMessage) return message.withData(data);
  const { tenant, producer, id, key, type, time, headers, bytes } = message;
  return build({ tenant, producer, id, payload: bytes, key, type, time, headers }).withData(data);
}

/** Returns the same message with a key, for a message that came without one. */
export function withKey(message: Message, key: string | undefined): Message {
  const { tenant, producer, id, type, time, headers, bytes } = message;
  return message instanceof CheckedMessage
    ? message.withEnvelope({ tenant, producer, id, key, type, time, headers })
    : build({ tenant, producer, id, payload: bytes, key, type, time, headers });
}

/** Returns the same message with other parts. It keeps its notes, and is rejected if a part cannot be stored. */
export function changeMessage(message: Message, parts: Partial<Envelope>): Received {
  const { tenant, producer, id, key, type, time, headers } = message;
  const envelope = { tenant, producer, id, key, type, time, headers, ...parts };
  const fault = checkIdentity(envelope) ?? checkContent({ payload: null, type: envelope.type });
  return fault === undefined && message instanceof CheckedMessage
    ? message.withEnvelope(envelope)
    : receiveMessage({ ...envelope, payload: message.bytes });
}

/** Returns the message with other parts, for a handler to read. The parts are not checked. It keeps its data and notes. */
export function shownAs<Data>(message: Message<Data>, parts: Partial<Envelope>): Message<Data> {
  const { tenant, producer, id, key, type, time, headers, origin } = message;
  const envelope = { tenant, producer, id, key, type, time, headers, ...parts };
  return message instanceof CheckedMessage
    ? (message as CheckedMessage<Data>).shownAs(envelope)
    : build({ ...envelope, payload: message.bytes, origin }).withData(message.data);
}

/** Undoes `shownAs`. A message that a handler passes on to an inbox must keep the id and the key that its duplicates have. */
export const asArrived = (received: Received): Received =>
  received instanceof CheckedMessage ? received.asArrived() : received;

/** Adds where a message came from. A record that was captured in a file keeps its topic. */
export function withOrigin(received: Received, given: Origin | undefined): Received {
  if (given === undefined) return received;
  const topic = given.topic ?? received.origin?.topic;
  const origin = topic === given.topic ? given : { ...given, topic };
  return received instanceof CheckedMessage ? received.from(origin) : { ...received, origin };
}

/** What the history knows of a message. It takes the place of the format's notes, which are not stored. */
export interface HistoryNotes {
  /** The consumer whose history has it. */
  readonly consumer: string;
  /** The handler version that applied it. `undefined`: it was ignored, so any other shape under its id counts as its copy. */
  readonly appliedBy: string | undefined;
  /** The fingerprints that it is known by. A claim stores the first. */
  readonly fingerprints: readonly [Fingerprint, ...Fingerprint[]];
}

/** What a format knows about a message, besides its parts. */
export interface FormatNotes {
  /** How the format compares payloads. */
  readonly mode?: FingerprintMode | undefined;
  /** Other payloads that a copy may be stored with, for example by an earlier release. Only called before a conflict. */
  readonly otherPayloads?: (() => Iterable<Uint8Array | string>) | undefined;
  /** The identity that an earlier release gave the same delivery. */
  readonly former?: Identity | undefined;
  /** Its id if an event of another scope has the first one. See `IdScope`. */
  readonly secondId?: string | undefined;
  /** What the mode of its fingerprint gets, so that the ledger keeps that scope. */
  readonly scopeMode?: FingerprintMode | undefined;
  /** What all its copies have in common, if their ids may differ. See `takeFirstIds`. */
  readonly copyName?: string | undefined;
  /** Logged once by each inbox, so it must not quote the message. */
  readonly warning?: string | undefined;
  /** Set by `byType` if no handler takes the message. That it is applied then says nothing about the handlers. */
  readonly ignored?: boolean | undefined;
  /** The `HandledTypes` of that `byType`, until the message is counted as ignored. */
  readonly notAmong?: ReadonlyMap<string, string> | undefined;
  /** Set for a type that is encoded as JSON, if the handler is not a plain `byType`. It may handle that spelling itself, so `byType` must not do so too. */
  readonly isWrapped?: boolean | undefined;
  /** Set by `byType` if a handler takes the message. */
  readonly hasHandler?: boolean | undefined;
  /** Set if its handler has returned `ignored(…)`. */
  readonly isDeclined?: boolean | undefined;
  /** Set if its handler has returned `alreadyApplied()`. */
  readonly wasAppliedElsewhere?: boolean | undefined;
  /** Whether its sender keeps back the later messages of its key until this one is acknowledged. Quarantine must then keep them back too. */
  readonly sentInOrder?: boolean | undefined;
  /** How often its sender has delivered it, if that sender gives up after a number of deliveries. `unknown`: the sender may do so. */
  readonly deliveries?: number | "unknown" | undefined;
  /** Set if it comes from the waiting queue, with the name under which it has waited. See `Body.isForHandler`. */
  readonly taken?:
    { readonly source: string | undefined; readonly isForHandler?: boolean | undefined } | undefined;
  /** Set if it comes from the history. */
  readonly history?: HistoryNotes | undefined;
  /** Set if it came by HTTP. Read it with `requestStateOf`. */
  readonly requestState?: object | undefined;
}

/** Adds notes to a message and to its copies from `withData` and `withKey`. */
export function addNotes(received: Received, notes: FormatNotes): void {
  if (received instanceof CheckedMessage) received.note(notes);
}

/** The notes of the format that read the message, if it made any. */
export const notesOf = (message: Message): FormatNotes | undefined =>
  message instanceof CheckedMessage ? message.notes : undefined;

const checked: unique symbol = Symbol.for("transactional-inbox.message") as never;
const noHeaders: Readonly<Record<string, string>> = Object.freeze({});

function build(input: MessageInput): CheckedMessage<undefined> {
  const { tenant = "", producer, id, payload, type, time, headers = noHeaders } = input;
  return new CheckedMessage(
    { tenant, producer, id, key: storableKey(input.key), type, time, headers },
    {
      payload,
      json: undefined,
      hasJson: false,
      fingerprints: undefined,
      origin: input.origin,
      notes: undefined,
    },
    undefined,
  );
}

type Envelope = Pick<Message, "tenant" | "producer" | "id" | "key" | "type" | "time" | "headers">;

/** What a message and its copies from `withData` share. A string payload becomes bytes when they are first needed. */
interface Body {
  payload: Uint8Array | string | null;
  json: unknown;
  hasJson: boolean;
  fingerprints: Fingerprint[] | undefined;
  origin: Origin | undefined;
  notes: FormatNotes | undefined;
}

class CheckedMessage<Data> implements Message<Data> {
  readonly tenant: string;
  readonly producer: string;
  readonly id: string;
  readonly key: string | undefined;
  readonly type: string | undefined;
  readonly time: Date | undefined;
  readonly headers: Readonly<Record<string, string>>;
  readonly data: Data;
  readonly #body: Body;
  #arrived: Message | undefined;

  constructor(envelope: Envelope, body: Body, data: Data) {
    this.tenant = envelope.tenant;
    this.producer = envelope.producer;
    this.id = envelope.id;
    this.key = envelope.key;
    this.type = envelope.type;
    this.time = envelope.time;
    this.headers = envelope.headers;
    this.data = data;
    this.#body = body;
  }

  /** Under `tsx`, a user's `import()` makes a second copy of this package. Its messages must keep their notes and methods here. */
  static [Symbol.hasInstance](value: unknown): boolean {
    return typeof value === "object" && value !== null && checked in value;
  }

  get [checked](): true {
    return true;
  }

  get bytes(): Uint8Array | null {
    const body = this.#body;
    if (typeof body.payload === "string") body.payload = Buffer.from(body.payload);
    return body.payload;
  }

  get origin(): Origin | undefined {
    return this.#body.origin;
  }

  text(): string | null {
    const { payload } = this.#body;
    if (payload === null || typeof payload === "string") return payload;
    const text = decodeUtf8(payload);
    if (text === undefined) throw new InboxError("malformed", `The payload of ${this.#name()} is not UTF-8.`);
    return text;
  }

  json(): unknown {
    const body = this.#body;
    if (body.hasJson) return body.json;
    const text = this.text();
    const json = text === null ? "null" : (this.#formPayload(text) ?? withoutByteOrderMark(text));
    const excess = jsonExcess(json);
    if (excess !== undefined)
      throw new InboxError("malformed", `The payload of ${this.#name()} cannot be parsed: ${excess}.`);
    try {
      body.json = parseKeepingDigits(json);
    } catch (error) {
      // The parser's error is not the cause, because it quotes the payload. Some of its texts end with a position.
      const [, at] =
        / JSON at position (\d+)(?: \(line \d+ column \d+\))?$/.exec((error as Error).message) ?? [];
      const where = at === undefined ? "" : ` from character ${Number(at) + 1} on`;
      throw new InboxError("malformed", `The payload of ${this.#name()} is not JSON${where}.`);
    }
    body.hasJson = true;
    return body.json;
  }

  fingerprint(mode: FingerprintMode): Fingerprint {
    const body = this.#body;
    const known = body.fingerprints?.find((fingerprint) => fingerprint.mode === mode);
    if (known !== undefined) return known;
    const fingerprint = computeFingerprint(mode, body.payload);
    if (body.fingerprints === undefined) body.fingerprints = [fingerprint];
    else body.fingerprints.push(fingerprint);
    return fingerprint;
  }

  get notes(): FormatNotes | undefined {
    return this.#body.notes;
  }

  note(notes: FormatNotes): void {
    this.#body.notes = Object.assign({}, this.#body.notes, notes);
  }

  from(origin: Origin): this {
    this.#body.origin = origin;
    return this;
  }

  parsedAs(json: unknown): this {
    this.#body.json = json;
    this.#body.hasJson = true;
    return this;
  }

  withData<Other>(data: Other): CheckedMessage<Other> {
    const copy = new CheckedMessage(this, this.#body, data);
    copy.#arrived = this.#arrived;
    return copy;
  }

  withEnvelope(envelope: Envelope): CheckedMessage<Data> {
    const { former } = this.#body.notes ?? {};
    if (former !== undefined) this.note({ former: { ...former, tenant: envelope.tenant } });
    return new CheckedMessage({ ...envelope, key: storableKey(envelope.key) }, this.#body, this.data);
  }

  shownAs(envelope: Envelope): CheckedMessage<Data> {
    const shown = new CheckedMessage(envelope, this.#body, this.data);
    shown.#arrived = this.asArrived();
    return shown;
  }

  asArrived(): Message {
    return this.#arrived ?? this;
  }

  #formPayload(text: string): string | undefined {
    return /^application\/x-www-form-urlencoded/i.test(this.headers["content-type"] ?? "")
      ? formPayload(text)
      : undefined;
  }

  #name(): string {
    return `message ${showValue(this.id)} of ${showValue(this.producer)}`;
  }
}

function reject(input: MessageCandidate, fault: Fault): RejectedMessage {
  const { tenant, producer, id, payload, key, type, headers } = input;
  return rejectMessage({
    ...fault,
    identity: { tenant, producer, id },
    key: typeof key === "string" ? storableKey(key) : undefined,
    type: typeof type === "string" ? type : undefined,
    headers: stringsOf(headers),
    bytes: bytesOf(payload),
  });
}

/** The bytes of a text without loss: UTF-8, or UTF-16LE if the text has a lone surrogate. */
export const storeText = (text: string): Uint8Array =>
  Buffer.from(text, text.isWellFormed() ? "utf8" : "utf16le");

function bytesOf(payload: unknown): Uint8Array | null {
  if (typeof payload === "string") return storeText(payload);
  return isUint8Array(payload) ? payload : null;
}

function stringsOf(headers: unknown): Record<string, string> | undefined {
  if (typeof headers !== "object" || headers === null) return undefined;
  return Object.fromEntries(
    Object.entries(headers).filter((entry): entry is [string, string] => typeof entry[1] === "string"),
  );
}
