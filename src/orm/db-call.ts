import { unlessThrown } from "../errors.ts";
import { changesData, isWholeWrite } from "../util/sql-text/statement-kind.ts";
import { hasMethods } from "./orm-kind.ts";

/** A call of a handler's `db`, or of one of its models. `method` is missing if `db` itself was called. */
export interface DbCall {
  readonly method?: string | symbol;
  readonly args: unknown[];
  result?: unknown;
}

/** Methods of Drizzle, Kysely and Prisma that always lead to a statement. Those that take many rows send none without data. */
const writeMethod =
  /^(?:insert|update|delete|execute|insertInto|updateTable|deleteFrom|mergeInto|create|upsert|deleteMany|\$executeRaw(?:Unsafe)?)$/;

/** Whether a call has built a write. Ask when the handler has ended, because Knex's builders change in place. */
export function buildsWrite({ method, args: [first], result }: DbCall): boolean {
  const builder = Object(result) as { toSQL(): { readonly sql?: unknown } };
  if (hasMethods(builder, "toSQL")) return changesData(String(unlessThrown(() => builder.toSQL().sql)));
  // A template of postgres.js may be a fragment, such as `on conflict (id) do nothing`.
  if (method === undefined) return Array.isArray(first) && "raw" in first && isWholeWrite(first.join("$1"));
  if (method === "unsafe") return isWholeWrite(String(first));
  if (/^(?:create|update)Many/.test(String(method)))
    return Object.values((first as { readonly data?: object } | undefined)?.data ?? {}).some(
      (one) => one !== undefined,
    );
  return writeMethod.test(String(method));
}
