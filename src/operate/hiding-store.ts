import { echoPattern } from "../message/hide-echo.ts";
import type { Store } from "../store/store.ts";

/** A console may be created for each request, and caches its findings by the store. */
const made = new WeakMap<Store, Store>();

/** The same store for people: the responses and errors of destinations lack the redacted fields. */
export function hidingStore(store: Store, redact: readonly string[] = []): Store {
  if (redact.length === 0) return store;
  const hiddenEcho = echoPattern(redact);
  if (made.get(store)?.hiddenEcho !== hiddenEcho) made.set(store, { ...store, hiddenEcho });
  return made.get(store)!;
}
