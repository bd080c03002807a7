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

/** Comments, strings, quoted names, words, parameters, and single signs. */
const token =
  /--[^\n\r]*|\/\*[\s\S]*?\*\/|'(?:[^']|'')*'|"(?:[^"]|"")*"|[a-z_\u0080-\uffff][\w$\u0080-\uffff]*|\$\d+|\S/gi;
/** Escapes, dollar quotes and nested comments can hide where a token ends. */
const unreadable = /^'[\s\S]*\\|^\/\*[\s\S]*\/\*|^['"$;]$/;
const command = /^(?:insert|update|delete|merge|select|with|values)$/;
const systemColumn = /^(?:xmin|xmax|cmin|cmax|ctid)$/;
const timeWord = /^(?:current_(?:timestamp|time|date)|localtime(?:stamp)?)$/i;
const timeFunction = /^(?:now|transaction_timestamp|age)$/;
const timeParser =
  /^(?:date|time(?:stamp)?(?:tz)?|(?:date|ts|tstz)(?:multi)?range|jsonb?_populate_record(?:set)?)$/;

/** Reads the words of a statement. In any doubt, it gives a reason. */
export function statementWords(text: string): StatementWords {
  const all = text.replace(/;\s*$/, "").match(token) ?? [];
  const texts = all.filter((one) => !/^(?:--|\/\*)/.test(one));
  const words = texts.map(nameOf);
  const names = words.filter((word) => word !== "");
  const parsesTimes = names.some((name) => timeParser.test(name));
  const calls = words.filter(
    (name, i) =>
      name !== "" &&
      // `(value).name` calls a function too.
      ((texts[i + 1] === "(" && words[i - 1] !== "into") || (texts[i - 1] === "." && words[i - 2] === "")),
  );
  const usesTime =
    calls.some((name) => timeFunction.test(name)) ||
    texts.some((one) => (one.startsWith("'") ? holdsTheTime(one, parsesTimes) : timeWord.test(one)));
  const first = words[0] ?? "";
  let reason: string | undefined;
  if (all.some((one) => unreadable.test(one)) || /\bu&["']/i.test(text))
    reason = "a text has several statements, escapes or dollar quotes";
  else if (!command.test(first)) reason = `a statement begins with "${first.slice(0, 20)}"`;
  else if (words.some((word, i) => word === "into" && !/^(?:insert|merge)$/.test(words[i - 1] ?? "")))
    reason = "a statement creates a table";
  else if (names.some((name) => systemColumn.test(name))) reason = "a statement reads a system column";
  // Another lane's shared transaction still holds the locks of messages that are done.
  else if (words.some((word, i) => word === "nowait" || (word === "skip" && words[i + 1] === "locked")))
    reason = "a statement does not wait for locks";
  else if (usesTime) reason = "a statement uses the time of the transaction";
  return { names, calls, parsesTimes, reason };
}

/** The name as the catalog has it. Empty if the token is not a name. */
function nameOf(one: string): string {
  if (one.startsWith('"')) return one.slice(1, -1).replaceAll('""', '"');
  return /^[a-z_\u0080-\uffff]/i.test(one) ? one.replace(/[A-Z]+/g, (letters) => letters.toLowerCase()) : "";
}
