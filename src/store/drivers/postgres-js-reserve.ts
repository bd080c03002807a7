import type { PostgresJsLike, PostgresJsReserved } from "./postgres-js-client.ts";
import type { OpenConnections } from "./postgres-js-open.ts";

const lookMs = 50;

/**
 * The client's `reserve()`, for `postgres` 3.4. When a connection closes, that version forgets the call that has waited longest.
 * It serves calls in order, so a call was forgotten if a later one was served, or a connection is idle. It is then made again.
 * `query` runs any statement on the client.
 */
export function reserveSurely(
  sql: PostgresJsLike,
  open: OpenConnections,
  query: () => Promise<void>,
): () => Promise<PostgresJsReserved> {
  let asked = 0;
  let lastServed = 0;
  async function ask(): Promise<PostgresJsReserved> {
    const number = ++asked;
    let look: NodeJS.Timeout | undefined;
    try {
      return await new Promise<PostgresJsReserved>((resolve, reject) => {
        let isForgotten = false;
        if (open.size() === 0)
          look = setInterval(() => {
            if (lastServed < number && open.size() === 0) return;
            isForgotten = true;
            clearInterval(look);
            // A query fails if the client has ended meanwhile. `reserve()` would connect again, and keep the process alive.
            resolve(query().then(ask));
          }, lookMs).unref();
        sql.reserve().then((handle) => {
          lastServed = Math.max(lastServed, number);
          if (isForgotten) handle.release();
          else resolve(handle);
        }, reject);
      });
    } finally {
      clearInterval(look);
    }
  }
  return ask;
}
