// What each replica has: its job, the work for one event, and its answers to the benchmark.
import { setTimeout as sleep } from "node:timers/promises";
import { instant, now, timeoutMs, type Event, type Job, type Request } from "../job.ts";

export const job = JSON.parse(process.argv[2] ?? "") as Job;

let behavior = instant;
let failures = 0;

process.on("disconnect", () => process.exit());

/** Does what the current behavior says. The errors are those that `fetch` throws. */
export async function work({ isRisky, tenant = "" }: Event): Promise<void> {
  const { waitMs, computeMs, fault, tenantsDown = [] } = behavior;
  if (fault === "error") fail(new Error("The service has answered 500."));
  if (fault === "refused" || tenantsDown.includes(tenant)) {
    const details = { code: "ECONNREFUSED", syscall: "connect" };
    fail(new TypeError("fetch failed", { cause: Object.assign(new Error("connect ECONNREFUSED"), details) }));
  }
  if (fault === "hangs" && isRisky) {
    await sleep(timeoutMs);
    fail(new DOMException("The operation was aborted due to timeout", "TimeoutError"));
  }
  if (computeMs > 0) compute(computeMs);
  if (waitMs > 0) await sleep(waitMs);
}

function fail(error: Error): never {
  failures++;
  throw error;
}

function compute(ms: number): void {
  const before = process.cpuUsage();
  for (let usedUs = 0; usedUs < ms * 1_000;) {
    const { user, system } = process.cpuUsage(before);
    usedUs = user + system;
  }
}

/** A row of the table `done`. */
export type Done = [n: number, key: string, at: number, replica: number];

export const doneNow = ({ n, key }: Event): Done => [n, key, now(), job.replica];

/** Tells the benchmark that the replica is ready, and answers its requests. Any error ends the process. */
export function serve(port: number | undefined, obey: (request: Request) => Promise<void>): void {
  process.on("message", (request: Request) => {
    if (request.kind === "behave") behavior = request.behavior;
    void obey(request).then(() => process.send!(failures));
  });
  process.send!({ port });
}
