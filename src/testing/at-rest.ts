import { setTimeout as sleep } from "node:timers/promises";
import type { Client } from "pg";

const activity = `
  select coalesce(bool_or(state = 'active' and coalesce(wait_event_type, '') not in ('Lock', 'Client')), false) as running,
         count(*) || ' ' || coalesce(max(state_change)::text, '') as last_change
    from pg_stat_activity
   where datname = current_database() and backend_type = 'client backend' and pid <> pg_backend_pid()`;

/** Counted in looks and not in time, so that a machine that stands still is not taken for rest. */
const quietLooks = 10;
const mostLooks = 200;
const lookEveryMs = 20;

/** Resolves when every other connection to the database is idle or waits for a lock, and stays so. Gives up after some seconds. */
export async function untilAtRest(client: Client): Promise<void> {
  let before: string | undefined;
  for (let looks = 0, quiet = 0; looks < mostLooks && quiet < quietLooks; looks++) {
    await sleep(lookEveryMs);
    const { rows } = await client.query<{ running: boolean; last_change: string }>(activity);
    const { running, last_change: lastChange } = rows[0]!;
    quiet = running || lastChange !== before ? 0 : quiet + 1;
    before = lastChange;
  }
}
