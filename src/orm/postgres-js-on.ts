import { readFileSync } from "node:fs";
import { ignore, InboxError } from "../errors.ts";
import { unwatched } from "../util/unwatched.ts";
import { plainOf } from "./joined-mark.ts";
import { hasMethods, missingIn, NativeQuery, type OrmKind, type Queries } from "./orm-kind.ts";
import { notePostgresJsQuery } from "./unsent/postgres-js-queries.ts";

/** A query of postgres.js. It calls its `handler` when someone waits for it, and never if it is a fragment of another. */
export interface Query extends PromiseLike<unknown> {
  readonly tagged: boolean;
  readonly strings: readonly string[];
  readonly args: readonly unknown[];
  readonly options: object;
  /** The queries of `sql.batch`, since version 4. */
  readonly parts?: readonly Query[];
  readonly streaming?: boolean;
  readonly cursorRows?: number;
  readonly cursorFn?: (rows: readonly unknown[]) => unknown;
  active: boolean;
  handler: (query: Query) => void;
  execute(): Query;
  resolve(answer: unknown): void;
  reject(error: unknown): void;
}

/** The `sql` of postgres.js: a client, or a reserved connection. */
export interface PostgresJs {
  (first: unknown, ...rest: readonly unknown[]): object;
  unsafe(text: string, ...rest: readonly unknown[]): object;
  readonly batch?: (queries: unknown) => object;
  readonly CLOSE?: object;
}

/** What only a client has, and the `sql` of a transaction does not. */
const ofClient = new Set("begin reserve listen subscribe largeObject close end stats".split(" "));

/** Where a query notes calls such as `values()` and `forEach()`. */
const modifiers = ["options", "isRaw", "forEachFn", "onlyDescribe", "ownParsers", "untransformed"] as const;

/**
 * The `sql` of a transaction, on a connection that is in one already. The client builds its queries and helpers, and each query passes
 * through `tx`, so that the inbox sees it.
 */
export function postgresJsOn(client: PostgresJs, tx: Queries): PostgresJs {
  const handler = (query: Query): void =>
    void runQuery(client, tx, query).then(ignore, (error) => query.reject(error));
  const redirected = (made: object): Query => {
    const query = made as Query;
    if (!isQuery(query)) return query;
    query.handler = Object.assign(handler, query.handler, { ofInbox: true });
    notePostgresJsQuery(query, textOf);
    return query;
  };
  const sql = (first: unknown, ...rest: readonly unknown[]): Query => redirected(client(first, ...rest));
  // The client only builds the query, so its place is not needed.
  const build = unwatched(Reflect.get(client, "unsafe"));
  const unsafe = (text: string, ...rest: readonly unknown[]): Query =>
    redirected(build.call(client, text, ...rest));
  let savepoints = 0;
  const open = new Set<number>();

  async function savepoint(...args: readonly unknown[]): Promise<unknown> {
    const work = args.at(-1) as (sql: object) => unknown;
    const number = ++savepoints;
    const name = `inbox_${number}`;
    open.add(number);
    await unsafe(`savepoint ${name}`);
    try {
      const returned = work(sql);
      const result: unknown = await (Array.isArray(returned) ? Promise.all(returned) : returned);
      // A release would also end a later savepoint that is still in use. postgres.js itself releases none.
      if (Math.max(...open) === number) await unsafe(`release savepoint ${name}`);
      return result;
    } catch (error) {
      await unsafe(`rollback to savepoint ${name}`);
      throw error;
    } finally {
      open.delete(number);
    }
  }

  for (const name of Object.keys(client))
    if (!ofClient.has(name)) Reflect.set(sql, name, Reflect.get(client, name));
  return Object.assign(sql, {
    unsafe,
    savepoint,
    ...(client.batch && { batch: (queries: unknown) => redirected(client.batch!(queries)) }),
    file: (path: string, ...rest: readonly unknown[]) => unsafe(readFileSync(path, "utf8"), ...rest),
    notify: (channel: string, payload: unknown) =>
      unsafe("select pg_notify($1, $2)", [channel, String(payload)]).execute(),
  });
}

