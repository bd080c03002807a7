-- Cancels an effect in the current transaction. After the commit no relay takes it again. Returns cancelled only if it has never
-- arrived and never will. proof: as for send. A resend is a person's decision, so only a person stops it.
create or replace function inbox.cancel_by(proof text, queue_name text, identity uuid, bundled_id text, who text, is_person bool)
returns text
language plpgsql
as $$
declare
  seen record;
  effect inbox.waiting;
  new_id uuid;
begin
  seen := inbox.lock_unsent(proof, queue_name, identity, bundled_id);
  if seen.standing in ('ended', 'unknown') and inbox.cancel_expired(queue_name, identity, who) then
    seen := inbox.lock_unsent(proof, queue_name, identity, bundled_id);
  end if;
  effect := seen.effect;
  if effect.source = '(resend)' and not is_person then
    return 'already-sent';
  elsif seen.standing = 'in-hand' then
    new_id := gen_random_uuid();
    insert into inbox.cancellation (id, position, queue, slot, pending, tenant, message_key, cancelled_by, digest)
    values (new_id, effect.position, effect.queue, effect.slot, true, effect.tenant, effect.message_key, who, effect.digest);
  elsif seen.standing = 'locked' or effect.source = '(resend)' then
    perform inbox.withdraw_by(queue_name, effect.position, seen.is_lost, who);
    perform inbox.leave_to_relay(effect, false);
  end if;
  return case when seen.standing = 'unknown' then 'unknown'
              when seen.standing = 'sent' or effect.source = '(resend)' then 'already-sent'
              when seen.standing = 'in-hand' or seen.unclear then 'may-have-been-sent'
              else 'cancelled' end;
end
$$;
