import { hash } from "node:crypto";
import { canonicalJson } from "../canonical-json.ts";
import type { IdScope } from "../id-scope.ts";
import { readJson } from "../json-document.ts";
import { jsonParts } from "../json-parts.ts";
import { property, propertyText } from "../property.ts";
import type { PayloadNotes } from "../same-payload.ts";
import { decodeUtf8 } from "../utf8.ts";
import { bytesAsText, eventsFormat, notUtf8, type VendorEvent } from "./events-format.ts";
import type { SenderDefinition } from "./sender.ts";
import { after, anyMatches, hmac, isSameSecret } from "./signatures.ts";

// Meta writes some ids as numbers above 2^53, so the parts of a request are handled as texts.

/** Returns the members of a JSON object, or the items of a list, as they are written. */
function partsOf(text: string | undefined): ReadonlyMap<string, string> {
  const parts = jsonParts(text ?? "");
  return new Map(
    typeof parts === "string"
      ? []
      : [...parts].map(([name, { start, end }]) => [name, text!.slice(start, end)]),
  );
}

const objectOf = (members: Iterable<readonly [string, string]>): string =>
  `{${[...members].map(([name, value]) => `${JSON.stringify(name)}:${value}`).join(",")}}`;

interface Picked {
  readonly list: string;
  readonly item: string;
  /** The object's other members, without the lists. */
  readonly rest: ReadonlyMap<string, string>;
  /** Returns the object with one item in place of all its lists. */
  readonly around: (item: string, more?: readonly (readonly [string, string])[]) => string;
}

/** Returns each item of some lists in a JSON object. */
function itemsIn(text: string | undefined, lists: readonly string[]): readonly Picked[] {
  const members = partsOf(text);
  const rest = new Map([...members].filter(([name]) => !lists.includes(name)));
  return lists.flatMap((list) =>
    [...partsOf(members.get(list)).values()].map((item): Picked => ({
      list,
      item,
      rest,
      around: (one, more = []) => objectOf(new Map([...rest, ...more, [list, `[${one}]`]])),
    })),
  );
}

type Update = VendorEvent & {
  readonly payload: string;
  /** The payload in release 0.7.0, if it differs. A consumer that compares bytes has stored its fingerprint. */
  readonly formerPayload?: string | undefined;
};

/** Names an update that has no id by its content. */
const digestOf = (...parts: readonly (string | undefined)[]): string =>
  hash("sha256", parts.join("\n")).slice(0, 32);

const unread = (payload: string, text: string): Update => ({ payload, unread: { code: "malformed", text } });

const notAnObject = (payload: string): Update => unread(payload, "This update is not a JSON object.");

const isObject = (text: string): boolean => text.startsWith("{");

/** The members of a messaging update that do not name its type. Meta does not promise an order. */
const besideEvent = ["sender", "recipient", "timestamp", "prior_message", "hop_context"];

/** An update of Messenger or of Instagram's messaging. */
function ofMessaging({ item, rest }: Picked): Update {
  if (!isObject(item)) return notAnObject(item);
  const event = JSON.parse(item) as Record<string, unknown>;
  const field = (name: string): unknown => property(event["message"], name);
  // The deletion of a message has that message's id.
  const mid = field("is_deleted") ? undefined : field("mid");
  // If one of your accounts writes to another, the echo and the message have one id.
  const role = field("is_echo") ? "echo" : "message";
  return {
    id: mid ?? digestOf(rest.get("id"), item),
    scope: mid ? role : undefined,
    key: property(event[field("is_echo") ? "recipient" : "sender"], "id"),
    type: "message" in event ? "message" : Object.keys(event).find((name) => !besideEvent.includes(name)),
    payload: item,
  };
}

/** The fields whose changes are sent once for a comment, a mention or a story. */
const onceFields = ["comments", "live_comments", "mentions", "story_insights"];
/** The items of a page that are added once, and removed once. A like can come back, and so can an edit or a hidden comment. */
const onceItems = ["album", "comment", "event", "photo", "post", "share", "status", "video"];

/** Whether a change has an id of its own, so that the same content cannot be a second event. */
function happensOnce(field: unknown, value: unknown): boolean {
  const text = (name: string): string => propertyText(value, name) ?? "";
  const hasAny = (...names: string[]): boolean => names.some((name) => property(value, name) !== undefined);
  if (onceFields.includes(field as string)) return hasAny("id", "comment_id", "media_id");
  if (["add", "remove"].includes(text("verb")))
    return onceItems.includes(text("item")) && hasAny("comment_id", "post_id", `${text("item")}_id`);
  return hasAny("calls", "message_echoes") || property(property(value, "message"), "mid") !== undefined;
}

