/** The functions that keep messages with the same key in order after one of them has failed. */
export const keysSchema = `
create function inbox.park_keys(positions bigint[]) returns void
language plpgsql
as $function$
declare
  looked_at timestamptz := clock_timestamp();
begin
  insert into inbox.parked_key as k (queue, tenant, message_key, slot, due_at)
  select distinct on (w.queue, w.tenant, w.message_key)
         w.queue, w.tenant, w.message_key, w.slot, coalesce(w.due_at, looked_at)
    from inbox.waiting w
   where w.position = any (positions) and w.holds_key
   order by w.queue, w.tenant, w.message_key, w.position
  on conflict (queue, tenant, message_key) do update set due_at = least(k.due_at, excluded.due_at);
end
$function$;
comment on function inbox.park_keys is
  'Parks the keys of failed messages that hold them, in the transaction that records the failure.';

create function inbox.look_again(positions bigint[]) returns void
language plpgsql
as $function$
declare
  looked_at timestamptz;
begin
  -- Everyone who locks several slots does so in this order.
  perform from inbox.slot s
    where (s.queue, s.slot) in (select w.queue, w.slot from inbox.waiting w where w.position = any (positions))
    order by s.queue, s.slot for no key update;
  looked_at := clock_timestamp();
  update inbox.slot s
     set ready_from = least(s.ready_from, moved.first), next_ready = least(s.next_ready, moved.first),
         due_from = least(s.due_from, moved.due), next_due = least(s.next_due, moved.due)
    from (select w.queue, w.slot, min(w.position) filter (where w.state = 'ready') as first, min(w.due_at) as due
            from inbox.waiting w where w.position = any (positions) group by w.queue, w.slot) moved
   where s.queue = moved.queue and s.slot = moved.slot;
  update inbox.parked_key k set due_at = looked_at
    from inbox.waiting w
   where w.position = any (positions) and k.queue = w.queue and k.tenant = w.tenant and k.message_key = w.message_key
     and k.due_at > looked_at;
end
$function$;
comment on function inbox.look_again is
  'Makes workers look at these messages and their keys again. For everyone who changes a waiting message outside the worker that leases its slot: decisions, repairs, and "retry now". Call it after the change, in the same transaction.';

create function inbox.advance_key(queue_name text, tenant_name text, key_name text) returns bigint
language plpgsql
as $function$
declare
  looked_at timestamptz := clock_timestamp();
  head record;
  freed bigint;
begin
  -- Whoever changes a message of this key updates this row after it. Locked here, what is read below is still true when the
  -- row is written.
  perform from inbox.parked_key k
    where k.queue = queue_name and k.tenant = tenant_name and k.message_key = key_name for no key update skip locked;
  if not found then
    return null;
  end if;
  select w.state, w.due_at into head
    from inbox.waiting w
   where w.queue = queue_name and w.message_key = key_name and w.tenant = tenant_name and w.holds_key and w.state <> 'ready'
   order by w.position limit 1;
  if head.state = 'behind' then
    with turned as (
      update inbox.waiting w set state = 'ready'
        from (select l.position, bool_and(l.state in ('behind', 'ready')) over (order by l.position) as free
                from (select o.position, o.state from inbox.waiting o
                       where o.queue = queue_name and o.message_key = key_name and o.tenant = tenant_name and o.holds_key
                       order by o.position limit 500) l) next
       where next.free and w.position = next.position and w.state = 'behind'
      returning w.position
    )
    select min(turned.position) into freed from turned;
  elsif head.state is not null then
    update inbox.parked_key k set due_at = coalesce(head.due_at, 'infinity')
     where k.queue = queue_name and k.tenant = tenant_name and k.message_key = key_name
       and (head.due_at is null or head.due_at > looked_at);
  elsif not exists (select from inbox.waiting w
                     where w.queue = queue_name and w.message_key = key_name and w.tenant = tenant_name and w.holds_key) then
    -- Whoever stores a message behind the key holds the row "for key share" until the commit.
    perform from inbox.parked_key k
      where k.queue = queue_name and k.tenant = tenant_name and k.message_key = key_name for update skip locked;
    if found and not exists (
      select from inbox.waiting w
       where w.queue = queue_name and w.message_key = key_name and w.tenant = tenant_name and w.holds_key) then
      delete from inbox.parked_key k
       where k.queue = queue_name and k.tenant = tenant_name and k.message_key = key_name;
    end if;
  end if;
  return freed;
end
$function$;
comment on function inbox.advance_key is
  'Moves a parked key on: its next 500 messages become ready, or it waits for its first one, or it is no longer parked. Returns the first position that became ready. Called by the worker that leases the slot.';
`;
