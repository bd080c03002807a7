import { sqlStatements, type Token } from "./lexer.ts";

const change = /^(?:insert|update|delete|merge|truncate|call|do)$/;
const rowChange = /^(?:insert|update|delete|merge)$/;

/** A comment by which one of the inbox's own SELECT statements states that its function changes data. */
export const writeMark = "/* changes data */";

/** Whether a text visibly changes data. What a function does inside a SELECT cannot be seen, unless the text has `writeMark`. */
export const changesData = (text: string): boolean =>
  text.includes(writeMark) ||
  sqlStatements(text).some((tokens) =>
    tokens.some(({ key }, at) =>
      at === 0
        ? change.test(key)
        : rowChange.test(key) && /^[()]$/.test(tokens[at - 1]!.key) && Boolean(tokens[at + 1]?.name),
    ),
  );

/** Whether a text has a statement that changes data. A fragment such as `do nothing`, or a beginning such as `update account`, does not count. */
export const isCompleteWrite = (text: string): boolean =>
  sqlStatements(text).some((tokens) => {
    const [first, second] = tokens.map(({ key }) => key);
    if (first === "do") return tokens[1]?.kind === "string" || second === "language";
    if (first === "update")
      return tokens.some(
        ({ key }, at) => key === "set" && !/^(?:where|from|returning)$/.test(tokens[at + 1]?.key ?? "where"),
      );
    if (first === "merge") return tokens.some(({ key }) => key === "then");
    if (first === "insert")
      return second === "into" && tokens.some(({ key }) => /^(?:values|select|table|\$1)$/.test(key));
    return (first === "with" || change.test(first!)) && changesData(text);
  });

/** Whether a statement changes rows and returns none, so that its answer is only a count. */
export function onlyCounts(text: string): boolean {
  if (/^\s*select\b/i.test(text)) return false;
  const keys = topLevel(text).map(({ key }) => key);
  const changes = (key: string, at: number): boolean =>
    rowChange.test(key) && (at === 0 || (keys[0] === "with" && keys[at - 1] === ")"));
  return keys.some(changes) && !keys.includes("returning");
}

/** For a SELECT of nothing but one call of a function: the name of its column. */
export function loneCall(text: string): string | undefined {
  const outline = topLevel(text).map(({ key }) => key || "?");
  const match = /^select (?:[\w?]+ \. )?(\w+) \( \)(?: as (\w+))?$/.exec(outline.join(" "));
  return match?.[2] ?? match?.[1];
}

/** The tokens of a text, with nothing between its parentheses. */
const topLevel = (text: string): readonly Token[] => outsideParentheses(sqlStatements(text).flat());

/** Leaves out the tokens between parentheses. */
export function outsideParentheses(tokens: readonly Token[]): readonly Token[] {
  const kept: Token[] = [];
  let depth = 0;
  for (const token of tokens) {
    if (token.key === ")") depth--;
    if (depth === 0) kept.push(token);
    if (token.key === "(") depth++;
  }
  return kept;
}
