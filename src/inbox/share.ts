/** Returns the part with this name that the routes of a consumer have together. The first route that asks makes it. */
export type Share = <Part>(name: string, make: () => Part) => Part;

/** Makes the share of one consumer. */
export function createShare(): Share {
  const parts = new Map<string, unknown>();
  return <Part>(name: string, make: () => Part): Part => parts.getOrInsertComputed(name, make) as Part;
}

/** Returns the parts that the routes have together only during one call, or `share` itself without a call. */
export function shareWithin(share: Share, call: object | undefined): Share {
  if (call === undefined) return share;
  return share("calls", () => new WeakMap<object, Share>()).getOrInsertComputed(call, createShare);
}
