-- For each key, the stored webhooks that a new one may have to wait for, as JSON: the oldest two of each type and state, up to the first untried one. The 100th of a key counts as untried, so that a worker decides behind a longer line. Null: no key has any.
create or replace function inbox.webhooks_ahead(queue_name text, sources text[], tenants text[], keys text[])
returns text
language plpgsql
set enable_sort = off
set enable_seqscan = off
set lock_timeout = 100
as $$
declare
  stored record;
  state_now text;
  kind text;
  kinds text[];
  seen integer;
  ahead json[];
begin
  for n in 1..cardinality(keys) loop
    kinds := '{}';
    seen := 0;
    -- By waiting_key, which alone has this order. A parked key has its own line.
    for stored in
      select w.position, w.message_type, w.last_code, w.deferrals, w.attempts, w.failed_deliveries, w.overtaken_as, w.due_at,
             coalesce(w.first_failed_at, w.last_failed_at) as failed_at
        from inbox.waiting w
       where w.queue = queue_name and w.source || '' = any (sources)
         and w.state in ('ready', 'scheduled') and not starts_with(w.queue, '>')
         and w.message_key = keys[n] and w.tenant = tenants[n] and w.holds_key::int = 0
       order by w.position + 0
    loop
      seen := seen + 1;
      state_now := case when seen = 100 then 'untried'
                        else inbox.webhook_state(stored.last_code, stored.deferrals, stored.attempts, stored.failed_deliveries,
                                                 stored.overtaken_as, true) end;
      kind := concat_ws(' ', state_now, stored.failed_deliveries is null, stored.message_type);
      continue when cardinality(array_positions(kinds, kind)) = 2;
      kinds := kinds || kind;
      ahead := ahead || json_build_array(n, stored.position::text, stored.message_type, state_now, stored.failed_deliveries is not null,
                                         greatest(0, ceil(extract(epoch from stored.due_at - clock_timestamp()) * 1000)),
                                         stored.attempts + stored.deferrals,
                                         ceil(extract(epoch from clock_timestamp() - stored.failed_at) * 1000));
      exit when state_now = 'untried';
    end loop;
  end loop;
  return array_to_json(ahead)::text;
end
$$;
