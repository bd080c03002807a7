-- How many effects a rate limit allows now, and if none, how long that lasts.
create or replace function inbox.rate_room(
  times float8[], counts int[], now_ms float8, period_ms float8, most int, out room int, out wait_ms float8
)
returns record
language sql immutable
as $$
  -- The period is a little longer here, because calls do not all take equally long to arrive. The second rule spreads the calls.
  select greatest(min(r.most - u.used), 0)::integer, coalesce(max(u.wait_ms), 0)
    from (values (period_ms + least(period_ms / 20, 1000), most), (least(period_ms / 20, 1000), (most + 9) / 10)) as r (span, most)
   cross join lateral (
         select coalesce(max(e.total), 0) as used, max(e.at + r.span - now_ms) filter (where e.total >= r.most) as wait_ms
           from (select l.at, sum(l.n) over (order by l.place) as total
                   from unnest(times, counts) with ordinality as l (at, n, place) where l.at > now_ms - r.span) e) u
$$;
