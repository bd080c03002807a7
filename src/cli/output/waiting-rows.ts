import type { PreviewedRow } from "../../operate/search-waiting.ts";
import type { Io } from "../io.ts";
import { age, printRows, queueName, withRoute, type Value } from "./table.ts";
import { isPastLifetime } from "../../operate/past-lifetime.ts";

/** Prints waiting messages and effects. The last column has the most room, so the payload gets it unless there are errors. */
export function printWaiting(io: Io, rows: readonly PreviewedRow[], json: true | undefined): void {
  const hasErrors = rows.some(({ error }) => error !== undefined);
  const cells = (row: PreviewedRow): Record<string, Value> => ({
    state: row.state,
    waits: age(row.waitedMs),
    due: isPastLifetime(row) ? "expired" : row.rateLimited ? "rate limit" : dueOf(row),
    attempts: row.attempts,
    queue: queueName(row),
    tenant: row.tenant || undefined,
    producer: row.producer,
    id: row.messageId,
    key: row.key,
    source: row.route === undefined ? row.source : undefined,
    type: row.type,
    payload: row.preview,
    ...(hasErrors && { "last error": row.error }),
  });
  printRows(io, rows, { json, none: "Nothing that waits matches.", cells: withRoute(rows, cells) });
}

const dueOf = ({ awaitsEarlier, dueAt }: PreviewedRow): Value => (awaitsEarlier ? "earlier message" : dueAt);
