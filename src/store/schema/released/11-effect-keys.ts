/** Records the idempotency key of an effect before its first attempt, and the attempts of relays that died. */
export const effectKeys: string = `
alter table inbox.worker add column release text;
comment on column inbox.worker.release is 'The version of the package that the process runs. Null: before 0.3.0.';

create table inbox.effect_key (
  digest     uuid not null,
  family     uuid not null,
  reserves   uuid,
  shares_id  boolean not null,
  constraint effect_key_pkey primary key (digest),
  constraint effect_key_reserves unique (reserves)
);
comment on table inbox.effect_key is
  'One row for each effect with an id of the user''s, if its destination sends ids as idempotency keys. Written before the first attempt, never changed, and deleted with the effect.';
comment on column inbox.effect_key.family is
  'The digest that the effect would have if its producer''s name had no version or correction. Effects of one family are copies.';
comment on column inbox.effect_key.reserves is 'The digest of the destination and the id. Null: an earlier effect has reserved it.';
comment on column inbox.effect_key.shares_id is 'Another family has reserved the id, so the key is family. False: the key is the id.';

create function inbox.deadlines(positions bigint[], suspects bigint[])
returns table (effect text, left_ms float8, tried_ms float8, unclear boolean)
language plpgsql
set enable_seqscan = off
set enable_bitmapscan = off
as $function$
declare
  asked_at constant timestamptz := clock_timestamp();
begin
  if cardinality(positions) = 0 then
    return;
  end if;
  if cardinality(suspects) > 0 then
    -- Their relay recorded no attempt. This one has the earliest time at which it can have begun.
    insert into inbox.attempt (at, position, digest, queue, outcome, tenant, producer, message_id, code)
    select greatest(w.stored_at, w.due_at, decided.at), w.position, w.digest, w.queue, 'ambiguous', w.tenant, w.producer,
           w.message_id, 'crashed'
      from inbox.waiting w
     cross join lateral (select max(q.decided_at) as at from inbox.quarantine q where q.digest = w.digest) decided
     where w.position = any (suspects)
       and not exists (select from inbox.attempt a
                        where a.digest = w.digest and a.outcome = 'ambiguous' and a.code = 'crashed'
                          and a.at >= coalesce(decided.at, '-infinity'));
  end if;
  return query
    select w.position::text, (extract(epoch from w.expires_at - asked_at) * 1000)::float8,
           (extract(epoch from asked_at - tried.first_at) * 1000)::float8, tried.unclear
      from inbox.waiting w
     cross join lateral (
           select min(a.at - coalesce(a.took_ms, 0) * interval '1 millisecond')
                    filter (where a.at >= all (select q.decided_at from inbox.quarantine q
                                                where q.digest = a.digest and q.decided_at is not null)) as first_at,
                  bool_or(a.outcome = 'ambiguous') as unclear
             from inbox.attempt a where a.digest = w.digest) tried
     where w.position = any (positions) and (w.expires_at is not null or tried.unclear is not null);
end
$function$;
comment on function inbox.deadlines is
  'For effects that were just taken: how much of their lifetime is left, how long ago their first attempt since the last decision began, and whether one may have arrived. Records an ambiguous attempt for suspects. No row: no lifetime and no attempt.';
`;
