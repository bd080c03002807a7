// A command that has left something, or could not look, exits with 3. These functions print that and set the code in one step.
import { Option } from "commander";
import { exitCodes } from "../exit-codes.ts";
import type { Io } from "../io.ts";

/** Lines for people. `false` and `undefined` stand for a line that does not apply. */
type Lines = readonly (string | false | undefined)[];

/** Says what the command has left. Each line must also say how to finish that. */
export function sayLeft(io: Io, lines: Lines): void {
  for (const line of lines) {
    if (!line) continue;
    io.say(line);
    if (io.exitCode() === exitCodes.fine) io.end(exitCodes.foundSomething);
  }
}

/** Says what the command may have left, or could not look at. Only a person can judge that, so the command needs `doubtsOption`. */
export function sayDoubts(io: Io, lines: Lines): void {
  const doubts = lines.filter((line) => typeof line === "string");
  if (doubts.length === 0) return;
  for (const line of doubts) io.say(line);
  if (io.running?.opts()["allowDoubts"] !== true) sayLeft(io, ["To accept that, add --allow-doubts."]);
}

/** `--allow-doubts`. `what` names the doubts of the command. */
export const doubtsOption = (what: string): Option => new Option("--allow-doubts", `accept ${what}`);
