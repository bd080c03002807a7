import { setTimeout as sleep } from "node:timers/promises";
import type { Client } from "pg";
import type { Hold } from "./fault-proxy.ts";

const activity = `
  select count(xact_start) filter (where wait_event_type is distinct from 'Lock')::int as open,
         count(*) || ' ' || coalesce(max(state_change)::text, '') as last_change
    from pg_stat_activity
   where datname = current_database() and backend_type = 'client backend' and pid <> pg_backend_pid()`;

/** Counted in looks and not in time, so that a machine that stands still is not taken for rest. */
const quietLooks = 10;
const mostLooks = 200;
const lookEveryMs = 20;

/** Resolves when each transaction in the database is held back or waits for a lock, and no other begins. Gives up after some seconds. */
export async function untilAtRest(client: Client, held: Pick<Hold, "count">): Promise<void> {
  let before: string | undefined;
  for (let looks = 0, quiet = 0; looks < mostLooks && quiet < quietLooks; looks++) {
    await sleep(lookEveryMs);
    const { rows } = await client.query<{ open: number; last_change: string }>(activity);
    const { open, last_change: lastChange } = rows[0]!;
    quiet = open > held.count() || lastChange !== before ? 0 : quiet + 1;
    before = lastChange;
  }
}
