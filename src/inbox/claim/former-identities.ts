import { formerIdentityOf } from "../../message/former-identity.ts";
import { identityDigest } from "../../message/identity.ts";
import { query } from "../../store/connection.ts";
import { findKnown } from "../../store/ledger/find-known.ts";
import type { Batch, Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { hasCopyName, takeFirstIds } from "./first-copies.ts";
import { changeId, hasSecondId } from "./second-id.ts";

/** Whether an earlier release may have stored the message under another identity. */
export const hasFormerIdentity = (item: Item): boolean =>
  formerIdentityOf(item.message) !== undefined || hasCopyName(item);

/**
 * Gives items their former identities where the ledger has these. The claim then finds a duplicate, a stored message or a conflict
 * as usual. Call it before the claim. `joined`: the caller's transaction, which may have the pool's only connection.
 * Resolves with whether two items have the same identity now. They cannot be claimed together.
 */
export async function takeFormerIdentities(
  context: LaneContext,
  batch: Batch,
  joined?: { findKnown(digests: readonly string[]): Promise<ReadonlySet<string>> },
): Promise<{ readonly merged: boolean }> {
  const { store, name, settings, inFlight } = context;
  const keepsIds = settings.protect.kind === "ids";
  if (keepsIds && joined === undefined && batch.some(hasCopyName)) await takeFirstIds(context, batch);
  const formers = batch.flatMap((item) => {
    const identity = formerIdentityOf(item.message);
    // With any protection, a repeat must find its stored copy under its second id.
    return identity === undefined || !(keepsIds || hasSecondId(item))
      ? []
      : [{ item, identity, digest: identityDigest(name.consumer, identity) }];
  });
  // A producer with two names may have an id under each. The message's own name then decides.
  const isRenamed = ({ item, identity }: (typeof formers)[number]): boolean => identity.id === item.id;
  const digests = formers.flatMap((one) => (isRenamed(one) ? [one.digest, one.item.digest] : one.digest));
  const known =
    digests.length === 0
      ? new Set()
      : await (joined?.findKnown(digests) ??
          findKnown({ rows: (sql, values) => query(store, sql, values) }, digests));
  for (const former of formers) {
    const { item, identity, digest } = former;
    if (!known.has(digest) || (isRenamed(former) && known.has(item.digest)) || item.digest === digest)
      continue;
    if (hasSecondId(item) && changeId(context, item, identity.id)) continue;
    inFlight.keepPlace(item);
    Object.assign(item, identity, { digest });
  }
  return { merged: new Set(batch.map(({ digest }) => digest)).size < batch.length };
}
