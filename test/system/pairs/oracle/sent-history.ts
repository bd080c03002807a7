// Judges the history of the destination, and a resend from it, by what the destination has got.
import { markerOf } from "../world/journal.ts";
import type { World } from "../world/world.ts";

/** Compares the rows with the effects that have arrived or were cancelled. The cleanup deletes the rows of old letters. */
export async function checkSentHistory({ journal, database, oracle, schemas }: World): Promise<void> {
  const rows = await database.rows<{ id: string; outcome: string }>(
    schemas
      .map(
        (schema) =>
          `select message_id as id, outcome from ${schema}.inbox_history where consumer like '>%' and consumer <> '>customers'`,
      )
      .join(" union all "),
  );
  const arrivals = new Map(journal.arrivals.map(({ id, letter }) => [id, letter]));
  for (const id of new Set([...arrivals.keys(), ...journal.wrongMails, ...rows.map((row) => row.id)])) {
    const kept = rows
      .filter((row) => row.id === id)
      .map(({ outcome }) => outcome)
      .join();
    const truth = arrivals.has(id) ? "sent" : journal.wrongMails.includes(id) ? "cancelled" : "not ended";
    if (kept !== truth && !(kept === "" && arrivals.get(id)?.trait === "old"))
      oracle.fail(
        "the history has each ended effect once",
        `${id} was ${truth}, and its rows say: ${kept || "nothing"}`,
      );
  }
}

/** Each effect from before the events must have arrived again, unless an erasure or the cleanup could take it. */
export async function checkResent(world: World): Promise<void> {
  const { journal, oracle } = world;
  const erased = world.has("erasure", "erasure-by-handler") ? markerOf("jane") : undefined;
  const owed = journal.arrivals.filter(
    ({ phase, letter }) => phase === "before" && letter.trait !== "old" && letter.marker !== erased,
  );
  if (owed.length === 0) oracle.fail("each entry happens", "there was nothing to resend");
  for (const { id, letter, whole } of owed) {
    const again = journal.arrivals.filter((one) => one.id === id && one.phase !== "before");
    if (again.length === 0 || again.some((one) => one.whole !== whole))
      oracle.fail(
        "a resend sends the same again",
        `the effect of ${letter.id} ${again.length === 0 ? "did not come" : "has changed"}`,
      );
  }
}
