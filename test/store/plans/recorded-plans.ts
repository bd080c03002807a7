import { statementsByFile } from "../citus/written-statements.ts";

/** A node of a plan that has run, as `explain` prints it in JSON. Its pages include those of its children. */
export interface PlanNode {
  readonly "Node Type": string;
  readonly "Parent Relationship"?: string;
  readonly "Join Type"?: string;
  readonly "Relation Name"?: string;
  readonly "Index Name"?: string;
  readonly "Index Cond"?: string;
  readonly Filter?: string;
  readonly "Subplan Name"?: string;
  readonly "Actual Rows": number;
  readonly "Rows Removed by Filter"?: number;
  readonly "Actual Loops": number;
  readonly "Shared Hit Blocks": number;
  readonly "Shared Read Blocks": number;
  readonly Plans?: readonly PlanNode[];
}

/** One run of a statement of the store. */
export interface Run {
  /** A function with a line, or a file of src/store. */
  readonly where: string;
  readonly text: string;
  readonly plan: PlanNode;
}

/** Makes the server report each plan that it runs, also in functions, and keep each plan that it can. Needs a superuser. */
export const reportingPlans = {
  session_preload_libraries: "auto_explain",
  "auto_explain.log_min_duration": "0",
  "auto_explain.log_nested_statements": "on",
  "auto_explain.log_analyze": "on",
  "auto_explain.log_buffers": "on",
  "auto_explain.log_timing": "off",
  "auto_explain.log_format": "json",
  "auto_explain.log_level": "notice",
  plan_cache_mode: "force_generic_plan",
};

export interface Notice {
  readonly message?: string | undefined;
  readonly where?: string | undefined;
}

/** Returns the run that a notice reports, unless the test itself has sent the statement. */
export function runIn({ message = "", where = "" }: Notice, schema: string): Run | undefined {
  if (!message.startsWith("duration: ")) return undefined;
  const report = JSON.parse(message.slice(message.indexOf("{"))) as { "Query Text": string; Plan: PlanNode };
  const text = report["Query Text"].replaceAll(`"${schema}".`, "inbox.").trim();
  const [, name, line] = /PL\/pgSQL function (?:\w+\.)?(\w+)\(.*\) line (\d+)/.exec(where) ?? [];
  const place = name === undefined ? fileOf(text) : `${name}() line ${line}`;
  return place === undefined ? undefined : { where: place, text, plan: report.Plan };
}

const longestFirst = statementsByFile().toSorted((a, b) => b.part.length - a.part.length);

const fileOf = (text: string): string | undefined =>
  longestFirst.find(({ part }) => text.includes(part))?.path;
