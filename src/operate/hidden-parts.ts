import { InboxError } from "../errors.ts";
import { readJson } from "../message/json-document.ts";
import { jsonParts, unquote } from "../message/json-parts.ts";
import type { PointerTree } from "../message/json-pointer.ts";
import { jsonSyntaxError } from "../message/json-syntax.ts";
import { maxJsonMembers } from "../util/json-limits.ts";
import { showValue } from "../util/show-value.ts";

/** A value in a JSON text, as it is written. */
interface Part {
  readonly pointer: string;
  readonly text: string;
  /** What the pointers say about it. Inside a hidden part, everything is hidden. */
  readonly trees: readonly PointerTree[];
}

const isHidden = ({ trees }: Part): boolean => trees.some(({ leftOut }) => leftOut);

/** Replaces the members or items of an object or a list. Returns `undefined` for other values, and if a key occurs twice. */
function mapParts({ pointer, text, trees }: Part, change: (part: Part) => string): string | undefined {
  const parts = jsonParts(text);
  if (typeof parts === "string") return undefined;
  const changed: string[] = [];
  let at = 0;
  for (const [token, { start, end }] of parts) {
    const inner = trees
      .flatMap((tree) => (tree.leftOut ? tree : [tree.children.get(token), tree.children.get("*")]))
      .filter((tree) => tree !== undefined);
    const below = `${pointer}/${token.replaceAll("~", "~0").replaceAll("/", "~1")}`;
    changed.push(
      text.slice(at, start),
      change({ pointer: below, text: text.slice(start, end), trees: inner }),
    );
    at = end;
  }
  return changed.join("") + text.slice(at);
}

/** A JSON document with the string `mark` in place of each hidden part. `undefined` if these parts cannot be found for certain. */
export function hide(text: string, root: PointerTree, mark: (part: Part) => string): string | undefined {
  let isCertain = typeof readJson(text) !== "string";
  function shown(part: Part): string {
    if (isHidden(part)) return JSON.stringify(mark(part));
    if (part.trees.length === 0 || !/^\s*[{[]/.test(part.text)) return part.text;
    const inner = mapParts(part, shown);
    isCertain &&= inner !== undefined;
    return inner ?? "";
  }
  const result = isCertain ? shown({ pointer: "", text, trees: [root] }) : undefined;
  return isCertain ? result : undefined;
}

/** Replaces each value that has no parts. `change` gets a string without its quotes. */
function mapValues(part: Part, change: (value: string, part: Part) => string): string {
  const inner = mapParts(part, (one) => mapValues(one, change));
  return inner ?? change((part.text.startsWith('"') ? unquote(part.text) : undefined) ?? part.text, part);
}

/** What an operator sees in place of a hidden value, such as `***:/lines/0/iban`. `version` tells the payloads of one message apart. */
export const placeholder = (version: string, { pointer }: Part): string => `***${version}:${pointer}`;

/** A sentence for each placeholder of an edited payload that stands in another hidden place than it names. */
export function movedValues(root: PointerTree, edited: string): readonly string[] {
  const moves: string[] = [];
  hide(edited, root, ({ pointer, text }) => {
    const from = /^\*\*\*\d*:(\/.*)$/s.exec(unquote(text) ?? "")?.[1] ?? pointer;
    if (from !== pointer)
      moves.push(`${showValue(pointer, 200)} gets the hidden value of ${showValue(from, 200)}.`);
    return "";
  });
  return moves;
}

const anyPlaceholder = /\*\*\*\d*:\//;

/** The name of a member. It stays the same if its object is renamed or moved. */
const nameOf = ({ pointer }: Part): string => pointer.replace(/(\/\d+)+$/, "").replace(/^.*\//s, "");

/** Replaces the placeholders in an edited copy of a payload with their values. Throws `decision-needs` if a value would be lost or shown. */
export function putBack(root: PointerTree, edited: string, original: string, version: string): string {
  const values = new Map<string, string>();
  hide(original, root, (part) => (values.set(placeholder(version, part), part.text), ""));
  if (values.size === 0 && !edited.includes("***")) return edited;
  let hiddenNow = 0;
  if (hide(edited, root, () => String(hiddenNow++)) === undefined) {
    const hasMarks = anyPlaceholder.test(edited) && !anyPlaceholder.test(original);
    if (!hasMarks && !(values.size > 0 && edited.includes("***"))) return edited;
    const fault = jsonSyntaxError(edited) ?? "it has a key twice, or is not an object or a list";
    throw refusal(`The payload is not valid JSON, so hidden parts cannot keep their values: ${fault}.`);
  }
  const before = new Map<string, string>();
  const [shown, hidden, namesWithStars] = [new Set<string>(), new Set<string>(), new Set<string>()];
  mapValues({ pointer: "", text: original, trees: [root] }, (value, part) => {
    if (before.set(part.pointer, value).size > maxJsonMembers)
      throw refusal(
        `The payload has over ${maxJsonMembers} values, so its placeholders need a larger heap (--max-old-space-size).`,
      );
    (isHidden(part) ? hidden : shown).add(value);
    if (value === "***" && !isHidden(part)) namesWithStars.add(nameOf(part));
    return "";
  });
  return mapValues({ pointer: "", text: edited, trees: [root] }, (value, part) => {
    if (isHidden(part) && values.has(value)) return values.get(value)!;
    // A user's text may look like a placeholder.
    if (before.get(part.pointer) === value) return part.text;
    const at = showValue(part.pointer, 200);
    const isNew = isHidden(part) || !shown.has(value);
    // A short value, such as a country, may stand in several fields by chance.
    if (isNew && !isHidden(part) && (values.has(value) || (value.length >= 8 && hidden.has(value))))
      throw refusal(`A hidden value would be shown at ${at}. Move it back, or add that place to redact.`);
    const isStars = isHidden(part)
      ? /^\s*\*\*\*(?!\*)/.test(value)
      : value === "***" && hiddenNow < values.size && !namesWithStars.has(nameOf(part));
    if (isStars || (isNew && anyPlaceholder.test(value)))
      throw refusal(
        `The stars at ${at} name no hidden value of this entry. Keep the placeholders that the entry shows, or write the value itself.`,
      );
    return part.text;
  });
}

const refusal = (why: string): InboxError => new InboxError("decision-needs", why);
