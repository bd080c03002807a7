import { setTimeout as sleep } from "node:timers/promises";
import type { CrashGuard, SuspectHandling } from "../../queue/crash-guard.ts";
import type { Gate } from "../../queue/gate.ts";
import type { Objection } from "../../queue/running-notes.ts";
import { peekAtClaims } from "../claim/peek.ts";
import { workLane } from "../path/lane.ts";
import { leaseCheckMs } from "../failure/hindrances.ts";
import { withoutBlocked } from "../key-order.ts";
import { concludeDoubtful, concludeKnown, giveBack, quarantineNow } from "../path/conclude.ts";
import type { Batch, Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { withoutWithdrawn } from "../outage/withdrawn.ts";
import type { Lane } from "../worker/lanes.ts";
import { mayHaveKilled } from "./may-have-killed.ts";

/** A slot that was not given back shows that its worker died. A broker can have other reasons to deliver again. */
const needsCare = (guard: CrashGuard, item: Item): boolean =>
  item.pending === undefined ? mayHaveKilled(item, guard.death) : item.redelivered;

/** Whether the guard runs this message in a group. Its lane then takes many, even if each has a transaction of its own. */
export const runsInGroup = (guard: CrashGuard, item: Item): boolean =>
  mayHaveKilled(item, guard.deathWithSuspects);

/**
 * For a lane that runs inside the gate of its route, and within that inside the gate of the process. A message that has lost its connection
 * closes only the first, so other routes go on. Whoever waits for the route's gate has left the other one, so they cannot wait for each other.
 */
export function atGates(ofRoute: Gate, ofProcess: Gate | undefined): Pick<LaneContext, "aside" | "alone"> {
  if (ofProcess === undefined)
    return { aside: ofRoute.aside, alone: (work) => ofRoute.aside(() => ofRoute.alone(work)) };
  const aside: LaneContext["aside"] = (wait) => ofProcess.aside(() => ofRoute.aside(wait));
  return { aside, alone: (work) => aside(() => ofRoute.alone(() => ofProcess.together(work))) };
}

/**
 * Works through messages that a lane took. If two workers died while they had them in hand, they run in groups while nothing else
 * runs, so that a message that ends its process is found.
 */
export const workGuarded = (guard: CrashGuard, context: LaneContext, taken: Taken): Promise<Batch | void> =>
  taken.batch.some((item) => item.redelivered || needsCare(guard, item))
    ? workWithCare(guard, context, taken)
    : guard.gate.together(() => unlessPaused(context, taken));

/** A pause may have begun during the wait at the gate. The messages then go back to the lanes. */
const unlessPaused = (context: LaneContext, { batch, lane }: Taken): Promise<Batch> =>
  context.pause.isOn ? Promise.resolve(batch) : workLane(context, batch, lane);

/** Runs a batch beside other work, unless the notes of other workers speak against it. */
function besideOthers(guard: CrashGuard, context: LaneContext, taken: Taken): Promise<Batch | Objection> {
  const { batch } = taken;
  const work = (): Promise<Batch> => unlessPaused(context, taken);
  // A stored message needs no note, because it returns only when the lease of its slot has run out.
  const digests = batch
    .filter((one) => one.redelivered && one.pending === undefined)
    .map((one) => one.digest);
  const noted = (): Promise<Batch | Objection> =>
    digests.length > 0 ? guard.notes.run(digests, work) : work();
  return batch.some((item) => needsCare(guard, item)) ? guard.runTogether(noted) : guard.gate.together(noted);
}

interface Taken {
  readonly batch: Batch;
  readonly lane: Lane;
  /** The gate of their route. The lane is inside it. */
  readonly ofRoute: Gate;
  /** Aborted when the worker begins to stop. */
  readonly stopping: AbortSignal;
}

async function workWithCare(guard: CrashGuard, context: LaneContext, taken: Taken): Promise<Batch | void> {
  const { batch, ofRoute } = taken;
  const { gate } = guard;
  const fromQueue = batch[0]?.pending !== undefined;
  let objection: Objection | undefined;
  while (objection === undefined && !batch.some((item) => runsInGroup(guard, item))) {
    try {
      const left = await besideOthers(guard, context, taken);
      if (typeof left !== "string") return left;
      objection = left;
    } catch (error) {
      if (!(await context.waitForStore(error)))
        return giveBack(context, batch, { hindrance: "failed", error });
    }
  }
  const wanted = withoutWithdrawn(context, batch);
  if (wanted.length === 0) return;
  // Most redelivered messages were applied before the death. They need no care.
  let suspects = fromQueue ? wanted : await gate.together(() => withoutKnown(context, wanted));
  for (;;) {
    // A message whose key is blocked is not even quarantined before its turn.
    suspects = withoutBlocked(context, suspects);
    if (suspects.length === 0) return;
    if (objection === "undecided") return awaitLeases(context, { ...taken, batch: suspects });
    try {
      const paused: Item[] = [];
      suspects = await guard.run(suspects, handlingOf(context, ofRoute, paused));
      if (paused.length > 0) return [...paused, ...suspects];
    } catch (error) {
      if (!(await context.waitForStore(error)))
        return giveBack(context, suspects, { hindrance: "failed", error });
    }
  }
}

/** Ends the messages that were applied before, and resolves with the new ones. If the claim fails, all count as new. */
async function withoutKnown(context: LaneContext, batch: Batch): Promise<Batch> {
  const claimed = await peekAtClaims(context, batch);
  if (claimed === undefined) return batch;
  concludeKnown(context, claimed.known);
  const open = new Set([...claimed.open, ...(await concludeDoubtful(context, claimed.doubtful))]);
  return batch.filter((item) => open.has(item));
}

/** Holds messages back for a moment. A single lane promises the order of arrival, so it waits with them, and then takes them again. */
async function awaitLeases(context: LaneContext, { batch, stopping }: Taken): Promise<Batch | void> {
  if (context.settings.mostLanes > 1 || stopping.aborted)
    return giveBack(context, batch, { hindrance: "running-elsewhere" });
  await context.aside(() => sleep(leaseCheckMs));
  return batch;
}

/** `paused` gets the messages that did not begin, because the consumer was paused. */
function handlingOf(context: LaneContext, ofRoute: Gate, paused: Item[]): SuspectHandling<Item> {
  return {
    async run(group, aside, unmark) {
      const inGroup: LaneContext = {
        ...context,
        alone: (work) => work(),
        aside: (wait) => aside(() => ofRoute.aside(wait)),
      };
      const runPart = async (part: Batch): Promise<void> => {
        if (paused.length > 0 || context.pause.isOn) paused.push(...part);
        else paused.push(...(await workLane(inGroup, part)));
      };
      if (context.sharing.wayFor(group)?.shared === true) await runPart(group);
      else {
        for (const item of group) {
          await runPart([item]);
          // It may never be delivered again, so no later process would remove its mark.
          if (item !== group.at(-1) && item.processed?.settle === "ack") await unmark(item);
        }
      }
      return group.filter(({ processed }) => processed?.settle === "ack");
    },
    async crashed(item, error, attempts) {
      await quarantineNow(context, item, { code: "crashed", error, attempts });
      return item.processed?.settle === "ack";
    },
    busy(item) {
      item.conflicts++;
      giveBack(context, [item], { hindrance: "running-elsewhere" });
    },
  };
}
