import { addNotes, type FormatNotes } from "../create-message.ts";
import { fingerprintMode } from "../fingerprint.ts";
import type { Format, ReadItem } from "./format.ts";
import { onceDecoded } from "./undecoded.ts";

/** Adds notes to the messages among the items, and returns the items. */
export function noted(items: readonly ReadItem[], notes: FormatNotes): readonly ReadItem[] {
  for (const item of items) if (item.kind === "message") addNotes(item.received, notes);
  return onceDecoded(items, (decoded) => noted(decoded, notes));
}

/** Makes the messages of a format carry its `fingerprint`, so that it counts whichever way they reach an inbox. */
export function carryingFingerprint(format: Format): Format {
  const { name, fingerprint, identityHeaders, idTokens } = format;
  if (fingerprint === undefined) return format;
  const notes = { mode: fingerprintMode(fingerprint) };
  const carrying: Format = {
    ...format,
    name,
    fingerprint,
    identityHeaders,
    idTokens,
    read: (delivery, maxMessages) => noted(format.read(delivery, maxMessages), notes),
  };
  const readAsync = format.readAsync?.bind(format);
  if (readAsync === undefined) return carrying;
  return { ...carrying, readAsync: async (delivery, most) => noted(await readAsync(delivery, most), notes) };
}
