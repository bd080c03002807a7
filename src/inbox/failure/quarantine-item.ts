import { InboxError } from "../../errors.ts";
import { errorToStore } from "../../message/error-text.ts";
import type { RejectedMessage } from "../../message/message.ts";
import { conflicting, effectConflict } from "../../outbox/effect-conflict.ts";
import { query } from "../../store/connection.ts";
import { firstPayload } from "../../store/effects/first-payload.ts";
import { quarantineMessage } from "../../store/quarantine/quarantine-message.ts";
import { OutsideWrites } from "../handlers/outside-writes.ts";
import type { Item } from "../item.ts";
import { leaveFollowers, parksKey } from "../key-order.ts";
import type { LaneContext } from "../lane-context.ts";
import type { Processed } from "../../message/outcome.ts";
import type { Quarantining, Recorded } from "../path/steps.ts";
import { storedMessage } from "../stored-message.ts";
import { isStoreAway } from "./classify-error.ts";
import { withLetter } from "./dead-letter.ts";
import { isRefusal, LetterRefused } from "./failure.ts";
import { keepReceived } from "./quarantine-received.ts";
import { storedError } from "./stored-error.ts";

const untilLetter = { counts: false, permanent: false, afterMs: undefined, awaitsLetter: true };

/** Adds the differing fields to an `effect-conflict`. The handler's transaction could not read them, because the conflict had aborted it. */
async function withFields({ store }: LaneContext, error: unknown): Promise<unknown> {
  const effect = conflicting.get(error as object);
  if (effect === undefined) return error;
  const rows = <Row>(sql: string, values?: readonly unknown[]) => query<Row>(store, sql, values);
  return effectConflict(effect, await firstPayload({ rows, sealer: store.sealer }, effect));
}

/** Stores a message in quarantine. Rejects if the store does. */
export async function quarantineItem(context: LaneContext, verdict: Quarantining): Promise<Recorded> {
  const { batch, code, attempts } = verdict;
  const error = await withFields(context, verdict.error);
  const item = batch[0]!;
  const { pending } = item;
  const doubt = code === "payload-conflict" ? "conflict" : code === "late" ? "late" : undefined;
  const blocking = doubt === undefined && parksKey(context, item);
  const entry = withLetter(context, {
    ...storedMessage(item),
    identity: item,
    rawIdentity: undefined,
    code,
    error: storedError(context.store, error),
    attempts,
    position: item.position,
    pending: pending && { lease: pending.grant, position: pending.position },
    blocking,
  });
  const outcome = await quarantineMessage(context.store, context.name, entry).catch((cause: unknown) => {
    // The waiting queue would take a new message in doubt for a duplicate.
    if (entry.letter === undefined || isStoreAway(cause) || (doubt && !pending)) throw cause;
    const { log } = context.settings;
    log.failed("letter", "The database has refused a dead letter", cause, "error");
    return new LetterRefused(cause);
  });
  if (outcome instanceof LetterRefused) {
    // The message waits as in an outage: it backs off, keeps its place in its key, and shows as failing. A handler's no stays a no.
    const failure = { error: isRefusal(error) ? error : outcome, code, ...untilLetter };
    const waitsIn = context.keeper === undefined ? "caller" : "queue";
    return { step: { trouble: "failure", batch, failure, waitsIn, isOver: false } };
  }
  OutsideWrites.forget(context, item);
  if (outcome === "gone") return { endings: [{ item, staysIn: "queue" }] };
  if (outcome === "copy-waits")
    return { endings: [{ item, processed: { outcome: "stored", settle: "ack" } }] };
  if (blocking) leaveFollowers(context, item);
  if (outcome === "already-applied") {
    const ifKept = { verdict: "done", batch, processed: { outcome: "duplicate", settle: "ack" } } as const;
    // Another event with this id may have been applied since the rollback.
    return { step: { verdict: "second-id", batch, ifTaken: { step: verdict }, ifKept } };
  }
  const processed: Processed = {
    outcome: outcome === "late" ? "late" : (doubt ?? "rejected"),
    settle: "ack",
    error: new InboxError(code, errorToStore(error), { cause: error }),
    attempts,
  };
  return { endings: [{ item, processed }] };
}

/** Stores a delivery with many copies in conflict once. Resolves with the outcome of one of the copies. */
export async function quarantineWhole(
  context: LaneContext,
  item: Item,
  whole: RejectedMessage,
): Promise<Processed> {
  const { wholes } = context;
  const kept = await wholes.getOrInsertComputed(whole, () => keepReceived(context, whole, item.source));
  if (kept.settle === "retry") wholes.delete(whole);
  return kept.settle === "ack" ? { ...kept, outcome: "conflict" } : kept;
}
