import { InboxError } from "../../errors.ts";
import type { ScheduledCall } from "../../queue/scheduled-call.ts";
import { detourName } from "../../store/many-schemas/detour-name.ts";
import { inTime } from "../../store/many-schemas/in-time.ts";
import { refuseIfAway } from "../../store/many-schemas/refuse-if-away.ts";
import { readBacklogs } from "../../store/queue/backlog.ts";
import { withWork } from "../../store/queue/with-work.ts";
import { inTurns } from "../../util/in-turns.ts";
import { joinCall, noteNextDue } from "../worker/join-call.ts";
import type { OneSchema } from "./one-schema.ts";
import { isPausedAlone, type SchemasRun } from "./schemas-run.ts";

/** A schema keeps its turn until its worker has been idle for half a second. */
const schemasAtOnce = 16;

/** In place of the poller, for a worker with `once`: looks at each schema, and waits until it has done what is due. */
export async function visitOnce(
  shared: SchemasRun,
  call: ScheduledCall,
  of: (schema: string) => OneSchema,
): Promise<void> {
  const { stores, run, stopping, engineOf, asking } = shared;
  const { consumer } = run.context.name;
  const schemas = await stores.list();
  const detours = schemas.map((schema) => detourName(consumer, schema));
  const kept = new Set((await withWork(inTime(stores.home), detours, false)).queues);
  const isOver = (): boolean => stopping.aborted || call.messages.isUsedUp();

  async function visit(schema: string): Promise<void> {
    const { context } = engineOf(schema);
    const here = { call, context: { ...context, store: inTime(context.store) }, router: run.router };
    const isKept = kept.has(detourName(consumer, schema));
    const isWaiting = await asking.with(async () => {
      await refuseIfAway(context.store);
      await joinCall({ ...here, context }, stopping);
      const backlog = (await readBacklogs(here.context.store, [consumer]))[0]!;
      context.upkeep.keepLike(run.context.upkeep);
      await context.upkeep.record();
      context.upkeep.servedBy(call);
      if (backlog.dueInMs === undefined && !isKept) return false;
      await context.pause.load(here.context.store);
      await of(schema).visit(backlog);
      return true;
    });
    if (!isWaiting || context.pause.isOn) return;
    const one = of(schema);
    if (isKept) one.look(true);
    await call.until(call.messages, () => stopping.aborted || !one.isServing || one.state === "away");
    if (one.state === "away" && !isPausedAlone(shared, schema))
      throw new InboxError("store-unavailable", `Schema "${schema}" is locked, or does not answer.`);
    if (one.isServing) call.messages.noteDue(context.pause.isOn ? undefined : 0);
    else await asking.with(() => noteNextDue(here));
  }

  if (!(await inTurns(schemas, { atOnce: schemasAtOnce, isOver }, visit))) call.messages.noteDue(0);
}
