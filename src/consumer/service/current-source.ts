import type { Source } from "../../inbox/source.ts";

/**
 * Gives a run one source, although its route may make several until one starts. It has the name and the optional methods of `first`,
 * and passes calls on to the source that `current` returns.
 */
export function currentSource(
  first: Source,
  current: () => Source | undefined,
  own: Pick<Source, "start" | "stop"> & Required<Pick<Source, "pause" | "resume">>,
): Source {
  return {
    ...first,
    name: first.name,
    byOffset: first.byOffset,
    format: first.format,
    start: own.start,
    stop: own.stop,
    settle: async (settlements) => current()?.settle(settlements),
    close: async () => current()?.close(),
    ...(first.pause && { pause: own.pause, resume: own.resume }),
    ...(first.extend && { extend: async (deliveries) => current()?.extend?.(deliveries) }),
    ...(first.lag && { lag: async () => current()?.lag?.() }),
    ...(first.backlog && { backlog: async () => current()?.backlog?.() }),
    ...(first.settledRecords && { settledRecords: () => current()?.settledRecords?.() ?? [] }),
    ...(first.readAgain && { readAgain: (history) => current()?.readAgain?.(history) ?? [] }),
  };
}
