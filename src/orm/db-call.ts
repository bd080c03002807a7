import { unlessThrown } from "../errors.ts";
import { changesData } from "../util/sql-text/statement-kind.ts";
import { hasMethods } from "./orm-kind.ts";

/** A call of a handler's `db`, or of one of its models. `method` is missing if `db` itself was called. */
export interface DbCall {
  readonly method?: string | symbol;
  readonly args: unknown[];
  result?: unknown;
}

/** Methods of Drizzle, Kysely and Prisma that always lead to a statement. Prisma's `createMany` sends none for an empty list. */
const writeMethod =
  /^(?:insert|update|delete|execute|insertInto|updateTable|deleteFrom|mergeInto|create|upsert|\$executeRaw(?:Unsafe)?)$/;

/** Whether a call has built a write. Ask when the handler has ended, because Knex's builders change in place. */
export function buildsWrite({ method, args: [first], result }: DbCall): boolean {
  const builder = Object(result) as { toSQL(): { readonly sql?: unknown } };
  if (hasMethods(builder, "toSQL")) return changesData(String(unlessThrown(() => builder.toSQL().sql)));
  // A template of postgres.js.
  if (method === undefined) return Array.isArray(first) && "raw" in first && changesData(first.join("$1"));
  return writeMethod.test(String(method));
}
