// Sums up many cases.
import { nameOf, type Case } from "./cases.ts";
import type { Played } from "./play.ts";

export interface Result {
  readonly names: Case;
  readonly played: Played;
}

/** Groups cases by a text, and says what the cases of each group have in common. */
function summary(rows: readonly (readonly [string, Case])[]): readonly string[] {
  return [...new Set(rows.map(([text]) => text))].sort().map((text) => {
    const cases = [...new Set(rows.filter((row) => row[0] === text).map(([, names]) => names))];
    const common = cases[0]!.filter((name) => cases.every((one) => one.includes(name)));
    const others =
      cases.length === 1
        ? ""
        : `${cases.length} cases${common.length > 0 ? `, all with ${common.join(", ")}` : ""}, such as `;
    return `  ${text}\n    in ${others}${nameOf(cases[0]!)}`;
  });
}

export const brokenPromises = (results: readonly Result[]): readonly string[] =>
  summary(
    results.flatMap(({ names, played }) => played.failures.map(({ promise }) => [promise, names] as const)),
  );

/** How the statuses, rows and exit codes of one case differ between a release and the working tree. */
export function differencesOf(before: Played, now: Played): readonly string[] {
  const shown = (values: readonly string[] = ["none"]): string => values.join(" ");
  return [...new Set([before, now].flatMap(({ facts }) => Object.keys(facts)))]
    .filter((subject) => shown(before.facts[subject]) !== shown(now.facts[subject]))
    .map((subject) => `${subject}: ${shown(before.facts[subject])} -> ${shown(now.facts[subject])}`);
}

export const kindsOfDifferences = (
  results: readonly (Result & { readonly before: Played })[],
): readonly string[] =>
  summary(
    results.flatMap(({ names, before, played }) =>
      differencesOf(before, played).map((text) => [text, names] as const),
    ),
  );
