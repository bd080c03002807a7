import type { World } from "./world.ts";

/** The rows that a user can list for a message. They leave out times and counts of attempts, which differ from run to run. */
const rowsIn = (schema: string): string => `
  select 'ledger' as place, message_id as id, consumer || ' ' || state as row from ${schema}.seen union all
  select 'waiting', message_id, queue from ${schema}.waiting where state <> 'quarantined' union all
  select 'quarantine', message_id, concat_ws(' ', queue, status, code) from ${schema}.quarantine union all
  select 'responses', message_id, status::text from ${schema}.response join ${schema}.ledger using (digest) union all
  select 'history', message_id, outcome || case when payload is null then ' erased' else '' end from ${schema}.inbox_history`;

/** Notes the rows of each letter, for `--against`. */
export async function noteRows({ database, journal, schemas }: World, when: string): Promise<void> {
  const rows = await database.rows<{ place: string; id: string; row: string }>(
    [...schemas.map(rowsIn), "select 'bookings', id, by from booking"].join(" union all "),
  );
  for (const letter of journal.letters)
    for (const place of ["bookings", "ledger", "waiting", "quarantine", "responses", "history"]) {
      const own = rows.filter((one) => one.place === place && one.id === letter.id).map(({ row }) => row);
      journal.fact(`rows in ${place} ${when}`, own.sort().join(", ") || "none", letter);
    }
}
