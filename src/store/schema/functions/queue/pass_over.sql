-- Where to begin the search for ready rows of lines that are not busy, in a slot that the caller has locked. It remembers how far it
-- has come, and where each busy line begins. So the backlog of a key is not read at each take, and is found again once the key is free.
-- arrived: as in take_spread_more.
create or replace function inbox.pass_over(
  queue_name text, slot_number smallint, busy bigint[], from_position bigint, arrived bigint
)
returns bigint
language plpgsql
set enable_seqscan = off
as $$
declare
  own_xid constant xid8 := pg_catalog.pg_current_xact_id();
  most_rows constant integer := 100000;
  held inbox.slot;
  passed record;
  settled boolean;
  bundle bigint;
  rest bigint;
  start bigint;
  reach bigint;
begin
  select s.* into held from inbox.slot s where s.queue = queue_name and s.slot = slot_number;
  rest := greatest(held.passed_to, from_position);
  -- An open transaction may still commit a row behind a mark, and the next row of its key would then overtake it.
  settled := pg_snapshot_xmin(pg_current_snapshot()) >= held.next_passed_xmax;
  -- A few rows cost less to read again than the question does.
  if not settled and (select w.position < held.next_passed from inbox.waiting w
                       where w.queue = queue_name and w.state = 'ready' and (w.slot, w.position) >= (slot_number, rest) and w.slot <= slot_number
                       order by w.slot, w.position offset 200 limit 1) then
    settled := not inbox.is_adding_rows(held.next_passed_xmax);
  end if;
  -- After that, because one of those transactions may have just committed a bundle, whose effects are not rows yet.
  select b.position into bundle from inbox.effect_bundle b where b.queue = queue_name order by b.position limit 1;
  start := greatest(inbox.passed_from(held.passed_to, held.passed_lines, held.passed_at, busy), from_position);
  reach := greatest(rest, case when settled then least(held.next_passed, bundle) end);
  -- Both by waiting_ready.
  reach := least(reach, (select w.position from inbox.waiting w
                          where w.queue = queue_name and w.state = 'ready' and (w.slot, w.position) >= (slot_number, start)
                            and (w.slot, w.position) < (slot_number, reach)
                            and w.slot <= slot_number and inbox.line_of(w.tenant, w.message_key, w.position) <> all (busy)
                          order by w.slot, w.position limit 1));
  select array_agg(l.line) as lines, array_agg(l.first) as firsts, sum(l.size) as size, max(l.last) as last into passed
    from (select r.line, min(r.position) as first, max(r.position) as last, count(*) as size
            from (select inbox.line_of(w.tenant, w.message_key, w.position) as line, w.position from inbox.waiting w
                   where w.queue = queue_name and w.state = 'ready' and (w.slot, w.position) >= (slot_number, start)
                     and (w.slot, w.position) < (slot_number, reach) and w.slot <= slot_number
                   order by w.slot, w.position limit most_rows) r
           group by r.line) l;
  if passed.size = most_rows then
    reach := passed.last + 1;
  end if;
  -- A line that begins before the search keeps its mark. Any other begins where it was seen, or else not before the end of the search.
  with known as (
    select p.line, greatest(least(p.at, rest), from_position) as at from unnest(held.passed_lines, held.passed_at) as p (line, at)
  ), seen as (
    select p.line, p.at from unnest(passed.lines, passed.firsts) as p (line, at)
  ), marks as (
    select line, case when known.at < start then known.at else coalesce(seen.at, greatest(known.at, reach)) end as at
      from known full join seen using (line)
  )
  select array_agg(m.line), array_agg(m.at) into held.passed_lines, held.passed_at from marks m where m.at < greatest(rest, reach);
  -- A number above our own is from the server of a dump. Each value of the sequence stands for 1,024 positions.
  if arrived > 0 and coalesce(settled or held.next_passed_xmax > own_xid, true) then
    held.next_passed := arrived + 1024;
    held.next_passed_xmax := own_xid;
  end if;
  update inbox.slot s
     set passed_to = greatest(rest, reach), passed_lines = held.passed_lines, passed_at = held.passed_at,
         next_passed = held.next_passed, next_passed_xmax = held.next_passed_xmax
   where s.queue = queue_name and s.slot = slot_number;
  return reach;
end
$$;
