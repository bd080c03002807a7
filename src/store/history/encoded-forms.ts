// An index of the history has keys and types as they are stored. It can only lead to a decoded value by the ways in which its JSON may begin.
import { maxKeyBytes } from "../../message/limits.ts";
import { textArray } from "../array.ts";
import { columnOf, queryByIndex, type StoreCore } from "../connection.ts";
import { decodesTo } from "../decoded-values.ts";

/**
 * By inbox_history_key or inbox_history_type. `wrapper` takes one probe for each schema of Kafka Connect, and `form` one for each
 * different value with one of the beginnings.
 */
const formsSql = (column: string): string => `
with recursive wrapper (head, passed) as (
  select '{"payload"'::text collate "C", '{"schema"'::text collate "C"
  union all
  select n.head, n.head || ';' from wrapper w
   cross join lateral (select left(${column}, strpos(${column}, '"payload":') + 8) as head from inbox.inbox_history h
                        where ${column} > w.passed and ${column} < '{"schema#' and strpos(${column}, '"payload":') > 0
                        order by ${column} limit 1) n
), form (stored, beyond, is_found) as (
  select p.prefix || b.beginning, p.prefix || b.beginning || chr(127), false
    from (select w.head || c.colon as prefix from wrapper w cross join (values (':'), (': ')) c (colon) union all select '') p
   cross join unnest($2::text::text[]) as b (beginning)
  union all
  select n.stored, f.beyond, true from form f
   cross join lateral (select ${column} as stored from inbox.inbox_history h
                        where ${column} >= f.stored || case when f.is_found then chr(1) else '' end and ${column} < f.beyond
                        order by ${column} limit 1) n
)
select distinct f.stored from form f where f.is_found and f.stored <> $1::text and ${decodesTo("f.stored", "$1::text")}`;

/** The keys or types in the history that are this value, encoded as JSON. */
export async function encodedForms(
  store: StoreCore,
  part: "key" | "type",
  value: string,
): Promise<readonly string[]> {
  // Producers differ in which characters they escape.
  const escaped = [...value.slice(0, maxKeyBytes).matchAll(/\W/gu)].map(
    ({ index }) => `"${value.slice(0, index)}\\`,
  );
  const beginnings = textArray([`"${value}"`, `${value}}`, `${value},`, ...escaped]);
  return columnOf("stored", queryByIndex(store, formsSql(`h.message_${part}`), [value, beginnings]));
}
