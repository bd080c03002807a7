import { InboxError } from "../../errors.ts";
import { Task, type HandlerRun } from "../../orm/handler-task.ts";
import { detach } from "../handlers/running-handler.ts";

const refusal =
  "The work of processInTransaction used a joined client or afterCommit, but the transaction is yours, and the inbox cannot see its end. " +
  "Roll back. Use that transaction in the work, or call process.";

/** The work of `processInTransaction`. It refuses the calls that would otherwise leave the caller's transaction unnoticed. */
export class CallersRun implements HandlerRun {
  /** After the work, clients behave as they do for its caller. */
  state: "running" | "committed" = "running";
  tenant = "";
  openTransactions = 0;
  /** Set if a call was refused. The work may have caught that. */
  fault: InboxError | undefined;
  readonly task: Task = new Task(this);
  readonly ormTransaction: undefined;
  readonly tx: HandlerRun["tx"] = { query: () => Promise.reject(this.refuse()) };
  readonly detach: HandlerRun["detach"] = detach;

  refuse(reason: string = refusal): Error {
    return (this.fault ??= new InboxError("invalid-handler", reason));
  }

  admit(): never {
    throw this.refuse();
  }

  afterCommit(): never {
    throw this.refuse();
  }

  untilCommitted(): Promise<void> {
    return Promise.resolve();
  }
}
