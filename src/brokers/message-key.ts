import { isFault } from "../message/formats/format.ts";
import { headerValue } from "../message/formats/header-value.ts";
import { propertyText } from "../message/property.ts";
import { refuseOption } from "../util/options/refuse-option.ts";
import { anything, checkOptions, type Rule } from "../util/options/option-rules.ts";

/** Where a source finds the key of a message: in a named part of it, in a header, or through a function. */
export type KeyOption<Part extends string, Raw> =
  | Part
  | {
      /** The header that holds the key. */
      readonly header: string;
    }
  | ((message: Raw) => unknown);

/** The rule for a `KeyOption` with this part. */
export const aKeyOption =
  (part: string): Rule =>
  (key, field) => {
    if (key === part || typeof key === "function") return;
    if (typeof key === "object" && key !== null) checkOptions(`${field}.`, key, { header: anything });
    if (!propertyText(key, "header"))
      refuseOption(`${field} must be "${part}", { header: name }, or a function`, key);
  };

interface KeySource<Raw> {
  readonly message: Raw;
  /** The value of the part that the option may name. */
  readonly part: string;
  readonly headers: unknown;
}

/** Reads the key of a message. A key that cannot be read costs the message its place in the order, nothing else. */
export function readKey<Raw>(
  key: KeyOption<string, Raw> | undefined,
  { message, part, headers }: KeySource<Raw>,
  warn: (text: string, cause: unknown) => void,
): unknown {
  if (key === undefined) return undefined;
  if (typeof key === "string") return part;
  if (typeof key === "function") {
    try {
      return key(message);
    } catch (error) {
      warn("The key function threw, so this message has no key", error);
      return undefined;
    }
  }
  const value = headerValue(headers, key.header, "text or number");
  return isFault(value) ? undefined : value;
}
