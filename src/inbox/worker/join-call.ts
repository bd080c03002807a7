import type { ScheduledCall } from "../../queue/scheduled-call.ts";
import { finishDecisions } from "../../store/quarantine/finish-decisions.ts";
import { nextDue } from "../../store/queue/next-due.ts";
import { noteSchedule } from "../../store/workers/schedule.ts";
import type { LaneContext } from "../lane-context.ts";
import type { Router } from "../routing/router.ts";

/** A worker with `once` in one schema. */
export interface CallInSchema {
  readonly call: ScheduledCall;
  readonly context: LaneContext;
  readonly router: Router;
}

/** Records that the schedule is alive. Carries out decisions that a killed command has left, because they make messages due. */
export async function joinCall(
  { call, context, router }: CallInSchema,
  stopping: AbortSignal,
): Promise<void> {
  const { store, name } = context;
  const { everyMs } = call;
  if (everyMs !== undefined) await noteSchedule(store, [name.consumer], { everyMs, taker: router.taker });
  await finishDecisions(store, stopping);
}

/** Tells the call when this worker has more to do. Nothing is due during a pause. */
export async function noteNextDue({ call, context, router }: CallInSchema): Promise<void> {
  const { store, name, pause } = context;
  if (pause.isOn) return;
  call.messages.noteDue(await nextDue(store, name.consumer, router.names));
}
