import { setTimeout as sleep } from "node:timers/promises";

/** The runner sets 20 seconds for quick files outside CI. */
const patienceMs = 1_000 * Number(process.env["TEST_WAIT_SECONDS"] || 180);
if (!(patienceMs > 0))
  throw new Error(`TEST_WAIT_SECONDS must be a number above 0, not ${process.env["TEST_WAIT_SECONDS"]}.`);

/** Tells what is the case instead of what a test waits for, so that a failure on another machine shows its cause. */
export type Seen = () => unknown;

/** Asks until the answer holds, and returns it. Rejects after `patienceMs`, with the last answer or with what `seen` tells. */
export async function until<T>(
  ask: () => Promise<T> | T,
  holds: (answer: T) => boolean = Boolean,
  seen?: Seen,
): Promise<T> {
  const deadline = performance.now() + patienceMs;
  // Most questions go to the database. A long wait asks less often, and leaves the processor to other tests.
  for (let pauseMs = 10; ; pauseMs = Math.min(40, pauseMs + 0.5)) {
    const answer = await ask();
    if (holds(answer)) return answer;
    if (performance.now() > deadline) throw await lateError("It did not come true", seen ?? (() => answer));
    await sleep(pauseMs);
  }
}

/** Settles as `what` does. Rejects after `patienceMs`, with the name of what was waited for and what `seen` tells. */
export async function inTime<T>(waitedFor: string, what: Promise<T>, seen?: Seen): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<undefined>((resolve) => (timer = setTimeout(resolve, patienceMs, undefined)));
  const came = what.then((value) => ({ value }));
  const first = await Promise.race([came, late]).finally(() => clearTimeout(timer));
  if (first === undefined) throw await lateError(`It did not happen that ${waitedFor}`, seen);
  return first.value;
}

async function lateError(what: string, seen: Seen = () => undefined): Promise<Error> {
  const instead = await seen();
  const text = typeof instead === "string" ? instead : JSON.stringify(instead, null, 2);
  return new Error(`${what} in ${patienceMs / 1_000} s. Seen instead: ${text}`);
}

/** Something to wait for that a test opens itself. */
export function gate(): { readonly opened: Promise<void>; readonly open: () => void } {
  let open: () => void = () => undefined;
  const opened = new Promise<void>((resolve) => (open = resolve));
  return { opened, open: () => open() };
}
