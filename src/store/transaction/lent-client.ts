import { ignore, InboxError } from "../../errors.ts";
import type { QueryResult, Statement } from "../statement.ts";
import type { LaneTransaction } from "./lane-transaction.ts";

/**
 * The client of `pg` that an ORM gets for its transaction function. Its statements run in a transaction of the inbox, and its own BEGIN,
 * COMMIT and ROLLBACK go nowhere.
 */
export class LentClient {
  /** The ORM's pool, from which the inbox takes the connection. So the ORM's role and settings apply. */
  readonly pool: object;
  /** The ORM's default, such as `SERIALIZABLE`. */
  readonly isolation: string | undefined;
  /** Set while the ORM may send statements. */
  send: LaneTransaction["query"] | undefined;
  /** Whether the ORM has ended its transaction. If the inbox has not asked for that, nothing must be committed. */
  ended = false;
  /** Resolves when the statements so far are answered. `undefined` if they are. */
  running: Promise<void> | undefined;

  constructor(pool: object, isolation: string | undefined) {
    this.pool = pool;
    this.isolation = isolation;
  }

  query(statement: Statement, values?: readonly unknown[]): Promise<QueryResult> {
    const { text, name, rowMode, types } = statement;
    if (text === "BEGIN" || text === "COMMIT" || text === "ROLLBACK") {
      this.ended ||= text !== "BEGIN";
      return Promise.resolve({ rows: [], rowCount: null, command: text });
    }
    if (this.send === undefined)
      return Promise.reject(new InboxError("transaction-sealed", "This transaction is over."));
    const answer = this.send({ text, values: values ?? statement.values, name, rowMode, types });
    // Answers come in order.
    const answered = (): void => {
      if (this.running === running) this.running = undefined;
    };
    const running: Promise<void> = answer.then(answered, answered);
    this.running = running;
    return answer;
  }

  // The inbox watches the connection, and gives it back.
  readonly on: () => void = ignore;
  readonly removeListener: () => void = ignore;
  readonly release: () => void = ignore;
}
