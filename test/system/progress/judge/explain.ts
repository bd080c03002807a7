import type { Database } from "../world/database.ts";
import { show, type Books, type Entry } from "./books.ts";
import { patienceMs, type Waits } from "./waits.ts";

interface Found {
  readonly row: object;
  readonly slot: object;
  readonly isPutOff: boolean | null;
  readonly isLeased: boolean | null;
  readonly isOldLease: boolean | null;
}

/** Reports a wait that is too long. It reads the inbox's tables only to name the cause. */
export async function reportWait(
  database: Database,
  books: Books,
  waits: Waits,
  entry: Entry,
): Promise<void> {
  await database.showTime();
  const [found] = await database.rows<Found>(
    `select jsonb_strip_nulls(to_jsonb(w) - 'payload' - 'headers') as row, jsonb_strip_nulls(to_jsonb(s)) as slot,
       w.due_at > now() as "isPutOff", s.leased_until > now() as "isLeased",
       s.taken_at < now() - interval '2 seconds' as "isOldLease"
     from inbox.waiting w left join inbox.slot s using (queue, slot) where w.message_id = $1 and w.producer = $2`,
    [entry.job.id, books.scenario.consumer],
  );
  const isSlotUsed = books.calls.some(
    ({ entries, endedAt }) =>
      endedAt > books.time - 2_000 &&
      entries.some(
        (one) => waits.slotOf(one) === waits.slotOf(entry) || (one.job.key && entry.job.key) === undefined,
      ),
  );
  books.fault(
    `wait (${causeOf(found, isSlotUsed)})`,
    `${show(entry)} had waited ${patienceMs} ms beside a free call at ${books.time}`,
  );
  books.note(`  now: ${new Date().toISOString()}`);
  books.note(`  its row: ${JSON.stringify(found?.row)}`);
  books.note(`  its slot: ${JSON.stringify(found?.slot)}`);
}

function causeOf(found: Found | undefined, isSlotUsed: boolean): string {
  if (found === undefined) return "it has no row of its own";
  if (found.isLeased && found.isOldLease && !isSlotUsed)
    return "its slot stays leased although no call of it runs";
  if (found.isPutOff) return "it was put off";
  return found.isLeased ? "its slot is busy" : "its slot is free";
}
