import { invalidOption } from "../../errors.ts";
import { printable, showList } from "../../util/show-value.ts";
import { hexArray } from "../array.ts";
import type { Connection } from "../connection.ts";
import { hexOf } from "../digest-sql.ts";
import { failureId } from "../effects/failure-ids.ts";

/** An effect to which the handler gave an id. */
export interface ErasedEffect {
  /** The destination's name. */
  readonly destination: string;
  /** The effect's id. */
  readonly id: string;
}

export type StoredEffect = Readonly<
  Record<"digest" | "tenant" | "producer" | "destination" | "id", string> &
    Record<"hasContent" | "hasTime" | "isUnsent" | "isDerived" | "isOfConsumer", boolean> &
    /** Whether more is kept of it than a row that waits: an answer, an error, a history or a message. */
    Record<"hasPast", boolean> &
    Record<"passedOn", readonly string[] | undefined>
>;

/** Whether a row `e` of waiting, of quarantine or of attempt holds anything to erase. */
export const hasBody =
  "(e.payload is not null or e.headers <> '{}' or coalesce(e.last_error, e.message_key, e.message_type) is not null)";
export const hasReason = "(e.error <> 'erased' or e.original_headers is not null)";
export const hasAnswer = "(e.result is not null and e.outcome <> 'failed' or e.error <> 'erased')";

const name = "e.digest, e.tenant, e.producer, e.message_id";

/** Each row `e` with the digest `d.digest`, by primary keys, quarantine_digest and attempt_digest. */
const traces = (reachesHistory: boolean): string => `lateral (
select e.queue, ${name}, ${hasBody} as holds, e.state <> 'discarded' as waits from inbox.waiting e
 where e.digest = d.digest and e.position = any (array(select f.position from inbox.effect f where f.digest = d.digest
                                                       union all select m.position from inbox.message m where m.digest = d.digest
                                                       union all select q.position from inbox.quarantine q where q.digest = d.digest))
union all select e.queue, ${name}, ${hasReason}, false from inbox.quarantine e where e.digest = d.digest
union all select e.queue, ${name}, ${hasAnswer}, false from inbox.attempt e where e.digest = d.digest
union all select e.consumer, ${name}, false, false from inbox.ledger e where e.digest = d.digest
${reachesHistory ? `union all select e.consumer, ${name}, e.headers is not null, false from inbox.inbox_history e where e.digest = d.digest` : ""}
offset 0) e`;

/**
 * A message with an `outboxProducer` counts as a row of its effect. Any consumer may have it. Most have the effect's id. `reports` are
 * those whose ids follow from an attempt: the messages for a `failureRoute`, and a result whose id was taken.
 */
const storedSql = (reachesHistory: boolean): string => `
with own as (select e.* from unnest($1::text::uuid[]) d (digest) cross join ${traces(reachesHistory)}),
reports as (
  select d.queue, d.effect, d.tenant, d.producer, d.message_id, e.holds, e.digest as message
    from (select distinct o.queue, o.digest as effect, o.tenant, o.producer, o.message_id,
                 inbox.digest_of(k.consumer, o.tenant, o.queue || '@' || o.producer, i.id) as digest
            from (select distinct o.queue, o.digest, o.tenant, o.producer, o.message_id from own o where starts_with(o.queue, '>')) o
           cross join lateral (select a.* from inbox.attempt a where a.digest = o.digest offset 0) a
           cross join lateral unnest(array[o.message_id || '#' || a.position, ${failureId("a")}]) as i (id)
           cross join inbox.retention k where k.consumer not in ('', '>')) d
   cross join ${traces(reachesHistory)})
select ${hexOf("e.digest")} as digest, e.tenant, e.producer, bool_or(e.holds) as "hasContent", bool_or(e.waits) as "isUnsent",
       bool_or(e.holds and not e.waits or e.message is not null) as "hasPast",
       substr(e.queue, 2) as destination, e.message_id as id, exists (select from inbox.effect f where f.digest = e.digest offset 0) as "hasTime",
       e.message_id ~ '^[0-9a-f]{32}-[0-9]+$' as "isDerived", e.producer in (select k.consumer from inbox.retention k) as "isOfConsumer",
       json_agg(distinct ${hexOf("e.message")}) filter (where e.message is not null) as "passedOn"
  from (select e.*, null::uuid as message from own e where starts_with(e.queue, '>')
        union all
        select r.queue, r.effect, r.tenant, r.producer, r.message_id, r.holds, false, r.message from reports r
        union all
        select n.queue, inbox.digest_of(n.queue, m.tenant, n.producer, m.message_id), m.tenant, n.producer, m.message_id, m.holds, false, m.digest
          from (select * from own union all
                select e.* from (select distinct inbox.digest_of(k.consumer, o.tenant, o.queue || '@' || o.producer, o.message_id) as digest
                                   from own o, inbox.retention k where starts_with(o.queue, '>') and k.consumer not in ('', '>')) d
                 cross join ${traces(reachesHistory)}) m
         cross join lateral (select p.queue, substr(m.producer, length(p.queue) + 2) as producer from inbox.producer_slots p
                              where starts_with(m.producer, p.queue || '@') order by p.queue desc limit 1) n
         where m.digest not in (select r.message from reports r)) e
 group by e.queue, ${name} order by e.queue, e.message_id`;

/** What the tables have of effects. `digests`: their own, or those of the messages that they have become. It locks nothing. */
export const storedEffects = async (
  connection: Connection,
  digests: readonly string[],
  reachesHistory: boolean,
): Promise<readonly StoredEffect[]> =>
  digests.length === 0 ? [] : connection.rows(storedSql(reachesHistory), [hexArray([...new Set(digests)])]);

/** The digests by which `storedEffects` finds an effect again. Its message may have outlasted all of its own rows. */
export const leadsTo = ({ digest, passedOn = [] }: StoredEffect): string[] => [digest, ...passedOn];

/** Whether an effect's id begins with one of these digests of messages. */
export const followsFrom = ({ id }: ErasedEffect, messages: ReadonlySet<string>): boolean =>
  id[32] === "-" && messages.has(id.slice(0, 32));

/** An effect as `--effect` takes it. */
export const nameOf = ({ destination, id }: ErasedEffect): string => printable(`${destination}/${id}`);

/** Throws `invalid-option` if a named effect is not among those that may be erased. */
export function refuseOtherEffects(
  named: readonly ErasedEffect[] | undefined,
  fitting: readonly ErasedEffect[],
): void {
  const others = new Set(named?.map(nameOf)).difference(new Set(fitting.map(nameOf)));
  if (others.size > 0)
    throw invalidOption(
      `These effects are unknown, or belong to other messages: ${showList([...others])}. Nothing was erased.`,
    );
}
