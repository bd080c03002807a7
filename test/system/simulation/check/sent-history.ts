import { effectName, type Journal } from "../world/journal.ts";
import type { World } from "../world/world.ts";
import type { View } from "./view.ts";

type Row = Readonly<Record<"destination" | "tenant" | "producer" | "id" | "outcome", string>>;

/** Reads the histories of the destinations. */
export async function sentHistory({ database }: World): Promise<Row[]> {
  const selects = database.schemas.map(
    (schema) => `select substr(consumer, 2) as destination, tenant, producer, message_id as id, outcome
                   from ${schema}.inbox_history where consumer like '>%'`,
  );
  return (await database.pool.query<Row>(selects.join(" union all "))).rows;
}

/** Returns the outcome that the history must have for an effect that has ended with this result. */
function endOf({ changes }: Journal, name: string, result: string): string {
  if (result !== "expired" && result !== "ambiguous") return result;
  // A replacement that is answered with "cancelled" promises that the effect is never sent.
  const isTakenBack = changes.some(
    ({ effect, kind, answer }) =>
      effectName(effect) === name && (kind === "cancel" || answer === "cancelled"),
  );
  return isTakenBack ? "cancelled" : "expired";
}

/**
 * Compares the histories with the outcomes, which effect-safety.ts compares with the calls. The commit of a killed process may land late,
 * so the rows are read before and after the view.
 */
export function checkSentHistory(
  { journal, owed }: View,
  before: readonly Row[],
  after: readonly Row[],
): void {
  for (const { effect, name, outcome } of owed) {
    if (name === undefined || outcome === undefined) continue;
    const isOpen = ["waiting", "quarantined", "unknown"].includes(outcome);
    const kept = (isOpen ? before : after)
      .filter((row) =>
        (["destination", "tenant", "producer", "id"] as const).every((part) => row[part] === name[part]),
      )
      .map((row) => row.outcome)
      .join();
    const truth = isOpen ? "" : endOf(journal, effectName(effect), outcome);
    journal.expect(
      "a destination's history has each ended effect once, with its outcome",
      kept === truth,
      `${effectName(effect)} is ${outcome}, and its rows say: ${kept || "nothing"}`,
      effect.of,
    );
  }
}
