import type pg from "pg";
import { isNode, itemsOf, nodesIn, type TreeNode, type TreeValue } from "./parse-tree.ts";

/** What the server's catalog says about the functions and types that a tree names by number. */
export interface Catalog {
  /** How often a function may answer differently: `i` never, `s` not within a statement, `v` at any time. */
  readonly volatility: ReadonlyMap<string, string>;
  /** The functions that read and write the text of a type. */
  readonly conversions: ReadonlyMap<string, readonly string[]>;
  /** Functions that must run on the server that was asked: those of sequences and advisory locks, and the inbox's own that read tables. */
  readonly local: ReadonlyMap<string, string>;
}

const localFunctions = ["nextval", "setval", "currval", "pg_sequence_last_value"];
const sizeFunctions = [
  ...[
    "pg_relation_size",
    "pg_table_size",
    "pg_indexes_size",
    "pg_total_relation_size",
    "pg_relation_filenode",
  ],
];

export async function readCatalog(pool: pg.Pool, schema: string): Promise<Catalog> {
  const pairs = async (text: string, values: readonly unknown[] = []): Promise<[string, string][]> =>
    (await pool.query<[string, string]>({ text, rowMode: "array" }, [...values])).rows;
  const conversions = await pairs("select oid::text, typinput::oid || ' ' || typoutput::oid from pg_type");
  const local = await pairs(
    `select p.oid::text, p.proname::text from pg_proc p join pg_language l on l.oid = p.prolang
      where p.proname = any ($1) or p.proname ~ '^pg_(try_)?advisory_' or (l.lanname = 'plpgsql' and p.pronamespace = $2::regnamespace)`,
    [[...localFunctions, ...sizeFunctions], schema],
  );
  return {
    volatility: new Map(await pairs("select oid::text, provolatile::text from pg_proc")),
    conversions: new Map(conversions.map(([type, functions]) => [type, functions.split(" ")])),
    local: new Map(local),
  };
}

/**
 * What Citus would refuse in a statement, or do wrong, if all of its tables are in one distributed schema, or are managed on the coordinator. Tried with Citus 13.2. Most rules
 * are in its multi_router_planner.c.
 */
export function faultsOf(tree: TreeValue, catalog: Catalog): readonly string[] {
  const queries = [...nodesIn(tree)].filter(({ kind }) => kind === "QUERY");
  const faults = [...queries.flatMap((query) => faultsIn(query, catalog)), ...farFunctions(tree, catalog)];
  if ([...nodesIn(tree)].some(needsFirstWorker))
    faults.push("an insert inside with that reads only another part of it");
  return [...new Set(faults)];
}

/** Citus 13.2 sends the rows that such an insert reads to its first worker, so the statement fails while that one is down. */
function needsFirstWorker({ kind, fields: { ctequery } }: TreeNode): boolean {
  if (kind !== "COMMONTABLEEXPR" || !isNode(ctequery) || ctequery.fields["commandType"] !== insert)
    return false;
  const subqueries = itemsOf(ctequery.fields["rtable"])
    .filter(isNode)
    .map(({ fields }) => fields["subquery"]);
  const read = [...nodesIn(subqueries)];
  return read.some(isPartOfWith) && !read.some(isTable);
}

/** The numbers of a query's `commandType`. */
const [select, update, insert, remove] = ["1", "2", "3", "4"] as const;

function faultsIn({ fields }: TreeNode, catalog: Catalog): readonly string[] {
  const { commandType, targetList, jointree, returningList, onConflict, rtable } = fields;
  const sources = itemsOf(rtable).filter(isNode);
  if (!sources.some(isTable)) return [];
  if (commandType === select) {
    // Citus 13.2 gives all of its columns the type of the first.
    const changes = [...nodesIn(fields["cteList"])].some((node) =>
      /^[234]$/.test(textOf(node.fields["commandType"])),
    );
    const wide = sources.some((source) => itemsOf(source.fields["functions"]).length > 1);
    return changes && wide ? ["unnest of several arrays beside a table, after a with that changes rows"] : [];
  }
  const subqueries = sources.map((source) => source.fields["subquery"]).filter((one) => isNode(one));
  const faults: string[] = [];
  if (commandType === update || commandType === remove) {
    const changed = commandType === update ? targetList : undefined;
    // The planner makes a simple subquery a part of the statement before Citus looks at it.
    const merged = subqueries.filter(isMerged).map((query) => query.fields["targetList"]);
    if (worstIn([jointree, changed], catalog) === "v") faults.push("a volatile function in where or set");
    else if (mixesColumns([jointree, changed], catalog))
      faults.push("a stable function of a column, or inside case or coalesce, in where or set");
    if (mixesColumns(merged, catalog))
      faults.push("a stable function of a column in a subquery without offset 0");
    // Only if the table is on the coordinator.
    if ([...nodesIn(jointree)].some(isCtid) && [...nodesIn(rtable)].some(isPartOfWith))
      faults.push("ctid in the where of a change that reads a part of with");
  }
  if (commandType === insert && subqueries.length === 0 && fields["hasSubLinks"] === "true")
    faults.push("a subquery in an insert of values");
  if (commandType === insert && [...nodesIn(subqueries)].some(isTable)) {
    const all = [subqueries, targetList];
    // Citus 13.2 writes a broken statement.
    if (worstIn(all, catalog) === "s") faults.push("a stable function in an insert that reads a table");
    // Each server has numbers of its own.
    if ([...nodesIn(all)].some(({ kind }) => kind === "NEXTVALUEEXPR"))
      faults.push("a new identity in an insert that reads a table");
    // Citus 13.2 leaves the names of those tables as they are, and the worker refuses them.
    if ([...nodesIn(fields["cteList"])].some(isTable))
      faults.push("a table in the with of an insert that reads a table");
  }
  if (isNode(onConflict)) {
    const { onConflictSet, onConflictWhere } = onConflict.fields;
    if (worstIn([onConflictSet, onConflictWhere], catalog) !== "i")
      faults.push("a function in on conflict that is not immutable");
    // The coordinator of Citus 13.2 crashes.
    if (subqueries.length > 0 && [...nodesIn(onConflictSet)].some(({ kind }) => kind === "SUBSCRIPTINGREF"))
      faults.push("a subscript in on conflict of an insert that selects");
    // Citus 13.2 sends it on without its type.
    if (subqueries.length > 0 && [...nodesIn([onConflictSet, onConflictWhere])].some(isParameter))
      faults.push("a parameter in on conflict of an insert that selects");
  }
  if (worstIn(returningList, catalog) !== "i") faults.push("a function in returning that is not immutable");
  return faults;
}

