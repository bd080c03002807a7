import { Readable } from "node:stream";
import { InboxError } from "../errors.ts";
import type { Answer, Queries } from "./orm-kind.ts";

type Callback = (error: unknown, result?: unknown) => void;

/** The part of a `pg` client that ORMs use. */
export interface PgClientLike {
  query(query: unknown, values?: readonly unknown[] | Callback, callback?: Callback): unknown;
}

/** Matches a BEGIN that is alone in its text. The handler's `tx` refuses one that other statements follow. */
const begins = /^\s*begin\b[\w\s,]*(?:;\s*)?$/i;

/**
 * A client of `pg` for an ORM, on a connection that is in a transaction already. The first BEGIN is answered here, unless it has `begun`. The
 * ORM never gets to its COMMIT, because the inbox commits.
 */
export function pgClientOn(tx: Queries, begun = false): PgClientLike {
  return {
    query(query, values, callback) {
      if (typeof (query as Submittable).submit === "function") return streamOf(tx, query as Submittable);
      const listener = typeof values === "function" ? values : callback;
      const text = typeof query === "string" ? query : (query as { text?: string }).text;
      let answer: Promise<unknown>;
      if (!begun && begins.test(text ?? "")) {
        begun = true;
        answer = Promise.resolve({ rows: [], rowCount: null, command: "BEGIN" });
      } else answer = tx.query(query as never, Array.isArray(values) ? values : undefined).then(asFromPg);
      if (listener === undefined) return answer;
      answer.then((result) => listener(null, result), listener);
    },
  };
}

const asFromPg = (answer: Answer): unknown => answer.all ?? answer;

/** A query that writes to the connection itself. One of `pg-query-stream` has a cursor. */
interface Submittable {
  readonly submit?: unknown;
  readonly cursor?: {
    readonly text: string;
    readonly values: readonly unknown[] | null;
    readonly _conf?: object;
  };
}

/** Reads all rows at once, because the inbox must see every statement on its connection. */
function streamOf(tx: Queries, { cursor }: Submittable): Readable {
  if (cursor === undefined)
    throw new InboxError(
      "invalid-handler",
      "A handler cannot use pg-cursor or COPY streams. Use a query, or unnest($1) for many rows.",
    );
  const query = { ...cursor._conf, text: cursor.text, values: cursor.values ?? undefined };
  async function* rows(): AsyncGenerator<unknown> {
    yield* (await tx.query(query as never)).rows;
  }
  return Readable.from(rows());
}
