import { notesOf, type FormatNotes } from "./create-message.ts";
import { computeFingerprint, type Fingerprint, type FingerprintMode } from "./fingerprint.ts";
import { areOtherScopes } from "./id-scope.ts";
import { minimalPointers } from "./json-pointer.ts";
import type { Message } from "./message.ts";

/** The notes of a format whose copies may be laid out in any way. */
export interface PayloadNotes extends FormatNotes {
  /** What to store the fingerprint of, if not of the payload. `otherPayloads` must have it, too. */
  readonly comparedPayload?: (() => Uint8Array) | undefined;
}

/**
 * The fingerprint that a consumer stores for a message. It leaves out what the consumer's mode or the message's format leaves
 * out. A consumer that compares bytes always does so.
 */
export function fingerprintOf(message: Message, consumerMode: FingerprintMode): Fingerprint {
  const notes: PayloadNotes | undefined = notesOf(message);
  if (notes?.history !== undefined) return notes.history.fingerprints[0];
  const mode = joinModes(joinModes(consumerMode, notes?.mode ?? "j"), notes?.scopeMode ?? "j");
  const compared = notes?.comparedPayload?.();
  return compared === undefined ? message.fingerprint(mode) : computeFingerprint(mode, compared);
}

function joinModes(consumer: FingerprintMode, format: FingerprintMode): FingerprintMode {
  if (consumer === "j") return format;
  if (!consumer.startsWith("j-") || !format.startsWith("j-")) return consumer;
  return `j-${minimalPointers([consumer, format].flatMap((mode) => mode.slice(2).split(","))).join(",")}`;
}

/**
 * Whether a stored fingerprint is that of this message. It compares in the stored mode, and also tries the other payloads that
 * the format knows. So neither a changed option nor a corrected format turns copies into conflicts. Never throws.
 */
export function hasPayload(message: Message, { mode, digest }: Fingerprint): boolean {
  const history = notesOf(message)?.history;
  if (history?.fingerprints.some((one) => one.mode === mode && one.digest === digest)) return true;
  if (history && history.appliedBy === undefined) return !areOtherScopes(mode, history.fingerprints[0].mode);
  try {
    if (message.fingerprint(mode).digest === digest) return true;
    for (const payload of notesOf(message)?.otherPayloads?.() ?? [])
      if (computeFingerprint(mode, payload).digest === digest) return true;
    return false;
  } catch {
    // The mode is from a later release.
    return false;
  }
}
