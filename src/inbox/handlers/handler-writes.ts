import { currentTask, isUndone, isWithin, type Task } from "../../orm/handler-task.ts";
import { leavesNoTrace } from "./ignoring.ts";

/** A statement or an effect of a handler. */
export interface Write {
  /** `undefined` for an effect. */
  readonly text: string | undefined;
  readonly task: Task | undefined;
  /** The tick at which it was sent. */
  readonly sentAt: number;
}

/** When a statement was sent and answered. */
export interface Ticks {
  readonly sentAt: number;
  readonly answeredAt: number;
}

interface Rollback {
  readonly task: Task;
  readonly savepoint: Ticks;
  readonly sentAt: number;
}

/**
 * Finds writes that the nested transaction of another task has undone. Task A makes a savepoint, task B writes and is told of its success,
 * and A rolls back: both use one connection, so B's write is gone. Ticks give the order of these events.
 */
export class HandlerWrites {
  #tick = 0;
  #hasSavepoints = false;
  readonly #succeeded: (Write & Ticks)[] = [];
  readonly #rollbacks: Rollback[] = [];

  /** Call it in the task that sends a statement, or asks for an effect. */
  sent(text: string | undefined): Write {
    return { text, task: currentTask(), sentAt: ++this.#tick };
  }

  succeeded(write: Write): void {
    if (this.#hasSavepoints) this.#succeeded.push({ ...write, answeredAt: ++this.#tick });
  }

  /** Call it when a savepoint is sent. Earlier writes need not be remembered. */
  expectRollbacks(): void {
    this.#hasSavepoints = true;
  }

  /** A statement has made a savepoint. */
  savepoint({ sentAt }: Write): Ticks {
    return { sentAt, answeredAt: ++this.#tick };
  }

  /** A statement has rolled back to a savepoint. */
  rolledBack({ task, sentAt }: Write, savepoint: Ticks): void {
    if (task?.parent !== undefined) this.#rollbacks.push({ task, savepoint, sentAt });
  }

  get hasLostOne(): boolean {
    return this.#rollbacks.some((rollback) =>
      this.#succeeded.some(
        ({ text, task, sentAt, answeredAt }) =>
          // An effect is dropped from the moment at which the savepoint is sent.
          answeredAt > rollback.savepoint[text === undefined ? "sentAt" : "answeredAt"] &&
          sentAt < rollback.sentAt &&
          task?.run === rollback.task.run &&
          !isWithin(task, rollback.task) &&
          !isUndone(task) &&
          (text === undefined || !leavesNoTrace(text)),
      ),
    );
  }
}
