import { hash } from "node:crypto";
import { invalidOption } from "../errors.ts";
import { anyOf, checkOptions, mustBe, required } from "../util/options/option-rules.ts";
import { canonicalHash } from "./former-json-hash/canonical-hash.ts";
import { jsonMeaning } from "./json-meaning.ts";
import { minimalPointers, pointerTree, type PointerTree } from "./json-pointer.ts";
import { showValue } from "../util/show-value.ts";
import { byText } from "../util/by-text.ts";

/**
 * How payloads are compared. `json`: JSON objects and arrays by what they mean, everything else byte by byte. `except`: JSON
 * pointers (RFC 6901) to parts that may differ between copies of a message.
 */
export type FingerprintOptions =
  | {
      /** `bytes` compares payloads exactly. `json` compares JSON by its meaning, and other payloads exactly. */
      readonly by: "bytes";
    }
  | {
      readonly by: "json";
      /** With `json`: JSON pointers to fields that may differ between copies. */
      readonly except?: readonly string[] | undefined;
    };

/**
 * The options as they are stored beside each fingerprint: `b` compares bytes, `j` JSON, and `j-/a,/b/c` JSON without these
 * pointers. `j1` in place of `j`: by the hash of commit 1416288, which only converted databases hold.
 */
export type FingerprintMode = "b" | `j${string}`;

/**
 * `digest`: the first 16 bytes of SHA-256 of the payload as 32 hex digits; 16 hex digits if JSON was compared by what it means;
 * `""` for a message without a payload.
 */
export interface Fingerprint {
  /** How it was made. */
  readonly mode: FingerprintMode;
  /** The hash, in hex. */
  readonly digest: string;
}

/** The longest stored mode, in bytes of UTF-8. */
const maxModeBytes = 1024;

/**
 * Returns the stored form of the options. Default: `{ by: "json" }`. The same pointers give the same mode in any order. Throws `invalid-option`.
 */
export function fingerprintMode(options: FingerprintOptions = { by: "json" }): FingerprintMode {
  checkOptions<{ by: unknown; except?: unknown }>("fingerprint.", options, {
    by: required(anyOf("bytes", "json")),
    except: mustBe("an array of JSON pointers", Array.isArray),
  });
  const { by, except }: { by: unknown; except?: readonly string[] | undefined } = options;
  if (except === undefined) return by === "bytes" ? "b" : "j";
  if (by === "bytes")
    throw invalidOption('fingerprint.except needs by: "json", because bytes have no parts.');
  pointerTree(except, "fingerprint.except");
  if (except.length === 0) return "j";
  // In a JSON pointer only 0 or 1 may follow ~, so ~2 is free to stand for a comma.
  const pointers = minimalPointers(except).map((pointer) => pointer.replaceAll(",", "~2"));
  const mode: FingerprintMode = `j-${pointers.join(",")}`;
  if (Buffer.byteLength(mode) <= maxModeBytes) return mode;
  throw invalidOption(
    `fingerprint.except is over ${maxModeBytes} bytes in all. Name the parent of these parts instead.`,
  );
}

/** Reads a stored mode. `except` is the tree of parts to leave out, if any. Throws `invalid-option`. */
export function parseFingerprintMode(
  mode: string,
): { readonly by: "bytes" } | { readonly by: "json"; readonly except: PointerTree | undefined } {
  if (mode === "b") return { by: "bytes" };
  if (mode === "j1" || mode.startsWith("j1-")) return parseFingerprintMode(`j${mode.slice(2)}`);
  if (mode === "j") return { by: "json", except: undefined };
  if (!mode.startsWith("j-/"))
    throw invalidOption(`This release does not know the fingerprint mode ${showValue(mode)}.`);
  const pointers = mode
    .slice(2)
    .split(",")
    .map((pointer) => pointer.replaceAll("~2", ","));
  return { by: "json", except: pointerTree(pointers, "fingerprint mode") };
}

const parsedMode = byText(parseFingerprintMode);

/**
 * Computes the fingerprint of a payload. Strings count as their UTF-8. In a JSON mode, a payload that is not a JSON object or
 * array, or that two readers could understand differently, is compared by its bytes. Throws only for an unknown mode.
 */
export function computeFingerprint(mode: FingerprintMode, payload: Uint8Array | string | null): Fingerprint {
  const parsed = parsedMode(mode);
  if (payload === null) return { mode, digest: "" };
  if (parsed.by === "json") {
    if (mode[1] === "1") return { mode, digest: shortened(canonicalHash(payload, parsed.except)) };
    const meaning = jsonMeaning(typeof payload === "string" ? Buffer.from(payload) : payload, parsed.except);
    if (meaning !== undefined) return { mode, digest: meaning };
  }
  return { mode, digest: shortened(hash("sha256", payload, "hex")) };
}

/** Whether a fingerprint's digest tells what a JSON document means. Otherwise it is a hash of the payload's bytes. */
export const isJsonDigest = (digest: string): boolean => digest.length === 16;

/** Half of a SHA-256 is enough to tell payloads apart, and saves a tenth of the ledger. */
export const shortened = (sha256: string): string => sha256.slice(0, 32);
