import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { seededRandom } from "../../../examples/demo/random.ts";
import { bundle } from "../../../scripts/bundle.ts";
import { postgres } from "../../../src/index.ts";
import { Books } from "./books.ts";
import { disturb, type Disturbances } from "./faults.ts";
import { growthOf, percentile, processSample, type Growth, type Sample } from "./growth.ts";
import { createOperator } from "./operator.ts";
import { startServices, type Services } from "./services.ts";
import { openStage, type Stage } from "./stage.ts";
import { startTimetable } from "./timetable.ts";

export interface SoakOptions {
  readonly minutes: number;
  /** Kills of services, the broker and the database, and failovers, together. */
  readonly kills: number;
  /** Payments a second. */
  readonly rate: number;
  readonly seed: number;
  readonly log: (text: string) => void;
}

export interface SoakReport extends Disturbances {
  readonly payments: number;
  readonly lost: number;
  readonly doubled: number;
  readonly growth: Readonly<Record<string, Growth>>;
  /** What went to quarantine though nothing was wrong with it, by code. It was retried. */
  readonly surprises: Readonly<Record<string, number>>;
  /** Anything else that does not fit, in words. */
  readonly wrong: readonly string[];
}

/** `accounting` applies the payments, and sends their receipts. `consume` and `relay` each do one half of that. `archive` keeps the receipts. */
const roles = ["accounting", "consume", "relay", "archive"];
const settleTimeoutMs = 5 * 60_000;
const samplesInRun = 120;
const leastSampleMs = 5_000;

/** Lets payments go through services, a broker and a database that are all killed, and looks for what is lost, doubled or grows. */
export async function soak({ minutes, kills, rate, seed, log }: SoakOptions): Promise<SoakReport> {
  const random = seededRandom(seed);
  const stage = await openStage();
  let services: Services | undefined;
  try {
    const program = await bundle(join(import.meta.dirname, "service.ts"));
    services = startServices(program, roles, stage.environment, log);
    const books = new Books(stage.pool, random);
    const operator = createOperator(postgres(stage.pool));
    const { survivor, unexpected } = services;
    const timetable = startTimetable(minutes, random, log);
    const { every, running, totalMs } = timetable;

    const done: Disturbances = { kills: {}, rotations: 0, upgrades: 0 };
    const samples: Sample[] = [];
    let took: number[] = [];
    async function takeSample(): Promise<void> {
      const sample = { ...(await databaseSample(stage)), lag: await stage.lag() };
      const latencies = { p50Ms: percentile(took, 0.5), p99Ms: percentile(took, 0.99) };
      took = [];
      if (running()) samples.push({ ...processSample(survivor.pid!), ...sample, ...latencies });
      const { applied, open, doubled } = books;
      log(JSON.stringify({ ...done.kills, applied, open, doubled, ...samples.at(-1) }));
    }
    let settled = false;
    const unsettled = (): boolean => !settled;
    const watching = Promise.all([
      every(500, async () => void took.push(...(await books.compare())), unsettled),
      every(2_000, () => operator.decide(), unsettled),
      every(Math.max(totalMs / samplesInRun, leastSampleMs), takeSample, unsettled),
    ]);

    await Promise.all([
      disturb({ stage, services, timetable, random, kills, done }),
      every(1_000 / rate, async () => {
        const payment = books.next();
        void stage.publish(payment);
        if (random.chance(0.03)) void sleep(random.whole(200, 3_000)).then(() => stage.publish(payment));
      }),
    ]);
    const late = performance.now() + settleTimeoutMs;
    while (performance.now() < late && (books.open > 0 || (await operator.decide().catch(() => 1)) > 0))
      await sleep(500);
    settled = true;
    await watching;

    if (books.open > 0) log(`soak: lost ${JSON.stringify(books.openPayments(100))}`);
    return {
      ...done,
      payments: books.applied,
      lost: books.open,
      doubled: books.doubled,
      growth: growthOf(samples),
      surprises: operator.surprises,
      wrong: [
        ...unexpected,
        ...((await books.balanced()) ? [] : ["The balances are not the sum of the payments."]),
      ],
    };
  } finally {
    await services?.stop();
    await stage.close();
  }
}

/** How many bytes the inbox needs for each id that it keeps, and how many connections the survivor holds. */
async function databaseSample({ pool }: Stage): Promise<Sample> {
  const { rows } = await pool.query<Sample>(`
    select (select count(*) from pg_stat_activity where application_name = 'survivor')::int as connections,
           (select sum(pg_total_relation_size(c.oid)) from pg_class c where c.relnamespace = 'inbox'::regnamespace and c.relkind = 'r')::float8
             / greatest(1, (select count(*) from inbox.message) + (select count(*) from inbox.message_closed)) as "bytesPerId"`);
  return rows[0]!;
}
