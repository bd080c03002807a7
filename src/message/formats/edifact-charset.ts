import { decodeUtf8 } from "../utf8.ts";
import { unlessThrown } from "../../errors.ts";

/** EDIFACT's names of character sets, and the labels for `TextDecoder`. All others are read as ISO 8859-1. */
const labels: Readonly<Record<string, string>> = {
  UNOD: "iso-8859-2",
  UNOE: "iso-8859-5",
  UNOF: "iso-8859-7",
  UNOG: "iso-8859-3",
  UNOH: "iso-8859-4",
  UNOI: "iso-8859-6",
  UNOJ: "iso-8859-8",
  UNOK: "iso-8859-9",
};

/**
 * Returns a decoder for an EDIFACT syntax identifier (UNOA, UNOC, UNOY, …). It returns `undefined` for bytes that the
 * character set does not have. UNOA, UNOB and unknown identifiers are read as ISO 8859-1, so that no byte is lost.
 */
export function edifactDecoder(syntaxIdentifier: string): (bytes: Uint8Array) => string | undefined {
  if (syntaxIdentifier === "UNOY" || syntaxIdentifier === "UNOW") return decodeUtf8;
  // Not with TextDecoder, which reads "iso-8859-1" as a Windows code page.
  const latin1 = (bytes: Uint8Array): string =>
    Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString("latin1");
  const label = Object.hasOwn(labels, syntaxIdentifier) ? labels[syntaxIdentifier] : undefined;
  if (label === undefined) return latin1;
  const decoder = new TextDecoder(label, { fatal: true });
  return (bytes) => unlessThrown(() => decoder.decode(bytes));
}
