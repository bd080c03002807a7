import { randomUUID } from "node:crypto";
import { InboxError } from "../../errors.ts";
import { createEffort } from "../../inbox/maintenance/effort.ts";
import { runJob } from "../../inbox/maintenance/run-job.ts";
import { showValue } from "../../message/show-value.ts";
import { purge } from "../../store/quarantine/purge.ts";
import { listRetention } from "../../store/retention/list-retention.ts";
import { oldEffects } from "../../store/retention/old-effects.ts";
import { effectsWindow, setWindow } from "../../store/retention/set-window.ts";
import { giveTask, takeTask } from "../../store/retention/task-lease.ts";
import type { Store } from "../../store/store.ts";
import { wholeNumber } from "../../options/whole-number.ts";
import { paceOf, type PaceOptions } from "./pace.ts";
import { Side } from "./side.ts";
import { maxDurationMs } from "../../util/duration.ts";

/** @deprecated Use `admin.setWindow("effects", …)`. */
export interface ForgetEffectsOptions extends Omit<PaceOptions, "everyMs" | "skewMs"> {
  readonly store: Store;
  readonly windowMs: number;
  /** How long decided entries stay, with their bodies. Default `windowMs`. */
  readonly bodyWindowMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

/** @deprecated The result of `forgetEffects`. */
export interface ForgottenEffects {
  readonly ended: "done" | "busy" | "stopped" | "lost";
  readonly effects: number;
  readonly bodies: number;
  readonly batches: number;
}

/** @deprecated Inboxes delete old effects by themselves. Use `admin.setWindow("effects", …)`. */
export async function forgetEffects(options: ForgetEffectsOptions): Promise<ForgottenEffects> {
  const { store, signal } = options;
  const windowMs = wholeNumber("windowMs", options.windowMs, Number.NaN, 1, maxDurationMs);
  const bodyWindowMs = wholeNumber("bodyWindowMs", options.bodyWindowMs, windowMs, 0, windowMs);
  const pace = paceOf(options);
  await declareWindow(store, windowMs);
  const counts = { effects: 0, bodies: 0, batches: 0 };
  const lease = await takeTask(store, "effects", randomUUID(), { leaseMs: pace.leaseMs, notWithinMs: 0 });
  if (lease === undefined) return { ended: "busy", ...counts };
  let finished = false;
  try {
    const onPart = (deleted = 0): void => {
      counts.batches++;
      counts.effects += deleted;
    };
    const effort = createEffort(pace.busyPercent, false);
    const ended = await runJob(store, await oldEffects(store, windowMs), {
      lease,
      pace,
      effort,
      signal,
      background: false,
      onPart,
    });
    finished = ended === "done";
    for (const queue of finished ? await new Side(store, "effects").queues() : []) {
      for (let deleted = 1; deleted > 0 && signal?.aborted !== true; counts.bodies += deleted)
        deleted = await purge(store, bodyWindowMs, queue);
    }
    return { ended, ...counts };
  } finally {
    await giveTask(store, lease, { finished, error: undefined });
  }
}

async function declareWindow(store: Store, windowMs: number): Promise<void> {
  const longer = (await listRetention(store)).find((row) => (row.windowMs ?? 0) > windowMs);
  if (longer !== undefined)
    throw new InboxError(
      "window-too-short",
      `${showValue(longer.consumer)} keeps ids for ${longer.windowMs} ms. Effects must be kept at least as long, not ${windowMs} ms.`,
    );
  // Otherwise inboxes would delete them earlier than the caller expects.
  if (((await effectsWindow(store)) ?? Infinity) < windowMs)
    await setWindow(store, "effects", windowMs, { by: "forgetEffects", why: "its option windowMs" });
}
