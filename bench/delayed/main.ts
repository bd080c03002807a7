// Compares a service whose queue is empty with one that has many messages which are not due yet.
import { setTimeout as sleep } from "node:timers/promises";
import { doctor } from "../../src/index.ts";
import { createCleanup } from "../../src/inbox/maintenance/cleanup.ts";
import { usualPace } from "../../src/inbox/maintenance/effort.ts";
import { measureStore } from "../../src/integrations/telemetry/measure-store.ts";
import { createLog } from "../../src/observe/log.ts";
import { Tally } from "../../src/observe/tally.ts";
import { progress } from "../progress.ts";
import { benchServer, median } from "../setup.ts";
import { openBilling, type Billing, type Usage } from "./billing.ts";

const sizes = {
  full: { later: 1_000_000, idleMs: 60_000, alone: 30, turns: 9, due: 2_000 },
  quick: { later: 10_000, idleMs: 3_000, alone: 3, turns: 1, due: 200 },
};
const dayMs = 86_400_000;
const atOnce = 5_000;
/** Lone messages are so far apart that the relay is back at its slowest pace. */
const apartMs = 1_237;

/** Jobs that a service runs less often than once a minute, or only if it has `onProblem` or metrics. */
const jobs: Readonly<Record<string, (side: Billing) => Promise<unknown>>> = {
  "a cleanup": ({ store }) =>
    createCleanup({ store, log: createLog(console) }, { ...usualPace, busyPercent: 100 }).once(),
  "the doctor": ({ store }) => doctor(store),
  "the metrics": ({ store }) => measureStore(store, new Tally()),
};

type Sides = readonly [empty: Billing, full: Billing];

/** `npm run bench -- delayed [--quick]` */
export async function benchDelayed({ quick }: { readonly quick: boolean }): Promise<void> {
  const { later, idleMs, alone, turns, due } = sizes[quick ? "quick" : "full"];
  const server = await benchServer({
    shared_preload_libraries: "pg_stat_statements",
    "pg_stat_statements.track_planning": "on",
  });
  try {
    await using empty = await openBilling(server.url, "empty");
    await using full = await openBilling(server.url, "full");
    const sides: Sides = [empty, full];
    for (const side of sides) await side.start();
    await fill(full, later);
    for (const side of sides) await side.vacuum();
    console.log(
      `Each line has the figure with an empty queue, with ${later} later messages, and their ratio.`,
    );

    await sleep(idleMs / 4);
    const idle = await Promise.all(sides.map((side) => usageOf(side, () => sleep(idleMs))));
    printUsage(`${idleMs / 1_000} idle seconds`, idle);
    await measureLone(sides, alone);
    await measureMany(sides, turns, due);
    // Otherwise the polls of the services would count too.
    for (const side of sides) await side.stop();
    for (const [name, job] of Object.entries(jobs))
      for (const run of ["first run", "later run"])
        printUsage(`${name}, ${run}`, [await usageOf(empty, job), await usageOf(full, job)]);
  } finally {
    await server.stop();
  }
}

/** The messages are due at even distances, from tomorrow on and for 30 days. */
async function fill(side: Billing, count: number): Promise<void> {
  const tomorrow = Date.now() + dayMs;
  for (let from = 0; from < count; from += atOnce) {
    progress(`${from} of ${count} messages`);
    await side.request(
      Array.from({ length: atOnce }, (_, n) => tomorrow + Math.round((30 * dayMs * (from + n)) / count)),
    );
  }
  progress("");
}

async function usageOf(side: Billing, work: (side: Billing) => Promise<unknown>): Promise<Usage> {
  const before = await side.usage();
  await work(side);
  const { statements, blocks, ms } = await side.usage();
  return { statements: statements - before.statements, blocks: blocks - before.blocks, ms: ms - before.ms };
}

async function measureLone(sides: Sides, count: number): Promise<void> {
  const times = Array.from({ length: count }, (_, n) => Date.now() + (n + 1) * apartMs);
  const delays = await Promise.all(sides.map((side) => side.remind(times)));
  const longest = delays.map((own) => Math.max(...own));
  console.log(
    `a lone message begins after: median ${compare(delays.map(median))} ms; at most ${compare(longest)} ms`,
  );
}

/** The sides take turns, so that both meet the same noise. The first turn only warms them up. */
async function measureMany(sides: Sides, turns: number, count: number): Promise<void> {
  const results = sides.map((): (Usage & { readonly rate: number })[] => []);
  for (let turn = 0; turn <= turns; turn++)
    for (const [at, side] of sides.entries()) {
      let lastMs = 0;
      const usage = await usageOf(side, async () => {
        lastMs = Math.max(...(await side.remind(Array<number>(count).fill(Date.now() + 500))));
      });
      if (turn > 0) results[at]!.push({ ...usage, rate: (1_000 * count) / lastMs });
    }
  const medians = (field: keyof Usage | "rate"): number[] =>
    results.map((own) => median(own.map((result) => result[field])));
  const [statements, blocks, ms] = [medians("statements"), medians("blocks"), medians("ms")];
  printUsage(
    `${count} due messages`,
    sides.map((_, at) => ({ statements: statements[at]!, blocks: blocks[at]!, ms: ms[at]! })),
  );
  console.log(`due messages a second: ${compare(medians("rate"))}`);
}

function printUsage(name: string, usages: readonly Usage[]): void {
  const fields = (["statements", "blocks", "ms"] as const).map(
    (field) => `${compare(usages.map((usage) => usage[field]))} ${field}`,
  );
  console.log(`${name}: ${fields.join("; ")}`);
}

const compare = ([empty = 0, full = 0]: readonly number[]): string =>
  `${Math.round(empty)} and ${Math.round(full)} (${(full / empty).toFixed(2)})`;
