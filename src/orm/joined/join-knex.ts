import { currentTask, undoneError } from "../handler-task.ts";
import { markJoined } from "../joined-mark.ts";
import type { Knex } from "../knex.ts";
import { followKnexClient } from "../knex-nesting.ts";
import { textOf, type Queries } from "../orm-kind.ts";
import { pgClientOn } from "../pg-client-on.ts";
import { replaceMethod } from "../replace-method.ts";
import { connectionOf } from "./nested-transaction.ts";
import { isLateBranch, routeCall, type RefuseWrite } from "./route-call.ts";

/** Joins Knex in place. Each query and each transaction asks its client for a connection. */
export function joinKnex(knex: Knex): Knex {
  const { client } = knex;
  if (!markJoined(client)) return knex;
  replaceMethod(client, "acquireConnection", (call, args) =>
    routeCall(
      client,
      (task) => Promise.resolve(standIn(connectionOf(task))),
      (refuseWrite) => (refuseWrite ? standIn(reader(client, () => call(args), refuseWrite)) : call(args)),
    ),
  );
  replaceMethod(client, "releaseConnection", (call, args) =>
    "ofInbox" in Object(args[0]) ? Promise.resolve() : call(args),
  );
  // Knex would run the callback even after its BEGIN was refused.
  replaceMethod(client, "transaction", (call, args) =>
    isLateBranch(currentTask()) ? Promise.reject(undoneError()) : call(args),
  );
  followKnexClient(client);
  // `withUserParams` copies the client's enumerable members.
  for (const name of ["acquireConnection", "releaseConnection", "transaction"])
    Object.defineProperty(client, name, { enumerable: true });
  return knex;
}

const standIn = (queries: Queries): object => ({ ...pgClientOn(queries, true), ofInbox: true });

/** Runs each read on a connection of the pool. */
const reader = (client: Knex["client"], acquire: () => unknown, refuseWrite: RefuseWrite): Queries => ({
  async query(query, values) {
    refuseWrite(textOf(query));
    const connection = (await acquire()) as Queries;
    return connection.query(query, values).finally(() => client.releaseConnection(connection));
  },
});
