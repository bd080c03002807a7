import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import type { DueReport } from "transactional-inbox";
import { now } from "../protocol.ts";
import { report } from "./report.ts";

const times = { everyMs: 200, timeLimitMs: 4_000 };
type Times = typeof times;

/** Makes one call after another until SIGTERM, and reports what they say. */
export async function schedule(runDue: (times: Times) => Promise<DueReport>): Promise<void> {
  let isStopping = false;
  const stopped = once(process, "SIGTERM").then(() => (isStopping = true));
  while (!isStopping) {
    const from = now();
    await runDue(times).then(
      ({ messages, nextDueInMs: inMs }) =>
        messages.stored > 0 && report({ kind: "due", from, to: now(), inMs }),
      (error: Error) => report({ kind: "log", text: `A scheduled call failed: ${error.message}` }),
    );
    report({ kind: "scheduled call" });
    // Calls without a gap would fill the pool on a busy machine, and no worker could keep a lease.
    await Promise.race([sleep(Math.max(times.everyMs / 2, now() - from)), stopped]);
  }
}
