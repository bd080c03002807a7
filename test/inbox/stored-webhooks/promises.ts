// What must hold in every history. These functions see only what happened, and none of the rule's states.
import { histories, type History } from "./histories.ts";
import { isAffected, Model, type Rule, type Seen } from "./model.ts";

type Check = (history: History, seen: readonly Seen[]) => boolean;

/** Where something first happened, or `Infinity`. */
function indexOf(seen: readonly Seen[], what: Seen["what"], webhook = -1): number {
  const index = seen.findIndex((one) => one.what === what && one.webhook === webhook);
  return index < 0 ? Infinity : index;
}

const upTo = (count: number): number[] => [0, 1, 2, 3, 4].slice(0, count);

/** The webhooks that were stored while the cause lasted, and were then applied before an earlier one with that cause. */
export function overtakers(history: History, seen: readonly Seen[]): readonly number[] {
  const end = indexOf(seen, "cause ends");
  const waited = upTo(history.types.length).filter(
    (one) =>
      isAffected(history, one) && Math.min(indexOf(seen, "stored", one), indexOf(seen, "failed", one)) < end,
  );
  const applied = waited.map((one) => indexOf(seen, "applied", one));
  return waited.filter((_, i) => applied.slice(0, i).some((earlier) => earlier > applied[i]!));
}

/**
 * Whether an overtaker looked exactly like a good webhook behind bad events, which must not wait: it had never failed, and the failures before it
 * had used attempts, or concerned one event that a good webhook had overtaken already.
 */
function lookedGood(history: History, seen: readonly Seen[], webhook: number): boolean {
  if (indexOf(seen, "failed", webhook) < Infinity) return false;
  const before = seen.slice(0, indexOf(seen, "applied", webhook));
  const failed = new Set(before.filter(({ what }) => what === "failed").map((one) => one.webhook));
  const hasOneWorked = before.some(({ what }) => what === "applied");
  if (history.cause === "broken release") return failed.size === 1 || hasOneWorked;
  return history.cause === "bug" || (failed.size === 1 && hasOneWorked);
}

export const promises = {
  "a webhook runs only when each earlier one is applied or stored": (_, seen) => {
    const settled = new Set<number>();
    return seen.every(({ what, webhook }) => {
      if (what === "stored" || what === "applied") settled.add(webhook);
      return what === "stored" || webhook < 0 || upTo(webhook).every((earlier) => settled.has(earlier));
    });
  },

  "webhooks that wait for one cause keep their order": (history, seen) =>
    (history.host === "schedule" && history.failsAfterMs >= 1_000) ||
    overtakers(history, seen).every((one) => lookedGood(history, seen, one)),

  "a good webhook waits for no timer, and for at most two runs of each bad one": (history, seen) =>
    upTo(history.types.length).every((webhook) => {
      if (isAffected(history, webhook)) return true;
      const wait = seen.slice(indexOf(seen, "stored", webhook), indexOf(seen, "applied", webhook));
      const count = (what: Seen["what"]) => wait.filter((one) => one.what === what).length;
      const bad = upTo(webhook).filter((one) => isAffected(history, one)).length;
      // The run during which it was stored may come on top, and a restart begins the count again.
      return count("idle") === 0 && count("failed") <= 2 * bad * (1 + count("restart")) + 1;
    }),

  "all are applied once, and a service continues within maxDelayMs": (history, seen) => {
    const applied = seen.filter(({ what }) => what === "applied");
    if (
      applied.length !== history.types.length ||
      new Set(applied.map((one) => one.webhook)).size < applied.length
    )
      return false;
    const end = seen[indexOf(seen, "cause ends")];
    if (history.host !== "service" || end === undefined) return true;
    // In an outage, no message waits for more than a minute.
    const maxDelayMs = history.maxDelayMs ?? (history.cause === "outage" ? 60_000 : 300_000);
    return applied.every(
      ({ webhook, at }) => at <= Math.max(end.at + maxDelayMs, webhook * history.gapMs) + 1_000,
    );
  },

  "a type that works is rolled back at most once in a process": (history, seen) => {
    const types = new Set<string>();
    return seen.every(({ what, webhook }) => {
      if (what === "restart") types.clear();
      const type = history.types[webhook]!;
      return what !== "rolled back" || (!types.has(type) && types.add(type));
    });
  },
} satisfies Record<string, Check>;

/** Plays histories until one breaks one of these promises, and describes it. */
export function firstBreak(
  rule: Rule,
  lengths: readonly number[],
  checks: Record<string, Check> = promises,
): string | undefined {
  for (const history of histories(lengths)) {
    const seen = new Model(rule, history).play();
    for (const name in checks)
      if (!checks[name]!(history, seen))
        return `${name}: ${JSON.stringify(history)}: ${seen.map(({ what, webhook }) => (webhook < 0 ? what : `${what} ${webhook}`)).join(", ")}`;
  }
  return undefined;
}
