import { setTimeout as sleep } from "node:timers/promises";
import type { FaultProxy } from "../../../test/support/fault-proxy.ts";
import { show } from "../../turns/report.ts";
import { succeeds } from "../inlets/webhook-sender.ts";
import { now } from "../job.ts";
import { ownKeys } from "../mix.ts";
import type { Service } from "../service.ts";
import { withService } from "../start-service.ts";
import { showBusy, watch, type Watched } from "../watch.ts";
import { memoryOf, type Line, type Row } from "./row.ts";

const roundTripMs = 200;
const computeMs = 25;
/** The route stores a webhook that has waited three seconds, so a peak needs longer than that to show its effect. */
const rampMs = 7_000;
const measuredMs = 8_000;
const health = { timeoutMs: 1_000, inARow: 3, patienceMs: 60_000 };

export const peak: Row = {
  title: `webhooks applied in a peak of three times the capacity, if a round trip to the database takes ${roundTripMs} ms`,
  ways: ["webhooks"],
  weight: 1,
  measure: (plan, { scale }) =>
    withService(plan, { isProxied: true }, async (service) => {
      const proxy = service.parts.proxy!;
      proxy.latencyMs = roundTripMs / 2;
      await service.behave();
      const line = await overload(service, scale);
      await removeLatency(proxy);
      return [await finish(service, line)];
    }),
};

export const processorPeak: Row = {
  title: `webhooks applied in a peak of three times the capacity, if the handler also computes for ${computeMs} ms`,
  ways: ["webhooks"],
  weight: Infinity,
  measure: (plan, { scale }) =>
    withService(plan, {}, async (service) => {
      await service.behave({ computeMs });
      const line = await overload(service, scale);
      return [await finish(service, { ...line, "healthy after, s": await timeUntilHealthy(service, scale) })];
    }),
};

/** Measures the rate with a sender that waits for its answers, and keeps every lane busy. */
async function measureCapacity(service: Service, scale: number): Promise<number> {
  const { lanes, ledger } = service.parts;
  let watched: Watched | undefined;
  void sleep(2_000 * scale).then(async () => (watched = await watch(4_000 * scale)));
  await service.until("show its capacity", async () => {
    const open = service.offered - (await ledger.count());
    await service.offer(2 * lanes - open, ownKeys);
    return watched !== undefined;
  });
  await service.untilApplied();
  return ledger.rateIn(watched!);
}

async function overload(service: Service, scale: number): Promise<Line> {
  const { ledger, sender } = service.parts;
  const capacity = await measureCapacity(service, scale);
  sender!.flood();
  service.startTraffic(3 * capacity, ownKeys);
  await sleep(rampMs * scale);
  const watched = await watch(measuredMs * scale);
  service.stopTraffic();
  const rate = await ledger.rateIn(watched);
  return {
    ratio: show(rate / capacity, 2),
    "applied, /s": show(rate, 1),
    "capacity, /s": show(capacity, 1),
    CPU: showBusy(watched),
  };
}

/** Shows the time until all replicas answer three health checks in a row, each on a new connection and within a second. */
async function timeUntilHealthy(service: Service, scale: number): Promise<string> {
  const ended = now();
  let healthyFrom = ended;
  for (let inARow = 0; inARow < health.inARow; await sleep(250)) {
    if (now() - ended > health.patienceMs * scale) return `over ${(health.patienceMs * scale) / 1_000}`;
    const answers = await Promise.all(
      service.parts.replicas.map(({ port }) =>
        succeeds({ port, path: "/health", agent: false }, health.timeoutMs),
      ),
    );
    inARow = answers.every(Boolean) ? inARow + 1 : 0;
    if (inARow === 1) healthyFrom = now();
  }
  return show((healthyFrom - ended) / 1_000, 1);
}

/** In one step, new bytes would overtake the bytes that are still delayed. */
async function removeLatency(proxy: FaultProxy): Promise<void> {
  for (; proxy.latencyMs > 1; proxy.latencyMs--) await sleep(5);
}

/** Sends the failed requests again, and waits until all are applied. */
async function finish(service: Service, line: Line): Promise<Line> {
  const sender = service.parts.sender!;
  sender.endFlood();
  await service.catchUp();
  return { ...line, "failed requests": show(sender.failures), ...memoryOf(service) };
}
