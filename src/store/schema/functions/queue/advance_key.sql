-- Moves a parked key on: its next 500 messages become ready, or it waits for its first one, or it is no longer parked. Returns
-- the first position that became ready. Called by the worker that leases the slot. tenant_name: as in parked_key.
create or replace function inbox.advance_key(queue_name text, tenant_name text, key_name text)
returns bigint
language plpgsql
set enable_seqscan = off
as $$
declare
  looked_at timestamptz := clock_timestamp();
  slot_number smallint;
  own_tenant text;
  head record;
  freed bigint;
begin
  -- Whoever changes a message of this key updates this row after it. Locked here, what is read below is still true when the
  -- row is written.
  select k.slot into slot_number from inbox.parked_key k
   where k.queue = queue_name and k.tenant = tenant_name and k.message_key = key_name for no key update skip locked;
  if not found then
    return null;
  end if;
  own_tenant := substr(tenant_name, length(inbox.parked_tenant('', slot_number)) + 1);
  select w.state, w.due_at, w.source into head
    from inbox.waiting w
   where w.queue = queue_name and w.message_key = key_name and w.tenant between own_tenant and own_tenant and w.slot + 0 = slot_number
     and w.holds_key and w.state <> 'ready'
   order by w.tenant, w.position limit 1;
  if head.state = 'behind' then
    -- Up to the first message of another source, which another worker may have to take.
    with turned as (
      -- A message from a route destination only holds its key to wait in this line.
      update inbox.waiting w set state = 'ready', holds_key = starts_with(w.queue, '>') or not starts_with(w.producer, '>')
       where w.state || '' = 'behind' and w.position = any (array(
         select next.position
           from (select l.position, bool_and(l.state in ('behind', 'ready') and l.source = head.source) over (order by l.position) as free
                   from (select o.position, o.state, o.source from inbox.waiting o
                          where o.queue = queue_name and o.message_key = key_name and o.holds_key
                            and o.tenant between own_tenant and own_tenant and o.slot + 0 = slot_number
                          order by o.tenant, o.position limit 500) l) next
          where next.free))
      returning w.position
    )
    select min(turned.position) into freed from turned;
    update inbox.slot s set passed_to = freed
     where s.queue = queue_name and s.slot = slot_number and s.passed_to > freed;
  elsif head.state is not null then
    update inbox.parked_key k set due_at = coalesce(head.due_at, 'infinity')
     where k.queue = queue_name and k.tenant = tenant_name and k.message_key = key_name
       and (head.due_at is null or head.due_at > looked_at);
  elsif not exists (select from inbox.waiting w
                     where w.queue = queue_name and w.message_key = key_name and w.tenant = own_tenant and w.slot + 0 = slot_number and w.holds_key) then
    -- Whoever stores a message behind the key holds the row "for key share" until the commit.
    perform from inbox.parked_key k
      where k.queue = queue_name and k.tenant = tenant_name and k.message_key = key_name for update skip locked;
    if found and not exists (
      select from inbox.waiting w
       where w.queue = queue_name and w.message_key = key_name and w.tenant = own_tenant and w.slot + 0 = slot_number and w.holds_key) then
      delete from inbox.parked_key k
       where k.queue = queue_name and k.tenant = tenant_name and k.message_key = key_name;
    end if;
  end if;
  return freed;
end
$$;
