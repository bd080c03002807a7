import { ignore, InboxError } from "../../errors.ts";
import { outsideScope, tasks } from "../../orm/handler-scope.ts";
import { currentTask, inTask, isUndone, Task, type HandlerRun } from "../../orm/handler-task.ts";
import { withoutWatch } from "../../store/built-work.ts";
import { isThenable } from "../../util/is-thenable.ts";
import type { Batch, Item } from "../item.ts";
import type { SealedOutbox } from "./handler-outbox.ts";
import { isSkipped } from "./handler-writes.ts";
import { OutsideWrites } from "./outside-writes.ts";
import type { SealedTx } from "./sealed-tx.ts";
import type { Surroundings } from "./surroundings.ts";

type AfterCommit = HandlerRun["afterCommit"];

const lacksOrm =
  "A handler used a joined client, but its consumer has no orm, so the client cannot join the transaction. Give the consumer orm: () => client.";
const otherClient =
  "A handler used a joined client that is not its consumer's orm, so that client cannot join the transaction. " +
  "Give both the same client. After a hot reload, keep the client on globalThis. For a second database, leave out joined(…).";
const tooLate =
  "A handler's work used a joined client or afterCommit after that handler was rolled back. The call was not run. " +
  "Await it in the handler, or start work that must outlive the handler with detached(…).";

/** One call of a handler. */
export class RunningHandler implements HandlerRun {
  /** The task of the handler's own code. */
  readonly task: Task = new Task(this);
  readonly tx: SealedTx;
  tenant = "";
  outbox: SealedOutbox | undefined;
  /** Its message, or all messages of a batch handler. */
  handles: Item | Batch | undefined;
  openTransactions = 0;
  /** How many calls of joined clients have come right after the handler had settled. */
  late = 0;
  readonly #surroundings: Surroundings;
  readonly #afterCommit: AfterCommit;
  #result: "succeeded" | "failed" | undefined;
  #outside: OutsideWrites | undefined;

  constructor(surroundings: Surroundings, tx: SealedTx, afterCommit: AfterCommit) {
    this.#surroundings = surroundings;
    this.tx = tx;
    this.#afterCommit = afterCommit;
  }

  get state(): HandlerRun["state"] {
    const { end } = this.#surroundings;
    if (this.#result === undefined) return end?.outcome === undefined ? "running" : "rolled-back";
    return this.#result === "failed" || end === undefined ? "rolled-back" : (end.outcome ?? "ended");
  }

  get ormTransaction(): object | undefined {
    return this.tx.db;
  }

  get outside(): OutsideWrites | undefined {
    if (this.state === "committed") return undefined;
    return (this.#outside ??= new OutsideWrites(this, this.#surroundings, [this.handles ?? []].flat()));
  }

  /** Set if a write outside the transaction was refused. */
  get refusal(): Error | undefined {
    return this.#outside?.refusal;
  }

  /** Call it when it is known whether the handler's work may commit. */
  finish(result: "succeeded" | "failed"): void {
    this.#result = result;
  }

  admit(source: object): void {
    const { orm } = this.#surroundings;
    if (orm?.source !== source) throw this.refuse(orm === undefined ? lacksOrm : otherClient);
    if (this.tx.ended) this.late++;
  }

  refuse(reason: string): Error {
    return this.tx.refuse(reason);
  }

  afterCommit(callback: () => unknown): void {
    const { log } = this.#surroundings;
    if (!this.tx.ended) {
      const asked = this.tx.asksFor("callback");
      return this.#afterCommit(() => (isSkipped(asked) ? undefined : callback()));
    }
    // Most callers do not await `afterCommit`, so an error would end their process.
    this.untilCommitted()
      .then(() => (isUndone(currentTask()) ? undefined : callback()), ignore)
      .catch((error: unknown) =>
        log.failed("afterCommit", "A late afterCommit callback failed", error, "error"),
      );
  }

  async untilCommitted(): Promise<void> {
    const { end } = this.#surroundings;
    if (end !== undefined && this.#result !== "failed")
      await new Promise<void>((resolve) => end.onEnd(resolve));
    if (this.state === "committed") return;
    // Nobody may await the call, and then only the log says that it did not run.
    if (!this.tx.isAbandoned) this.#surroundings.log.repeated("warn", "late joined call", tooLate);
    throw new InboxError("transaction-sealed", tooLate);
  }

  detach<T>(work: () => T): T {
    const result = detach(work);
    if (result instanceof Promise && !this.tx.ended) this.#surroundings.borrow();
    return result;
  }
}

/** Runs work outside the current handler, its keys and its guards. */
export const detach = <T>(work: () => T): T => withoutWatch(() => outsideScope(work));

/** Calls a handler as the first task of its run. `isFollowed`: whether it is followed through its `await`s anyway. */
export function callAsTask(task: Task, isFollowed: boolean, handler: () => unknown): unknown {
  const outer = tasks.unfollowed;
  const follows = isFollowed || tasks.areWanted || currentTask() !== undefined;
  tasks.unfollowed = follows ? undefined : task;
  try {
    return follows ? inTask(task, () => started(handler())) : outOfSight(handler());
  } finally {
    tasks.unfollowed = outer;
  }
}

/** A lazy query is sent by its `then`, so that must be called in the task. */
const started = (value: unknown): unknown =>
  value instanceof Promise || !isThenable(value)
    ? value
    : new Promise((resolve, reject) => void value.then(resolve, reject));

const backInSight = (): void => void tasks.outOfSight--;

function outOfSight(value: unknown): unknown {
  if (!(value instanceof Promise)) return value;
  tasks.outOfSight++;
  value.then(backInSight, backInSight);
  return value;
}
