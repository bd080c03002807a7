import { invalidOption } from "../../errors.ts";
import type { StoreFacts } from "../connection.ts";
import { queueOf, type QueueFilter } from "../queue/queue-name.ts";
import { comparable, safeText } from "../safe-text.ts";
import type { QuarantineStatus } from "./quarantine-row.ts";
import { hasRoute } from "../queue/route-names.ts";
import { hasProducer, hasValue, soughtProducer, soughtValue, type Decoding } from "../decoded-values.ts";

/** Which rows of quarantine. Everything that is given must match. Without a filter: all open rows. */
export interface QuarantineFilter extends QueueFilter {
  /** Only messages of this route, also under its former names. It may also be a stored name that no route has. */
  readonly route?: string | undefined;
  /** Only with this code, such as `payload-conflict`. */
  readonly code?: string | undefined;
  /** Errors that look alike: see `groups`. */
  readonly group?: string | undefined;
  /** Only of this tenant. */
  readonly tenant?: string | undefined;
  /** Only from this producer. */
  readonly producer?: string | undefined;
  /** Only the message or effect with this id. */
  readonly messageId?: string | undefined;
  /** Only of this type. */
  readonly type?: string | undefined;
  /** Only with this key. */
  readonly key?: string | undefined;
  /** Failed last at this time or later. */
  readonly since?: Date | undefined;
  /** Failed last before this time. */
  readonly until?: Date | undefined;
  /** A part of the error, in upper or lower case. */
  readonly text?: string | undefined;
  /** Only with this status. Default `open`. */
  readonly status?: QuarantineStatus | "all" | undefined;
}

/** What a decision does: see `Admin`. */
export type DecisionKind = "retry" | "apply" | "discard";

/**
 * The filter as parameters 1 to 12. PostgreSQL drops the conditions that are not given when it plans the statement. Open rows
 * are found by quarantine_list or quarantine_group.
 */
export const matchesFilter = `
       ($1::text is null or q.queue = $1::text)
   and ($2::text is null or q.code = $2::text)
   and ($3::text is null or q.error_group = $3::text)
   and ($4::text is null or q.tenant = $4::text)
   and ${hasProducer("q.producer", "$5", "q.queue")}
   and ${hasValue("q.message_id", "$6", "q.queue")}
   and ${hasValue("q.message_type", "$7", "q.queue")}
   and ${hasValue("q.message_key", "$8", "q.queue")}
   and ($9::text is null or q.last_failed_at >= $9::text::timestamptz)
   and ($10::text is null or q.last_failed_at < $10::text::timestamptz)
   and ($11::text is null
        or strpos(lower(coalesce(case when starts_with(q.queue, '>') then regexp_replace(q.error, $11::text::json ->> 1, '', 'i') end, q.error)),
                  lower($11::text::json ->> 0)) > 0)
   and ($12::text is null or q.status = $12::text)`;

/**
 * The condition for the filter's `route`, whose `routeValue` is in this parameter. It has two forms, because PostgreSQL cannot make a join
 * of a subquery behind `or`.
 */
export const matchesRoute = ({ route }: QuarantineFilter, parameter: string): string =>
  route === undefined
    ? `${parameter}::text is null`
    : `exists (select from inbox.waiting w where w.position = q.position and ${hasRoute(parameter)})`;

/** Whether the row is another payload of a late message, so that it may have been applied, too. By quarantine_digest. */
export const conflictsWithLate = `(q.code = 'payload-conflict' and exists (
  select from inbox.quarantine l where l.digest = q.digest and l.code = 'late' and l.status in ('open', 'discarded')))`;

/**
 * The repairs `r` of other entries with the id of the row, unless their message was discarded after all. One with the same payload makes
 * the row a copy of a message that is applied already, or will be. By the indexes on the digest.
 */
export const earlierRepairs = `
inbox.any_entry r
 where r.digest = q.digest and r.status = 'repaired' and r.position <> q.position and not starts_with(q.queue, '>')
   and not exists (select from inbox.any_entry x
                    where x.digest = r.repaired_digest and x.position = r.position and x.status = 'discarded')`;

/**
 * Whether the row has no id, and another such delivery with the same bytes was repaired. It may be a copy, which the id that a person gave
 * does not stop. By the indexes on `repaired_digest`.
 */
export const isLikeRepaired = `(q.digest is null and (q.queue, q.fingerprint) in (
  select r.queue, r.fingerprint from inbox.any_entry r where r.repaired_digest is not null and r.digest is null and r.fingerprint <> ''))`;

/**
 * Whether the row arrived while a replay ran under its consumer's name. Only the replay may read such a delivery again, because a worker
 * does not know what the replay leaves out. A killed replay may have run a little beyond its last note. By replay_consumer.
 */
export const isFromReplay = `exists (
  select from inbox.replay p
   where p.consumer = q.queue and q.first_failed_at >= p.started_at
     and coalesce(q.first_failed_at <= p.ended_at, q.first_failed_at - p.seen_at <= interval '1 minute'))`;

/**
 * The filter, and whether the decision in parameter 13 can reach the row, as the function decide sees it. Null: any row. A row
 * that another decision about many covers already is out of reach. By primary keys.
 */
export const canBeDecided = `${matchesFilter}
   and ($13::text is null or q.decision_id is null)
   and (coalesce($13::text, 'discard') = 'discard'
        or (q.digest is null and q.code = 'malformed' and $13::text = 'retry' and q.reread_by is null and not ${isLikeRepaired}
            and not ${isFromReplay})
        or (q.digest is not null and (q.code = 'late') = ($13::text = 'apply') and not ${conflictsWithLate}
            and not exists (select from ${earlierRepairs} and r.fingerprint = q.fingerprint)
            and (starts_with(q.queue, '>')
                 or exists (select from inbox.message m
                             where m.digest = q.digest and m.processed_at is null
                               and not exists (select from inbox.waiting w
                                                where w.position = m.position
                                                  and w.state in ('ready', 'scheduled', 'behind'))))))`;

/** The parameters of `matchesFilter`. Throws `invalid-option` if it searches encrypted errors, because it would find nothing. */
export function filterValues(
  store: StoreFacts,
  filter: QuarantineFilter,
  decoding: Decoding = "declared",
): readonly (string | undefined)[] {
  const { sealer, hiddenEcho } = store;
  const { code, group, tenant, producer, messageId, type, key, since, until, text, status = "open" } = filter;
  if (sealer.seals && text !== undefined) {
    throw invalidOption(
      "Error texts are encrypted with payloadKeys and cannot be searched. Filter by group or code instead.",
    );
  }
  const what = [queueOf(filter), code, group, tenant].map(comparable);
  const others = [messageId, type, key].map((value) => soughtValue(store, value, decoding));
  const names = [soughtProducer(store, producer, decoding), ...others];
  // An effect's error is searched only up to its first redacted field. Otherwise the answers would tell what is hidden.
  const sought =
    text === undefined
      ? undefined
      : JSON.stringify([
          safeText(text, 16_384),
          ...(hiddenEcho === undefined ? [] : [`${hiddenEcho.source}.*`]),
        ]);
  const failed = [since?.toISOString(), until?.toISOString()];
  return [...what, ...names, ...failed, sought, comparable(status === "all" ? undefined : status)];
}
