-- Writes the reason for effects that were just quarantined. groups and shapes: of their errors.
create or replace function inbox.quarantine_effects(positions bigint[], groups text[], shapes text[])
returns void
language plpgsql
set enable_seqscan = off
as $$
declare
  -- Taken first: on Citus the statement below runs on another server, which has numbers of its own.
  ids bigint[] := array(select nextval('inbox.quarantine_id_seq') from generate_series(1, cardinality(positions)));
begin
  insert into inbox.quarantine as q
    (id, position, digest, first_failed_at, attempts, payload_bytes, queue, tenant, producer, message_id, message_key,
     message_type, fingerprint, fingerprint_mode, code, error, error_shape, error_group, previous_id)
  overriding system value
  select v.id, w.position, w.digest, coalesce(tried.first_at, clock_timestamp()), tried.attempts,
         greatest(coalesce(octet_length(w.payload), 0) - case when w.payload_key_id is null then 0 else 29 end, 0),
         w.queue, w.tenant, w.producer, w.message_id, w.message_key, w.message_type, coalesce(w.fingerprint, f.fingerprint, ''),
         'b', coalesce(w.last_code, ''), coalesce(w.last_error, ''), v.shape, v.name,
         (select max(p.id + 0) from inbox.quarantine p where p.digest = w.digest and p.position = w.position)
    from unnest(ids, positions, groups, shapes) as v (id, position, name, shape)
   cross join lateral (select w.* from inbox.waiting w where w.position = v.position offset 0) w
    left join lateral (select substr(f.fingerprint, 1, 16) as fingerprint from inbox.effect f where f.digest = w.digest offset 0) f on true
    left join lateral (select count(*)::int as attempts, min(a.at) as first_at from inbox.attempt a
                        where a.digest = w.digest and a.position = w.position) tried on true
   order by w.position
  on conflict (digest, fingerprint) where status = 'open' and digest is not null
  do update set deliveries = least(q.deliveries, 2147483646) + 1, last_failed_at = excluded.last_failed_at;
  -- What was quarantined before with the same body needs no second one.
  delete from inbox.waiting w
   where w.position = any (positions)
     and not exists (select from inbox.quarantine q where q.position = any (array[w.position]) and q.status = 'open'
                      order by q.position offset 0);
end
$$;
