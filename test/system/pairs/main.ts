// `npm run pairs -- --help`
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";

import { Command, InvalidArgumentError, Option } from "commander";
import type { Released } from "../../releases/restore-dump.ts";
import { debianHome, startTestServer } from "../../support/server.ts";
import {
  backlogCases,
  casesOf,
  caseWith,
  coveredBy,
  nameOf,
  names,
  pairs,
  troubleCases,
  usualPairs,
  whyApart,
  type Case,
  type Name,
} from "./cases.ts";
import { compareWithKnown, knownFailures } from "./known-failures.ts";
import { brokenPromises, steadyDifferences, summary, type Difference, type Result } from "./report.ts";
import { openStage, type Stage } from "./stage.ts";

interface Options {
  readonly seed: number;
  readonly all?: boolean;
  readonly only?: readonly Case[];
  readonly case?: readonly Case[];
  readonly release?: Released;
  readonly against?: Released;
  readonly parallel: number;
  readonly list?: boolean;
  readonly verbose?: boolean;
}

function whole(text: string): number {
  if (!/^[1-9]\d{0,8}$/.test(text)) throw new InvalidArgumentError("It must be a whole number above 0.");
  return Number(text);
}

function addNames(text: string, earlier: readonly Case[] = []): readonly Case[] {
  const given = text.split(",") as Name[];
  if (given.every((name) => names.includes(name))) return [...earlier, given];
  throw new InvalidArgumentError(`The features and events are: ${names.join(", ")}.`);
}

const command = new Command("npm run pairs --")
  .description("Plays short cases that have pairs of features and events, and checks the promises in each.")
  .option("--all", "also plays the pairs of two rare entries, and more backlogs and troubles")
  .option("--seed <number>", "chooses other cases for the same pairs", whole, 1)
  .option(
    "--only <names>",
    "only the seed's cases with all of these, such as github,stop; can be repeated",
    addNames,
  )
  .addOption(
    new Option("--case <names>", "the case with these, and otherwise the defaults; can be repeated")
      .argParser(addNames)
      .conflicts(["only", "seed", "all"]),
  )
  .option("--release <commit>", "plays with this release in place of the working tree")
  .option("--against <commit>", "plays with this release too, and lists the differences")
  .option("--parallel <count>", "the most cases that run at a time", whole, 40)
  .option("--list", "prints the cases, and plays none")
  .option("--verbose", "prints all that happens in each case");
const options = command.parse().opts<Options>();

const isChosen = (one: Case): boolean =>
  options.only?.some((some) => some.every((name) => one.includes(name))) ?? true;
const cases =
  options.case?.map(caseWith) ??
  [
    ...casesOf(options.seed, options.all ? pairs.possible : usualPairs),
    ...(options.all ? backlogCases.all : backlogCases.usual),
    ...(options.all ? troubleCases.all : troubleCases.usual),
  ].filter(isChosen);
if (cases.length === 0)
  command.error("No case of this seed has these entries. To make such a case, use --case.");
if (options.list) {
  console.log(cases.map(nameOf).join("\n"));
  process.exit();
}

const cache = join(import.meta.dirname, "../../../.cache/pairs");
mkdirSync(cache, { recursive: true });
const directory = mkdtempSync(join(cache, "run-"));
const settings = {
  max_connections: 1_500,
  shared_buffers: "512MB",
  jit: "off",
  // Sessions are young here, and would plan each statement six times.
  plan_cache_mode: "force_generic_plan",
  autovacuum_naptime: "1h",
  full_page_writes: "off",
  max_wal_size: "1GB",
};
// Debian's build needs less processor time than npm's, which is compiled for size.
const major =
  process.env["TEST_POSTGRES"] ?? (existsSync(`${debianHome("15")}/bin/postgres`) ? "15" : undefined);
const server = await startTestServer(settings, "trust", major);
const began = performance.now();
const results: Result[] = [];
const stages: Stage[] = [];
let failed = 0;

const isNew = ({ kind }: Difference): boolean =>
  !results.some(({ differences }) => differences?.some((one) => one.kind === kind));

