import type { IncomingMessage } from "node:http";
import { Readable } from "node:stream";
import { property } from "../../message/property.ts";
import { withWrittenUrl } from "./public-url.ts";

/** What frameworks and the adapters of serverless platforms add to a request. */
interface Additions {
  readonly originalUrl?: string;
  readonly rawBody?: unknown;
  readonly body?: unknown;
}

/** Makes a Web-standard request of one of Node, also if a framework has read its body and kept the bytes. */
export function toRequest(incoming: IncomingMessage & Additions): Request {
  const headers = headersOf(incoming);
  const { url, written } = urlsOf(incoming, headers);
  return withWrittenUrl(withBody(incoming, url, headers), written);
}

/** Returns the URL for a `Request`, and the URL as its sender has written it. */
export function urlsOf(
  incoming: IncomingMessage & Additions,
  headers: Headers,
): { readonly url: URL; readonly written: string } {
  // Express removes the mount path from `url`.
  const given = incoming.originalUrl ?? incoming.url ?? "/";
  const target = given.startsWith("/") ? given : "/";
  const protocol = property(incoming.socket, "encrypted") === true ? "https" : "http";
  const host = headers.get("host") ?? (property(incoming.headers, ":authority") as string | undefined);
  return {
    url: new URL(`http://localhost${target}`),
    written: `${protocol}://${host ?? "localhost"}${target}`,
  };
}

function withBody(incoming: IncomingMessage & Additions, url: URL, headers: Headers): Request {
  const { method = "GET" } = incoming;
  if (method === "GET" || method === "HEAD") return new Request(url, { method, headers });
  const kept = keptBytes(incoming, headers);
  if (kept !== undefined) return new Request(url, { method, headers, body: kept });
  // The receiver has an error message for a used body.
  if (incoming.readableEnded || incoming.readableFlowing === true)
    return withUsedBody(url, { method, headers });
  const body = Readable.toWeb(incoming) as ReadableStream<Uint8Array>;
  return new Request(url, { method, headers, body, duplex: "half" });
}

/** Makes a request whose body cannot be read any more. */
export function withUsedBody(url: URL | string, head: Pick<RequestInit, "method" | "headers">): Request {
  const used = new Request(url, { ...head, body: new Uint8Array(1) });
  void used.body!.getReader().read();
  return used;
}

/** Prefers `rawHeaders`, which shows every repeated header. Adapters that build a request themselves leave it empty. */
export function headersOf({ rawHeaders = [], headers: byName }: IncomingMessage): Headers {
  const headers = new Headers();
  // HTTP/2 has the method and path among the headers.
  const add = (name: string, value: string): void => {
    if (!name.startsWith(":")) headers.append(name, value);
  };
  for (let i = 0; i < rawHeaders.length; i += 2) add(rawHeaders[i]!, rawHeaders[i + 1] ?? "");
  if (rawHeaders.length > 0) return headers;
  for (const [name, values = []] of Object.entries(byName)) for (const one of [values].flat()) add(name, one);
  return headers;
}

/** Never rebuilds bytes from a parsed body: that loses digits, and signatures. */
function keptBytes({ rawBody, body }: Additions, headers: Headers): Uint8Array | undefined {
  const bytes = [rawBody, body].find((one) => one instanceof Uint8Array);
  if (bytes !== undefined) return bytes;
  // A text has the same bytes only if it was decoded as UTF-8 without loss. One in `body` may also be a parsed JSON string.
  const text = typeof rawBody === "string" ? rawBody : body;
  if (typeof text !== "string") return undefined;
  const length = headers.get("content-length");
  const isWhole =
    length === null
      ? text === rawBody && !text.includes("\ufffd")
      : Buffer.byteLength(text) === Number(length);
  return isWhole ? Buffer.from(text) : undefined;
}
