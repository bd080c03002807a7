import { quoteSchema } from "./schema/schema-name.ts";

/** The texts of one schema take about 50 KB. */
const mostSchemas = 64;
const texts = new Map<string, Map<string, string>>();

/**
 * Puts the name of the schema into a statement, which names the inbox's tables as in the default schema: `inbox.message`. The
 * text is kept, so `sql` must be a constant.
 */
export function inSchema(sql: string, schema: string): string {
  const known = texts.get(schema)?.get(sql);
  if (known !== undefined) return known;
  const text = nameSchema(sql, quoteSchema(schema));
  const others = texts.get(schema) ?? new Map<string, string>();
  texts.set(schema, others.set(sql, text));
  if (texts.size > mostSchemas) texts.delete(texts.keys().next().value!);
  return text;
}

/** Does the same with a quoted name, and keeps nothing. */
export const nameSchema = (sql: string, schema: string): string =>
  sql.replace(/\binbox\./g, () => `${schema}.`);
