import { invalidOption } from "../errors.ts";
import { errorToLog } from "../message/error-text.ts";
import { printable } from "../util/show-value.ts";
import { namesOf } from "./reason.ts";

/** Takes log lines. `console`, pino and winston fit. */
export interface Logger {
  /** Takes details. */
  debug(text: string): void;
  /** Takes ordinary events. */
  info(text: string): void;
  /** Takes warnings. */
  warn(text: string): void;
  /** Takes errors. */
  error(text: string): void;
}

/** The logger that this package uses inside. Never throws. */
export interface Log extends Logger {
  /** Whether `debug` and `info` lines are logged. Check this before you build a line for each message. */
  readonly detailed: boolean;
  /** Describes an error. Its text may quote a payload, so only its class and code are given if payloads are encrypted. */
  textOf(error: unknown): string;
  /** Logs the first line of each `kind` at once, and then at most one a minute with a count. */
  repeated(level: "warn" | "error", kind: string, text: string): void;
  /** `repeated` for an error: the line is the text, a colon, and what `textOf` gives. Default level: `warn`. */
  failed(kind: string, text: string, error: unknown, level?: "warn" | "error"): void;
  /** Logs a warning only the first time. For fixed texts, because each one is remembered. */
  warnOnce(text: string): void;
  /** Logs the counts that have not been logged yet. Call it at the end of a run. The end of the process calls it too. */
  flush(): void;
}

/** One kind of repeated line. */
interface Repeated {
  readonly level: "warn" | "error";
  /** The latest line that was not logged. */
  text: string;
  /** How many were not logged. */
  count: number;
}

const levels = ["debug", "info", "warn", "error"] as const;
const repeatMs = 60_000;
export const maxCharacters = 2_000;
// Of further kinds, only the most frequent are logged, once a minute. So a flood of different texts cannot hide a problem.
const maxKinds = 100;
const maxFurtherKinds = 1_000;
const loggedFurtherKinds = 5;

/** Prints warnings and errors to stderr. */
const stderrLogger: Logger = {
  debug: () => undefined,
  info: () => undefined,
  warn: (text) => console.warn(`inbox warning: ${text}`),
  error: (text) => console.error(`inbox error: ${text}`),
};

// Logs with counts that have not been logged yet. The process may end before their minute is over.
const unflushed = new Set<() => void>();
const flushAll = (): void => unflushed.forEach((flush) => flush());

function flushAtExit(flush: () => void): void {
  if (unflushed.has(flush)) return;
  unflushed.add(flush);
  if (!process.listeners("exit").includes(flushAll)) process.once("exit", flushAll);
}

let anySeals = false;

/** `Log.textOf` for code that sees the messages of all consumers in this process. */
export const textForAll = (error: unknown): string => (anySeals ? withoutText(error) : errorToLog(error));

/** An error for a log that must not quote payloads. */
export const withoutText = (error: unknown): string => `${namesOf(error)} (the text may quote a payload)`;

/** The warning of a source, with its cause as `textOf` describes it: where the warning quotes that error, or else at the end. */
export function withCause(warning: string, cause: unknown, textOf: Log["textOf"]): string {
  if (cause === undefined) return warning;
  const clause = (text: string): string => text.replace(/\.$/, "");
  const parts = warning.split(clause(errorToLog(cause)));
  return parts.length > 1 ? parts.join(clause(textOf(cause))) : `${clause(warning)}: ${textOf(cause)}`;
}

/**
 * Logs through `logger`. Without one, warnings and errors go to stderr. Throws `invalid-option` for anything else. `seals`: whether
 * payloads are encrypted.
 */
export function createLog(logger: Logger = stderrLogger, seals = false): Log {
  anySeals ||= seals;
  if (levels.some((level) => typeof logger?.[level] !== "function")) {
    throw invalidOption(
      "logger must have the functions debug, info, warn and error, as console and pino have.",
    );
  }
  const kinds = new Map<string, Repeated>();
  const further = new Map<string, Repeated>();
  const warned = new Set<string>();
  let uncounted = 0;

  function write(level: keyof Logger, text: string): void {
    const line = printable(text.length > maxCharacters ? `${text.slice(0, maxCharacters)}…` : text);
    try {
      const returned: unknown = logger[level](line);
      // An async logger that rejects must not end the process either.
      if (returned instanceof Promise) returned.catch(() => undefined);
    } catch {
      // A broken logger must not stop the work.
    }
  }

  function writeCount(one: Repeated): void {
    if (one.count === 0) return;
    write(one.level, `${one.text} (${one.count} more like this)`);
    one.count = 0;
  }

  function countFurther(kind: string, level: Repeated["level"], text: string): void {
    if (further.size === 0) setTimeout(writeFurther, repeatMs).unref();
    const known = further.get(kind);
    if (known !== undefined) {
      known.text = text;
      known.count++;
    } else if (further.size < maxFurtherKinds) further.set(kind, { level, text, count: 1 });
    else uncounted++;
  }

  function writeFurther(): void {
    const all = [...further.values()].sort((a, b) => b.count - a.count);
    further.clear();
    for (const one of all.splice(0, loggedFurtherKinds)) {
      one.count--;
      if (one.count === 0) write(one.level, one.text);
      else writeCount(one);
    }
    const rest = all.reduce((sum, { count }) => sum + count, uncounted);
    uncounted = 0;
    if (rest > 0) write("warn", `${rest} more warnings and errors of many kinds were not logged.`);
  }

  function flush(): void {
    for (const one of kinds.values()) writeCount(one);
    writeFurther();
    unflushed.delete(flush);
  }

  function countForAMinute(kind: string, one: Repeated): void {
    const minute = setTimeout(() => {
      if (one.count === 0) {
        kinds.delete(kind);
        if (kinds.size + further.size === 0) unflushed.delete(flush);
        return;
      }
      writeCount(one);
      countForAMinute(kind, one);
    }, repeatMs);
    minute.unref();
  }

  const log: Log = {
    detailed: logger !== stderrLogger,
    textOf: seals ? withoutText : errorToLog,
    debug: (text) => write("debug", text),
    info: (text) => write("info", text),
    warn: (text) => write("warn", text),
    error: (text) => write("error", text),
    warnOnce(text) {
      if (!warned.has(text)) write("warn", text);
      warned.add(text);
    },
    repeated(level, given, text) {
      const kind = `${level} ${given}`;
      const known = kinds.get(kind);
      if (known !== undefined || kinds.size >= maxKinds) flushAtExit(flush);
      if (known !== undefined) {
        known.text = text;
        known.count++;
        return;
      }
      if (kinds.size >= maxKinds) return countFurther(kind, level, text);
      write(level, text);
      const one: Repeated = { level, text, count: 0 };
      kinds.set(kind, one);
      countForAMinute(kind, one);
    },
    failed: (kind, text, error, level = "warn") => log.repeated(level, kind, `${text}: ${log.textOf(error)}`),
    flush,
  };
  return log;
}

/** A logger whose lines begin with a name. */
export const namedLogger = (logger: Logger, name: string): Logger => ({
  debug: (text) => logger.debug(`${name}: ${text}`),
  info: (text) => logger.info(`${name}: ${text}`),
  warn: (text) => logger.warn(`${name}: ${text}`),
  error: (text) => logger.error(`${name}: ${text}`),
});
