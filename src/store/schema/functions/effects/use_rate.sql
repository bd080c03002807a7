-- Counts as many of the wanted effects as one limit allows. Returns how many, and how long the next one must wait.
create or replace function inbox.use_rate(
  queue_name text, tenant_name text, now_ms float8, period_ms float8, most int, wanted int, out allowed int, out wait_ms float8
)
returns record
language plpgsql
set enable_seqscan = off
as $$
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
$$;
