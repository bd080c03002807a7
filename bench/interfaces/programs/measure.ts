// Measures the interfaces. It runs in the project, so its imports of the package get the build.
import pg from "pg";
import { median } from "../../setup.ts";
import { interfaces } from "../list.ts";
import { report, showCost, type Measured } from "../report.ts";
import { openSide, type Cost, type Interface, type Side } from "../side.ts";

/** What `main.ts` asks for, in the environment variable JOB. */
export interface Job {
  readonly serverUrl: string;
  readonly smallUrl: string;
  readonly largeUrl: string;
  /** A regular expression for the names of the interfaces. */
  readonly only: string;
  readonly rounds: number;
}

/** Noise matters little to a run of this length, so it is not repeated. */
const longMs = 5_000;

const job = JSON.parse(process.env["JOB"]!) as Job;
const watcher = new pg.Client(job.serverUrl);
await watcher.connect();
const results: Measured[] = [];
{
  await using small = openSide(import.meta.dirname, job.smallUrl, watcher);
  await using large = openSide(import.meta.dirname, job.largeUrl, watcher);
  for (const one of interfaces.filter(({ name }) => new RegExp(job.only).test(name))) {
    try {
      const result = await inTurns(one, small, large);
      results.push(result);
      console.error(`${one.name}: ${showCost(result.small)}, and ${showCost(result.large)}`);
    } catch (error) {
      console.error(`FAILED ${one.name}: ${(error as Error).message}`);
      process.exitCode = 1;
    }
  }
}
await watcher.end();
if (results.length > 0) console.log(report(results));

/** The databases take turns, so that both meet the same noise, and equally warm code. */
async function inTurns(one: Interface, small: Side, large: Side): Promise<Measured> {
  const ofSmall: Cost[] = [];
  const ofLarge: Cost[] = [];
  for (let round = 0; round < (one.once ? 1 : job.rounds); round++) {
    ofSmall.push(await one.run(small));
    if (!ofLarge.some(({ wallMs }) => wallMs > longMs)) ofLarge.push(await one.run(large));
  }
  return { name: one.name, small: medianOf(ofSmall), large: medianOf(ofLarge) };
}

function medianOf(costs: readonly Cost[]): Cost {
  const of = (field: keyof Cost): number => median(costs.map((cost) => cost[field]));
  return { nodeMs: of("nodeMs"), postgresMs: of("postgresMs"), blocks: of("blocks"), wallMs: of("wallMs") };
}
