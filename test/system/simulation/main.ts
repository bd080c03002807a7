// `npm run simulate -- --help`
import { Command, InvalidArgumentError, Option } from "commander";
import { doubledPromise, lostPromise } from "./check/safety.ts";
import { describeHistory, shrink } from "./failure.ts";
import { killPlanOf, planOf, type Plan } from "./history.ts";
import { releaseNames, type ReleaseName } from "./release.ts";
import { simulate } from "./simulate.ts";
import { createStages } from "./stage.ts";
import type { Journal } from "./world/journal.ts";

interface Options {
  readonly seed: number;
  readonly seeds: number;
  readonly kills?: number;
  readonly parallel: number;
  readonly release: ReleaseName;
  readonly database?: string;
  readonly patience: number;
  readonly steps?: readonly number[];
  readonly shrink?: boolean;
  readonly verbose?: boolean;
}

function whole(text: string): number {
  if (!/^[1-9]\d{0,8}$/.test(text)) throw new InvalidArgumentError("It must be a whole number above 0.");
  return Number(text);
}

const options = new Command("npm run simulate --")
  .description("Plays random histories against the whole product, and checks its promises.")
  .option("--seed <number>", "the first seed", whole, 1 + (Date.now() % 1e8))
  .option("--seeds <count>", "how many seeds, counting up", whole, 1)
  .addOption(
    new Option("--kills <count>", "plays histories of kills alone, with so many in all")
      .argParser(whole)
      .conflicts("seeds"),
  )
  .option("--parallel <count>", "how many run side by side", whole, 4)
  .addOption(new Option("--release <name>", "what is tested").choices(releaseNames.slice(1)).default("src"))
  .option(
    "--database <url>",
    "a database without a schema named inbox (default: starts servers, and kills them)",
  )
  .option("--patience <seconds>", "how long something may stand still", whole, 150)
  .option("--steps <numbers>", "plays only these steps, such as 1,4,5", (text) => text.split(",").map(whole))
  .option("--shrink", "plays a failed history again, to find the steps that it needs")
  .option("--verbose", "shows all events of each history, and the product's log")
  .showHelpAfterError()
  .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2))
  .parse()
  .opts<Options>();

const killsInHistory = 25;

function plansOf({ seed, seeds, kills, release, steps }: Options): Plan[] {
  const count = kills === undefined ? seeds : Math.ceil(kills / killsInHistory);
  return Array.from({ length: count }, (_, index) => {
    const plan =
      kills === undefined
        ? planOf(seed + index, release)
        : killPlanOf(seed + index, release, Math.min(killsInHistory, kills - index * killsInHistory));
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
    `NATS ${sum(({ kills }) => kills.broker)}; lost ${broken(lostPromise)}`,
    `doubled ${broken(doubledPromise)}`,
  ].join(", ");
}

const plans = plansOf(options);
const unplayed = plans.values();
const stages = createStages(1_000 * options.patience, options.database);
const journals: Journal[] = [];
const failed: number[] = [];

async function playOnOneStage(): Promise<void> {
  const stage = await stages.open();
  for (const plan of unplayed) {
    const journal = await simulate(plan, stage);
    journals.push(journal);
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

const length = Math.min(options.parallel, plans.length);
await Promise.all(Array.from({ length }, playOnOneStage)).finally(() => stages.close());
console.log(`${plans.length - failed.length} of ${plans.length} seeds hold: ${summaryOf(journals)}`);
if (failed.length > 0) console.log(`Failed: ${failed.join(", ")}`);
process.exitCode = failed.length === 0 ? 0 : 1;
