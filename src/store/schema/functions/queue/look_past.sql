-- What can be handled now in a slot that the caller has locked, of these sources or of all (null). For a destination, sources
-- names the tenants to pass over. Null: nothing. Empty: there is more to look through. Messages whose key waits are moved behind
-- it, once. If the caller leases the slot already, it names the lines that are busy and the rows in hand, and skip_to is the answer
-- of pass_over. Otherwise these three are null.
create or replace function inbox.look_past(
  queue_name text, slot_number smallint, most int, from_position bigint, from_time timestamptz, sources text[],
  busy bigint[], hand bigint[], skip_to bigint,
  out positions bigint[], out first_ready bigint, out first_due timestamptz
)
returns record
language plpgsql
set enable_sort = off
set enable_seqscan = off
set plan_cache_mode = force_generic_plan
as $$
declare
  looked_at timestamptz := clock_timestamp();
  later timestamptz := looked_at + interval '10 seconds';
  start bigint := from_position;
  free_from bigint := coalesce(skip_to, from_position);
  freed bigint;
  keys integer := 0;
  -- Each parked key costs three statements, so not many more are moved on than can be taken.
  most_keys constant integer := least(500, greatest(32, 2 * most));
  tenant_from constant integer := length(inbox.parked_tenant('', slot_number)) + 1;
  parked record;
  seen record;
  blocked bigint[];
  passed text[];
