import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { run } from "node:test";
import { spec, type TestEvent } from "node:test/reporters";
import { endSignal } from "../test/support/services/confluent.ts";
import { markers } from "./test-process.ts";

/** The slowest file takes two minutes on a quiet machine. */
const timeoutMs = 10 * 60_000;
const totalLine = /^(tests|suites|pass|fail|cancelled|skipped|todo|duration_ms) ([\d.]+)$/;

/** The result of one group of test files. */
export interface GroupResult {
  readonly files: readonly string[];
  readonly passes: number;
  /** At least 1 if anything went wrong, also if no test ran. */
  readonly failures: number;
  /** Names of skipped tests, with the reason. */
  readonly skipped: readonly string[];
}

/** Runs a group of test files in one process, and prints what failed when it has ended. */
export async function runTests(files: readonly string[], program: string): Promise<GroupResult> {
  const startedAt = performance.now();
  const events = (await run({ files: [program], timeout: timeoutMs }).toArray()) as TestEvent[];
  const { problems, ...counts } = judge(events, program);
  const failures = counts.failures || problems.length;
  const seconds = ((performance.now() - startedAt) / 1_000).toFixed(1);
  const names =
    files.length === 1 || failures > 0 ? files.join(", ") : `${files[0]} and ${files.length - 1} more`;
  const facts = [`${counts.passes} tests`, `${seconds} s`, ...problems].join(", ");
  console.log(
    failures === 0 ? `✔ ${names} (${facts})` : `✖ ${names} (${facts})\n${await failureReport(events)}`,
  );
  return { files, ...counts, failures };
}

/** Counts events, because Node's totals leave out suites and their hooks. `problems` are faults of the whole process. */
function judge(
  events: readonly TestEvent[],
  program: string,
): Omit<GroupResult, "files"> & { problems: readonly string[] } {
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
    } else if (type === "test:pass" && data.name !== program && data.name !== markers.loaded) {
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
