import { setTimeout as sleep } from "node:timers/promises";
import { show } from "../../turns/report.ts";
import { now } from "../job.ts";
import type { Mix } from "../mix.ts";
import { withService } from "../start-service.ts";
import type { Row } from "./row.ts";

const backlog = 200;
const perSecond = 3;
const rampMs = 10_000;
const outageMs = 3_000;
const longestMs = 60_000;
const measured = 5;

const ofTenant =
  (tenant: string): Mix =>
  (n) => ({ n, key: `${tenant}-${n}`, isRisky: false, tenant });

export const tenants: Row = {
  title:
    "how long a tenant's messages wait after its outage of three seconds, while another tenant stays down",
  ways: ["accept", "webhooks", "relay", "pg-boss"],
  weight: 1,
  measure: (plan, { scale }) =>
    withService(plan, { hasTenants: true }, async (service) => {
      await service.behave({ tenantsDown: ["a"] });
      await service.offer(Math.ceil(backlog * scale), ofTenant("a"));
      service.startTraffic(perSecond, ofTenant("a"));
      await sleep(rampMs * scale);
      await service.behave({ tenantsDown: ["a", "b"] });
      await service.offer(measured, ofTenant("b"));
      await sleep(outageMs * scale);
      await service.behave({ tenantsDown: ["a"] });
      const backAt = now();
      const applied = (): Promise<number> =>
        service.parts.ledger.value("select count(*) from done where key like 'b-%'");
      while ((await applied()) < measured && now() - backAt < longestMs * scale) await sleep(100);
      const seconds = show((now() - backAt) / 1_000, 1);
      const line = { "wait, s": (await applied()) < measured ? `over ${seconds}` : seconds };
      await service.catchUp();
      return [line];
    }),
};
