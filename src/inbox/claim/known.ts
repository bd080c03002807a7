import type { InboxError } from "../../errors.ts";
import type { NotNew, Seen } from "../../store/ledger/claim.ts";
import type { Batch, Item } from "../item.ts";
import { hasPayload } from "../../message/same-payload.ts";

/**
 * A message that a transaction does not handle. `duplicate`: applied before. `superseded`: a newer version was
 * applied. `stored`: its body waits in the queue or in quarantine. `gone`: its claim was taken back just now.
 * `not-held`: it is in the queue, and another worker has it. `log-lost`: another process reads its log.
 * `log-gap`: the record before it is not done.
 */
export interface Known {
  readonly item: Item;
  readonly as: "duplicate" | "superseded" | "stored" | "gone" | "not-held" | "log-lost" | "log-gap";
  /** What the handler returned for the first copy of a duplicate, if the consumer keeps results. */
  readonly result?: unknown;
}

/** Why a message must not run until someone has decided about it. */
export type Doubt = "conflict" | "late" | InboxError;

export interface Doubtful {
  readonly item: Item;
  readonly doubt: Doubt;
}

/** Sorts a batch by what the ledger says about it. */
export function judge(
  batch: Batch,
  notNew: readonly NotNew[],
): { readonly fresh: Batch; readonly known: readonly Known[]; readonly doubtful: readonly Doubtful[] } {
  if (notNew.length === 0) return { fresh: batch, known: [], doubtful: [] };
  const seen = new Map(notNew.map((one) => [one.digest, one]));
  const fresh: Item[] = [];
  const known: Known[] = [];
  const doubtful: Doubtful[] = [];
  for (const item of batch) {
    const met = seen.get(item.digest);
    const judgement = met === undefined ? "new" : judgeSeen(item, met);
    if (judgement === "new") fresh.push(item);
    else if (judgement === "conflict" || judgement === "late") doubtful.push({ item, doubt: judgement });
    else known.push({ item, as: judgement });
  }
  return { fresh, known, doubtful };
}

/** Whether a message needs no work any more. */
export const isDone = (as: Known["as"]): as is "duplicate" | "superseded" =>
  as === "duplicate" || as === "superseded";

/** What the ledger says about a message that is not new. */
export type Judgement = "duplicate" | "stored" | "conflict" | "late" | "gone";

/**
 * Compares a message with the ledger's row of the same id. Payloads are compared the way the row was
 * fingerprinted, so a change of the fingerprint option causes no conflicts. Payloads that cannot be compared
 * count as conflicts, so nothing is dropped. `late`: the id is not in the ledger, but the message is old
 * enough that its row may have been deleted. `gone`: the row existed when the claim met it, and was removed
 * since.
 */
export function judgeSeen(item: Item, { seen, late }: Pick<NotNew, "seen" | "late">): Judgement {
  if (seen === undefined) return late ? "late" : "gone";
  const sameIdentity = seen.id === item.id && seen.producer === item.producer && seen.tenant === item.tenant;
  if (!sameIdentity) return "conflict";
  if (!isSamePayload(item, seen)) return "conflict";
  return seen.processed ? "duplicate" : "stored";
}

const isSamePayload = (item: Item, { fingerprintMode: mode, fingerprint: digest }: Seen): boolean =>
  (mode === item.fingerprint.mode && digest === item.fingerprint.digest) ||
  hasPayload(item.message, { mode, digest });
