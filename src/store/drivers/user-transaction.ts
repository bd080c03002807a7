import { InboxError } from "../../errors.ts";
import type { OrmKind } from "../../orm/orm-kind.ts";
import { kindOf } from "../../orm/orm.ts";
import type { QueryResult, Tx } from "../statement.ts";
import type { TransactionStatus } from "./driver.ts";
import { refusal } from "./pending.ts";
import { asResult, type PostgresJsHandle } from "./postgres-js-client.ts";
import { describeGiven, shapeOf } from "./shapes.ts";

/** A transaction that the user opened. The store never begins, commits or rolls it back. */
export interface UserTransaction extends Tx {
  /** The state that the server reported last, if the driver tells. */
  status?(): TransactionStatus;
}

interface PgTransactionClient {
  query(text: string, values?: unknown[]): Promise<Pick<QueryResult, "rows" | "rowCount">>;
  getTransactionStatus?(): string | null;
}

/**
 * Wraps a transaction that was given to `caller`: a client of `pg` after BEGIN, the `sql` of a `sql.begin`
 * callback, the transaction of an ORM, or any `Tx`. Throws `not-a-transaction` for pools and for anything without a `query`.
 * Whether a transaction is really open is checked later.
 */
export function userTransaction(given: unknown, caller = "processInTransaction"): UserTransaction {
  const refused = (what: string, advice: string): InboxError =>
    new InboxError(
      "not-a-transaction",
      `${caller} needs an open transaction and was given ${what}. ${advice}`,
    );
  const shape = shapeOf(given);
  switch (shape) {
    case "pg client":
      return fromPgClient(given as PgTransactionClient);
    case "postgres.js transaction":
      return fromPostgresJs(given as PostgresJsHandle);
    case "query object":
      return checked(given as Tx);
    case "pg pool":
      throw refused(
        "a pool",
        "Each of its statements runs in a transaction of its own. Give the client on which you ran BEGIN.",
      );
    case "postgres.js":
      throw refused(
        "the postgres.js client itself",
        "Give the sql of the callback: sql.begin((sql) => ...).",
      );
    case "orm": {
      const kind = kindOf(given)!;
      if (kind.isTransaction(given as object)) return fromOrm(given as object, kind);
      throw refused(
        `a ${kind.name} object without a transaction`,
        `Give what ${kind.name} passes to the callback of its transaction function.`,
      );
    }
    case "other":
      throw refused(
        describeGiven(given),
        "Give the client on which you ran BEGIN, or an object with query(text, values).",
      );
  }
}

/** Wraps the transaction of an ORM. Statements go past the ORM to the driver where that is possible. */
export function fromOrm(
  given: object,
  { name, connectionOf }: Pick<OrmKind, "name" | "connectionOf">,
): UserTransaction {
  const over = (cause?: unknown): InboxError =>
    new InboxError(
      "not-a-transaction",
      `This transaction of ${name} is over. Await everything inside its callback.`,
      { cause },
    );
  const connection = connectionOf(given);
  if (connection === undefined) throw over();
  const tx = userTransaction(connection);
  return {
    ...tx,
    async query(text, values) {
      // TypeORM and Sequelize keep the connection when they have given it back to their pool.
      if (connectionOf(given) === undefined) throw over();
      return tx.query<never>(text, values).catch((error: unknown) => {
        throw isOver.test(String((error as Error | undefined)?.message)) ? over(error) : error;
      });
    },
  };
}

/** What Kysely, Knex, Prisma and postgres.js 4 say of a transaction that has ended. */
const isOver =
  /transaction (?:query )?(?:is )?already (?:committed|rolled back|complete|closed)|transaction has ended/i;

function fromPgClient(client: PgTransactionClient): UserTransaction {
  let justFailed = false;
  const transaction: UserTransaction = {
    query: async (text, values) => {
      stopIfRefused(text, values);
      try {
        // A text with several statements gives a list.
        const { rows, rowCount } = [await client.query(text, values as unknown[] | undefined)].flat().at(-1)!;
        justFailed = false;
        return { rows: rows as never[], rowCount };
      } catch (error) {
        justFailed = true;
        throw error;
      }
    },
  };
  if (typeof client.getTransactionStatus !== "function") return transaction;
  return {
    ...transaction,
    status: () => {
      // pg keeps the last state of a connection that has ended.
      if ((client as { _queryable?: unknown })._queryable === false) return "lost";
      const letter = client.getTransactionStatus!();
      // pg rejects a statement before it has read the state that follows.
      if (letter === "T" && justFailed) return "unknown";
      return letter === "T" ? "open" : letter === "E" ? "failed" : letter === "I" ? "idle" : "unknown";
    },
  };
}

function fromPostgresJs(sql: PostgresJsHandle): UserTransaction {
  return {
    query: async (text, values) => {
      stopIfRefused(text, values);
      return asResult(
        await sql.unsafe(text, values?.map((value) => (value === undefined ? null : value)) ?? []),
      );
    },
  };
}

function checked(tx: Tx): UserTransaction {
  return {
    query: async (text, values) => {
      stopIfRefused(text, values);
      const answer: unknown = await tx.query(text, values);
      const { rows, rowCount } = (answer ?? {}) as { rows?: unknown; rowCount?: unknown };
      if (!Array.isArray(rows)) {
        throw new InboxError(
          "not-a-transaction",
          "The tx's query must answer { rows, rowCount }, and rows is not an array.",
        );
      }
      return { rows: rows as never[], rowCount: typeof rowCount === "number" ? rowCount : null };
    },
  };
}

function stopIfRefused(text: string, values: readonly unknown[] | undefined): void {
  const reason = refusal(text, values);
  if (reason) throw reason;
}
