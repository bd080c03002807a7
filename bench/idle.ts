import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import pg from "pg";
import { defineConsumer, formats, migrate, sent } from "../src/index.ts";
import { admin, benchServer, median } from "./setup.ts";

interface Job {
  readonly routes: number;
  readonly destinations: number;
  /** How long the service is left alone, and then how long it is measured. */
  readonly ms: number;
}

interface Figures {
  readonly perSecond: number;
  readonly connections: number;
}

const figuresSql = `
select (xact_commit + xact_rollback)::float8 as transactions,
       (select count(*)::int from pg_stat_activity a where a.datname = $1 and backend_type = 'client backend') as connections
  from pg_stat_database where datname = $1`;

/** `npm run bench -- idle [--routes N] [--destinations N] [--quick]`: the transactions and connections of a service that gets no message. */
export async function benchIdle(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      routes: { type: "string", multiple: true, default: ["1", "50"] },
      destinations: { type: "string", default: "1" },
      quick: { type: "boolean", default: false },
    },
  });
  const server = await benchServer();
  try {
    for (const routes of values.routes.map(Number)) {
      const job = { routes, destinations: Number(values.destinations), ms: values.quick ? 3_000 : 30_000 };
      // The services have a database each, and hardly use the processor, so they run at the same time.
      const rounds = values.quick ? [1] : [1, 2, 3];
      const all = await Promise.all(rounds.map((round) => inNewDatabase(server.url, round, job)));
      const perSecond = median(all.map((one) => one.perSecond)).toFixed(1);
      const connections = median(all.map((one) => one.connections));
      console.log(`routes: ${routes}. ${perSecond} transactions a second; ${connections} connections`);
    }
  } finally {
    await server.stop();
  }
}

async function inNewDatabase(serverUrl: string, round: number, job: Job): Promise<Figures> {
  const database = `bench_idle_${process.pid}_${round}`;
  await admin(serverUrl, [`create database ${database}`]);
  const url = Object.assign(new URL(serverUrl), { pathname: `/${database}` }).href;
  // The database may be dropped while its last connection is still closing.
  const pool = new pg.Pool({ connectionString: url }).on("error", () => undefined);
  const watcher = new pg.Pool({ connectionString: serverUrl, max: 1 });
  const read = async (): Promise<{ transactions: number; connections: number }> =>
    (await watcher.query<{ transactions: number; connections: number }>(figuresSql, [database])).rows[0]!;
  try {
    await migrate(pool);
    await using _service = await idleConsumer(pool, job).start({ port: false });
    await sleep(job.ms);
    const before = await read();
    await sleep(job.ms);
    const { transactions, connections } = await read();
    return { perSecond: (1_000 * (transactions - before.transactions)) / job.ms, connections };
  } finally {
    await Promise.all([pool.end(), watcher.end()]);
    await admin(serverUrl, [`drop database ${database} with (force)`]);
  }
}

const named = <Value>(count: number, make: (name: string) => Value): Record<string, Value> =>
  Object.fromEntries(Array.from({ length: count }, (_, at) => [`n${at}`, make(`n${at}`)]));

const idleConsumer = (pool: pg.Pool, { routes, destinations }: Job) =>
  defineConsumer({
    name: "idle",
    pool,
    routes: named(routes, (producer) => ({
      webhook: { keepFailed: true, verify: false as const },
      format: formats.json({ producer, idPath: "/id" }),
      handler: () => undefined,
    })),
    destinations: named(destinations, () => () => sent()),
  });
