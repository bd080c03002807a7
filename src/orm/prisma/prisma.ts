import { codeOf } from "../../errors.ts";
import { followCalls } from "../follow-calls.ts";
import { outsideHandlers, type Answered } from "../handler-scope.ts";
import { currentTask, isUndone, undoneError } from "../handler-task.ts";
import { isJoined } from "../joined-mark.ts";
import { onlyReads } from "../only-reads.ts";
import { callBefore, hasMethods, missingIn, type DbWork, type OrmKind } from "../orm-kind.ts";
import { judgeWrites } from "./prisma-outside.ts";
import { finishBatches } from "./prisma-batches.ts";
import { poolUseOf, type EngineConfig } from "./prisma-pool.ts";
import { statementOf, wordFor, type Request } from "./prisma-request.ts";
import { RollbackOrder } from "./prisma-rollbacks.ts";
import { replaceMethod } from "../replace-method.ts";
import { loneCall, onlyCounts } from "../../util/sql-text/statement-kind.ts";

const scope: unique symbol = Symbol.for("prisma.client.transaction.scope_context") as never;
const formerId: unique symbol = Symbol.for("prisma.client.transaction.id") as never;

interface Transaction {
  /** In versions without nested transactions. */
  readonly [formerId]?: string;
  /** In versions that have nested transactions. */
  readonly [scope]?: { readonly txId?: string; readonly scopeState?: { readonly stack: readonly unknown[] } };
  $queryRawUnsafe(text: string, ...values: unknown[]): Promise<unknown[]>;
  $executeRawUnsafe(text: string, ...values: unknown[]): Promise<number>;
}

interface Client {
  readonly _originalClient?: Client;
  readonly _engineConfig?: EngineConfig;
  readonly _engine: { transaction(action: string, headers: object, of: { id: string }): Promise<unknown> };
  /** Gets each call after the extensions, which may hide its error. */
  readonly _requestHandler?: { readonly dataloader?: { readonly options?: object } };
  _createItxClient?(transaction: object, scopeId: string, state: object): Transaction;
  $transaction(
    work: DbWork<Transaction>,
    options: { readonly maxWait: number; readonly timeout: number },
  ): Promise<void>;
}

const idOf = (tx: Transaction): string | undefined => tx[scope]?.txId ?? tx[formerId];

const isClient = (given: object): boolean => hasMethods(given, "$queryRawUnsafe", "$executeRawUnsafe");

/** Prisma runs a function that returns `void`, such as `pg_advisory_xact_lock`, and then fails to read its answer. */
function voidRows(text: string, error: unknown): unknown[] {
  const name = loneCall(text);
  if (name === undefined || !/deserialize column of type 'void'/.test(String(error))) throw error;
  return [{ [name]: "" }];
}

/** What Prisma's engine sends for a nested transaction, except for the name. They end in reverse order, so one name will do. */
const nestedSql = {
  start: "savepoint prisma_nested",
  commit: "release savepoint prisma_nested",
  rollback: "rollback to savepoint prisma_nested; release savepoint prisma_nested",
} as const;

/** The calls in one of the inbox's transactions. */
interface Calls {
  made: number;
  succeeded: number;
  readonly order: RollbackOrder;
  /** Whether a release has just failed. */
  hasEndedLevel?: boolean;
}

/** The inbox's open transactions on each engine, by their ids. */
const callsOn = new WeakMap<object, Map<string | undefined, Calls>>();
const callsOf = new WeakMap<Transaction, Calls>();

/** Counts a call. The result counts its success. */
function counted(calls: Calls | undefined): Answered | undefined {
  if (calls === undefined) return undefined;
  calls.made++;
  return (error) => void (error === undefined && calls.succeeded++);
}

const abortSql = "do $$ begin raise 'The inbox stops the open calls before a rollback.'; end $$";

/** Keeps a write from outliving the rollback of its transaction or savepoint. Call it once for an engine, or a rollback waits for itself. */
function orderRollbacks(client: Client, callsIn: ReadonlyMap<string | undefined, Calls>): void {
  replaceMethod(client._engine, "transaction", (call, args) => {
    const { id, newTxId } = args[2] as { readonly id?: string; readonly newTxId?: string };
    const calls = callsIn.get(newTxId ?? id);
    if (calls === undefined) return call(args);
    if (args[0] === "start") return calls.order.savepoint(() => call(args));
    if (args[0] === "commit")
      return (call(args) as Promise<unknown>).catch((error: unknown) => {
        calls.hasEndedLevel = true;
        throw error;
      });
    // A failed release ends its level, and Prisma still rolls back. That would undo the level around it, whose release would then commit.
    if (calls.hasEndedLevel !== true) return calls.order.rollBack(() => call(args));
    calls.hasEndedLevel = false;
    return Promise.resolve();
  });
  replaceMethod(client._requestHandler ?? {}, "request", (call, args) => {
    const request = args[0] as Request;
    const order = callsIn.get(request.transaction?.id)?.order;
    const rawSql = (request.args as { readonly query?: string } | undefined)?.query ?? "";
    if (order === undefined || rawSql === abortSql) return call(args);
    // An extension may have held this call back since the handler's `tx` allowed it.
    if (isUndone(currentTask()) && !onlyReads(wordFor(request.action ?? "") ?? rawSql))
      return Promise.reject(undoneError());
    if (/^\s*savepoint\b/i.test(rawSql)) return order.savepoint(() => call(args));
    return /^\s*rollback\b/i.test(rawSql) ? order.rollBack(() => call(args)) : order.call(() => call(args));
  });
}

