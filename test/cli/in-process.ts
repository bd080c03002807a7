import { processIo } from "../../src/cli/io.ts";
import { runProgram } from "../../src/cli/program.ts";
import { redactFor } from "../../src/cli/output/redact.ts";
import type { RunResult } from "./run-inbox.ts";

export interface InProcessOptions {
  readonly env: Readonly<Record<string, string>>;
  /** What a person on the terminal answers, in order; without it stdin is not a terminal. */
  readonly answers?: readonly string[];
  /** What happens while a question is open. */
  readonly beforeAnswer?: () => Promise<void>;
  /** Whether stdout is a terminal. */
  readonly terminal?: boolean;
}

/** Runs the command in this process: the same program over other streams, without the time a process takes. */
export async function runHere(
  args: readonly string[],
  { env, answers, beforeAnswer, terminal }: InProcessOptions = { env: {} },
): Promise<RunResult> {
  const left = answers === undefined ? undefined : [...answers];
  const written = { stdout: "", stderr: "" };
  const stream = (name: "stdout" | "stderr", isTTY = false): NodeJS.WriteStream =>
    ({
      isTTY,
      write(chunk: string | Uint8Array) {
        written[name] += typeof chunk === "string" ? chunk : Buffer.from(chunk).toString("latin1");
        return true;
      },
    }) as unknown as NodeJS.WriteStream;
  const streams = { env, stdin: process.stdin, stdout: stream("stdout", terminal), stderr: stream("stderr") };
  const code = await runProgram(args, {
    ...processIo(redactFor(env), streams),
    ask: async (question) => {
      if (left === undefined) return undefined;
      written.stderr += question;
      await beforeAnswer?.();
      return left.shift();
    },
  });
  return { code, ...written };
}
