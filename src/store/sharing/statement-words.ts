import { holdsTheTime } from "./names-the-time.ts";

/** A word, a name, a string, a parameter or a sign. */
export interface Token {
  /** In lower case. A string is `'`, a parameter `$`, and a name that cannot be a keyword `"`. */
  readonly sign: string;
  /** The name as the catalog has it. Empty if the token is not a name. */
  readonly name: string;
  /** Whether it may be the name of a function that the statement calls. */
  readonly called: boolean;
  /** Whether it stands for the time of the transaction. */
  readonly time: boolean;
}

/** What the text of a statement says about it. The catalog must tell what its names mean. */
export interface StatementWords {
  readonly tokens: readonly Token[];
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
const timeWord = /^(?:current_(?:timestamp|time|date)|localtime(?:stamp)?)$/;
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
  const tokens = texts.map((one, i): Token => {
    const name = words[i]!;
    if (name === "") {
      const time = one.startsWith("'") && holdsTheTime(one, parsesTimes);
      return { sign: one[0]!, name, called: false, time };
    }
    const field = texts[i - 1] === ".";
    // `(value).name` calls a function too.
    const called = (texts[i + 1] === "(" && words[i - 1] !== "into") || (field && words[i - 2] === "");
    const sign = field || one.startsWith('"') ? '"' : name;
    return { sign, name, called, time: timeWord.test(sign) || (called && timeFunction.test(name)) };
  });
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
  const calls = tokens.filter(({ called }) => called).map(({ name }) => name);
  return { tokens, names, calls, parsesTimes, reason };
}

/** The name as the catalog has it. Empty if the token is not a name. */
function nameOf(one: string): string {
  if (one.startsWith('"')) return one.slice(1, -1).replaceAll('""', '"');
  return /^[a-z_\u0080-\uffff]/i.test(one) ? one.replace(/[A-Z]+/g, (letters) => letters.toLowerCase()) : "";
}
