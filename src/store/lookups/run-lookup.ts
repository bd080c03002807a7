import { codeOf, ignore, InboxError } from "../../errors.ts";
import { race } from "../../util/within.ts";
import type { DriverConnection } from "../drivers/driver.ts";
import { refusal } from "../drivers/pending.ts";
import { refuseStatementsIn } from "../fragments.ts";
import { isOutage } from "../outage.ts";
import { expectedRows, unexpectedRows } from "../row-count.ts";
import type { QueryResult, Statement } from "../statement.ts";

const longestMs = 5_000;
/** How much longer the server has to report that it has cancelled the statement. */
const graceMs = 1_000;

/** Reads the arguments of `query`. Throws if they cannot be sent. */
export function checkedStatement(given: string | Statement, values?: readonly unknown[]): Statement {
  const {
    text,
    name,
    rowMode,
    types,
    expectRows,
    values: own,
  } = typeof given === "string" ? ({ text: given } as Statement) : given;
  const statement = { text, values: values ?? own, name, rowMode, types, expectRows };
  const refused = refusal(text, statement.values);
  if (refused !== null) throw refused;
  refuseStatementsIn(statement.values);
  return statement;
}

/** Runs a user's statement in a transaction of its own, and gives the connection back. No error quotes a value. */
export async function runLookup(connection: DriverConnection, statement: Statement): Promise<QueryResult> {
  try {
    return await race(committed(connection, statement), { ms: longestMs + graceMs, ref: true }, () =>
      Promise.reject(new InboxError("store-unavailable", "The database did not answer a lookup.")),
    );
  } catch (error) {
    throw withoutValues(error);
  } finally {
    // This closes a connection that still waits for an answer.
    connection.release();
  }
}

/** Only a transaction can carry the time limit through a pooler. The commit waits for the answer, so `connection-lost` means that nothing was done. */
async function committed(connection: DriverConnection, statement: Statement): Promise<QueryResult> {
  const { text, values, name, rowMode, types } = statement;
  void connection.query("begin isolation level read committed");
  const limited = connection.query(`set local statement_timeout = ${longestMs}`);
  // If postgres.js cannot convert a value, it loses the statements around it.
  if (connection.sendsAll === undefined) await limited;
  let result: QueryResult;
  try {
    result = await connection.query(text, values, { name, rowMode, types });
    const wrongCount = unexpectedRows(statement, expectedRows(statement, true), result);
    if (wrongCount !== undefined) throw wrongCount;
  } catch (error) {
    await connection.query("rollback").catch(ignore);
    throw error;
  }
  await connection.query("commit").catch((error: unknown) => {
    if (codeOf(error) !== "connection-lost") throw error;
    throw new InboxError("commit-unknown", "The connection to PostgreSQL was lost at the end of a lookup.");
  });
  return result;
}

/** A value may be a caller's token. PostgreSQL quotes values in many messages, and the drivers attach them to their errors. */
function withoutValues(error: unknown): Error {
  const code = codeOf(error);
  if (code === "connection-lost")
    return new InboxError(code, "The connection to PostgreSQL was lost during a lookup.");
  if (error instanceof InboxError) return error;
  if (!/^[0-9A-Z]{5}$/.test(code))
    return new TypeError("A lookup failed, because the driver could not convert one of its values or rows.");
  if (code === "57014")
    return new InboxError("store-unavailable", `A lookup was cancelled. It may run for ${longestMs} ms.`);
  if (isOutage(error))
    return new InboxError("store-unavailable", `The database could not run a lookup (SQLSTATE ${code}).`);
  const { message, position } = error as Error & { readonly position?: unknown };
  // These are about a place in the statement's text, or name what the role may not use.
  const isAboutText = code === "42501" || (code.startsWith("42") && position !== undefined);
  const text = isAboutText
    ? `A lookup failed: ${message}`
    : `A lookup failed with SQLSTATE ${code}. The server's message is left out, because it may quote a value.`;
  return Object.assign(new Error(text), { code });
}
