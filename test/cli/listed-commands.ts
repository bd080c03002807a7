/** The commands that a help text lists, under any heading. */
export const listedCommands = (help: string): readonly string[] =>
  help
    .split("\n\n")
    .filter((part) => /^(?!Arguments|Options|Examples?)[A-Z][a-z ]+:\n/.test(part))
    .flatMap((part) => [...part.matchAll(/^ {2}([a-z][a-z-]*) {2}/gm)].map(([, name = ""]) => name));
