import { setTimeout as sleep } from "node:timers/promises";
import { show } from "../../turns/report.ts";
import { now, usual } from "../job.ts";
import { ownKeys, skewedKeys, type Mix } from "../mix.ts";
import type { Service } from "../service.ts";
import { withService } from "../start-service.ts";
import { showBusy, watch, type Watched } from "../watch.ts";
import { memoryOf, type Line, type Row } from "./row.ts";

/** A backlog is the work of so many seconds. Beside the live traffic, it lasts twice as long. */
const backlogSeconds = 6;
const shortestOutageMs = 1_500;
const rampMs = 1_000;
const measuredMs = 3_000;

export const drain: Row = {
  title: "a backlog that an outage has left, against a backlog that never failed, beside live traffic",
  ways: ["kafka", "rabbitmq", "webhooks", "relay", "pg-boss"],
  weight: 2,
  measure: (plan, { keys, scale }) =>
    withService(plan, { retry: { maxDelayMs: 1_000 } }, async (service) => {
      const lines: Line[] = [];
      // Node.js compiles the code for stored messages during the first outage, which doubles a replica's processor time.
      await afterOutage(service, skewedKeys(keys[0]!, service.parts.lanes), scale);
      for (const count of keys) lines.push(await compare(service, count, scale));
      return lines;
    }),
};

async function compare(service: Service, keys: number, scale: number): Promise<Line> {
  const { way, lanes, ledger } = service.parts;
  const mix = skewedKeys(keys, lanes);
  // Effects are always stored, so a fault of stored keys would slow both backlogs alike. Effects with their own keys
  // are free of that, but can use more calls than there are keys.
  const healthy = await withoutFailure(service, way === "relay" ? ownKeys : mix, scale);
  const usable = way === "relay" ? Math.min(1, keys / lanes) : 1;
  const recovering = await afterOutage(service, mix, scale);
  const healthyRate = usable * (await ledger.rateIn(healthy));
  const rate = await ledger.rateIn(recovering);
  return {
    keys: show(keys),
    ratio: show(rate / healthyRate, 2),
    "after outage, /s": show(rate),
    "never failed, /s": show(healthyRate),
    "lanes used": `${show((rate * usual.waitMs) / 1_000, 1)} of ${lanes}`,
    "resumed in, s": show(recovering.resumedMs / 1_000, 1),
    CPU: showBusy(healthy, recovering),
    ...memoryOf(service),
  };
}

const offerBacklog = (service: Service, mix: Mix, scale: number): Promise<void> =>
  service.offer(Math.ceil(service.capacity * backlogSeconds * scale), mix);

async function withoutFailure(service: Service, mix: Mix, scale: number): Promise<Watched> {
  await service.behave();
  await offerBacklog(service, mix, scale);
  service.startTraffic(service.capacity / 2, mix);
  return measureRate(service, scale);
}

async function afterOutage(
  service: Service,
  mix: Mix,
  scale: number,
): Promise<Watched & { resumedMs: number }> {
  await service.behave({ fault: "error" });
  await offerBacklog(service, mix, scale);
  // Earlier traffic would queue at the sender behind the backlog, and double the traffic of the measurement.
  await service.untilStored();
  service.startTraffic(service.capacity / 2, mix);
  await sleep(shortestOutageMs * scale);
  await service.behave();
  const ended = now();
  const watched = await measureRate(service, scale);
  const first = await service.parts.ledger.value("select min(at) from done where at > $1", [ended]);
  return { ...watched, resumedMs: first - ended };
}

/** The measurement begins a second after the first event is applied. */
async function measureRate(service: Service, scale: number): Promise<Watched> {
  const { ledger } = service.parts;
  const before = await ledger.count();
  await service.until("begin to drain", async () => (await ledger.count()) > before);
  await sleep(rampMs * scale);
  const watched = await watch(measuredMs * scale);
  await service.catchUp();
  return watched;
}
