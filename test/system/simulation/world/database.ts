import pg from "pg";
import { runsTableSql } from "../../later/runs.ts";
import { schemaOf } from "../protocol.ts";
import type { Product } from "../release.ts";
import type { Setup } from "../setup.ts";

/** A row of the business table: one committed run of a handler. */
export interface Booking {
  readonly by: string;
  readonly id: string;
  readonly key: string;
  readonly version: number;
  readonly amount: number;
  /** Whose handler wrote it. */
  readonly way: string;
  readonly process: number;
  /** How many rows of its key the handler saw, if it looked. */
  readonly seen: number | null;
  /** The message of its key whose `afterCommit` callback had run last in the process. */
  readonly cached: string | null;
  readonly stamp: string | null;
  /** When its handler ran, by `now`. */
  readonly at: number;
  readonly transaction: string;
}

/** The schemas of one history. It drops only what it has created. */
export class Database {
  readonly pool: pg.Pool;
  /** All schemas with an inbox. A pause is made in the first. */
  readonly schemas: readonly string[];
  readonly #business: readonly string[];
  readonly #created: string[] = [];
  #distributed: readonly string[] = [];

  constructor(url: string, name: string, { tenants }: Setup) {
    this.pool = new pg.Pool({ connectionString: url, max: 8, idleTimeoutMillis: 0 });
    this.pool.on("error", () => undefined);
    this.#business = tenants.length === 0 ? [name] : tenants.map((tenant) => schemaOf(name, tenant));
    this.schemas = tenants.length === 0 ? [name] : ["inbox", ...this.#business];
  }

  /** On Citus, it also distributes the schemas. */
  async create(product: Product): Promise<void> {
    for (const schema of this.schemas) {
      await this.pool.query(`create schema ${schema}`);
      this.#created.push(schema);
    }
    await this.migrate(product);
    const citus = await this.pool.query("select from pg_extension where extname = 'citus'");
    for (const schema of this.#business) {
      // No unique key, so that a second commit can be seen. A column named like a view of the inbox would keep messages from sharing.
      await this.pool.query(`create table ${schema}.booking (
        n bigserial, by text, id text, key text, version int, amount int, way text, process int, earlier int, cached text, at float8, stamp timestamptz)`);
      await this.pool.query(`create table ${schema}.deferred (n int unique deferrable initially deferred)`);
      await this.pool.query(`create table ${schema}.followed (name text, at float8)`);
      await this.pool.query(runsTableSql(schema));
      if (citus.rowCount === 1) await this.pool.query("select citus_schema_distribute($1)", [schema]);
    }
    if (citus.rowCount === 1) this.#distributed = this.#business;
    // The tenants' tables are on workers, which must know those of `inbox`.
    if (citus.rowCount === 1 && this.schemas.includes("inbox"))
      await this.pool.query(`select citus_add_local_table_to_metadata(oid) from pg_class
        where relnamespace = 'inbox'::regnamespace and relkind = 'r'`);
  }

  async migrate({ core }: Product): Promise<void> {
    for (const schema of this.schemas) await core.migrate(this.pool, { schema });
    // docs/advanced/scaling.md: Citus has copied these tables, and the migration cannot tell that from a restore.
    for (const schema of this.#distributed)
      await this.pool.query(`update ${schema}.source set copy_name = $1 where copy_name = ''`, [
        (await this.pool.query<{ name: string }>(`select ${schema}.copy_name() as name`)).rows[0]!.name,
      ]);
  }

  /** The rows of each key are in the order in which they were written. */
  async bookings(): Promise<Booking[]> {
    const found: Booking[] = [];
    for (const schema of this.#business) {
      const columns =
        "by, id, key, version, amount, way, process, earlier as seen, cached, at, stamp::text, xmin::text as transaction";
      found.push(
        ...(await this.pool.query<Booking>(`select ${columns} from ${schema}.booking order by n`)).rows,
      );
    }
    return found;
  }

  /** The committed runs of the routes that destinations name. Their times come from `now`. */
  async followed(): Promise<{ name: string; at: number }[]> {
    const sql = this.#business.map((schema) => `select * from ${schema}.followed`).join(" union all ");
    return (await this.pool.query<{ name: string; at: number }>(sql)).rows;
  }

  /** Names the tables of the inbox that have this text, as text or as bytes. */
  async tablesWith(text: string): Promise<string[]> {
    const { rows } = await this.pool.query<{ name: string }>(
      "select oid::regclass::text as name from pg_class where relkind = 'r' and relnamespace::regnamespace::text = any ($1)",
      [this.schemas],
    );
    const searches = rows.map(({ name }) => `select '${name}' as name from ${name} t where t::text ~ $1`);
    const pattern = `${text}|${Buffer.from(text).toString("hex")}`;
    return (await this.pool.query<{ name: string }>(searches.join(" union "), [pattern])).rows.map(
      ({ name }) => name,
    );
  }

  /** Keeps handlers from writing, for 50 ms at a time. Messages gather meanwhile, so their shared transaction meets the next lock. */
  async lockBookings(times: number): Promise<void> {
    for (let i = 0; i < times; i++)
      await this.pool.query(
        `begin; lock table ${this.#business[0]}.booking in share mode; select pg_sleep(0.05); commit`,
      );
  }

  /** Holds the advisory lock with this name while `work` runs. */
  async withLock(name: string, work: () => Promise<void>): Promise<void> {
    const client = await this.pool.connect();
    try {
      await client.query("select pg_advisory_lock(hashtext($1))", [name]);
      await work();
    } finally {
      client.release(true);
    }
  }

  /** Locks the tables of one inbox while `work` runs. It takes all locks or none, so it causes no deadlock. */
  async withSchemaLocked(schema: string, work: () => Promise<void>): Promise<void> {
    const client = await this.pool.connect();
    try {
      const { rows } = await client.query<{ name: string }>(
        `select oid::regclass::text as name from pg_class
          where relkind = 'r' and relnamespace = $1::regnamespace and relname not in ('booking', 'deferred', 'followed')`,
        [schema],
      );
      await client.query(`begin; do $$ begin loop
        begin lock table ${rows.map(({ name }) => name).join()} nowait; return;
        exception when lock_not_available then perform pg_sleep(0.01); end;
      end loop; end $$`);
      await work();
    } finally {
      client.release(true);
    }
  }

  /** `last` runs when the schemas are gone. */
  async close(last?: () => Promise<void>): Promise<void> {
    try {
      for (const schema of this.#created) await this.pool.query(`drop schema ${schema} cascade`);
      await last?.();
    } finally {
      await this.pool.end();
    }
  }
}
