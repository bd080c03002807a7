import { markJoined } from "../joined-mark.ts";
import type { Knex } from "../knex.ts";
import { followKnexClient } from "../knex-nesting.ts";
import { pgClientOn } from "../pg-client-on.ts";
import { replaceMethod } from "../replace-method.ts";
import { connectionOf } from "./nested-transaction.ts";
import { routeCall } from "./route-call.ts";

/** Joins Knex in place. Each query and each transaction asks its client for a connection. */
export function joinKnex(knex: Knex): Knex {
  const { client } = knex;
  if (!markJoined(client)) return knex;
  replaceMethod(client, "acquireConnection", (call, args) =>
    routeCall(
      client,
      (task) => Promise.resolve({ ...pgClientOn(connectionOf(task), true), ofInbox: true }),
      () => call(args),
    ),
  );
  replaceMethod(client, "releaseConnection", (call, args) =>
    "ofInbox" in Object(args[0]) ? Promise.resolve() : call(args),
  );
  followKnexClient(client);
  // `withUserParams` copies the client's enumerable members.
  for (const name of ["acquireConnection", "releaseConnection", "transaction"])
    Object.defineProperty(client, name, { enumerable: true });
  return knex;
}
