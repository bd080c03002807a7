import { invalidOption } from "../../errors.ts";
import { currentTask, inSubtask } from "../handler-task.ts";
import { markJoined } from "../joined-mark.ts";
import { kyselyConnectionOn } from "../kysely-connection.ts";
import type { Executor, Kysely } from "../kysely.ts";
import { replaceMethod } from "../replace-method.ts";
import { connectionOf } from "./nested-transaction.ts";
import { routeCall } from "./route-call.ts";

/** The methods that make another executor on the same pool, as `withSchema` does. */
const deriving = ["withPlugin", "withPlugins", "withPluginAtFront", "withoutPlugins"];

/** Joins a database of Kysely in place. Each query and each transaction asks its executor for a connection. */
export function joinKysely(db: Kysely): Kysely {
  if (db.isTransaction) throw invalidOption("joined takes the Kysely database, and was given a transaction.");
  joinExecutor(db.getExecutor());
  return db;
}

function joinExecutor(executor: Executor): Executor {
  if (!markJoined(executor)) return executor;
  for (const name of deriving)
    replaceMethod(executor, name, (call, args) => joinExecutor(call(args) as Executor));
  replaceMethod(executor, "provideConnection", (call, args) => {
    const use = args[0] as (connection: object) => unknown;
    return routeCall(
      executor.adapter,
      () => inSubtask(() => use(kyselyConnectionOn(connectionOf(currentTask()!)))),
      () => call(args),
    );
  });
  return executor;
}