/** A change that is one update. `entry`: the members of its entry. */
function ofSingle(change: string, entry: ReadonlyMap<string, string>): Update {
  const { field, value } = JSON.parse(change) as Record<string, unknown>;
  // A lead has an id of its own. Other changes may have the same content twice, and differ only in their time.
  const time = property(value, "leadgen_id") === undefined ? entry.get("time") : undefined;
  const copyName =
    time !== undefined && happensOnce(field, value)
      ? digestOf(
          "copy",
          entry.get("id"),
          String(field),
          canonicalJson(partsOf(change).get("value") ?? "") ?? change,
        )
      : undefined;
  return { id: digestOf(entry.get("id"), time, change), type: field, payload: change, notes: { copyName } };
}

/** Returns each contact by its phone number and by its user id. Someone with a username may have no phone number here. */
function byUser(contacts: readonly string[]): ReadonlyMap<unknown, string> {
  const pairs = contacts.flatMap((one) => {
    const contact: unknown = JSON.parse(one);
    return ["wa_id", "user_id"].map((name) => [property(contact, name), one] as const);
  });
  return new Map(pairs.filter(([user]) => user).reverse());
}

type Fields = Readonly<Record<string, string | undefined>>;

/** Tells apart the updates of WhatsApp that have one id. `type`: the update's own. */
function scopeOf(type: string, fields: Fields): IdScope | undefined {
  if (type === "history") return type;
  if (type === "messages") {
    // A message that is not available yet comes as a placeholder, and may come again with its content.
    const isStandIn = fields["type"] === "unsupported" || fields["type"] === "unknown";
    return isStandIn ? "unsupported" : "message";
  }
  // The id has the phone number of a group's member, but a status may name the member in other ways.
  if (fields["recipient_participant_id"]) return undefined;
  const name =
    fields["recipient_participant_user_id"] ||
    fields["recipient_participant_parent_user_id"] ||
    fields["participant_recipient_id"];
  return name ? String(name) : undefined;
}

/** The fields in which a message or a status names a person. */
const personFields = [
  "from",
  "from_user_id",
  "recipient_id",
  "recipient_user_id",
  "recipient_participant_id",
  "recipient_participant_user_id",
  "participant_recipient_id",
];

/** A change of WhatsApp holds lists of messages and statuses. Any other change is one update. */
function ofChange({ item, rest }: Picked): readonly Update[] {
  if (!isObject(item)) return [notAnObject(item)];
  const change = partsOf(item);
  const listed = itemsIn(change.get("value"), ["messages", "statuses"]);
  if (listed.length === 0 || !listed[0]!.rest.has("messaging_product")) return [ofSingle(item, rest)];
  const contacts = [...partsOf(listed[0]!.rest.get("contacts")).values()];
  const contactOf = byUser(contacts);
  // The media of old chats come in the same list as new messages.
  const isHistory = change.get("field") === '"history"';
  const updates = listed.map((picked) => {
    const fields = (JSON.parse(picked.item) ?? {}) as Fields;
    return { ...picked, fields, isKnown: personFields.some((name) => contactOf.has(fields[name])) };
  });
  const isClaimed = updates.some(({ isKnown }) => isKnown);
  return updates.map(({ list, item: one, around, fields, isKnown }) => {
    const { id, status, recipient_participant_id } = fields;
    const key =
      fields["from"] || fields["recipient_id"] || fields["from_user_id"] || fields["recipient_user_id"];
    const own = contacts.length > 1 ? [["contacts", `[${contactOf.get(key) ?? ""}]`] as const] : [];
    const payloadWith = (more: typeof own): string =>
      objectOf(new Map([...change, ["value", around(one, more)]]));
    // A contact's number may have another prefix, as in Brazil and Mexico.
    const endsAlike = (user: unknown): boolean => String(user).slice(-8) === String(key).slice(-8);
    const mayBeOwn = (): boolean => list !== "statuses" || [...contactOf.keys()].some(endsAlike);
    const isOthers = contacts.length === 1 && !isKnown && (isClaimed || !mayBeOwn());
    const type = isHistory ? "history" : list;
    return {
      id: id && [id, status, recipient_participant_id].filter(Boolean).join(":"),
      scope: scopeOf(type, fields),
      key,
      type,
      payload: payloadWith(isOthers ? [["contacts", "[]"]] : own),
      formerPayload: isOthers ? payloadWith([]) : undefined,
    };
  });
}

