import { queryByIndex, type StoreCore } from "../connection.ts";
import { queuesIn, waitingLists } from "../queue/queue-status.ts";
import { lateQueuesSql, withSchedules } from "./late-schedules.ts";

/** Selects the queues of `waitingLists` and of more lists, each with the condition of an index that begins with the queue. */
export function queuesSql(more: Readonly<Record<string, string>> = {}): string {
  const lists = Object.entries({ ...waitingLists, ...more });
  const names = lists.map(([name]) => `select queue from ${name} where queue is not null`);
  return `with recursive ${lists.map(queuesIn).join(", ")} ${names.join(" union ")}`;
}

const namesSql = queuesSql({ awaited: "inbox.attempt t where t.awaited is not null" });

/** The queues in which something may wait. */
export const queueNames = async (store: StoreCore): Promise<readonly string[]> =>
  (await queryByIndex<{ readonly queue: string }>(store, namesSql)).map(({ queue }) => queue);

const namesWithLateSql = `${namesSql} union ${lateQueuesSql("$1")}`;

/** `queueNames`, and the queues with a tick that has been due for longer than `afterMs`. */
export const namesToSearch = (store: StoreCore, afterMs: number): Promise<readonly string[]> =>
  withSchedules(store, async (hasSchedules) => {
    if (!hasSchedules) return queueNames(store);
    const rows = await queryByIndex<{ readonly queue: string }>(store, namesWithLateSql, [afterMs]);
    return rows.map(({ queue }) => queue);
  });

/**
 * The queues `$1` as `n`, without those that are paused. Nothing in them counts as older than `n.resumed_at`. By decision_pause.
 */
export const runningQueues = `(
  select n.queue, d.decided_at as resumed_at
    from unnest($1::text::text[]) as n (queue)
    left join lateral (select d.kind, d.decided_at from inbox.decision d
                        where d.queue = n.queue and d.kind in ('pause', 'resume') order by d.id desc limit 1) d on true
   where d.kind is distinct from 'pause') n`;

/** When someone last decided about a message or an effect. Its age begins again then. By quarantine_digest and quarantine_repaired. */
export const decidedAt = (digest: string): string =>
  `greatest((select max(q.decided_at) from inbox.quarantine q where q.digest = ${digest}),
            (select max(q.decided_at) from inbox.quarantine q where q.repaired_digest = ${digest}))`;
