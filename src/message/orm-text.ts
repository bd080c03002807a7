/** What is left of Drizzle's error. Its cause says why. */
export const failedQuery = "Failed query";

interface OrmError extends Error {
  readonly severity?: unknown;
  readonly code?: unknown;
  readonly detail?: unknown;
  readonly hint?: unknown;
}

/** By the name of an error: where its values begin. */
const valuesFrom: Readonly<Record<string, RegExp>> = {
  // TypeORM
  EntityNotFoundError: / matching: /,
  // MikroORM
  NotFoundError: /(?<=^\w{1,200} not found) \(/,
  ValidationError: /\nentity: |(?<=^Trying to set \S{1,200} of type '\w{1,50}') to /,
  // Sequelize
  Error: /(?<=^Invalid value) [{[] /,
};

/** An application's own errors can have the same names. These are members of TypeORM's and MikroORM's, and a frame of Sequelize. */
const isOfOrm = (error: Error): boolean =>
  "criteria" in error ||
  "getEntity" in error ||
  /\n +at (?:Object\.)?escape\d* |sql-string/.test(error.stack ?? "");

/** Returns an error's message without the statement, the values and the source code that an ORM has put into it. */
export function withoutOrmValues(error: OrmError): string {
  const { name, message } = error;
  if (name.startsWith("PrismaClient")) return prismaReason(message);
  const isOfServer = typeof error.severity === "string" && /^[0-9A-Z]{5}$/.test(String(error.code));
  if (isOfServer || "sqlState" in error) return withoutStatement(error);
  const at = Object.hasOwn(valuesFrom, name) ? message.search(valuesFrom[name]!) : -1;
  return at >= 0 && isOfOrm(error) ? message.slice(0, at) : message;
}

/** Drizzle's and Prisma's texts can also be recognised where a handler has copied them into an error of its own. */
export function withoutCopiedValues(text: string): string {
  const query = text.indexOf(`${failedQuery}: `);
  if (query >= 0 && text.includes("\nparams: ", query)) return text.slice(0, query) + failedQuery;
  const call = text.search(/\nInvalid `[^\n]{1,500}` invocation/);
  return call < 0 ? text : text.slice(0, call) + prismaReason(text.slice(call));
}

/** Prisma prints the call with its arguments, or numbered lines of source code, before the reason. */
const prismaReason = (message: string): string =>
  (message.trim().split("\n\n").at(-1) ?? "")
    .split("\n")
    .filter((line) => !/^[→ ] +\d+(?: |$)/.test(line))
    .join(" ")
    .trim();

const statementStart = /^\s*(?:\(|--|\/\*|(?:select|insert|update|delete|merge|with|values|call|do)\s)/i;

/** Knex and MikroORM write "statement - reason". MikroORM fills in the values, and appends the row that failed. */
function withoutStatement(error: OrmError): string {
  const { message, detail, hint } = error;
  let text = message;
  for (const [name, value] of Object.entries({ detail, hint }))
    if (typeof value === "string") text = text.replace(`\n - ${name}: ${value}`, "");
  const reason = serversText(error, text);
  if (reason !== undefined) return reason;
  if (error.name === "PostgresError" || !statementStart.test(text)) return text;
  // The last one outside of quotes, because a statement may subtract.
  let reasonAt = 0;
  for (const { 0: token, index } of text.matchAll(/'[^']*'|"[^"]*"| - /g))
    if (token === " - ") reasonAt = index + token.length;
  return text.slice(reasonAt);
}

/** The fields of an error of pg beside its message. */
const otherFields = [
  ...["severity", "code", "detail", "hint", "position", "internalPosition", "internalQuery", "where"],
  ...["schema", "table", "column", "dataType", "constraint", "file", "line", "routine"],
];

/** The end of `text` that the server wrote, which may contain " - " too. pg keeps the length of the server's answer, so that gives its size. */
function serversText(error: OrmError, text: string): string | undefined {
  // A field has a letter before it and a NUL behind it. Around them are the length, a last NUL, and the field "VERROR".
  let size = Number(Reflect.get(error, "length")) - 4 - 1 - 7 - 2;
  for (const name of otherFields) {
    const value: unknown = Reflect.get(error, name);
    if (typeof value === "string") size -= Buffer.byteLength(value) + 2;
  }
  const bytes = Buffer.from(text);
  const at = bytes.length - size;
  if (at === 0) return text;
  return at > 3 && bytes.toString("utf8", at - 3, at) === " - " ? bytes.toString("utf8", at) : undefined;
}
