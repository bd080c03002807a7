-- Records for how long a consumer keeps the history of a destination, or with null, that it keeps none. The last window then stays, so
-- that the rows still expire. Without overrides, an earlier declaration stands. Returns the queue, so that a call of settle can contain it.
create or replace function inbox.declare_history(queue_name text, consumer_name text, window_ms bigint, producer_name text, overrides bool)
returns text
language plpgsql
as $$
declare
  now_at constant timestamptz := clock_timestamp();
  is_current boolean;
begin
  if consumer_name is null or window_ms is null and not pg_catalog.has_table_privilege('inbox.declared_route', 'update') then
    return queue_name;
  end if;
  -- Null: nobody has ever kept a history of this destination.
  select bool_or(d.source = consumer_name
                 and (not overrides
                      or d.producer = producer_name and case when d.keeps_effects then d.history_ms end is not distinct from window_ms))
    into is_current from inbox.declared_route d where d.consumer = queue_name;
  if not coalesce(is_current, window_ms is null) then
    insert into inbox.declared_route as d (consumer, source, route, history_ms, keeps_effects, history_since, producer)
    values (queue_name, consumer_name, substr(queue_name, 2), window_ms, window_ms is not null, now_at, producer_name)
    on conflict (consumer, source) do update
       set history_ms = coalesce(excluded.history_ms, d.history_ms), keeps_effects = excluded.keeps_effects, producer = excluded.producer,
           history_since = case when d.keeps_effects and excluded.keeps_effects then d.history_since else excluded.history_since end;
  end if;
  return queue_name;
end
$$;