/** An entry without a list of updates. */
function ofEntry({ item, around }: Picked): Update {
  const members = partsOf(item);
  const [id, payload] = [digestOf(item), around(item)];
  if (members.has("field")) {
    // Instagram may put a change directly into the entry. The handler finds it in `changes` too.
    const isOfChange = ([name]: readonly [string, string]): boolean => name === "field" || name === "value";
    const change = objectOf([...members].filter(isOfChange));
    const { type, notes } = ofSingle(change, members);
    const listed = ["changes", `[${change}]`] as const;
    const onlyListed = around(objectOf(new Map([...[...members].filter((one) => !isOfChange(one)), listed])));
    const compared: PayloadNotes = {
      comparedPayload: () => Buffer.from(payload),
      otherPayloads: () => [payload, onlyListed],
    };
    return {
      id,
      type,
      payload: around(objectOf(new Map([...members, listed]))),
      notes: { ...notes, ...compared },
    };
  }
  // Such an entry only names the fields that have changed, or it is empty.
  const isEmpty = [...members].every(
    ([name, value]) => ["id", "uid", "time"].includes(name) || /^\[\s*]$/.test(value),
  );
  if (members.has("changed_fields") || (isEmpty && members.size > 0)) return { id, type: "entry", payload };
  return unread(
    payload,
    "The sender meta does not read this entry. It has no changes, messaging, standby, field or changed_fields.",
  );
}

/** Splits a request into its updates. The payload of each is a request that holds only that update. */
function updatesOf(text: string | null): Update[] {
  const document = readJson(text);
  const entries = typeof document === "string" ? [] : itemsIn(document.raw([]), ["entry"]);
  if (entries.length === 0) throw new Error("The body is not JSON with a list named entry.");
  return entries.flatMap((entry) => {
    const picked = itemsIn(entry.item, ["changes", "messaging", "standby"]);
    if (picked.length === 0) return [ofEntry(entry)];
    return picked.flatMap((one) =>
      (one.list === "changes" ? ofChange(one) : [ofMessaging(one)]).map(({ formerPayload, ...update }) => {
        const payload = entry.around(one.around(update.payload));
        if (formerPayload === undefined) return { ...update, payload };
        const former = entry.around(one.around(formerPayload));
        const notes = { comparedPayload: () => Buffer.from(former), otherPayloads: () => [former] };
        return { ...update, payload, notes };
      }),
    );
  });
}

function eventsOf(body: Uint8Array | string | null): VendorEvent[] {
  if (body === null || typeof body === "string") return updatesOf(body);
  const text = decodeUtf8(body);
  if (text !== undefined) return updatesOf(text);
  return updatesOf(bytesAsText(body)).flatMap(({ payload, notes }) => {
    const bytes = Buffer.from(notes?.comparedPayload?.().toString() ?? payload, "latin1");
    const own = decodeUtf8(bytes);
    return own === undefined ? [notUtf8(bytes)] : updatesOf(own);
  });
}

/** Meta's webhooks, for WhatsApp, Messenger, Instagram and Pages: `X-Hub-Signature-256: sha256=HEX`, HMAC-SHA256 over the body. */
export const meta: SenderDefinition<"verifyToken"> = {
  name: "meta",
  needs: ["verifyToken"],
  format: ({ producer = "meta" }) => ({
    ...eventsFormat("meta", producer, ({ body }) => eventsOf(body)),
    // These can differ if an update comes again in another request.
    fingerprint: {
      by: "json",
      except: [
        "/entry/0/time",
        "/entry/0/changes/0/value/contacts",
        "/entry/0/changes/0/value/statuses/0/timestamp",
      ],
    },
  }),
  verify: ({ headers, body }, { secret }) =>
    anyMatches(after("sha256=", [headers.get("x-hub-signature-256") ?? ""]), "hex", hmac(secret, "", body)),
  handshake({ request }, { verifyToken }) {
    if (request.method !== "GET") return undefined;
    const query = new URL(request.url).searchParams;
    if (query.get("hub.mode") !== "subscribe") return undefined;
    return {
      text: query.get("hub.challenge") ?? "",
      verified: isSameSecret(query.get("hub.verify_token"), verifyToken),
    };
  },
  sign: ({ body }, { secret }) => ({
    headers: { "x-hub-signature-256": `sha256=${hmac(secret, "", body).toString("hex")}` },
  }),
  signatureHeaders: ["x-hub-signature-256"],
  deliveredStatus: 200,
  repeats: true,
  timeoutMs: 5_000,
  maxBodyBytes: 3 * 1_048_576,
};
