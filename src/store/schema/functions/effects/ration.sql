-- Allows effects to be sent now, within the limit of their destination and that of their tenant. A null limit: there is none. One
-- row for each of the tenants, in their order.
create or replace function inbox.ration(
  queue_name text, period_ms float8, most int, most_of_tenant int, tenants text[], wanted int[]
)
returns table (allowed int, wait_ms float8, tenant_wait_ms float8)
language plpgsql
set enable_seqscan = off
as $$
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
  insert into inbox.rate as r (queue, tenant, written) values (queue_name, '', -1)
  on conflict (queue, tenant, written) do update set tenant = excluded.tenant where false;
  now_ms := extract(epoch from clock_timestamp()) * 1000;
  select r.times, r.counts into one from inbox.rate r where r.queue = queue_name and r.tenant = '' order by r.written desc limit 1;
  last_ms := one.times[1];
  if most is not null then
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
  one := inbox.use_rate(queue_name, '', now_ms, period_ms, coalesce(most, 2000000000), (select sum(g)::integer from unnest(given) g));
  -- Once a minute: tenants that have sent nothing for a whole period.
  if floor(last_ms / 60000) is distinct from floor(now_ms / 60000) and one.allowed > 0 then
    oldest_ms := now_ms - period_ms - 1000;
    delete from inbox.rate r where r.queue = queue_name and r.tenant <> '' and r.times[1] < oldest_ms;
  end if;
  return query select g.n, one.wait_ms, g.wait from unnest(given, waits) with ordinality as g (n, wait, place) order by g.place;
end
$$;
