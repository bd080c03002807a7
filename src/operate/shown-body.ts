import { decodeUtf8 } from "../message/utf8.ts";
import { foreign, type Redaction } from "./redact.ts";

/**
 * A payload for people. `none`: the message has none. `text`: with `"***"` in place of redacted parts. `bytes`: it is not text.
 * `hidden`: parts must be redacted, and cannot be found in this payload for certain, or its consumer was not given.
 */
export type ShownPayload =
  | {
      /** Whether the payload is missing, text, other bytes, or hidden as a whole. */
      readonly kind: "none";
    }
  | {
      readonly kind: "text";
      /** With `text`: the payload. */
      readonly text: string;
      /** Its size. */
      readonly bytes: number;
    }
  | {
      readonly kind: "bytes";
      /** With `bytes`: the payload. */
      readonly base64: string;
      readonly bytes: number;
    }
  | {
      readonly kind: "hidden";
      readonly bytes: number;
      /** With `hidden`: set if only the consumer that owns the payload can show it. */
      readonly needsConsumer?: true;
    };

export function showPayload(
  redaction: Redaction,
  payload: Uint8Array | null,
  version?: string,
): ShownPayload {
  if (payload === null) return { kind: "none" };
  const bytes = payload.byteLength;
  if (redaction === foreign) return { kind: "hidden", bytes, needsConsumer: true };
  const text = decodeUtf8(payload);
  const shown = text === undefined ? undefined : redaction.payload(text, version);
  if (shown !== undefined) return { kind: "text", text: shown, bytes };
  if (redaction.namesParts) return { kind: "hidden", bytes };
  return { kind: "bytes", base64: Buffer.from(payload).toString("base64"), bytes };
}

/** A payload without its redacted parts, for a comparison; `undefined` if it must not be shown. */
export function comparable(redaction: Redaction, payload: Uint8Array | null): Uint8Array | null | undefined {
  const shown = showPayload(redaction, payload);
  if (shown.kind === "hidden") return undefined;
  return shown.kind === "text" ? Buffer.from(shown.text) : payload;
}
