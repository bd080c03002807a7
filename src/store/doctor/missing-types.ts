import { textArray } from "../array.ts";
import { queryByIndex, type StoreCore } from "../connection.ts";
import { openErrors } from "../quarantine/quarantine-row.ts";
import { withRoutes } from "../queue/route-names.ts";
import { oldestFailed } from "../stuck/failing.ts";
import { queueNames } from "../stuck/queue-names.ts";

/** Messages that one release has stored for the handler of their type, while the running release ignores that type. */
export interface MissingType {
  readonly consumer: string;
  readonly source: string;
  readonly route?: string | undefined;
  readonly type: string;
  readonly count: number;
  /** Of the latest failure. */
  readonly error: string | undefined;
  readonly code: string;
}

/** By waiting_failing. A webhook that later ones have overtaken has the code `webhook-failing`, so only its error tells. */
const typesSql = `
select n.queue as consumer, w.source, w.message_type as type, count(*)::int as count, min(w.last_code) as code,
       (array_agg(w.last_error order by w.last_failed_at desc))[1] as error
  from unnest($1::text::text[]) as n (queue) cross join lateral ${oldestFailed()}
 where w.last_code in ('handler-missing', 'webhook-failing') and w.message_type is not null
 group by n.queue, w.source, w.message_type
 order by n.queue, w.source, w.message_type`;

/** Finds the types whose stored messages fail because their handler is gone, as after a rollback. */
export async function missingTypes(store: StoreCore): Promise<readonly MissingType[]> {
  const rows = await queryByIndex<MissingType>(store, typesSql, [textArray(await queueNames(store))]);
  const missing = (await openErrors(store, rows)).filter(
    ({ code, error = "" }) => code === "handler-missing" || error.includes("No handler takes the type"),
  );
  return withRoutes(store, missing);
}
