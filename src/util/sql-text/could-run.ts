import { sqlStatements, type Token } from "./lexer.ts";
import { outsideParentheses } from "./statement-kind.ts";

/** The first words of PostgreSQL's commands. */
const command = new RegExp(
  "^(?:abort|alter|analy[sz]e|begin|call|checkpoint|close|cluster|comment|commit|copy|create|deallocate|declare|delete|discard|do|drop|end|" +
    "execute|explain|fetch|grant|import|insert|listen|load|lock|merge|move|notify|prepare|reassign|refresh|reindex|release|reset|revoke|" +
    "rollback|savepoint|security|select|set|show|start|table|truncate|unlisten|update|vacuum|values|with)$",
);

/** Parts of a statement that begin with such a word too. Each is matched with an outline such as `insert ( ) values ( )`. */
const clauses: readonly RegExp[] = [
  // A column with the name of a command, as in `comment = $1` or `start desc`.
  /^(?!analy[sz]e$|checkpoint$|commit$|rollback$|vacuum$)\w+$/,
  /^(?!select )\w+ (?:[=<>!,.:|+-]|(?:as|asc|between|desc|i?like|in|is|not)(?: |$))/,
  // The assignments of an update. A setting of your own has a dot in its name.
  /^set (?:\(|(?!search_path |timezone |\w+_timeout )\S+ [=[])/,
  // The actions of `on conflict` and of `merge`.
  /^(?:do (?:nothing|update)\b|insert (?!into ))/,
  /^fetch (?:first|next) .*\b(?:only|ties)$/,
  // The beginning of an update, and common table expressions without their statement.
  /^update (?!.* set )/,
  /^with (?!.*(?:\) \(| (?:select|insert|update|delete|merge|values|table) ))/,
];

/** What may follow a query in parentheses. */
const wholeQuery = /^\( \)(?:$| (?:union|intersect|except|order|limit|offset|fetch|for) )/;

/** Whether a text could run as a statement. False only for a text that is clearly a part of one, such as `and paid`, or is empty. */
export const couldRun = (text: string): boolean => sqlStatements(text).some(isWhole);

function isWhole(tokens: readonly Token[]): boolean {
  const first = tokens.find(({ key }) => key !== "(");
  if (first === undefined || !command.test(first.key)) return false;
  if (first.key === "insert" && !tokens.some(({ key }) => /^(?:values|select|table)$/.test(key)))
    return false;
  const outline = outsideParentheses(tokens)
    .map(({ key }) => key || "?")
    .join(" ");
  if (first === tokens[0]) return !clauses.some((clause) => clause.test(outline));
  return /^(?:select|values|table|with)$/.test(first.key) && wholeQuery.test(outline);
}
