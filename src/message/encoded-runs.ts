// Base64 and hex digits stand for bytes. Nothing marks them, so each id or long word may be some.
import { isUtf8 } from "node:buffer";
import { inflateSync } from "node:zlib";
import { hasCode } from "../errors.ts";

/** What the runs of Base64 or hex digits in a text stand for. */
export interface EncodedRuns {
  /** The bytes of all runs, with noise between them. */
  readonly bytes: Buffer;
  /** Whether a run is a compressed or binary document, which may hold a text that its bytes do not show. */
  readonly hasOpaque: boolean;
}

/** Among decoded bytes, a shorter text is noise. */
export const stretches: RegExp = /[\t\n\r -\ufffc]{10,}/g;

/** XML turns the line ends in an attribute into spaces. So a space counts too, if it follows a full line of Base64. */
const lineEnd = String.raw`(?:=?\r?\n| (?<=[\w+/]{60} )(?<![\da-fA-F]{16} ))[ \t]*`;

/** Returns a function that decodes all runs of at least so many characters. A run may continue on the next line. */
export function runReader(shortest: number): (text: string) => EncodedRuns | undefined {
  const runs = new RegExp(`[\\w+/-]{${shortest}}[\\w+/-]*(?:${lineEnd}[\\w+/-]+){0,500000}`, "g");
  return (text) => {
    let [base64, hex, hasOpaque] = ["", "", false];
    for (let found; (found = runs.exec(text)) !== null;) {
      const run = /\s/.test(found[0]) ? found[0].replace(/[=\s]/g, "") : found[0];
      const digits = /^(?:0?x)?([\da-f]{16,})$/i.exec(run)?.[1];
      if (digits === undefined) base64 += `${run}////`;
      else hex += `${digits}${digits.length % 2 === 0 ? "" : "f"}ff`;
      if (hasOpaque || run.length < shortestDocument || certificate.test(run)) continue;
      const bytes = digits === undefined ? Buffer.from(run, "base64") : Buffer.from(digits, "hex");
      hasOpaque = isPacked(bytes) || (isBinary(run, bytes) && bytes.length >= leastBytes(found));
    }
    if (base64 === "" && hex === "") return undefined;
    // Four characters stand for three bytes, and a run may begin with something else, such as the path of a URL.
    const shifted = base64 === "" ? [] : [0, 1, 2, 3].map((at) => Buffer.from(base64.slice(at), "base64"));
    return { bytes: Buffer.concat([...shifted, Buffer.from(hex, "hex")]), hasOpaque };
  };
}

/** In characters. A UUID is shorter. */
export const shortestDocument = 26;

/** A certificate is binary, but its names are plain. Stripe sends some with each payment that needs 3-D Secure. */
const certificate = /^(?:CERTIFICATE-+)?MII..[DTjz]CC/;

/** Fields that carry a body, and fields whose bytes are random. */
const carriers = /(?:data|body|payload|content|bytes|base64|message|blob)\W+$/i;
const randoms = /(?:sign|sig\b|token|secret|key|hash|digest|hmac|mac\b|handle|cursor|nonce|id\b)\w*\W+$/i;

/**
 * Bytes without a known start look like a signature or a token, which nearly every event has. So they count as a document from 1,024 bytes
 * on. If they are the whole value of a field, they count when they are longer than a hash, and at any size in a field such as `data`.
 */
function leastBytes({ 0: run, index, input }: RegExpExecArray): number {
  const before = input.slice(Math.max(0, index - 80), index).trimEnd();
  // SAML compresses its messages in a URL, without a header.
  if (/SAML(?:Request|Response)=$/.test(before)) return 0;
  const after = input.slice(index + run.length, index + run.length + 80);
  if (!/(?:^|[">])$/.test(before) || !/^={0,2}\s*(?:["<]|$)/.test(after)) return 1_024;
  const carries = before === "" || carriers.test(before);
  // Without padding, it may also be a path or a long name.
  if (/[_-]/.test(run) || (!after.startsWith("=") && run.replace(/\s/g, "").length % 4 !== 0))
    return carries ? 48 : 1_024;
  return carries ? 0 : randoms.test(before) ? 1_024 : 65;
}

const isBinary = (run: string, bytes: Buffer): boolean =>
  /[A-Z]/.test(run) && /[a-z]/.test(run) && /[\d+]/.test(run) && (!isUtf8(bytes) || bytes.includes(0));

/** How gzip, Zstandard, ZIP, bzip2, xz, LZ4, Snappy, Avro's files and PDF begin. */
const packedStarts =
  /^(?:1f8b08|28b52ffd|504b0304|425a683.3141|fd377a58|04224d18|ff060000|82534e41|4f626a01|255044462d)/;

/** Whether bytes begin as those of a format that compresses its text, or are the header of an encrypted JWT. */
export function isPacked(bytes: Buffer): boolean {
  if (bytes[0] === 0x7b && bytes.includes('"enc":') && bytes.includes('"alg":')) return true;
  const start = bytes.toString("hex", 0, 6);
  if (!/^78(?:01|5e|9c|da)/.test(start)) return packedStarts.test(start);
  // One of 16,000 random tokens begins as zlib does.
  try {
    inflateSync(bytes, { maxOutputLength: 4_096 });
    return true;
  } catch (error) {
    return hasCode(error, "ERR_BUFFER_TOO_LARGE");
  }
}
