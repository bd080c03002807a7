const unprintable = /[\u0000-\u001f\u007f-\u009f\u061c\u200b-\u200f\u2028-\u202e\u2060-\u206f\ufeff]/g;

const escapeUnit = (unit: string): string => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`;

/** Escapes control characters, invisible characters and changes of writing direction, so that a text is safe to print. */
export const printable = (text: string): string =>
  (text.isWellFormed() ? text : JSON.stringify(text).slice(1, -1)).replace(unprintable, escapeUnit);

/**
 * Describes any value for error messages, logs and terminals: a string in quotes with its first `limit` characters, other
 * values by their kind. Safe with hostile values: it never throws and never runs their code.
 */
export function showValue(value: unknown, limit = 64): string {
  switch (typeof value) {
    case "string": {
      const cut = value.length > limit ? value.slice(0, limit) : value;
      const quoted = JSON.stringify(cut).replace(unprintable, escapeUnit);
      return value.length > limit ? `${quoted}... (${value.length} characters)` : quoted;
    }
    case "number":
    case "boolean":
    case "undefined":
      return String(value);
    case "bigint":
      return "a bigint";
    case "symbol":
      return "a symbol";
    case "function":
      return "a function";
    case "object":
      if (value === null) return "null";
      if (Array.isArray(value)) return `an array of ${value.length}`;
      return value instanceof Uint8Array ? `${value.byteLength} bytes` : "an object";
  }
}

/** The first of some texts, and how many more there are: `a, b and 3 more`. `count` may include texts that were not kept. */
export const showList = (texts: readonly string[], most = 5, count: number = texts.length): string =>
  texts.slice(0, most).join(", ") + (count > most ? ` and ${count - most} more` : "");

/** A size for people: `1.2 GB`. */
export function showBytes(bytes: number): string {
  const units = ["bytes", "kB", "MB", "GB", "TB", "PB"];
  let [value, unit] = [bytes, 0];
  while (value >= 1_000 && unit < units.length - 1) [value, unit] = [value / 1_000, unit + 1];
  return `${unit === 0 ? Math.round(value) : value.toFixed(1)} ${units[unit]}`;
}

/** A text as one word of a command: quoted, so that a shell changes nothing in it and runs nothing of it. */
export function shellWord(text: string): string {
  if (/^[\w.:@/+-]+$/.test(text)) return text;
  if (printable(text) === text && !text.includes("  ")) return `'${text.replaceAll("'", `'\\''`)}'`;
  // Terminals and pages would not show these characters as they are.
  const escaped = text.replace(/[^\w.:@/+-]/gu, (one) =>
    Buffer.from(one).toString("hex").replace(/../g, "\\x$&"),
  );
  return `$'${escaped}'`;
}
