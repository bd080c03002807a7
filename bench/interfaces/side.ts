import pg from "pg";
import shop from "./programs/shop.ts";

/** What an interface has cost. */
export interface Cost {
  readonly nodeMs: number;
  /** For planning and running the statements. */
  readonly postgresMs: number;
  readonly blocks: number;
  readonly wallMs: number;
}

/** What measured work may say about itself. */
export interface Work {
  /** The CPU time of the process that did it, if that was another process. */
  readonly cpuMs?: number;
  /** How many messages or effects share the cost. Default: 1. */
  readonly items?: number;
}

/** The small or the large database, with a consumer of the built package. */
export interface Side extends AsyncDisposable {
  readonly project: string;
  readonly url: string;
  readonly shop: typeof shop;
  /** The application's own connections. */
  readonly pool: pg.Pool;
  measure(work: () => Promise<Work | void>): Promise<Cost>;
}

/** An interface of the product, and how to measure it. */
export interface Interface {
  readonly name: string;
  /** True if a second run would find other rows. */
  readonly once?: boolean | undefined;
  run(side: Side): Promise<Cost>;
}

const databaseSql = "(select oid from pg_database where datname = $1)";
const resetSql = `select pg_stat_statements_reset(0, ${databaseSql})`;
const usageSql = `
select coalesce(sum(total_plan_time + total_exec_time), 0)::float8 as "postgresMs",
       coalesce(sum(shared_blks_hit + shared_blks_read), 0)::float8 as blocks
  from pg_stat_statements(false) where toplevel and dbid = ${databaseSql}`;

/** Opens a database. `watcher` is connected to another one, which has the extension `pg_stat_statements`. */
export function openSide(project: string, url: string, watcher: pg.Client): Side {
  const database = new URL(url).pathname.slice(1);
  const consumer = shop.with({ url });
  const pool = new pg.Pool({ connectionString: url });
  return {
    project,
    url,
    shop: consumer,
    pool,
    async measure(work) {
      await watcher.query(resetSql, [database]);
      const [began, cpuBefore] = [performance.now(), process.cpuUsage()];
      const done = await work();
      const [wallMs, { user, system }] = [performance.now() - began, process.cpuUsage(cpuBefore)];
      const { cpuMs = (user + system) / 1_000, items = 1 } = done ?? {};
      if (items === 0) throw new Error("It found nothing to do.");
      const { rows } = await watcher.query<Pick<Cost, "postgresMs" | "blocks">>(usageSql, [database]);
      const { postgresMs, blocks } = rows[0]!;
      return {
        nodeMs: cpuMs / items,
        postgresMs: postgresMs / items,
        blocks: blocks / items,
        wallMs: wallMs / items,
      };
    },
    async [Symbol.asyncDispose]() {
      await Promise.all([consumer.close(), pool.end()]);
    },
  };
}
