import { causes, codeOf, hasCode, ignore, InboxError } from "../../errors.ts";
import type { Answered, HandlerWatch } from "../../orm/handler-scope.ts";
import { currentTask, isUndone, undoneError, type Task } from "../../orm/handler-task.ts";
import { onlyReads } from "../../orm/only-reads.ts";
import type { Log } from "../../observe/log.ts";
import type { LaneTransaction } from "../../store/transaction/lane-transaction.ts";
import { isFromServer } from "../../store/transaction/orm-connection.ts";
import { refuseStatementsIn } from "../../store/fragments.ts";
import { expectedRows, unexpectedRows, type ExpectedRows } from "../../store/row-count.ts";
import type { QueryResult, Statement } from "../../store/statement.ts";
import type { HandlerTx } from "../handler.ts";
import type { SealedOutbox } from "./handler-outbox.ts";
import { HandlerWrites, type Write } from "./handler-writes.ts";
import { crossedError, droppedByHand, leftNested, lostError, uncommittedError } from "./nesting-errors.ts";
import { Savepoints } from "./savepoints.ts";
import { controlIn, endsTransaction, type SavepointUse } from "../../util/sql-text/transaction-control.ts";
import { OutOfTurn, type Turns } from "./turns.ts";
import { WatchedAnswer } from "./watched-answer.ts";

export interface SealedTxParts {
  readonly transaction: LaneTransaction;
  readonly outbox: SealedOutbox;
  readonly log: Log;
  readonly turns: Turns;
  /** The position of the handler in the transaction. */
  readonly turn: number;
  /** `refused`: the transaction is shared unasked, so the handler may only return statements. `watched`: `atOnce` is needed. */
  readonly use: "free" | "refused" | "watched";
  /** See `expectedRows`. */
  readonly allowsNoRow: boolean;
}

/** A handler's `tx`, which notes how it is used. */
export class SealedTx implements HandlerTx, HandlerWatch {
  /** The texts of the statements that the handler has sent, also through its ORM. */
  readonly texts: string[] = [];
  readonly #parts: SealedTxParts;
  #sealed = false;
  #running = 0;
  #failed: unknown;
  /** The error that has aborted the transaction, until a rollback to a savepoint. */
  #abortedBy: unknown;
  /** The same, but it stays. A branch may fail with "aborted" just before another branch's rollback. */
  #lastAbortedBy: unknown;
  #fault: InboxError | undefined;
  /** Statements that failed, and that the server may never have seen. */
  #unsent: { readonly answer: WatchedAnswer<unknown>; readonly error: unknown }[] | undefined;
  /** The errors of updates and deletes that have changed no row, until the handler reads their results. */
  #unread: Set<InboxError> | undefined;
  #used = false;
  #touched = false;
  #atOnce: boolean;
  #abandoned = false;
  #late = 0;
  #savepoints: Savepoints | undefined;
  /** A handler that only returns statements needs none. */
  #madeWrites: HandlerWrites | undefined;
  /** How many statements that the ORM has sent itself have no answer yet, and who waits for that. */
  #ofOrm = 0;
  #onOrmIdle: (() => void) | undefined;

  constructor(parts: SealedTxParts) {
    this.#parts = parts;
    this.#atOnce = parts.use === "watched";
  }

