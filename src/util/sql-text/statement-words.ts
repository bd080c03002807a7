import { sqlStatements, type Token } from "./lexer.ts";
import { holdsTheTime } from "./names-the-time.ts";

/** What the text of a statement says about it. The catalog must tell what its names mean. */
export interface StatementWords {
  /** Every word and quoted name. Any of them may be a table, a type or a schema. */
  readonly names: readonly string[];
  /** The names that may be functions. */
  readonly calls: readonly string[];
  /** Whether it may turn a part of a text or of a JSON value into a time. */
  readonly parsesTimes: boolean;
  /** Why it is not plain, whatever its names mean. */
  readonly reason: string | undefined;
}

const command = /^(?:insert|update|delete|merge|select|with|values)$/;
const systemColumn = /^(?:xmin|xmax|cmin|cmax|ctid)$/;
const timeWord = /^(?:current_(?:timestamp|time|date)|localtime(?:stamp)?)$/;
const timeFunction = /^(?:now|transaction_timestamp|age)$/;
const timeParser =
  /^(?:date|time(?:stamp)?(?:tz)?|(?:date|ts|tstz)(?:multi)?range|jsonb?_populate_record(?:set)?)$/;

/** Reads the words of a statement. In any doubt, it gives a reason. */
export function statementWords(text: string): StatementWords {
  const statements = sqlStatements(text);
  const tokens = statements.flat();
  const names = tokens.map(({ name }) => name).filter((name) => name !== "");
  const calls = tokens.filter((_, at) => mayBeCall(tokens, at)).map(({ name }) => name);
  const parsesTimes = names.some((name) => timeParser.test(name));
  const usesTime =
    calls.some((name) => timeFunction.test(name)) ||
    tokens.some((one) =>
      one.kind === "string" ? holdsTheTime(one.text, parsesTimes) : timeWord.test(one.key),
    );
  const keys = tokens.map(({ key }) => key);
  const first = keys[0] ?? "";
  let reason: string | undefined;
  if (statements.length > 1 || tokens.some((_, at) => hidesItsValue(tokens, at)) || /\bu&["']/i.test(text))
    reason = "a text has several statements, escapes or dollar quotes";
  else if (!command.test(first)) reason = `a statement begins with "${first.slice(0, 20)}"`;
  else if (keys.some((key, at) => key === "into" && !/^(?:insert|merge)$/.test(keys[at - 1] ?? "")))
    reason = "a statement creates a table";
  else if (names.some((name) => systemColumn.test(name))) reason = "a statement reads a system column";
  // Another lane's shared transaction still holds the locks of messages that are done.
  else if (keys.some((key, at) => key === "nowait" || (key === "skip" && keys[at + 1] === "locked")))
    reason = "a statement does not wait for locks";
  else if (usesTime) reason = "a statement uses the time of the transaction";
  return { names, calls, parsesTimes, reason };
}

function mayBeCall(tokens: readonly Token[], at: number): boolean {
  if (tokens[at]!.name === "") return false;
  const before = tokens[at - 1]?.key;
  // `(value).name` calls a function too.
  return (
    (tokens[at + 1]?.key === "(" && before !== "into") || (before === "." && tokens[at - 2]?.name === "")
  );
}

/** Whether a token is a string that may be `now` without looking like it, or whose end depends on a setting. */
function hidesItsValue(tokens: readonly Token[], at: number): boolean {
  const { kind, text } = tokens[at]!;
  return kind === "string" && (/^\$|\\/.test(text) || tokens[at + 1]?.kind === "string");
}
