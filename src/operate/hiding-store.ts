import type { Store } from "../store/store.ts";
import type { Redaction } from "./redact.ts";

/** A console may be created for each request, and caches its findings by the store. */
const made = new WeakMap<Store, Store>();

/** The same store for people: the responses and errors of destinations lack the redacted fields. */
export function hidingStore(store: Store, { echo }: Redaction): Store {
  if (echo === undefined) return store;
  if (made.get(store)?.hiddenEcho?.source !== echo.source) made.set(store, { ...store, hiddenEcho: echo });
  return made.get(store)!;
}
