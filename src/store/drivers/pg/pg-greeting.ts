import { ignore } from "../../../errors.ts";
import { greeting } from "../pending.ts";
import { flightParts, type PgClientLike, type PgFlightParts } from "./pg-client.ts";

/** What is known of a client, as long as it lives. */
export interface Session {
  readonly parts: PgFlightParts | null;
  /** See `DriverConnection.server`. */
  readonly server: string | undefined;
  /** The letter of the last ReadyForQuery. Before 8.21, pg does not keep it. */
  status: string | null;
  dateStyle: string;
}

interface GreetingRow {
  readonly pid: string;
  readonly server: string;
  readonly style: string;
}

const sessions = new WeakMap<PgClientLike, Session>();

/**
 * The session of a client that is known and idle. A client from the pool may still be busy: pg rejects a query before the server is ready
 * again, and a query goes on after `query_timeout`. Its answer would be taken for that of our first statement.
 */
export const idleSession = (client: PgClientLike): Session | undefined =>
  client.readyForQuery === false ? undefined : sessions.get(client);

/** Sends a query by pg's own queue, so it resolves when everything before it has ended. */
export async function greet(client: PgClientLike): Promise<Session> {
  const known = sessions.get(client);
  const parts = known === undefined ? flightParts(client) : null;
  const heard: Pick<Session, "status" | "dateStyle"> = { status: null, dateStyle: "" };
  parts?.protocol.on("readyForQuery", (message) => (heard.status = message?.status ?? null));
  parts?.protocol.on("parameterStatus", ({ parameterName, parameterValue }) => {
    if (parameterName === "DateStyle") heard.dateStyle = parameterValue;
  });
  // The pool does not listen while a client is in use.
  client.on("error", ignore);
  const answer = await client.query(`select pg_backend_pid()::text as pid, ${greeting}`);
  client.removeListener("error", ignore);
  const [row] = Array.isArray(answer) ? [] : (answer.rows as GreetingRow[]);
  if (row?.pid === undefined) throw new Error("The connection gave the answer to another statement.");
  if (known !== undefined) return known;
  // A pooler reports a process id that it made up.
  const server = Number(row.pid) === client.processID ? row.server : undefined;
  const session = Object.assign(heard, { parts, server, dateStyle: row.style });
  sessions.set(client, session);
  return session;
}
