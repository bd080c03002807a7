import type { DriverConnection } from "../drivers/driver.ts";
import type { Store } from "../store.ts";

/** Much longer than a question takes. A schema that does not answer then is locked, or on a node that hangs. */
export const longestAnswerMs = 2_000;

/** Begins a transaction in which the server cancels every statement that takes too long. */
export function beginInTime(connection: DriverConnection, answerMs: number = longestAnswerMs): void {
  void connection.query("begin");
  void connection.query(`set local statement_timeout = ${answerMs}`);
}

/**
 * The same store for single questions. Without a limit, a schema that hangs would soon have all connections of the pool: one for each
 * question that someone asked.
 */
export const inTime = (store: Store, answerMs?: number): Store => ({
  ...store,
  async connect(timeoutMs) {
    const connection = await store.connect(timeoutMs);
    beginInTime(connection, answerMs);
    const release = (): void =>
      void connection.query("commit").then(
        () => connection.release(),
        () => connection.discard(),
      );
    return { ...connection, release };
  },
});
