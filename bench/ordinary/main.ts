import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import Table from "cli-table3";
import pg from "pg";
import { installPgBoss } from "../pg-boss-package.ts";
import { progress } from "../progress.ts";
import { benchServer, median } from "../setup.ts";
import { startProgram, type RunningProgram } from "../start-program.ts";
import { bundleLibrary } from "../turns/library.ts";
import { show } from "../turns/report.ts";
import { createSideDatabase, type SideDatabase } from "../turns/side-database.ts";
import type { Job, Played, Traffic } from "./job.ts";

interface Side {
  readonly name: string;
  readonly database: SideDatabase;
  readonly program: RunningProgram<Traffic>;
  /** A session of the benchmark, which reads the statistics and holds the old snapshot. */
  readonly session: pg.Client;
}

const blocksSql = `
select sum(heap_blks_hit + heap_blks_read + coalesce(idx_blks_hit + idx_blks_read, 0))::float8 as blocks
  from pg_stat_clear_snapshot(), pg_statio_user_tables`;

/**
 * `npm run bench -- ordinary [--against COMMIT] [--snapshot] [--quick]` measures what a payment with a receipt costs at 1 and 10 a second.
 * With `--snapshot`, it measures at 10 a second, after 3,000 payments under an old snapshot.
 */
export async function benchOrdinary(args: string[]): Promise<void> {
  const flag = { type: "boolean" } as const;
  const { values } = parseArgs({
    args,
    options: { against: { type: "string" }, snapshot: flag, quick: flag },
  });
  const scale = values.quick ? 0.02 : 1;
  const head = ["a second", "", "PostgreSQL, ms", "Node.js, ms", "blocks", "median delay, ms"];
  const table = new Table({ head, style: { head: [], border: [], compact: true } });
  installPgBoss();
  const server = await benchServer();
  const sides: Side[] = [];
  try {
    for (const job of await jobsOf(values.against)) sides.push(await startSide(server.url, job));
    if (values.snapshot)
      for (const { session } of sides) await session.query("begin isolation level repeatable read; select 1");
    progress("warming up");
    const warmUp = trafficOf(40, (values.snapshot ? 75 : 15) * scale);
    await Promise.all(sides.map(({ program }) => program.ask(warmUp)));
    for (const perSecond of values.snapshot ? [10] : [10, 1]) {
      progress(`${perSecond} a second`);
      const traffic = trafficOf(perSecond, (perSecond === 1 ? 60 : 30) * scale);
      const leadIn = trafficOf(perSecond, 12 * scale);
      // The sides leave the processor mostly idle, so they run at the same time, and meet the same noise.
      const rows = await Promise.all(sides.map((side) => measure(side, leadIn, traffic)));
      table.push(...rows.map((row) => [perSecond, ...row]));
    }
  } finally {
    progress("");
    for (const { program, session, database } of sides) {
      await Promise.all([program.stop(), session.end()]);
      await database.drop();
    }
    await server.stop();
  }
  process.stdout.write(
    `Node.js ${process.versions.node}. Figures are for each payment.\n${table.toString()}\n`,
  );
}

async function jobsOf(against: string | undefined): Promise<readonly Omit<Job, "databaseUrl">[]> {
  const jobs: Omit<Job, "databaseUrl">[] = [];
  for (const commit of against === undefined ? [undefined] : [undefined, against]) {
    const library = pathToFileURL(await bundleLibrary(commit)).href;
    for (const way of ["webhook", "stored"] as const)
      jobs.push({ name: `${way}, ${commit ?? "checkout"}`, library, way });
  }
  return [...jobs, { name: "pg-boss", library: undefined, way: "stored" }];
}

async function startSide(serverUrl: string, side: Omit<Job, "databaseUrl">): Promise<Side> {
  const database = await createSideDatabase(serverUrl);
  const job: Job = { ...side, databaseUrl: database.url };
  const program = await startProgram<Traffic>(join(import.meta.dirname, "replica.ts"), job);
  const session = new pg.Client({ connectionString: database.url });
  await session.connect();
  return { name: side.name, database, program, session };
}

/** Payments come at random times. */
const trafficOf = (perSecond: number, seconds: number): Traffic => ({
  times: Array.from({ length: Math.ceil(perSecond * seconds) }, () => Math.random() * seconds * 1_000),
});

/** A session reports its blocks up to ten seconds late. After `leadIn`, that delay is the same at both ends of the measurement. */
async function measure(side: Side, leadIn: Traffic, traffic: Traffic): Promise<readonly string[]> {
  const { name, database, program, session } = side;
  const blocks = async (): Promise<number> =>
    (await session.query<{ blocks: number }>(blocksSql)).rows[0]!.blocks;
  await program.ask(leadIn);
  const blocksBefore = await blocks();
  const before = await database.usage();
  const { nodeUs, delays } = await program.ask<Played>(traffic);
  const { backends } = await database.usage();
  const serverUs = [...backends].reduce((sum, [pid, us]) => sum + us - (before.backends.get(pid) ?? 0), 0);
  const read = (await blocks()) - blocksBefore;
  const each = (us: number): string => show(us / 1_000 / delays.length, 2);
  return [name, each(serverUs), each(nodeUs), show(read / delays.length), show(median(delays))];
}
