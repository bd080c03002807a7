// `npm run soak -- --minutes N [--kills N] [--rate N] [--seed S] [--json]`
import { createWriteStream, mkdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { soak, type SoakReport } from "./soak.ts";

const usage = "Usage: npm run soak -- [--minutes 10] [--kills 80 a minute] [--rate 25] [--seed 1] [--json]";
/** What may grow by a tenth at most. The lag and the size of tables go up and down, so they are only reported. */
const flat = ["memoryMb", "files", "connections", "p99Ms"];
const mostGrowth = 1.1;

async function main(): Promise<number> {
  const options = optionsFrom(process.argv.slice(2));
  if (options === undefined) {
    console.error(usage);
    return 2;
  }
  const directory = resolve(import.meta.dirname, "../../../.cache");
  mkdirSync(directory, { recursive: true });
  const path = join(directory, "soak.log");
  console.error(`${JSON.stringify(options)}. What happens is in ${path}.`);
  const file = createWriteStream(path);
  const report = await soak({ ...options, log: (text) => void file.write(`${text.trimEnd()}\n`) });
  if (!options.json) console.error(JSON.stringify(report, undefined, 2));
  console.log(JSON.stringify(options.json ? report : lastLine(report)));
  const faults = faultsOf(report, options.kills);
  for (const fault of faults) console.error(`FAILED: ${fault}`);
  return faults.length === 0 ? 0 : 1;
}

const killsOf = ({ kills }: SoakReport): number =>
  Object.values(kills).reduce((sum, count) => sum + count, 0);

const lastLine = (report: SoakReport) => ({
  kills: killsOf(report),
  lost: report.lost,
  doubled: report.doubled,
  growth: Object.fromEntries(Object.entries(report.growth).map(([name, { ratio }]) => [name, ratio])),
});

function faultsOf(report: SoakReport, kills: number): readonly string[] {
  const { lost, doubled, growth, wrong } = report;
  return [
    ...(lost > 0 ? [`${lost} payments are lost.`] : []),
    ...(doubled > 0 ? [`${doubled} payments took effect more than once.`] : []),
    ...(killsOf(report) < kills * 0.99 ? [`Only ${killsOf(report)} of ${kills} kills happened.`] : []),
    ...Object.entries(growth)
      .filter(([name, { ratio }]) => flat.includes(name) && ratio > mostGrowth)
      .map(([name, { first, last }]) => `${name} grew from ${first} to ${last}.`),
    ...wrong.slice(0, 20),
  ];
}

function optionsFrom(args: string[]) {
  try {
    const { values } = parseArgs({
      args,
      options: {
        minutes: { type: "string", default: "10" },
        kills: { type: "string" },
        // The restarts take most of two cores. At 100 a second, the backlog grows there, and the latency with it.
        rate: { type: "string", default: "25" },
        seed: { type: "string", default: "1" },
        json: { type: "boolean", default: false },
      },
    });
    const minutes = Number(values.minutes);
    const kills = Number(values.kills ?? Math.round(minutes * 80));
    const [rate, seed] = [Number(values.rate), Number(values.seed)];
    const usable = [minutes, kills, rate].every((number) => number > 0) && Number.isSafeInteger(seed);
    return usable ? { minutes, kills, rate, seed, json: values.json } : undefined;
  } catch (error) {
    console.error((error as Error).message);
    return undefined;
  }
}

process.exitCode = await main();
