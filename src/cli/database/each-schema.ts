import { driverFor } from "../../store/drivers/detect.ts";
import { quoteSchema } from "../../store/schema/schema-name.ts";
import { findEmptiedSchemas, findSchemas } from "../../store/many-schemas/find-schemas.ts";
import { parseJson } from "../../util/parse-json.ts";
import { openPool } from "./database.ts";
import { exitCodes, UsageError, type ExitCode } from "../exit-codes.ts";
import type { Io } from "../io.ts";
import { lossText } from "../../store/schema/lost-tables.ts";

type RunProgram = (args: readonly string[], io: Io) => Promise<ExitCode>;

interface ChosenSchemas {
  readonly schemas: readonly string[];
  /** Schemas that match a pattern, but whose tables are gone. */
  readonly skipped: readonly string[];
}

/** These work with all schemas at the same time. */
const together = ["relay", "console"];
const oneOnly = ["run", "certify", "cancel"];
/** With more schemas, only what went wrong is worth a line. */
const fewSchemas = 20;
const mostNamed = 20;

/** Whether `--schema` names several schemas: `tenant_*`, or `a,b`. */
export const isSeveral = (schema: string): boolean => /[*,]/.test(schema);

/**
 * Runs a command once for each schema if `--schema` names several, and goes on after a failure. The exit code is the worst one.
 */
export async function runForEachSchema(args: readonly string[], io: Io, run: RunProgram): Promise<ExitCode> {
  const at = args.findLastIndex((arg) => arg === "--schema" || arg.startsWith("--schema="));
  const given = args[at]?.includes("=") ? args[at].slice("--schema=".length) : args[at + 1];
  const command = args.find((arg) => !arg.startsWith("-")) ?? "";
  if (at < 0 || given === undefined || !isSeveral(given) || together.includes(command)) return run(args, io);
  const argsFor = (schema: string): readonly string[] =>
    args.toSpliced(at, args[at]!.includes("=") ? 1 : 2, "--schema", schema);
  if (oneOnly.includes(command)) throw new UsageError(`inbox ${command} works with one schema.`);
  const { schemas, skipped } = await schemasIn(given, io, command);
  // An erase without an id counts the matches of all schemas before it erases any. Only an erase by id has a producer.
  const isSearch = command === "erase" && !args.some((arg) => /^--producer(=|$)/.test(arg));
  // Whether a key is still needed is one answer for all schemas. So is the count of a resend.
  if (isSearch || command === "rekey" || (command === "history" && args[1] === "resend"))
    return await run(argsFor(schemas[0]!), { ...io, manySchemas: schemas });
  const runAll = (all: Io): Promise<ExitCode> =>
    runEach({ schemas, skipped }, { ...all, schemaList: given }, (schema, own) => run(argsFor(schema), own));
  const seeksKey = command === "explain" && args.some((arg) => /^--key(=|$)/.test(arg));
  return await (seeksKey ? runForKey(io, runAll) : runAll(io));
}

/** A key is usually in only one of many schemas, so `explain --key` fails only if no schema prints a line. */
async function runForKey(io: Io, runAll: (io: Io) => Promise<ExitCode>): Promise<ExitCode> {
  let lines = 0;
  function print(line: string): void {
    lines++;
    io.print(line);
  }
  const code = await runAll({ ...io, print });
  if (lines > 0 || code !== exitCodes.fine) return code;
  io.say("Nothing is stored with this key in any of these schemas.");
  return exitCodes.failed;
}

