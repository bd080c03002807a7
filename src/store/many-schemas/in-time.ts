import type { StoreCore } from "../connection.ts";
import type { DriverConnection } from "../drivers/driver.ts";

/** Much longer than a question takes. A schema that does not answer then is locked, or on a node that hangs. */
export const longestAnswerMs = 2_000;

/** Begins a transaction in which the server cancels every statement that takes too long. */
export function beginInTime(connection: DriverConnection, answerMs: number = longestAnswerMs): void {
  void connection.query("begin");
  limitStatements(connection, answerMs);
}

const limitStatements = (connection: DriverConnection, answerMs: number): void =>
  void connection.query(`set local statement_timeout = ${answerMs}`);

/** Puts each statement into a transaction with the limit: that of the caller, or else one that ends with the release. */
function limited(connection: DriverConnection, answerMs: number): DriverConnection {
  let isInTransaction = false;
  return {
    ...connection,
    sharesTransaction: true,
    query<Row>(...statement: Parameters<DriverConnection["query"]>) {
      const [text] = statement;
      const begins = text.startsWith("begin");
      if (!isInTransaction && !begins) beginInTime(connection, answerMs);
      isInTransaction = text !== "commit" && text !== "rollback";
      const answer = connection.query<Row>(...statement);
      if (begins) limitStatements(connection, answerMs);
      return answer;
    },
    release() {
      if (!isInTransaction) return connection.release();
      void connection.query("commit").then(
        () => connection.release(),
        () => connection.discard(),
      );
    },
  };
}

/**
 * The same store for single questions. Without a limit, a schema that hangs would soon have all connections of the pool: one for each
 * question that someone asked.
 */
export const inTime = <Given extends StoreCore>(store: Given, answerMs: number = longestAnswerMs): Given => ({
  ...store,
  connect: async (timeoutMs?: number) => limited(await store.connect(timeoutMs), answerMs),
});
