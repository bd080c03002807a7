import { invalidOption, type InboxError } from "../errors.ts";
import { isStorableText } from "./text-rules.ts";
import { showValue } from "../util/show-value.ts";

/** A set of JSON pointers as a tree of keys. `leftOut` marks the end of a pointer. */
export interface PointerTree {
  readonly children: Map<string, PointerTree>;
  leftOut: boolean;
}

/** Splits a JSON pointer (RFC 6901) into its keys. Throws `invalid-option`, naming `option`. */
export function parsePointer(pointer: unknown, option: string): string[] {
  const invalid = (rule: string): InboxError => invalidOption(`${option}: ${showValue(pointer)} ${rule}`);
  if (typeof pointer !== "string")
    throw invalid("is not a JSON pointer. It must be a string such as /sentAt.");
  if (pointer === "") throw invalid("means the whole document. It must begin with / and name a part of it.");
  if (!pointer.startsWith("/")) throw invalid("is not a JSON pointer. It must begin with /.");
  if (/~(?![01])/.test(pointer)) throw invalid("is not a JSON pointer. Only 0 or 1 may follow ~.");
  if (!isStorableText(pointer)) throw invalid("must not contain a NUL or a lone surrogate.");
  return pointer
    .slice(1)
    .split("/")
    .map((token) => token.replaceAll("~1", "/").replaceAll("~0", "~"));
}

/** Sorts pointers, and removes repeated ones and those below another one. */
export const minimalPointers = (pointers: readonly string[]): string[] =>
  [...new Set(pointers)]
    .filter((pointer) => !pointers.some((other) => pointer.startsWith(`${other}/`)))
    .sort();

/** Builds a tree from pointers. Throws `invalid-option`, naming `option`. */
export function pointerTree(pointers: readonly string[], option: string): PointerTree {
  const root: PointerTree = { children: new Map(), leftOut: false };
  pointers.forEach((pointer, index) => {
    let node = root;
    for (const token of parsePointer(pointer, `${option}[${index}]`))
      node = node.children.getOrInsert(token, { children: new Map(), leftOut: false });
    node.leftOut = true;
  });
  return root;
}
