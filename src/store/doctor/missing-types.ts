import { textArray } from "../array.ts";
import { queryByIndex, type StoreCore } from "../connection.ts";
import { openErrors } from "../quarantine/quarantine-row.ts";
import { withRoutes } from "../queue/route-names.ts";
import { mostStuck } from "../stuck/failing.ts";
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
select n.queue as consumer, f.source, f.type, count(*)::int as count, min(f.code) as code,
       (array_agg(f.error order by f.at desc))[1] as error
  from unnest($1::text::text[]) as n (queue)
 cross join lateral (
   select w.source, w.message_type as type, w.last_code as code, w.last_error as error, w.last_failed_at as at
     from inbox.waiting w
    where w.queue = n.queue and w.state = 'scheduled' and w.last_code <> 'handler-deferred'
    order by w.stored_at limit ${mostStuck + 1}) f
 where f.code in ('handler-missing', 'webhook-failing') and f.type is not null
 group by n.queue, f.source, f.type
 order by n.queue, f.source, f.type`;

/** Finds the types whose stored messages fail because their handler is gone, as after a rollback. */
export async function missingTypes(store: StoreCore): Promise<readonly MissingType[]> {
  const rows = await queryByIndex<MissingType>(store, typesSql, [textArray(await queueNames(store))]);
  const missing = (await openErrors(store, rows)).filter(
    ({ code, error = "" }) => code === "handler-missing" || error.includes("No handler takes the type"),
  );
  return withRoutes(store, missing);
}
