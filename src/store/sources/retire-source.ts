import { InboxError } from "../../errors.ts";
import { showValue } from "../../util/show-value.ts";
import { onlyValue, query, transaction, undone, type StoreCore } from "../connection.ts";
import { insertDecision, type Decider } from "../quarantine/decision.ts";
import { sourceKey } from "./progress.ts";
import { unbindSource } from "../queue/routes.ts";

/** By primary keys. */
const deleteSql = `
with workers as (
  delete from inbox.worker where queue = $1::text and source = $2::text
)
delete from inbox.source where consumer = $1::text and source = $2::text returning source`;

/** Deletes what is known about a source that has ended. Resolves with false if nothing is known. */
export const endSource = async (store: StoreCore, consumer: string, source: string): Promise<boolean> =>
  (await query(store, deleteSql, [consumer, sourceKey(source)])).length > 0;

/** By the beginning of `entity_pkey`. */
const forgetEntitiesSql = `
delete from inbox.entity where consumer = $1::text`;

/** A source may have stored messages before its first report, or never report. A replay may have died before its first report. */
const routedSql = `
select 1 from inbox.route where consumer = $1::text and source = $2::text and bound
 union all
select 1 from inbox.replay where consumer = $1::text and source = $2::text and ended is distinct from 'done'
 union all
select 1 from inbox.waiting w
 where w.queue = $1::text and w.source = $2::text and w.state in ('ready', 'scheduled') and not starts_with(w.queue, '>')
 limit 1`;

/** By `worker_open`. */
const readersSql = `
select count(distinct id)::int as readers
  from inbox.worker
 where queue = $1::text and ($2::text = '' or source = $2::text or report -> 'owns' ? $2::text)
   and closed_at is null and lease_until > clock_timestamp()`;

/**
 * Deletes what is known about a source, and records who decided it. Without a source, no process uses the consumer any more, so the
 * versions of its entities are deleted too. Resolves with false if nothing is known. A source that reports again
 * starts from the beginning. Rejects with `source-in-use` while a worker reads it.
 */
export const retireSource = (
  store: StoreCore,
  consumer: string,
  source: string,
  decider: Decider,
): Promise<boolean> =>
  transaction<boolean>(store, async (connection) => {
    const readers = await onlyValue<number>(connection.rows(readersSql, [consumer, sourceKey(source)]));
    if (readers > 0) {
      const reads = source === "" ? "run" : `read ${showValue(source)}`;
      const text = `${readers} ${readers === 1 ? "process" : "processes"} of ${showValue(consumer)} still ${reads}. Stop them first.`;
      throw new InboxError("source-in-use", text);
    }
    const deleted = await connection.rows(deleteSql, [consumer, sourceKey(source)]);
    const routed = source === "" ? [] : await connection.rows(routedSql, [consumer, sourceKey(source)]);
    if (deleted.length + routed.length === 0) return undone(false);
    if (source === "") void connection.rows(forgetEntitiesSql, [consumer]);
    else void unbindSource(connection, consumer, sourceKey(source));
    await insertDecision(connection, decider, {
      kind: "retire-source",
      queue: consumer,
      subject: { source },
    });
    return true;
  });
