// Ids, keys, types and producers are stored as they arrived, but a route with `decodeJsonValues` shows them decoded. So a search for
// order-1 also finds "order-1". To another consumer these are two keys, and only its module tells which kind a consumer is.
import { decodeJsonValue } from "../message/formats/json-value.ts";
import type { StoreFacts } from "./connection.ts";
import { comparable } from "./safe-text.ts";

/**
 * Whose messages also match by their decoded values. Effects never do.
 * - `declared`: those of a consumer whose module says that it decodes. Use it for changes that cannot be undone.
 * - `possible`: also those of consumers whose module the store does not know.
 * - `all`: those of every consumer.
 */
export type Decoding = "declared" | "possible" | "all";

/** Whether the messages of a consumer also match by their decoded values. */
export function decodes({ routes = [] }: StoreFacts, consumer: string, decoding: Decoding): boolean {
  if (routes[0]?.consumer !== consumer) return decoding !== "declared";
  return decoding === "all" || routes.some((route) => route.decodes === true);
}

/** The parameter of `hasValue`. */
export function soughtValue(
  store: StoreFacts,
  value: string | undefined,
  decoding: Decoding,
): string | undefined {
  if (value === undefined) return undefined;
  const own = store.routes?.[0]?.consumer ?? "";
  return JSON.stringify({
    value: comparable(value),
    own,
    inOwn: decodes(store, own, decoding),
    inOthers: decoding !== "declared",
  });
}

const sqlPattern = (source: string): string => `e'${source.replaceAll("\\", "\\\\")}'`;

const payloadLast = sqlPattern(
  String.raw`^\{\s*"schema"\s*:\s*(?:null|\{.*\})\s*,\s*"payload"\s*:\s*(.*\S)\s*\}$`,
);
const payloadFirst = sqlPattern(
  String.raw`^\{\s*"payload"\s*:\s*(.*\S)\s*,\s*"schema"\s*:\s*(?:null|\{.*\})\s*\}$`,
);

/** PostgreSQL fails on any other string, such as one with NUL or half a surrogate pair. */
const jsonString = sqlPattern(
  String.raw`^"(?:[^"\\\x01-\x1f]|\\["\\/bfnrt]|\\u(?!0000|[dD][89a-fA-F])[\da-fA-F]{4}|\\u[dD][89abAB][\da-fA-F]{2}\\u[dD][c-fC-F][\da-fA-F]{2})*"$`,
);

/** Whether it begins with a quote or a brace. The planner expects this of few rows, but a `case` of every second row. */
const mayBeEncoded = (column: string): string => `ascii(${column}) in (34, 123)`;

/** The condition that `decodeJsonValue` turns an encoded column into a value. The first test spares most rows the slow patterns. */
export function decodesTo(column: string, value: string): string {
  const inner = `coalesce(substring(${column} from ${payloadLast}), substring(${column} from ${payloadFirst}), ${column})`;
  return `case when ${mayBeEncoded(column)} and (strpos(${column}, ${value}) > 0 or strpos(${column}, chr(92)) > 0)
               then ${value} = case when ${inner} ~ ${jsonString} then ${inner}::json #>> '{}' else ${inner} end else false end`;
}

/** The value in a `soughtValue`, as it was given. */
export const givenValue = (parameter: string): string => `(${parameter}::text::json ->> 'value')`;

/** The condition that a column has the `soughtValue` in a parameter, or that the parameter is null. `queue`: the column with the row's queue. */
export function hasValue(column: string, parameter: string, queue: string): string {
  const part = (name: string): string => `${parameter}::text::json ->> '${name}'`;
  return `(${parameter}::text is null or ${column} = ${givenValue(parameter)}
        or ${mayBeEncoded(column)} and
           case when not ${decodesTo(column, givenValue(parameter))} or starts_with(${queue}, '>') then false
                when ${queue} = ${part("own")} then ${part("inOwn")} = 'true' else ${part("inOthers")} = 'true' end)`;
}

/** The parameter of `hasProducer`. Without a value, it stands for the store's `onlyProducers`. */
export const soughtProducer = (
  store: StoreFacts,
  value: string | undefined,
  decoding: Decoding,
): string | undefined =>
  soughtValue(store, value, decoding) ??
  (store.onlyProducers && JSON.stringify({ families: store.onlyProducers }));

/** As `hasValue`, for a `soughtProducer`. The pattern is that of `familyOf`. */
export const hasProducer = (column: string, parameter: string, queue: string): string =>
  `(${hasValue(column, parameter, queue)}
    or jsonb_exists(${parameter}::text::jsonb -> 'families', regexp_replace(${column}, '(?<=.)(@[1-9][0-9]{0,9})?(#[^#]+)?$', '')))`;

type Named = { readonly [Name in "consumer" | "destination" | "messageId" | "key"]?: string | undefined };

/** Whether a text is the id or the key of a row, as it is stored or as a handler may see it. */
export function hasIdOrKey(
  store: StoreFacts,
  { consumer, destination, messageId, key }: Named,
  text: string,
): boolean {
  if (messageId === text || key === text) return true;
  if (consumer === undefined || destination !== undefined || !decodes(store, consumer, "possible"))
    return false;
  return [messageId, key].some((stored) => stored !== undefined && decodeJsonValue(stored) === text);
}

/** Says how to change messages that match only by their decoded values. */
export const encodedAdvice =
  "Give the value as it is stored. If a route has decodeJsonValues, you can use --module or consumer.store() instead";
