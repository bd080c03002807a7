import type { Log } from "../observe/log.ts";
import { callPlace } from "../util/call-place.ts";

/** A method of an outbox that the user's code has called. */
export type Called = (...args: never[]) => unknown;

const warned = new WeakMap<Log, Set<string>>();

/** Logs a fixed warning the first time, with the place from which `called` was called. */
export function warnOnceAt(log: Log, called: Called, text: string): void {
  let texts = warned.get(log);
  if (texts === undefined) warned.set(log, (texts = new Set()));
  if (texts.has(text)) return;
  texts.add(text);
  log.warn(`${text} The call is at ${callPlace(called)()}.`);
}
