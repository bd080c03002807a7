import type { PostgresJsConnection } from "./postgres-js-client.ts";

/** How many connections of a `postgres` client are open and idle, as far as the adapter has seen them. */
export interface OpenConnections {
  size(): number;
  isWatched(connection: PostgresJsConnection): boolean;
  watch(connection: PostgresJsConnection): void;
}

/**
 * The client does not show its lists, but it starts and cancels an idle timer for each connection.
 *
 * Also makes the client's `end()` end connections that were reserved when it was called. Otherwise it waits for them forever.
 */
export function openConnections(): OpenConnections {
  const open = new Set<PostgresJsConnection>();
  const watched = new WeakSet<PostgresJsConnection>();
  return {
    size: () => open.size,
    isWatched: (connection) => watched.has(connection),
    watch(connection) {
      if (watched.has(connection)) return;
      watched.add(connection);
      const { idleTimer, end } = connection;
      let ending = false;
      connection.end = () => {
        ending = true;
        return end().finally(() => (ending = false));
      };
      connection.idleTimer = {
        start() {
          if (ending) return connection.terminate();
          open.add(connection);
          idleTimer.start();
        },
        cancel() {
          open.delete(connection);
          idleTimer.cancel();
        },
      };
    },
  };
}
