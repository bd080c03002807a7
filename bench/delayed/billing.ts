import pg from "pg";
import { defineConsumer, migrate, postgres, sql, type Store } from "../../src/index.ts";
import { admin } from "../setup.ts";

/** What a database has done so far. */
export interface Usage {
  readonly statements: number;
  readonly blocks: number;
  /** For planning and running the statements. */
  readonly ms: number;
}

/** A service that reminds customers, in a database of its own. */
export interface Billing extends AsyncDisposable {
  readonly store: Store;
  start(): Promise<void>;
  stop(): Promise<void>;
  /** Requests a reminder for each time, in one transaction. */
  request(times: readonly number[]): Promise<void>;
  /** Requests reminders, and resolves with how many milliseconds after its time each handler began. */
  remind(times: readonly number[]): Promise<readonly number[]>;
  usage(): Promise<Usage>;
  vacuum(): Promise<void>;
}

const usageSql = `
select coalesce(sum(calls), 0)::float8 as statements, coalesce(sum(shared_blks_hit + shared_blks_read), 0)::float8 as blocks,
       coalesce(sum(total_plan_time + total_exec_time), 0)::float8 as ms
  from pg_stat_statements where toplevel and dbid = (select oid from pg_database where datname = $1)`;

/** The server must have loaded `pg_stat_statements`. */
export async function openBilling(serverUrl: string, name: string): Promise<Billing> {
  const database = `bench_delayed_${process.pid}_${name}`;
  await admin(serverUrl, [
    "create extension if not exists pg_stat_statements",
    `create database ${database}`,
  ]);
  const url = Object.assign(new URL(serverUrl), { pathname: `/${database}` }).href;
  // The database may be dropped while its last connection is still closing.
  const pool = new pg.Pool({ connectionString: url }).on("error", () => undefined);
  const watcher = new pg.Pool({ connectionString: serverUrl, max: 1 });
  await migrate(pool);
  await pool.query("create table reminder (invoice text)");
  let requested = 0;
  let onBegin = (_lateMs: number): void => undefined;
  const consumer = defineConsumer({
    name: "billing",
    pool,
    routes: {
      remind: {
        handler(message) {
          onBegin(Date.now() - (message.json() as number));
          return sql`insert into reminder values (${message.id})`;
        },
      },
    },
    destinations: { remind: { route: "remind" } },
  });
  let service: AsyncDisposable | undefined;

  async function request(times: readonly number[]): Promise<void> {
    const effects = times.map((at) => {
      const id = `invoice/${++requested}`;
      return { destination: "remind" as const, id, key: id, notBefore: new Date(at), json: at };
    });
    const client = await pool.connect();
    try {
      await client.query("begin");
      await consumer.outbox.sendAll(client, effects);
      await client.query("commit");
    } finally {
      client.release();
    }
  }

  return {
    store: postgres(pool),
    async start() {
      service = await consumer.start({ port: false });
    },
    stop: async () => service?.[Symbol.asyncDispose](),
    request,
    async remind(times) {
      const delays: number[] = [];
      const { promise, resolve } = Promise.withResolvers<readonly number[]>();
      onBegin = (lateMs) => {
        if (delays.push(lateMs) === times.length) resolve(delays);
      };
      await request(times);
      return promise;
    },
    usage: async () => (await watcher.query<Usage>(usageSql, [database])).rows[0]!,
    vacuum: () => admin(url, ["vacuum analyze"]),
    async [Symbol.asyncDispose]() {
      await service?.[Symbol.asyncDispose]();
      await Promise.all([pool.end(), watcher.end()]);
      await admin(serverUrl, [`drop database ${database} with (force)`]);
    },
  };
}
