import { ignore, InboxError } from "../../errors.ts";
import type { Query } from "../../message/query.ts";
import { Permits } from "../../util/permits.ts";
import type { Driver } from "../drivers/driver.ts";
import type { QueryResult, Statement } from "../statement.ts";
import { LookupConnections } from "./lookup-connections.ts";
import { checkedStatement, runLookup } from "./run-lookup.ts";

/** Half of the connections, so that a flood or a locked table on one route leaves some for the others. */
const mostOfCaller = 2;
const mostConnections = 4;
const mostWaiting = 1_000;
/** How long a lookup waits for its turn and its connection. */
const waitMs = 5_000;

/** The lookups of one route or destination. */
interface Line {
  readonly permits: Permits;
  count: number;
}

const unavailable = (reason: string): InboxError =>
  new InboxError("store-unavailable", `A lookup was not run, because ${reason}.`);

/**
 * Runs the queries of `verify`, `principal` and `endpoint` on connections beside the pool. Anyone can cause them, so they share neither
 * the handlers' connections nor the spare one that stores webhooks.
 */
export class Lookups {
  readonly #connections: LookupConnections;
  readonly #permits = new Permits(mostConnections);
  readonly #lines = new Map<string, Line>();
  readonly #running = new Set<Promise<unknown>>();
  #isClosed = false;

  constructor(driver: Driver) {
    this.#connections = new LookupConnections(driver);
  }

  /** Returns the `query` of a route or a destination. `caller` tells it from the others. */
  queryOf(caller: string): Query {
    const line = this.#lines.getOrInsertComputed(caller, () => ({
      permits: new Permits(mostOfCaller),
      count: 0,
    }));
    return async <Row>(text: string | Statement, values?: readonly unknown[]) =>
      (await this.#inTurn(line, checkedStatement(text, values))) as QueryResult<Row>;
  }

  /** Lets the running lookups end, refuses all others, and closes the connections. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.allSettled(this.#running);
    await this.#connections.close();
  }

  #inTurn(line: Line, statement: Statement): Promise<QueryResult> {
    if (line.count >= mostOfCaller + mostWaiting) throw unavailable(`${mostWaiting} others were waiting`);
    const { promise, resolve, reject } = Promise.withResolvers<QueryResult>();
    const endAt = performance.now() + waitMs;
    let isLate = false;
    const timer = setTimeout(() => {
      isLate = true;
      reject(unavailable(`earlier lookups kept its connections for ${waitMs} ms`));
    }, waitMs);
    const run = async (): Promise<void> => {
      clearTimeout(timer);
      if (isLate) return;
      if (this.#isClosed) return reject(unavailable("the consumer is closed"));
      const running = this.#connections.with(Math.ceil(endAt - performance.now()), (connection) =>
        runLookup(connection, statement),
      );
      this.#running.add(running);
      await running.then(resolve, reject);
      this.#running.delete(running);
    };
    line.count++;
    line.permits
      .with(() => this.#permits.with(run))
      .finally(() => line.count--)
      .catch(ignore);
    return promise;
  }
}
