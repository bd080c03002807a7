// Runs the tests. CONTRIBUTING.md tells how to use it.
import { readFileSync, statSync } from "node:fs";
import { availableParallelism } from "node:os";
import { shareServices } from "../test/support/services/share.ts";
import { testSeed } from "../test/support/seed.ts";
import { startTestServer } from "../test/support/server.ts";
import { bundleTests } from "./bundle-tests.ts";
import { chosenFiles, isSlow, testFiles } from "./chosen-tests.ts";
import { runTests, type GroupResult } from "./run-tests.ts";
import { sideBySide, type Width } from "./side-by-side.ts";

/** These measure time, so they do not run beside everything else. */
const needsQuiet = /\bconformance\b/;
const compilingPerProcess = 4;
const longRun = 40;
const cores = availableParallelism();

process.exitCode = await main(process.argv.slice(2));

async function main(argv: readonly string[]): Promise<number> {
  const { files, everything } = chosenFiles(argv);
  if (files.length === 0) {
    console.error(`No test file matches ${argv.join(" ")}.`);
    return 1;
  }
  const server = process.env["DATABASE_URL"]
    ? undefined
    : await startTestServer({ max_connections: 800, deadlock_timeout: "200ms" }, "trust");
  if (server !== undefined) process.env["TEST_DATABASE_URL"] = server.url;
  const services = await shareServices(everything ? ["kafka", "rabbitmq", "nats", "sqs", "pubsub"] : ["sqs"]);
  try {
    // Reversed, because the longest of them come last by name.
    const quiet = files.filter((path) => needsQuiet.test(path)).toReversed();
    const others = files.filter((path) => !needsQuiet.test(path));
    const results = [
      ...(await runGroups(groupsOf(others), { least: 2 * cores, most: 4 * cores })),
      ...(await runGroups(
        quiet.map((path) => [path]),
        { least: 2, most: 2 },
      )),
    ];
    summarize(results);
    if (!everything) sayWhatIsLeftOut();
    return results.every(({ failures }) => failures === 0) ? 0 : 1;
  } finally {
    await services.close();
    await server?.stop();
  }
}

/**
 * Chooses which files share a process, the longest groups first. Files that compile examples stay together, so that the compiler
 * reads the library once for many of them. Other slow files run alone.
 */
function groupsOf(files: readonly string[]): readonly (readonly string[])[] {
  const compiling = files.filter((path) => readFileSync(path, "utf8").includes("compile-examples.ts"));
  const others = files.filter((path) => !compiling.includes(path));
  // One consumer with payload keys hides the text of errors in its whole process, and the tests of NestJS read that text.
  // After a test with many messages at once, V8 allocates all messages in the old generation, which the test of finished messages measures.
  const runsAlone = (path: string): boolean =>
    isSlow(path) || path.startsWith("test/nestjs/") || path.endsWith("/finished-messages.test.ts");
  const quick = others.filter((path) => !runsAlone(path));
  return [
    ...spread(compiling, compilingPerProcess),
    ...spread(others.filter(runsAlone).sort(longestFirst), 1),
    ...(quick.length < longRun ? spread(quick, 1) : sharedGroups(quick)),
  ];
}

/**
 * A process needs seconds to warm up the library and to install its schemas, so a long run starts few. The smaller files come last, so that
 * all cores have work until the end.
 */
function sharedGroups(files: readonly string[]): readonly (readonly string[])[] {
  const sorted = files.toSorted(longestFirst);
  const cut = Math.ceil(sorted.length * 0.7);
  const size = Math.max(4, Math.ceil(cut / (4 * cores)));
  return [...spread(sorted.slice(0, cut), size), ...spread(sorted.slice(cut), Math.ceil(size / 2))];
}

/** A guess: the tests of the whole system take longest, and a large file takes longer than a small one. */
function longestFirst(a: string, b: string): number {
  const weightOf = (path: string): number =>
    statSync(path).size * (path.startsWith("test/system/") ? 100 : 1);
  return weightOf(b) - weightOf(a);
}

function spread(files: readonly string[], size: number): readonly (readonly string[])[] {
  const count = Math.ceil(files.length / size);
  // Neighbours go to different groups: files of a folder are slow together.
  return Array.from({ length: count }, (_, group) => files.filter((_, i) => i % count === group));
}

/** Runs each group of test files in a process. */
async function runGroups(
  groups: readonly (readonly string[])[],
  width: Width,
): Promise<readonly GroupResult[]> {
  if (groups.length === 0) return [];
  const { programs, remove } = await bundleTests(groups);
  const tasks = groups.map((group, i) => () => runTests(group, programs[i]!));
  return sideBySide(tasks, width).finally(remove);
}

function summarize(results: readonly GroupResult[]): void {
  const times = results.flatMap((result) => [...result.seconds]).sort(([, a], [, b]) => b - a);
  const longest = times.slice(0, 10).map(([file, seconds]) => `${seconds.toFixed(0).padStart(5)} s  ${file}`);
  if (times.length > longest.length) console.log(`\nThe longest files:\n${longest.join("\n")}`);
  const skipped = results.flatMap((result) => result.skipped);
  if (skipped.length > 0) console.log(`\nSkipped:\n${skipped.map((line) => `  ${line}`).join("\n")}`);
  const sum = (name: "passes" | "failures"): number => results.reduce((total, one) => total + one[name], 0);
  console.log(
    `\n${sum("passes")} passed, ${sum("failures")} failed, ${skipped.length} skipped (TEST_SEED=${testSeed})`,
  );
}

function sayWhatIsLeftOut(): void {
  const all = testFiles();
  console.log(
    `Left out: ${all.filter(isSlow).length} of ${all.length} files (test/system/ and *.slow.test.ts). Run them with: npm test -- --slow`,
  );
}
