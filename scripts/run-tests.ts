import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { run } from "node:test";
import { spec, type TestEvent } from "node:test/reporters";
import { endSignal } from "../test/support/services/confluent.ts";
import { markers } from "./test-process.ts";

/** The slowest file takes over eight minutes on a busy machine. */
const timeoutMs = 20 * 60_000;
const totalLine = /^(tests|suites|pass|fail|cancelled|skipped|todo|duration_ms) ([\d.]+)$/;

/** The result of one group of test files. */
export interface GroupResult {
  /** How long each file took. */
  readonly seconds: ReadonlyMap<string, number>;
  readonly passes: number;
  /** At least 1 if anything went wrong, also if no test ran. */
  readonly failures: number;
  /** Names of skipped tests, with the reason. */
  readonly skipped: readonly string[];
}

/** Runs a group of test files in one process, and prints what failed when it has ended. */
export async function runTests(files: readonly string[], program: string): Promise<GroupResult> {
  const startedAt = performance.now();
  // A test process also gets the flags of this one, so start this one without a TypeScript loader.
  const execArgv = ["--enable-source-maps"];
  const events = (await run({ files: [program], timeout: timeoutMs, execArgv }).toArray()) as TestEvent[];
  const { problems, ...counts } = judge(events, program);
  const failures = counts.failures || problems.length;
  const total = (performance.now() - startedAt) / 1_000;
  const times = files.length === 1 ? [total] : secondsOfEach(events);
  const seconds = new Map(files.map((file, i) => [file, times[i] ?? 0]));
  const facts = [`${counts.passes} tests`, `${total.toFixed(1)} s`, ...problems].join(", ");
  if (failures > 0) console.log(`✖ ${files.join(", ")} (${facts})\n${await failureReport(events)}`);
  else if (files.length === 1) console.log(`✔ ${files[0]} (${facts})`);
  else for (const [file, own] of seconds) console.log(`✔ ${file} (${own.toFixed(1)} s in a shared process)`);
  return { seconds, ...counts, failures };
}

/** Adds up the times of the outermost tests, file by file. The time to load the files is not among them. */
function secondsOfEach(events: readonly TestEvent[]): readonly number[] {
  const seconds: number[] = [];
  let ms = 0;
  for (const { type, data } of events) {
    if ((type !== "test:pass" && type !== "test:fail") || data.nesting > 0 || data.name === markers.loaded)
      continue;
    ms += data.details.duration_ms;
    if (data.name !== markers.next) continue;
    seconds.push(ms / 1_000);
    ms = 0;
  }
  return seconds;
}

/** Counts events, because Node's totals leave out suites and their hooks. `problems` are faults of the whole process. */
function judge(
  events: readonly TestEvent[],
  program: string,
): Omit<GroupResult, "seconds"> & { problems: readonly string[] } {
  const skipped: string[] = [];
  const problems: string[] = [];
  let passes = 0;
  let failures = 0;
  let ended = false;
  for (const { type, data } of events) {
    if (type === "test:fail") {
      // Node reports the process as a test, too.
      const { signal, exitCode, message } = data.details.error as Error & {
        signal?: string;
        exitCode?: number;
      };
      if (data.name !== program) failures++;
      else if (signal !== endSignal) problems.push(`its process failed: ${signal ?? exitCode ?? message}`);
    } else if (type === "test:pass" && ![program, markers.loaded, markers.next].includes(data.name)) {
      if (data.name === markers.ended) ended = true;
      else if (data.skip !== undefined && data.skip !== false)
        skipped.push(`${data.name}: ${String(data.skip)}`);
      else if (data.details.type !== "suite") passes++;
    }
  }
  if (!ended) problems.push("it ended before its last test");
  else if (passes + failures + skipped.length === 0) problems.push("it has no test");
  return { passes, failures, skipped, problems };
}

async function failureReport(events: readonly TestEvent[]): Promise<string> {
  const shown = events.filter(
    ({ type, data }) => type !== "test:diagnostic" || !totalLine.test(data.message),
  );
  const output = await text(Readable.from(shown).pipe(new spec()));
  return output.replaceAll(/^\s*(?:✔|﹣).*\n/gm, "");
}
