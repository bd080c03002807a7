import { byText } from "../by-text.ts";
import { sqlStatements, type Token } from "./lexer.ts";
import { outsideParentheses } from "./statement-kind.ts";

const [yes, no] = [{ counts: true }, { counts: false }];

/** Whether a row count of 0 for this text proves that an `update` or `delete` has changed no row. Only its last statement has a count. */
export const countsUpdateOrDelete = (text: string): boolean => judge(text).counts;

const judge = byText((text) => {
  // Nearly all texts are one such statement. Long ones are not remembered, so they must be quick to judge.
  const word = text.includes(";") ? undefined : /^\s*(select|insert|update|delete)\s/i.exec(text)?.[1];
  if (word !== undefined) return isChange(word.toLowerCase()) ? yes : no;
  const tokens = sqlStatements(text).at(-1) ?? [];
  return (tokens[0]?.key === "with" ? countsAfterWith(tokens) : isChange(tokens[0]?.key)) ? yes : no;
});

const isChange = (key: string | undefined): boolean => key === "update" || key === "delete";

const command = /^(?:select|insert|update|delete|merge)$/;

/**
 * The count is that of the command behind the `with`. In `with paid as (update … returning id) insert into booking select id from paid`,
 * that is also the count of the update. With a filter, a join or `on conflict`, the count says nothing about the update.
 */
function countsAfterWith(tokens: readonly Token[]): boolean {
  const outline = outsideParentheses(tokens);
  const main = outline.findIndex(({ key }, at) => command.test(key) && outline[at - 1]?.key === ")");
  if (main < 0 || outline[main]!.key === "merge") return false;
  if (isChange(outline[main]!.key)) return true;
  const returning = outline.findIndex(({ key }) => key === "returning");
  const body = outline.slice(main, returning < 0 ? undefined : returning);
  const [source, ...alias] = body.slice(body.findIndex(({ key }) => key === "from") + 1);
  if (source === undefined || alias.filter(({ key }) => key !== "as").length > 1) return false;
  const queries = outline.slice(0, main);
  const named = queries.findIndex(({ name }) => name !== "" && name === source.name);
  const as = queries.findIndex(({ key }, at) => at > named && key === "as");
  const opening = queries.find(({ key }, at) => at > as && key === "(");
  return named >= 0 && opening !== undefined && isChange(tokens[tokens.indexOf(opening) + 1]?.key);
}
