import { invalidOption } from "../../errors.ts";
import { showValue } from "../../util/show-value.ts";

/** Quotes a schema name for SQL. Only plain names are allowed, because the name also stands inside texts and function bodies. */
export function quoteSchema(name: string): string {
  if (typeof name === "string" && /^[a-z_][a-z0-9_]{0,62}$/i.test(name)) return `"${name}"`;
  throw invalidOption(
    `schema must be a plain name: 1 to 63 letters (a to z), digits and underscores, not beginning with a digit; got ${showValue(name)}.`,
  );
}

/** The flag that a command needs for this schema, if any. */
export const schemaFlag = (name: string): string => (name === "inbox" ? "" : ` --schema ${name}`);
