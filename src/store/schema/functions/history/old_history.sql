-- How many rows of the history of each route are older than its window.
create or replace function inbox.old_history()
returns table (consumer text, source text, before timestamptz, messages bigint)
language plpgsql
set enable_seqscan = off
set enable_sort = off
as $$
declare
  route record;
  window_ms bigint;
  cut timestamptz;
begin
  -- A role with rights on only some tables cleans up the rest.
  if not pg_catalog.has_table_privilege('inbox.inbox_history', 'select') then
    return;
  end if;
  for route in select * from inbox.history_routes() loop
    -- A process may have died before it reported its routes.
    select coalesce((select d.history_ms from inbox.declared_route d where d.consumer = route.consumer and d.source = route.source),
                    (select r.window_ms from inbox.retention r where r.consumer = route.consumer and r.producer = ''))
      into window_ms;
    cut := clock_timestamp() - window_ms * interval '1 millisecond';
    select route.consumer, route.source, cut into consumer, source, before;
    select count(*) into messages
      from (select from inbox.inbox_history h
             where h.consumer = route.consumer and h.source = route.source and h.handled_at < cut order by h.handled_at offset 0) o;
    if messages > 0 then
      return next;
    end if;
  end loop;
end $$;
