import type { WaitingRow } from "../store/queue/list-waiting.ts";

/** Whether an effect's lifetime had ended when its row was read. It stays in the queue until a relay takes it, for example after a pause. */
export const isPastLifetime = (row: WaitingRow | undefined): boolean =>
  row?.expiresAt !== undefined && row.expiresAt.getTime() <= row.storedAt.getTime() + row.waitedMs;
