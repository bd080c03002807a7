const statements = `
alter table inbox.waiting add column held_until timestamptz, add column turn_from timestamptz;
comment on column inbox.waiting.held_until is
  'While this equals due_at, the effect waits in line for the rate limit of its tenant. A relay makes it due when its turn comes.';
comment on column inbox.waiting.turn_from is 'For such an effect: the rate limit does not allow it before this time.';
create index waiting_held on inbox.waiting (queue, tenant, position) where due_at = held_until;

create table inbox.rate (
  queue   text collate "C" not null,
  tenant  text collate "C" not null,
  times   float8[] not null default '{}',
  counts  integer[] not null default '{}',
  constraint rate_pkey primary key (queue, tenant)
) with (fillfactor = 50);
comment on table inbox.rate is 'The effects that were allowed lately, for destinations with a rate limit. With many schemas, only the table of the home schema is used.';
comment on column inbox.rate.tenant is 'Empty: the whole destination. Otherwise the name of a schema, a slash, and the tenant.';
comment on column inbox.rate.times is
  'In milliseconds since 1970, the newest first. Effects within a hundredth of the period share an entry, with the time of the last one.';

create function inbox.rate_room(
  times float8[], counts integer[], now_ms float8, period_ms float8, most integer, out room integer, out wait_ms float8)
language sql immutable
as $function$
  -- The period is a little longer here, because calls do not all take equally long to arrive. The second rule spreads the calls.
  select greatest(min(r.most - u.used), 0)::integer, coalesce(max(u.wait_ms), 0)
    from (values (period_ms + least(period_ms / 20, 1000), most), (least(period_ms / 20, 1000), (most + 9) / 10)) as r (span, most)
   cross join lateral (
         select coalesce(max(e.total), 0) as used, max(e.at + r.span - now_ms) filter (where e.total >= r.most) as wait_ms
           from (select l.at, sum(l.n) over (order by l.place) as total
                   from unnest(times, counts) with ordinality as l (at, n, place) where l.at > now_ms - r.span) e) u
$function$;
comment on function inbox.rate_room is 'How many effects a rate limit allows now, and if none, how long that lasts.';

create function inbox.use_rate(queue_name text, tenant_name text, now_ms float8, period_ms float8, most integer, wanted integer,
                               out allowed integer, out wait_ms float8)
language plpgsql
set jit = off
as $function$
declare
  used record;
  went_back float8;
begin
  select r.times, r.counts into used from inbox.rate r where r.queue = queue_name and r.tenant = tenant_name;
  went_back := greatest(used.times[1] - now_ms, 0);
  select coalesce(array_agg(l.at - went_back order by l.place), '{}') as times, coalesce(array_agg(l.n order by l.place), '{}') as counts
    into used
    from unnest(used.times, used.counts) with ordinality as l (at, n, place) where l.at > now_ms - period_ms - 1000;
  allowed := least(wanted, (inbox.rate_room(used.times, used.counts, now_ms, period_ms, most)).room);
  if allowed > 0 and floor(used.times[1] * 100 / period_ms) = floor(now_ms * 100 / period_ms) then
    used.times := now_ms || used.times[2:];
    used.counts := (used.counts[1] + allowed) || used.counts[2:];
  elsif allowed > 0 then
    used.times := now_ms || used.times;
    used.counts := allowed || used.counts;
  end if;
  if allowed > 0 or went_back > 0 then
    insert into inbox.rate (queue, tenant, times, counts) values (queue_name, tenant_name, used.times, used.counts)
    on conflict (queue, tenant) do update set times = excluded.times, counts = excluded.counts;
  end if;
  wait_ms := (inbox.rate_room(used.times, used.counts, now_ms, period_ms, most)).wait_ms;
end
$function$;
comment on function inbox.use_rate is 'Counts as many of the wanted effects as one limit allows. Returns how many, and how long the next one must wait.';

create function inbox.ration(queue_name text, period_ms float8, most integer, most_of_tenant integer, tenants text[], wanted integer[])
returns table (allowed integer, wait_ms float8, tenant_wait_ms float8)
language plpgsql
set jit = off
as $function$
declare
  now_ms float8;
  oldest_ms float8;
  last_ms float8;
  room integer;
  one record;
  given integer[] := '{}';
  waits float8[] := '{}';
begin
  -- If the server crashes, the period is usually over before it is back. So nobody waits for the disk with this lock.
  perform pg_catalog.set_config('synchronous_commit', 'off', true);
  insert into inbox.rate as r (queue, tenant) values (queue_name, '')
  on conflict (queue, tenant) do update set tenant = excluded.tenant where false;
  now_ms := extract(epoch from clock_timestamp()) * 1000;
  if most is not null then
    select r.times, r.counts into one from inbox.rate r where r.queue = queue_name and r.tenant = '';
    room := (inbox.rate_room(one.times, one.counts, now_ms, period_ms, most)).room;
  end if;
  for n in 1..cardinality(tenants) loop
    given[n] := least(wanted[n], room);
    waits[n] := 0;
    if most_of_tenant is not null then
      one := inbox.use_rate(queue_name, tenants[n], now_ms, period_ms, most_of_tenant, given[n]);
      given[n] := one.allowed;
      waits[n] := one.wait_ms;
    end if;
    room := room - given[n];
  end loop;
  select r.times[1] into last_ms from inbox.rate r where r.queue = queue_name and r.tenant = '';
  one := inbox.use_rate(queue_name, '', now_ms, period_ms, coalesce(most, 2000000000), (select sum(g)::integer from unnest(given) g));
  -- Once a minute: tenants that have sent nothing for a whole period.
  if floor(last_ms / 60000) is distinct from floor(now_ms / 60000) and one.allowed > 0 then
    oldest_ms := now_ms - period_ms - 1000;
    delete from inbox.rate r where r.queue = queue_name and r.tenant <> '' and r.times[1] < oldest_ms;
  end if;
  return query select g.n, one.wait_ms, g.wait from unnest(given, waits) with ordinality as g (n, wait, place) order by g.place;
end
$function$;
comment on function inbox.ration is
  'Allows effects to be sent now, within the limit of their destination and that of their tenant. A null limit: there is none. One row for each of the tenants, in their order.';
`;

/** Rate limits for destinations and their tenants. */
export const rateLimits = (): string => statements;
