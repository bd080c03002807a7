import pg from "pg";
import { migrate } from "transactional-inbox";
import { runsTableSql } from "../../later/runs.ts";
import { dayMs } from "../../simulation/protocol.ts";
import { Clock } from "../../simulation/world/clock.ts";
import { tenant, type Booking } from "./journal.ts";
import { Line } from "./line.ts";

export const schemasOf = (areMany: boolean): readonly string[] =>
  areMany ? ["inbox", `tenant_${tenant}`] : ["inbox"];

const urlOf = (server: string, name: string): string =>
  Object.assign(new URL(server), { pathname: name }).href;

const poolOf = (url: string): pg.Pool =>
  new pg.Pool({
    connectionString: url,
    max: 3,
    idleTimeoutMillis: 0,
    options: "-c default_transaction_read_only=off",
  }).on("error", () => undefined);

async function onServer(server: string, statement: string): Promise<void> {
  const pool = poolOf(server);
  await pool.query(statement).finally(() => pool.end());
}

/** Makes the two databases that cases copy: `NAME_1` with one schema, and `NAME_2` with a tenant's too. */
export async function createTemplates(server: string, name: string): Promise<void> {
  for (const schemas of [schemasOf(false), schemasOf(true)]) {
    await onServer(server, `create database ${name}_${schemas.length}`);
    const pool = poolOf(urlOf(server, `${name}_${schemas.length}`));
    const clock = new Clock(pool);
    await clock.install();
    await clock.jump(Math.round((Date.now() - clock.now()) / dayMs) * dayMs);
    for (const schema of schemas) await migrate(pool, { schema });
    await pool.query(
      "create table booking (n serial, id text, key text, by text, at int, answer text, seen int)",
    );
    await pool.query("create table followed (id text)");
    await pool.query(runsTableSql("public"));
    await pool.end();
  }
}

/** The database of one case. The product reaches it through `line`, and the oracle directly. */
export class Database {
  readonly url: string;
  readonly line: Line;
  readonly clock: Clock;
  readonly #server: string;
  readonly #name: string;
  readonly #pool: pg.Pool;
  readonly #locks = new Map<string, pg.PoolClient>();

  constructor(server: string, name: string) {
    this.#server = server;
    this.#name = name;
    this.url = urlOf(server, name);
    this.#pool = poolOf(this.url);
    this.line = new Line(this.url);
    this.clock = new Clock(this.#pool);
  }

  async create(template: string): Promise<void> {
    await onServer(this.#server, `create database ${this.#name} template ${template}`);
    await this.line.open();
  }

  /** The database goes with its server. Dropping it would take a checkpoint, and disturb the sessions of all other cases. */
  async close(): Promise<void> {
    this.line.close();
    for (const client of this.#locks.values()) client.release(true);
    await this.#pool.end();
  }

  async rows<Row extends object>(statement: string, ...values: unknown[]): Promise<readonly Row[]> {
    return (await this.#pool.query<Row>(statement, values)).rows;
  }

  /** In the order in which they were written. */
  bookings(): Promise<readonly Booking[]> {
    return this.rows("select * from booking order by n");
  }

  async tablesOf(schemas: readonly string[], leastBytes = 0): Promise<readonly string[]> {
    // The size of another table could wait for its lock.
    const list = `select oid::regclass::text as name from pg_class
      where case when relkind = 'r' and relnamespace = any ($1::regnamespace[]) then pg_relation_size(oid) >= $2 end`;
    return (await this.rows<{ name: string }>(list, schemas, leastBytes)).map(({ name }) => name);
  }

  /** The rows of each table that has any, as text. */
  async dump(
    schemas: readonly string[],
    exceptWaiting?: string,
  ): Promise<readonly { table: string; text: string }[]> {
    const found = [];
    // One statement for all tables could deadlock with a rotation.
    for (const table of await this.tablesOf(schemas, 1)) {
      const where =
        exceptWaiting && table.endsWith(".waiting")
          ? `where message_id is distinct from '${exceptWaiting}'`
          : "";
      found.push({ table, text: JSON.stringify(await this.rows(`select r::text from ${table} r ${where}`)) });
    }
    return found;
  }

  /** Takes all locks at once or none, so that no statement of the product ends in a deadlock with it. */
  async lock(name: string, tables: readonly string[]): Promise<void> {
    const client = await this.#pool.connect();
    this.#locks.set(name, client);
    const tryToLock = `begin; set local lock_timeout = 20; lock table ${tables.join()}`;
    while (!(await client.query(tryToLock).catch(() => false)))
      await client.query("rollback; select pg_sleep(0.05)");
  }

  async unlock(name: string): Promise<void> {
    const client = this.#locks.get(name)!;
    this.#locks.delete(name);
    await client.query("commit").finally(() => client.release());
  }

  async setReadOnly(isReadOnly: boolean): Promise<void> {
    await onServer(
      this.#server,
      `alter database ${this.#name} set default_transaction_read_only = ${isReadOnly}`,
    );
    this.line.cut();
  }
}
