const comments = String.raw`^(?:\s|--[^\n]*\n|/\*[^*]*\*/)*`;
const name = String.raw`[\w".]+`;
const table = String.raw`${name}(?:\s+(?:as\s+)?\w+)?`;

/** The first word of a statement. */
const sqlStart = new RegExp(
  String.raw`${comments}(?:insert|update|delete|merge|with|select|call|truncate)\b`,
  "i",
);

/** So much of a change that a sentence, such as "Delete from my tab", does not match. */
const change = new RegExp(
  `${comments}(?:${[
    String.raw`insert\s+into\s+${name}\s*(?:\([^)]*\)\s*)?(?:values\s*\(|select\s)`,
    String.raw`update\s+${table}\s+set\s+(?:${name}|\([^)]*\))\s*=`,
    String.raw`delete\s+from\s+${table}\s+where\s+${name}\s*(?:[=<>]|in\s*\()`,
    String.raw`with\s+${name}\s+as\s*\(\s*(?:select|insert|update|delete)\s`,
  ].join("|")})`,
  "i",
);

/** The query objects of pg and sql-template-tag, and what Slonik, Kysely, Knex and Drizzle compile. */
type Compiled = Partial<Record<"text" | "sql" | "values" | "parameters" | "bindings" | "params", unknown>>;

/** Whether a handler's result looks like a statement, or like a list with one. The inbox runs only those of `sql` and `statement`. */
export const isUnrunStatement = (result: unknown): boolean =>
  Array.isArray(result) ? (result as unknown[]).flat().some(isStatement) : isStatement(result);

function isStatement(one: unknown): boolean {
  if (typeof one === "string") return change.test(one);
  if (typeof one !== "object" || one === null) return false;
  const { text, sql, values, parameters, bindings, params } = one as Compiled;
  // A plan of Prisma 8 has no text yet.
  if ("ast" in one && (one as { meta?: { storageHash?: unknown } }).meta?.storageHash) return true;
  const written = text ?? sql;
  if (typeof written !== "string") return false;
  if (Array.isArray(values ?? parameters ?? bindings ?? params)) return sqlStart.test(written);
  // An object with other fields is a row, and its text is data.
  return Object.keys(one).length === 1 && change.test(written);
}
