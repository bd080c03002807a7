// A write that a handler awaits outside its transaction is refused. Any other such write runs, because nobody may catch its error, and it
// may be the work of a timer or a page. If that attempt does not commit, the message goes to quarantine, so that no retry repeats the write.
import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises";
import { ignore, InboxError } from "../../errors.ts";
import { placesIn } from "../../observe/place-of.ts";
import type { HandlerRun, OutsideStatement, OutsideWatch } from "../../orm/handler-task.ts";
import { onlyReads } from "../../orm/only-reads.ts";
import { waitersOf, type Waiters } from "../../util/awaited.ts";
import { stackTrace } from "../../util/call-place.ts";
import { changesData } from "../../util/sql-text/statement-kind.ts";
import { idDigestOf, type Batch, type Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { obstacles } from "../sharing/handler-profile.ts";
import { SameDatabase } from "./same-database.ts";
import type { Surroundings } from "./surroundings.ts";

/** Work that nobody awaits may read before it writes. A failed attempt waits until that work has sent nothing for so long. */
const quietMs = 100;
const longestWaitMs = 2_000;

/** Another process may get the retry, so not every message is asked for again. */
const mostMessages = 10_000;

interface Watched {
  readonly database: SameDatabase;
  /** The calls that have used another connection and have not committed, by `nameOf` their message. */
  readonly uncommitted: Map<string, OutsideWrites>;
}

/** A transaction that an ORM has begun with a callback. */
interface Begun {
  /** Who has waited for its BEGIN. */
  readonly waiters: Waiters;
  refusal?: InboxError;
}

const byDriver = new WeakMap<object, Watched>();

const nameOf = ({ store, name }: LaneContext, item: Item): string =>
  `${store.schema}\0${name.consumer}\0${idDigestOf(item)}`;

/** What one call of a handler sends outside its transaction. It exists only if the handler uses another connection. */
export class OutsideWrites implements OutsideWatch {
  /** Fails the message, even if the handler catches it. */
  refusal: InboxError | undefined;
  readonly #run: HandlerRun;
  readonly #surroundings: Surroundings;
  readonly #watched: Watched;
  /** The messages that a retry would run again. */
  #messages: readonly string[];
  /** Describes the first write that has run. */
  #written: string | undefined;
  /** Describes the writes that have no verdict yet. */
  readonly #undecided = new Set<() => string>();
  /** The open transactions, by their client. */
  readonly #transactions = new Map<object | undefined, Begun>();
  #usedAt = 0;
  #usesOrm = false;
  #hasBegun = false;
  #hasRefusedBranch = false;

  constructor(run: HandlerRun, surroundings: Surroundings, items: Batch) {
    const { context, end } = surroundings;
    this.#run = run;
    this.#surroundings = surroundings;
    this.#watched = byDriver.getOrInsertComputed(context.store.driver, () => ({
      database: new SameDatabase(context.store.driver),
      uncommitted: new Map(),
    }));
    const mayRepeat = end === undefined || context.settings.protect.kind === "idempotent";
    this.#messages = mayRepeat ? [] : items.map((item) => nameOf(context, item));
    if (run.state !== "rolled-back") this.#remember();
    end?.onEnd(() => {
      if (run.state === "committed") this.excuse();
    });
  }

  /**
   * Resolves with the write that an earlier call of the handler has made outside its transaction for this message, if any. Returns `undefined`
   * at once for a usual message.
   */
  static repeatedBy(context: LaneContext, item: Item): Promise<string | undefined> | undefined {
    const uncommitted = byDriver.get(context.store.driver)?.uncommitted;
    const earlier = uncommitted?.size ? uncommitted.get(nameOf(context, item)) : undefined;
    if (earlier === undefined) return undefined;
    return earlier.#whenQuiet().then((written) => {
      if (written === undefined && uncommitted!.get(nameOf(context, item)) === earlier)
        uncommitted!.delete(nameOf(context, item));
      return written;
    });
  }

  /** Call it when the message is in quarantine. The next attempt is someone's decision. */
  static forget(context: LaneContext, item: Item): void {
    byDriver.get(context.store.driver)?.uncommitted.delete(nameOf(context, item));
  }

  /** Call it if no retry follows, because the messages are applied or ignored. */
  excuse(): void {
    for (const message of this.#messages) this.#watched.uncommitted.delete(message);
    this.#messages = [];
  }

  borrows(pool?: object): void {
    this.#usedAt = performance.now();
    this.#usesOrm ||= pool === undefined;
    if (this.#run.state === "running") this.#surroundings.onBorrow(pool);
  }

  callsBack(text: string, client: object): (() => Error | undefined) | undefined {
    if (/^begin\b/i.test(text) && !isCalledByUser(stackTrace()))
      this.#transactions.set(client, { waiters: waitersOf() });
    const begun = this.#transactions.get(client);
    if (begun === undefined || !/^(?:commit|rollback);?$/i.test(text)) return undefined;
    this.#transactions.delete(client);
    return /^commit/i.test(text) ? () => begun.refusal : undefined;
  }

  suspects(text: string, sender: object | undefined): boolean {
    this.#usedAt = performance.now();
    if (this.#watched.database.isKnownOther(sender)) return false;
    // A timer may outlive its handler for ever. After its first write, there is nothing more to learn.
    if (this.#written !== undefined && this.#run.state !== "running" && !this.#hasRefusedBranch) return false;
    if (changesData(text)) return true;
    this.#hasBegun ||= /^(?:begin|start transaction)\b/i.test(text);
    // A transaction that locks a row is about to change it, and may wait for the handler's own lock.
    return this.#usesOrm && (mayWrite(text) || (this.#hasBegun && /\bfor (?:no key )?update\b/i.test(text)));
  }

  async judge(statement: OutsideStatement): Promise<void> {
    const traces = [statement.trace, stackTrace()];
    const describe = (): string => describeWrite(statement.text, traces);
    const isCertain = changesData(statement.text);
    // A callback hides who waits for it. But an ORM that calls pg in that way waits itself, so its own callers count.
    const { answer, sender } = statement;
    const callersCount = answer === "cursor" || (answer === "callback" && !isCalledByUser(traces[1]));
    let waiters = callersCount ? waitersOf() : undefined;
    const begun = this.#transactions.get(sender);
    if (isCertain) this.#undecided.add(describe);
    this.#surroundings.context.sharing.profile.note(obstacles.outside);
    try {
      const isSame = this.#watched.database.isSame(statement);
      // Either way, the callers have time to reach their `await`.
      if (!(await (isSame === true ? nextTurn(true) : isSame))) return;
      if (answer === "promise") {
        waiters = waitersOf();
        traces.push(stackTrace());
      }
      if (waiters !== undefined && this.#refuses(waiters)) throw this.#refuse(describe(), waiters);
      if (begun !== undefined && this.#refuses(begun.waiters) && this.#run.state !== "ended")
        await this.#refuseCommit(begun, statement, describe);
      else if (isCertain) this.#ran(describe);
    } finally {
      this.#undecided.delete(describe);
    }
  }

  /** Knex hides who waits for a write in its transaction function, but not who waits for the transaction. So the COMMIT gets the error. */
  async #refuseCommit(begun: Begun, { ask }: OutsideStatement, describe: () => string): Promise<void> {
    if (begun.refusal !== undefined) return;
    begun.refusal = this.#refuse(describe(), begun.waiters);
    // The write may need a row that the handler has locked.
    await ask?.("set local lock_timeout = '1s'").catch(ignore);
  }

  /** A refusal ends a handler while the other branches of its `Promise.all` go on. That call still takes their errors. */
  #refuses({ isHandler, endsInAll }: Waiters): boolean {
    return isHandler || (this.#hasRefusedBranch && endsInAll);
  }

  #refuse(write: string, { hasAll }: Waiters): InboxError {
    const error = new InboxError(
      "invalid-handler",
      `A handler writes outside its transaction: ${write}. The write was refused, because each retry would repeat it. ${advice}`,
    );
    this.refusal ??= error;
    this.#hasRefusedBranch ||= hasAll;
    return error;
  }

  #ran(describe: () => string): void {
    if (this.#written !== undefined || this.#messages.length === 0 || this.#run.state === "committed") return;
    this.#written = describe();
    if (this.#run.state !== "rolled-back") return;
    // A refused message is in quarantine already.
    if (this.refusal === undefined) this.#remember();
    const text = `After a handler was rolled back, work that it had started wrote outside its transaction: ${this.#written}. A retry may repeat that write. ${advice}`;
    this.#surroundings.log.repeated("warn", "late outside write", text);
  }

  #remember(): void {
    const { uncommitted } = this.#watched;
    for (const message of this.#messages) {
      const earlier = uncommitted.get(message);
      if (earlier === undefined || earlier.#written === undefined) uncommitted.set(message, this);
      if (uncommitted.size > mostMessages) uncommitted.delete(uncommitted.keys().next().value!);
    }
  }

  /** Resolves with the write that has run, or that may still run. */
  async #whenQuiet(): Promise<string | undefined> {
    const isBusy = (): boolean => this.#undecided.size > 0 || performance.now() < this.#usedAt + quietMs;
    const until = performance.now() + longestWaitMs;
    while (this.#written === undefined && isBusy() && performance.now() < until) await sleep(10);
    return this.#written ?? this.#undecided.values().next().value?.();
  }
}

const advice =
  "Use the tx or db that the handler gets, or joined(…). If the write must survive a rollback, wrap it in detached(…).";

const ofSharedWork = "If it is the work of a timer or a shared queue, start that in detached(…).";

/** The error of a message whose retry would repeat a write. `failure`: what has ended the attempt, if that is known. */
export class WroteOutside extends InboxError {
  constructor(write: string, failure?: unknown) {
    super(
      "invalid-handler",
      `A handler did not commit, but it has written outside its transaction: ${write}. The message is not retried, because that would repeat the write. ${advice} ${ofSharedWork}`,
      failure instanceof Error ? { cause: failure } : undefined,
    );
  }
}

/** A function may write, too. That suspicion only counts for a handler that has used its consumer's ORM in place of `db`. */
const mayWrite = (text: string): boolean =>
  /^\s*(?:select|with|create|alter|drop)\b/i.test(text) && !onlyReads(text);

/** Whether the synchronous part of a stack has the application's code. In a bundle, all code counts as that. */
function isCalledByUser(trace: unknown): boolean {
  const { stack = "" } = trace as Error;
  return placesIn({ name: "", message: "", stack: stack.split(/^ +at async /m)[0] }).length > 0;
}

/** Names the table and the line, but no value. The innermost place is often a helper that all queries use, so its callers are named too. */
function describeWrite(text: string, traces: readonly unknown[]): string {
  const places = [...new Set(traces.flatMap(placesIn))].slice(0, 4).join(", called at ");
  const [head = "a statement"] =
    /\b(?:insert\s+into|(?<!for |key )update|delete\s+from|merge\s+into|truncate|call)\s+[\w."]{1,130}/i.exec(
      text.split("'")[0]!,
    ) ?? [];
  return `${head.replaceAll(/\s+/g, " ")} at ${places || "an unknown place"}`;
}