/**
 * Each rollback of Prisma's engine ends one level. Its client miscounts the levels if a nested transaction is just beginning or
 * ending, and would leave the transaction open. The engine answers P2028 once the transaction is over.
 */
async function rollBackAllLevels({ _engine: engine }: Client, id: string, atMost: number): Promise<void> {
  const isKnown = (error: unknown): boolean => codeOf(error) !== "P2028";
  for (let left = atMost; left > 0; left--)
    if (!(await engine.transaction("rollback", {}, { id }).then(() => true, isKnown))) return;
}

const isNested = (tx: Transaction): boolean => (tx[scope]?.scopeState?.stack.length ?? 1) > 1;

/** Checks all private members that this folder relies on. */
function lacks(given: Client): string[] {
  const client = given._originalClient ?? given;
  const missing = missingIn(
    client,
    ...["_request", "_createPrismaPromise", "_engine.transaction", "_requestHandler.request"],
    "_requestHandler.dataloader.options.batchLoader",
  );
  // This object stands for no transaction, and sends nothing.
  const tx = client._createItxClient?.({ kind: "itx", id: "probe" }, "b", { stack: ["a", "b"] });
  const isKnown = tx !== undefined && idOf(tx) === "probe" && isNested(tx) === hasMethods(tx, "$transaction");
  return isKnown ? missing : [...missing, "the id and the depth of a transaction"];
}

/** The inbox limits the time of each handler itself, so Prisma must not. */
const longestTimeoutMs = 2_147_483_647;

/** Prisma 5 to 7: `prisma.$transaction((tx) => …)`. */
export const prisma: OrmKind<Client, Transaction> = {
  name: "Prisma",
  lazy: true,
  isOrm: (given) => isClient(given) && hasMethods(given, "$connect"),
  isTransaction: (given) => isClient(given) && !hasMethods(given, "$connect"),
  connectionOf: (tx) => ({
    async query(text: string, given: readonly unknown[] = []) {
      const values = given.map((value) => value ?? null);
      // Prisma tells either the rows or their count.
      if (onlyCounts(text)) return { rows: [], rowCount: await tx.$executeRawUnsafe(text, ...values) };
      const rows = await tx.$queryRawUnsafe(text, ...values).catch((error: unknown) => voidRows(text, error));
      // Prisma has put the statement into a batch behind one that failed, and never sent it. The server would have answered so.
      if (!rows) throw Object.assign(new Error("current transaction is aborted"), { code: "25P02" });
      return { rows, rowCount: rows.length };
    },
  }),
  watch(given, { borrows, sends }) {
    // Clients that were made of this one with $extends share it.
    const client = given._originalClient ?? given;
    const callsIn = callsOn.get(client._engine) ?? new Map<string | undefined, Calls>();
    if (!callsOn.has(client._engine)) {
      judgeWrites(client, (id) => callsIn.has(id));
      orderRollbacks(client, callsIn);
    }
    callsOn.set(client._engine, callsIn);
    followCalls(client, "_request", ([request]) => {
      const { transaction } = request as Request;
      const text = statementOf(request as Request);
      if (transaction?.kind === "itx") return sends(text, transaction.id);
      // A joined client makes this call again, with the handler's transaction.
      if (transaction !== undefined || !isJoined(client)) borrows();
    });
    followCalls(client._requestHandler, "request", ([request]) =>
      counted(callsIn.get((request as Request).transaction?.id)),
    );
    finishBatches(client._requestHandler?.dataloader?.options, (id) => callsIn.has(id));
    // A nested transaction sends statements that are not calls.
    callBefore(client._engine, "transaction", ([, , options]) =>
      counted(callsIn.get((options as { readonly newTxId?: string }).newTxId)),
    );
    followCalls(client._engine, "transaction", ([action, , options]) => {
      const { newTxId, id } = options as { readonly newTxId?: string; readonly id?: string };
      if (action === "start" && newTxId === undefined) return borrows();
      return sends(nestedSql[action as keyof typeof nestedSql], newTxId ?? id);
    });
  },
  async transaction(client, work, { connectTimeoutMs }) {
    const callsIn = callsOn.get((client._originalClient ?? client)._engine);
    let id = "";
    const noted: DbWork<Transaction> = (tx) => {
      id = idOf(tx) ?? "";
      const order = new RollbackOrder(() =>
        outsideHandlers(async () => await tx.$executeRawUnsafe(abortSql)),
      );
      const calls = { made: 0, succeeded: 0, order };
      if (id !== "") callsIn?.set(id, calls);
      callsOf.set(tx, calls);
      return work(tx);
    };
    try {
      await client.$transaction(noted, { maxWait: connectTimeoutMs, timeout: longestTimeoutMs });
    } catch (error) {
      await rollBackAllLevels(client, id, callsIn?.get(id)?.made ?? 0);
      throw error;
    } finally {
      callsIn?.delete(id);
    }
  },
  untroubled(tx) {
    const calls = callsOf.get(tx);
    // The claim is a call. If it was not counted, this version of Prisma works in another way.
    return calls !== undefined && calls.made > 0 && calls.made === calls.succeeded;
  },
  sourceOf: (client) => client._engine,
  idOf,
  isNested,
  lacks,
  poolOf: (client) => client._engineConfig?.adapter?.externalPool ?? undefined,
  poolUse: (client) => client._engineConfig && poolUseOf(client._engineConfig),
};
