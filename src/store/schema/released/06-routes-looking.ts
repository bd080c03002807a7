/** The condition of the index `waiting_source`, for `waiting w`. */
export const isOpenMessage = "w.state in ('ready', 'scheduled') and not starts_with(w.queue, '>')";

/** Part of the step `routes`: finds what a worker can handle in a slot. */
export const lookingBySource = (): string => `
create function inbox.look_for(
  queue_name text, slot_number smallint, most integer, from_position bigint, from_time timestamptz, sources text[],
  out positions bigint[], out first_ready bigint, out first_due timestamptz)
language plpgsql
as $function$
declare
  looked_at timestamptz := clock_timestamp();
  later timestamptz := looked_at + interval '10 seconds';
  start bigint := from_position;
  keys integer := 0;
  parked record;
  seen record;
  blocked bigint[];
begin
  for parked in
    select k.tenant, k.message_key, k.due_at from inbox.parked_key k
     where k.queue = queue_name and k.slot = slot_number and k.due_at >= from_time and k.due_at <= looked_at
       and k.due_at < 'infinity'
     order by k.due_at limit 500
  loop
    keys := keys + 1;
    first_due := coalesce(first_due, parked.due_at);
    start := least(start, inbox.advance_key(queue_name, parked.tenant, parked.message_key));
    if sources is not null then
      -- It is the turn of another handler, which may not be running. The key is due again once that one takes the message.
      update inbox.parked_key k set due_at = later
       where k.queue = queue_name and k.tenant = parked.tenant and k.message_key = parked.message_key and k.due_at <= looked_at
         and (select w.source <> all (sources) and w.state in ('ready', 'scheduled') from inbox.waiting w
               where w.queue = queue_name and w.message_key = parked.message_key and w.tenant = parked.tenant and w.holds_key
               order by w.position limit 1);
    end if;
  end loop;
  if keys = 500 then
    -- Keys that could not move on make room for others.
    update inbox.parked_key k set due_at = looked_at
     where k.queue = queue_name and k.slot = slot_number and k.due_at >= from_time and k.due_at <= parked.due_at;
  end if;
  if start < from_position then
    first_ready := start;
  end if;
  for round in 1..20 loop
    if sources is null then
      -- In one snapshot with the first bundle, because an effect in it may have the same key, and goes first.
      with due as materialized (
        select w.position, w.due_at from inbox.waiting w
         where w.queue = queue_name and w.slot = slot_number and w.state = 'scheduled'
           and w.due_at >= from_time and w.due_at <= looked_at
         order by w.due_at limit most
      ), ready as materialized (
        select w.position from inbox.waiting w
         where w.queue = queue_name and w.slot = slot_number and w.state = 'ready' and w.position >= start
         order by w.position limit most
      ), chosen as (
        select c.position from (select due.position from due union all select ready.position from ready) c
         where c.position < coalesce((select b.position from inbox.effect_bundle b where b.queue = queue_name
                                       order by b.position limit 1), 9223372036854775807)
         order by 1 limit most
      )
      select (select array_agg(c.position) from chosen c) as positions, (select min(r.position) from ready r) as ready,
             (select min(d.due_at) from due d) as due
        into seen;
    else
      -- By waiting_source, so that the backlog of another source is not read. The marks are those of all sources.
      with chosen as (
        select c.position from unnest(sources) as s (name)
         cross join lateral (
           (select w.position from inbox.waiting w
             where w.queue = queue_name and w.source = s.name and w.slot = slot_number and ${isOpenMessage}
               and w.due_at >= from_time and w.due_at <= looked_at
             order by w.due_at limit most)
           union all
           (select w.position from inbox.waiting w
             where w.queue = queue_name and w.source = s.name and w.slot = slot_number and ${isOpenMessage}
               and w.due_at is null and w.position >= start
             order by w.due_at, w.position limit most)) c
         order by 1 limit most
      )
      select (select array_agg(c.position) from chosen c) as positions,
             (select w.position from inbox.waiting w
               where w.queue = queue_name and w.slot = slot_number and w.state = 'ready' and w.position >= start
               order by w.position limit 1) as ready,
             (select w.due_at from inbox.waiting w
               where w.queue = queue_name and w.slot = slot_number and w.state = 'scheduled'
                 and w.due_at >= from_time and w.due_at <= looked_at
               order by w.due_at limit 1) as due
        into seen;
      -- An earlier message of another source goes first, even if nothing has failed. So it begins to hold its key.
      update inbox.waiting w set holds_key = true
       where w.position = any (array(
         select unnest(k.others)
           from (select array_agg(o.position) filter (where o.source <> all (sources)) as others
                   from inbox.waiting o
                  where o.queue = queue_name and o.slot = slot_number and o.state = 'ready' and o.position >= start
                    and o.position <= (select max(p) from unnest(seen.positions) p) and o.message_key is not null
                  group by o.tenant, o.message_key
                 having min(o.position) filter (where o.source <> all (sources))
                        < max(o.position) filter (where o.source = any (sources))) k))
         and not w.holds_key;
    end if;
    positions := seen.positions;
    first_ready := least(first_ready, seen.ready);
    first_due := least(first_due, seen.due);
    -- One probe of an index that is empty while nothing fails.
    if positions is null or not exists (select from inbox.waiting w where w.queue = queue_name and w.holds_key) then
      return;
    end if;
    -- One probe of waiting_line for each key, which ends at the last chosen message, however long the line is.
    with lines as materialized (
      select o.tenant, o.message_key, array_agg(o.position) as chosen, max(o.position) as last
        from inbox.waiting o
       where o.position = any (positions) and o.message_key is not null
       group by o.tenant, o.message_key
    ), obstacles as materialized (
      select l.chosen,
             (select w.position from inbox.waiting w
               where w.queue = queue_name and w.message_key = l.message_key and w.tenant = l.tenant and w.holds_key
                 and w.position < l.last and (w.state <> 'ready' or w.source <> all (sources)) and w.position <> all (l.chosen)
               order by w.position limit 1) as position
        from lines l
    )
    select array_agg(c.position) into blocked
      from obstacles o cross join unnest(o.chosen) as c (position)
     where c.position > o.position;
    for parked in
      select distinct o.tenant, o.message_key from inbox.waiting o where o.position = any (positions) and o.holds_key
    loop
      update inbox.parked_key k set due_at = looked_at
       where k.queue = queue_name and k.tenant = parked.tenant and k.message_key = parked.message_key
         and k.due_at > looked_at;
    end loop;
    if blocked is null then
      return;
    end if;
    -- Rows that a worker with an earlier lease still has in its transaction are left out, not waited for.
    with free as (
      select b.position from inbox.waiting b where b.position = any (blocked) for update skip locked
    ), turned as (
      update inbox.waiting w set state = 'behind', due_at = null, holds_key = true
        from free where w.position = free.position
      returning w.tenant, w.message_key
    )
    insert into inbox.parked_key (queue, tenant, message_key, slot, due_at)
    select distinct queue_name, t.tenant, t.message_key, slot_number, looked_at from turned t
    on conflict (queue, tenant, message_key) do nothing;
    positions := array(select unnest(positions) except select unnest(blocked));
    if cardinality(positions) > 0 then
      return;
    end if;
  end loop;
end
$function$;
comment on function inbox.look_for is
  'What can be handled now in a slot that the caller has locked, of these sources or of all (null). Null: nothing. Empty: there is more to look through. Messages whose key waits are moved behind it, once.';

-- For calls of take that are running during the migration.
create or replace function inbox.look(
  queue_name text, slot_number smallint, most integer, from_position bigint, from_time timestamptz,
  out positions bigint[], out first_ready bigint, out first_due timestamptz)
language sql
as $function$
  select * from inbox.look_for(queue_name, slot_number, most, from_position, from_time, null)
$function$;

create or replace function inbox.advance_key(queue_name text, tenant_name text, key_name text) returns bigint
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
  select w.state, w.due_at, w.source into head
    from inbox.waiting w
   where w.queue = queue_name and w.message_key = key_name and w.tenant = tenant_name and w.holds_key and w.state <> 'ready'
   order by w.position limit 1;
  if head.state = 'behind' then
    -- Up to the first message of another source, which another worker may have to take.
    with turned as (
      update inbox.waiting w set state = 'ready'
        from (select l.position, bool_and(l.state in ('behind', 'ready') and l.source = head.source) over (order by l.position) as free
                from (select o.position, o.state, o.source from inbox.waiting o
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
`;
