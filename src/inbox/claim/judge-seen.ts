import { hasPayload } from "../../message/same-payload.ts";
import type { NotNew, Seen } from "../../store/ledger/claim.ts";
import type { Item } from "../item.ts";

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