  query<Row = Record<string, unknown>>(
    text: string | Statement,
    values?: readonly unknown[],
  ): Promise<QueryResult<Row>> {
    const { transaction, turns, turn, allowsNoRow } = this.#parts;
    const statement = typeof text !== "string" && values === undefined ? text : queryObject(text, values);
    let use: SavepointUse | undefined;
    try {
      refuseStatementsIn(statement.values);
      use = this.#allow(statement.text);
    } catch (error) {
      if (hasCode(error, "invalid-handler")) this.#fault ??= error as InboxError;
      return rejected(error as InboxError);
    }
    if (!turns.take(turn)) return rejected(new OutOfTurn());
    if (this.#used && this.#running === 0) this.#atOnce = false;
    this.#used = true;
    this.#running++;
    const answer = transaction.query<Row>(statement);
    const write = use === undefined ? this.#writes.sent("tx", String(statement.text)) : undefined;
    if (use !== undefined) {
      const answered = this.#controls(use);
      answer.then(() => answered(), answered);
    }
    const expected = typeof text === "string" ? undefined : expectedRows(text, allowsNoRow);
    // This comes first, so that a handler cannot settle between the answer and the count.
    const result = expected === undefined ? answer : this.#counted(text as Statement, expected, answer);
    const watched = transaction.sendsAll() ? undefined : WatchedAnswer.of(result);
    // This also marks the driver's promise as handled, in case the handler does not await it.
    answer.then(
      () => {
        this.#running--;
        if (write !== undefined) this.#writes.succeeded(write);
        this.watch();
      },
      (error: unknown) => {
        this.#running--;
        this.#failed ??= error;
        if (isFromServer(error)) this.#aborted(error);
        else if (watched !== undefined) (this.#unsent ??= []).push({ answer: watched, error });
        turns.failed(turn);
      },
    );
    return watched ?? result;
  }

  /** Throws if the handler must not run this statement. Returns what the statement does with savepoints. */
  #allow(text: string): SavepointUse | undefined {
    if (this.#sealed ? this.#abandoned : this.#parts.use === "refused") {
      this.#used = true;
      throw new OutOfTurn();
    }
    if (this.#sealed) {
      this.#late++;
      // The handler may not await this call, and then only the log says that its statement did not run.
      this.#parts.log.repeated("warn", "sealed tx", usedTooLate);
      throw new InboxError(
        "transaction-sealed",
        "This transaction is over: its handler has settled. Await every query in the handler.",
      );
    }
    // The driver refuses a text that is not a string.
    const { ends, savepoints: use } = controlIn(String(text));
    // TypeORM ends the whole transaction if nested ones have overlapped, because it miscounts their depth.
    if (ends && isEndOfNested(currentTask())) throw (this.#fault ??= crossedError());
    if (ends) throw this.refuse(endsTransaction);
    if (use === undefined && this.#isUndone() && !onlyReads(String(text))) throw undoneError();
    // Handlers often give their savepoints the same name. A transaction that an earlier message has aborted would
    // work again from that message's savepoint, and everything since then would be lost.
    if (use !== undefined && this.#ownSavepoints.lacksOneFor(use, this.#parts.turn === 0)) {
      if (this.#abortedBy !== undefined)
        throw new InboxError("swallowed-error", noSavepoint, { cause: this.#abortedBy });
      // For a nested transaction, `fault` finds out whether it has left anything.
      if (currentTask()?.isOpen === true) throw crossedError();
      throw (this.#fault ??= new InboxError("swallowed-error", noSavepoint));
    }
    this.texts.push(String(text));
    return use;
  }

  /** One branch of a `Promise.all` may go on after another has failed their nested transaction. */
  #isUndone(): boolean {
    const task = currentTask();
    return isUndone(task) && task!.run.tx === this;
  }

  /** Call it when a text with commands for savepoints is sent, and call the result with the answer. */
  #controls(use: SavepointUse): Answered {
    const answered = this.#ownSavepoints.sent(use);
    const task = currentTask();
    // Inside a transaction that has ended, Sequelize rolls back to a savepoint that it has refused to make.
    const isOfNested = task?.isOpen === true || task?.savepoint !== undefined;
    return (error) => {
      answered(error);
      // Only a rollback succeeds in an aborted transaction.
      if (error === undefined) this.#abortedBy = undefined;
      else if (isOfNested && hasCode(error, "3B001")) this.#abortedBy ??= crossedError();
      // Knex's `commit()` resolves even if it fails, so the handler would not know that its writes are gone.
      else if (hasCode(error, "25P02") && use[0]!.command === "release" && task?.isInCallback === true)
        this.#writes.commitFailed(task);
    };
  }

  #aborted(error: unknown): void {
    if (hasCode(error, "25P02")) return;
    this.#lastAbortedBy = this.#abortedBy ??= error;
    // A savepoint that another task has taken is no failure that an effect could report.
    if (hasCode(error, "3B001")) return;
    this.#savepoints?.aborted();
    this.#madeWrites?.aborted();
  }

  /** Also fails the message if the handler never sees this error: Knex's `rollback()` resolves. */
  refuse(reason: string): InboxError {
    return (this.#fault ??= new InboxError("invalid-handler", reason));
  }

  touches(): void {
    this.#touched = true;
  }

  sends(text: string): Answered {
    const use = this.#allow(text);
    this.#used = true;
    this.#ofOrm++;
    const answered = use && this.#controls(use);
    const write = this.#writes.sent("orm", String(text));
    return (error) => {
      if (answered !== undefined) answered(error);
      else if (error === undefined) this.#writes.succeeded(write);
      else if (!isFromServer(error)) this.#writes.succeeded(Object.assign(write, { hasFailed: true }));
      this.#ormAnswered(error);
    };
  }

  #ormAnswered(error: unknown): void {
    if (error !== undefined && isFromServer(error)) this.#aborted(error);
    if (--this.#ofOrm === 0) this.#onOrmIdle?.();
  }

  /** Resolves when the statements that the ORM has sent itself are answered. `undefined` if they are. */
  ormIdle(): Promise<void> | undefined {
    return this.#ofOrm === 0 ? undefined : new Promise((resolve) => (this.#onOrmIdle = resolve));
  }

  /** Called when the handler asks for an effect or a callback. A nested transaction's rollback undoes those too. */
  asksFor(kind: "effect" | "callback"): Write {
    if (kind === "effect" && this.#isUndone()) throw undoneError();
    const write = this.#writes.sent(kind);
    this.#writes.succeeded(write);
    return write;
  }

  strays(): void {
    this.#parts.log.repeated("warn", "outside read", readsOutside);
  }

  get #writes(): HandlerWrites {
    return (this.#madeWrites ??= new HandlerWrites());
  }

  get #ownSavepoints(): Savepoints {
    return (this.#savepoints ??= new Savepoints(this.#parts.outbox, this.#writes));
  }

  /** Takes note of a statement that the handler has returned. Nothing is committed if it fails. */
  returns(use: SavepointUse): void {
    this.#ownSavepoints.sent(use)();
  }

  /**
   * Rejects if the statement changed an unexpected number of rows. Remembers it in case the handler does not
   * await the statement. Without a stated number, a count of 0 fails the message only if the handler never reads the result.
   */
  #counted<Row>(
    statement: Statement,
    expected: ExpectedRows,
    answer: Promise<QueryResult<Row>>,
  ): Promise<QueryResult<Row>> {
    const counted = answer.then((result) => {
      const error = unexpectedRows(statement, expected, result);
      if (error === undefined) return result;
      if (expected === "some") {
        const unread = (this.#unread ??= new Set()).add(error);
        return tellingOfReads(result, () => unread.delete(error));
      }
      this.#fault ??= error;
      throw error;
    });
    counted.catch(ignore);
    return counted;
  }

  /**
   * Notes whether the handler waits for something else than its statements. If not, it settles or sends the next
   * one before the event loop turns.
   */
  watch(): void {
    if (!this.#atOnce || this.#running > 0) return;
    process.nextTick(() => {
      if (!this.#sealed && this.#running === 0) this.#atOnce = false;
    });
  }

  /** Called when the handler has settled. Returns how many of its statements are still running. */
  seal(): number {
    this.#sealed = true;
    return this.#running;
  }

  /** Called when the handler may still be running, but its message runs again. Its statements are refused without a warning. */
  abandon(): void {
    this.#abandoned = true;
  }

  get isAbandoned(): boolean {
    return this.#abandoned;
  }

  get ended(): boolean {
    return this.#sealed;
  }

  get isRefused(): boolean {
    return this.#sealed && this.#fault !== undefined;
  }

  get nextTick(): number {
    return this.#writes.nextTick;
  }

  get db(): object | undefined {
    return this.#parts.transaction.db;
  }

  /** How many statements were refused because the handler had settled. */
  get late(): number {
    return this.#late;
  }

  get hasSavepoints(): boolean {
    return this.#savepoints !== undefined;
  }

  /** Whether the handler called its `db`, as far as that is noticed. */
  get touched(): boolean {
    return this.#touched;
  }

  /** The error of an update or delete that has changed no row, if the handler has not read its result. */
  get unreadCount(): InboxError | undefined {
    return this.#unread?.values().next().value;
  }

  /** Whether the handler ran a statement. */
  get used(): boolean {
    return this.#used;
  }

  /** Whether it sent all of its statements at once, and then waited for nothing but their answers. */
  get atOnce(): boolean {
    return this.#atOnce;
  }

  /** An error that fails the message even if the handler has caught it. */
  get fault(): InboxError | undefined {
    if (this.#fault !== undefined || this.#savepoints === undefined) return this.#fault;
    const { mismatch, hasGuessed } = this.#writes;
    if (hasGuessed) this.#parts.log.repeated("warn", "rollback by hand", droppedByHand);
    if (mismatch === "uncommitted") return uncommittedError(this.#writes.uncommitted!, this.#lastAbortedBy);
    return mismatch && { lost: lostError, "not-undone": crossedError, unfinished: leftNested }[mismatch]();
  }

  /**
   * "Current transaction is aborted" names no reason, and neither does a constraint that misses an undone write. If such an error has
   * failed the handler, the first error becomes its cause.
   */
  addFirstError(thrown: unknown): void {
    const last = [...causes(thrown)].at(-1);
    if (this.#lastAbortedBy === undefined || !isFromServer(last)) return;
    const isAborted = last !== this.#lastAbortedBy && /^(?:25P02|3B001)$/.test(codeOf(last));
    const value = isAborted ? this.#lastAbortedBy : this.#writes.mismatch === "lost" && lostError();
    if (value) Reflect.defineProperty(last as object, "cause", { value, configurable: true, writable: true });
  }

  /** The error of a statement that the handler has not awaited. If the driver refused it, the transaction would commit without it. */
  get overlooked(): unknown {
    return this.#unsent?.find(({ answer }) => !answer.awaited)?.error;
  }

  /** The error that has aborted the transaction, or else the first error of a statement. The handler may have caught it. */
  get failed(): unknown {
    return this.#abortedBy ?? this.#failed;
  }
}

const isEndOfNested = (task: Task | undefined): boolean =>
  task?.isOpen === true && task.savepoint !== undefined && !task.isInCallback;

/** The same result, which calls `onRead` when someone reads its count or its rows. */
const tellingOfReads = <Row>(result: QueryResult<Row>, onRead: () => void): QueryResult<Row> =>
  new Proxy(result, {
    get(target, name): unknown {
      if (name === "rowCount" || name === "rows") onRead();
      return Reflect.get(target, name);
    },
  });

/** ORMs give the values of a query object beside it. */
const queryObject = (text: string | Statement, values: readonly unknown[] | undefined): Statement =>
  typeof text === "string"
    ? { text, values }
    : {
        text: text.text,
        values,
        name: text.name,
        rowMode: text.rowMode,
        types: text.types,
      };

const noSavepoint =
  "The handler rolls back to a savepoint, but it has none: the savepoint failed, was released, or belongs to another message.";

const usedTooLate =
  "A handler used its transaction after it had settled or was interrupted. That statement was not run.";

const readsOutside =
  "A handler ran a query through the ORM outside its transaction. It does not see the handler's changes, and is not rolled back with them. Use the db that the handler gets, or joined(…).";

/** Rejects the call. If nothing awaits it, the process does not end. */
function rejected(error: InboxError): Promise<never> {
  const rejection = Promise.reject(error);
  rejection.catch(ignore);
  return rejection;
}
