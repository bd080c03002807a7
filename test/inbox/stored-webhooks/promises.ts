// What must hold in every history. These functions see only what happened, and none of the rule's states.
import { isSimple, type History } from "./histories.ts";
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
 * had used attempts, or concerned events that a good webhook had overtaken already.
 */
function lookedGood(history: History, seen: readonly Seen[], webhook: number): boolean {
  if (indexOf(seen, "failed", webhook) < Infinity) return false;
  const before = seen.slice(0, indexOf(seen, "applied", webhook));
  const failed = new Set(before.filter(({ what }) => what === "failed").map((one) => one.webhook));
  const hasOneWorked = before.some(({ what }) => what === "applied");
  if (history.cause === "outage") return hasOneWorked && (failed.size === 1 || !isSimple(history));
  if (history.cause !== "broken release") return true;
  return hasOneWorked || [...failed].filter((one) => isAffected(history, one)).length === 1;
}

/**
 * Whether an overtaker looked exactly like a glitch. Either a glitch of its type had worked on trial while the cause lasted, or it had failed
 * only once, and its type had worked behind two bad events.
 */
function lookedLikeGlitch({ types, fails }: History, seen: readonly Seen[], webhook: number): boolean {
  const alike = upTo(webhook).filter((one) => types[one] === types[webhook]);
  const worked = alike.filter((one) => indexOf(seen, "rolled back", one) < indexOf(seen, "cause ends"));
  if (worked.some((one) => fails[one] === "g")) return true;
  const failures = seen.filter((one) => one.what === "failed" && one.webhook === webhook).length;
  return (
    failures === 1 &&
    worked.some((good) => alike.filter((one) => one < good && fails[one] === "x").length > 1)
  );
}

/** Whether a webhook before this one got 202, and had first failed at most 15 seconds before a time. */
function isKeptFor(seen: readonly Seen[], webhook: number, at: number): boolean {
  return upTo(webhook).some((earlier) => {
    const failedAt = seen[indexOf(seen, "failed", earlier)]?.at ?? Infinity;
    return indexOf(seen, "accepted", earlier) < Infinity && failedAt <= at && at <= failedAt + 15_000;
  });
}

export const promises = {
  "a webhook runs only when each earlier one is applied or stored": (_, seen) => {
    const settled = new Set<number>();
    return seen.every(({ what, webhook }) => {
      if (what === "stored" || what === "applied") settled.add(webhook);
      return (
        what === "stored" ||
        what === "accepted" ||
        webhook < 0 ||
        upTo(webhook).every((earlier) => settled.has(earlier))
      );
    });
  },

  "webhooks that wait for one cause keep their order": (history, seen) =>
    history.cause === "delay" ||
    (history.host === "schedule" && history.failsAfterMs >= 1_000) ||
    overtakers(history, seen).every(
      (one) => lookedGood(history, seen, one) || lookedLikeGlitch(history, seen, one),
    ),

  "a webhook that got 202 keeps its place after a glitch, unless two of its type have failed before it": (
    { types, fails, failsAfterMs, host },
    seen,
  ) =>
    upTo(types.length).every((webhook) => {
      const bad = upTo(webhook).filter((one) => fails[one] !== "-");
      if (fails[webhook] !== "g" || indexOf(seen, "accepted", webhook) === Infinity) return true;
      if (bad.filter((one) => types[one] === types[webhook]).length > 1) return true;
      // Slow failures of others use up its 15 seconds, and so does the wait for a scheduled call. Such a call has no time for a slow retry.
      const [isSlow, isScheduled] = [failsAfterMs >= 1_000, host === "schedule"];
      if (bad.length > 0 ? isSlow || isScheduled : isSlow && isScheduled) return true;
      const later = upTo(types.length).slice(webhook + 1);
      return later.every((one) => indexOf(seen, "applied", one) > indexOf(seen, "applied", webhook));
    }),

  "a good webhook waits only for first retries, and for a limited number of failed runs": (history, seen) =>
    upTo(history.types.length).every((webhook) => {
      if (history.fails[webhook] !== "-") return true;
      const wait = seen.slice(indexOf(seen, "stored", webhook), indexOf(seen, "applied", webhook));
      const count = (what: Seen["what"]) => wait.filter((one) => one.what === what).length;
      const bad = upTo(webhook).filter((one) => history.fails[one] !== "-").length;
      const runsOfEach = isSimple(history) ? 2 : 2 + count("rolled back");
      // A schedule goes on only with its next call.
      const idleUntil = wait.flatMap(({ what, at }, i) => {
        if (what !== "idle") return [];
        const next = wait[i + 1] ?? seen[indexOf(seen, "applied", webhook)]!;
        return history.host === "schedule"
          ? at
          : next.at - (next.what === "failed" ? history.failsAfterMs : 0);
      });
      if (!idleUntil.every((at) => isKeptFor(seen, webhook, at))) return false;
      // Each of the first retries may run the earlier bad webhooks again.
      const retries = upTo(webhook)
        .filter((one) => history.fails[one] !== "-")
        .reduce(
          (sum, one, earlier) => sum + (indexOf(seen, "accepted", one) < Infinity ? 4 * (earlier + 1) : 0),
          0,
        );
      // The run during which it was stored may come on top, and a restart begins the count again.
      return count("failed") <= runsOfEach * bad * (1 + count("restart")) + retries + 1;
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
    // A glitch may come after the end.
    const endAt = Math.max(end.at, seen.findLast(({ what }) => what === "failed")?.at ?? 0);
    return applied.every(
      ({ webhook, at }) => at <= Math.max(endAt + maxDelayMs, webhook * history.gapMs) + 1_000,
    );
  },

  "a process rolls back a webhook at most once, and after a simple fault a type": (history, seen) => {
    const tried = new Set<string | number>();
    return seen.every(({ what, webhook }) => {
      const endsCall = what === "call ends" && !isSimple(history);
      if (what === "restart" || endsCall) tried.clear();
      if (what !== "rolled back") return true;
      const one = isSimple(history) ? history.types[webhook]! : webhook;
      return !tried.has(one) && tried.add(one);
    });
  },
} satisfies Record<string, Check>;

/** Plays histories until one breaks one of these promises, and describes it. */
export function firstBreak(
  rule: Rule,
  histories: Iterable<History>,
  checks: Record<string, Check> = promises,
): string | undefined {
  for (const history of histories) {
    const seen = new Model(rule, history).play();
    for (const name in checks)
      if (!checks[name]!(history, seen))
        return `${name}: ${JSON.stringify(history)}: ${seen.map(({ what, webhook }) => (webhook < 0 ? what : `${what} ${webhook}`)).join(", ")}`;
  }
  return undefined;
}
