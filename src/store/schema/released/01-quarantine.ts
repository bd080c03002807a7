import { errorShape } from "../../error-shape.ts";
import { sealedOverhead } from "../../sealer.ts";

const conflictCode = "effect-conflict";
const conflictText = "The effect was requested before with another payload.";

/** Messages and effects that need a decision, and every decision. */
export const quarantineSchema = (): string => `
create table inbox.quarantine (
  id                    bigint generated always as identity,
  position              bigint not null,
  digest                uuid,
  status                text collate "C" not null default 'open',
  first_failed_at       timestamptz not null,
  last_failed_at        timestamptz not null default clock_timestamp(),
  attempts              integer not null,
  deliveries            integer not null default 1,
  payload_bytes         integer not null,
  queue                 text collate "C" not null,
  tenant                text collate "C",
  producer              text collate "C",
  message_id            text collate "C",
  message_key           text collate "C",
  message_type          text collate "C",
  raw_identity          text,
  fingerprint           bytea not null,
  fingerprint_mode      text collate "C" not null,
  code                  text collate "C" not null,
  error                 text not null,
  error_shape           text not null,
  error_group           text collate "C" not null,
  handler_version       text collate "C" not null default '',
  previous_id           bigint,
  decision_id           bigint,
  decided_at            timestamptz,
  repaired_digest       uuid,
  repaired_fingerprint  bytea,
  repaired_mode         text collate "C",
  original_headers      text,
  original_payload      bytea,
  original_key_id       text collate "C",
  constraint quarantine_pkey primary key (id),
  constraint quarantine_status check (status in ('open', 'retried', 'repaired', 'discarded')),
  constraint quarantine_identity check ((digest is null) = (message_id is null)),
  constraint quarantine_decided check ((status = 'open') = (decided_at is null))
);
create unique index quarantine_open on inbox.quarantine (position) where status = 'open';
create unique index quarantine_body on inbox.quarantine (digest, fingerprint) where status = 'open' and digest is not null;
create index quarantine_list on inbox.quarantine (queue, id) where status = 'open';
create index quarantine_group on inbox.quarantine (queue, code, error_group, id) where status = 'open';
create index quarantine_chosen on inbox.quarantine (decision_id, id) where status = 'open' and decision_id is not null;
create index quarantine_digest on inbox.quarantine (digest, id) where digest is not null;
create index quarantine_repaired on inbox.quarantine (repaired_digest, id) where repaired_digest is not null;
create index quarantine_original on inbox.quarantine (position, id) where original_headers is not null;
create index quarantine_decided_at on inbox.quarantine (decided_at) where status <> 'open';
comment on table inbox.quarantine is
  'One row for each time a message or an effect was quarantined: the reason and the decision. The body is in waiting, at the same position.';
comment on column inbox.quarantine.status is
  'open: waits for a decision. retried: went back to waiting unchanged. repaired: went back with another body. discarded: will not be processed.';
comment on column inbox.quarantine.deliveries is 'How often this body arrived.';
comment on column inbox.quarantine.raw_identity is 'What arrived in place of a usable identity, as JSON text.';
comment on column inbox.quarantine.error_group is 'The same for errors that differ only in numbers, ids and quoted texts.';
comment on column inbox.quarantine.error_shape is 'The error with these parts masked.';
comment on column inbox.quarantine.previous_id is
  'The earlier row of the same message, which was retried or repaired and failed again.';
comment on column inbox.quarantine.decision_id is
  'On an open row: this decision covers it, and a command or a worker will carry it out.';
comment on column inbox.quarantine.repaired_digest is
  'The identity that a repair gave the message: the same as before, or another one.';
comment on column inbox.quarantine.repaired_fingerprint is
  'Of the body that a repair put in place. Claims know both bodies, so that neither is reported as a conflict.';
comment on column inbox.quarantine.original_payload is 'The body before the repair.';

create table inbox.decision (
  id           bigint generated always as identity,
  kind         text collate "C" not null,
  queue        text collate "C",
  decided_at   timestamptz not null default clock_timestamp(),
  decided_by   text not null,
  reason       text not null,
  subject      jsonb not null,
  matched      integer not null default 0,
  done         integer not null default 0,
  skipped      integer not null default 0,
  finished_at  timestamptz,
  constraint decision_pkey primary key (id),
  constraint decision_kind check (kind in ('retry', 'apply', 'repair', 'discard', 'purge', 'window', 'erase', 'retire',
                                           'retire-source'))
);
create index decision_unfinished on inbox.decision (id) where finished_at is null;
create unique index decision_retired on inbox.decision (queue) where kind = 'retire';
comment on table inbox.decision is
  'What someone decided, and why: about quarantined messages and effects, about retention, or about a consumer that is retired.';
comment on column inbox.decision.kind is
  'retry, apply (for late messages), repair, discard and purge: about quarantine. window, erase and retire-source: about retention. retire: another consumer took over from this one. The workers of a retired consumer stop, and no new ones start.';
comment on column inbox.decision.subject is
  'What the decision is about: a filter, an id, a window, a source, or the successor of a consumer.';
comment on column inbox.decision.matched is 'How many rows of quarantine it covers.';
comment on column inbox.decision.skipped is
  'Rows that someone else had decided about in the meantime, or that could not be retried. They stayed as they were.';
comment on column inbox.decision.finished_at is 'Null: it is still being carried out. See carry_out.';

create function inbox.quarantine_effects(positions bigint[], groups text[], shapes text[]) returns void
language plpgsql
as $function$
declare
  -- Taken first: on Citus the statement below runs on another server, which has numbers of its own.
  ids bigint[] := array(select nextval('inbox.quarantine_id_seq') from generate_series(1, cardinality(positions)));
begin
  insert into inbox.quarantine as q
    (id, position, digest, first_failed_at, attempts, payload_bytes, queue, tenant, producer, message_id, message_key,
     message_type, fingerprint, fingerprint_mode, code, error, error_shape, error_group, previous_id)
  overriding system value
  select v.id, w.position, w.digest, coalesce(tried.first_at, clock_timestamp()), tried.attempts,
         greatest(coalesce(octet_length(w.payload), 0) - case when w.payload_key_id is null then 0 else ${sealedOverhead} end, 0),
         w.queue, w.tenant, w.producer, w.message_id, w.message_key, w.message_type, coalesce(w.fingerprint, f.fingerprint, ''),
         'b', coalesce(w.last_code, ''), coalesce(w.last_error, ''), v.shape, v.name,
         (select max(p.id) from inbox.quarantine p where p.digest = w.digest and p.position = w.position)
    from unnest(ids, positions, groups, shapes) as v (id, position, name, shape)
    join inbox.waiting w on w.position = v.position
    left join inbox.effect f on f.digest = w.digest
    left join lateral (select count(*)::int as attempts, min(a.at) as first_at from inbox.attempt a
                        where a.digest = w.digest and a.position = w.position) tried on true
   order by w.position
  on conflict (digest, fingerprint) where status = 'open' and digest is not null
  do update set deliveries = q.deliveries + 1, last_failed_at = excluded.last_failed_at;
  -- What was quarantined before with the same body needs no second one.
  delete from inbox.waiting w
   where w.position = any (positions)
     and not exists (select from inbox.quarantine q where q.position = w.position and q.status = 'open');
end
$function$;
comment on function inbox.quarantine_effects is
  'Writes the reason for effects that were just quarantined. groups and shapes: of their errors.';

create function inbox.quarantine_conflicts(positions bigint[]) returns void
language plpgsql
as $function$
declare
  now_at timestamptz := clock_timestamp();
begin
  update inbox.waiting w
     set state = 'quarantined', fingerprint = coalesce(substr(sha256(w.payload), 1, 16), ''), last_failed_at = now_at,
         last_code = '${conflictCode}', last_error = '${conflictText}'
   where w.position = any (positions);
  perform inbox.quarantine_effects(
    positions, array_fill('${errorShape(conflictCode, conflictText).group}'::text, array[cardinality(positions)]),
    array_fill('${conflictText}'::text, array[cardinality(positions)]));
end
$function$;
comment on function inbox.quarantine_conflicts is
  'Quarantines effects whose id was used before with another payload. Later effects with the same key do not wait for them.';

create function inbox.decide(decision bigint, decided text, entry_ids bigint[]) returns bigint[]
language plpgsql
as $function$
declare
  now_at timestamptz;
  ids bigint[];
  positions bigint[];
begin
  -- Everyone locks entries in this order. Whoever else decides about one of them waits here, and then finds it decided.
  perform from inbox.quarantine q where q.id = any (entry_ids) and q.status = 'open' order by q.id for update;
  now_at := clock_timestamp();
  if decided = 'discard' then
    with gone as (
      update inbox.quarantine q set status = 'discarded', decision_id = decision, decided_at = now_at
       where q.id = any (entry_ids) and q.status = 'open'
      returning q.id, q.position
    )
    select array_agg(g.id), array_agg(g.position) into ids, positions from gone g;
    update inbox.waiting w set state = 'discarded', holds_key = false where w.position = any (positions);
  else
    -- Nobody applies or repairs one of these messages until this transaction ends.
    perform from inbox.message m
      where m.digest in (select q.digest from inbox.quarantine q where q.id = any (entry_ids))
      order by m.digest for update;
    with fit as materialized (
      -- Of several bodies of one message one goes back, and a conflicting one only if there is no other.
      select distinct on (q.digest) q.id
        from inbox.quarantine q
        left join inbox.message m on m.digest = q.digest
        left join inbox.waiting o on o.position = m.position and o.state in ('ready', 'scheduled', 'behind')
       where q.id = any (entry_ids) and q.status = 'open' and q.digest is not null
         and (q.code = 'late') = (decided = 'apply')
         and (starts_with(q.queue, '>') or (m.digest is not null and m.processed_at is null and o.position is null))
       order by q.digest, q.code in ('payload-conflict', '${conflictCode}'), q.id
    ), back as (
      update inbox.quarantine q set status = 'retried', decision_id = decision, decided_at = now_at
        from fit where q.id = fit.id
      returning q.id, q.position
    )
    select array_agg(b.id), array_agg(b.position) into ids, positions from back b;
    update inbox.waiting w set state = 'ready', attempts = 0, deferrals = 0 where w.position = any (positions);
    -- The ledger names the body that goes back, so that its redelivery is known. Bodies of repairs are known anyway.
    update inbox.message m
       set position = w.position,
           fingerprint = case when r.known then m.fingerprint else w.fingerprint end,
           fingerprint_mode = case when r.known then m.fingerprint_mode else w.fingerprint_mode end
      from inbox.waiting w
     cross join lateral (
       select exists (select from inbox.quarantine q
                       where q.repaired_digest = w.digest and q.repaired_fingerprint = w.fingerprint) as known) r
     where w.position = any (positions) and m.digest = w.digest;
  end if;
  perform inbox.look_again(positions);
  return coalesce(ids, '{}');
end
$function$;
comment on function inbox.decide is
  'Carries out a decision about quarantined messages and effects: retry, apply (for late messages) or discard. Returns the entries it reached. The others stay open: they have no identity, were applied by now, or another body of the same message is waiting. At read committed.';

create function inbox.carry_out(decision bigint, most integer) returns boolean
language plpgsql
as $function$
declare
  decided text;
  chosen bigint[];
  reached integer;
  now_at timestamptz;
begin
  select d.kind into decided from inbox.decision d where d.id = decision and d.finished_at is null;
  if not found then
    return true;
  end if;
  select array_agg(c.id) into chosen
    from (select q.id from inbox.quarantine q
           where q.decision_id = decision and q.status = 'open' order by q.id limit most for update skip locked) c;
  if chosen is null then
    -- Another process may be carrying out the last part. Wait for it.
    perform from inbox.quarantine q
      where q.decision_id = decision and q.status = 'open' order by q.id limit 1 for update;
    now_at := clock_timestamp();
    update inbox.decision d set finished_at = now_at, skipped = d.matched - d.done
     where d.id = decision and d.finished_at is null
       and not exists (select from inbox.quarantine q where q.decision_id = decision and q.status = 'open');
    return found;
  end if;
  reached := cardinality(inbox.decide(decision, decided, chosen));
  -- What could not be retried stays open, for another decision.
  update inbox.quarantine q set decision_id = null where q.id = any (chosen) and q.status = 'open';
  update inbox.decision d set done = d.done + reached where d.id = decision;
  return false;
end
$function$;
comment on function inbox.carry_out is
  'Carries out the next part of a decision about many entries. True: nothing is left. Any number of processes may call it at once. Whoever finds an unfinished decision does so: the command that asked, or a worker or relay. At read committed.';
`;
