// Node runs only two calls of `dns.lookup` at a time, and cannot cancel one. A silent name server occupies one for about ten seconds.
import { Resolver } from "node:dns/promises";
import { readFile } from "node:fs/promises";
import type { LookupFunction } from "node:net";

type Result = Parameters<Parameters<LookupFunction>[2]>;

/** The lookups that wait or run. Equal ones share a result, so that retries do not pile up. */
const pending = new Map<string, Promise<Result>>();

/**
 * Wraps a lookup so that silent name servers occupy only one of Node's calls. A lookup begins when the earlier ones have ended, or
 * as soon as it is known to be quick. `lookup` alone finds the address. So on a host where Node's own DNS client gets no answers,
 * names are still found, one after another. Only lookups of the same `kind` share a result.
 */
export function inTurn(kind: string, lookup: LookupFunction): LookupFunction {
  return (hostname, options, callback) => {
    const key = JSON.stringify([kind, hostname, options]);
    if (!pending.has(key)) {
      const result = turnOf(hostname)
        .then(() => new Promise<Result>((resolve) => lookup(hostname, options, (...all) => resolve(all))))
        .catch((error: Error): Result => [error, []])
        .finally(() => pending.delete(key));
      pending.set(key, result);
    }
    void pending.get(key)!.then((result) => callback(...result));
  };
}

async function turnOf(hostname: string): Promise<void> {
  // A name without a dot is local, and some resolvers answer it with SERVFAIL.
  if (pending.size === 0 || !hostname.includes(".")) return;
  const earlier = Promise.all(pending.values());
  const hosts = await readFile("/etc/hosts", "utf8").catch(() => "");
  if (hosts.replace(/#.*/g, "").toLowerCase().split(/\s+/).includes(hostname)) return;
  // This client uses no thread. "No such name" is an answer too: a search domain may have the name.
  const resolver = new Resolver();
  const answered = resolver
    .resolve4(hostname)
    .catch<unknown>(
      ({ code }: NodeJS.ErrnoException) => (code === "ETIMEOUT" || code === "ESERVFAIL") && earlier,
    );
  await Promise.race([earlier, answered]);
  resolver.cancel();
}
