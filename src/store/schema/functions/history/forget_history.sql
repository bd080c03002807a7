-- Deletes some of the oldest rows of the history of a route.
create or replace function inbox.forget_history(consumer_name text, source_name text, cut timestamptz, most int)
returns void
language plpgsql
set enable_seqscan = off
set enable_sort = off
as $$
declare
  oldest uuid[];
  newest timestamptz;
begin
  select array_agg(o.digest), max(o.handled_at) into oldest, newest
    from (select h.digest, h.handled_at from inbox.inbox_history h
           where h.consumer = consumer_name and h.source = source_name and h.handled_at < cut order by h.handled_at limit most) o;
  if newest is not null then
    delete from inbox.inbox_history h where h.digest = any (oldest) and h.source || '' = source_name and (h.handled_at <= newest) is true;
    update inbox.declared_route d set history_deleted_to = greatest(d.history_deleted_to, newest)
     where d.consumer = consumer_name and d.source = source_name;
  end if;
end $$;
