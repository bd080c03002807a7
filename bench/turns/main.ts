import { parseArgs } from "node:util";
import { withKafka } from "../kafka-topic.ts";
import { measure, type Measured, type Sizes } from "./measure.ts";
import { report } from "./report.ts";
import { workloads, type Workload } from "./workloads.ts";

/** Node.js needs about 8,000 messages to optimize the inbox's code. */
const full: Sizes = { warmUp: 8_000, turns: 9, scale: 1 };
/** This only shows that the benchmark works. */
const quick: Sizes = { warmUp: 50, turns: 3, scale: 0.1 };

/** `npm run bench -- [--only NAME,NAME] [--against COMMIT] [--quick] [--turns N] [--warm-up N] [--starts N]` */
export async function benchWorkloads(args: string[]): Promise<void> {
  const { values } = parseArgs({
    args,
    options: {
      only: { type: "string" },
      against: { type: "string" },
      quick: { type: "boolean" },
      turns: { type: "string" },
      starts: { type: "string" },
      "warm-up": { type: "string" },
    },
  });
  const usual = values.quick ? quick : full;
  const sizes: Sizes = {
    warmUp: countOf("--warm-up", values["warm-up"] ?? usual.warmUp),
    turns: countOf("--turns", values.turns ?? usual.turns),
    scale: usual.scale,
  };
  const starts = countOf("--starts", values.starts ?? 1);
  const names =
    values.only?.split(",") ?? Object.keys(workloads).filter((name) => !workloads[name]!.optional);
  const chosen = new Map(names.map((name) => [name, workloadOf(name, values.against)]));
  process.stdout.write(
    `Node.js ${process.versions.node}, after ${sizes.warmUp} messages for each process. CPU times, counts and bytes are for each message.\n` +
      `Figures are medians of ${starts * sizes.turns} turns, with the middle half of the turns in brackets.\n`,
  );
  for (const [name, workload] of chosen) {
    const began = performance.now();
    const measureOnce = (): Promise<Measured[]> =>
      workload.by === "kafka"
        ? withKafka((brokers) => measure(workload, sizes, brokers))
        : measure(workload, sizes);
    const measured = await measureOnce();
    for (let start = 1; start < starts; start++)
      for (const [at, { samples }] of (await measureOnce()).entries()) measured[at]!.samples.push(...samples);
    const seconds = Math.round((performance.now() - began) / 1_000);
    process.stdout.write(`\n${name}: ${workload.title} (${seconds} s)\n${report(measured)}\n`);
  }
}

/** Reads the value of a flag that must be a whole number above 0. */
export function countOf(flag: string, given: string | number): number {
  const count = Number(given);
  if (!Number.isInteger(count) || count < 1)
    throw new Error(`${flag} must be a whole number above 0, not "${given}".`);
  return count;
}

function workloadOf(name: string, commit: string | undefined): Workload {
  const workload = workloads[name];
  if (workload === undefined)
    throw new Error(`There is no workload "${name}". Choose from ${Object.keys(workloads).join(", ")}.`);
  if (commit === undefined) return workload;
  // With only two sides, both wait equally long between their turns.
  const own = workload.sides[0]!;
  return { ...workload, sides: [own, { ...own, name: commit, commit }] };
}
