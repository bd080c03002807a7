-- For each key, its stored webhooks up to the last one that a worker has taken, as JSON. If one of them has failed, up to 1,000 later ones follow.
create or replace function inbox.webhook_lines(queue_name text, sources text[], tenants text[], keys text[], lasts bigint[], taken bigint[])
returns text
language plpgsql
set enable_sort = off
set enable_seqscan = off
set lock_timeout = 1000
as $$
declare
  now_at timestamptz := clock_timestamp();
  stored record;
  state_now text;
  due_in_ms bigint;
  later integer;
  webhooks json[];
begin
  for n in 1..cardinality(keys) loop
    later := 0;
    -- By waiting_key, which alone has this order.
    for stored in
      select w.position, w.message_type, w.last_code, w.deferrals, w.attempts, w.failed_deliveries, w.overtaken_as, w.due_at, w.holds_key,
             coalesce(w.first_failed_at, w.last_failed_at) as failed_at
        from inbox.waiting w
       where w.queue = queue_name and w.source || '' = any (sources)
         and w.state in ('ready', 'scheduled') and not starts_with(w.queue, '>')
         and w.message_key = keys[n] and w.tenant = tenants[n]
       order by w.position + 0
    loop
      if stored.position > lasts[n] then
        exit when later = 0;
        later := later - 1;
      elsif stored.last_code is not null then
        later := 1000;
      end if;
      -- A message that has parked its key is ordered by that, whatever its failures were.
      continue when stored.holds_key and stored.position <> all (taken);
      due_in_ms := greatest(0, ceil(extract(epoch from stored.due_at - now_at) * 1000));
      state_now := case when stored.holds_key then 'untried'
                        else inbox.webhook_state(stored.last_code, stored.deferrals, stored.attempts, stored.failed_deliveries,
                                                 stored.overtaken_as, due_in_ms = 0) end;
      webhooks := webhooks || json_build_array(n, stored.position::text, stored.message_type, state_now,
                                               stored.failed_deliveries is not null, due_in_ms, stored.attempts + stored.deferrals,
                                               ceil(extract(epoch from now_at - stored.failed_at) * 1000));
    end loop;
  end loop;
  return array_to_json(webhooks)::text;
end
$$;
