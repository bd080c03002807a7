import type { Confirmed } from "../../operate/replay/confirmed.ts";
import type { ReplayPlan } from "../../operate/replay/plan-replay.ts";
import type { ReplayCounts } from "../../operate/replay/replay-counts.ts";
import { cell, counted, countsOf, factLines, type Value } from "./table.ts";

/** Which part of the original's messages a replay was asked to read. */
export interface ReplayScope {
  /** Whether the consumer has several routes, which its ids do not tell apart. */
  readonly hasRoutes?: boolean;
  readonly history?: true;
  readonly from?: Date;
  readonly until?: Date;
  readonly type?: string;
}

/** Counts and names the applied messages that a replay has not read. */
function unreadOf({ original }: ReplayPlan, scope: ReplayScope): { label: string; count: number } {
  const { hasRoutes, history, from, until, type } = scope;
  // The rest was not asked for, and the history warns of its own gaps. A topic cannot tell what it has deleted.
  const isPartOfHistory = history && (hasRoutes === true || (from ?? until ?? type) !== undefined);
  return {
    label: from === undefined ? "Not in the source" : "Before --from, or not in the topics",
    count: isPartOfHistory ? 0 : (original?.withoutBody ?? 0),
  };
}

/** Says how many applied messages the source lacks, if it lacks any. */
export function unreadLines(plan: ReplayPlan, scope: ReplayScope): readonly string[] {
  const { label, count } = unreadOf(plan, scope);
  if (count <= 0) return [];
  const routes = scope.hasRoutes ? " This counts the messages of all its routes." : "";
  return [`${label}: ${counted(count, "message", "messages")} that ${cell(plan.of)} has applied.${routes}`];
}

/** A plan for people. */
export function planLines(plan: ReplayPlan, scope: ReplayScope): readonly string[] {
  const { original } = plan;
  const unread = unreadOf(plan, scope);
  const counts: readonly (readonly [string, number | undefined])[] = [
    ["waiting or in quarantine", plan.stored],
    ["conflicting", plan.conflicting],
    ["unreadable", plan.unreadable],
    ["late", plan.late],
    ["copies", plan.copies],
    ["original never took", original?.unknown],
    ["original has stored", original?.stored],
    ["other payload", original?.otherPayload],
    [unread.label.toLowerCase() + (scope.hasRoutes ? ", of all routes" : ""), unread.count],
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

/** Says how many effects a replay did not send, and why. */
export function unsentLines({ effectsDropped, effectsKnown = 0 }: ReplayCounts): readonly string[] {
  const unsent = (count: number): string => `${counted(count, "effect was", "effects were")} not sent`;
  if (effectsDropped > 0) return [`${unsent(effectsDropped)}, because of --effects drop.`];
  if (effectsKnown === 0) return [];
  return [
    `${unsent(effectsKnown)}, because ${effectsKnown === 1 ? "its id" : "their ids"} had been requested before.`,
    "To send an effect again, give it a new id in a new correction. If its destination has a history, see: npx --no-install inbox history resend --help",
  ];
}

/** Says what a run has left because its source has changed since the preview. */
export function unconfirmedLines({ uncounted, unmet }: Pick<Confirmed, "uncounted" | "unmet">): string[] {
  const left = countsOf({ "new since the count": uncounted, "counted but not found again": unmet });
  return left === "" ? [] : [`Left: ${left}. Run the command again.`];
}

/** One line for people, without the zeros. */
export function countsLine(policy: ReplayPlan["policy"], counts: ReplayCounts): string {
  const { deliveries, applied, duplicates, superseded, stored, conflicts, rejected, late, skipped } = counts;
  const leftOut = leftOutBy(policy, skipped);
  const parts = [
    counted(deliveries, "message", "messages"),
    `${applied.toLocaleString("en-US")} applied`,
    countsOf({ ignored: counts.ignored ?? 0, duplicates, superseded, conflicts, rejected, late }),
    countsOf({ "waiting or in quarantine": stored }),
    leftOut === "" ? "" : `left out: ${leftOut}`,
    countsOf({ "effects dropped": counts.effectsDropped }),
  ];
  return parts.filter((part) => part !== "").join(", ");
}
