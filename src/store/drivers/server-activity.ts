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
      const { rows } = await connection.query<Session>(sessionsSql);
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
    await Promise.all(sessions.map(({ pid, statement }) => connection.query(endSql, [pid, statement])));
  }).catch(ignore);

/** A column with the server's process and the id of its transaction, with a space between them. */
export const sessionColumn = "concat(pg_backend_pid(), ' ', pg_current_xact_id()) as session";

/** Reads `sessionColumn`. */
export function sessionIn(rows: readonly unknown[]): SessionProof {
  const [pid, id] = String((rows[0] as { session: string }).session).split(" ");
  return { pid: pid!, id: id! };
}

/** What shows that a session is still in a transaction of the inbox. */
export type SessionProof =
  /** Without a pooler: the session on `server` that has had this process id since `heldSince`, by `performance.now()`. */
  | {
      readonly pid: number;
      readonly server: string | undefined;
      readonly heldSince: number;
      readonly id?: undefined;
    }
  /** The parts of `sessionColumn`. */
  | { readonly pid: string; readonly id: string };

// If the server does not track activities, the text is empty, and may be a commit too.
const signalSql = (signal: Signal): string => `
select case when query in ('commit', '') then false else pg_${signal}_backend(pid) end as "isSent" from pg_catalog.pg_stat_activity
 where pid = $1::text::int
   and (backend_xid = xid($2::text::xid8)
        or extract(epoch from pg_postmaster_start_time())::text = $3::text and backend_start < clock_timestamp() - $4::text::interval)`;

type Signal = "cancel" | "terminate";

/** Cancels a session's statement, or ends the session. Resolves with false if it is spared, because it may be committing. Rejects if the role may not. */
export async function signalSession(
  from: Driver | Tx,
  signal: Signal,
  proof: SessionProof,
): Promise<boolean> {
  const send = async (connection: Tx): Promise<boolean> => {
    const known =
      proof.id !== undefined
        ? [proof.id, null, null]
        : [null, proof.server, `${Math.floor(performance.now() - proof.heldSince)} ms`];
    const { rows } = await connection.query<{ isSent: boolean }>(signalSql(signal), [
      String(proof.pid),
      ...known,
    ]);
    return rows[0]?.isSent !== false;
  };
  return "query" in from ? send(from) : beside(from, 4_000, send);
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
    // After "set role", a user does not see the state of its own sessions.
    void connection.query("begin");
    void connection.query("set local role none");
    const answer = use(connection).finally(() => connection!.query("commit"));
    if (!(await within(answer, answerMs))) connection.discard();
    return await answer;
  } finally {
    connection?.release();
    close();
  }
}
