-- Notes what is left to do after a cancellation or a replacement, if anything.
create or replace function inbox.leave_to_relay(effect record, is_pending bool)
returns void
language plpgsql
as $$
declare
  new_id constant uuid := gen_random_uuid();
begin
  if is_pending or effect.holds_key then
    insert into inbox.cancellation (id, position, queue, slot, pending, tenant, message_key)
    values (new_id, effect.position, effect.queue, effect.slot, is_pending, effect.tenant, effect.message_key);
  end if;
end
$$;