/** The schemas that a list with patterns names, each once. */
async function schemasIn(given: string, io: Io, command: string): Promise<ChosenSchemas> {
  const parts = given.split(",").map((part) => part.trim());
  for (const part of parts) quoteSchema(part.replaceAll("*", "_"));
  if (!given.includes("*")) return { schemas: [...new Set(parts)], skipped: [] };
  const { pool, close } = await openPool(io, { local: "existing", maxConnections: 1 });
  try {
    const driver = driverFor(pool);
    const found = await Promise.all(
      parts.map((part) => (part.includes("*") ? findSchemas(driver, part) : Promise.resolve([part]))),
    );
    const schemas = [...new Set(found.flat())];
    const emptied = (await findEmptiedSchemas(driver, parts.join())).filter((one) => !schemas.includes(one));
    // Without any other schema, the command fails for each of these, and says why.
    if (schemas.length === 0 && emptied.length > 0) return { schemas: emptied, skipped: [] };
    // A former tenant's tables may have been dropped on purpose, so this does not change the exit code.
    if (emptied.length > 0) io.say(`Skipping ${listOf(emptied)}. ${lossText(emptied[0]!)}`);
    // Before the first tenant, the module's pattern matches nothing, and a deployment still migrates and looks.
    const mayBeEmpty =
      io.declared !== undefined || emptied.length > 0 || ["migrate", "status", "doctor"].includes(command);
    const unknown = mayBeEmpty ? undefined : parts.find((_, at) => found[at]!.length === 0);
    if (schemas.length > 0 && unknown === undefined) return { schemas, skipped: emptied };
    throw new UsageError(
      `No schema like ${unknown ?? given} holds an inbox. Create the first ones by name: --schema a,b`,
    );
  } finally {
    await close();
  }
}

async function runEach(
  { schemas, skipped }: ChosenSchemas,
  io: Io,
  run: (schema: string, io: Io) => Promise<ExitCode>,
): Promise<ExitCode> {
  const failed: string[] = [];
  const found: string[] = [];
  for (const [i, schema] of schemas.entries()) {
    io.status(`${i + 1} of ${schemas.length}: ${schema}`);
    const said: string[] = [];
    const code = await run(schema, { ...ioOf(schema, io, said), manySchemas: schemas });
    // The same command is wrong for all of them.
    if (code === exitCodes.wrongUsage || code === exitCodes.interrupted) {
      for (const line of said) io.say(line);
      return code;
    }
    if (code === exitCodes.failed) failed.push(schema);
    if (code === exitCodes.foundSomething) found.push(schema);
    if (code === exitCodes.failed || schemas.length <= fewSchemas) for (const line of said) io.say(line);
  }
  io.status("");
  const parts = [
    `${schemas.length} schemas`,
    ...(found.length > 0 ? [`${found.length} need attention (${listOf(found)})`] : []),
    ...(failed.length > 0 ? [`${failed.length} failed (${listOf(failed)})`] : []),
    ...(skipped.length > 0 ? [`${skipped.length} skipped (${listOf(skipped)})`] : []),
  ];
  io.say(`${parts.join(", ")}${parts.length === 1 ? ", all fine" : ""}.`);
  return failed.length > 0 ? exitCodes.failed : found.length > 0 ? exitCodes.foundSomething : exitCodes.fine;
}

/** The output of one schema: texts under a heading, JSON with the name, and what is said behind the name. */
function ioOf(schema: string, io: Io, said: string[]): Io {
  let code: ExitCode = exitCodes.fine;
  let headed = false;
  const head = (text: string): string => {
    // Also a comment in SQL, for "migrate --print".
    const heading = headed ? "" : `-- ${schema}\n`;
    headed = true;
    return `${heading}${text}`;
  };
  const name = (line: string): string => withSchema(schema, line) ?? head(line);
  return {
    ...io,
    print: (line) => io.print(name(line)),
    write: (text) => io.write(name(text)),
    say: (line) => void said.push(line.includes(schema) ? line : `${schema}: ${line}`),
    status: () => undefined,
    page: undefined,
    end: (value) => void (code = value),
    exitCode: () => code,
  };
}

/** `undefined` unless the text is JSON. */
function withSchema(schema: string, text: string): string | undefined {
  if (!/^[[{]/.test(text)) return undefined;
  const value = parseJson(text) as object | undefined;
  if (value === undefined) return undefined;
  const named = Array.isArray(value)
    ? value.map((one: object) => ({ schema, ...one }))
    : { schema, ...value };
  return `${JSON.stringify(named)}${text.endsWith("\n") ? "\n" : ""}`;
}

const listOf = (names: readonly string[]): string =>
  names.length <= mostNamed ? names.join(", ") : `${names.slice(0, mostNamed).join(", ")} …`;
