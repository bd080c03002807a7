import { setTimeout as sleep } from "node:timers/promises";
import { now } from "./job.ts";
import { skewedKeys } from "./mix.ts";
import { withService, type Plan } from "./start-service.ts";

/** The backlog of one side over time. */
export interface Course {
  readonly name: string;
  readonly points: readonly { readonly second: number; readonly backlog: number }[];
}

/** When the outage begins and ends, and when the chart ends, in seconds. */
export interface Timeline {
  readonly down: number;
  readonly up: number;
  readonly end: number;
}

export const courseKeys = 50;

export const timelineOf = (scale: number): Timeline => ({ down: 5 * scale, up: 20 * scale, end: 60 * scale });

/** Offers half the capacity before, during and after an outage, and counts the events that are not yet applied. */
export function followBacklog(plan: Plan, { down, up, end }: Timeline): Promise<Course> {
  return withService(plan, {}, async (service) => {
    const points: { second: number; backlog: number }[] = [];
    await service.behave();
    const began = now();
    service.startTraffic(service.capacity / 2, skewedKeys(courseKeys, service.parts.lanes));
    for (let second = 0; second <= end; second += 0.5) {
      await sleep(Math.max(0, began + 1_000 * second - now()));
      const applied = await service.parts.ledger.count();
      points.push({ second, backlog: service.offered - applied });
      await service.behave({ fault: second >= down && second < up ? "error" : "none" });
    }
    await service.catchUp();
    return { name: plan.side.name, points };
  });
}
