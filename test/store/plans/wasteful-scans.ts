import type pg from "pg";
import { filledTables } from "./fill.ts";
import type { PlanNode } from "./recorded-plans.ts";

/** The columns of each index, in their order. */
export type Indexes = ReadonlyMap<string, readonly string[]>;

const indexesSql = `
select c.relname as name, array(select pg_get_indexdef(i.indexrelid, n, true) from generate_series(1, i.indnkeyatts) n) as columns
  from pg_index i join pg_class c on c.oid = i.indexrelid where c.relnamespace = current_schema()::regnamespace`;

/** The indexes of the pool's schema. */
export async function indexesOf(pool: pg.Pool): Promise<Indexes> {
  const { rows } = await pool.query<{ name: string; columns: string[] }>(indexesSql);
  return new Map(rows.map(({ name, columns }) => [name, columns.map((one) => one.replaceAll('"', ""))]));
}

/** Few rows have the same value in one of these columns. */
const narrow = [
  "position",
  "digest",
  "id",
  "message_key",
  "entity",
  "reserves",
  "repaired_digest",
  "previous_id",
  "form",
];

/** These indexes hold only failures and decisions, and some statements read all those of a queue on purpose. */
const readWhole = [
  "parked_key_due",
  "cancellation_pkey",
  "attempt_awaited",
  "decision_retired",
  "quarantine_list",
];

/** A scan of a table that grows. */
interface Scan {
  readonly node: PlanNode;
  /** Whether it ends as soon as its statement has enough rows. */
  readonly stopsEarly: boolean;
}

/** These nodes read all their input before they return a row. */
const readsAll = ["Sort", "Hash", "Aggregate", "Bitmap Heap Scan", "ModifyTable", "SetOp"];

function* scansOf(node: PlanNode, stopsEarly: boolean): Generator<Scan> {
  const type = node["Node Type"];
  // The cleanup walks through a table on purpose, a few pages at a time.
  if (filledTables.includes(node["Relation Name"] ?? "") && !/^(?:Tid|ModifyTable)/.test(type))
    yield { node, stopsEarly };
  for (const child of node.Plans ?? []) {
    const role = child["Parent Relationship"];
    // A subquery in an expression returns one row, unless it is hashed, or becomes an array.
    const isProbe =
      role === "Inner"
        ? /Semi|Anti/.test(node["Join Type"] ?? "")
        : role === "SubPlan" || role === "InitPlan";
    const isWhole = child["Subplan Name"]?.startsWith("CTE") === true || isHashed(node, child);
    yield* scansOf(
      child,
      !isWhole && (isProbe || type === "Limit" || (stopsEarly && !readsAll.includes(type))),
    );
  }
}

const isHashed = ({ Plans: _, ...parent }: PlanNode, child: PlanNode): boolean =>
  new RegExp(`hashed ${child["Subplan Name"]}\\b`).test(JSON.stringify(parent));

const nodesOf = (node: PlanNode): readonly PlanNode[] => [node, ...(node.Plans ?? []).flatMap(nodesOf)];

const nameOf = (node: PlanNode): string =>
  `${node["Node Type"]} of ${node["Index Name"] ?? node["Relation Name"]} ${node["Index Cond"] ?? ""}`.trim();

const pagesOf = (node: PlanNode): number => node["Shared Hit Blocks"] + node["Shared Read Blocks"];

/** The scans that have read more pages than their rows explain, or more rows than a worker has in hand. */
export const scansThatReadTooMuch = (plan: PlanNode): readonly string[] =>
  [...scansOf(plan, false)].flatMap(({ node }) => {
    // An InitPlan runs when a scan first needs it, and its pages count for that scan too.
    const subqueries = nodesOf(plan).filter((other) =>
      other["Subplan Name"]?.startsWith("InitPlan") === true
        ? !nodesOf(other).includes(node)
        : other["Subplan Name"] !== undefined && node.Plans?.includes(other) === true,
    );
    const pages = subqueries.reduce((rest, child) => rest - pagesOf(child), pagesOf(node));
    const rows = node["Actual Loops"] * (1 + node["Actual Rows"] + (node["Rows Removed by Filter"] ?? 0));
    return pages > 100 + 5 * Math.min(rows, 5_000) || rows > 15_000
      ? [`${nameOf(node)} read ${pages} pages`]
      : [];
  });

/**
 * The scans that would read a whole table or a whole queue. Pages show that only if the statement happens to run on the busy queue.
 * A scan is fine if it looks up single rows, or if it begins at the right place of an index and stops early.
 */
export const scansWithoutBound = (plan: PlanNode, indexes: Indexes): readonly string[] =>
  [...scansOf(plan, false)].flatMap(({ node, stopsEarly }) =>
    searchesOf(node)
      .filter((search) => !isBounded(search, stopsEarly, indexes))
      .map(nameOf),
  );

/** A bitmap scan searches the indexes in its children. */
const searchesOf = (node: PlanNode): readonly PlanNode[] =>
  /^Bitmap(?: Heap Scan|Or|And)/.test(node["Node Type"])
    ? node.Plans!.filter((child) => child["Subplan Name"] === undefined).flatMap(searchesOf)
    : [node];

function isBounded(search: PlanNode, stopsEarly: boolean, indexes: Indexes): boolean {
  const condition = search["Index Cond"] ?? "";
  const columns = indexes.get(search["Index Name"] ?? "") ?? [];
  const isGiven = (column: string): boolean =>
    new RegExp(`\\("?${column}"? = |\\(${column} >= (.+?)\\) AND \\(${column} <= \\1\\)`).test(condition);
  const end = columns.findIndex((column) => !isGiven(column));
  const given = end < 0 ? columns : columns.slice(0, end);
  const isRange = ["<", ">"].every((sign) => new RegExp(`\\("?${columns[end]}"? ${sign}`).test(condition));
  if ([...given, ...(isRange ? [columns[end]!] : [])].some((column) => narrow.includes(column))) return true;
  // An empty array fits every partial index, so the planner takes the smallest one.
  if (search.Filter?.includes("ANY ('{}'") === true) return true;
  if (search["Index Name"] === "decision_pause") return true;
  // The cleanup reads the oldest rows of one route, all of which it deletes.
  if (
    search["Index Name"] === "inbox_history_time" &&
    given.length === 2 &&
    condition.includes("(handled_at <")
  )
    return true;
  if (given.length > 0 && readWhole.includes(search["Index Name"]!)) return true;
  return stopsEarly && (given.length > 0 || search.Filter === undefined);
}
