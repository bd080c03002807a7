import { progress } from "../../progress.ts";
import { median } from "../../setup.ts";
import { show, spread } from "../../turns/report.ts";
import type { Tuning, Way } from "../job.ts";
import { skewedKeys, type Mix } from "../mix.ts";
import type { Service } from "../service.ts";
import { withService, type Plan } from "../start-service.ts";
import type { Line, Sizes } from "./row.ts";

export interface QuickCase {
  readonly name: string;
  readonly way: Way;
  readonly tuning: Tuning;
  /** The events of a turn, with one key and with many. */
  readonly turnSizes: readonly [number, number];
}

export const quickTitle = "a stored backlog with an instant handler or destination, in events a second";

export const quickCases: readonly QuickCase[] = [
  { name: "own transactions", way: "accept", tuning: { transactions: "own" }, turnSizes: [100, 250] },
  {
    name: "shared transactions",
    way: "accept",
    tuning: { transactions: "shared" },
    turnSizes: [600, 600],
  },
  { name: "relay", way: "relay", tuning: {}, turnSizes: [1_000, 1_500] },
  { name: "relay with batches", way: "relay", tuning: { batches: true }, turnSizes: [3_000, 3_000] },
];

const manyKeys = 1_000;

/** Lets the sides take turns. The ratio compares the first side with the second, in turns of the same round. */
export function measureQuick(measured: QuickCase, plans: readonly Plan[], sizes: Sizes): Promise<Line[]> {
  return withServices(plans, measured.tuning, async (services) => {
    const lines: Line[] = [];
    for (const [at, keys] of [1, manyKeys].entries()) {
      progress(`${measured.name}, ${keys} keys`);
      const count = Math.ceil(measured.turnSizes[at]! * sizes.scale);
      const rates = await takeTurns(services, sizes.turns, (service) =>
        drainOnce(service, count, skewedKeys(keys, service.parts.lanes)),
      );
      const [own, other] = rates;
      const ratios = other?.map((rate, turn) => own![turn]! / rate);
      lines.push({
        backlog: measured.name,
        keys: show(keys),
        ...(ratios && { ratio: spread(ratios, 2) }),
        ...Object.fromEntries(plans.map(({ side }, index) => [side.name, show(median(rates[index]!))])),
        "peak MB": services.map(({ megabytes }) => show(megabytes[0]!)).join(", "),
      });
    }
    return lines;
  });
}

function withServices<Result>(
  [plan, ...others]: readonly Plan[],
  tuning: Tuning,
  use: (services: Service[]) => Promise<Result>,
): Promise<Result> {
  if (plan === undefined) return use([]);
  return withService(plan, { ...tuning, startsLater: true }, (service) =>
    withServices(others, tuning, (services) => use([service, ...services])),
  );
}

/** Returns the rates of each service. A first turn warms it up, and does not count. */
async function takeTurns(
  services: readonly Service[],
  turns: number,
  take: (service: Service) => Promise<number>,
): Promise<number[][]> {
  const sides = services.map((service) => ({ service, rates: [] as number[] }));
  // The order alternates, so that a machine that gets slower or faster favours no side.
  for (let turn = 0; turn <= turns; turn++)
    for (const { service, rates } of turn % 2 === 0 ? sides : sides.toReversed())
      rates.push(await take(service));
  return sides.map(({ rates }) => rates.slice(1));
}

/** Stores a backlog while the service is stopped, and starts it. Returns the rate from the first event to the last. */
async function drainOnce(service: Service, count: number, mix: Mix): Promise<number> {
  const before = service.offered;
  await service.offer(count, mix);
  await service.ask({ kind: "start" });
  await service.untilApplied();
  await service.ask({ kind: "stop" });
  const ms = await service.parts.ledger.value("select max(at) - min(at) from done where n > $1", [before]);
  return (1_000 * count) / ms;
}
