import { byText } from "../../util/by-text.ts";

/** Tables whose size follows the number of consumers, sources or processes, and not that of messages. */
export const smallTables: readonly string[] = [
  "bookmark",
  "breaker",
  "declared_route",
  "former_name",
  "housekeeping",
  "log",
  "log_owner",
  "migration",
  "producer_slots",
  "replay",
  "replay_memory",
  "result_route",
  "retention",
  "retention_guard",
  "route",
  "route_identity",
  "schedule",
  "schema_pattern",
  "slot",
  "source",
  "timeline",
  "worker",
];

/** Ends a statement that is always planned with `enable_seqscan = off`. */
export const byIndexMark = "\n/* by index */";

/** A name in the quoted schema that is not a function, and not the target of an insert. */
const tableRead = /(?<!\binto )"\w+"\.(\w+)\b(?!\()/g;

const readText = byText((text) => ({
  readsOnlySmallTables: [...text.matchAll(tableRead)].every(([, name]) => smallTables.includes(name!)),
}));

/**
 * Tells whether one of the inbox's own statements may stay prepared. PostgreSQL keeps the plan of a prepared statement until its tables
 * are analyzed. A plan for an empty queue reads the whole table, and would do so for each message of the next burst. So a statement that
 * reads a growing table is planned each time. One that runs for every message belongs in a function, which can forbid such plans.
 */
export const mayKeepPlan = (text: string): boolean =>
  text.endsWith(byIndexMark) || readText(text).readsOnlySmallTables;
