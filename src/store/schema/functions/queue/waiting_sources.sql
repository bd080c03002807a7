-- The sources that have ready or scheduled messages. One probe for each.
create or replace function inbox.waiting_sources(queue_name text)
returns setof text
language plpgsql stable
set enable_seqscan = off
as $$
begin
  return query
    with recursive names as (
      (select w.source from inbox.waiting w where w.queue = queue_name and w.state in ('ready', 'scheduled') and not starts_with(w.queue, '>') order by w.source limit 1)
      union all
      select (select w.source from inbox.waiting w
               where w.queue = queue_name and w.source > n.source and w.state in ('ready', 'scheduled') and not starts_with(w.queue, '>') order by w.source limit 1)
        from names n where n.source is not null
    )
    select n.source from names n where n.source is not null;
end
$$;
