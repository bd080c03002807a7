import { CommanderError } from "commander";
import { InboxError } from "../../errors.ts";
import { exitCodes, type ExitCode, UsageError } from "../exit-codes.ts";
import type { Io } from "../io.ts";

/** Says what went wrong, and returns the exit code. */
export function reportError(error: unknown, io: Io): ExitCode {
  if (error instanceof CommanderError) {
    // Commander has already printed. Help and the version end here, too.
    return error.exitCode === 0 ? exitCodes.fine : exitCodes.wrongUsage;
  }
  for (const line of linesOf(error)) io.say(`inbox: ${line}`);
  const wrongUsage =
    error instanceof UsageError || (error instanceof InboxError && error.code === "invalid-option");
  return wrongUsage ? exitCodes.wrongUsage : exitCodes.failed;
}

/** The messages of the error and of its causes, each text once. */
function linesOf(error: unknown): readonly string[] {
  const lines: string[] = [];
  for (let next = error, depth = 0; next !== undefined && next !== null && depth < 5; depth += 1) {
    const text = messageOf(next);
    if (!lines.some((line) => line.includes(text))) lines.push(depth === 0 ? text : `because: ${text}`);
    next = next instanceof Error ? next.cause : undefined;
  }
  return lines;
}

function messageOf(error: unknown): string {
  if (error instanceof AggregateError && error.message === "") return error.errors.map(messageOf).join("; ");
  if (error instanceof Error) return error.message || error.name;
  return typeof error === "string" ? error : "an unknown error";
}
