-- Adds effects that are ending to the histories of their destinations, in their order. Call it before their rows are deleted. Messages
-- and resends are left out. is_lost: a relay has died with them in hand. The outcome rejected: the effect's endpoint is gone.
create or replace function inbox.keep_effects(positions bigint[], outcomes text[], who text, is_lost bool)
returns void
language plpgsql
set enable_seqscan = off
set plan_cache_mode = force_generic_plan
as $$
declare
  ended_at timestamptz := clock_timestamp();
  e record;
begin
  -- Row by row, because Citus has no generic plan for an insert that selects.
  for e in
    select w.*, case when v.outcome = 'rejected' then 'discarded' else v.outcome end as outcome,
           case when v.outcome = 'rejected' then 'the relay, because its endpoint is gone' else who end as ended_by, keeper.source as keeper, keeper.secret_headers,
           coalesce(w.fingerprint, (select substr(f.fingerprint, 1, 16) from inbox.effect f where f.digest = w.digest), '') as print,
           (select k.shares_id from inbox.effect_key k where k.digest = w.digest) as shares_id,
           case when v.outcome = 'sent' or is_lost then true
                else exists (select from inbox.attempt a
                              where a.digest = w.digest and inbox.is_unclear(a.outcome, a.code, a.result) offset 0) end as may_have_arrived
      from unnest(positions, outcomes) as v (position, outcome)
     cross join lateral (select w.* from inbox.waiting w where w.position = v.position offset 0) w
     -- Consumers may share a destination, and each decides for its own effects and those of its corrections. The effects of a
     -- producer that is not a consumer enter the longest history.
     cross join lateral (select d.source, d.keeps_effects, d.secret_headers from inbox.declared_route d
                          where d.consumer = w.queue
                            and (d.producer in (w.producer, split_part(w.producer, '#', 1))
                                 or d.keeps_effects and not exists (select from inbox.retention r where r.consumer = w.producer offset 0))
                          order by d.producer in (w.producer, split_part(w.producer, '#', 1)) desc, d.keeps_effects desc,
                                   d.history_ms desc limit 1) keeper
     where keeper.keeps_effects and w.source <> '(resend)'
     order by w.position
  loop
    ended_at := ended_at + interval '1 microsecond';
    e.headers := coalesce(regexp_replace(e.headers, e.secret_headers, '\1"(not kept)"', 'gi'), e.headers);
    if e.outcome = 'expired' then
      -- A renewal may have extended it just too late. The next one must find it.
      e.expires_at := least(e.expires_at, ended_at);
    end if;
    -- The row is there if the effect was requested again after the cleanup had deleted its id. What was erased stays erased.
    insert into inbox.inbox_history as h
      (digest, handled_at, outcome, consumer, source, tenant, producer, message_id, message_key, message_type, message_time,
       handler_version, fingerprint_mode, fingerprint, payload_key_id, headers, payload, expires_at, ended_by, may_have_arrived, shares_id)
    values (e.digest, ended_at, e.outcome, e.queue, e.keeper, e.tenant, e.producer, e.message_id, e.message_key, e.message_type,
            e.message_time, '', coalesce(e.fingerprint_mode, ''), e.print, e.payload_key_id, e.headers, e.payload, e.expires_at, e.ended_by,
            e.may_have_arrived, e.shares_id)
    on conflict (digest, source, fingerprint) do update
       set handled_at = excluded.handled_at, outcome = excluded.outcome, expires_at = excluded.expires_at, ended_by = excluded.ended_by,
           may_have_arrived = excluded.may_have_arrived, shares_id = excluded.shares_id,
           message_key = case when h.headers is not null then excluded.message_key end,
           message_type = case when h.headers is not null then excluded.message_type end,
           message_time = case when h.headers is not null then excluded.message_time end,
           payload_key_id = case when h.headers is not null then excluded.payload_key_id end,
           headers = case when h.headers is not null then excluded.headers end,
           payload = case when h.headers is not null then excluded.payload end
     where excluded.outcome = 'sent' or h.outcome <> 'sent';
  end loop;
end
$$;
