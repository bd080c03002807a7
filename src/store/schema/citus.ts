import { sqlStatements } from "../../util/sql-text/lexer.ts";
import type { Step } from "./release.ts";

/** The statements of a step. Send each by itself: for `alter table`, Citus passes the whole text on to its workers, which take only one. */
export function stepStatements(step: Step, schema: string): readonly string[] {
  const text = step.sql(schema);
  return sqlStatements(text).map((tokens) => {
    const last = tokens.at(-1)!;
    return text.slice(tokens[0]!.at, last.at + last.text.length);
  });
}

/** If Citus manages the inbox's tables, it also gets those that this transaction creates. Otherwise they would commit separately. */
export const keepPlacement = (schema: string): string => `
do $placement$
begin
if to_regclass('pg_dist_partition') is not null then
  perform set_config('citus.use_citus_managed_tables', 'on', true)
     from pg_dist_partition p where p.logicalrelid = to_regclass('${schema}.message');
end if;
end
$placement$;`;
