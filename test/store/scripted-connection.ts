import { ignore } from "../../src/errors.ts";
import type { DriverConnection } from "../../src/store/drivers/driver.ts";
import type { QueryResult } from "../../src/store/statement.ts";

export interface ScriptedConnection extends DriverConnection {
  /** The text of each statement, and each `release` and `discard`, in order. */
  readonly calls: string[];
  /** Tells the listeners that the connection is lost. */
  lose(error: Error): void;
}

/** A connection without a server, for answers that PostgreSQL does not give on demand. */
export function scriptedConnection(
  answer: (text: string) => Partial<QueryResult> | Error = () => ({}),
): ScriptedConnection {
  const calls: string[] = [];
  const listeners: ((error: Error) => void)[] = [];
  return {
    calls,
    lose: (error) => listeners.forEach((listener) => listener(error)),
    query<Row>(text: string) {
      calls.push(text);
      const given = answer(text);
      const result =
        given instanceof Error
          ? Promise.reject(given)
          : Promise.resolve({ rows: [], rowCount: null, command: "", ...given } as QueryResult<Row>);
      result.catch(ignore);
      return result;
    },
    pid: () => 1,
    mayChain: () => true,
    status: () => "open",
    onLost: (listener) => void listeners.push(listener),
    release: () => void calls.push("release"),
    discard: () => void calls.push("discard"),
  };
}
