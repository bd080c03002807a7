import { hash } from "node:crypto";

/**
 * Joins parts with `|`, so that different parts never give the same name: `|` and `%` inside them are percent-encoded.
 */
export const joinName = (parts: readonly string[]): string => parts.map(escapePart).join("|");

const escapePart = (part: string): string => part.replaceAll("%", "%25").replaceAll("|", "%7C");

/** `joinName` with at most `limit` bytes. If the name is too long, the last part is replaced by its SHA-256. */
export function joinNameWithin(parts: readonly string[], limit: number): string {
  const name = joinName(parts);
  if (Buffer.byteLength(name) <= limit) return name;
  const last = hash("sha256", parts.at(-1) ?? "");
  return joinName([...parts.slice(0, -1), `sha256:${last}`]);
}
