import { sqlStatements, type Token } from "../util/sql-text/lexer.ts";
import { changesData } from "../util/sql-text/statement-kind.ts";

/** Words before a parenthesis that are not calls, and the functions that ORMs write into their reads. */
const harmless = new RegExp(
  `^(?:${[
    "select|from|join|lateral|on|using|where|having|by|as|union|all|distinct|values|over|filter|materialized",
    "and|or|not|in|any|exists|when|then|else|between|like|ilike|limit|offset|array|row|cast",
    "count|sum|min|max|avg|coalesce|nullif|lower|upper|now|row_number|array_agg|to_jsonb?|row_to_json",
    "date_trunc|extract|to_char|concat|length|round|abs|greatest|least|string_agg|unnest",
    "[lrb]?trim|date|substring|substr|replace|split_part|left|right|floor|ceil|date_part|bool_(?:and|or)",
    "jsonb?_(?:agg|build_array|build_object)",
  ].join("|")})$`,
);

/** Whether a text is one read that calls no function of the application, which could change data. */
export function onlyReads(text: string): boolean {
  const [tokens = [], ...more] = sqlStatements(text);
  const mayWrite = ({ key, name }: Token, at: number): boolean =>
    key === "into" || (name !== "" && tokens[at + 1]?.key === "(" && !harmless.test(key));
  return (
    more.length === 0 &&
    /^(?:select|with|show)$/.test(tokens.find(({ key }) => key !== "(")?.key ?? "") &&
    !changesData(text) &&
    !tokens.some(mayWrite)
  );
}
