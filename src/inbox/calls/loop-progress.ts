import { randomUUID } from "node:crypto";
import { checkName } from "../../message/check-name.ts";
import type { StoreCore } from "../../store/connection.ts";
import { reportProgress } from "../../store/sources/progress.ts";

/** Makes `inbox.caughtUp`, which records that a user's own loop has settled everything of a source. */
export function loopProgress(store: StoreCore, consumer: string): (source: string) => Promise<void> {
  const workerId = randomUUID();
  return async (source) => {
    checkName("source", source, 4_096);
    await reportProgress(store, { consumer, source, workerId }, { behindMs: 0, everyMs: 15_000 });
  };
}
