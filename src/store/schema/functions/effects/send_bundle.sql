-- Requests up to 1,024 effects whose ids follow from messages that this transaction has claimed.
create or replace function inbox.send_bundle(
  queue_name text, tenants text, producers text, ids text, keys text, types text, times text, headers text, payloads text,
  size int
)
returns void
language plpgsql
as $$
begin
  insert into inbox.effect_bundle (position, queue, size, tenants, producers, ids, keys, types, times, headers, payloads)
  values ((inbox.new_positions(1))[1], queue_name, size, tenants, producers, ids, keys, types, times, headers, payloads);
end
$$;
