// Says which parts of a request are stored with its message, and shown to its handler.

/** The parts of its requests that a route lists. */
export interface KeptParts {
  /**
   * The request headers that your handler or your custom format reads, such as `["x-shop"]`. The route stores them with a webhook, so
   * list no secret. Without this option, it stores the content type, trace headers, and the headers that its format or sender preset names.
   *
   * @remarks
   * A handler gets only the stored parts, even at the first delivery. Reading another header that was sent throws `not-stored`.
   * With `keepFailed: false`, an Idempotency-Key or AS4, the handler of a delivery gets the whole request. The list then
   * decides only what the history and the quarantine keep.
   *
   * A message from a file or `process` has no `context.request`, even on a retry. A message from `accept` has a request with
   * only the message's headers.
   */
  readonly keepHeaders?: readonly string[] | undefined;
  /**
   * The parts of the URL that your handler reads, such as `{ path: false, query: ["account"] }`. The route stores them with a webhook, and
   * `request.url` has no others. Without this option, reading `request.url` throws `not-stored`.
   */
  readonly keepUrl?: KeptUrl | undefined;
}

/** The parts of a URL that a route stores, besides the protocol and the host. */
export interface KeptUrl {
  /** Whether to store the path. Otherwise the handler sees `/`. */
  readonly path: boolean;
  /** The names of the query parameters to store. The handler sees no others. */
  readonly query: readonly string[];
}

/** All the parts that a route stores. Header names are in lower case. */
export interface NamedParts extends KeptParts {
  readonly keepHeaders: readonly string[];
  /** Whether the route lists the path, or its format makes the producer from it. */
  readonly hasPath: boolean;
  /** Whether the route, its format or its sender names this header. */
  has(name: string): boolean;
}

/** What `verify` and `principal` have read of a request. Any of it may be a credential. */
export interface CheckedParts {
  /** The names in lower case. */
  readonly headers: string[];
  hasAllHeaders: boolean;
  hasUrl: boolean;
}

/** The headers that no route stores, and that no format gets. */
export const loginHeaders: readonly string[] = ["authorization", "proxy-authorization", "cookie"];

/** Stands for the path in a list of query parameters. */
export const thePath = "/";

/** Stands for the whole URL in such a list. */
export const theUrl = "*";

/** Returns a URL with only these parts, and the names of the others. The parameters stay as they were written. */
export function cutUrl(url: string, { path, query }: KeptUrl): { url: string; leftOut: string[] } {
  const { origin, pathname, search } = new URL(url);
  const kept: string[] = [];
  const leftOut = path || pathname === "/" ? [] : [thePath];
  for (const pair of search.slice(1).split("&")) {
    const [name] = new URLSearchParams(pair).keys();
    if (name === undefined) continue;
    if (query.includes(name)) kept.push(pair);
    // A parameter without a value may be a token.
    else if (/^[^=]{1,64}=[^=]/.test(pair)) leftOut.push(name);
  }
  return { url: origin + (path ? pathname : "/") + (kept.length > 0 ? `?${kept.join("&")}` : ""), leftOut };
}
