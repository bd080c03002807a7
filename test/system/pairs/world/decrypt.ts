import { createDecipheriv } from "node:crypto";

export const payloadKey: Buffer = Buffer.alloc(32, "k1");

/** Each run of hex or Base64 in the text of some rows, as bytes. */
const bytesIn = (text: string): readonly Buffer[] =>
  [...text.matchAll(/\\x([0-9a-f]+)|[\w+/]{40,}/g)].map(([all, hex]) =>
    hex ? Buffer.from(hex, "hex") : Buffer.from(all, "base64"),
  );

/** What anybody can read in the text of some rows. */
export const readWithoutKey = (text: string): string => [text, ...bytesIn(text)].join();

/** What the key's owner can read there. An encrypted value begins with a version, a nonce and a tag. Reading it needs no tag. */
export function readWithKey(text: string): string {
  const opened = bytesIn(text)
    .filter((bytes) => bytes.length > 29)
    .map((bytes) =>
      createDecipheriv("aes-256-gcm", payloadKey, bytes.subarray(1, 13)).update(bytes.subarray(29)),
    );
  return readWithoutKey([text, ...opened].join());
}
