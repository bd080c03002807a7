import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import Table from "cli-table3";
import { build } from "esbuild";
import { directory, installPgBoss } from "./pg-boss-package.ts";
import { median } from "./setup.ts";

const pool = "new pg.Pool()";
const handler = '(message, { tx }) => tx.query("select 1")';

/** What a function does before its first statement. None of them connects, and all use the same copy of `pg`. */
const programs: Readonly<Record<string, string>> = {
  "pg-boss": `import { PgBoss } from "pg-boss";
    export default new PgBoss({ connectionString: "postgres://127.0.0.1/unused" });`,
  "pg alone": `import pg from "pg";
    export default ${pool};`,
  // A consumer makes its parts when it opens, so that is measured too.
  defineConsumer: `import pg from "pg";
    import { defineConsumer } from "transactional-inbox";
    const consumer = defineConsumer({ name: "billing", pool: ${pool}, routes: { payments: { handler: ${handler} } } });
    await consumer.store();
    export default consumer;`,
};

const rounds = 3;
const startsInRound = 5;

/** `npm run bench -- cold-start`: the processor time of a program's imports, and the size of its minified bundle. It measures `dist`, so build first. */
export async function benchColdStart(): Promise<void> {
  installPgBoss();
  const files = writePrograms();
  const times = files.map((): number[] => []);
  for (let round = 0; round < rounds; round++) {
    for (const [at, file] of files.entries())
      times[at]!.push(median(Array.from({ length: startsInRound }, () => importMs(file))));
  }
  const sizes = await Promise.all(files.map(bundleBytes));
  const table = new Table({
    head: ["", "import, ms of CPU", "to pg-boss", "minified bundle, kB", "to pg-boss"],
    style: { head: [] },
  });
  for (const [at, name] of Object.keys(programs).entries()) {
    table.push([
      name,
      Math.round(median(times[at]!)),
      median(times[at]!.map((ms, round) => ms / times[0]![round]!)).toFixed(2),
      Math.round(sizes[at]! / 1_000),
      (sizes[at]! / sizes[0]!).toFixed(2),
    ]);
  }
  console.log(table.toString());
}

/** Puts the programs and a copy of the package where they find the compared packages. Returns the programs' files. */
function writePrograms(): readonly string[] {
  const root = join(import.meta.dirname, "..");
  const place = join(directory, "cold-start");
  const installed = join(place, "node_modules", "transactional-inbox");
  rmSync(place, { recursive: true, force: true });
  mkdirSync(installed, { recursive: true });
  for (const part of ["package.json", "dist"])
    cpSync(join(root, part), join(installed, part), { recursive: true });
  return Object.values(programs).map((code, at) => {
    const file = join(place, `program-${at}.mjs`);
    writeFileSync(file, code);
    return file;
  });
}

/** In a new process, without what Node.js itself needs to start. */
function importMs(file: string): number {
  const code = `const before = process.cpuUsage();
    await import(process.argv[1]);
    const { user, system } = process.cpuUsage(before);
    console.log((user + system) / 1000);`;
  return Number(
    execFileSync(process.execPath, ["--input-type=module", "-e", code, file], { encoding: "utf8" }),
  );
}

/** One file with all that the program can ever load. */
async function bundleBytes(file: string): Promise<number> {
  const { outputFiles } = await build({
    entryPoints: [file],
    bundle: true,
    minify: true,
    platform: "node",
    format: "esm",
    external: ["pg-native"],
    // The paths of our own tsconfig.json would lead to src/, and not to the package.
    tsconfigRaw: {},
    write: false,
    logLevel: "error",
  });
  return outputFiles[0]!.contents.length;
}