/** With `--against`, a case that differs in a new way is played twice on each side. */
async function play(names: Case): Promise<Result> {
  const onBoth = () => Promise.all([stages[0]!.play(names), stages[1]?.play(names)]);
  const [played, before] = await onBoth();
  if (before === undefined) return { names, played };
  const seen = steadyDifferences([before.facts], [played.facts]);
  if (!seen.some(isNew)) return { names, played, before, differences: seen };
  const [again, beforeAgain] = await onBoth();
  const differences = steadyDifferences([before.facts, beforeAgain!.facts], [played.facts, again.facts]);
  return {
    names,
    played: again.failures.length > played.failures.length ? again : played,
    before,
    differences,
  };
}

/** Prints one case, and keeps its story. */
function judge({ names: one, played, before, differences = [] }: Result): void {
  const { unknown, mended } = compareWithKnown(one, played.failures, options.release ? [] : knownFailures);
  const hasFailed = unknown.length + mended.length > 0;
  const verdict = hasFailed ? "✖" : played.failures.length > 0 ? "known" : "ok";
  if (options.verbose) console.log(played.story.join("\n"));
  console.log(`${verdict} ${nameOf(one)} (${played.seconds.toFixed(0)} s)`);
  for (const { promise, detail } of unknown.filter(
    (failure, at) => at === unknown.findIndex(({ promise }) => promise === failure.promise),
  ))
    console.log(`    ${promise}: ${detail.slice(0, 500).replaceAll("\n", " ")}`);
  for (const { promise } of mended)
    console.log(`    "${promise}" holds, although known-failures.ts says that it fails.`);
  for (const { kind, ids } of differences)
    console.log(`    differs: ${kind}${ids[0] && ` (${ids.join(" ")})`}`);
  writeFileSync(join(cache, `${options.release ?? "tree"}-${nameOf(one)}.log`), played.story.join("\n"));
  if (before) writeFileSync(join(cache, `${options.against}-${nameOf(one)}.log`), before.story.join("\n"));
  if (hasFailed) failed++;
}

try {
  // Two players in all. More would overload two cores, and the cases would differ by their timing.
  for (const release of options.against ? [options.release, options.against] : [options.release])
    stages.push(await openStage(release, server.url, directory, options.against ? 1 : 2));
  // These wait the longest, and would leave the machine idle at the end.
  const isLong = (one: Case): number =>
    Number(
      one.some((name) =>
        ["silent-database", "slow", "service-down", "backlog", "few-time-out"].includes(name),
      ),
    );
  // A joined client changes how its whole process calls handlers, so those cases come last.
  const rankOf = (one: Case): number => (one.includes("joined") ? -1 : isLong(one));
  const left = cases.toSorted((one, other) => rankOf(other) - rankOf(one));
  const lane = async (): Promise<void> => {
    for (let one = left.shift(); one !== undefined; one = left.shift()) {
      results.push(await play(one));
      judge(results.at(-1)!);
    }
  };
  await Promise.all(Array.from({ length: Math.min(options.parallel, cases.length) }, lane));
} finally {
  for (const stage of stages) stage.close();
  await server.stop();
  rmSync(directory, { recursive: true });
}

const section = (title: string, lines: readonly string[]): void =>
  void (lines.length > 0 && console.log(`\n${title}\n${lines.join("\n")}`));
if (!options.only && !options.case) {
  section(
    "Refused by design:",
    pairs.refused.map((pair) => `  ${pair.join(" with ")}`),
  );
  section(
    "Without meaning:",
    pairs.apart.map((pair) => `  ${pair.join(" with ")}: ${whyApart(pair)}`),
  );
}
section(
  `Differences from ${options.against}:`,
  summary(
    results.flatMap(({ names, differences = [] }) => differences.map(({ kind }) => [kind, names] as const)),
  ),
);
section(`Promises that ${options.against} breaks:`, brokenPromises(results, "before"));
section("Broken promises:", brokenPromises(results, "played"));
const seconds = Math.round((performance.now() - began) / 1_000);
console.log(
  `\n${cases.length} cases have covered ${coveredBy(cases)} of ${pairs.possible.length} pairs in ${seconds} s. ${failed} failed.`,
);
if (failed > 0)
  console.log(
    `Their stories are in ${relative(".", cache)}. To play one again: npm run pairs -- --case NAME --verbose`,
  );
process.exitCode = failed > 0 ? 1 : 0;
