import { invalidOption } from "../errors.ts";
import { retentionFrom } from "../inbox/options.ts";
import { showValue } from "../util/show-value.ts";
import type { Log } from "../observe/log.ts";
import { maxDurationMs, minutesWarning, parseDuration, showDuration } from "../util/duration.ts";

/** Reads a route's option `history` as milliseconds. `retention` is the option of its consumer. Throws `invalid-option`. */
export function historyWindow(history: unknown, retention: unknown): number | undefined {
  if (history === undefined) return undefined;
  const ms = typeof history === "string" ? (history === "forever" ? Infinity : parseDuration(history)) : 0;
  if (!ms)
    throw invalidOption(`history must be a duration such as "30d", or "forever"; got ${showValue(history)}.`);
  const retentionMs = retentionFrom(retention);
  if (ms > retentionMs)
    throw invalidOption(
      `history is ${showValue(history)}, but ids are only kept for ${showDuration(retentionMs)}. Without its id, a message from the history could be applied twice. ` +
        `Shorten the history, or give the consumer retention: ${showValue(history)}.`,
    );
  return Math.min(ms, maxDurationMs);
}

/** Reads a destination's option `history`. It may outlive the ids of effects, because a resend restores them. */
export const destinationWindow = (history: unknown): number | undefined => historyWindow(history, "forever");

/** Returns the window of each destination that has a history, and warns of a window in minutes. */
export function destinationWindows(
  log: Log,
  destinations: Readonly<Record<string, object>>,
): ReadonlyMap<string, number> {
  const windows = new Map<string, number>();
  for (const [name, { history }] of Object.entries<{ readonly history?: string }>(destinations)) {
    if (history === undefined) continue;
    windows.set(name, destinationWindow(history)!);
    const text = /^\d+m$/.test(history) ? minutesWarning(windows.get(name)!) : undefined;
    if (text !== undefined) log.warn(`The destination ${showValue(name)} has history: "${history}". ${text}`);
  }
  return windows;
}

/** Warns of a `history` in minutes, because the cleanup would delete what was meant to stay for months. */
export function warnOfShortHistory(log: Log, route: string, history = ""): void {
  const text = /^\d+m$/.test(history) ? minutesWarning(parseDuration(history)!) : undefined;
  if (text !== undefined)
    log.warn(
      `The route ${showValue(route)} has history: "${history}", so the cleanup deletes all older messages. ${text}`,
    );
}