/** Whether a value is a query, and not a helper such as `sql(name)`. */
export const isQuery = (value: unknown): value is Query => value instanceof Promise && "strings" in value;

/** Runs a copy of the query on the transaction's connection. A cursor reads all rows at once, so that its loop may send statements. */
export async function runQuery(client: PostgresJs, tx: Queries, query: Query): Promise<void> {
  if (query.parts) return runBatch(client, tx, query);
  if (query.streaming === true)
    throw new InboxError(
      "invalid-handler",
      "A handler cannot use COPY streams. Use unnest($1) for many rows.",
    );
  const native = (connection: PostgresJs): object => {
    const { tagged, strings, args } = query;
    const copy = tagged ? connection(strings, ...args) : connection.unsafe(strings[0]!, args);
    for (const name of modifiers) Reflect.set(copy, name, Reflect.get(query, name));
    return copy;
  };
  query.active = true;
  const answer = (await tx.query(textOf(query) as never, [new NativeQuery(native, () => valuesOf(query))]))
    .native as readonly unknown[];
  const size = query.cursorRows ?? 1;
  for (let at = 0; query.cursorFn !== undefined && at < answer.length; at += size)
    if ((await query.cursorFn(answer.slice(at, at + size))) === client.CLOSE) break;
  query.resolve(answer);
}

/** Runs the queries of a batch in order. A failure aborts the transaction, as it does in `sql.begin`. */
async function runBatch(client: PostgresJs, tx: Queries, batch: Query): Promise<void> {
  const parts = batch.parts!;
  const results = Promise.all(parts);
  results.catch(ignore);
  for (const [index, part] of parts.entries())
    await runQuery(client, tx, part).catch((error: Error) => {
      for (const unsettled of parts.slice(index)) unsettled.reject(error);
      throw Object.assign(error, { index });
    });
  batch.resolve(await results);
}

/** Whether a value comes from `sql(name)`. It goes by the shape, because a minifier renames the class. */
const isIdentifier = (value: unknown): boolean =>
  typeof value === "object" && value !== null && "then" in value && Object.keys(value).join() === "value";

/** The words of a query and of its fragments. They show whether it would end the transaction, or sets a savepoint. */
export function textOf({ strings, args }: Query): string {
  const between = (value: unknown): string => {
    const fragments = [value].flat().filter(isQuery);
    // An identifier, such as the name of a savepoint.
    const { value: name } = Object(value) as { readonly value?: unknown };
    if (fragments.length > 0) return fragments.map(textOf).join(" ");
    return isIdentifier(value) ? String(name) : "$1";
  };
  return strings.reduce((before, part, i) => before + between(args[i - 1]) + part);
}

/** The values of a query and of its fragments, in their order. */
const valuesOf = ({ args }: Query): readonly unknown[] =>
  args.flatMap((value) => {
    const fragments = [value].flat().filter(isQuery);
    if (fragments.length > 0) return fragments.flatMap(valuesOf);
    return isIdentifier(value) ? [] : [value];
  });

/** A client of postgres.js, whose handlers get the `sql` of their transaction. */
export const postgresJs: OrmKind<PostgresJs, PostgresJs> = {
  name: "postgres.js",
  lazy: true,
  // Bun.SQL has these methods too.
  isOrm: (given) =>
    typeof given === "function" &&
    hasMethods(given, "unsafe", "reserve", "begin") &&
    !hasMethods(given, "commitDistributed"),
  // The store knows the transactions of its own drivers.
  isTransaction: () => false,
  connectionOf: (sql) => sql,
  driverOf: () => "postgres",
  sourceOf: plainOf,
  lacks: (client) => missingIn(client(Object.assign([""], { raw: [""] })), "handler", "strings", "args"),
  on: (client, tx, work) => work(postgresJsOn(plainOf(client), tx)),
  onAtOnce: (client, tx) => postgresJsOn(plainOf(client), tx),
  // The client is a function, so its calls cannot be watched.
  watch: ignore,
  transaction: () => Promise.reject(new Error("The inbox opens the transactions of postgres.js.")),
};
