import { textArray } from "../array.ts";
import { queryByIndex, type StoreCore } from "../connection.ts";
import { listBacklogs } from "../sources/backlog.ts";
import { mostStuck } from "./failing.ts";
import { withoutPaused } from "./paused-sources.ts";
import { runningQueues } from "./queue-names.ts";

const runningSql = `
select n.queue as consumer, (extract(epoch from statement_timestamp() - n.resumed_at) * 1000)::float8 as "runsMs"
  from ${runningQueues}`;

interface Running {
  readonly consumer: string;
  readonly runsMs: number | undefined;
}

/** Those of the consumers that are not paused, each with the time since its last pause, if it had one. */
export const listRunning = async (
  store: StoreCore,
  consumers: readonly string[],
): Promise<readonly Running[]> =>
  consumers.length === 0 ? [] : queryByIndex<Running>(store, runningSql, [textArray(consumers)]);

/** A source whose messages stand still at the broker. */
export interface Unread {
  readonly consumer: string;
  readonly source: string;
  readonly parts: readonly string[];
  readonly count: number;
  readonly forMs: number;
}

/** The sources whose messages have stood still at the broker for longer than `afterMs`, not counting a pause. */
export async function findUnread(
  store: StoreCore,
  afterMs: number,
  only: readonly string[] | undefined,
): Promise<readonly Unread[]> {
  const old = (await listBacklogs(store, only))
    .map((one) => ({ ...one, standing: one.standing.filter(({ forMs }) => forMs > afterMs) }))
    .filter(({ standing }) => standing.length > 0);
  const found = await withoutPaused(store, old, afterMs);
  const names = found.map(({ consumer }) => consumer);
  const running = await listRunning(store, names);
  return found.flatMap(({ consumer, source, standing }): Unread[] => {
    const { runsMs = Infinity } = running.find((one) => one.consumer === consumer) ?? { runsMs: 0 };
    if (runsMs <= afterMs) return [];
    const messages = standing.reduce((sum, part) => sum + part.messages, 0);
    return [
      {
        consumer,
        count: Math.min(messages, mostStuck + 1),
        forMs: Math.min(runsMs, Math.max(...standing.map(({ forMs }) => forMs))),
        source,
        parts: standing.flatMap(({ name }) => name || []),
      },
    ];
  });
}
