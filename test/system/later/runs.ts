// The pairs and the simulation share the routes and the oracles of this folder. Their handlers write a row for each run.
import type * as product from "transactional-inbox";
import type { HandlerContext } from "transactional-inbox";

/** The release that the service is built with. */
export type Core = Pick<typeof product, "idempotent" | "ids" | "quarantine">;

/** Runs a statement beside the service. */
export type Query = <Row extends object>(text: string) => Promise<readonly Row[]>;

/** Creates the table. It has no unique key, so that a second commit can be seen. */
export const runsTableSql = (schema: string): string =>
  `create table ${schema}.later_run (n serial, route text, entry text)`;

/** Writes a run in a handler's transaction. */
export async function writeRun(
  tx: HandlerContext["tx"],
  schema: string,
  { route, entry }: { readonly route: string; readonly entry: string },
): Promise<void> {
  await tx.query(`insert into ${schema}.later_run (route, entry) values ($1, $2)`, [route, entry]);
}

/** The committed runs of a route, in their order. */
export async function readRuns(query: Query, schema: string, route: string): Promise<readonly string[]> {
  const text = `select entry from ${schema}.later_run where route = '${route}' order by n`;
  return (await query<{ entry: string }>(text)).map(({ entry }) => entry);
}

/** Describes a difference between the runs that are owed and those that have committed, if there is one. */
export const difference = (subject: string, owed: readonly string[], got: readonly string[]): string[] =>
  owed.join() === got.join() ? [] : [`${subject} owes [${owed.join(", ")}], and has run [${got.join(", ")}]`];
