-- Says of each of these rows of a destination's history whether it can be sent again: queued, erased, expired, waiting, or reused if a later
-- request has its id. Unless it is a dry run, it queues those that can, in their order. families and reserved: as in effect_key. At read committed.
create or replace function inbox.resend_effects(
  digests uuid[], sources text[], prints text[], families uuid[], reserved uuid[], counted_at timestamptz, is_dry_run bool
)
returns text[]
language plpgsql
set enable_seqscan = off
set plan_cache_mode = force_generic_plan
as $$
declare
  now_at constant timestamptz := clock_timestamp();
  blocks bigint[];
  answers text[] := '{}';
  h inbox.inbox_history;
  known record;
  last_sent_at timestamptz;
  new_position bigint;
  new_slot smallint;
begin
  if not is_dry_run then
    -- An erasure or a second resend waits here, and then sees the queued effects. The cleanup of ids waits for the second lock.
    perform from inbox.inbox_history o where o.digest = any (digests) order by o.digest for update;
    perform from inbox.effect f where f.digest = any (digests) order by f.digest for update;
    blocks := inbox.new_positions(cardinality(digests));
  end if;
  for n in 1 .. cardinality(digests) loop
    select o.* into h from inbox.inbox_history o
     where o.digest = digests[n] and o.source || '' = sources[n] and o.fingerprint = decode(prints[n], 'hex') and o.outcome = 'sent';
    select f.requested_at, (select w.state from inbox.waiting w where w.position = f.position) as state,
           exists (select from inbox.attempt a where a.digest = f.digest and a.at > counted_at offset 0) as was_waiting
      into known
      from inbox.effect f where f.digest = digests[n];
    select max(o.handled_at) into last_sent_at
      from (select o.handled_at, o.outcome from inbox.inbox_history o where o.digest = digests[n] offset 0) o where o.outcome = 'sent';
    answers[n] := case when h.headers is null then 'erased'
                       when h.expires_at <= now_at then 'expired'
                       when greatest(known.requested_at, last_sent_at) > h.handled_at then 'reused'
                       when known.state <> 'discarded' or known.was_waiting then 'waiting'
                       else 'queued' end;
    continue when is_dry_run or answers[n] <> 'queued';
    new_position := inbox.position_in(blocks, n);
    new_slot := inbox.first_slot(h.consumer, h.producer) + inbox.slot_of(h.message_key, h.digest);
    if known.requested_at is not null then
      update inbox.effect f set position = new_position where f.digest = h.digest;
    else
      -- The cleanup has deleted its id. It gets back what keeps it sent, and under the same idempotency key.
      insert into inbox.effect (digest, position, requested_at, fingerprint, is_declared)
      values (h.digest, new_position, h.handled_at, h.fingerprint, true);
      insert into inbox.attempt (at, position, digest, queue, outcome, tenant, producer, message_id)
      values (h.handled_at, 0, h.digest, h.consumer, 'sent', h.tenant, h.producer, h.message_id);
      perform inbox.restore_key(h.digest, families[n], reserved[n], h.shares_id);
    end if;
    insert into inbox.waiting
      (position, queue, slot, source, expires_at, digest, tenant, producer, message_id, message_key, message_type, message_time, headers,
       payload, payload_key_id, fingerprint, fingerprint_mode)
    values (new_position, h.consumer, new_slot, '(resend)', h.expires_at, h.digest, h.tenant, h.producer, h.message_id, h.message_key,
            h.message_type, h.message_time, h.headers, h.payload, h.payload_key_id, h.fingerprint, nullif(h.fingerprint_mode, ''));
  end loop;
  return answers;
end
$$;
