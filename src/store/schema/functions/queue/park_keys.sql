-- Parks the keys of failed messages that hold them, in the transaction that records the failure.
create or replace function inbox.park_keys(positions bigint[])
returns void
language plpgsql
set enable_seqscan = off
as $$
declare
  looked_at timestamptz := clock_timestamp();
begin
  insert into inbox.parked_key as k (queue, tenant, message_key, slot, due_at)
  select distinct on (w.queue, w.tenant, w.message_key, w.slot)
         w.queue, inbox.parked_tenant(w.tenant, w.slot), w.message_key, w.slot, coalesce(w.due_at, looked_at)
    from inbox.waiting w
   where w.position = any (positions) and w.holds_key::int = 1
   order by w.queue, w.tenant, w.message_key, w.slot, w.position
  on conflict (queue, tenant, message_key) do update set due_at = least(k.due_at, excluded.due_at);
end
$$;
