import { addNotes, type FormatNotes } from "../create-message.ts";
import { fingerprintMode } from "../fingerprint.ts";
import type { Format, ReadItem } from "./format.ts";
import { mapFormat, onceDecoded } from "./undecoded.ts";

/** Adds notes to the messages among the items, and returns the items. */
export function noted(items: readonly ReadItem[], notes: FormatNotes): readonly ReadItem[] {
  for (const item of items) if (item.kind === "message") addNotes(item.received, notes);
  return onceDecoded(items, (decoded) => noted(decoded, notes));
}

/** Makes the messages of a format carry its `fingerprint`, so that it counts whichever way they reach an inbox. */
export function carryingFingerprint(format: Format): Format {
  const { fingerprint, identityHeaders, idTokens } = format;
  if (fingerprint === undefined) return format;
  const notes = { mode: fingerprintMode(fingerprint) };
  return { ...mapFormat(format, (items) => noted(items, notes)), fingerprint, identityHeaders, idTokens };
}
