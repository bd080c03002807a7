// `npm run simulate -- --help`
import { Command, InvalidArgumentError, Option } from "commander";
import { describeFailure, shrink } from "./failure.ts";
import { planOf } from "./history.ts";
import { releaseNames, type ReleaseName } from "./release.ts";
import { simulate } from "./simulate.ts";
import { openStage } from "./stage.ts";

interface Options {
  readonly seed: number;
  readonly seeds: number;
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
  .option("--parallel <count>", "how many run side by side", whole, 6)
  .addOption(new Option("--release <name>", "what is tested").choices(releaseNames.slice(1)).default("src"))
  .option("--database <url>", "a database without a schema named inbox (default: starts a server)")
  .option("--patience <seconds>", "how long something may stand still", whole, 45)
  .option("--steps <numbers>", "plays only these steps, such as 1,4,5", (text) => text.split(",").map(whole))
  .option("--shrink", "plays a failed history again, to find the steps that it needs")
  .option("--verbose", "shows all events of a failed history, and the product's log")
  .showHelpAfterError()
  .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2))
  .parse()
  .opts<Options>();

const stage = await openStage(1_000 * options.patience, options.database);
const seeds = Array.from({ length: options.seeds }, (_, index) => options.seed + index).values();
const failed: number[] = [];

async function playSeeds(): Promise<void> {
  for (const seed of seeds) {
    const whole = planOf(seed, options.release);
    const plan = {
      ...whole,
      steps: whole.steps.filter(({ number }) => options.steps?.includes(number) ?? true),
    };
    const journal = await simulate(plan, stage);
    if (journal.violations.length === 0) {
      const seconds = (journal.lines.at(-1)!.atMs / 1_000).toFixed(1);
      console.log(
        `seed ${seed} holds: ${journal.sent.size} messages, ${journal.calls.length} calls, ${journal.deaths} processes ended, ${seconds} s`,
      );
      continue;
    }
    failed.push(seed);
    console.log(
      describeFailure(
        options.shrink ? await shrink({ plan, journal }, stage) : { plan, journal },
        options.verbose,
      ),
    );
  }
}

await Promise.all(Array.from({ length: options.parallel }, playSeeds)).finally(() => stage.close());
console.log(
  `${options.seeds - failed.length} of ${options.seeds} seeds hold.${failed.length > 0 ? ` Failed: ${failed.join(", ")}` : ""}`,
);
process.exitCode = failed.length === 0 ? 0 : 1;
