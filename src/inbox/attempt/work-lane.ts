import { besideWitness } from "../crash/lost-connection.ts";
import { storeAway } from "../outage/store-away.ts";
import { withoutWithdrawn } from "../outage/withdrawn.ts";
import type { Batch, Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import type { Lane } from "../worker/lanes.ts";
import { answer, settle } from "../settle.ts";
import { attempt, type AttemptPlan } from "./attempt.ts";
import { KeyWait } from "./key-wait.ts";
import { mayPutBack, putBack } from "./put-back.ts";

const none: readonly Item[] = [];

/**
 * Works through messages until each has its outcome. It tries them in one transaction if they may share one. If that fails, it tries
 * smaller batches, in order, so that the messages of a key stay in order. No two messages may have the same id. Never rejects.
 *
 * In a `lane`, it resolves early with the messages that the lanes should spread again. Without one, it does so only if a worker meets a pause.
 */
export async function workLane(context: LaneContext, batch: Batch, lane?: Lane): Promise<Batch> {
  const { sharing, pace } = context;
  const reviewing = lane && sharing.review(context);
  if (reviewing !== undefined) await reviewing;
  const { conflicts } = pace;
  const next: Batch[] = [batch];
  for (let part = next.shift(); part !== undefined; part = next.shift()) {
    const abandoned = sharing.abandonedCalls(context, part);
    if (abandoned !== undefined) await abandoned;
    let ready = context.failures.ready(stillWanted(context, part));
    if (lane?.resting !== undefined) ready = putBack(lane, ready, () => false);
    if (ready.length === 0) continue;
    if (!context.keyOwners.isKnown) {
      next.unshift(...(await withKeyOwners(context, ready)));
      continue;
    }
    const way = sharing.wayFor(ready);
    // A pause has ended the limits of all calls, so only the messages of a worker are left then.
    if (context.pause.isOn || (lane !== undefined && (way === undefined || pace.conflicts !== conflicts))) {
      next.unshift(ready);
      break;
    }
    // A message that was running when its connection ended may be the reason, so it runs alone.
    const at = ready.findIndex((item) => context.suspects.has(item));
    if (way === undefined) next.unshift(...ready.map((item) => [item]));
    else if (at < 0) {
      const tried = await attempt(context, ready, { way, lane });
      if (!(tried instanceof KeyWait)) next.unshift(...tried);
      else if (mayPutBack(context, lane) && batch.some(({ order }) => order !== batch[0]!.order)) {
        // The other keys of this lane must not wait with it.
        tried.end();
        putBack(lane, ready, () => true);
      } else next.unshift(...(await afterWait(context, ready, { way, lane, wait: tried })));
    } else if (ready.length === 1) {
      const alone = async (watched: LaneContext): Promise<readonly Batch[]> => {
        const tried = await attempt(watched, ready, { way, lane: undefined });
        return tried instanceof KeyWait
          ? afterWait(watched, ready, { way, lane: undefined, wait: tried })
          : tried;
      };
      next.unshift(...(await besideWitness(context, ready[0]!, alone)));
    } else next.unshift(ready.slice(0, at), ready.slice(at, at + 1), ready.slice(at + 1));
    for (const item of ready) item.limit?.waitsAgain(item);
  }
  if (lane?.resting !== undefined) next.push(...lane.resting.values());
  return next.length === 0 ? none : next.flat();
}

/** Finds out whose keys the messages take, and returns what to try next. */
const withKeyOwners = (context: LaneContext, batch: Batch): Promise<readonly Batch[]> =>
  context.keyOwners.learn(context).then(
    () => [batch],
    (error: unknown) => storeAway(context, batch, error),
  );

/** Tries a batch again when its key is free. */
function afterWait(
  context: LaneContext,
  batch: Batch,
  plan: AttemptPlan & { readonly wait: KeyWait },
): Promise<readonly Batch[]> {
  const { lane, wait } = plan;
  // A single lane promises the order of arrival, so it waits with the message until that has had its time.
  const isLent = mayPutBack(context, lane) || batch[0]!.keyMisses > 0;
  return wait.until(batch, isLent ? lane : undefined, async () => {
    const wanted = stillWanted(context, batch);
    return wanted.length < batch.length ? [wanted] : attempt(context, batch, plan);
  });
}

const isOver = ({ limit }: Item): boolean => limit?.isOver === true;

/** Drops the messages that their source reads again, and the calls that may no longer begin. Returns the others. */
function stillWanted(context: LaneContext, batch: Batch): Batch {
  const wanted = withoutWithdrawn(context, batch);
  if (!wanted.some(isOver)) return wanted;
  const inTime = wanted.filter((item) => !isOver(item));
  for (const item of wanted.filter(isOver)) {
    const { refusal, isPaused } = item.limit!;
    // A pause is not a failure, so it is neither logged nor counted.
    if (isPaused) answer(context, item, (item.processed = refusal));
    else settle(context, item, refusal);
  }
  return inTime;
}
