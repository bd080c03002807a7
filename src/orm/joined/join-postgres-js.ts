import { readFileSync } from "node:fs";
import { invalidOption } from "../../errors.ts";
import { unwatched } from "../../util/unwatched.ts";
import type { Task } from "../handler-task.ts";
import { isJoined } from "../joined-mark.ts";
import { followNesting } from "../nesting.ts";
import { isQuery, postgresJsOn, runQuery, textOf, type PostgresJs, type Query } from "../postgres-js-on.ts";
import { notePostgresJsQuery } from "../unsent/postgres-js-queries.ts";
import { connectionOf, inNestedTransaction } from "./nested-transaction.ts";
import { routeCall } from "./route-call.ts";
import { standingIn } from "./stand-in.ts";

type Method = (...args: unknown[]) => unknown;

interface Transforming {
  readonly options?: { readonly transform?: Readonly<Record<string, { readonly from?: unknown }>> };
}

/** Returns a joined client of postgres.js. The client is a function, so it cannot be joined in place. */
export function joinPostgresJs(sql: PostgresJs, source: object = sql): PostgresJs {
  if (isJoined(sql)) return sql;
  const { column, value, row } = (sql as Transforming).options?.transform ?? {};
  if ([column, value, row].some((part) => part?.from !== undefined))
    throw invalidOption(
      "joined cannot take a client of postgres.js with a transform for what it reads, because a handler's rows would lack it.",
    );
  const plain = (name: string, args: unknown[]): unknown =>
    unwatched(Reflect.get(sql, name) as Method).apply(sql, args);
  const sqlOf = (task: Task): PostgresJs => postgresJsOn(sql, connectionOf(task));

  /** A query calls its `handler` when someone awaits it. `file`: where its text is. */
  function routedQuery(made: unknown, file?: string): unknown {
    if (!isQuery(made)) return made;
    const { handler } = made;
    const inHandler = (task: Task): Promise<void> => {
      if (file !== undefined) Object.assign(made, { strings: [readFileSync(file, "utf8")] });
      return runQuery(sql, connectionOf(task), made);
    };
    const route = (query: Query): void => {
      const sent = routeCall(source, inHandler, (refuseWrite) => {
        refuseWrite?.(file === undefined && !query.parts ? textOf(query) : "");
        handler(query);
      }) as Promise<void> | undefined;
      sent?.catch((error: unknown) => query.reject(error));
    };
    made.handler = Object.assign(route, handler, { ofInbox: true });
    notePostgresJsQuery(made, textOf);
    return made;
  }

  const routed =
    (name: string, inHandler: (task: Task, args: unknown[]) => unknown): Method =>
    (...args) =>
      routeCall(
        source,
        (task) => inHandler(task, args),
        (refuseWrite) => (refuseWrite?.(""), plain(name, args)),
      );

  const refused = (name: string): Method =>
    routed(name, ({ run }) => {
      throw run.refuse(
        `A handler called ${name}() of a joined client, which needs its own connection. Use begin(), or detached(…).`,
      );
    });

  const members: Record<string, Method> = {
    unsafe: (...args) => routedQuery(plain("unsafe", args)),
    file: (...args) => routedQuery(plain("file", args), args[0] as string),
    ...(sql.batch && { batch: (...args: unknown[]) => routedQuery(plain("batch", args)) }),
    notify: routed("notify", (task, args) => (Reflect.get(sqlOf(task), "notify") as Method)(...args)),
    begin: routed("begin", (outer, args) =>
      inNestedTransaction(outer, typeof args[0] === "string" ? args[0] : "", (task) => {
        const returned = (args.at(-1) as Method)(followNesting(sqlOf(task)));
        return Array.isArray(returned) ? Promise.all(returned) : returned;
      }),
    ),
    reserve: refused("reserve"),
    largeObject: refused("largeObject"),
  };
  return new Proxy(sql, {
    ...standingIn(members),
    apply: (_sql, _this, args: [unknown]) => routedQuery(sql(...args)),
  });
}
