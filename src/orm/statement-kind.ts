import { sqlOutline } from "./sql-outline.ts";

const rowLock = /\bfor\s+(?:no\s+key\s+)?update\b/gi;
const change = /(?:^|[();])\s*(?:insert|update|delete|merge|truncate|call|do)\b(?!\s*\()/i;

/** Whether a text visibly changes data. What a function does inside a SELECT cannot be seen. */
export const changesData = (text: string): boolean => change.test(sqlOutline(text).replace(rowLock, ""));

/** Whether a statement changes rows and returns none, so that its answer is only a count. */
export function onlyCounts(text: string): boolean {
  if (/^\s*select\b/i.test(text)) return false;
  const main = topLevel(text).replace(rowLock, "");
  return (
    /^\s*(?:with\b.*\)\s*)?(?:insert|update|delete|merge)\b/is.test(main) && !/\breturning\b/i.test(main)
  );
}

/** For a SELECT of nothing but one call of a function: the name of its column. */
export function loneCall(text: string): string | undefined {
  const match = /^\s*select\s+(?:[\w?]+\.)?(\w+)\s*\(\)(?:\s+as\s+(\w+))?[\s;]*$/i.exec(topLevel(text));
  return (match?.[2] ?? match?.[1])?.toLowerCase();
}

/** The outline of a statement, with nothing between its parentheses. */
function topLevel(text: string): string {
  let kept = "";
  let depth = 0;
  for (const character of sqlOutline(text)) {
    if (character === ")") depth--;
    if (depth === 0) kept += character;
    if (character === "(") depth++;
  }
  return kept;
}
