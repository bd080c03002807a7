import { codeOf } from "../errors.ts";

/** What is left of Drizzle's error. Its cause says why. */
export const failedQuery = "Failed query";

/** Where the values begin in an error of TypeORM or MikroORM. */
const entityValues =
  / matching: |(?<=^\w{1,200} not found) \(|\nentity: |(?<=^Trying to set \S{1,200} of type '\w{1,50}') to /;
/** The errors in which Prisma 8 quotes a value, and where that value begins. */
const prismaCodes = /^(?:RUNTIME\.(?:EN|DE)CODE_FAILED|ORM\.[A-Z_]+)$/;
const prismaValue = /[,;] (?:got|(?:but )?received) |(?<=supplied|returned): /;
/** Sequelize ends a plain `Error` with the object that it could not escape. */
const invalidValue = /(?<=^Invalid value) (?:\S+ )?[{[][^]*[}\]]$/;
/** MikroORM appends the server's detail, which has the row that failed. Version 7 puts no statement before the reason. */
const appendedDetail = /\n - detail: [^]*/;
/** The start of a statement as Knex builds it, also for MikroORM 6. */
const builtStatement =
  /(?:insert into|update|delete from|select(?: distinct)?) "[^"\n]{1,63}"(?:\.["*]| \("| set "| where | as "|, "| from ")/;

/** Knex and MikroORM 6 write "statement - reason". MikroORM fills in the values, and appends the row that failed. */
const dash = " - ";

/** Returns an error's message without the statement, the values and the source code that an ORM has put into it. */
export function withoutOrmValues(error: Error): string {
  const { name, message } = error;
  if (name.startsWith("PrismaClient")) return prismaReason(message);
  if (prismaCodes.test(codeOf(error))) return message.split(prismaValue, 1).join("");
  // By members, because an application's errors can have the same names, and a bundler changes those of classes.
  if (("severity" in error && "length" in error) || "sqlState" in error) return driversReason(error);
  return "criteria" in error || "getEntity" in error ? message.split(entityValues, 1).join("") : message;
}

/** Drops the values that the text alone reveals, also where a handler has copied it into an error or a reason of its own. */
export function withoutCopiedValues(text: string): string {
  const query = text.indexOf(`${failedQuery}: `);
  if (query >= 0 && text.includes("params: ", query)) return text.slice(0, query) + failedQuery;
  const call = text.search(/\nInvalid `[^\n]{1,500}` invocation/);
  if (call >= 0) return text.slice(0, call) + prismaReason(text.slice(call));
  const statement = text.search(builtStatement);
  if (statement < 0 || !text.includes(dash, statement))
    return text.replace(invalidValue, " …").replace(appendedDetail, " …");
  const reason = afterLastDash(text.slice(statement).replace(/\n - (?:detail|hint): [^]*/, ""));
  // The words may be the application's own, or a part of the reason, so the cut must show.
  return `${text.slice(0, statement)}… ${reason}`;
}

/** The Rust engine of Prisma 5 and 6 prints all fields of PostgreSQL's error. The detail may contain the row that failed. */
const engineFields = /^ConnectorError\([^"\n]{1,200}"\w{5}", message: "(.*?)", severity: "/m;
const engineDetail = /^(Raw query failed\. Code: .*)\nDETAIL: [^]*/m;

/** Prisma prints the call with its arguments, or numbered lines of source code, before the reason. */
const prismaReason = (message: string): string =>
  engineFields.exec(message)?.[1]?.replace(/\\(["\\])/g, "$1") ??
  (message.replace(engineDetail, "$1`").trim().split("\n\n").at(-1) ?? "")
    .split("\n")
    .filter((line) => !/^[→ ] +\d+(?: |$)/.test(line))
    .join(" ")
    .trim();

/** This is never a part of the statement, but it may be only the end of the reason. */
const afterLastDash = (text: string): string => text.split(dash).at(-1) ?? "";

/** The fields of an error of pg beside its message. */
const otherFields = [
  ...["severity", "code", "detail", "hint", "position", "internalPosition", "internalQuery", "where"],
  ...["schema", "table", "column", "dataType", "constraint", "file", "line", "routine"],
];

/** A reason may contain a dash too. pg keeps the length of the server's answer, which tells at which dash it begins. */
function driversReason(error: Error): string {
  // A field has a letter before it and a NUL behind it. Around them are the length, a last NUL, and the field "VERROR".
  let size = Number(Reflect.get(error, "length")) - 4 - 1 - 7 - 2;
  for (const name of otherFields) {
    const value: unknown = Reflect.get(error, name);
    if (typeof value === "string") size -= Buffer.byteLength(value) + 2;
  }
  let text = dash + error.message;
  for (const name of ["detail", "hint"])
    text = text.replaceAll(`\n - ${name}: ${String(Reflect.get(error, name))}`, "");
  const end = Buffer.from(text)
    .subarray(-size - dash.length)
    .toString();
  const fits = Buffer.byteLength(end) === size + dash.length && end.startsWith(dash);
  return fits ? end.slice(dash.length) : afterLastDash(text);
}
