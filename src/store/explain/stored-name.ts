import { hasCode } from "../../errors.ts";
import { query, type StoreCore } from "../connection.ts";
import { comparable } from "../safe-text.ts";

/** Scans, except for the keys, types and tenants of the history. Only a value with spaces around it, or an unlisted name, is looked up. */
const ofMessages = (column: string): string[] =>
  ["waiting", "quarantine", "inbox_history"].map((table) => `inbox.${table} t where t.${column} = $1::text`);

const inBundles = (column: string): string =>
  `inbox.effect_bundle t where $1::text = any (t.${column}::text[])`;

/** A cancelled effect may have left no other trace. */
const ofDecisions = (field: string): string => `inbox.decision t where t.subject ->> '${field}' = $1::text`;

const ofIdentities = (column: string, inBundle: string): string[] => [
  ...ofMessages(column),
  `inbox.attempt t where t.${column} = $1::text`,
  inBundles(inBundle),
  `inbox.ledger t where t.${column} = $1::text`,
];

const ofQueues = (queue: string): string[] =>
  ["waiting", "quarantine", "worker"].map((table) => `inbox.${table} t where t.queue = ${queue}`);

const places = {
  key: [...ofMessages("message_key"), inBundles("keys"), ofDecisions("key")],
  type: [...ofMessages("message_type"), inBundles("types"), ofDecisions("type")],
  id: ofIdentities("message_id", "ids"),
  tenant: [...ofIdentities("tenant", "tenants"), ofDecisions("tenant")],
  producer: ofIdentities("producer", "producers"),
  consumer: [
    ...ofQueues("$1::text"),
    "(select consumer from inbox.ledger limit 100000) t where t.consumer = $1::text",
    "inbox.retention t where t.consumer = $1::text",
  ],
  destination: ofQueues("'>' || $1::text"),
  route: ["inbox.waiting t where t.source = $1::text"],
  version: ["inbox_history", "ledger"].map((table) => `inbox.${table} t where t.handler_version = $1::text`),
  code: ["inbox.any_entry t where t.code = $1::text", "inbox.waiting t where t.last_code = $1::text"],
  group: ["inbox.quarantine t where t.error_group = $1::text"],
} as const;

/** What a stored message or effect is found by. */
export type NameKind = keyof typeof places;

/** Whether a stored message or effect has exactly this name. `inLedger`: whether to read the ledger too, which can take many seconds. */
export async function isStoredName(
  stores: readonly StoreCore[],
  { kind, name, inLedger }: { readonly kind: NameKind; readonly name: string; readonly inLedger: boolean },
): Promise<boolean> {
  for (const store of stores)
    for (const place of places[kind].filter((one) => inLedger || !one.startsWith("inbox.ledger")))
      try {
        if ((await query(store, `select 1 as one from ${place} limit 1`, [comparable(name)])).length > 0)
          return true;
      } catch (error) {
        // A role cannot choose from a table that it may not read.
        if (!hasCode(error, "42501")) throw error;
      }
  return false;
}
