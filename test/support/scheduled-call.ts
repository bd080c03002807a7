import { ScheduledCall } from "../../src/queue/scheduled-call.ts";

/** Makes a call as `runDue` does, for one worker or relay. */
export const scheduledCall = (timeLimitMs = 60_000): ScheduledCall =>
  new ScheduledCall({ timeLimitMs, everyMs: 60_000 });
