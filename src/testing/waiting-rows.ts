import { textArray } from "../store/array.ts";
import { query, transaction, type StoreCore } from "../store/connection.ts";
import { awaitsEarlier } from "../store/queue/earlier-messages.ts";
import { hint } from "../store/queue/hints.ts";
import { lookAgain } from "../store/queue/parked.ts";
import type { UsedConsumers } from "./used-consumers.ts";

/** How a message or an effect has fared. */
export interface Tried {
  /** 0 or less if it is due, or has no time. */
  readonly dueInMs: number;
  readonly attempts: number;
  /** The last tries in a row that the kit has seen use no attempt. */
  readonly freeTries: number;
  /** Whether its last failure has used no attempt, and was not a `retryIn`. */
  readonly isInOutage: boolean;
  readonly error?: unknown;
}

/** A message, an effect or a bundle of effects that is neither done nor in quarantine. */
export interface WaitingRow
  extends Tried, Readonly<Record<"position" | "queue" | "source" | "producer", string>> {
  readonly store: StoreCore;
  /** Unique in the kit's database. */
  readonly id: string;
  /** `undefined` for a message. */
  readonly destination: string | undefined;
  /** `put-off`: a message from the outbox that waits for an earlier message with its key. */
  readonly state: "ready" | "scheduled" | "behind" | "put-off";
  /** A second before its lifetime ends, and then the end. At that try, a deadline that has passed still leads to quarantine. */
  readonly lastTryInMs: number;
  readonly failedAt: string | undefined;
}

const rowsSql = `
select position::text, queue, substring(queue from '^>(.*)') as destination, source, producer, attempts, last_error as error,
       case when ${awaitsEarlier} then 'put-off' else state end as state, (extract(epoch from last_failed_at) * 1000 + $2::text::numeric)::text as "failedAt",
       coalesce(date_part('epoch', due_at - t.at) * 1000, 0) as "dueInMs",
       (select min(s) * 1000 from date_part('epoch', expires_at - t.at) e, unnest(array[e - 1, e, 'infinity']) s where s > 0) as "lastTryInMs",
       deferrals > 0 or last_code in ('consumer-failing', 'webhook-failing') is true as "isInOutage"
  from inbox.waiting w, coalesce(to_timestamp($1::float8 / 1000), now()) as t (at) where state in ('ready', 'scheduled', 'behind')
union all
select position::text, queue, substr(queue, 2), '', (producers::text[])[1], 0, null, 'ready', null, 0, 'infinity', false from inbox.effect_bundle
order by 1`;

const hurrySql = `
update inbox.waiting set due_at = statement_timestamp()
 where position = any (array(select position from inbox.waiting
                              where position = any ($1::text::bigint[]) and due_at > statement_timestamp() for update skip locked))`;

/** Returns a function that reads what waits in these schemas. It counts the free tries since its first call. */
export function watchWaiting(used: UsedConsumers): () => Promise<WaitingRow[]> {
  let seen: ReadonlyMap<string, WaitingRow> | undefined;
  return async () => {
    const times = [used.clock.stop?.storedAt ?? null, `${used.clock.movedMs}`];
    const rows = new Map<string, WaitingRow>();
    for (const store of await used.stores())
      for (const row of await query<WaitingRow>(store, rowsSql, times)) {
        const id = `${store.schema} ${row.position}`;
        const { attempts = 0, freeTries = 0, failedAt } = seen?.get(id) ?? {};
        const hasFailed = seen !== undefined && row.failedAt !== failedAt && row.state !== "put-off";
        const tries = row.attempts === attempts ? freeTries + Number(hasFailed) : 0;
        rows.set(id, { ...row, store, id, freeTries: tries });
      }
    seen = rows;
    return [...rows.values()];
  };
}

/** Makes these rows due now. */
export async function hurry(rows: readonly WaitingRow[]): Promise<void> {
  for (const [store, own] of Map.groupBy(rows, (row) => row.store)) {
    const positions = own.map(({ position }) => position);
    await transaction(store, async (connection) => {
      await connection.rows(hurrySql, [textArray(positions)]);
      await lookAgain(connection, positions);
    });
    for (const queue of new Set(own.map((row) => row.queue))) await hint(store, queue);
  }
}
