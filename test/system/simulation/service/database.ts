import pg from "pg";
import { core } from "../product.ts";
import type { Start } from "../protocol.ts";
import type { Setup } from "../setup.ts";
import type { Application } from "./application.ts";
import { useBeside } from "./neighbour.ts";

type Query = (text: string) => Promise<unknown>;

/** The pool of a process, and its ORM if it has one. */
export interface Database extends Pick<Application, "throughOrm"> {
  readonly pool: unknown;
  /** Runs a query of the application on the pool. */
  readonly query: Query;
  /** Runs work in a transaction of the application. It rolls back if the work throws. */
  readonly inTransaction: (work: (tx: unknown, query: Query) => Promise<void>) => Promise<unknown>;
  readonly orm?: unknown;
}

/** Loads only the client that the setup names, because a process must start quickly. */
export async function openDatabase({ setup, databaseUrl, name }: Start): Promise<Database> {
  if (setup.client === "postgres.js") {
    const { default: postgres } = await import("postgres");
    const connection = { application_name: name };
    const pool = postgres(databaseUrl, {
      max: setup.poolSize,
      connection,
      backoff: () => 0.05,
      onnotice: () => undefined,
    });
    const query: Database["query"] = (text) => pool.unsafe(text);
    const inTransaction: Database["inTransaction"] = (work) =>
      pool.begin((tx) => work(tx, (text) => tx.unsafe(text)));
    if (setup.joined !== true) return { pool, query, inTransaction };
    const orm = core.joined(pool);
    return {
      pool,
      query,
      inTransaction,
      orm,
      throughOrm: (_, text, values) => orm.begin((tx) => tx.unsafe(text, values as string[])),
    };
  }
  const pool = new pg.Pool({
    connectionString: databaseUrl,
    max: setup.poolSize,
    idleTimeoutMillis: 0,
    application_name: name,
    pipeline: setup.neighbour,
  });
  // Its connections are cut.
  pool.on("error", () => undefined);
  if (setup.neighbour) void useBeside(pool);
  const orm = await ormOf(setup.client, pool, databaseUrl);
  return {
    pool,
    query: (text) => pool.query(text),
    inTransaction: (work) => inTransactionOf(pool, work),
    ...(setup.joined === true ? join(setup, orm) : orm),
  };
}

async function inTransactionOf(pool: pg.Pool, work: Parameters<Database["inTransaction"]>[0]): Promise<void> {
  const client = await pool.connect();
  try {
    await client.query("begin");
    await work(client, (text) => client.query(text));
    await client.query("commit");
  } catch (error) {
    await client.query("rollback");
    throw error;
  } finally {
    client.release();
  }
}

type Orm = Pick<Database, "orm" | "throughOrm">;
type Work = (tx: unknown) => Promise<unknown>;

interface Transactions {
  transaction(): { execute(work: Work): Promise<unknown> };
  transaction(work: Work): Promise<unknown>;
}

/** Runs each statement in a transaction of the joined client, and leaves the handler's `db` unused. */
function join({ client }: Setup, plain: Orm): Orm {
  const orm = core.joined(plain.orm as Transactions);
  return {
    orm,
    throughOrm(_, text, values) {
      const work: Work = (tx) => plain.throughOrm!(tx, text, values);
      return client === "kysely" ? orm.transaction().execute(work) : orm.transaction(work);
    },
  };
}

async function ormOf(
  client: Exclude<Setup["client"], "postgres.js">,
  pool: pg.Pool,
  databaseUrl: string,
): Promise<Orm> {
  switch (client) {
    case "pg":
      return {};
    case "drizzle": {
      const [{ drizzle }, { sql }] = await Promise.all([
        import("drizzle-orm/node-postgres"),
        import("drizzle-orm/sql"),
      ]);
      const orm = drizzle(pool);
      const parts = (text: string): TemplateStringsArray =>
        text.split(/\$\d+/) as unknown as TemplateStringsArray;
      return {
        orm,
        throughOrm: async (db, text, values) => (db as typeof orm).execute(sql(parts(text), ...values)),
      };
    }
    case "kysely": {
      const { CompiledQuery, Kysely, PostgresDialect } = await import("kysely");
      const orm = new Kysely({ dialect: new PostgresDialect({ pool }) });
      return {
        orm,
        throughOrm: (db, text, values) =>
          (db as typeof orm).executeQuery(CompiledQuery.raw(text, [...values])),
      };
    }
    case "knex": {
      const { default: knex } = await import("knex");
      const orm = knex({ client: "pg", connection: databaseUrl });
      return {
        orm,
        throughOrm: async (db, text, values) =>
          (await (db as typeof orm).raw(text.replaceAll(/\$\d+/g, "?"), values as string[])) as unknown,
      };
    }
  }
}
