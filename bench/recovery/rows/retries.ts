import { setTimeout as sleep } from "node:timers/promises";
import { show } from "../../turns/report.ts";
import { ownKeys } from "../mix.ts";
import { withService, type Plan } from "../start-service.ts";
import { showBusy, watch, type Watched } from "../watch.ts";
import { memoryOf, type Line, type Row } from "./row.ts";

const smallBacklog = 50;
const rampMs = 3_000;
const measuredMs = 10_000;
/** A relay that is paused makes one or two calls in the measured time. A ratio of such counts would be chance. */
const fewestCalls = 5;

interface Counted extends Watched {
  readonly calls: number;
  readonly perSecond: number;
  readonly memory: Line;
}

export const retries: Row = {
  title: "calls to a service that refuses connections, at ten times the backlog against one time",
  ways: ["kafka", "rabbitmq", "webhooks", "relay"],
  weight: 1,
  async measure(plan, { scale }) {
    const backlog = Math.ceil(smallBacklog * scale);
    // Delays grow during an outage, so each backlog has its own service and an outage of the same age.
    const counting = [countCalls(plan, backlog, scale), countCalls(plan, 10 * backlog, scale)] as const;
    await Promise.allSettled(counting);
    const [small, large] = await Promise.all(counting);
    const line = {
      ratio: large.calls < fewestCalls ? "too few calls" : show(large.perSecond / small.perSecond, 2),
      [`at ${backlog}, /s`]: show(small.perSecond, 1),
      [`at ${10 * backlog}, /s`]: show(large.perSecond, 1),
      CPU: showBusy(small, large),
    };
    return [{ ...line, ...large.memory }];
  },
};

function countCalls(plan: Plan, backlog: number, scale: number): Promise<Counted> {
  return withService(plan, {}, async (service) => {
    await service.behave({ fault: "refused" });
    await service.offer(backlog, ownKeys);
    await service.untilStored();
    await sleep(rampMs * scale);
    const before = await service.ask({ kind: "count" });
    const watched = await watch(measuredMs * scale);
    const calls = (await service.ask({ kind: "count" })) - before;
    await service.catchUp();
    const perSecond = (1_000 * calls) / (watched.to - watched.from);
    return { ...watched, calls, perSecond, memory: memoryOf(service) };
  });
}
