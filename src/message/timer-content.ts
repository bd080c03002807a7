// Nobody can tell whether a value is personal data. But no erasure removes ids, so a timer that only repeats them reveals nothing more.
import { ignore, unlessThrown } from "../errors.ts";
import { literalPattern, textSearch } from "./text-search.ts";
import { timerHeader } from "./timer-header.ts";
import { traceHeaders } from "./trace-headers.ts";
import { decodeUtf8 } from "./utf8.ts";

/** What a waiting timer holds. */
export interface TimerContent {
  readonly id: string;
  readonly tenant: string;
  /** The id of the message that the timer's id follows from, if the handler gave it none. */
  readonly messageId: string | undefined;
  readonly key: string | undefined;
  readonly type: string | undefined;
  readonly headers: Readonly<Record<string, string>>;
  readonly payload: Uint8Array | null;
}

/** The text and the key that an erasure searches for. An erasure by id or by tenant has neither. */
export interface Sought {
  readonly text?: string | undefined;
  readonly key?: string | undefined;
}

/** Whether a header describes the request, and never a person. A trace's baggage can hold anything. */
const isTechnical = (name: string): boolean =>
  name === "content-type" ||
  name === timerHeader ||
  (!/baggage|uberctx/i.test(name) && traceHeaders.some((names) => names.test(name)));

const fieldName = /^[a-z_$][a-z_$-]*\d?$/i;

/**
 * Returns a function that says whether a timer may outlast an erasure. It may if it lacks the sought text and key, and if its key, its headers
 * and each value of its body only repeat ids. So `release/pi_1` may hold `{ payment: "pi_1" }`, but not `{ cents: 500 }`.
 */
export function mayOutlast({ text, key }: Sought): (timer: TimerContent) => boolean {
  // A key may be too long for a search.
  const searches = [text, key].flatMap((one) => (one ? [unlessThrown(() => textSearch(one, ignore))] : []));
  return (timer) => {
    const { id, tenant, messageId, key: own = "", type = "", headers, payload } = timer;
    const parts = [{ payload, headers }, ...[id, own, type].map((label) => ({ payload: label }))];
    if (!searches.every((search) => parts.every((part) => search?.(part) === "absent"))) return false;
    // A search for a text never promises to remove another key: messages with that key and without the text stay too.
    const ids = [id, tenant, messageId ?? "", text === undefined ? "" : own];
    const isId = (value: string): boolean => value === "" || ids.some((one) => isPartOf(one, value));
    return (
      isId(own) &&
      Object.entries(headers).every(([name, value]) => isTechnical(name) || isId(value)) &&
      (payload === null || hasOnly(isId, decodeUtf8(payload)))
    );
  };
}

/** `17` is a part of `order/17`, but not of `order/170`. */
const isPartOf = (id: string, value: string): boolean =>
  id.includes(value) && new RegExp(`(?<![\\p{L}\\d])${literalPattern(value)}(?![\\p{L}\\d])`, "u").test(id);

/** Whether a body is an id, or JSON whose values are all ids or null. */
function hasOnly(isId: (value: string) => boolean, body: string | undefined): boolean {
  if (body === undefined) return false;
  if (isId(body)) return true;
  const json = unlessThrown((): unknown => JSON.parse(body));
  // Parsing drops the first of two fields with one name, and rounds long numbers.
  if (JSON.stringify(json) !== body) return false;
  const isBare = (value: unknown): boolean => {
    if (value === null) return true;
    if (Array.isArray(value)) return value.every(isBare);
    if (typeof value !== "object") return isId(typeof value === "string" ? value : JSON.stringify(value));
    return Object.entries(value).every(([name, one]) => (fieldName.test(name) || isId(name)) && isBare(one));
  };
  return isBare(json);
}
