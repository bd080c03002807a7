import { createHash, hash } from "node:crypto";
import type { PointerTree } from "../json-pointer.ts";
import { decodeUtf8 } from "../utf8.ts";
import { canonicalText } from "./canonical-text.ts";

// No UTF-8 text holds this byte, so a payload that is hashed after it equals no canonical text.
const notCanonical = Uint8Array.of(0xff);

/** Computes the SHA-256 by which commit 1416288 compared JSON. Ledgers hold it without the payloads, so it must never change. */
export function canonicalHash(payload: Uint8Array | string, except: PointerTree | undefined): string {
  const text = typeof payload === "string" ? payload : decodeUtf8(payload);
  const canonical = text === undefined ? undefined : canonicalText(text, except);
  if (canonical !== undefined) return hash("sha256", canonical, "hex");
  return createHash("sha256").update(notCanonical).update(payload).digest("hex");
}
