import { deadLettersSql, type EntryWithLetter } from "../../../support/dead-letters.ts";
import { consumer } from "../protocol.ts";
import type { World } from "../world/world.ts";

/** An entry and its letter commit together, so no kill may part them. */
export async function checkDeadLetters({ database, journal }: World): Promise<void> {
  const sql = database.schemas.map((schema) => deadLettersSql(schema, consumer)).join(" union all ");
  for (const { id, hasLetter } of (await database.pool.query<EntryWithLetter>(sql)).rows)
    journal.expect("each entry in quarantine has its dead letter", hasLetter, `${id} has none`, id);
}
