// Without ids, events may share an id, and several routes may get one event. The ledger has one row for an id, so the others need another digest.
import { randomUUID } from "node:crypto";
import { scopeIn } from "../../message/id-scope.ts";
import { digestStem, identityDigest, siblingDigest } from "../../message/identity.ts";
import type { Identity } from "../../message/message.ts";
import { forgetAppliedNow } from "../../store/ledger/claim.ts";
import { findPlaces } from "../../store/queue/webhook-copies.ts";
import { isMovedWebhook } from "./webhook-rules.ts";
import type { Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { hasSecondId } from "../claim/second-id.ts";

/** Whether an item is a new webhook whose id does not say that it is the same as another. */
export const needsOwnPlace = (context: LaneContext, item: Item): boolean =>
  hasNoIds(context) &&
  item.pending === undefined &&
  (item.request?.webhook !== undefined || isMovedWebhook(item));

export const hasNoIds = ({ settings: { protect } }: Pick<LaneContext, "settings">): boolean =>
  protect.kind === "idempotent" || protect.kind === "versions";

/** The digest of a stored message's id, if its own may be a sibling of that. */
export function idDigestBehind(
  context: LaneContext,
  stored: Identity & Pick<Item, "digest">,
): string | undefined {
  const own = hasNoIds(context) ? identityDigest(context.name.consumer, stored) : undefined;
  return own?.startsWith(digestStem(stored.digest)) === true ? own : undefined;
}

/** The digests under which a repeat looks for its copy: that of its id, and one of its route and payload. */
export const placesOf = ({
  digest,
  source,
  fingerprint,
}: Pick<Item, "digest" | "source" | "fingerprint">): [string, string] => [
  digest,
  siblingDigest(digest, `${fingerprint.digest} ${source}`),
];

/**
 * Gives such an item the digest under which it waits and its attempts count. Resolves with true if that digest is free. A delivery that has
 * `failed` counts as a repeat of what its route has stored with this payload. One that is to be `stored` only joins a copy.
 */
export async function takeOwnPlace(
  context: LaneContext,
  item: Item,
  as: "failed" | "stored",
): Promise<boolean> {
  const { store, name, settings, inFlight } = context;
  const digests = placesOf({ ...item, digest: identityDigest(name.consumer, item) });
  const places = await findPlaces(store, digests);
  const isCopy = item.request?.unapplied?.isCopy === true;
  const own = places
    .filter(({ source = "" }) => settings.route.names.includes(source))
    .filter(({ fingerprint }) => fingerprint === item.fingerprint.digest)
    // A repeat has run in place of its copy, so its failure counts there, and not for an earlier delivery in quarantine.
    .toSorted((one, other) => Number(other.isCopy) - Number(one.isCopy))
    // A worker that has the copy may have read an older state already.
    .find((place) => as === "failed" || (place.isCopy && (isCopy || place.isResting === true)));
  const [first, second] = digests.map((digest) => places.find((place) => place.digest === digest));
  // An event of another scope has this id, so the claim gives this one its second id.
  if (
    own === undefined &&
    hasSecondId(item) &&
    first?.mode &&
    scopeIn(first.mode) !== scopeIn(item.fingerprint.mode)
  )
    return false;
  // The row of the id itself stays, because another route may go by ids. If one is known to, the row is left to it.
  const isFree = first === undefined && settings.route.sharesIds !== true;
  if (own === undefined && !isFree && second?.isApplied === true) await forgetAppliedNow(store, second);
  const other = second?.isApplied === false ? siblingDigest(digests[0], randomUUID()) : digests[1];
  const digest = own?.digest ?? (isFree ? digests[0] : other);
  if (digest !== item.digest) inFlight.keepPlace(item);
  Object.assign(item, { digest });
  return own === undefined;
}
