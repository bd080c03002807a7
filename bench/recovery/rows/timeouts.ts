import { setTimeout as sleep } from "node:timers/promises";
import { show } from "../../turns/report.ts";
import { timeoutMs } from "../job.ts";
import { oneInTenRisky } from "../mix.ts";
import { withService } from "../start-service.ts";
import { showBusy, watch } from "../watch.ts";
import { memoryOf, type Row } from "./row.ts";

/** First tries then take 53% of the lanes: 20% for the good events, and 33% for those that time out. */
const partOfCapacity = 2 / 9;
/** By then, enough retries have gathered to fill all lanes. */
const rampMs = 12_000;
const measuredMs = 10_000;

export const timeouts: Row = {
  title: `good events applied, against those offered, while one in ten times out after ${timeoutMs} ms`,
  ways: ["kafka", "rabbitmq", "webhooks", "relay", "pg-boss"],
  weight: 0.5,
  measure: (plan, { scale }) =>
    withService(plan, {}, async (service) => {
      const perSecond = service.capacity * partOfCapacity;
      await service.behave({ fault: "hangs" });
      service.startTraffic(perSecond, oneInTenRisky);
      await sleep(rampMs * scale);
      const before = await service.ask({ kind: "count" });
      const watched = await watch(measuredMs * scale);
      const failures = (await service.ask({ kind: "count" })) - before;
      await service.catchUp();
      const applied = await service.parts.ledger.rateIn(watched);
      const offered = 0.9 * perSecond;
      const line = {
        ratio: show(applied / offered, 2),
        "good applied, /s": show(applied, 1),
        "good offered, /s": show(offered, 1),
        "lanes timing out": `${show((failures * timeoutMs) / (watched.to - watched.from), 1)} of ${service.parts.lanes}`,
        CPU: showBusy(watched),
      };
      return [{ ...line, ...memoryOf(service) }];
    }),
};
