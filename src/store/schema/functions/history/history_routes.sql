-- The routes that have rows in the history. It reads one row of each.
create or replace function inbox.history_routes()
returns table (consumer text, source text)
language plpgsql stable
set enable_seqscan = off
as $$
declare
  last_consumer text := '';
  last_source text := '';
begin
  loop
    select h.consumer, h.source into last_consumer, last_source from inbox.inbox_history h
     where (h.consumer, h.source) > (last_consumer, last_source) order by h.consumer, h.source limit 1;
    exit when not found;
    return query select last_consumer, last_source;
  end loop;
end $$;
