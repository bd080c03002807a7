import { invalidOption, unlessThrown } from "../errors.ts";
import { chooseReader, hidesReads, type WithReplicas } from "./drizzle-replicas.ts";
import { callingHandler } from "./handler-scope.ts";
import { isInHandler } from "./handler-task.ts";
import { isJoined, plainOf } from "./joined-mark.ts";
import {
  callBefore,
  classOf,
  hasMethods,
  missingIn,
  type DbWork,
  type OrmKind,
  type Queries,
} from "./orm-kind.ts";
import { pgClientOn } from "./pg-client-on.ts";
import { ifConfigured } from "./pg-pool.ts";
import { postgresJs, postgresJsOn, type PostgresJs } from "./postgres-js-on.ts";

interface Session {
  /** A pool or client of `pg`, or of postgres.js. */
  readonly client: object;
  readonly dialect?: object;
  readonly schema?: object;
  transaction(work: DbWork<Database>): Promise<void>;
}

interface Database extends WithReplicas<Database> {
  readonly _: { readonly session: Session };
  transaction(work: DbWork<Database>): Promise<void>;
}

const isDatabase = (given: object): boolean =>
  hasMethods(given, "select", "insert", "execute", "transaction");

/** Drizzle: `db.transaction((tx) => …)`. */
export const drizzle: OrmKind<Database, Database> = {
  name: "Drizzle",
  lazy: true,
  isOrm: (given) => isDatabase(given) && !hasMethods(given, "rollback"),
  isTransaction: (given) => isDatabase(given) && hasMethods(given, "rollback"),
  connectionOf: (db) => db._.session.client,
  sourceOf: (db) => plainOf(db._.session.client),
  driverOf: (db) => driverOf(db._.session),
  // Drizzle changes how a client of postgres.js converts times and JSON, so that one always has settings.
  configured(db) {
    const client = plainOf(db._.session.client);
    return typeof client === "function" ? client : ifConfigured(client);
  },
  on(db, tx, work) {
    let sent = false;
    const query: Queries["query"] = (text, values) => {
      sent = true;
      return tx.query(text, values);
    };
    const session = sessionOn(db, { query }, false);
    return session.transaction((made) => {
      // A session that sends more than BEGIN must do so in every transaction.
      if (!classes.has(db)) classes.set(db, sent ? undefined : classThatMakes(made, session));
      return work(made);
    });
  },
  onAtOnce(db, tx) {
    const Transaction = classes.get(db);
    if (Transaction === undefined) return undefined;
    const session = sessionOn(db, tx, true);
    return new Transaction(session.dialect, session, session.schema);
  },
  watch(db, calls) {
    const { session } = db._;
    for (const name of ["prepareQuery", "transaction"])
      callBefore(session, name, () => isJoined(session.client) || calls.borrows());
    chooseReader(db, () => {
      if (isJoined(session.client)) return isInHandler();
      callingHandler(db)?.strays();
      return false;
    });
  },
  lacks: (db) => [
    ...missingIn(db._, "session.transaction", "session.dialect"),
    ...(postgresJs.isOrm(db._.session.client) ? postgresJs.lacks!(db._.session.client as PostgresJs) : []),
  ],
  joinWarning: (db) => (isJoined(db._.session.client) && hidesReads(db) ? partlyJoined : undefined),
  transaction: (db, work) => db.transaction(work),
};

const partlyJoined =
  "This Drizzle database is only partly joined: its wrapper sends reads elsewhere, so they miss a handler's own changes. " +
  "Use Drizzle's withReplicas, or read through the primary in handlers.";

/** The sessions of Drizzle's drivers whose clients are made from `pg`. */
const pgSessions = ["NodePgSession", "NeonSession", "VercelPgSession", "NetlifyDbWsSession"];
const otherDrivers: Readonly<Record<string, string>> = {
  NeonHttpSession: "the HTTP client of Neon, which cannot keep a transaction open",
  BunSQLSession: "Bun.SQL, for which the inbox has no driver",
  PgliteSession: "PGlite, for which the inbox has no driver",
};

/** Throws `invalid-option` for a driver whose statements the inbox cannot send on its own connection. */
function driverOf(session: Session): "pg" | "postgres" {
  const kind = String(Reflect.get(session.constructor, Symbol.for("drizzle:entityKind")));
  const client = Object(session.client) as object;
  if (typeof client === "function") {
    if (kind === "PostgresJsSession" || hasMethods(client, "unsafe", "typed")) return "postgres";
  } else if (pgSessions.includes(kind) || hasMethods(client, "connect", "query", "on")) return "pg";
  throw invalidOption(
    `orm: this Drizzle database uses ${otherDrivers[kind] ?? `a driver that the inbox does not know (${kind})`}. Make it with "drizzle-orm/node-postgres", "drizzle-orm/postgres-js" or "drizzle-orm/neon-serverless".`,
  );
}

/** The same session with another client, whatever else the installed version keeps in it. */
function sessionOn({ _: { session } }: Database, tx: Queries, begun: boolean): Session {
  const client =
    typeof session.client === "function"
      ? begunAlready(postgresJsOn(plainOf(session.client) as PostgresJs, tx))
      : pgClientOn(tx, begun);
  return Object.assign(Object.create(classOf(session)) as Session, session, { client });
}

type TransactionClass = new (dialect: unknown, session: Session, schema: unknown) => Database;

/** With the class of its transactions, Drizzle need not build a BEGIN for each message. */
const classes = new WeakMap<Database, TransactionClass | undefined>();

/** The class of a transaction that Drizzle made, if it gives the same for our arguments. Versions differ in what it takes. */
function classThatMakes(made: Database, session: Session): TransactionClass | undefined {
  const Transaction = made.constructor as TransactionClass;
  const isAlike = (): boolean => alike(made, new Transaction(session.dialect, session, session.schema), 3);
  return unlessThrown(isAlike) ? Transaction : undefined;
}

function alike(one: unknown, other: unknown, depth: number): boolean {
  if (one === other) return true;
  if (typeof one === "function") return typeof other === "function" && String(one) === String(other);
  if (depth === 0 || !(one instanceof Object && other instanceof Object)) return false;
  return [...Object.keys(one), ...Object.keys(other)].every((name) =>
    alike(Reflect.get(one, name), Reflect.get(other, name), depth - 1),
  );
}

const begunAlready = (sql: PostgresJs): object =>
  Object.assign(sql, { begin: (work: DbWork<PostgresJs>) => work(sql) });
