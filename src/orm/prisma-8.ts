import { AsyncLocalStorage } from "node:async_hooks";
import { EventEmitter } from "node:events";
import { invalidOption } from "../errors.ts";
import { changesData, onlyCounts } from "../util/sql-text/statement-kind.ts";
import { callBefore, hasMethods, textOf, type DbWork, type OrmKind } from "./orm-kind.ts";
import { outsideWatch } from "./outside/outside-watch.ts";
import { replaceMethod } from "./replace-method.ts";

interface Transaction {
  readonly invalidated: boolean;
  readonly raw: { sql(strings: readonly string[]): { affectedCount(): { build(): object } } };
  query(plan: object): PromiseLike<unknown[]>;
  execute(plan: object): Promise<{ readonly affectedRows: number }>;
}

/** What a connection's `transaction()` resolves with. Its members are not public, but nothing else leads to the client of `pg`. */
interface Begun {
  readonly driverTx?: { acquireClient?(): Promise<{ getTransactionStatus?(): string }> };
  readonly stack?: { readonly top: object };
  readonly entry?: object;
}

interface Driver {
  query(request: unknown): AsyncIterable<object>;
}

interface Runtime {
  /** Not public. Gets the statements outside transactions. */
  readonly driver?: object;
  connection: (options?: object) => Promise<{ transaction: (options?: object) => Promise<Begun> }>;
}

interface Client {
  readonly contract?: { readonly target: string };
  runtime(): Runtime;
  transaction(work: DbWork<Transaction>, options: { readonly timeout: null }): Promise<void>;
}

const opening = new AsyncLocalStorage<{ begun?: Begun }>();
/** The transactions that the inbox has asked for. */
const opened = new WeakMap<Transaction, Begun & { readonly client: object }>();

const unknownVersion = "The inbox does not know this version of Prisma. Use 8.0 or 8.1.";
const hasQueries = (given: object): boolean => hasMethods(given, "query", "execute", "toSql", "transaction");

/** Reads all rows of a handler's write at once. If Prisma streams them, its `finally` hides who awaits the write. */
function rowsOfWrite(driver: Driver, request: unknown): Promise<object> | undefined {
  if (outsideWatch() === undefined || !changesData(textOf(request))) return undefined;
  return (async () => {
    const rows: object[] = [];
    // `Array.fromAsync` would end the async stack trace.
    for await (const row of driver.query(request)) rows.push(row);
    return { columns: [], rows };
  })();
}

/** Runs statements in a transaction of the application. All values in the rows are text, because Prisma does not tell their types. */
const throughPlans = (tx: Transaction): object => ({
  async query(sql: string, params: readonly unknown[] = []) {
    const plan = { ...tx.raw.sql([sql]).affectedCount().build(), sql, params };
    // Prisma tells either the rows or their count.
    if (onlyCounts(sql)) return { rows: [], rowCount: (await tx.execute(plan)).affectedRows };
    const rows = await tx.query(plan);
    return { rows, rowCount: rows.length };
  },
});

/** Prisma 8: `prisma.transaction((tx) => …)`. */
export const prisma8: OrmKind<Client, Transaction> = {
  name: "Prisma",
  lazy: true,
  isOrm: (given) => hasQueries(given) && (given as Client).contract?.target === "postgres",
  isTransaction: (given) => hasQueries(given) && "invalidated" in given,
  connectionOf: (tx) => (tx.invalidated ? undefined : (opened.get(tx)?.client ?? throughPlans(tx))),
  watch(prisma, { borrows }) {
    const runtime = prisma.runtime();
    const { driver = {} } = runtime;
    if (!hasMethods(driver, "query", "execute")) throw invalidOption(unknownVersion);
    replaceMethod(driver, "queryAll", (call, args) => call(args) ?? rowsOfWrite(driver as Driver, args[0]));
    for (const name of ["query", "queryAll", "execute"]) callBefore(driver, name, borrows);
    const connect = runtime.connection.bind(runtime);
    runtime.connection = async (options) => {
      borrows();
      const connection = await connect(options);
      const [noted, begin] = [opening.getStore(), connection.transaction.bind(connection)];
      if (noted !== undefined) connection.transaction = async (how) => (noted.begun = await begin(how));
      return connection;
    };
  },
  // The inbox limits the time of each handler itself, so Prisma must not.
  transaction: (prisma, work) => opening.run({}, () => prisma.transaction(work, { timeout: null })),
  async senderOf(tx) {
    const begun = opening.getStore()?.begun;
    const client = await begun?.driverTx?.acquireClient?.();
    const isKnown = "invalidated" in tx && begun?.entry !== undefined && begun.stack?.top === begun.entry;
    if (!isKnown || !client || client.getTransactionStatus?.() === "I") throw invalidOption(unknownVersion);
    opened.set(tx, { ...begun, client });
    return [client, "query"];
  },
  isNested: (tx) => opened.get(tx)!.stack?.top !== opened.get(tx)!.entry,
  // Prisma does not show its pool, but it listens to a pool that it is given.
  sharesPool: (pool) => pool instanceof EventEmitter && pool.listenerCount("release") > 0,
};
