// Sums up many cases.
import { nameOf, type Case } from "./cases.ts";
import type { Played } from "./play.ts";
import type { Facts } from "./world/journal.ts";

export interface Difference {
  /** Such as "status in the phase during: 500 -> 202". */
  readonly kind: string;
  readonly ids: readonly string[];
}

export interface Result {
  readonly names: Case;
  readonly played: Played;
  /** With `--against`: the case on that release, and what differed in each play. */
  readonly before?: Played;
  readonly differences?: readonly Difference[];
}

/** Groups cases by a text, and says what the cases of each group have in common. */
export function summary(rows: readonly (readonly [string, Case])[]): readonly string[] {
  return [...new Set(rows.map(([text]) => text))].sort().map((text) => {
    const cases = [...new Set(rows.filter((row) => row[0] === text).map(([, names]) => names))].sort();
    const common = cases[0]!.filter((name) => cases.every((one) => one.includes(name)));
    const others =
      cases.length === 1
        ? ""
        : `${cases.length} cases${common.length > 0 ? `, all with ${common.join(", ")}` : ""}, such as `;
    return `  ${text}\n    in ${others}${nameOf(cases[0]!)}`;
  });
}

export const brokenPromises = (results: readonly Result[], side: "played" | "before"): readonly string[] =>
  summary(
    results.flatMap((one) => one[side]?.failures.map(({ promise }) => [promise, one.names] as const) ?? []),
  );

/** How the statuses, rows and exit codes of one case differ. A letter that only one side had to repeat has differed earlier. */
function differencesOf(before: Facts, now: Facts): readonly Difference[] {
  const kinds = new Map<string, readonly string[]>();
  for (const subject of Object.keys({ ...before, ...now }).sort())
    for (const id of Object.keys({ ...before[subject], ...now[subject] }).sort()) {
      const [was, is] = [before, now].map((facts) => facts[subject]?.[id]?.join(" and "));
      const kind = `${subject}: ${was ?? "none"} -> ${is ?? "none"}`;
      if (was !== is && (id === "" || (was && is))) kinds.set(kind, [...(kinds.get(kind) ?? []), id]);
    }
  return [...kinds].map(([kind, ids]) => ({ kind, ids }));
}

/** Keeps what differs in the same way between each play of the release and each play of the working tree. The rest is timing. */
export function steadyDifferences(before: readonly Facts[], now: readonly Facts[]): readonly Difference[] {
  const all = before.flatMap((was) => now.map((is) => differencesOf(was, is)));
  const isSteady = (kind: string, id: string): boolean =>
    all.every((some) => some.some((one) => one.kind === kind && one.ids.includes(id)));
  return all[0]!
    .map(({ kind, ids }) => ({ kind, ids: ids.filter((id) => isSteady(kind, id)) }))
    .filter(({ ids }) => ids.length > 0);
}