/** Functions that would run on the server that has the tables. */
function farFunctions(tree: TreeValue, catalog: Catalog): readonly string[] {
  return itemsOf(tree).flatMap((query) => {
    const nodes = [...nodesIn(query)];
    const inserts = nodes.filter(({ kind, fields }) => kind === "QUERY" && fields["commandType"] === insert);
    // What an insert writes to is not read.
    if (nodes.filter(isTable).length <= inserts.length) return [];
    return nodes.flatMap((node) => {
      const name = functionsOf(node, catalog)
        .map((id) => catalog.local.get(id))
        .find(Boolean);
      // The size of a row's own table is right there, and nowhere else.
      const ownTable = name !== undefined && sizeFunctions.includes(name) && hasColumn(node);
      return name === undefined || ownTable ? [] : [`${name} in a statement that reads a table`];
    });
  });
}

/** PostgreSQL 14 calls the node RTE. */
const isTable = ({ kind, fields }: TreeNode): boolean =>
  (kind === "RANGETBLENTRY" || kind === "RTE") && fields["rtekind"] === "0";

const isPartOfWith = ({ fields }: TreeNode): boolean => fields["ctelevelsup"] !== undefined;

const isCtid = ({ kind, fields }: TreeNode): boolean => kind === "VAR" && fields["varattno"] === "-1";

const isParameter = ({ kind, fields }: TreeNode): boolean => kind === "PARAM" && fields["paramkind"] === "0";

const hasColumn = (node: TreeNode): boolean =>
  [...nodesIn(Object.values(node.fields))].some(({ kind }) => kind === "VAR");

const keepsApart = [
  ...["cteList", "groupClause", "groupingSets", "havingQual", "sortClause", "distinctClause", "limitOffset"],
  ...["limitCount", "rowMarks", "setOperations"],
];

const isMerged = ({ fields }: TreeNode): boolean =>
  fields["hasAggs"] === "false" &&
  fields["hasWindowFuncs"] === "false" &&
  keepsApart.every((name) => fields[name] === "<>");

/** The functions that a node itself calls. */
function functionsOf({ kind, fields }: TreeNode, { conversions }: Catalog): readonly string[] {
  if (kind === "COERCEVIAIO") {
    const type = isNode(fields["arg"]) ? typeOf(fields["arg"]) : "";
    return [conversions.get(type)?.[1], conversions.get(textOf(fields["resulttype"]))?.[0]].filter(isText);
  }
  return ["funcid", "opfuncid", "aggfnoid", "winfnoid"].map((name) => fields[name]).filter(isText);
}

const isText = (value: unknown): value is string => typeof value === "string";

const textOf = (value: TreeValue): string => (isText(value) ? value : "");

/** Nodes name their type `vartype`, `consttype`, `funcresulttype` and so on. */
const typeOf = ({ fields }: TreeNode): string =>
  textOf(Object.entries(fields).find(([name]) => /^(?:\w*result|var|param|const|agg)type$/.test(name))?.[1]);

/** The volatility of the worst function in a value. */
function worstIn(value: TreeValue | undefined, catalog: Catalog): "i" | "s" | "v" {
  let worst: "i" | "s" = "i";
  for (const node of nodesIn(value)) {
    const found = functionsOf(node, catalog).map((id) => catalog.volatility.get(id));
    if (node.kind === "NEXTVALUEEXPR" || found.includes("v")) return "v";
    if (node.kind === "SQLVALUEFUNCTION" || found.includes("s")) worst = "s";
  }
  return worst;
}

/** Whether a stable function gets a column, or is in a `case` or `coalesce`. */
const mixesColumns = (value: TreeValue, catalog: Catalog): boolean =>
  [...nodesIn(value)].some((node) =>
    /^(?:CASE|COALESCE)/.test(node.kind)
      ? worstIn(node, catalog) !== "i"
      : functionsOf(node, catalog).some((id) => catalog.volatility.get(id) === "s") && hasColumn(node),
  );