begin
  -- Effects have no sources. For them, the list names the tenants to pass over.
  if starts_with(queue_name, '>') then
    passed := sources;
    sources := null;
  end if;
  for parked in
    select k.tenant, k.message_key, k.due_at from inbox.parked_key k
     where k.queue = queue_name and k.slot = slot_number and k.due_at >= from_time and k.due_at <= looked_at
       and k.due_at < 'infinity' and (busy is null or inbox.line_of(substr(k.tenant, tenant_from), k.message_key, 0) <> all (busy))
     order by k.due_at limit most_keys
  loop
    -- Citus has no generic plan for some of the statements that move keys. The setting ends with this function.
    perform pg_catalog.set_config('plan_cache_mode', 'auto', true);
    keys := keys + 1;
    first_due := coalesce(first_due, parked.due_at);
    freed := inbox.advance_key(queue_name, parked.tenant, parked.message_key);
    start := least(start, freed);
    free_from := least(free_from, freed);
    if sources is not null then
      -- It is the turn of another handler, which may not be running. The key is due again once that one takes the message.
      update inbox.parked_key k set due_at = later
       where k.queue = queue_name and k.tenant = parked.tenant and k.message_key = parked.message_key and k.due_at <= looked_at
         and (select w.source <> all (sources) and w.state in ('ready', 'scheduled') from inbox.waiting w
               where w.queue = queue_name and w.message_key = parked.message_key and w.holds_key
                 and w.tenant between parked.tenant and parked.tenant
               order by w.tenant, w.position limit 1);
    end if;
  end loop;
  if keys = most_keys then
    -- Keys that could not move on make room for others.
    update inbox.parked_key k set due_at = looked_at
     where k.queue = queue_name and k.slot = slot_number and k.due_at >= from_time and k.due_at <= parked.due_at
       and k.due_at < 'infinity';
  end if;
  if start < from_position then
    first_ready := start;
  end if;
  if busy is not null then
    -- The marks must not pass the rows and the parked keys of busy lines, which the search leaves out.
    select least(first_ready, (select w.position from inbox.waiting w
                                where w.queue = queue_name and w.state = 'ready' and (w.slot, w.position) >= (slot_number, start)
                                  and w.slot <= slot_number
                                order by w.slot, w.position limit 1)),
           least(first_due, (select w.due_at from inbox.waiting w
                              where w.queue = queue_name and w.slot = slot_number and w.state = 'scheduled'
                                and w.due_at >= from_time and w.due_at <= looked_at
                              order by w.due_at limit 1),
                            (select k.due_at from inbox.parked_key k
                              where k.queue = queue_name and k.slot = slot_number and k.due_at >= from_time and k.due_at <= looked_at
                                and k.due_at < 'infinity'
                              order by k.due_at limit 1))
      into first_ready, first_due;
  end if;
  for round in 1..20 loop
    if passed is not null then
      -- As the next case. A key belongs to one tenant, so no effect overtakes another of its key. The marks are those of all tenants.
      -- By waiting_tenant, in the gaps between the passed names, so that their effects are not read. name || chr(1) is the next name.
      with effects as not materialized (
        select w.tenant, coalesce(w.due_at, '-infinity') as due, w.position from inbox.waiting w
         where w.queue = queue_name and w.slot = slot_number and w.state in ('ready', 'scheduled') and starts_with(w.queue, '>')
           and (busy is null or inbox.line_of(w.tenant, w.message_key, w.position) <> all (busy) and w.position <> all (hand))
      ), gaps as (
        select lag(p.name || chr(1), 1, '') over (order by p.name collate "C") as low, p.name as high
          from unnest(array_append(passed, null)) as p (name)
      ), tenants as (
        select distinct t.tenant from gaps g
         cross join lateral (
           (select e.tenant from effects e where e.tenant >= g.low and e.tenant < g.high and e.due <= looked_at
             order by e.tenant, e.due limit most)
           union all
           (select e.tenant from effects e where e.tenant >= g.low and g.high is null and e.due <= looked_at
             order by e.tenant, e.due limit most)) t
      ), chosen as (
        select c.position from tenants t
         cross join lateral (
           (select e.position from effects e
             where e.tenant = t.tenant and e.due > '-infinity' and e.due >= from_time and e.due <= looked_at
             order by e.due, e.position limit most)
           union all
           -- The ready ones. With "due =", the planner could get the order from the primary key, and read the backlog.
           (select e.position from effects e where e.tenant = t.tenant and e.due <= '-infinity' and e.position >= free_from
             order by e.due, e.position limit most)) c
         where c.position < coalesce((select b.position from inbox.effect_bundle b where b.queue = queue_name
                                       order by b.position limit 1), 9223372036854775807)
         order by 1 limit most
      )
      select (select array_agg(c.position) from chosen c) as positions,
             (select w.position from inbox.waiting w
               where w.queue = queue_name and w.state = 'ready' and (w.slot, w.position) >= (slot_number, start) and w.slot <= slot_number
               order by w.slot, w.position limit 1) as ready,
             (select w.due_at from inbox.waiting w
               where w.queue = queue_name and w.slot = slot_number and w.state = 'scheduled'
                 and w.due_at >= from_time and w.due_at <= looked_at
               order by w.due_at limit 1) as due
        into seen;
    elsif sources is null then
      -- In one snapshot with the first bundle, because an effect in it may have the same key, and goes first.
      with due as materialized (
        select w.position, w.due_at from inbox.waiting w
         where w.queue = queue_name and w.slot = slot_number and w.state = 'scheduled'
           and w.due_at >= from_time and w.due_at <= looked_at
           and (busy is null or inbox.line_of(w.tenant, w.message_key, w.position) <> all (busy) and w.position <> all (hand))
         order by w.due_at limit most
      ), ready as materialized (
        select w.position from inbox.waiting w
         where w.queue = queue_name and w.state = 'ready' and (w.slot, w.position) >= (slot_number, free_from) and w.slot <= slot_number
           and (busy is null or inbox.line_of(w.tenant, w.message_key, w.position) <> all (busy) and w.position <> all (hand))
         order by w.slot, w.position limit most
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
             where w.queue = queue_name and w.source = s.name and w.slot = slot_number and w.state in ('ready', 'scheduled') and not starts_with(w.queue, '>')
               and w.due_at >= from_time and w.due_at <= looked_at
               and (busy is null or inbox.line_of(w.tenant, w.message_key, w.position) <> all (busy) and w.position <> all (hand))
             order by w.due_at limit most)
           union all
           (select w.position from inbox.waiting w
             where w.queue = queue_name and w.source = s.name and w.slot = slot_number and w.state in ('ready', 'scheduled') and not starts_with(w.queue, '>')
               and w.due_at is null and w.position >= free_from
               and (busy is null or inbox.line_of(w.tenant, w.message_key, w.position) <> all (busy) and w.position <> all (hand))
             order by w.due_at, w.position limit most)) c
         order by 1 limit most
      )
      select (select array_agg(c.position) from chosen c) as positions,
             (select w.position from inbox.waiting w
               where w.queue = queue_name and w.state = 'ready' and (w.slot, w.position) >= (slot_number, start) and w.slot <= slot_number
               order by w.slot, w.position limit 1) as ready,
             (select w.due_at from inbox.waiting w
               where w.queue = queue_name and w.slot = slot_number and w.state = 'scheduled'
                 and w.due_at >= from_time and w.due_at <= looked_at
               order by w.due_at limit 1) as due
        into seen;
      -- An earlier message of another source goes first, even if nothing has failed. So it begins to hold its key.
      -- One from the consumer's own outbox never does. One probe of waiting_key for each key. Only that index has "position + 0".
      update inbox.waiting w set holds_key = true
       where w.position = any (array(
         select e.position
           from (select o.tenant, o.message_key, max(o.position) as last from inbox.waiting o
                  where o.position = any (seen.positions) and o.state || '' = 'ready' and o.message_key || '' is not null
                  group by o.tenant, o.message_key) k
          cross join lateral (
            select o.position from inbox.waiting o
             where o.queue = queue_name and o.message_key = k.message_key and o.tenant = k.tenant
               and o.position + 0 >= start and o.position + 0 < k.last
               and o.state in ('ready', 'scheduled') and not starts_with(o.queue, '>')
               and o.state || '' = 'ready' and o.source <> all (sources) and not o.holds_key and not starts_with(o.producer, '>')
             order by o.position + 0 offset 0) e))
         and not w.holds_key;
    end if;
    positions := seen.positions;
    first_ready := least(first_ready, seen.ready);
    first_due := least(first_due, seen.due);
    -- One probe of an index that is empty while nothing fails.
    if positions is null or not exists (select from inbox.waiting w where w.queue = queue_name and w.holds_key) then
      return;
    end if;
    perform pg_catalog.set_config('plan_cache_mode', 'auto', true);
    -- One probe of waiting_line for each key, which ends at the last chosen message, however long the line is.
    with lines as materialized (
      select o.tenant, o.message_key, array_agg(o.position) as chosen, max(o.position) as last
        from inbox.waiting o
       where o.position = any (positions) and o.message_key is not null
       group by o.tenant, o.message_key
    ), obstacles as materialized (
      select l.chosen,
             (select w.position from inbox.waiting w
               where w.queue = queue_name and w.message_key = l.message_key and w.holds_key and w.slot + 0 = slot_number
                 and w.tenant >= l.tenant and (w.tenant, w.position) < (l.tenant, l.last)
                 and (w.state <> 'ready' or w.source <> all (sources)) and w.position <> all (l.chosen)
               order by w.tenant, w.position limit 1) as position
        from lines l
    )
    select array_agg(c.position) into blocked
      from obstacles o cross join unnest(o.chosen) as c (position)
     where c.position > o.position;
    for parked in
      select distinct inbox.parked_tenant(o.tenant, slot_number) as tenant, o.message_key from inbox.waiting o
       where o.position = any (positions) and o.holds_key::int = 1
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
       where w.position = any (array(select free.position from free))
      returning w.tenant, w.message_key
    )
    insert into inbox.parked_key (queue, tenant, message_key, slot, due_at)
    select distinct queue_name, inbox.parked_tenant(t.tenant, slot_number), t.message_key, slot_number, looked_at from turned t
    on conflict (queue, tenant, message_key) do nothing;
    positions := array(select unnest(positions) except select unnest(blocked));
    if cardinality(positions) > 0 then
      return;
    end if;
  end loop;
end
$$;
