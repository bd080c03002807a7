import { execFile } from "node:child_process";
import { readFileSync, renameSync, rmSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { promisify } from "node:util";
import { bundle } from "../../scripts/bundle.ts";
import { onTestEnd, type Scope } from "./cleanup.ts";
import { packageSources } from "./package-sources.ts";
import { installInbox, testDatabase, type TestDatabase } from "./postgres.ts";

const root = resolve(import.meta.dirname, "../..");

/** The TypeScript blocks of a document, in their order. */
export const examplesOf = (document: string): readonly string[] =>
  [...readFileSync(join(root, document), "utf8").matchAll(/^```ts\n([\s\S]*?)^```/gm)].map(
    ([, text = ""]) => text,
  );

/** The first code within a document's sentences that begins with `start`. */
export function inlineCodeOf(document: string, start: string): string {
  const parts = readFileSync(join(root, document), "utf8").split("`");
  const code = parts.find((part) => part.startsWith(start));
  if (code === undefined) throw new Error(`${document} has no code that begins with "${start}".`);
  return code;
}

/** An account `a` with nothing on it, as the documents' examples expect. */
export async function exampleDatabase(t: Scope): Promise<TestDatabase> {
  const database = await testDatabase(t);
  await installInbox(database);
  await database.pool.query("create table account (id text primary key, balance bigint not null default 0)");
  await database.pool.query("insert into account (id) values ('a')");
  return database;
}

/** An example with more behind it: in place of the wait for its end, where it has one. */
export const followedBy = (example: string, rest: string): string =>
  example.replace(/^await run\.finished;\n[\s\S]*/m, "") + rest;

/** A service that gets SIGTERM once `count` deliveries have their outcome. It prints those outcomes, sorted, when it has stopped. */
export const stoppedAfter = (count: number, service: string): string => `
  import { subscribe } from "transactional-inbox";
  const outcomes = [];
  subscribe("outcome", ({ outcome }) => {
    if (outcomes.push(outcome) === ${count}) process.kill(process.pid, "SIGTERM");
  });
  ${service}
  console.log(outcomes.sort().join(" "));`;

/** Runs an example and resolves with its stdout. */
export const runExample = async (...run: Parameters<typeof runProgram>): Promise<string> =>
  (await runProgram(...run)).stdout;

/** Runs an example as a user would, but its `postgres(pool)` or its consumer uses the schema of the test. `name` names the program. */
export const runProgram = (
  t: Scope,
  database: TestDatabase,
  name: string,
  code: string,
  env: Readonly<Record<string, string>>,
): ReturnType<typeof runElsewhere> => runElsewhere(t, database, { name, code, env });

interface Program {
  readonly name: string;
  readonly code: string;
  readonly env: Readonly<Record<string, string>>;
  /** A folder with packages of its own. */
  readonly directory?: string;
  /** Default: this Node.js. */
  readonly command?: readonly string[];
}

/** `runProgram` with other packages, or on another runtime. */
export async function runElsewhere(
  t: Scope,
  { schema, url }: TestDatabase,
  { name, code: example, env, directory, command = [process.execPath] }: Program,
): Promise<{ readonly stdout: string; readonly stderr: string }> {
  const option = `schema: ${JSON.stringify(schema)}`;
  const code = example
    .replaceAll("postgres(pool)", `postgres(pool, { ${option} })`)
    .replaceAll("defineConsumer({", `defineConsumer({ ${option},`);
  const bundled = await bundle({ name, directory: root, code }, packageSources);
  const program = directory === undefined ? bundled : join(directory, basename(bundled));
  if (program !== bundled) renameSync(bundled, program);
  onTestEnd(t, () => rmSync(program, { force: true }));
  const databaseUrl = new URL(url);
  databaseUrl.searchParams.set("options", `-c search_path=${schema}`);
  return await promisify(execFile)(command[0]!, [...command.slice(1), program], {
    cwd: directory ?? root,
    timeout: 60_000,
    // Many examples stop in good order after SIGTERM, which takes as long as they like.
    killSignal: "SIGKILL",
    env: { ...process.env, ...env, DATABASE_URL: databaseUrl.href },
  });
}
