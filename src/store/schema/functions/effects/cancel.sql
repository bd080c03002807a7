-- Cancels an effect in the current transaction. After the commit no relay takes it again. Returns cancelled only if it has never
-- arrived and never will. proof: as for send.
create or replace function inbox.cancel(proof text, queue_name text, identity uuid, bundled_id text)
returns text
language plpgsql
set jit = off
as $$
declare
  seen record;
  effect inbox.waiting;
begin
  seen := inbox.lock_unsent(proof, queue_name, identity, bundled_id);
  effect := seen.effect;
  if seen.standing = 'locked' then
    perform inbox.withdraw(effect.position, seen.is_lost);
  end if;
  if seen.standing in ('locked', 'in-hand') then
    perform inbox.leave_to_relay(effect, seen.standing = 'in-hand');
  end if;
  return case when seen.standing = 'unknown' then 'unknown'
              when seen.standing = 'sent' then 'already-sent'
              when seen.standing = 'in-hand' or seen.unclear then 'may-have-been-sent'
              else 'cancelled' end;
end
$$;
