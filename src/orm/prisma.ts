import { followCalls } from "./follow-calls.ts";
import { hasMethods, type DbWork, type OrmKind } from "./orm-kind.ts";
import { lending, type AdapterFactory } from "./prisma-lending.ts";
import { loneCall, onlyCounts } from "../util/sql-text/statement-kind.ts";

const scope: unique symbol = Symbol.for("prisma.client.transaction.scope_context") as never;

interface Transaction {
  /** In versions that have nested transactions. */
  readonly [scope]?: { readonly txId?: string; readonly scopeState?: { readonly stack: readonly unknown[] } };
  $queryRawUnsafe(text: string, ...values: unknown[]): Promise<unknown[]>;
  $executeRawUnsafe(text: string, ...values: unknown[]): Promise<number>;
}

interface Client {
  readonly _originalClient?: Client;
  readonly _engineConfig?: { readonly adapter?: AdapterFactory };
  readonly _engine: object;
  $transaction(
    work: DbWork<Transaction>,
    options: { readonly maxWait: number; readonly timeout: number },
  ): Promise<void>;
}

/** Prisma's own description of a call. */
interface Request {
  /** `itx` is the transaction of a callback. */
  readonly transaction?: { readonly kind: string; readonly id?: string } | undefined;
  readonly action?: string;
  readonly args?: unknown;
}

/** The text of a raw statement, or "". */
function textOf(args: unknown): string {
  const text: unknown = Array.isArray(args) ? args[0] : (args as { text?: unknown } | undefined)?.text;
  return typeof text === "string" ? text : "";
}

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

const changingAction = /^(?:create|update|upsert|delete)/;

/** The inbox limits the time of each handler itself, so Prisma must not. */
const longestTimeoutMs = 2_147_483_647;

/** Prisma: `prisma.$transaction((tx) => …)`. */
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
      return { rows, rowCount: rows.length };
    },
  }),
  watch(given, { leaves, strays, sends }) {
    // Clients that were made of this one with $extends share it.
    const client = given._originalClient ?? given;
    followCalls(client, "_request", ([request]) => {
      const { transaction, action = "", args } = request as Request;
      // The SQL for a model does not exist yet, so a word stands for it.
      const text = changingAction.test(action) ? "update" : textOf(args);
      if (transaction?.kind === "itx") return sends(text, transaction.id);
      leaves();
      strays(text);
    });
    followCalls(client._engine, "transaction", ([action, , options]) => {
      const { newTxId, id } = options as { readonly newTxId?: string; readonly id?: string };
      if (action === "start" && newTxId === undefined) return leaves();
      return sends(nestedSql[action as keyof typeof nestedSql], newTxId ?? id);
    });
  },
  transaction: (client, work, { connectTimeoutMs, lender }) =>
    lending(client._engineConfig?.adapter, lender, () =>
      client.$transaction(work, { maxWait: connectTimeoutMs, timeout: longestTimeoutMs }),
    ),
  idOf: (tx) => tx[scope]?.txId,
  isNested: (tx) => (tx[scope]?.scopeState?.stack.length ?? 1) > 1,
  poolOf: (client) => client._engineConfig?.adapter?.externalPool ?? undefined,
};
