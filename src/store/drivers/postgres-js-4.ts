import type { PostgresJsLike } from "./postgres-js-client.ts";

/** The connection object of `postgres` 4. */
export interface Connection4 {
  /** Rejects when the connection closes while it is reserved. */
  readonly lease: { readonly closed: Promise<never> };
  destroy(): void;
}

/** Version 4 has another pool, which needs none of the workarounds for that of version 3. */
export const isVersion4 = (sql: PostgresJsLike): boolean => "stats" in sql;

/**
 * Calls `onFound` when a query is given to its reserved connection. Version 4 has no public way to close such a connection, or to hear
 * of its end between two statements. Version 3 never sets this property.
 */
export function findConnection(
  query: object,
  onFound: (connection: Connection4) => void,
  onLost: (cause: unknown) => void,
): void {
  let found: Connection4 | undefined;
  Object.defineProperty(query, "connection", {
    get: () => found,
    set(connection: Connection4 | undefined) {
      found = connection;
      if (connection?.lease?.closed === undefined) return;
      connection.lease.closed.catch(onLost);
      onFound(connection);
    },
  });
}
