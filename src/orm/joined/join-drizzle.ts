import { ignore, invalidOption } from "../../errors.ts";
import { chooseReader, type WithReplicas } from "../drizzle-replicas.ts";
import { isInHandler, type Task } from "../handler-task.ts";
import { isJoined, markJoined, plainOf } from "../joined-mark.ts";
import { callNesting, followNesting } from "../nesting.ts";
import { hasMethods, textOf } from "../orm-kind.ts";
import { pgClientOn } from "../pg-client-on.ts";
import type { PostgresJs } from "../postgres-js-on.ts";
import { replaceMethod } from "../replace-method.ts";
import { joinPostgresJs } from "./join-postgres-js.ts";
import { connectionOf } from "./nested-transaction.ts";
import { routeCall } from "./route-call.ts";
import { standingIn } from "./stand-in.ts";

interface Database extends WithReplicas<Database> {
  readonly _: { readonly session: { client: object } };
  $client?: object;
}

type Method = (...args: unknown[]) => unknown;
type Pool = Record<"query" | "connect", Method>;

/** Joins a database of Drizzle in place. Its builders and prepared statements all send through the client of its session. */
export function joinDrizzle(db: Database): Database {
  const source = plainOf(db._.session.client);
  for (const one of [db, db.$primary ?? db, ...(db.$replicas ?? [])]) joinSession(one, source);
  if (markJoined(db)) chooseReader(db, isInHandler);
  return db;
}

function joinSession(db: Database, source: object): void {
  const { session } = db._;
  const { client } = session;
  if (hasMethods(client, "unsafe", "typed")) session.client = joinPostgresJs(client as PostgresJs, source);
  else if (!hasMethods(client, "connect", "query", "on"))
    throw invalidOption("joined takes a Drizzle database on pg, postgres.js or Neon's Pool.");
  else if (!isJoined(client)) {
    session.client = joinPool(client as Pool, source);
    replaceMethod(session, "transaction", (call, args) =>
      callNesting(call, args, { inner: (tx) => followNesting(tx) }),
    );
  }
  if (db.$client === plainOf(client)) db.$client = session.client;
}

function joinPool(pool: Pool, source: object): Pool {
  const routed =
    (name: keyof Pool, inHandler: (task: Task, args: unknown[]) => unknown): Method =>
    (...args) =>
      routeCall(
        source,
        (task) => inHandler(task, args),
        (refuseWrite) => (refuseWrite?.(textOf(args[0])), pool[name](...args)),
      );
  const query = routed("query", (task, args) =>
    pgClientOn(connectionOf(task), true).query(...(args as [string])),
  );
  const connect = routed("connect", (task, args) => {
    if (args.length > 0)
      throw task.run.refuse("In a handler, call connect() of a joined client without a callback.");
    // Drizzle 1 listens for errors of the connection. The inbox handles those.
    const events = { on: ignore, off: ignore, removeListener: ignore };
    return Promise.resolve({
      ...pgClientOn(connectionOf(task), true),
      ...events,
      release: ignore,
    });
  });
  return new Proxy(pool, standingIn({ query, connect }));
}
