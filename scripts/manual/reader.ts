// Does with the code blocks of a page what its reader does: saves files and types commands.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { inTime } from "../../test/support/wait.ts";

/** A fenced block, and the heading above it. */
export interface Block {
  readonly section: string;
  readonly language: string;
  readonly text: string;
}

/** How commands ended, and their stdout and stderr together. */
export interface Ended {
  readonly code: number | null;
  readonly output: string;
}

/** Commands that are running. */
export interface Running {
  readonly output: () => string;
  readonly ended: Promise<Ended>;
  /** Signals the shell and all that it has started, as a terminal does, and waits for their end. */
  readonly stop: (signal: NodeJS.Signals) => Promise<Ended>;
}

/** Returns the blocks of a page of docs/ that name a language. */
export function blocksOf(page: string): readonly Block[] {
  const sections = readFileSync(join(import.meta.dirname, "../../docs", page), "utf8").split(/^## /m);
  return sections.flatMap((text) =>
    [...text.matchAll(/^```(\w*)\n(.*?)^```/gms)]
      .map(([, language = "", body = ""]) => ({ section: text.split("\n")[0]!, language, text: body }))
      .filter(({ language }) => language !== ""),
  );
}

/** Writes a file, and the folders that it needs. */
export function write(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
}

/** Saves a block under the name in its first line. */
export function save(directory: string, { text }: Block): void {
  const [, name] = /^\/\/ (\S+)\n/.exec(text) ?? [];
  assert.ok(name, `This block does not name its file:\n${text}`);
  write(join(directory, name), text);
}

/** Starts commands in a shell that knows no database but that of `env`. */
export function start(cwd: string, commands: string, env: NodeJS.ProcessEnv = {}): Running {
  const inherited = Object.entries(process.env).filter(([name]) => !/^(DATABASE_URL$|PG)/.test(name));
  const shell = spawn("bash", ["-ec", commands], {
    cwd,
    env: { ...Object.fromEntries(inherited), NO_COLOR: "1", ...env },
    stdio: ["ignore", "pipe", "pipe"],
    detached: true,
  });
  let output = "";
  let closed = false;
  for (const stream of [shell.stdout, shell.stderr])
    stream.on("data", (chunk: Buffer) => (output += chunk.toString()));
  const ended = new Promise<Ended>((resolve) => {
    shell.once("close", (code) => {
      closed = true;
      resolve({ code, output });
    });
  });
  return {
    output: () => output,
    ended,
    stop(signal) {
      if (!closed) process.kill(-shell.pid!, signal);
      return inTime(`the commands ended after ${signal}`, ended, () => output);
    },
  };
}

/** Runs commands that must succeed, and returns what they print. */
export async function run(cwd: string, commands: string, env: NodeJS.ProcessEnv = {}): Promise<string> {
  const { code, output } = await start(cwd, commands, env).ended;
  assert.equal(code, 0, `${commands}\n${output}`);
  return output;
}
