-- Gives an effect that has never arrived another body and time, in the current transaction. It keeps its place among the effects
-- of its key. The table effect keeps the first fingerprint, so a copy of the first request changes nothing. cause and own_cause:
-- see waiting.replaced_for. delay: as for send.
create or replace function inbox.replace_effect(
  proof text, queue_name text, identity uuid, bundled_id text, new_key text, new_type text, new_time text, new_headers text,
  new_payload bytea, new_key_id text, new_fingerprint bytea, delay bigint, lifetime bigint, cause uuid, own_cause uuid
)
returns text
language plpgsql
set enable_seqscan = off
as $$
declare
  seen record;
  effect inbox.waiting;
  now_at timestamptz;
  due timestamptz;
  expires timestamptz;
begin
  seen := inbox.lock_unsent(proof, queue_name, identity, bundled_id);
  -- The caller is told that it will never be sent, and may request another in its place.
  if seen.standing = 'ended' and not seen.unclear and inbox.cancel_expired(queue_name, identity, null) then
    seen := inbox.lock_unsent(proof, queue_name, identity, bundled_id);
  end if;
  effect := seen.effect;
  if effect.source = '(resend)' or seen.standing = 'sent' then
    return 'already-sent';
  elsif seen.standing in ('locked', 'in-hand') and new_key is not null and new_key is distinct from effect.message_key then
    return 'other-key';
  elsif seen.standing = 'unknown' then
    return 'unknown';
  elsif seen.standing = 'in-hand' or seen.unclear then
    return 'may-have-been-sent';
  elsif seen.standing = 'ended'
     or exists (select from inbox.cancellation c
                 where c.queue = queue_name and c.slot = effect.slot and c.position = effect.position and c.pending) then
    return 'cancelled';
  elsif cause = any (effect.replaced_for) and own_cause <> all (effect.replaced_for) then
    -- Another version has done it for this message, and perhaps for later messages since.
    return 'replaced';
  end if;
  if cause is not null and own_cause <> all (coalesce(effect.replaced_for, '{}')) then
    effect.replaced_for := (array[cause, own_cause] || effect.replaced_for)[1:2000];
  end if;
  if effect.state = 'quarantined' then
    perform inbox.close_entry(effect.position, 'retry', 'The effect was replaced.');
  end if;
  insert into inbox.replacement (digest) values (identity) on conflict do nothing;
  if new_key is not null then
    effect.inherits_key := null;
  end if;
  now_at := clock_timestamp();
  due := now_at + coalesce(abs(delay), 0) * interval '1 millisecond';
  expires := now_at + lifetime * interval '1 millisecond';
  new_time := coalesce(new_time, inbox.iso_time(due));
  -- Scheduled even without a delay: the marks of its slot may have passed its position.
  update inbox.waiting w
     set state = 'scheduled', due_at = due, expires_at = expires, attempts = 0, inherits_key = effect.inherits_key,
         holds_key = w.message_key is not null and (delay < 0 or effect.inherits_key) is not true, deferrals = 0, last_failed_at = null,
         last_code = null, last_error = null, message_type = new_type, message_time = new_time,
         headers = new_headers, payload = new_payload, payload_key_id = new_key_id,
         fingerprint = new_fingerprint, replaced_for = effect.replaced_for
   where w.position = effect.position;
  -- None of them has arrived. They would count against retry.maxElapsedMs of the new body.
  delete from inbox.attempt a where a.digest = identity;
  perform inbox.leave_to_relay(effect, false);
  return 'replaced';
end
$$;
