import pg from "pg";
import type { Start } from "../protocol.ts";
import type { Setup } from "../setup.ts";
import type { Application } from "./application.ts";
import { useBeside } from "./neighbour.ts";

/** The pool of a process, and its ORM if it has one. */
export interface Database extends Pick<Application, "throughOrm"> {
  readonly pool: unknown;
  /** Runs a query of the application on the pool. */
  readonly query: (text: string) => Promise<unknown>;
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
    return { pool, query: (text) => pool.unsafe(text) };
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
  return { pool, query: (text) => pool.query(text), ...(await ormOf(setup.client, pool, databaseUrl)) };
}

async function ormOf(
  client: Exclude<Setup["client"], "postgres.js">,
  pool: pg.Pool,
  databaseUrl: string,
): Promise<Pick<Database, "orm" | "throughOrm">> {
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
