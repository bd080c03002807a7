import type { Plan } from "./history.ts";
import type { Journal, Violation } from "./world/journal.ts";

/** A history and what happened in it. */
export interface Played {
  readonly plan: Plan;
  readonly journal: Journal;
}

/** The first violation of each promise. */
export const brokenPromises = ({ violations }: Journal): Violation[] =>
  violations.filter(
    ({ promise }, index) => violations.findIndex((other) => other.promise === promise) === index,
  );

/**
 * Describes the seed and the steps. Of the events and the log, it shows only the lines about the messages that broke a promise, or `everything`.
 * The end of the log often says why something stands still, so it is always shown.
 */
export function describeHistory({ plan, journal }: Played, everything = false): string {
  const broken = brokenPromises(journal);
  const ids = new Set(broken.map(({ id }) => id));
  const isNamedIn = (text: string): boolean => broken.some(({ id }) => text.includes(`"${id}"`));
  const endOfLog = journal.lines.filter(({ id }) => id === "log").slice(-15);
  const isRelevant = ({ id, text }: Journal["lines"][number]): boolean =>
    id === undefined || ids.has(id) || (id === "log" && isNamedIn(text));
  const lines = journal.lines.filter((line) => everything || isRelevant(line) || endOfLog.includes(line));
  const shown = everything || lines.length <= 100 ? lines : [...lines.slice(0, 70), ...lines.slice(-30)];
  const release = plan.release === "src" ? "" : ` --release ${plan.release}`;
  const kills = plan.kills === undefined ? "" : ` --kills ${plan.kills}`;
  const { changes, kinds } = plan.handMade ?? {};
  const byHand = `${changes ? ` --setup '${JSON.stringify(changes, (_, value: unknown) => value ?? null)}'` : ""}${kinds ? ` --play ${kinds.join()}` : ""}`;
  return [
    ...broken.map(
      ({ promise, id, detail }) =>
        `seed ${plan.seed} BREAKS "${promise}": ${id === undefined ? "" : `${id}: `}${detail}`,
    ),
    `  npm run simulate -- --seed ${plan.seed}${release}${kills}${byHand} --steps ${plan.steps.map(({ number }) => number).join(",")}`,
    `  ${JSON.stringify(plan.setup)}`,
    ...shown.map(({ atMs, text }) => `  ${(atMs / 1_000).toFixed(3).padStart(8)}  ${text}`),
  ].join("\n");
}

/** Leaves out ever smaller parts of a history, as long as it still breaks the same promise. */
export async function shrink(failure: Played, play: (plan: Plan) => Promise<Journal>): Promise<Played> {
  const { promise } = failure.journal.violations[0]!;
  let shortest = failure;
  for (let size = failure.plan.steps.length >> 1; size > 0; size >>= 1) {
    for (let end = shortest.plan.steps.length; end > 0; end -= size) {
      const plan = {
        ...shortest.plan,
        steps: shortest.plan.steps.filter((_, index) => index < end - size || index >= end),
      };
      const journal = await play(plan);
      if (journal.violations.some((violation) => violation.promise === promise)) shortest = { plan, journal };
    }
  }
  return shortest;
}
