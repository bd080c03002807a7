import pg from "pg";
import { defineConsumer, migrate, type Consumer, type ConsumerDefinition } from "../../src/index.ts";
import { admin } from "../setup.ts";

/** A started service in a database of its own. */
export interface Service extends AsyncDisposable {
  readonly consumer: Consumer;
  /** Resolves with how many statements the database runs during `work`. */
  statementsOf(work: () => Promise<unknown>): Promise<number>;
}

export type Parts = Pick<ConsumerDefinition, "routes" | "destinations">;

const define = defineConsumer as (definition: ConsumerDefinition) => Consumer;

const statementsSql = `
select coalesce(sum(calls), 0)::float8 as statements
  from pg_stat_statements where toplevel and dbid = (select oid from pg_database where datname = $1)`;

/** Returns so many routes with one definition. */
export const routesLike = (count: number, route: Parts["routes"][string]): Parts["routes"] =>
  Object.fromEntries(Array.from({ length: count }, (_, n) => [`job${n}`, route]));

/** The server must have the extension `pg_stat_statements`. */
export async function startService(serverUrl: string, name: string, parts: Parts): Promise<Service> {
  const database = `bench_schedules_${process.pid}_${name}`;
  await admin(serverUrl, [`create database ${database}`]);
  const url = Object.assign(new URL(serverUrl), { pathname: `/${database}` }).href;
  // The database may be dropped while its last connection is still closing.
  const pool = new pg.Pool({ connectionString: url }).on("error", () => undefined);
  const watcher = new pg.Pool({ connectionString: serverUrl, max: 1 });
  await migrate(pool);
  const consumer = define({ name: "jobs", pool, ...parts });
  const started = await consumer.start({ port: false, signals: false });
  const statements = async (): Promise<number> =>
    (await watcher.query<{ statements: number }>(statementsSql, [database])).rows[0]!.statements;
  return {
    consumer,
    async statementsOf(work) {
      const before = await statements();
      await work();
      return (await statements()) - before;
    },
    async [Symbol.asyncDispose]() {
      await started.stop();
      await Promise.all([pool.end(), watcher.end()]);
      await admin(serverUrl, [`drop database ${database} with (force)`]);
    },
  };
}
