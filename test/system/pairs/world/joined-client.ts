// An application whose service function uses a global client, and never the handler's `db` or `tx`.
import type { NodePgDatabase } from "drizzle-orm/node-postgres";
import type pg from "pg";
import type postgresJs from "postgres";
// A named import would not build with a release that lacks the name.
import * as product from "transactional-inbox";
import type { Journal, Run } from "./journal.ts";

export type JoinedClient = Pick<NodePgDatabase, "transaction">;

/** Returns a joined Drizzle on the pool of either driver. It is loaded here, so that other cases and their commands start without it. */
export async function joinedOn(pool: unknown): Promise<JoinedClient> {
  const client: object =
    typeof pool === "function"
      ? (await import("drizzle-orm/postgres-js")).drizzle(pool as postgresJs.Sql)
      : (await import("drizzle-orm/node-postgres")).drizzle(pool as pg.Pool);
  return product.joined(client as JoinedClient);
}

/** Books the letter in two transactions side by side, each with a callback. The first transaction rolls back. */
export async function bookJoined({ letter, by, at, client }: Run, journal: Journal): Promise<void> {
  const { sql } = await import("drizzle-orm/sql");
  const undo = new Error("This booking is undone.");
  const book = (isKept: boolean): Promise<void> =>
    client!.transaction(async (tx) => {
      await tx.execute(
        sql`insert into public.booking (id, key, by, at, answer, seen)
            values (${letter.id}, ${letter.key}, ${by}, ${at}, '', (select count(*) from public.booking where key = ${letter.key}))`,
      );
      await product.afterCommit(() => journal.callbacks.push(at));
      if (!isKept) throw undo;
    });
  for (const result of await Promise.allSettled([book(false), book(true)]))
    if (result.status === "rejected" && result.reason !== undo) throw result.reason as Error;
}
