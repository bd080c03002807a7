// `npm run simulate -- --help`
import { Command, InvalidArgumentError, Option } from "commander";
import { doubledPromise, givenUpPromise, lostPromise } from "./check/safety.ts";
import { candidatesFrom, coverageOf, coveringRounds, gapsIn } from "./coverage.ts";
import { describeHistory, shrink, type Played } from "./failure.ts";
import { handMade, killPlanOf, planOf, stepKinds, type Plan, type StepKind } from "./history.ts";
import { keptHistories } from "./kept.ts";
import { releaseNames, type ReleaseName } from "./release-names.ts";
import { chooseSetup, type Setup } from "./setup.ts";
import { simulate } from "./simulate.ts";
import { createStages } from "./stage.ts";
import type { Journal } from "./world/journal.ts";

interface Options {
  readonly seed: number;
  readonly seeds: number;
  readonly kills?: number;
  readonly cover?: boolean;
  readonly kept?: boolean;
  readonly only?: readonly number[];
  readonly parallel: number;
  readonly release: ReleaseName;
  readonly database?: string;
  readonly patience: number;
  readonly steps?: readonly number[];
  readonly setup?: Partial<Setup>;
  readonly play?: readonly StepKind[];
  readonly shrink?: boolean;
  readonly verbose?: boolean;
}

function whole(text: string): number {
  if (!/^[1-9]\d{0,8}$/.test(text)) throw new InvalidArgumentError("It must be a whole number above 0.");
  return Number(text);
}

function kindsOf(text: string): StepKind[] {
  const kinds = text.split(",") as StepKind[];
  if (kinds.every((kind) => stepKinds.includes(kind))) return kinds;
  throw new InvalidArgumentError(`The steps are: ${stepKinds.join(", ")}.`);
}

/** `null` stands for a field without a value. */
function changesOf(text: string): Partial<Setup> {
  const fields = Object.keys(chooseSetup(1, "src"));
  const changes = Object.entries(JSON.parse(text) as Record<string, unknown>);
  if (changes.every(([field]) => fields.includes(field)))
    return Object.fromEntries(changes.map(([field, value]) => [field, value ?? undefined]));
  throw new InvalidArgumentError(`The fields are: ${fields.join(", ")}.`);
}

const options = new Command("npm run simulate --")
  .description("Plays random histories against the whole product, and checks its promises.")
  .option("--seed <number>", "the first seed", whole, 1 + (Date.now() % 1e8))
  .option("--seeds <count>", "how many seeds, counting up", whole, 1)
  .addOption(
    new Option("--only <seeds>", "plays these seeds, such as 7,364912")
      .argParser((text) => text.split(",").map(whole))
      .conflicts(["seed", "seeds", "kills", "cover"]),
  )
  .addOption(
    new Option("--kills <count>", "plays histories of kills alone, with so many in all")
      .argParser(whole)
      .conflicts("seeds"),
  )
  .addOption(
    new Option(
      "--cover",
      "chooses the seeds by coverage, and fails if a setup, a step or a promise was never exercised",
    ).conflicts(["kills", "steps", "setup", "play"]),
  )
  .addOption(
    new Option("--kept", "also plays the kept histories").conflicts([
      "kills",
      "cover",
      "steps",
      "setup",
      "play",
    ]),
  )
  .option("--parallel <count>", "how many run side by side", whole, 4)
  .addOption(new Option("--release <name>", "what is tested").choices(releaseNames).default("src"))
  .option(
    "--database <url>",
    "a database without a schema named inbox (default: starts servers, and kills them)",
  )
  .option("--patience <seconds>", "how long something may stand still", whole, 150)
  .option("--steps <numbers>", "plays only these steps, such as 1,4,5", (text) => text.split(",").map(whole))
  .option("--setup <json>", `changes the seed's setup, such as '{"replicas":2}'`, changesOf)
  .option("--play <kinds>", "plays these steps in place of the seed's, such as send,outage", kindsOf)
  .option("--shrink", "plays a failed history again, to find the steps that it needs")
  .option("--verbose", "shows all events of each history, and the product's log")
  .showHelpAfterError()
  .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2))
  .parse()
  .opts<Options>();

const killsInHistory = 25;

