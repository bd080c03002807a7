import { findByWireId } from "../store/explain/by-wire-id.ts";
import { hasCode, invalidOption } from "../errors.ts";
import { showList, showValue } from "../util/show-value.ts";
import { aText, checkOptions, type OptionRules } from "../util/options/option-rules.ts";
import { effectHistorySources, historySourcesOf, type HistoryFilter } from "../store/history/find-history.ts";
import type { HistoryEntry, HistoryRow, Unreadable } from "../store/history/history-row.ts";
import { searchHistory, type HistoryPage, type SearchOptions } from "../store/history/search-history.ts";
import type { Body } from "../store/sealer.ts";
import type { Store } from "../store/store.ts";
import { aSearchTime, messageFields, pageFields, queueFields, timeFields } from "./admin-fields.ts";
import type { Redaction } from "./redact.ts";
import { showBody, type ShownBody } from "./show-entry.ts";
import { comparable } from "./shown-body.ts";
import { emptyRangeText } from "./typed-input.ts";
import type { EffectHistoryOutcome } from "../store/history/destination-history.ts";
import { queueOf } from "../store/queue/queue-name.ts";
import { keepsHistory } from "../store/queue/route-names.ts";
import type { HistoryOutcome } from "../store/history/keep.ts";
import type { TraceName } from "../store/explain/find-traces.ts";
import type { Owned } from "../message/hidden.ts";

/** Which messages of the history to list. Everything that is given must match. */
export interface HistoryListOptions<Outcome = HistoryOutcome> extends HistoryFilter<Outcome> {
  /** A part of the payload or of a header's value, in upper or lower case, or a whole id or key. Redacted parts are not searched. */
  readonly text?: string | undefined;
  /** Continue at the `next` of an earlier page. */
  readonly after?: string | undefined;
  /** The most rows to return. Default 100, at most 1,000. */
  readonly limit?: number | undefined;
  /** How long to look, in milliseconds. Default 5,000. With `Infinity`, the list ends only when it is full or has read everything. */
  readonly withinMs?: number | undefined;
}

/** Which effects of a destination's history to list. */
export interface EffectHistoryListOptions<
  Outcome = EffectHistoryOutcome,
> extends HistoryListOptions<Outcome> {
  /** The destination's name. */
  readonly destination: string;
}

/** The outcome of a message or an effect. */
export type AnyOutcome = HistoryOutcome | EffectHistoryOutcome;

/** The outcomes in the history of a destination, or without one, in those of routes. */
export const outcomesOf = (destination: string | undefined): readonly AnyOutcome[] =>
  destination === undefined ? ["applied", "ignored"] : ["sent", "cancelled", "discarded", "expired"];

/** Such as `sent`, or `cancelled by ann, but may have arrived`. */
export const outcomeText = ({ outcome, endedBy, mayHaveArrived }: HistoryRow<AnyOutcome>): string =>
  `${outcome}${endedBy === undefined ? "" : ` by ${endedBy}`}${mayHaveArrived && outcome !== "sent" ? ", but may have arrived" : ""}`;

/** A message or an effect in the history, with sensitive parts redacted. */
export interface ShownHistory<Outcome = HistoryOutcome> extends HistoryRow<Outcome> {
  /** What the handler got, or what the effect held. `undefined`: see `unreadable`. */
  readonly body: ShownBody | undefined;
  /** Why the body is missing. `key-missing`: this process lacks the payload key. `damaged`: it does not decrypt. `gone`: it was erased. */
  readonly unreadable: Unreadable | undefined;
}

const rules: OptionRules<HistoryListOptions<string>> = {
  ...pageFields,
  ...queueFields,
  ...messageFields,
  ...timeFields,
  route: aText,
  outcome: aText,
  text: aText,
  withinMs: aSearchTime,
};

/** What people may see of a body. If a search looked at more, its answers would tell what is hidden. */
export const visibleUnder =
  (reader: Redaction): NonNullable<SearchOptions["visible"]> =>
  ({ payload, headers }, item) => {
    const redaction = reader.forSearch(item);
    const { namesParts } = redaction;
    const shown = namesParts ? comparable(redaction, payload) : payload;
    return {
      payload: shown ?? null,
      headers: redaction.headers(headers),
      hidden: shown === undefined,
      namesParts,
    };
  };

/** A page of the history, newest first. */
export async function listHistory<Outcome extends string = AnyOutcome>(
  store: Store,
  redaction: Redaction,
  options: HistoryListOptions<string>,
): Promise<HistoryPage<Outcome>> {
  checkOptions("filter.", options, rules);
  const { after, limit = 100, withinMs = 5_000, ...given } = options;
  const filter = await withWireId(store, given);
  const { destination, route, outcome } = filter;
  if (destination !== undefined && route !== undefined)
    throw invalidOption("Give a route or a destination, not both.");
  const outcomes: readonly string[] = outcomesOf(destination);
  if (outcome !== undefined && !outcomes.includes(outcome))
    throw invalidOption(
      `${destination === undefined ? "Without" : "With"} a destination, outcome must be ${outcomes.join(" or ")}; got ${showValue(outcome)}.`,
    );
  return searchHistory<Outcome>(
    store,
    { ...filter, outcome: outcome as Outcome | undefined },
    { after, limit: Math.min(limit, 1_000), withinMs, visible: visibleUnder(redaction) },
  );
}

/** An id under which an effect was sent names that effect, also as `text` and without its destination. */
async function withWireId(
  store: Store,
  filter: HistoryListOptions<string>,
): Promise<HistoryListOptions<string>> {
  const { messageId, text, destination, route } = filter;
  const id = messageId ?? text;
  const sentAs = route === undefined && (await findByWireId(store, { id, destination }, "history"));
  if (!sentAs) return filter;
  return {
    ...filter,
    destination: sentAs.destination,
    messageId: id,
    text: messageId === undefined ? undefined : text,
  };
}

