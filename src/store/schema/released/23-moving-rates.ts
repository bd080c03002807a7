/**
 * Gives a row of `rate` a new key each second. An old snapshot keeps every version of a row, and a search by one key reads them all: each
 * call of `ration` read 0.6 more buffers than the call before.
 */
export const movingRates: string = `
alter table inbox.rate add column written bigint not null default 0;
alter table inbox.rate drop constraint rate_pkey;
alter table inbox.rate add constraint rate_pkey primary key (queue, tenant, written);
comment on column inbox.rate.written is
  'The second of the last change, since 1970, so that the newest version of a row is found first. -1: the row that is locked for the whole destination, and never changed.';

create or replace function inbox.use_rate(queue_name text, tenant_name text, now_ms float8, period_ms float8, most integer, wanted integer,
                               out allowed integer, out wait_ms float8)
language plpgsql
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
as $function$
declare
  used record;
  went_back float8;
  was_written bigint;
  is_written bigint;
begin
  select r.times, r.counts, r.written into used from inbox.rate r
   where r.queue = queue_name and r.tenant = tenant_name and r.written >= 0 order by r.written desc limit 1;
  was_written := used.written;
  is_written := greatest(was_written, floor(now_ms / 1000));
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
  if allowed > 0 and was_written is null then
    insert into inbox.rate (queue, tenant, times, counts, written) values (queue_name, tenant_name, used.times, used.counts, is_written);
  elsif allowed > 0 or went_back > 0 then
    update inbox.rate r set times = used.times, counts = used.counts, written = is_written
     where r.queue = queue_name and r.tenant = tenant_name and r.written = was_written;
  end if;
  wait_ms := (inbox.rate_room(used.times, used.counts, now_ms, period_ms, most)).wait_ms;
end
$function$;

create or replace function inbox.ration(queue_name text, period_ms float8, most integer, most_of_tenant integer, tenants text[], wanted integer[])
returns table (allowed integer, wait_ms float8, tenant_wait_ms float8)
language plpgsql
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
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
$function$;
`;
