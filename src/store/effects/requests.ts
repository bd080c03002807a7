import type { NewEffect } from "./effect.ts";

/** Called when this process has just stored an effect. Without `committed`, its transaction may still be open. */
export type RequestListener = (schema: string, destination: string, committed?: NewEffect) => void;

const listeners = new Set<RequestListener>();

/** Calls `listener` until you call the returned function. It is only a hint: another database may have the same names. */
export function onRequest(listener: RequestListener): () => void {
  listeners.add(listener);
  return () => void listeners.delete(listener);
}

/** Tells the relays of this process about effects. */
export function noteRequests(schema: string, effects: readonly { readonly destination: string }[]): void {
  for (const listener of listeners) for (const { destination } of effects) listener(schema, destination);
}

/** The same after their commit. */
export function noteCommitted(schema: string, effects: readonly NewEffect[]): void {
  for (const listener of listeners) for (const one of effects) listener(schema, one.destination, one);
}
