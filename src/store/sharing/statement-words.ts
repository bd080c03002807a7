/** What the text of a statement says about it. The catalog must tell what its names mean. */
export interface StatementWords {
  /** Every word and quoted name. Any of them may be a table, a type or a schema. */
  readonly names: readonly string[];
  /** The names before a parenthesis. Any of them may be a function. */
  readonly calls: readonly string[];
  /** Whether it uses the time of the transaction. */
  readonly timed: boolean;
  /** The names from its first condition on. */
  readonly compared: readonly string[];
  /** Why it is not plain, whatever its names mean. */
  readonly reason: string | undefined;
}

/** Comments, strings, quoted names, words, parameters, and single signs. */
const token =
  /--[^\n\r]*|\/\*[\s\S]*?\*\/|'(?:[^']|'')*'|"(?:[^"]|"")*"|[a-z_\u0080-\uffff][\w$\u0080-\uffff]*|\$\d+|\S/gi;
/** Escapes, dollar quotes and nested comments can hide where a token ends. */
const unreadable = /^'[\s\S]*\\|^\/\*[\s\S]*\/\*|^['"$;]$/;
const command = /^(?:insert|update|delete|merge|select|with|values)$/;
const systemColumn = /^(?:xmin|xmax|cmin|cmax|ctid)$/;
const timeWord = /^(?:current_(?:timestamp|time|date)|localtime(?:stamp)?)$/;
const timeFunction = /^(?:now|transaction_timestamp|age)$/;

/** Whether PostgreSQL would read this text as a time, range or array that depends on the time of the transaction. */
export const namesTheTime = (text: string): boolean =>
  text.length < 80 && /(?:^|[[({,'])[\s"]*(?:now|today|tomorrow|yesterday)[\s"]*(?:$|[\])},'])/i.test(text);

/** Reads the words of a statement. In any doubt, it gives a reason. */
export function statementWords(text: string): StatementWords {
  const all = text.replace(/;\s*$/, "").match(token) ?? [];
  const tokens = all.filter((one) => !/^(?:--|\/\*)/.test(one));
  const words = tokens.map(nameOf);
  const names = words.filter((word) => word !== "");
  const calls = words.filter((word, i) => word !== "" && tokens[i + 1] === "(" && words[i - 1] !== "into");
  const lastTime = words.findLastIndex(
    (word, i) =>
      timeWord.test(word) ||
      (timeFunction.test(word) && tokens[i + 1] === "(") ||
      (word === "" && namesTheTime(tokens[i]!)),
  );
  const condition = words.findIndex((word) => word === "where" || word === "when");
  const first = words[0] ?? "";
  let reason: string | undefined;
  if (all.some((one) => unreadable.test(one)) || /\bu&["']/i.test(text))
    reason = "a text has several statements, escapes or dollar quotes";
  else if (!command.test(first)) reason = `a statement begins with "${first.slice(0, 20)}"`;
  else if (words.some((word, i) => word === "into" && !/^(?:insert|merge)$/.test(words[i - 1] ?? "")))
    reason = "a statement creates a table";
  else if (names.some((name) => systemColumn.test(name))) reason = "a statement reads a system column";
  else if (condition >= 0 && lastTime > condition) reason = "a condition uses the time of the transaction";
  return {
    names,
    calls,
    timed: lastTime >= 0,
    compared: condition < 0 ? [] : words.slice(condition),
    reason,
  };
}

/** The name as the catalog has it. Empty if the token is not a name. */
function nameOf(one: string): string {
  if (one.startsWith('"')) return one.slice(1, -1).replaceAll('""', '"');
  return /^[a-z_\u0080-\uffff]/i.test(one) ? one.replace(/[A-Z]+/g, (letters) => letters.toLowerCase()) : "";
}
