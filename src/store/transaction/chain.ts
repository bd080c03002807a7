import { ignore, InboxError } from "../../errors.ts";
import type { DriverConnection } from "../drivers/driver.ts";

/** After this, a connection goes back to its pool, which may want to replace it. */
const longestChainMs = 1_000;

/** A connection, and the one or two transactions that are on it. */
interface Link {
  readonly connection: DriverConnection;
  readonly takenAt: number;
  /** For each transaction, those who want to know if the connection is lost. */
  readonly users: Set<((error: Error) => void)[]>;
  lost: Error | undefined;
}

/**
 * Gives a lane's transactions their connections. A transaction that begins while the COMMIT of the previous one is on its way gets the same
 * connection. So that COMMIT travels with the next BEGIN and claim, and a message needs one round trip more than its handler, not three.
 */
export class Chain {
  readonly #count: { connections: number };
  /** Set from a COMMIT until its answer, or until the next transaction takes it. */
  #committing: Link | undefined;

  /** `count`: where it counts the connections that it has or has asked for. */
  constructor(count: { connections: number }) {
    this.#count = count;
  }

  /** Whether a transaction that begins now follows a COMMIT on its connection. */
  get open(): boolean {
    const link = this.#committing;
    if (link === undefined || link.lost !== undefined) return false;
    return performance.now() - link.takenAt < longestChainMs && link.connection.mayChain?.() === true;
  }

  /** The connection for the next transaction. `connect` takes one from the pool. */
  next(connect: () => Promise<DriverConnection>): DriverConnection | Promise<DriverConnection> {
    const link = this.open ? this.#committing : undefined;
    this.#committing = undefined;
    return link === undefined ? this.#connect(connect).then((taken) => this.#use(taken)) : this.#use(link);
  }

  async #connect(connect: () => Promise<DriverConnection>): Promise<Link> {
    this.#count.connections++;
    try {
      const link: Link = {
        connection: await connect(),
        takenAt: performance.now(),
        users: new Set(),
        lost: undefined,
      };
      link.connection.onLost((error) => {
        link.lost = error;
        for (const listener of [...link.users].flat()) listener(error);
      });
      return link;
    } catch (error) {
      this.#count.connections--;
      throw error;
    }
  }

  #use(link: Link): DriverConnection {
    const { connection, users } = link;
    const listeners: ((error: Error) => void)[] = [];
    users.add(listeners);
    let over = false;
    const release = (): void => {
      over = true;
      if (!users.delete(listeners) || users.size > 0) return;
      if (this.#committing === link) this.#committing = undefined;
      this.#count.connections--;
      connection.release();
    };
    return {
      query: (text, values, format) => {
        // It would run in the next message's transaction.
        if (over) return tooLate();
        if (text === "commit") {
          over = true;
          this.#committing = link;
        }
        return connection.query(text, values, format);
      },
      sendsAll: connection.sendsAll,
      server: connection.server,
      pid: connection.pid,
      cancel: connection.cancel,
      status: connection.status,
      onLost: (listener) => void (link.lost === undefined ? listeners.push(listener) : listener(link.lost)),
      release,
      discard(reason) {
        if (users.has(listeners)) connection.discard(reason);
        release();
      },
    };
  }
}

function tooLate(): Promise<never> {
  const rejection = Promise.reject(new InboxError("transaction-sealed", "This transaction is over."));
  rejection.catch(ignore);
  return rejection;
}
