// Lets the statements that look for stuck work notice a late schedule too. So schedules cost no statement while their ticks are on time.
import { hasCode } from "../../errors.ts";
import type { StoreCore } from "../connection.ts";

/** Selects the queues with a tick that has been due for longer than these milliseconds, and is not stored. A scan of a small table. */
export const lateQueuesSql = (afterMs: string): string => `
select distinct late.queue from inbox.schedule late where late.next_at < statement_timestamp() - ${afterMs}::float8 * interval '1 millisecond'`;

const forbidden = new WeakSet<StoreCore>();

/** Runs `read` with the table `schedule`. A role with rights on only some tables may lack that one, and must still see what is stuck. */
export async function withSchedules<Result>(
  store: StoreCore,
  read: (hasSchedules: boolean) => Promise<Result>,
): Promise<Result> {
  if (forbidden.has(store)) return read(false);
  try {
    return await read(true);
  } catch (error) {
    if (!hasCode(error, "42501")) throw error;
    const result = await read(false);
    forbidden.add(store);
    return result;
  }
}
