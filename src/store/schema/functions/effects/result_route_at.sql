-- The route that got the fates of a producer's effects at a destination, at some moment. A correction, such as pay#fix, also has the
-- route of its consumer. source is null if there was none.
create or replace function inbox.result_route_at(queue_name text, producer_name text, moment timestamptz, out consumer text, out source text)
returns record
language plpgsql
set enable_seqscan = off
as $$
begin
  select r.consumer, r.source into consumer, source from inbox.result_route r
   where r.queue = queue_name and r.producer in (producer_name, split_part(producer_name, '#', 1)) and r.declared_at <= moment
   order by r.declared_at desc limit 1;
end
$$;
