import { InboxError } from "../../errors.ts";
import { wholeDeliveryOf } from "../../message/copies.ts";
import type { RejectedMessage } from "../../message/message.ts";
import { hasPayload } from "../../message/same-payload.ts";
import { findDecided } from "../../store/replay/find-decisions.ts";
import { findRecords } from "../../store/replay/find-records.ts";
import { takeSecondId } from "../claim/second-id.ts";
import type { Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { settle } from "../settle.ts";
import { quarantineItem } from "./quarantine-item.ts";
import { keepReceived } from "./quarantine-received.ts";

/** A message that must not run until someone has decided about it, and why. */
export interface Doubtful {
  readonly item: Item;
  readonly doubt: "conflict" | "late" | InboxError;
}

/** The code and the text of each doubt. */
export const doubts = {
  conflict: {
    code: "payload-conflict",
    text: "A message with this id and another payload came first. That one keeps the id. This one did not run.",
  },
  unjudged: {
    code: "payload-conflict",
    text:
      'A message with this id and another payload came first to the schema "inbox". This one did not run. Its own ' +
      "schema may have applied either payload: look there before you repair it.",
  },
  late: {
    code: "late",
    text:
      "This message is older than the ids that are kept. It may have been applied before its id was deleted, so it " +
      "did not run.",
  },
} as const;

/** Like `quarantineDoubtful`, but a message whose id belongs to another event takes its second id. Resolves with those, to be tried again. */
export async function settleDoubtful(context: LaneContext, doubtful: readonly Doubtful[]): Promise<Item[]> {
  const again: Item[] = [];
  for (const one of doubtful) {
    const id = one.doubt === "conflict" ? await takeSecondId(context, one.item) : "kept";
    if (id === "taken") again.push(one.item);
    if (id === "kept") await quarantineDoubtful(context, one);
  }
  return again;
}

/** Stores a message in quarantine without running it, and settles it. */
export async function quarantineDoubtful(context: LaneContext, { item, doubt }: Doubtful): Promise<void> {
  if (typeof doubt === "object")
    return quarantineItem(context, item, { code: doubt.code, error: doubt, attempts: 0 });
  const { code, text } = doubts[doubt === "conflict" && context.role !== "own" ? "unjudged" : doubt];
  const whole = doubt === "conflict" ? wholeDeliveryOf(item.message) : undefined;
  // Messages from the waiting queue and records of a log need an entry of their own: it removes them, or
  // moves the offset.
  if (whole !== undefined && item.pending === undefined && item.position === undefined)
    return keepWhole(context, item, whole);
  const outcome = doubt === "conflict" ? await copyOfRepair(context, item) : undefined;
  if (outcome !== undefined) return settle(context, item, { outcome, settle: "ack" });
  const error = new InboxError(code, (doubt === "conflict" && (await decidedText(context, item))) || text);
  return quarantineItem(context, item, { code, error, attempts: 0 });
}

/** Tells that someone has decided about this payload before, if so. Such copies form a group of their own in quarantine. */
async function decidedText({ store }: LaneContext, { digest, message }: Item): Promise<string | undefined> {
  const [decided] = await findDecided(store, [digest]).catch(() => []);
  const was = (["repaired", "discarded"] as const).find((what) =>
    decided?.[what].some((payload) => hasPayload(message, payload)),
  );
  return (
    was &&
    `This id and payload came before, and someone has ${was} that entry. This copy did not run. Discard it.`
  );
}

/**
 * A claim knows the body of a repair only in the fingerprint mode of that time, which an upgrade may have changed. Resolves with the
 * outcome if the message has this body. If the ledger cannot be read, it stays a conflict.
 */
async function copyOfRepair(
  { store, settings }: LaneContext,
  item: Item,
): Promise<"duplicate" | "stored" | undefined> {
  if (settings.protect.kind !== "ids" || item.pending !== undefined || item.position !== undefined)
    return undefined;
  const [record] = await findRecords(store, [item.digest]).catch(() => []);
  if (!record?.payloads.slice(1).some((repaired) => hasPayload(item.message, repaired))) return undefined;
  return record.applied ? "duplicate" : "stored";
}

/** Stores a delivery with many copies in conflict once, and answers one of the copies. */
async function keepWhole(context: LaneContext, item: Item, whole: RejectedMessage): Promise<void> {
  const { wholes } = context;
  let keeping = wholes.get(whole);
  if (keeping === undefined) wholes.set(whole, (keeping = keepReceived(context, whole, item.source)));
  const kept = await keeping;
  if (kept.settle === "retry") wholes.delete(whole);
  settle(context, item, kept.settle === "ack" ? { ...kept, outcome: "conflict" } : kept);
}
