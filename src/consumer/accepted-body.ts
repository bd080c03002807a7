// A destination's schema describes a body before it is stored. Its JSON may not fit: a Date has become a text, and an undefined field is gone.
// So the JSON is checked at once too, and the effect is stored with the places where it does not fit. An issue there is no sign of a change.
import type { StandardSchemaV1 } from "@standard-schema/spec";
import { ignore, InboxError } from "../errors.ts";
import { property } from "../message/property.ts";
import { showValue } from "../util/show-value.ts";
import { decodeUtf8, withoutByteOrderMark } from "../message/utf8.ts";
import type { AskedEffect } from "../store/effects/effect.ts";
import { parseJson } from "../util/parse-json.ts";

export type Issues = readonly StandardSchemaV1.Issue[];

type Payload = AskedEffect["payload"];

/** The keys that lead to a part of a body. `*` stands for each item of a list. Empty for the whole body. */
type Place = readonly string[];

/** The most characters of places that are stored with an effect. */
const longestPlaces = 1_000;

/** A `Date` as JSON has it. */
export const isoTime: RegExp = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$/;

/** Returns what a destination's schema finds wrong with a body. Throws `invalid-effect` if the schema is asynchronous. */
export function issuesOf(schema: StandardSchemaV1, destination: string, json: unknown): Issues | undefined {
  const result = schema["~standard"].validate(json);
  if (!("then" in result)) return result.issues;
  result.then(ignore, ignore);
  throw new InboxError(
    "invalid-effect",
    `The schema of the destination ${showValue(destination)} must not be asynchronous.`,
  );
}

/** Reads a stored body. An effect that was requested with `payload`, or without a body, may have no JSON. */
export function jsonIn(payload: Payload): unknown {
  const text = payload === null || typeof payload === "string" ? payload : decodeUtf8(payload);
  return parseJson(withoutByteOrderMark(text ?? ""));
}

/** Checks the JSON of a body that the schema has accepted. Returns the text to store, such as `accepted [["due"]]`. Never throws. */
export function acceptanceOf(schema: StandardSchemaV1, { destination, payload }: AskedEffect): string {
  let places: readonly Place[];
  try {
    places = Array.from(issuesOf(schema, destination, jsonIn(payload)) ?? [], placeOf);
  } catch {
    // A rule has called a method of a Date, for example.
    places = [[]];
  }
  return `accepted ${placesText(places)}`;
}

/** The parts that cannot be checked as JSON, as `acceptanceOf` wrote them. Effects of earlier releases may have none. */
export function uncheckedPlaces(stored: string | undefined): readonly Place[] {
  const [, places] = /^accepted (\[.*\])$/s.exec(stored ?? "") ?? [];
  return places === undefined ? [] : (JSON.parse(places) as Place[]);
}

/** Returns the issues of a body that JSON cannot have caused. `find` asks today's schema. */
export function issuesSince(
  unchecked: readonly Place[],
  json: unknown,
  find: (body: unknown) => Issues | undefined,
): Issues {
  if (unchecked.some((place) => place.length === 0)) return [];
  const issues = Array.from(find(json) ?? []).filter((issue) => {
    const own = placeOf(issue);
    return !unchecked.some((place) => place.every((key, at) => key === own[at]));
  });
  if (issues.length === 0 || unchecked.length === 0) return issues;
  try {
    // A union that has been added since reports a Date's issue for all that is around it. So does a real change, but that fails with the Date too.
    return find(unchecked.reduce(withDateAt, json)) === undefined ? [] : issues;
  } catch {
    return issues;
  }
}

/** Returns a copy in which a time at this place is a `Date` again. */
function withDateAt(value: unknown, [key, ...rest]: Place): unknown {
  if (key === undefined) return typeof value === "string" && isoTime.test(value) ? new Date(value) : value;
  if (Array.isArray(value)) return value.map((item) => withDateAt(item, rest));
  const inner = property(value, key);
  return inner === undefined ? value : { ...(value as object), [key]: withDateAt(inner, rest) };
}

/** Returns the schema that the repair of an effect must fit. A repair is JSON too, so it cannot hold a Date either. */
export function forRepair(
  schema: StandardSchemaV1,
  destination: string,
  stored: string | undefined,
): StandardSchemaV1 {
  const unchecked = uncheckedPlaces(stored);
  if (unchecked.length === 0) return schema;
  function validate(value: unknown): StandardSchemaV1.Result<unknown> {
    const issues = issuesSince(unchecked, value, (json) => issuesOf(schema, destination, json));
    return issues.length === 0 ? { value } : { issues };
  }
  return { "~standard": { version: 1, vendor: schema["~standard"].vendor, validate } };
}

/** Returns the keys that lead to an issue. */
export const pathOf = ({ path }: StandardSchemaV1.Issue): readonly PropertyKey[] =>
  Array.from(path ?? [], (segment) => (typeof segment === "object" ? segment.key : segment));

const placeOf = (issue: StandardSchemaV1.Issue): Place =>
  pathOf(issue).map((key) => (typeof key === "number" ? "*" : String(key)));

/** Writes each place once. If they are too many, as in a record of Dates, the parts around them take their place. */
function placesText(places: readonly Place[]): string {
  for (let depth = places.reduce((most, { length }) => Math.max(most, length), 0); ; depth--) {
    const text = `[${[...new Set(places.map((place) => JSON.stringify(place.slice(0, depth))))].join(",")}]`;
    if (text.length <= longestPlaces) return text;
  }
}
