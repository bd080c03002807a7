const usualBytes = 16_384;

/** Returns the beginning of a response's body as text. If the body breaks off, it returns what has come, or rejects if `needsBody`. */
export async function readBeginning(
  body: AsyncIterable<Uint8Array>,
  needsBody: boolean,
  keptBytes: number = usualBytes,
): Promise<string> {
  const parts: Uint8Array[] = [];
  let size = 0;
  try {
    for await (const part of body) {
      parts.push(part);
      size += part.length;
      // This closes the connection, which is cheaper than reading a long body.
      if (size > keptBytes) break;
    }
  } catch (error) {
    // Otherwise the status counts, even if the body breaks off.
    if (needsBody) throw error;
  }
  return Buffer.concat(parts).subarray(0, keptBytes).toString("utf8");
}
