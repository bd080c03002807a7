// Shows each handler the statements that it sends through any client of postgres.js. A template cannot be intercepted, so all are seen in their class.
import { ignore } from "../../errors.ts";
import { stackTrace } from "../../util/call-place.ts";
import { unwatched } from "../../util/unwatched.ts";
import type { OutsideWatch } from "../handler-task.ts";
import { textOf, type Query } from "../postgres-js-on.ts";
import { HeldStatements } from "./held-statements.ts";
import { outsideWatch, replaceInClass, unseen, type Method } from "./outside-watch.ts";

/** A query runs when it is awaited or executed, which calls `handle`. */
interface LazyQuery extends Query {
  executed: boolean;
  /** The stack of its template. Version 4 has none. */
  readonly origin?: string;
  /** The same function for all queries of one `sql`. `ofInbox`: the inbox decides where they go. Version 4 shows its client's `options`. */
  readonly handler: Query["handler"] & { readonly ofInbox?: true; readonly options?: object };
}

type QueryClass = new (strings: readonly string[], args: [], handler: object, ...rest: object[]) => LazyQuery;

/** The clients that the inbox was given, by their `handler`. */
const clients = new WeakMap<object, object>();

/** Where handlers have called `unsafe` of such a client. A handler that only returns the query is in no later stack. */
const traces = new WeakMap<object, Error>();

/** What callers wait for in place of a query that has waited for its verdict. */
const answers = new WeakMap<object, Promise<unknown>>();

const held = new HeldStatements();

/** Watches the class of this client's queries. */
export function watchPostgresJs(sql: object): void {
  const unsent = unwatched(Reflect.get(sql, "unsafe") as Method).call(sql as never, "") as LazyQuery;
  if (typeof unsent.handler !== "function") return;
  clients.set(unsent.handler, sql);
  replaceInClass(unsent, "handle", (handle) => {
    for (const name of ["then", "catch", "finally"]) replaceInClass(unsent, name, listening(handle, name));
    return function (...args) {
      return hold(this, handle, "none") ? undefined : handle.apply(this, args);
    };
  });
  replaceInClass(sql, "unsafe", tracing);
  replaceInClass(
    sql,
    "begin",
    (begin) =>
      function (...args) {
        outsideWatch()?.borrows(sql);
        return begin.apply(this, args);
      },
  );
}

/** Leaves out all queries of the reserved connection that has made this one. */
export const markAsOwn = (query: object): void =>
  void Object.assign(Object((query as LazyQuery).handler), { ofInbox: true });

const tracing = (unsafe: Method): Method =>
  function (...args) {
    const query = unsafe.apply(this, args) as LazyQuery;
    if (outsideWatch() !== undefined) traces.set(query, stackTrace());
    return query;
  };

const listening =
  (handle: Method, name: string) =>
  (listen: Method): Method =>
    function (...args) {
      hold(this, handle, "promise");
      const answer = answers.get(this);
      if (answer === undefined) return listen.apply(this, args);
      return (Reflect.get(answer, name) as Method).apply(answer as never, args);
    };

/** Takes a query over if it needs a verdict, or must wait behind a query that does. Returns whether it has. */
function hold(query: LazyQuery, handle: Method, answer: "promise" | "none"): boolean {
  const watch = query.executed || query.handler.ofInbox === true ? undefined : outsideWatch();
  return watch !== undefined && holdFor(watch, query, { handle, answer });
}

/** It is apart from `hold`, because its closures would cost each query of a page an allocation. */
function holdFor(
  watch: OutsideWatch,
  query: LazyQuery,
  { handle, answer }: { readonly handle: Method; readonly answer: "promise" | "none" },
): boolean {
  const { handler } = query;
  const client = clients.get(handler);
  if (client !== undefined) watch.borrows(client);
  const sender = client ?? handler.options ?? handler;
  const text = (query.parts ?? [query])
    .map((part) => (part.strings.length > 0 ? textOf(part) : ""))
    .join(";");
  const isSuspect = watch.suspects(text, sender);
  // The queries of a client have no order. Those of a transaction do, and its COMMIT is one of them.
  if (!isSuspect && !held.has(handler)) return false;
  const verdict = isSuspect
    ? watch.judge({ text, sender, answer, trace: traceOf(query), ask: (sql) => ask(query, sql) })
    : undefined;
  // Nobody can be seen waiting for it, so it will not be refused.
  if (answer === "none" && !held.has(handler)) return (verdict?.catch(ignore), false);

  query.executed = true;
  const send = (): Promise<unknown> => {
    query.executed = false;
    handle.call(query as never);
    return Promise.prototype.then.call(query);
  };
  const sent = (client === undefined ? held.send(handler, verdict, send) : verdict!.then(send)).catch(
    (error: unknown) => {
      // The parts of a batch and a cursor listen to the query itself.
      void Promise.prototype.then.call(query, ignore, ignore);
      query.reject(error);
      throw error;
    },
  );
  if (answer === "none") sent.catch(ignore);
  answers.set(query, sent);
  return true;
}

const traceOf = (query: LazyQuery): unknown =>
  query.tagged && query.origin ? { name: "", message: "", stack: query.origin } : traces.get(query);

/** Runs a statement where this query would run. Version 3 shows nothing else that leads to its client. */
async function ask({ constructor, handler }: LazyQuery, sql: string): Promise<object | undefined> {
  const question = new (constructor as QueryClass)([sql], [], handler);
  Object.assign(question.options, { simple: true, prepare: false });
  return ((await unseen(() => question.execute())) as readonly object[])[0];
}
