// A receiver knows an effect of a tenant only as `sha256-` and its digest, and quotes that when it asks about the effect.
import { queryByIndex, type StoreCore } from "../connection.ts";
import { destinationQueue } from "../queue/queue-name.ts";
import type { IdentityFilter, TraceName } from "./find-traces.ts";

/** The header `Idempotency-Key` has quotes. */
export const digestIn = (wireId: string | undefined): string | undefined =>
  /^"?sha256-([0-9a-f]{32})"?$/.exec(wireId ?? "")?.[1];

const named = (rows: string): string => `
select substr(n.queue, 2) as destination, n.tenant, n.producer, n.message_id as id from (${rows}) n
 where starts_with(n.queue, '>') and n.tenant is not null and ($2::text is null or n.queue = $2::text) limit 1`;

/** By attempt_digest and primary keys. */
const tracedSql = named(`
select a.queue, a.tenant, a.producer, a.message_id from inbox.attempt a where a.digest = $1::text::uuid
 union all
select w.queue, w.tenant, w.producer, w.message_id from inbox.waiting w
 where w.position = (select f.position from inbox.effect f where f.digest = $1::text::uuid) offset 0`);

/** By primary key. */
const keptSql = named(`
select h.consumer as queue, h.tenant, h.producer, h.message_id from inbox.inbox_history h where h.digest = $1::text::uuid offset 0`);

/** Finds the effect that was sent under an id, in the queues and attempts or in the history. */
export async function findByWireId(
  store: StoreCore,
  { id, consumer, destination, tenant, producer }: IdentityFilter & { readonly id: string | undefined },
  where: "traces" | "history",
): Promise<TraceName | undefined> {
  const digest = digestIn(id);
  if (digest === undefined || consumer !== undefined) return undefined;
  const values = [digest, destination && destinationQueue(destination)];
  const [name] = await queryByIndex<TraceName>(store, where === "traces" ? tracedSql : keptSql, values);
  return (tenant ?? name?.tenant) === name?.tenant && (producer ?? name?.producer) === name?.producer
    ? name
    : undefined;
}
