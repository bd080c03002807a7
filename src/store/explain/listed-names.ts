import { noneIfForbidden, query, type StoreCore } from "../connection.ts";
import type { NameKind } from "./stored-name.ts";

/** A kind of name that a program or the inbox has chosen. */
export type DeclaredKind = Exclude<NameKind, "key" | "type" | "id" | "tenant">;

const from = (column: string, tables: string): string[] =>
  tables.split(" ").map((table) => `${column} from inbox.${table}`);

/** Each consumer with ids has a row in `retention`, and each destination with a relay has slots. */
const queues = [
  ...from("consumer", "retention source declared_route replay schema_pattern"),
  ...from("queue", "slot worker decision effect_bundle unsorted_queue cancellation"),
  ...from("former", "former_name"),
];

const messages = "waiting quarantine inbox_history";
const lists: Partial<Record<NameKind, readonly string[]>> = {
  consumer: queues,
  destination: queues,
  route: [
    "unnest(array[route, source]) from inbox.declared_route where keeps_effects is null",
    ...from("source", "route route_tally"),
    ...from("subject ->> 'route'", "decision"),
  ],
  producer: from("producer", "retention producer_slots declared_route tally"),
  type: [...from("message_type", messages), ...from("unnest(types::text[])", "effect_bundle")],
  tenant: [...from("tenant", messages), ...from("unnest(tenants::text[])", "effect_bundle")],
};

/** Reads the names of a kind from the tables that do not grow with the ids. Types and tenants need scans. A table that the role may not read has none. */
export async function listedNames(store: StoreCore, kind: NameKind): Promise<readonly string[]> {
  const lookups = (lists[kind] ?? []).map((list) => `select * from (select distinct ${list}) t (name)`);
  const rows: (readonly { readonly name?: string }[])[] = [];
  for (const sql of lookups) rows.push(await query<object>(store, sql).catch(noneIfForbidden));
  const pattern = kind === "destination" ? /(?<=^>).+/s : /^[^>].*/s;
  return rows.flat().flatMap(({ name = "" }) => pattern.exec(name) ?? []);
}
