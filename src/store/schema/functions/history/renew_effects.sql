-- Says of each of these effects whether it had expired unsent by counted_at, and can get a new lifetime: queued, erased, waiting if it has
-- one already, reused if it has ended in another way since or a resultRoute has got its fate, or later if it had not expired by then.
-- With a lifetime in milliseconds, it renews those that can. families and reserved: as in effect_key. At read committed.
create or replace function inbox.renew_effects(digests uuid[], families uuid[], reserved uuid[], counted_at timestamptz, lifetime bigint)
returns text[]
language plpgsql
set enable_seqscan = off
as $$
declare
  now_at constant timestamptz := clock_timestamp();
  expires constant timestamptz := now_at + lifetime * interval '1 millisecond';
  answers text[] := '{}';
  queued bigint[] := '{}';
  positions bigint[];
  h inbox.inbox_history;
  w inbox.waiting;
  f inbox.effect;
  new_slot smallint;
  last_outcome text;
begin
  while lifetime is not null loop
    begin
      -- A relay locks slots and then rows. In the other order, look_again below would deadlock with it.
      perform from inbox.slot s
        where (s.queue, s.slot % 64) in (select o.consumer, inbox.slot_of(o.message_key, o.digest) from inbox.inbox_history o where o.digest = any (digests)
                                    union all
                                    select o.queue, o.slot % 64 from inbox.waiting o
                                     where o.position = any (array(select e.position from inbox.effect e where e.digest = any (digests))))
        order by s.queue, s.slot for no key update;
      -- The first two as in resend_effects.
      perform from inbox.inbox_history o where o.digest = any (digests) for update nowait;
      perform from inbox.effect o where o.digest = any (digests) for update nowait;
      positions := array(select o.position from inbox.effect o where o.digest = any (digests));
      perform from inbox.waiting o where o.position = any (positions) for no key update nowait;
      exit;
    exception when lock_not_available then
      -- An application's open transaction may have cancelled one of them. All locks are released here, so that no relay waits for it too.
      perform pg_sleep(0.2);
    end;
  end loop;
  for n in 1 .. cardinality(digests) loop
    select o.* into f from inbox.effect o where o.digest = digests[n];
    select o.* into w from inbox.waiting o where o.position = f.position;
    select o.* into h from (select * from inbox.inbox_history o where o.digest = digests[n] offset 0) o order by o.handled_at desc limit 1;
    select a.outcome into last_outcome from inbox.attempt a where a.digest = digests[n] order by a.at desc limit 1;
    answers[n] := case when w.state in ('ready', 'scheduled', 'behind') and w.expires_at <= counted_at and w.source = '' then 'queued'
                       when w.state <> 'discarded' then 'waiting'
                       when h.outcome is distinct from 'expired' or f.requested_at > h.handled_at or last_outcome <> 'expired' then 'reused'
                       when (inbox.result_route_at(h.consumer, h.producer, h.handled_at)).source is not null then 'reused'
                       when h.expires_at > counted_at then 'later'
                       when h.headers is null then 'erased'
                       else 'queued' end;
    continue when lifetime is null or answers[n] <> 'queued';
    if w.position is not null then
      update inbox.waiting o set expires_at = expires where o.position = w.position;
      insert into inbox.attempt (at, position, digest, queue, outcome, tenant, producer, message_id, code, result)
      values (now_at, w.position, w.digest, w.queue, 'failed', w.tenant, w.producer, w.message_id, 'renewed', 'not accepted');
      continue;
    end if;
    if f.position is null then
      -- The cleanup has deleted its id.
      f.position := inbox.position_in(inbox.new_positions(1), 1);
      insert into inbox.effect (digest, position, requested_at, fingerprint, is_declared) values (h.digest, f.position, now_at, h.fingerprint, true);
      perform inbox.restore_key(h.digest, families[n], reserved[n], h.shares_id);
    end if;
    -- A cancellation whose snapshot is older than this renewal fails on that row.
    update inbox.inbox_history o set outcome = o.outcome where o.digest = h.digest;
    -- Every release takes an effect with such an attempt for ended.
    delete from inbox.attempt a where a.digest = h.digest and a.outcome = 'expired';
    last_outcome := case when h.may_have_arrived then 'ambiguous' else 'failed' end;
    insert into inbox.attempt (at, position, digest, queue, outcome, tenant, producer, message_id, code, result)
    values (now_at, f.position, h.digest, h.consumer, last_outcome, h.tenant, h.producer, h.message_id, 'renewed', 'not accepted');
    new_slot := inbox.first_slot(h.consumer, h.producer) + inbox.slot_of(h.message_key, h.digest);
    -- It gets its old position and holds its key, so that it goes before the later effects that still wait.
    insert into inbox.waiting
      (position, queue, slot, state, holds_key, due_at, expires_at, digest, tenant, producer, message_id, message_key, message_type,
       message_time, headers, payload, payload_key_id, fingerprint, fingerprint_mode)
    values (f.position, h.consumer, new_slot, 'scheduled', h.message_key is not null, now_at, expires, h.digest, h.tenant, h.producer,
            h.message_id, h.message_key, h.message_type, h.message_time, h.headers, h.payload, h.payload_key_id, h.fingerprint,
            nullif(h.fingerprint_mode, ''));
    queued := queued || f.position;
  end loop;
  if cardinality(queued) > 0 then
    perform inbox.look_again(queued);
    perform inbox.park_keys(queued);
  end if;
  return answers;
end
$$;
