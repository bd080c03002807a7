import type { QueryResult, TypeParsers } from "../../statement.ts";
import { ownParser } from "../own-types.ts";
import type { PgClientLike, PgOneResult } from "./pg-client.ts";
import {
  endsTheSession,
  isBegin,
  withEarlier,
  type PendingStatement,
  type Wire,
  type WireEvents,
} from "../pending.ts";

/**
 * Sends the statements of a client one after another, through its public `query`: for `pg.native`, and for
 * clients in a wrapper that hides the protocol. pg deprecates a `query` while another one is running.
 */
export function pgChain(client: PgClientLike, events: WireEvents, mayName: boolean): Wire {
  const waiting: PendingStatement[] = [];
  let running: PendingStatement | null = null;
  const ownTypes: TypeParsers | undefined = client.getTypeParser && {
    getTypeParser: (typeId) => ownParser(typeId) ?? client.getTypeParser!(typeId, "text"),
  };
  let closedBy: Error | null = null;

  return {
    send(statement) {
      if (closedBy) return statement.reject(closedBy);
      waiting.push(statement);
      if (!running) void run();
    },
    unanswered: () => waiting.length + (running ? 1 : 0),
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
        const answer = await client.query(query, values as unknown[] | undefined);
        const resultOf = ({ rows, rowCount, command, fields }: PgOneResult): QueryResult<never> => ({
          rows: rows as never[],
          rowCount,
          command: command ?? "",
          ...(format && { fields }),
        });
        const results = [answer].flat().map(resultOf);
        events.ready(client.getTransactionStatus?.() ?? undefined);
        statement.resolve(withEarlier(results.pop()!, results));
      } catch (error) {
        if (endsTheConnection(error) || isBegin(statement.text)) events.lost(error);
        else {
          // pg rejects before it has read the new state. In any case, an error aborts an open transaction.
          const said = client.getTransactionStatus?.() ?? undefined;
          events.ready(said === "T" ? "E" : said);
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
  if (typeof code === "string" && /^[0-9A-Z]{5}$/.test(code)) return endsTheSession(code);
  return !(error instanceof TypeError || error instanceof RangeError);
}
