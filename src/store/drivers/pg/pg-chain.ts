import { unseen } from "../../../orm/outside/outside-watch.ts";
import type { QueryResult, TypeParsers } from "../../statement.ts";
import { ownParser } from "../own-types.ts";
import type { PgClientLike, PgOneResult } from "./pg-client.ts";
import {
  endsTheSession,
  isBegin,
  withEarlier,
  type PendingStatement,
  type Wire,
  type OnLost,
} from "../pending.ts";
import { tracedAsCaller } from "../tracers.ts";
import { transactionWatch } from "../transaction-watch.ts";

/**
 * Sends the statements of a client one after another, through its public `query`: for `pg.native`, and for
 * clients in a wrapper that hides the protocol. pg deprecates a `query` while another one is running.
 */
export function pgChain(client: PgClientLike, lost: OnLost, mayName: boolean): Wire {
  const waiting: PendingStatement[] = [];
  let running: PendingStatement | null = null;
  const ownTypes: TypeParsers | undefined = client.getTypeParser && {
    getTypeParser: (typeId) => ownParser(typeId) ?? client.getTypeParser!(typeId, "text"),
  };
  const watch = transactionWatch();
  let closedBy: Error | null = null;

  return {
    send(statement) {
      if (closedBy) return statement.reject(closedBy);
      try {
        checkJson(statement.values);
      } catch (error) {
        return statement.reject(error);
      }
      waiting.push(statement);
      if (!running) void run();
    },
    unanswered: () => waiting.length + (running ? 1 : 0),
    status: watch.status,
    close(error) {
      if (closedBy) return;
      closedBy = error;
      running?.reject(error);
      for (const statement of waiting.splice(0)) statement.reject(error);
    },
  };

  async function run(): Promise<void> {
    for (let statement = waiting.shift(); statement; statement = waiting.shift()) {
      running = statement;
      try {
        const { text, values, format } = statement;
        const name = mayName ? format?.name : undefined;
        const query = { text, name, rowMode: format?.rowMode, types: format ? format.types : ownTypes };
        const answer = await tracedAsCaller(statement, () =>
          unseen(() => client.query(query, values as unknown[] | undefined)),
        );
        const resultOf = ({ rows, rowCount, command, fields }: PgOneResult): QueryResult<never> => ({
          rows: rows as never[],
          rowCount,
          command: command ?? "",
          ...(format && { fields }),
        });
        const results = [answer].flat().map(resultOf);
        const last = results.pop()!;
        watch.succeeded(text, last.command);
        statement.resolve(withEarlier(last, results));
      } catch (error) {
        if (endsTheConnection(error) || isBegin(statement.text)) lost(error);
        else {
          watch.failed(statement.text);
          statement.reject(error);
        }
      }
      running = null;
    }
  }
}

/**
 * An error without a SQLSTATE comes from the driver: the socket failed, or its timeout passed and the statement
 * may still run.
 */
function endsTheConnection(error: unknown): boolean {
  const { code, severity } = error as { code?: unknown; severity?: unknown };
  if (severity === "FATAL" || severity === "PANIC") return true;
  return typeof code !== "string" || !/^[0-9A-Z]{5}$/.test(code) || endsTheSession(code);
}

/** Throws where pg would. If pg 8.11 cannot convert a value, it sends no Sync, and the client never answers again. */
function checkJson(value: unknown): void {
  if (Array.isArray(value)) value.forEach(checkJson);
  else if (value instanceof Object && !ArrayBuffer.isView(value) && !("toPostgres" in value))
    JSON.stringify(value);
}
