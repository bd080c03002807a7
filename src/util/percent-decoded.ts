/** Decodes the escapes of a URI, such as `%20`. Returns `undefined` if one of them is wrong. */
export function percentDecoded(text: string): string | undefined {
  try {
    return decodeURIComponent(text);
  } catch {
    return undefined;
  }
}
