-- If the clock of the database went back, moves leases and delays back as well, so that they last as long as they should.
create or replace function inbox.follow_clock(queue_name text, lease_ms int)
returns void
language plpgsql
set enable_seqscan = off
as $$
declare
  looked_at timestamptz;
  gone_back interval;
  latest timestamptz;
begin
  for round in 1..2 loop
    looked_at := clock_timestamp();
    select max(greatest(s.taken_at, s.next_at, s.whole_at)) - looked_at into gone_back
      from inbox.slot s where s.queue = queue_name;
    if coalesce(gone_back, '0') < interval '1 second' then
      return;
    end if;
    -- Another worker may have done the rest in the meantime, so look once more under the lock.
    perform from inbox.slot s where s.queue = queue_name order by s.slot for no key update;
  end loop;
  -- Citus may have no generic plan for the rest.
  perform pg_catalog.set_config('plan_cache_mode', 'auto', true);
  -- Leases that were taken after the clock went back are not longer than they should be.
  latest := looked_at + lease_ms * interval '1 millisecond';
  update inbox.slot s set leased_until = b.leased_until
    from (select o.slot, o.leased_until - gone_back as leased_until from inbox.slot o
           where o.queue = queue_name and o.leased_until > latest offset 0) b
   where s.queue = queue_name and s.slot = b.slot;
  update inbox.slot s
     set taken_at = b.taken_at, whole_at = '-infinity', due_from = '-infinity', next_due = '-infinity', next_at = looked_at
    from (select o.slot, o.taken_at - gone_back as taken_at from inbox.slot o where o.queue = queue_name offset 0) b
   where s.queue = queue_name and s.slot = b.slot;
  update inbox.waiting w set due_at = b.due_at
    from (select o.position, o.due_at - gone_back as due_at from inbox.waiting o
           where o.queue = queue_name and o.state = 'scheduled' for update skip locked) b
   where w.position = b.position;
  update inbox.parked_key k set due_at = b.due_at
    from (select o.tenant, o.message_key, o.due_at - gone_back as due_at from inbox.parked_key o
           where o.queue = queue_name and o.due_at < 'infinity' for no key update) b
   where k.queue = queue_name and k.tenant = b.tenant and k.message_key = b.message_key;
  update inbox.worker w set lease_until = b.lease_until
    from (select o.id, o.source, o.lease_until - gone_back as lease_until from inbox.worker o
           where o.queue = queue_name and o.lease_until > latest for no key update) b
   where w.queue = queue_name and w.id = b.id and w.source = b.source;
end
$$;
