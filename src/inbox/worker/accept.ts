import { notesOf } from "../../message/create-message.ts";
import { acceptRecords, type AcceptedRecord } from "../../store/logs/accept-records.ts";
import { accept, acceptHoldingKeys } from "../../store/queue/accept.ts";
import { acceptUnapplied, type UnappliedMessage } from "../../store/queue/accept-unapplied.ts";
import { judge, type Known } from "../claim/known.ts";
import { needsOwnPlace, takeOwnPlace } from "../stored-webhooks/own-place.ts";
import { classifyError, isStoreAway } from "../failure/classify-error.ts";
import { storedMessage } from "../stored-message.ts";
import { withoutWithdrawn } from "../outage/withdrawn.ts";
import { hasFormerIdentity, takeFormerIdentities } from "../claim/former-identities.ts";
import type { Batch, Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { createLanes, type Lanes } from "./lanes.ts";
import { withoutBlocked } from "../key-order.ts";
import { conclude, concludeDoubtful, concludeKnown } from "../path/conclude.ts";
import { finish } from "../path/finish.ts";
import { createStash } from "./stash.ts";
import { beginIgnoring, commitIgnored } from "../claim/pass-ignored.ts";
import { ignoringUnstored, takesTypeOf } from "../handlers/ignoring.ts";
import { announce } from "../report/announce.ts";

/** Lanes that store messages in the waiting queue instead of handling them. `onStored` is called after each batch. */
export const createAcceptLanes = (context: LaneContext, onStored: (batch?: Batch) => void): Lanes => {
  const { lanes, maxBatch } = context.settings;
  // Storing takes no advisory lock for a key.
  const plan = {
    lanes,
    batches: lanes,
    size: maxBatch,
    distinctKeys: false,
    locks: Infinity,
    inTurns: false,
  };
  // In a peak, each connection that stores webhooks is one less to apply them. One statement stores hundreds.
  const gathered = { ...plan, lanes: 1, batches: 1 };
  return createLanes(
    ({ request }) => (request?.isInPeak === true ? gathered : plan),
    (batch) => {
      for (const { request } of batch) {
        const place = request?.unapplied?.behind;
        if (place !== undefined) place.wake = () => onStored();
      }
      return acceptBatch(context, batch).then(() => onStored(batch));
    },
  );
};

/**
 * Stores the ids and bodies of a batch, and settles it. If that fails, halves of the batch are tried, in
 * order. After a crash the messages are delivered again, and those that were stored are recognised. Never
 * rejects.
 */
async function acceptBatch(context: LaneContext, batch: Batch): Promise<void> {
  const next: Batch[] = [batch];
  for (let part = next.shift(); part !== undefined; part = next.shift()) {
    const ready = withoutBlocked(context, withoutWithdrawn(context, part));
    if (ready.length === 0) continue;
    try {
      if (ready[0]?.position !== undefined) next.unshift(await acceptByOffset(context, ready));
      else if (ready.some((item) => ignoringUnstored(context, item)))
        next.unshift(await acceptIgnored(context, ready));
      else next.unshift(await acceptById(context, ready));
    } catch (error) {
      const kinds = { isAway: isStoreAway(error), isConflict: classifyError(error) === "conflict" };
      next.unshift(...(await conclude(context, { trouble: "not-stored", batch: ready, error, ...kinds })));
    }
  }
}

/** Settles the copies that no handler takes, and returns the other messages. A stored copy would hold its id, so a copy that a handler takes would be dropped. */
async function acceptIgnored(context: LaneContext, batch: Batch): Promise<Batch> {
  const ignored = batch.filter((item) => ignoringUnstored(context, item));
  const { noted, known } = await commitIgnored(context, await beginIgnoring(context), ignored);
  concludeKnown(context, known);
  for (const [item, isFirst] of noted) {
    if (isFirst) settleStored(context, item);
    // No worker will get it, so its second count is made here.
    if (isFirst) announce(context, item, { outcome: "applied" });
    else finish(context, item, { outcome: "duplicate", settle: "ack" });
  }
  return batch.filter((item) => item.ignoring !== true);
}

/** Returns the messages that need another statement. */
async function acceptById(context: LaneContext, batch: Batch): Promise<Batch> {
  const { store, name, settings } = context;
  const { claimLockTimeoutMs } = settings.transaction;
  if (batch.some(hasFormerIdentity) && (await takeFormerIdentities(context, batch)).merged) {
    const again: Item[] = [];
    for (const item of batch) again.push(...(await acceptById(context, [item])));
    return again;
  }
  const storing = storingOf(batch[0]!);
  const { part, rest } = storedAlike(batch, settings.keepsArrival);
  const apart = new Set<Item>();
  for (const item of part)
    if (needsOwnPlace(context, item) && (await takeOwnPlace(context, item, "stored"))) apart.add(item);
  const notNew = await storing(store, name, claimLockTimeoutMs, part.map(withUnapplied));
  // Another route or process has taken the place meanwhile. A late message would be late again.
  const again = [...apart].filter((item) =>
    notNew.some(({ digest, late }) => digest === item.digest && !late),
  );
  const { fresh, known, doubtful } = judge(
    again.length === 0 ? part : part.filter((item) => !again.includes(item)),
    notNew,
  );
  for (const item of fresh) settleStored(context, item);
  const stored = known.flatMap(({ item, as }) => (as === "stored" ? [storedMessage(item)] : []));
  // This delivery is acknowledged, so a copy that a failed one has left need not wait for a repeat any more.
  if (stored.length > 0 && storing !== acceptUnapplied)
    await acceptUnapplied(store, name, claimLockTimeoutMs, stored).catch((error: unknown) => {
      const text =
        "A message is stored already. It waits for its next attempt, because it could not be made due";
      settings.log.failed("copy not due", text, error);
    });
  concludeKnown(context, known);
  return [...again, ...(await concludeDoubtful(context, doubtful)), ...rest];
}

/** Finds the messages that are stored in the same way as the first, and that overtake none with their key. */
function storedAlike(batch: Batch, keepsArrival: boolean): { readonly part: Batch; readonly rest: Batch } {
  const storing = storingOf(batch[0]!);
  const [part, rest]: [Item[], Item[]] = [[], []];
  const keys = new Set<string | undefined>();
  for (const item of batch) {
    const isBehind = rest.length > 0 && (keepsArrival || keys.has(item.order));
    if (!isBehind && storingOf(item) === storing) part.push(item);
    else {
      rest.push(item);
      if (item.order !== undefined) keys.add(item.order);
    }
  }
  return { part, rest };
}

const storingOf = (item: Item): typeof acceptUnapplied =>
  isSentInOrder(item) ? acceptHoldingKeys : item.request?.unapplied !== undefined ? acceptUnapplied : accept;

const withUnapplied = (item: Item): UnappliedMessage =>
  Object.assign(storedMessage(item), item.request?.unapplied);

/** Its sender goes on with the next message of the key as soon as this one is stored. That message must not overtake it. */
const isSentInOrder = ({ message }: Item): boolean => notesOf(message)?.sentInOrder === true;

/**
 * Stores records of logs and moves their offsets. Does that for all or for none; returns those that can be
 * stored.
 */
async function acceptByOffset(context: LaneContext, batch: Batch): Promise<Batch> {
  const { store, name, settings } = context;
  const { claimLockTimeoutMs } = settings.transaction;
  for (const item of batch) item.hasHandler = takesTypeOf(settings.route.handler, item.message);
  const records = batch.flatMap((item) =>
    item.position === undefined ? [] : [{ message: storedMessage(item), position: item.position }],
  );
  const answers = await acceptRecords(store, name, claimLockTimeoutMs, records);
  const fresh = batch.filter((_, i) => answers[i] === "stored");
  if (fresh.length === batch.length) {
    for (const item of fresh) settleStored(context, item);
    return [];
  }
  const known = batch.flatMap((item, i): readonly Known[] => {
    const as = knownAs[answers[i]!];
    return as === undefined ? [] : [{ item, as }];
  });
  concludeKnown(context, known);
  return fresh;
}

const knownAs: Readonly<Record<AcceptedRecord, Known["as"] | undefined>> = {
  stored: undefined,
  passed: "duplicate",
  lost: "log-lost",
  gap: "log-gap",
};

const settleStored = (context: LaneContext, item: Item): void =>
  finish(context, item, { outcome: "stored", settle: "ack", waitsFor: "worker" });

/** Stores the messages of a source, in order by key. */
export interface SourceAcceptor {
  submit(item: Item): void;
  /** After a stop: waits until begun messages are stored, and gives back the others. */
  finish(giveBack: (items: readonly Item[]) => void): Promise<void>;
}

export function createSourceAcceptor(
  context: LaneContext,
  stopping: AbortSignal,
  onStored: (batch?: Batch) => void,
): SourceAcceptor {
  const stash = createStash((key, take) => lanes.again(key, take), stopping);
  const keeper = { stopping, stash, soon: () => undefined };
  const lanes: Lanes = createAcceptLanes({ ...context, keeper }, onStored);
  return {
    submit: (item) => lanes.submit(item),
    async finish(giveBack) {
      const unstarted = lanes.takeUnstarted();
      await lanes.idle();
      giveBack([...stash.takeAll(), ...unstarted]);
    },
  };
}
