// Finds out which parts of a request `verify` and `principal` read. Such a part is stored only if the route lists it.
import type { Query } from "../../message/query.ts";
import type { CheckedParts } from "../../message/request-parts.ts";
import type { ArrivedRequest } from "../../message/senders/sender.ts";
import { lazyProperty } from "../../util/lazy-property.ts";
import { publicUrl, writtenUrlOf } from "../read/public-url.ts";
import { ServedRequest, webRequestOf, type AnyRequest } from "../read/served-request.ts";

const notes = Symbol("checked parts");

type Watched = Headers & { [notes]: CheckedParts };

const readMethods = ["get", "has", "entries", "keys", "values", "forEach", Symbol.iterator] as const;

/** For each class of headers, a prototype that notes what is read. Frameworks bring their own classes. */
const watchers = new WeakMap<Headers, object>();

function watcherOf(prototype: Headers): object {
  const methods = readMethods.map((method): [string | symbol, PropertyDescriptor] => {
    function value(this: Watched, ...given: unknown[]): unknown {
      if (method === "get" || method === "has") this[notes].headers.push(String(given[0]).toLowerCase());
      else this[notes].hasAllHeaders = true;
      return Reflect.apply(prototype[method], this, given);
    }
    return [method, { value, configurable: true, writable: true }];
  });
  return Object.create(prototype, Object.fromEntries(methods)) as object;
}

function watchHeaders(headers: Headers, checked: CheckedParts): void {
  if (!(notes in headers)) {
    const prototype = Object.getPrototypeOf(headers) as Headers;
    Object.setPrototypeOf(headers, watchers.getOrInsertComputed(prototype, watcherOf));
  }
  (headers as Watched)[notes] = checked;
}

interface Source {
  readonly request: AnyRequest;
  readonly url: string;
  readonly checked: CheckedParts;
}

const withUrl = lazyProperty("url", ({ url, checked }: Source) => ((checked.hasUrl = true), url));

const withRequest = lazyProperty("request", ({ request, checked }: Source) => {
  const web = webRequestOf(request);
  const { hasUrl } = checked;
  const { url } = web;
  checked.hasUrl = hasUrl;
  return Object.defineProperty(web, "url", { get: () => ((checked.hasUrl = true), url), configurable: true });
});

/** Returns what `verify` and `principal` get, and the list of what they read in it. The list grows with any later read of the request. */
export function watchedRequest(
  request: AnyRequest,
  body: Uint8Array,
  query: Query,
): { readonly arrived: ArrivedRequest; readonly checked: CheckedParts } {
  const { headers } = request;
  const url = publicUrl(
    request instanceof ServedRequest ? request.writtenUrl : writtenUrlOf(request),
    headers,
  );
  const checked: CheckedParts = { headers: [], hasAllHeaders: false, hasUrl: false };
  watchHeaders(headers, checked);
  const source = { request, url, checked };
  return { arrived: withRequest(withUrl({ headers, body, query }, source), source), checked };
}
