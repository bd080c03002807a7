import postgres from "postgres";
import { onTestEnd, type Scope } from "./cleanup.ts";

type Settle = (value: unknown) => unknown;

interface Query {
  readonly strings: readonly string[];
  then: (this: Query, done: Settle, failed?: Settle) => unknown;
}

/**
 * If the server dies while postgres.js 3.4 reads the array types on a new connection, the driver has an unhandled rejection: see
 * docs/advanced/drivers.md. This hides that one rejection until the test ends. Any other still fails the test.
 */
export function hideStrayRejection(t: Scope): void {
  // A query is sent only when someone waits for it, so this opens no connection.
  const queries = Object.getPrototypeOf(postgres().unsafe("")) as Query;
  const { then } = queries;
  queries.then = function (done, failed) {
    const readsTypes = this.strings[0]?.includes("select b.oid, b.typarray") === true;
    return then.call(this, done, readsTypes ? () => done([]) : failed);
  };
  onTestEnd(t, () => void (queries.then = then));
}
