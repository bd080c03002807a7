import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import type { DueReport, Inbox, Work, WorkOptions } from "transactional-inbox";
import type { Relay } from "transactional-inbox/relay";
import { now, timing, type Start } from "../protocol.ts";
import { handlerOf, type Application } from "./application.ts";
import { startParts, type Parts, type Running } from "./parts.ts";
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

interface Scheduled {
  readonly application: Application;
  readonly inbox: Inbox;
  readonly newRelay: () => Relay;
}

/** Starts only the runs. Scheduled calls take the place of workers and relays, and the calls of replicas overlap. */
export async function startWithSchedule(
  { application, inbox, newRelay }: Scheduled,
  start: Start,
  { runs, receivers, relays: kept }: Parts,
): Promise<Running> {
  const { product, setup } = application;
  const ways = ["accept", "call"].filter((way) => way in runs);
  const starts = ways.map(
    (way) => (options: WorkOptions) =>
      inbox.work(handlerOf(application, way), { ...options, sources: [way] }),
  );
  // docs/advanced/serverless.md: without a running worker, GitHub is shown each failure.
  const receiver = setup.webhook === "github" ? undefined : receivers["/http"];
  if (receiver !== undefined) starts.push(receiver.work);
  const started = new Set<Work>();
  const workers = starts.map((one) => (options: WorkOptions) => {
    const work = one({ ...timing, ...options });
    started.add(work);
    return work;
  });
  let relays = kept;

  function runDue(times: Times): Promise<DueReport> {
    started.clear();
    if (setup.newInstances) relays = [newRelay()];
    return product.core.runDue({ workers, relays, ...times });
  }

  const running = await startParts(product, start, {
    runs: Object.fromEntries(Object.entries(runs).filter(([name]) => !ways.includes(name))),
    receivers: receiver === undefined ? receivers : {},
    relays: [],
  });
  process.once("SIGTERM", () => void Promise.allSettled([...started, ...relays].map((one) => one.stop())));
  const finished = Promise.all([running.finished, workers.length + relays.length > 0 && schedule(runDue)]);
  return { ...running, fetch: receiver ?? running.fetch, finished };
}
