import { hasCode, ignore } from "../../errors.ts";
import { openWitness, type Witness } from "../../store/witness.ts";
import type { Batch, Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { storeAnswers } from "../outage/store-answers.ts";
import { createStoreWatch } from "../outage/store-watch.ts";

/** Whether the server said that it was stopping, or that it was recovering from the crash of another session. */
export const wasAnnounced = (error: unknown): boolean => hasCode(error, "57P01") || hasCode(error, "57P02");

/** Whether a message that ran alone ended its connection, or crashed the server. */
export async function isAtFault(context: LaneContext, error: unknown): Promise<boolean> {
  const { witness } = context;
  if (witness === undefined) return false;
  if (await witness.stands()) return true;
  if (wasAnnounced(error)) return false;
  // Only the server knows whether it crashed, so it must be back.
  if (!(await storeAnswers(context.store)) && !(await waitForAnswer(context, error))) return false;
  return witness.sawCrash().catch(() => false);
}

/** Waits for the database. For a caller who does not wait, as long as for a connection. */
function waitForAnswer(context: LaneContext, error: unknown): Promise<boolean> {
  if (context.keeper !== undefined) return context.waitForStore(error);
  const patience = AbortSignal.timeout(context.settings.transaction.connectTimeoutMs);
  return createStoreWatch(context, patience).wait(error);
}

/** How long a witness may hold its connection while the pool has no other one. */
const longestCrowdedMs = 1_000;

/**
 * Opens a witness, unless that leaves no connection for the suspect. Other routes may hold the rest of the pool, with slow handlers or with
 * witnesses of their own. Without a witness, a second loss does not count against the message.
 */
async function spareWitness({ store, settings }: LaneContext): Promise<Witness | undefined> {
  if (store.driver.maxConnections === 1) return undefined;
  const witness = await openWitness(store, settings.transaction.connectTimeoutMs).catch(ignore);
  if (witness === undefined) return undefined;
  try {
    (await store.connect(longestCrowdedMs)).release();
    return witness;
  } catch {
    await witness.close();
    return undefined;
  }
}

/** An attempt at a suspect. */
interface Turn {
  readonly metCrash: boolean;
  /** Whether another suspect has run at the same time. A crash of the server then proves nothing about either. */
  hadCompany: boolean;
}

/** The suspects that are running in this process, in any route. */
const running = new Set<Turn>();

/** Begins an attempt, unless a suspect that has met a crash would have company. */
function beginTurn(metCrash: boolean): Turn | undefined {
  if ([...running].some((other) => metCrash || other.metCrash)) return undefined;
  const turn = { metCrash, hadCompany: running.size > 0 };
  for (const other of running) other.hadCompany = true;
  running.add(turn);
  return turn;
}

/**
 * Runs an attempt at a suspect alone in its route, with a witness beside it if the pool has a connection for one. Resolves with `undefined`
 * if it is not the suspect's turn. Waiting here would stop its route for as long as a handler of another route runs.
 *
 * A restart or a failover ends the
 * connection of every running message, so the message is first tried again alone, with a second connection
 * beside it as a witness. If the message loses its connection again, the witness shows whether the message
 * was the reason.
 *
 * If only the message's connection is lost, and the server is not shutting down, that uses an attempt. While the pool cannot
 * spare a second connection, no attempt is used, and the message waits longer after each loss. So with a pool of one
 * connection, it never reaches quarantine.
 *
 * A crash of the server uses an attempt only if the process was trying no other message in this way. After a crash, those
 * messages are tried one at a time, and the others wait with the code `busy`. Nobody can see who crashed the server, so a
 * message can lose an attempt through another process, or through a message of another route that had not lost a connection
 * before.
 */
export function besideWitness(
  context: LaneContext,
  item: Item,
  attempt: (context: LaneContext) => Promise<readonly Batch[]>,
): Promise<readonly Batch[] | undefined> {
  return context.alone(async () => {
    const turn = beginTurn(context.suspects.metCrash(item));
    if (turn === undefined) return undefined;
    const opened = await spareWitness(context);
    const close = async (): Promise<void> => {
      running.delete(turn);
      await opened?.close();
    };
    const witness: Witness | undefined = opened && {
      ...opened,
      async sawCrash() {
        if (!(await opened.sawCrash())) return false;
        context.suspects.noteCrash(item);
        return !turn.hadCompany;
      },
      close,
    };
    try {
      return await attempt({ ...context, witness });
    } finally {
      await close();
    }
  });
}
