import { InboxError } from "../../errors.ts";
import { wholeDeliveryOf } from "../../message/copies.ts";
import { hasPayload } from "../../message/same-payload.ts";
import { findDecided } from "../../store/replay/find-decisions.ts";
import { findRecords } from "../../store/replay/find-records.ts";
import type { Doubt } from "../claim/known.ts";
import type { Facts } from "../path/steps.ts";
import type { Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";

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

/** Finds out the facts of a message that must not run until someone has decided about it. Never rejects. */
export async function examineDoubt(context: LaneContext, item: Item, doubt: Doubt): Promise<Facts> {
  const about = { trouble: "doubt", batch: [item] } as const;
  if (typeof doubt === "object") return { ...about, code: doubt.code, error: doubt };
  const { code, text } = doubts[doubt === "conflict" && context.role !== "own" ? "unjudged" : doubt];
  const facts = { ...about, code, error: new InboxError(code, text) };
  if (doubt === "late") return facts;
  // Messages from the waiting queue and records of a log need an entry of their own: it removes them, or moves the offset.
  const whole = (item.pending ?? item.position) === undefined ? wholeDeliveryOf(item.message) : undefined;
  if (whole !== undefined) return { ...facts, whole };
  const knownAs = await copyOfRepair(context, item);
  if (knownAs !== undefined) return { ...facts, knownAs };
  const decided = await decidedText(context, item);
  return decided === undefined ? facts : { ...facts, error: new InboxError(code, decided) };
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
