import { invalidOption } from "../../errors.ts";
import { currentTask, inTask, Task } from "../handler-task.ts";
import { markJoined } from "../joined-mark.ts";
import { kyselyConnectionOn, type CompiledQuery, type Connection } from "../kysely-connection.ts";
import type { Executor, Kysely } from "../kysely.ts";
import { replaceMethod } from "../replace-method.ts";
import { connectionOf } from "./nested-transaction.ts";
import { routeCall, type RefuseWrite } from "./route-call.ts";

type Use = (connection: { readonly task?: Task }) => unknown;

interface Provider {
  provideConnection(use: Use): unknown;
}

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
  replaceMethod(executor, "provideConnection", (call, args) =>
    routeCall(
      executor.adapter,
      (parent) => provide(new Task(parent.run, parent), args[0] as Use),
      (refuseWrite) => (refuseWrite ? (args[0] as Use)(reader(call, refuseWrite)) : call(args)),
    ),
  );
  replaceMethod(executor, "withConnectionProvider", (call, [provider]) =>
    call([withSubtasks(provider as Provider)]),
  );
  return executor;
}

/** Takes a connection for each read. `startTransaction` would never release one whose BEGIN is refused. */
function reader(provideConnection: (args: unknown[]) => unknown, refuseWrite: RefuseWrite): object {
  const executeQuery = async (query: CompiledQuery): Promise<unknown> => {
    refuseWrite(query.sql);
    return await provideConnection([(connection: Connection) => connection.executeQuery(query)]);
  };
  async function* streamQuery(query: CompiledQuery): AsyncGenerator<unknown> {
    yield await executeQuery(query);
  }
  return { executeQuery, streamQuery };
}

const provide = (task: Task, use: Use): unknown =>
  inTask(task, () => use(Object.assign(kyselyConnectionOn(connectionOf(task)), { task })));

/** `db.connection()` goes on after a transaction on it has failed. So each call on it gets its own task, as on `db` itself. */
function withSubtasks(provider: Provider): Provider {
  let last: Task | undefined;
  return {
    provideConnection: (use) =>
      provider.provideConnection((connection) => {
        const { task } = connection;
        if (task === undefined || task.transaction !== undefined) return use(connection);
        if (last?.transaction?.isOpen !== true) last = new Task(task.run, currentTask() ?? task);
        return provide(last, use);
      }),
  };
}