function plansOf({ seed, seeds, kills, release, steps, only, setup, play }: Options): Plan[] {
  const count = kills === undefined ? (only?.length ?? seeds) : Math.ceil(kills / killsInHistory);
  return Array.from({ length: count }, (_, index) => {
    const chosen =
      kills === undefined
        ? planOf(only?.[index] ?? seed + index, release)
        : killPlanOf(seed + index, release, Math.min(killsInHistory, kills - index * killsInHistory));
    const plan = (setup ?? play) ? handMade(chosen, setup ?? {}, play) : chosen;
    return { ...plan, steps: plan.steps.filter(({ number }) => steps?.includes(number) ?? true) };
  });
}

function summaryOf(journals: readonly Journal[]): string {
  const sum = (count: (journal: Journal) => number): number =>
    journals.reduce((total, journal) => total + count(journal), 0);
  const broken = (promise: string): number =>
    sum(({ violations }) => violations.filter((one) => one.promise === promise).length);
  return [
    `${sum(({ sent }) => sent.size)} messages in ${sum(({ deliveries }) => deliveries)} deliveries`,
    `${sum(({ calls }) => calls.length)} calls`,
    `${sum(({ deletedIds }) => deletedIds)} ids deleted`,
    `kills: service ${sum(({ kills }) => kills.process)}`,
    `PostgreSQL ${sum(({ kills }) => kills.server)}`,
    `NATS ${sum(({ kills }) => kills.broker)}; lost ${broken(lostPromise) + broken(givenUpPromise)}`,
    `doubled ${broken(doubledPromise)}`,
  ].join(", ");
}

/** Leaves out a history that begins with the release under test. */
const keptPlans = (release: ReleaseName): Plan[] =>
  [...keptHistories.keys()]
    .map((seed) => planOf(seed, release))
    .filter(({ setup }) => setup.from !== release);

/** Plays the kept histories first. If the chosen seeds leave gaps, as many again may follow. */
function* roundsThatCover({ seeds, release }: Options): Generator<readonly Plan[]> {
  const kept = keptPlans(release);
  for (const round of coveringRounds(candidates, { count: seeds, spare: seeds }, played)) {
    if (played.length > 0)
      console.log(`Not exercised so far: ${gapsIn(coverageOf(candidates, played)).join("; ")}`);
    yield [...kept.splice(0), ...round];
  }
}

const played: Played[] = [];
const candidates = options.cover ? candidatesFrom(options.seed, options.release) : [];
const stages = createStages(1_000 * options.patience, options.database);
const opened: ReturnType<typeof stages.open>[] = [];
const failed: number[] = [];

async function playOnStage(number: number, unplayed: Iterable<Plan>): Promise<void> {
  const stage = await (opened[number] ??= stages.open());
  for (const plan of unplayed) {
    const journal = await simulate(plan, stage);
    played.push({ plan, journal });
    if (journal.violations.length === 0) {
      const seconds = (journal.lines.at(-1)!.atMs / 1_000).toFixed(1);
      console.log(`seed ${plan.seed} holds after ${seconds} s: ${summaryOf([journal])}`);
      if (options.verbose) console.log(describeHistory({ plan, journal }, true));
      continue;
    }
    failed.push(plan.seed);
    const failure = { plan, journal };
    console.log(
      describeHistory(
        options.shrink ? await shrink(failure, (shorter) => simulate(shorter, stage)) : failure,
        options.verbose,
      ),
    );
  }
}

try {
  const kept = options.kept ? keptPlans(options.release) : [];
  for (const plans of options.cover ? roundsThatCover(options) : [[...kept, ...plansOf(options)]]) {
    const unplayed = plans.values();
    const length = Math.min(options.parallel, plans.length);
    await Promise.all(Array.from({ length }, (_, number) => playOnStage(number, unplayed)));
  }
} finally {
  await stages.close();
}
const summary = summaryOf(played.map(({ journal }) => journal));
console.log(`${played.length - failed.length} of ${played.length} seeds hold: ${summary}`);
if (failed.length > 0) console.log(`Failed: ${failed.join(", ")}`);

const coverage = options.cover ? coverageOf(candidates, played) : new Map<string, number>();
if (coverage.size > 0) console.log("Histories that exercised each setup, step and promise:");
for (const [name, count] of coverage) console.log(`${String(count).padStart(4)}  ${name}`);
const gaps = gapsIn(coverage);
if (gaps.length > 0) console.log(`Never exercised: ${gaps.join("; ")}`);
process.exitCode = failed.length + gaps.length === 0 ? 0 : 1;
