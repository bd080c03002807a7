import { InboxError } from "../../errors.ts";
import { quoteSchema, schemaFlag } from "./schema-name.ts";

/** These hold the ids, the messages and the effects. A store refuses to work if one of them is gone. */
export const vitalTables: readonly string[] = [
  "message",
  "message_closed",
  "waiting",
  "quarantine",
  "effect",
  "effect_bundle",
  "migration",
];

const otherBaselineTables =
  "attempt bookmark decision entity housekeeping ledger_stretch log log_owner parked_key replay response retention retention_guard slot source tally timeline worker";

/** The tables that each version has added. A test compares this with tables.sql. */
export const tablesByVersion = (): Readonly<Record<number, readonly string[]>> => ({
  1: [...vitalTables, ...otherBaselineTables.split(" ")],
  6: ["route"],
  11: ["effect_key"],
  13: ["decided_entry", "former_name", "replay_memory", "replayed", "schema_pattern"],
  14: ["cancellation"],
  15: ["rate"],
  20: ["breaker"],
  24: ["declared_route"],
  27: ["route_tally"],
  30: ["inbox_history"],
  50: ["stretch"],
  57: ["producer_slots", "unsorted_queue"],
  64: ["confirmation"],
  75: ["route_identity"],
  82: ["result_route"],
  90: ["timer"],
  91: ["schedule"],
  93: ["replacement"],
});

/** Returns the tables of a schema at this version. */
export const tablesAt = (version: number): readonly string[] =>
  Object.entries(tablesByVersion()).flatMap(([step, tables]) => (Number(step) <= version ? tables : []));

/**
 * An SQL condition: an inbox was installed in `n`, a row of `pg_namespace`. Every release has these functions, and schema tools leave them
 * behind. It does not read `pg_proc`, which hardened servers hide.
 */
export const onceInstalled = `case when has_schema_privilege(n.oid, 'usage')
  then to_regprocedure(quote_ident(n.nspname) || '.publish_horizon()') is not null
   and to_regprocedure(quote_ident(n.nspname) || '.advance_key(text, text, text)') is not null end`;

/** An SQL array of the tables that an installed inbox lacks. It reads the catalog only. `name` and `version` are SQL values. */
export function absentTables(name: string, version = "t.step"): string {
  const steps = Object.entries(tablesByVersion());
  const numbers = steps.flatMap(([step, tables]) => tables.map(() => step));
  return `array(
  select t.name::text
    from pg_namespace n, unnest('{${tablesAt(Infinity).join()}}'::name[], '{${numbers.join()}}'::int[]) with ordinality as t (name, step, place)
   where n.nspname = ${name} and t.step <= ${version} and ${onceInstalled}
     and not exists (select from pg_class c where c.relnamespace = n.oid and c.relname = t.name offset 0)
   order by t.place)`;
}

/** A log line has room for 500 characters of an error, so the text names only this many tables. */
export const mostNamed = 3;

/** Says which tables are gone, and names the ways back. */
export const lossText = (name: string, tables?: string): string =>
  `Schema ${quoteSchema(name)} has lost tables of the inbox${tables === undefined ? "" : ` (${tables})`}, perhaps to the schema tool of an ORM. ` +
  "With new, empty tables, old messages would be applied again. Restore a backup. " +
  `Or accept the loss: move your own objects out of the schema, drop it, and run "npx --no-install inbox migrate${schemaFlag(name)}". ` +
  "See docs/operations/migration-tools.md.";

/** Returns `schema-missing` if any of the `needed` tables is absent. */
export function lossAmong(name: string, absent: string, needed: readonly string[]): InboxError | undefined {
  const lost = absent.split(",").filter((table) => needed.includes(table));
  if (lost.length === 0) return undefined;
  const tables = lost.slice(0, mostNamed).join(", ") + (lost.length > mostNamed ? " and more" : "");
  return new InboxError("schema-missing", lossText(name, tables));
}
