/** The first words of a statement, after any comments. */
const sqlStart =
  /^(?:\s|--[^\n]*\n|\/\*[^*]*\*\/)*(?:insert\s+into|update\s[^]*\sset|delete\s+from|merge\s+into|with\s[^]*\sas|select|call|truncate)\b/i;

/** A change, beyond doubt. */
const change =
  /^(?:\s|--[^\n]*\n|\/\*[^*]*\*\/)*(?:(?:insert\s+into|delete\s+from|merge\s+into)\s|update\s[^=]*\sset\s[^=]*=|with\s[^(]*\sas\s[^(]*\()/i;

/** The query objects of pg and sql-template-tag, and what Slonik, Kysely, Knex and Drizzle compile. */
type Compiled = Partial<Record<"text" | "sql" | "values" | "parameters" | "bindings" | "params", unknown>>;

/**
 * Whether a handler's result looks like a statement, or like a list with one. The inbox runs only those of `sql` and
 * `statement`. If the handler has used its transaction, a text without values is taken for data that it has read, unless it
 * is a change and is not in a list of rows.
 */
export function isUnrunStatement(result: unknown, hasUsedTx: boolean): boolean {
  if (result === undefined) return false;
  for (const one of Array.isArray(result) ? (result as unknown[]).flat() : [result]) {
    const { text, sql, values, parameters, bindings, params } = (one ?? {}) as Compiled;
    const written = typeof one === "string" ? one : (text ?? sql);
    if (typeof written !== "string" || !sqlStart.test(written)) continue;
    if (!hasUsedTx || Array.isArray(values ?? parameters ?? bindings ?? params)) return true;
    if ((one === result || typeof one === "string") && change.test(written)) return true;
  }
  return false;
}