/** The whole name of a row. In a name, an effect has no consumer. */
export function nameOfRow({
  consumer,
  destination,
  tenant,
  producer,
  messageId: id,
}: HistoryRow<string>): TraceName {
  return { ...(destination === undefined ? { consumer } : { destination }), tenant, producer, id };
}

/** A row with its body, decrypted and redacted. */
export async function showHistory<Outcome>(
  redaction: Redaction,
  entry: HistoryEntry<Outcome>,
): Promise<ShownHistory<Outcome>> {
  return { ...entry.row, ...showOpened(redaction, entry.row, await entry.open()) };
}

/** A redacted body, or the reason why there is none. */
export type ShownOpened = Pick<ShownHistory, "body" | "unreadable">;

/** Redacts the body of `item`, if it could be decrypted. */
export function showOpened(redaction: Redaction, item: Owned, body: Body | Unreadable): ShownOpened {
  if (typeof body === "string") return { body: undefined, unreadable: body };
  return { body: showBody(redaction.of(item), item, body), unreadable: undefined };
}

/** Resolves with `undefined` if the role has no right on the history. A role that was made for an earlier release may lack it. */
export const ifAllowed = <T>(reading: Promise<T>): Promise<T | undefined> =>
  reading.catch((error: unknown) => {
    if (hasCode(error, "42501")) return undefined;
    throw error;
  });

export const historyDenied =
  "The history was not read, because this role has no right on the table inbox_history.";

/** Why a payload is not shown. */
export const unreadableTexts: Readonly<Record<Unreadable, string>> = {
  "key-missing": "It is encrypted with a key that this process lacks. Give it payloadKeys.",
  damaged: "It cannot be decrypted with its key.",
  gone: "It was erased.",
};

/** Two sentences for an empty list: why it is empty, as far as that is known, and what to do. */
export async function whyNoHistory(
  store: Store,
  filter: HistoryFilter<string>,
): Promise<readonly [string, string]> {
  const { destination } = filter;
  const [keeps, enters] =
    destination === undefined
      ? ["A route keeps its messages", "A message enters the history when a route that keeps one handles it."]
      : ["A destination keeps the effects that end", "An effect enters the history when it ends."];
  const queue = queueOf(destination === undefined ? filter : { destination });
  const how = (await keepsHistory(store, queue, filter.route))
    ? enters
    : `${keeps} once you give it the option history, such as history: "30d".`;
  const range = emptyRangeText(filter);
  if (range !== undefined) return [range, "Give an earlier start or a later end."];
  if ((await historySourcesOf(store, filter)).length > 0)
    return (await unknownType(store, filter)) ?? ["Nothing in the history matches.", how];
  if (destination !== undefined)
    return [`The destination ${showValue(destination)} has kept no effects.`, how];
  const name = filter.route ?? filter.consumer;
  if (name === undefined)
    return (await effectHistorySources(store)).length > 0
      ? ["No route has kept a message.", "To see effects, choose a destination."]
      : ["The history is empty.", how];
  const kind = filter.route === undefined ? "consumer" : "route";
  return [`The ${kind} ${showValue(name)} has kept no messages.`, how];
}

/** Two sentences for a type that the history does not have. */
export async function unknownType(
  store: Store,
  { consumer, route, destination, type }: HistoryFilter<string>,
): Promise<readonly [string, string] | undefined> {
  if (type === undefined) return undefined;
  const { rows, next } = await searchHistory(
    store,
    { consumer, route, destination, type },
    { limit: 1, withinMs: 1_000 },
  );
  if (rows.length > 0 || next !== undefined) return undefined;
  const newest = await searchHistory(
    store,
    { consumer, route, destination },
    { limit: 1_000, withinMs: 1_000 },
  );
  const types = [...new Set(newest.rows.flatMap((row) => row.type ?? []))]
    .sort()
    .map((one) => showValue(one));
  const name = destination ?? route ?? consumer;
  const noun = destination === undefined ? "message" : "effect";
  const whose = name === undefined ? "" : ` of ${showValue(name)}`;
  return [
    `The history${whose} has no ${noun} of the type ${showValue(type)}.`,
    types.length === 0
      ? `Its newest ${noun}s have no type.`
      : `Its newest ${noun}s have these types: ${showList(types)}.`,
  ];
}

const reasons = {
  keyMissing: "encrypted with a key that this process lacks. Give it payloadKeys",
  damaged: "encrypted, and do not decrypt with their key",
  redacted:
    "hidden as a whole, because the parts to redact cannot be found in them, or another consumer owns them",
  notText: "not UTF-8, or have a binary or compressed part, so they may hold the text in another form",
} as const;

/** Sentences on what a list has not looked at. */
export function historyGaps({ stoppedAt, searched, unsearched }: HistoryPage<string>): readonly string[] {
  const number = (count: number): string => count.toLocaleString("en-US");
  const counted = searched === 0 ? "" : ` ${number(searched)} messages`;
  const stop = `The time ran out after searching${counted} back to ${stoppedAt?.toISOString()}. Older ones were not searched.`;
  const left = Object.entries(reasons).flatMap(([reason, text]) => {
    const count = unsearched[reason as keyof typeof reasons];
    return count === 0 ? [] : `Payloads that could not be searched: ${number(count)}. They are ${text}.`;
  });
  return stoppedAt === undefined ? left : [stop, ...left];
}
