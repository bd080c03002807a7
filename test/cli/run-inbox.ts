import { spawn, type ChildProcess } from "node:child_process";
import { bundle } from "../../scripts/bundle.ts";

// As one JavaScript file: it starts in a fifth of the processor time that loading TypeScript takes.
const main = await bundle({
  name: "main",
  directory: import.meta.dirname,
  code: 'import "./library.ts"; import "../../src/cli/main.ts";',
});

export interface RunOptions {
  /** Added to an environment that names no database and no broker. */
  readonly env?: Readonly<Record<string, string>>;
  readonly cwd?: string;
  /** What the command reads from stdin; nothing by default. */
  readonly input?: string | Uint8Array;
}

export interface RunResult {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** Starts the command in a process of its own. */
export function spawnInbox(args: readonly string[], options: RunOptions = {}): ChildProcess {
  const named = /^(PG|DATABASE_URL|TEST_|NODE_TEST_CONTEXT|KAFKA_|NATS_|RABBITMQ_|AWS_|INBOX_)/;
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !named.test(name)));
  return spawn(process.execPath, [main, ...args], {
    cwd: options.cwd,
    env: { ...env, ...options.env },
    stdio: ["pipe", "pipe", "pipe"],
  });
}

/** Runs the command to its end. */
export async function runInbox(args: readonly string[], options: RunOptions = {}): Promise<RunResult> {
  const child = spawnInbox(args, options);
  child.stdin!.on("error", () => undefined);
  child.stdin!.end(options.input ?? "");
  return await finished(child);
}

/** Collects what a process writes until it ends. */
export async function finished(child: ChildProcess): Promise<RunResult> {
  const out: Buffer[] = [];
  const err: Buffer[] = [];
  child.stdout!.on("data", (chunk: Buffer) => out.push(chunk));
  child.stderr!.on("data", (chunk: Buffer) => err.push(chunk));
  const code = await new Promise<number | null>((done, failed) => {
    child.once("error", failed);
    child.once("close", done);
  });
  return { code, stdout: Buffer.concat(out).toString(), stderr: Buffer.concat(err).toString() };
}

/** Resolves with the first group of the pattern when the command has said it on stderr. */
export const saidBy = (child: ChildProcess, pattern: RegExp): Promise<string> =>
  new Promise((resolve, reject) => {
    let said = "";
    child.once("exit", () => reject(new Error(`It ended: ${said}`)));
    child.stderr!.on("data", (chunk) => {
      said += String(chunk);
      const found = pattern.exec(said)?.[1];
      if (found !== undefined) resolve(found);
    });
  });
