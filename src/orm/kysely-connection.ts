import type { Queries } from "./orm-kind.ts";

/** A statement as Kysely gives it to a connection. */
export interface CompiledQuery {
  readonly sql: string;
  readonly parameters: readonly unknown[];
}

/** The result that Kysely expects. */
export interface Answer {
  readonly rows: unknown[];
  readonly numAffectedRows?: bigint | undefined;
}

/** Kysely's `DatabaseConnection`. */
export interface Connection {
  executeQuery(query: CompiledQuery): Promise<Answer>;
  streamQuery(query: CompiledQuery): AsyncIterable<Answer>;
}

const changes = new Set(["INSERT", "UPDATE", "DELETE", "MERGE"]);

/** Returns a connection for Kysely that runs its statements in an open transaction. */
export function kyselyConnectionOn(tx: Queries): Connection {
  const connection: Connection = {
    async executeQuery({ sql, parameters }) {
      const { rows, rowCount, command, all } = await tx.query(sql as never, parameters);
      // Kysely finds no rows in a list of results.
      if (all !== undefined) return { rows: [] };
      return changes.has(command) ? { rows, numAffectedRows: BigInt(rowCount ?? 0) } : { rows };
    },
    async *streamQuery(query) {
      yield await connection.executeQuery(query);
    },
  };
  return connection;
}
