-- Marks an effect that has expired as cancelled in its history, so that no renewal sends it. Returns whether there was one. A renewal
-- may have committed just before, so look at the effect again then.
create or replace function inbox.cancel_expired(queue_name text, identity uuid, who text)
returns boolean
language plpgsql
set enable_seqscan = off
as $$
begin
  -- A role needs no privileges on the history unless the destination has one.
  if not exists (select from inbox.declared_route d where d.consumer = queue_name and d.keeps_effects is not null) then
    return false;
  end if;
  update inbox.inbox_history h set outcome = 'cancelled', ended_by = who where h.digest = identity and h.outcome = 'expired';
  return found;
end
$$;
