import { notesOf } from "../../message/create-message.ts";
import { connectionOver, type Connection } from "../../store/connection.ts";
import { findKnown } from "../../store/ledger/find-known.ts";
import { freeIds, ignoredClaim, ignoringName } from "../../store/ledger/ignored.ts";
import { forgetAwaited } from "../../store/queue/attempts.ts";
import { reschedule } from "../../store/queue/reschedule.ts";
import type { Chain } from "../../store/transaction/chain.ts";
import type { JoinedTransaction } from "../../store/transaction/joined-transaction.ts";
import type { LaneTransaction } from "../../store/transaction/lane-transaction.ts";
import { InboxStatement } from "../../store/transaction/own-role.ts";
import { ignoring } from "../handlers/ignoring.ts";
import type { Batch, Item } from "../item.ts";
import { historyOf } from "../keep-history.ts";
import type { LaneContext } from "../lane-context.ts";
import { claimByOffset } from "./claim-by-offset.ts";
import { claimFromQueue } from "./claim-from-queue.ts";
import type { Recorded } from "../path/steps.ts";
import type { Known } from "./known.ts";

/** Notes the messages of a batch that no handler takes, or some of them. `next` follows whatever its `step` leaves to try. Never rejects. */
export async function passIgnored(
  context: LaneContext,
  batch: Batch,
  chain: Chain | undefined,
): Promise<Recorded & { readonly known?: readonly Known[] }> {
  const answers = batch.map((item) => ignoring(context, item));
  const change = answers.findIndex((answer) => answer !== answers[0]);
  // A log moves forward in order, and a message in quarantine may hold up the later ones of its key.
  const isInOrder = batch[0]!.position !== undefined || answers.some((answer) => typeof answer === "object");
  if (isInOrder && change > 0) return { next: [batch.slice(0, change), batch.slice(change)] };
  if (typeof answers[0] === "object") return { step: { at: "doubt", batch: [batch[0]!], doubt: answers[0] } };
  const ignored = batch.filter((item) => item.ignoring === true);
  const rest = batch.filter((item) => item.ignoring !== true);
  let tx: LaneTransaction | undefined;
  try {
    tx = await beginIgnoring(context, chain);
    const { noted, known } = await commitIgnored(context, tx, ignored);
    for (const [item, isFirst] of noted) if (!isFirst) await forgetFailures(context, item);
    const endings = [...noted].map(([item, isFirst]) => ({
      item,
      processed: { outcome: isFirst ? "applied" : "duplicate", settle: "ack" } as const,
    }));
    return { known, endings, next: [rest] };
  } catch (error) {
    return { step: { at: tx === undefined ? "begin" : "claim", batch: ignored, error }, next: [rest] };
  }
}

/** A handler has returned `ignored(…)` for a repeat, so the copy that an earlier delivery has left is not needed. */
async function removeDeclinedCopy(
  tx: LaneTransaction,
  own: Connection,
  { copy, message }: Item,
): Promise<void> {
  if (copy === undefined || notesOf(message)?.isDeclined !== true) return;
  if ((await tx.holdCopies([copy])).get(copy.digest)?.position !== copy.position) return;
  await tx.finish([copy]);
  await freeIds(own, [copy]);
}

/**
 * The sender of an ignored repeat does not come again, so its earlier failures must not be reported. If a copy is left, a worker decides
 * about it now: another release may have stored it for a handler. Never rejects.
 */
async function forgetFailures({ store, name, settings, keeper }: LaneContext, item: Item): Promise<void> {
  if (keeper !== undefined) return;
  try {
    await forgetAwaited(store, name.consumer, item.digest);
    if (item.copy !== undefined)
      await reschedule(store, [item.copy.position], { delayMs: 0, haveFailed: true });
  } catch (error) {
    settings.log.failed("ignored failures", "An ignored message may still be reported as failing", error);
  }
}

export const beginIgnoring = (
  { store, name, settings }: LaneContext,
  chain?: Chain,
): Promise<LaneTransaction> =>
  store.begin(ignoringName(name), { ...settings.transaction, isolation: "read committed", chain });

/** Takes ignored copies out of their queue or log, notes them, and ends the transaction. `noted`: see `noteIgnored`. */
export async function commitIgnored(
  context: LaneContext,
  tx: LaneTransaction,
  batch: Batch,
): Promise<{ readonly noted: ReadonlyMap<Item, boolean>; readonly known: readonly Known[] }> {
  const { store } = context;
  const { pending, position } = batch[0]!;
  const claiming = pending !== undefined ? claimFromQueue : position && claimByOffset;
  try {
    const { open, known } = (await claiming?.claim(context, tx, batch)) ?? { open: batch, known: [] };
    await claiming?.finish(tx, { ran: open, done: open });
    const own = connectionOver(store, (text, values) => tx.query(new InboxStatement(text, values ?? [])));
    if (pending !== undefined) await freeIds(own, open);
    for (const item of open) await removeDeclinedCopy(tx, own, item);
    const noting = {
      claim: tx.claim.bind(tx),
      keepHistory: tx.keepHistory.bind(tx),
      findKnown: (digests: readonly string[]) => findKnown(own, digests),
    };
    const noted = await noteIgnored(context, noting, open);
    await tx.commit();
    return { noted, known };
  } catch (error) {
    await tx.rollback(error);
    throw error;
  }
}

/** Notes that ignored copies came, in a transaction under `ignoringName`. Resolves with whether each is the first copy of its id. */
export async function noteIgnored(
  context: LaneContext,
  tx: Pick<JoinedTransaction, "claim" | "findKnown" | "keepHistory">,
  batch: Batch,
): Promise<ReadonlyMap<Item, boolean>> {
  const noted = await claimIgnored(context, tx, batch);
  const history = historyOf(context, "ignored", batch);
  if (history !== undefined) await tx.keepHistory(await history);
  return noted;
}

async function claimIgnored(
  { settings: { protect } }: LaneContext,
  tx: Pick<JoinedTransaction, "claim" | "findKnown">,
  batch: Batch,
): Promise<ReadonlyMap<Item, boolean>> {
  const keepsIds = protect.kind === "ids" || protect.kind === "offsets";
  if (!keepsIds || batch.length === 0 || batch[0]!.position !== undefined)
    return new Map(batch.map((item) => [item, true]));
  const claims = batch.map(ignoredClaim);
  const [{ notNew }, taken] = await Promise.all([
    tx.claim(claims),
    tx.findKnown(batch.map(({ digest }) => digest)),
  ]);
  const noted = new Set(notNew.map(({ digest }) => digest));
  return new Map(batch.map((item, at) => [item, !noted.has(claims[at]!.digest) && !taken.has(item.digest)]));
}
