import { spawn } from "node:child_process";
import { once } from "node:events";
import type { Readable } from "node:stream";
import { text } from "node:stream/consumers";

/** Where and how a program runs. */
export interface NodeRun {
  readonly project: string;
  readonly url: string;
  /** Whether to stop the program with SIGINT at its first output. */
  readonly serves?: boolean | undefined;
}

const limitMs = 1_800_000;

/** Runs Node.js in the project, and resolves with its CPU time and output. Rejects unless it exits with 0, or with 3 for a finding. */
export async function runNode(
  args: readonly string[],
  { project, url, serves }: NodeRun,
): Promise<{ readonly cpuMs: number; readonly output: string }> {
  const child = spawn(process.execPath, ["--import", "./report-cpu.mjs", ...args], {
    cwd: project,
    timeout: limitMs,
    killSignal: "SIGKILL",
    env: { ...process.env, DATABASE_URL: url },
    stdio: ["ignore", "pipe", "pipe", "pipe"],
  });
  const streams = child.stdio.slice(1) as Readable[];
  if (serves) streams[0]!.once("readable", () => child.kill("SIGINT"));
  const [[output = "", errors = "", report = ""]] = await Promise.all([
    Promise.all(streams.map((stream) => text(stream))),
    once(child, "close"),
  ]);
  if (child.exitCode !== 0 && child.exitCode !== 3)
    throw new Error(`It ended with ${child.exitCode ?? child.signalCode}: ${errors.slice(-1_000)}`);
  return { cpuMs: parseFloat(report), output };
}
