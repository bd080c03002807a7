/**
 * Writes valid JSON with one value on each line. Everything else stays as it was written: the order of keys, and all digits.
 * Returns the text as it is if its nesting would make it many times longer.
 */
export function indentJson(text: string): string {
  let depth = 0;
  let quoted = false;
  let room = 100_000 + 4 * text.length;
  const line = (): string => ((room -= 2 * depth) < 0 ? "" : `\n${"  ".repeat(depth)}`);
  const indented = text.replaceAll(/\\.|\{\s*\}|\[\s*\]|["{}[\],:]|\s+/g, (token) => {
    if (token === '"') quoted = !quoted;
    if (quoted || token === '"') return token;
    if (/\s/.test(token[0]!)) return "";
    if (token === ":") return ": ";
    if (token === ",") return `,${line()}`;
    if (token.length > 1) return token[0]! + token.at(-1)!;
    if (token === "{" || token === "[") {
      depth++;
      return token + line();
    }
    depth--;
    return line() + token;
  });
  return room < 0 ? text : indented;
}
