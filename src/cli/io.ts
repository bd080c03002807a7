import { once } from "node:events";
import { createInterface } from "node:readline/promises";
import type { Command } from "commander";
import { printable } from "../util/show-value.ts";
import type { Logger } from "../observe/log.ts";
import { exitCodes, type ExitCode } from "./exit-codes.ts";
import type { DeclaredModule } from "./loader/load-consumer.ts";
import { progressOn } from "./output/progress.ts";
import type { Redact } from "./output/redact.ts";

/**
 * The input and output of a command. Print data, and say what is for people. Both escape characters that could steer a terminal,
 * but keep line breaks. Pass text from messages through `printable` or `cell` first, so that it cannot add lines.
 */
export interface Io {
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Writes a line of data to stdout. */
  print(line: string): void;
  /** Writes bytes to a file or a pipe as they are, and to a terminal as text that cannot steer it. */
  printBytes(bytes: Uint8Array): void;
  /** Writes a line for people to stderr. */
  say(line: string): void;
  /** Whether stderr is a terminal, on which a line can be overwritten. */
  readonly terminal: boolean;
  /**
   * Sets what the command is doing, until `""` ends it. Stderr shows that with the seconds so far: on a terminal in one line after a quiet
   * second, and in a log after every ten quiet seconds.
   */
  status(line: string): void;
  /**
   * Fills the terminal of stdout with a page, in place of the last one. `undefined` gives the terminal back as it was. Missing if
   * stdout is not a terminal.
   */
  readonly page: ((text: string | undefined) => void) | undefined;
  /** Writes text to stdout, and waits for a slow reader. For output that may not fit in memory. */
  write(text: string): Promise<void>;
  /** Asks on the terminal. Resolves with `""` if there is no answer, and with `undefined` without a terminal. */
  ask(question: string): Promise<string | undefined>;
  readonly redact: Redact;
  /** All the schemas, if the command runs for several, one after another. */
  readonly manySchemas?: readonly string[];
  /** The value of `--schema` that has named them. */
  readonly schemaList?: string;
  /** The declared consumer, if the command line names its module. */
  readonly declared?: DeclaredModule | undefined;
  /** The value of `--config`. */
  readonly configPath?: string | undefined;
  /** The command that is running, once its options are read. */
  running?: Command;
  /** Sets the exit code. Without a call it is `fine`. */
  end(code: ExitCode): void;
  exitCode(): ExitCode;
}

const safeLines = (text: string): string => text.split("\n").map(printable).join("\n");

/** What a process has for its input and output. */
export interface Streams {
  readonly env: Io["env"];
  readonly stdin: NodeJS.ReadStream;
  readonly stdout: NodeJS.WriteStream;
  readonly stderr: NodeJS.WriteStream;
}

export function processIo(redact: Redact, { env, stdin, stdout, stderr }: Streams = process): Io {
  const terminal = stderr.isTTY === true;
  let code: ExitCode = exitCodes.fine;
  let isAsking = false;
  // A reader that is behind may be a pager, which needs the terminal.
  const { status, hide } = progressOn(stderr, () => isAsking || stdout.writableNeedDrain);
  const out = (chunk: string | Uint8Array): boolean => {
    if (stdout.isTTY) hide();
    return stdout.write(chunk);
  };
  return {
    env,
    print: (line) => void out(`${safeLines(line)}\n`),
    printBytes: (bytes) => void out(stdout.isTTY ? `${safeLines(Buffer.from(bytes).toString())}\n` : bytes),
    say: (line) => {
      hide();
      stderr.write(`${safeLines(redact(line))}\n`);
    },
    terminal,
    status,
    page: stdout.isTTY ? pageOn(stdout) : undefined,
    write: async (text) => {
      if (!out(safeLines(text))) await once(stdout, "drain");
    },
    async ask(question) {
      if (!terminal || stdin.isTTY !== true) return undefined;
      hide();
      isAsking = true;
      const lines = createInterface({ input: stdin, output: stderr });
      // Ctrl-C and Ctrl-D count as an empty answer.
      lines.on("SIGINT", () => lines.close());
      const closed = once(lines, "close").then(() => "");
      const answer = lines.question(question).catch((error: Error) => {
        if (error.name === "AbortError") return "";
        throw error;
      });
      try {
        return await Promise.race([answer, closed]);
      } finally {
        isAsking = false;
        hide();
        lines.close();
      }
    },
    redact,
    end: (value) => void (code = value),
    exitCode: () => code,
  };
}

/** Each page overwrites the last one line by line, so nothing flickers. */
function pageOn(stdout: NodeJS.WriteStream): (text: string | undefined) => void {
  let open = false;
  return (text) => {
    if (text === undefined) {
      if (open) stdout.write("\x1b[?7h\x1b[?25h\x1b[?1049l");
      open = false;
      return;
    }
    // Another screen, without a cursor, that cuts long lines.
    const start = open ? "" : "\x1b[?1049h\x1b[?25l\x1b[?7l";
    open = true;
    const lines = safeLines(text)
      .split("\n")
      .slice(0, (stdout.rows || 24) - 1);
    stdout.write(`${start}\x1b[H${lines.map((line) => `${line}\x1b[K\n`).join("")}\x1b[J`);
  };
}

/** Shows warnings and errors to the person who runs a command. */
export const loggerFor = (io: Io): Logger => ({
  debug: () => undefined,
  info: () => undefined,
  warn: (text) => io.say(`warning: ${text}`),
  error: (text) => io.say(`error: ${text}`),
});
