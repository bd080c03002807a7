import { computeFingerprint, type FingerprintMode } from "../../message/fingerprint.ts";
import type { ReceivedRow } from "../../store/reconcile/find-received.ts";
import type { SentMessage } from "./sent.ts";

/**
 * How a message differs between the two sides.
 * - `missing`: it was sent, and the consumer never received it.
 * - `recent`: the same, but it was sent so recently that it may be on its way.
 * - `conflicting`: it was applied with another payload.
 * - `extra`: it was applied, and is not in the list.
 * - `waiting`: it is stored, and not applied yet.
 * - `quarantined`: it needs a decision.
 * - `discarded`: someone decided not to process it.
 * - `unaccounted`: its id is known, but it is not applied and its payload is nowhere. Its entry in quarantine was purged, or someone deleted
 *   rows.
 * - `unchecked`: the inbox cannot tell. Either its id may be deleted or was never kept, so do not have it sent again. Or it has an
 *   `appliedAt`, and the two sides fingerprint payloads in different ways.
 */
export type DifferenceKind = (typeof differenceKinds)[number];

export const differenceKinds = [
  "missing",
  "recent",
  "conflicting",
  "extra",
  "waiting",
  "quarantined",
  "discarded",
  "unaccounted",
  "unchecked",
] as const;

/** A message that is not the same on both sides. */
export interface Difference {
  /** How the two sides differ. */
  readonly kind: DifferenceKind;
  /** The tenant, or `""` for none. */
  readonly tenant: string;
  /** Who produced it. */
  readonly producer: string;
  /** The id that its producer gave it. */
  readonly id: string;
  /** When it was sent, if the list says so. */
  readonly sentAt: Date | undefined;
  /** When it was applied, by the clock of the consumer's database. */
  readonly appliedAt: Date | undefined;
  /** Its entry in quarantine, for `inbox quarantine show`. */
  readonly entry: string | undefined;
}

/** How a sent message differs from what the consumer has of it; `undefined`: it was applied as it was sent. */
export function differenceOf(
  message: SentMessage,
  received: ReceivedRow | undefined,
  settledBefore: number,
): Difference | undefined {
  const kind = kindOf(message, received, settledBefore);
  if (kind === undefined) return undefined;
  const { tenant, producer, id, time } = message;
  const sentAt = time === undefined ? undefined : new Date(time);
  return { kind, tenant, producer, id, sentAt, appliedAt: received?.appliedAt, entry: received?.entry };
}

function kindOf(
  { tenant, producer, id, fingerprint, payload, time }: SentMessage,
  received: ReceivedRow | undefined,
  settledBefore: number,
): DifferenceKind | undefined {
  if (received === undefined) return time !== undefined && time >= settledBefore ? "recent" : "missing";
  // Only half of the digest is stored. The columns beside it say whose it is.
  if (received.id !== id || received.producer !== producer || received.tenant !== tenant)
    return "conflicting";
  if (received.appliedAt === undefined) {
    if (received.state === undefined) return "unaccounted";
    return received.state === "quarantined" || received.state === "discarded" ? received.state : "waiting";
  }
  if (fingerprint === undefined || received.fingerprint === fingerprint.digest) return undefined;
  if (received.fingerprintMode === fingerprint.mode) return "conflicting";
  if (payload === undefined) return "unchecked";
  try {
    const { digest } = computeFingerprint(received.fingerprintMode as FingerprintMode, payload);
    if (digest === received.fingerprint) return undefined;
    // The difference may be one that the list allows: JSON that is written in another way, or a part that it leaves out.
    return received.fingerprintMode === "b" || fingerprint.mode.includes("-") ? "unchecked" : "conflicting";
  } catch {
    // The mode is from a later release.
    return "unchecked";
  }
}
