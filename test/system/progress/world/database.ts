import pg from "pg";
import { wallTime } from "./clock.ts";

const clocks = {
  clock_timestamp: "volatile",
  statement_timestamp: "stable",
  transaction_timestamp: "stable",
  now: "stable",
};

/** The inbox calls some clocks as `pg_catalog.now()`, so a search path would not do. A sequence is the same for all snapshots. */
const clockSql = Object.entries(clocks).map(
  ([name, volatility]) => `
    alter function pg_catalog.${name}() rename to real_${name};
    create function pg_catalog.${name}() returns timestamptz language sql ${volatility}
      return timestamptz 'epoch' + pg_sequence_last_value('public.virtual_ms') * interval '1 millisecond';`,
);

const vacuumEvery = 10;

/** The database of one player. Its clocks show the virtual time. Nothing here takes virtual time, so call it through `Network.outside`. */
export class Database {
  readonly url: string;
  readonly #client: pg.Client;
  #filledTables: readonly string[] = [];
  #shownTime = 0;
  #resets = 0;

  private constructor(url: string) {
    this.url = url;
    this.#client = new pg.Client(url);
  }

  /** Creates a database on the server, and lets `migrate` install the inbox. */
  static async create(serverUrl: string, migrate: (pool: pg.Pool) => Promise<unknown>): Promise<Database> {
    const name = `progress_${process.pid}`;
    const server = new pg.Client(serverUrl);
    await server.connect();
    await server.query(`create database ${name}`);
    await server.end();
    const database = new Database(Object.assign(new URL(serverUrl), { pathname: name }).href);
    await database.#install(migrate);
    return database;
  }

  async rows<Row extends object>(text: string, values?: unknown[]): Promise<Row[]> {
    return (await this.#client.query<Row>(text, values)).rows;
  }

  /** Sets the database's clocks to the virtual time. */
  async showTime(): Promise<void> {
    if (this.#shownTime === wallTime()) return;
    this.#shownTime = wallTime();
    await this.#client.query({
      name: "time",
      text: "select setval('virtual_ms', $1)",
      values: [this.#shownTime],
    });
  }

  /** Removes what a seed has left. `truncate` would make each connection plan its statements again. */
  async reset(): Promise<void> {
    await this.#client.query(this.#filledTables.map((table) => `delete from ${table};`).join(""));
    if (++this.#resets % vacuumEvery === 0) await this.#client.query(`vacuum ${this.#filledTables.join()}`);
  }

  async #install(migrate: (pool: pg.Pool) => Promise<unknown>): Promise<void> {
    await this.#client.connect();
    await this.#client.query(`
      create sequence virtual_ms;
      create table applied (turn bigint generated always as identity, id text not null);
      ${clockSql.join("")}
      set session_replication_role = replica`);
    await this.showTime();
    const pool = new pg.Pool({ connectionString: this.url });
    await migrate(pool);
    await pool.end();
    const tables = await this.rows<{ name: string }>(
      `select oid::regclass::text as name from pg_class
       where relkind in ('r', 'p') and not relispartition and relnamespace::regnamespace::text in ('inbox', 'public')`,
    );
    for (const { name } of tables)
      if ((await this.rows(`select from ${name} limit 1`)).length === 0)
        this.#filledTables = [...this.#filledTables, name];
  }
}
