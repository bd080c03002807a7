-- Makes workers look at these messages and their keys again. For everyone who changes a waiting message outside the worker that
-- leases its slot: decisions, repairs, and "retry now". Call it after the change, in the same transaction.
create or replace function inbox.look_again(positions bigint[])
returns void
language plpgsql
set enable_seqscan = off
as $$
declare
  looked_at timestamptz;
  parked record;
begin
  -- Everyone who locks several slots does so in this order.
  perform from inbox.slot s
    where (s.queue, s.slot) in (select w.queue, w.slot from inbox.waiting w where w.position = any (positions))
    order by s.queue, s.slot for no key update;
  looked_at := clock_timestamp();
  update inbox.slot s
     set ready_from = least(s.ready_from, moved.first), next_ready = least(s.next_ready, moved.first),
         due_from = least(s.due_from, moved.due), next_due = least(s.next_due, moved.due),
         passed_to = case when s.passed_to > moved.first then moved.first else s.passed_to end
    from (select w.queue, w.slot, min(w.position) filter (where w.state = 'ready') as first, min(w.due_at) as due
            from inbox.waiting w where w.position = any (positions) group by w.queue, w.slot) moved
   where s.queue = moved.queue and s.slot = moved.slot;
  for parked in
    select distinct w.queue, inbox.parked_tenant(w.tenant, w.slot) as tenant, w.message_key from inbox.waiting w
     where w.position = any (positions)
       and (select k.due_at from inbox.parked_key k
             where k.queue = w.queue and k.tenant = inbox.parked_tenant(w.tenant, w.slot) and k.message_key = w.message_key) > looked_at
  loop
    update inbox.parked_key k set due_at = looked_at
     where k.queue = parked.queue and k.tenant = parked.tenant and k.message_key = parked.message_key and k.due_at > looked_at;
  end loop;
end
$$;
