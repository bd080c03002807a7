import { codeOf, causes, ignore } from "../../errors.ts";
import { within } from "../../util/within.ts";
import type { Tx } from "../statement.ts";
import type { Driver, DriverConnection } from "./driver.ts";

/** What one server process is doing. */
export interface Session {
  readonly pid: number;
  /** `idle`: it waits for a statement. `transfer`: for the network, within a statement. `working`: also if it does not tell. */
  readonly doing: "idle" | "transfer" | "working";
  /** Changes with each statement. */
  readonly statement: string;
  /** Changes with each transaction. */
  readonly transaction: string;
  readonly ageMs: number;
  /** Whether it has been waiting for one lock for three seconds. */
  readonly isBlocked: boolean;
}

/**
 * What another connection finds. `refused`: the server is there, and takes no more connections or refuses the question. `none`: no answer
 * came.
 */
export type Activity =
  | { readonly answer: "given"; readonly server: string | undefined; readonly sessions: readonly Session[] }
  | { readonly answer: "refused" | "none" };

const sessionsSql = `
select pid, case when state like 'idle%' then 'idle' when wait_event_type = 'Client' then 'transfer' else 'working' end as doing,
       concat(extract(epoch from state_change)) as statement, concat(extract(epoch from xact_start)) as transaction,
       coalesce(extract(epoch from clock_timestamp() - backend_start) * 1000, 0)::float8 as "ageMs",
       case when wait_event_type = 'Lock'
            then pid in (select l.pid from pg_catalog.pg_locks l where l.waitstart < clock_timestamp() - interval '3 seconds')
            else false end as "isBlocked"
  from pg_catalog.pg_stat_activity
 where datname = current_database() and usename = session_user and pid <> pg_backend_pid()`;

/** Asks the server what the sessions of this user are doing. Never rejects. */
export async function askActivity(driver: Driver, answerMs: number): Promise<Activity> {
  try {
    return await beside<Activity>(driver, answerMs, async (connection) => {
      // After "set role", a user does not see the state of its own sessions.
      void connection.query("begin");
      void connection.query("set local role none");
      const { rows } = await connection.query<Session>(sessionsSql);
      await connection.query("commit");
      return { answer: "given", server: connection.server?.(), sessions: rows };
    });
  } catch (error) {
    return {
      answer: [...causes(error)].some((link) => /^\d[0-9A-Z]{4}$/.test(codeOf(link))) ? "refused" : "none",
    };
  }
}

const endSql = `
select pg_terminate_backend(pid) from pg_catalog.pg_stat_activity
 where pid = $1::int and concat(extract(epoch from state_change)) = $2::text`;

/** Ends the server's side of silent connections, which would keep its locks. A session that has done anything since stays. Never rejects. */
export const endSessions = (driver: Driver, answerMs: number, sessions: readonly Session[]): Promise<void> =>
  beside(driver, answerMs, async (connection) => {
    void connection.query("begin");
    void connection.query("set local role none");
    for (const { pid, statement } of sessions) void connection.query(endSql, [pid, statement]);
    await connection.query("commit");
  }).catch(ignore);

/** A column with the server's process and the id of its transaction, with a space between them. */
export const sessionColumn = "concat(pg_backend_pid(), ' ', pg_current_xact_id()) as session";

const endTransactionSql = `
select pg_terminate_backend(pid) from pg_catalog.pg_stat_activity
 where pid = $1::text::int and backend_xid = xid($2::text::xid8)`;

/** Ends a session if it is still in this transaction. Rejects if the role may not. */
export async function endTransaction(
  from: Driver | Tx,
  { pid, id }: { readonly pid: string; readonly id: string },
): Promise<void> {
  const end = (connection: Tx): Promise<unknown> => connection.query(endTransactionSql, [pid, id]);
  await ("query" in from ? end(from) : beside(from, 4_000, end));
}

/** Beside the pool if possible, because all of its connections may be silent. */
async function beside<T>(
  driver: Driver,
  answerMs: number,
  use: (connection: DriverConnection) => Promise<T>,
): Promise<T> {
  const { driver: own, close } = driver.beside?.() ?? { driver, close: ignore };
  let connection: DriverConnection | undefined;
  try {
    connection = await own.connect(answerMs);
    const answer = use(connection);
    if (!(await within(answer, answerMs))) connection.discard();
    return await answer;
  } finally {
    connection?.release();
    close();
  }
}
