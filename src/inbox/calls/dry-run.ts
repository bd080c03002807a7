import { aFlag, checkOptions } from "../../util/options/option-rules.ts";
import { codeOf, InboxError } from "../../errors.ts";
import { errorToStore, withoutSecrets } from "../../message/error-text.ts";
import { errorHider } from "../../message/hide-in-errors.ts";
import { isRejected } from "../../message/message.ts";
import type { LaneTransaction } from "../../store/transaction/lane-transaction.ts";
import { blameOf } from "../attempt/blame.ts";
import { TransactionEnd } from "../attempt/transaction-end.ts";
import { Interrupt } from "../handlers/interrupt.ts";
import { readPayloads } from "../attempt/read-payloads.ts";
import { firstFailed, runHandlers, type Stage } from "../handlers/run-handlers.ts";
import { isStoreAway, kindOfFailure, type ErrorClass } from "../failure/classify-error.ts";
import { SecondLook } from "../handlers/dropped-work.ts";
import { isIgnoredResult, isQuarantine, isRetryIn } from "../handler.ts";
import type { Given } from "../given.ts";
import type { Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { itemFor } from "./process-in-transaction.ts";
import { receive } from "./receive.ts";
import { showValue } from "../../util/show-value.ts";
import { NativeQuery } from "../../orm/orm-kind.ts";
import type { NewEffect } from "../../store/effects/effect.ts";
import { markAsDeclared } from "../../store/effects/mark-as-declared.ts";
import type { QueryResult, Statement } from "../../store/statement.ts";
import { sqlStatements } from "../../util/sql-text/lexer.ts";
import { controlIn } from "../../util/sql-text/transaction-control.ts";
import { ignoring } from "../handlers/ignoring.ts";

export interface DryRunOptions {
  /** Whether to show values as they are, instead of their kinds and lengths. Default `false`. */
  readonly values?: boolean | undefined;
}

/** What a handler did with a message. All of it was rolled back. */
export interface DryRun {
  /** How the handler ended. */
  readonly answer: DryRunAnswer;
  /**
   * The statements that the handler ran or returned, in the order they were sent. Without those that Prisma, TypeORM, MikroORM or
   * Sequelize sent through `db`: these are rolled back too, but the inbox does not see them.
   */
  readonly statements: readonly DryRunStatement[];
  /** The effects that it asked its outbox for. None of them is sent. */
  readonly effects: readonly DryRunEffect[];
}

/** How the handler would have ended. `failed`: `code` is the error's code or SQLSTATE, or `""` if it has none. */
export type DryRunAnswer =
  | {
      /** Whether the handler finished, asked for a retry or for quarantine, or failed. */
      readonly kind: "done";
      /** With `done`: what it returned. */
      readonly result?: unknown;
    }
  | {
      readonly kind: "retry-in";
      /** With `retry-in`: the wait that it asked for, in milliseconds. */
      readonly afterMs: number;
    }
  | {
      readonly kind: "quarantine";
      /** With `quarantine`: the reason that it gave. */
      readonly reason: string;
    }
  | {
      readonly kind: "failed";
      /** With `failed`: the error's code. */
      readonly code: string;
      /** With `failed`: the kind of failure, which decides about retries. */
      readonly class: ErrorClass;
      /** With `failed`: the error's text. */
      readonly error: string;
    };

export interface DryRunStatement {
  /** The SQL, with `$1`, `$2` and so on for its values. */
  readonly text: string;
  /** For people: kinds and lengths, or the values themselves with `values: true`. */
  readonly values: readonly string[];
  /** The first word of the command tag, such as `INSERT`. `undefined` if the statement failed or was not answered. */
  readonly command?: string | undefined;
  /** How many rows it returned or changed. */
  readonly rowCount?: number | null | undefined;
  /** Why it failed, if it did. */
  readonly error?: string | undefined;
}

export interface DryRunEffect {
  /** The destination's name. */
  readonly destination: string;
  /** The effect's id. */
  readonly id: string;
  /** The key that orders it among others, if it has one. */
  readonly key?: string | undefined;
  /** Its type, if it has one. */
  readonly type?: string | undefined;
  /** For people: the length, or the payload itself with `values: true`. */
  readonly payload: string;
}

/** How long a statement may wait for a lock of running work, in milliseconds. */
const lockTimeoutMs = 2_000;

/**
 * Runs a handler for one message in a transaction that is always rolled back. Nothing is claimed, and
 * deferred constraints are checked. A statement that could end the transaction is refused. What the handler
 * does outside of `tx` is real. Rejects with `decision-needs` for a message without an id, and if
 * the database is away.
 */
export async function dryRun(
  context: LaneContext,
  given: Given,
  options: DryRunOptions = {},
): Promise<DryRun> {
  checkOptions("dryRun: ", options, { values: aFlag });
  const message = receive(given);
  if (isRejected(message)) throw new InboxError("decision-needs", message.rejected.text);
  const item = itemFor(context, message);
  const ignored = ignoring(context, item);
  if (ignored === true) return { answer: { kind: "done" }, statements: [], effects: [] };
  const hide = errorHider(
    [message],
    context.store.hidden,
    options.values ? [] : ["error", "reason", "result"],
  );
  if (ignored !== false) return { answer: hide(failed(context, ignored)), statements: [], effects: [] };
  for (;;) {
    const tried = await dryRunOnce(context, item, options);
    if (tried !== "again")
      return { ...tried, answer: hide(tried.answer), statements: tried.statements.map(hide) };
  }
}

async function dryRunOnce(
  context: LaneContext,
  item: Item,
  options: DryRunOptions,
): Promise<DryRun | "again"> {
  const { transaction } = context.settings;
  const tx = await context.store.begin(context.name, { ...transaction, workLockTimeoutMs: lockTimeoutMs });
  const ending = new TransactionEnd();
  const interrupt = new Interrupt(context, tx, [item], ending);
  const recording = recordTransaction(tx, options.values === true);
  const { statements, effects } = recording;
  const end = (answer: DryRunAnswer): DryRun => ({ answer, statements, effects });
  try {
    await tx.query({ text: `set local lock_timeout = ${lockTimeoutMs}` });
    const mark = await transactionMark(tx);
    const tried = await tryHandler(context, { tx: recording.transaction, interrupt }, item);
    const failure = recording.refused() ?? tried.failure ?? (await checkConstraints(tx));
    if ((await transactionMark(tx).catch(() => mark)) !== mark) {
      const text = "The handler left its transaction: what it did may be committed.";
      return end(failed(context, new InboxError("invalid-handler", text)));
    }
    if (failure instanceof SecondLook) return "again";
    if (isIgnoredResult(failure)) return { answer: { kind: "done" }, statements: [], effects: [] };
    if (failure !== undefined) return end(answerOf(context, failure));
    return end(tried.result === undefined ? { kind: "done" } : { kind: "done", result: tried.result });
  } catch (error) {
    if (isStoreAway(error)) throw error;
    return end(failed(context, error));
  } finally {
    await tx.rollback();
    ending.settle("rolled-back");
  }
}

/** Runs the handler. `failure`: what would keep its work from being committed. */
async function tryHandler(
  context: LaneContext,
  stage: Pick<Stage, "tx" | "interrupt">,
  item: Item,
): Promise<{ readonly result?: unknown; readonly failure?: unknown }> {
  // A dry run must not count as a handler that ignores its transaction.
  const trying: LaneContext = { ...context, usage: { settled: () => undefined } };
  const readable = await readPayloads(trying, [item]);
  const [unreadable] = readable.unreadable;
  if (unreadable !== undefined) return { failure: unreadable.error };
  try {
    const { results, statements } = await runHandlers(trying, stage, readable);
    return { result: results[0], failure: (await firstFailed(statements))?.failure };
  } catch (error) {
    return { failure: blameOf(error).failure };
  }
}

function answerOf(context: LaneContext, failure: unknown): DryRunAnswer {
  if (isRetryIn(failure)) return { kind: "retry-in", afterMs: failure.afterMs };
  if (isQuarantine(failure)) return { kind: "quarantine", reason: withoutSecrets(String(failure.reason)) };
  return failed(context, failure);
}

const failed = (context: LaneContext, failure: unknown): DryRunAnswer => ({
  kind: "failed",
  code: codeOf(failure),
  class: classOf(context, failure),
  error: errorToStore(failure),
});

/** A timeout uses an attempt if the program has stated `maxAttempts`. */
function classOf({ settings }: LaneContext, failure: unknown): ErrorClass {
  const kind = kindOfFailure(failure, settings);
  if (kind !== "timeout" && kind !== "rate-limit") return kind;
  return settings.retry.hasStatedAttempts ? "failure" : "environment";
}

/** Two statements of one transaction get the same mark. */
async function transactionMark(tx: LaneTransaction): Promise<string> {
  const { rows } = await tx.query<{ mark: string }>({
    text: "select transaction_timestamp()::text || ' ' || txid_current()::text as mark",
  });
  return rows[0]?.mark ?? "";
}

/** Returns the error that deferred constraints would cause at COMMIT. */
async function checkConstraints(tx: LaneTransaction): Promise<unknown> {
  try {
    await tx.query({ text: "set constraints all immediate" });
    return undefined;
  } catch (error) {
    return error;
  }
}

/** A transaction that records what is sent through it. */
export interface Recording {
  readonly transaction: LaneTransaction;
  readonly statements: readonly DryRunStatement[];
  readonly effects: readonly DryRunEffect[];
  /** The error of the first statement that was refused because it might end the transaction. */
  refused(): InboxError | undefined;
}

/** `showsValues`: whether values are recorded as they are, instead of their kinds and lengths. */
export function recordTransaction(tx: LaneTransaction, showsValues: boolean): Recording {
  const statements: DryRunStatement[] = [];
  const effects: DryRunEffect[] = [];
  let refused: InboxError | undefined;

  function query<Row>(statement: Statement): Promise<QueryResult<Row>> {
    if (statement === markAsDeclared) return tx.query<Row>(statement);
    const { text, values = [] } = statement;
    const line: { -readonly [Key in keyof DryRunStatement]: DryRunStatement[Key] } = {
      text,
      values: (values[0] instanceof NativeQuery ? values[0].values() : values).map((value) =>
        showsValues ? shown(value) : kindOf(value),
      ),
    };
    statements.push(line);
    if (controlIn(text).ends || sqlStatements(text).length > 1) {
      refused ??= new InboxError(
        "invalid-handler",
        "A dry run sends one statement at a time, and none that ends its transaction.",
      );
      line.error = refused.message;
      return Promise.reject(refused);
    }
    const answer = tx.query<Row>(statement);
    answer.then(
      ({ command, rowCount }) => Object.assign(line, { command, rowCount }),
      (error: unknown) => (line.error = errorToStore(error)),
    );
    return answer;
  }

  const effectOf = ({ destination, id, key, type, payload }: NewEffect): DryRunEffect => ({
    destination,
    id,
    key,
    type,
    payload: showsValues ? bodyOf(payload) : kindOf(payload),
  });

  return {
    statements,
    effects,
    refused: () => refused,
    transaction: {
      ...tx,
      query,
      sendEffects(list) {
        effects.push(...list.map(effectOf));
        return tx.sendEffects(list);
      },
      // The database reports a conflict only for effects that are stored one by one.
      bundleEffects: undefined,
    },
  };
}

const bodyOf = (payload: Uint8Array | null): string =>
  payload === null ? "null" : showValue(Buffer.from(payload).toString(), 2_000);

const shown = (value: unknown): string =>
  value instanceof Date ? value.toISOString() : showValue(value, 200);

function kindOf(value: unknown): string {
  if (value === null || value === undefined) return "null";
  if (typeof value === "string") return `a text of ${value.length}`;
  if (value instanceof Date) return "a time";
  if (value instanceof Uint8Array) return `${value.byteLength} bytes`;
  return Array.isArray(value) ? `an array of ${value.length}` : `a ${typeof value}`;
}
