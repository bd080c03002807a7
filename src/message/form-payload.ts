import { decodeUtf8 } from "./utf8.ts";

/** Returns the text of the field `payload` if a body is a form with only that field. Some senders post their JSON that way. */
export function formPayload(body: Uint8Array | string | null): string | undefined {
  const text = typeof body === "string" || body === null ? body : body[0] === 0x70 ? decodeUtf8(body) : null;
  if (!text?.startsWith("payload=") || text.includes("&")) return undefined;
  // With millions of plus signs, the parser would need forty times the memory of the text.
  const spaced = Buffer.from(text).map((byte) => (byte === 0x2b ? 0x20 : byte));
  return new URLSearchParams(spaced.toString()).get("payload")!;
}
