-- The slots in which a tenant that is not passed over has an effect that is ready or due. Without this, a take would lock and search all
-- 64 slots for as long as one tenant has a backlog.
create or replace function inbox.slots_of_others(queue_name text, passed text[])
returns smallint[]
language plpgsql
set enable_seqscan = off
set plan_cache_mode = force_generic_plan
as $$
declare
  looked_at constant timestamptz := clock_timestamp();
begin
  -- By waiting_tenant, in the gaps between the passed names, as in look_past.
  return array(
    with effects as not materialized (
      select w.slot, w.tenant, coalesce(w.due_at, '-infinity') as due from inbox.waiting w
       where w.queue = queue_name and w.state in ('ready', 'scheduled') and starts_with(w.queue, '>')
    ), gaps as materialized (
      select lag(p.name || chr(1), 1, '') over (order by p.name collate "C") as low, p.name as high
        from unnest(array_append(passed, null)) as p (name)
    )
    select n.slot::smallint from inbox.slot n
     where n.queue = queue_name and (select true from gaps g
             where case when g.high is null
                        then (select true from effects e where e.slot = n.slot and e.tenant >= g.low and e.due <= looked_at
                               order by e.tenant, e.due limit 1)
                        else (select true from effects e where e.slot = n.slot and e.tenant >= g.low and e.tenant < g.high and e.due <= looked_at
                               order by e.tenant, e.due limit 1) end
             limit 1));
end
$$;
