import type { ReplayPlan } from "../../operate/replay/plan-replay.ts";
import type { ReplayCounts } from "../../operate/replay/replay-counts.ts";
import { counted, countsOf, factLines, type Value } from "./table.ts";

/** A plan for people. `hasRoutes`: the consumer has several routes, which its ids do not tell apart. */
export function planLines(plan: ReplayPlan, hasRoutes = false): readonly string[] {
  const { original } = plan;
  const counts: readonly (readonly [string, number | undefined])[] = [
    ["stored, not applied", plan.stored],
    ["conflicting", plan.conflicting],
    ["unreadable", plan.unreadable],
    ["late", plan.late],
    ["copies", plan.copies],
    ["original never took", original?.unknown],
    ["original has stored", original?.stored],
    ["other payload", original?.otherPayload],
    [hasRoutes ? "not in the source, of all routes" : "not in the source", original?.withoutBody],
    ["beyond the horizon", original?.beyondHorizon],
  ];
  return factLines([
    ["policy", plan.policy],
    ["processed under", plan.consumer],
    ["original", plan.of],
    ["source", plan.source],
    ["effects", plan.effects],
    ["would run", plan.wouldRun],
    ["applied before", byVersion(plan.applied)],
    ["original applied", byVersion(original?.applied ?? {})],
    ["left out", leftOutBy(plan.policy, plan.skipped)],
    ...counts.filter(([, count]) => count !== 0),
    ["horizon", original?.horizon],
  ] satisfies readonly (readonly [string, Value])[]);
}

/** A rebuild and a projection only leave out what someone has discarded. */
const leftOutBy = (policy: ReplayPlan["policy"], skipped: ReplayPlan["skipped"]): string =>
  countsOf(
    policy === "compensate"
      ? skipped
      : { discarded: Object.values(skipped).reduce((sum, count) => sum + count) },
  );

const byVersion = (counts: ReplayPlan["applied"]): string =>
  countsOf(
    Object.fromEntries(Object.entries(counts).map(([version, count]) => [`by version ${version}`, count])),
  );

/** One line for people, without the zeros. */
export function countsLine(policy: ReplayPlan["policy"], counts: ReplayCounts): string {
  const { deliveries, applied, duplicates, superseded, stored, conflicts, rejected, late, skipped } = counts;
  const leftOut = leftOutBy(policy, skipped);
  const parts = [
    counted(deliveries, "message", "messages"),
    `${applied.toLocaleString("en-US")} applied`,
    countsOf({ duplicates, superseded, stored, conflicts, rejected, late }),
    leftOut === "" ? "" : `left out: ${leftOut}`,
    countsOf({ "effects dropped": counts.effectsDropped }),
  ];
  return parts.filter((part) => part !== "").join(", ");
}
