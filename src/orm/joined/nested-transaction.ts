// A transaction that a joined client begins in a handler becomes a savepoint.
import { ignore } from "../../errors.ts";
import { asPartOf, closest, inTask, isUndone, Task, undoneError } from "../handler-task.ts";
import { textOf, type Answer, type Queries } from "../orm-kind.ts";

const begins = /^\s*(?:begin|start transaction)\b[\w\s,]*;?\s*$/i;
const ends = /^\s*(commit|rollback)\s*;?\s*$/i;
const setsMode = /^\s*set transaction (?:isolation|read|deferrable|not)\b[\w\s,]*;?\s*$/i;

/** The levels above PostgreSQL's default, the weaker first. */
const strictLevels = ["repeatable read", "serializable"];

const noRows: Answer = { rows: [], rowCount: null, command: "", native: [] };

/** Returns the connection of a task. In a subtask, BEGIN, COMMIT and ROLLBACK become a savepoint. The handler's `tx` refuses them elsewhere. */
export function connectionOf(task: Task): Queries {
  if (task.parent === undefined) return task.run.tx;
  const send: Queries["query"] = (query, values) => {
    const text = textOf(query);
    if (task.transaction?.isOpen !== true && begins.test(text))
      task.transaction = new NestedTransaction(task);
    return task.transaction?.send(text)?.then(() => noRows) ?? task.run.tx.query(query, values);
  };
  return { query: (query, values) => asPartOf(task, () => send(query, values)) };
}

/** Runs work in a savepoint. `mode`: what follows BEGIN, such as an isolation level. */
export function inNestedTransaction(
  parent: Task,
  mode: string,
  work: (task: Task) => unknown,
): Promise<unknown> {
  const task = new Task(parent.run, parent);
  const send = (text: string): Promise<unknown> => connectionOf(task).query(text as never);
  return inTask(task, async () => {
    await send(`begin ${mode}`);
    try {
      const result: unknown = await work(task);
      await send("commit");
      return result;
    } catch (error) {
      await send("rollback");
      throw error;
    }
  });
}

/** Savepoints end in reverse order, so transactions that begin side by side take turns. That also lets them share one name. */
class NestedTransaction {
  readonly #task: Task;
  #passTurnOn: (() => void) | undefined;
  /** Set if it could not begin. Knex runs its callback even then. */
  #failure: Error | undefined;

  constructor(task: Task) {
    this.#task = task;
  }

  get isOpen(): boolean {
    return this.#passTurnOn !== undefined;
  }

  /** Carries out a statement that controls the transaction. Returns `undefined` for any other. */
  send(text: string): Promise<unknown> | undefined {
    const end = ends.exec(text)?.[1]!.toLowerCase();
    if (end === "rollback" && !this.isOpen) return Promise.resolve();
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    if (!this.isOpen) return begins.test(text) ? this.#begin(text) : undefined;
    if (end === undefined) return setsMode.test(text) ? this.#checkIsolation(text) : undefined;
    // The handler's `tx` may refuse a rollback by hand, and would then not know that the earlier writes must be gone.
    if (end === "rollback" && this.#task.isInCallback) this.#task.rolledBackAt = this.#task.run.tx.nextTick;
    return (end === "commit" ? this.#commit() : this.#rollBack()).finally(() => this.#close());
  }

  async #begin(text: string): Promise<void> {
    const outer = closest(this.#task.parent, (one) => !one.parent || one.transaction?.isOpen === true)!;
    const earlier = outer.lastChild;
    outer.lastChild = new Promise((resolve) => (this.#passTurnOn = resolve));
    this.#task.run.openTransactions++;
    try {
      await earlier;
      if (isUndone(this.#task)) throw undoneError();
      this.#task.on("begin");
      await this.#checkIsolation(text);
      await this.#query("savepoint inbox_joined");
    } catch (error) {
      this.#failure = error as Error;
      this.#close();
      throw error;
    }
  }

  /** A savepoint has the level of the handler's transaction. Code that asks for more relies on it. */
  async #checkIsolation(text: string): Promise<void> {
    const wanted = strictLevels.findIndex((level) => text.toLowerCase().replace(/\s+/g, " ").includes(level));
    if (wanted < 0) return;
    const { rows } = await this.#query("select current_setting('transaction_isolation') as level");
    const { level } = rows[0] as { readonly level: string };
    if (strictLevels.indexOf(level) < wanted)
      throw this.#task.run.refuse(
        `A joined client began a transaction at ${strictLevels[wanted]}, but the handler's transaction is at ${level}. Give the route isolation: "${strictLevels[wanted]}".`,
      );
  }

  async #commit(): Promise<void> {
    try {
      await this.#query("release savepoint inbox_joined");
    } catch (error) {
      await this.#rollBack();
      throw error;
    }
  }

  /** Never rejects, so that the caller keeps its own error. If the work is not undone, the message fails. */
  async #rollBack(): Promise<void> {
    this.#task.on("undo");
    const release = (): Promise<unknown> => this.#query("release savepoint inbox_joined");
    await this.#query("rollback to savepoint inbox_joined").then(release).catch(ignore);
  }

  #close(): void {
    if (this.#passTurnOn === undefined) return;
    this.#task.run.openTransactions--;
    this.#task.on("end");
    this.#passTurnOn();
    this.#passTurnOn = undefined;
  }

  #query(text: string): Promise<Answer> {
    return this.#task.run.tx.query(text as never);
  }
}
