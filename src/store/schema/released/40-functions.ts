import { step, type Step } from "../step.ts";

/** Released with 0.9.0. */
export const functionSteps = (): readonly Step[] => [step("functions-0.9.0", [], `
comment on function inbox.first_waiting is 'Only release 0.8.0 calls this. For each key, the position of the first stored webhook that later ones must wait behind, as JSON. Null: no key has one. failed_too: also those that have failed, but not by themselves.';

comment on function inbox.first_kept is 'Only release 0.8.0 calls this. first_waiting for the webhooks that this schema keeps for a tenant. Null while its queue is locked, or that lock would stop all tenants.';

create or replace function inbox.wait_for_key(lock_name text, wait_ms int)
returns boolean
language plpgsql
set jit = off
set lock_timeout = 50
as $$
begin
  -- Long waits could keep the queue too long for a process that waits only 50 ms, and starve it. So in the last quarter of
  -- every two seconds, nobody waits longer than that.
  -- One expression, because PostgreSQL prepares each again in each transaction.
  return pg_catalog.set_config(
           'lock_timeout',
           least(wait_ms, greatest(50, 1500 - pg_catalog.date_part('milliseconds', pg_catalog.clock_timestamp())::int % 2000))::text,
           true) is not null
     and pg_catalog.pg_advisory_xact_lock(pg_catalog.hashtextextended(lock_name, 0)) is not null;
-- Uncaught, each timeout would write an error to the server's log.
exception when lock_not_available or deadlock_detected then
  return false;
end
$$;

comment on function inbox.wait_for_key is 'Waits in PostgreSQL''s queue for the advisory lock of a key. Returns whether the transaction has it.';

create or replace function inbox.webhook_state(
  last_code text, deferrals int, attempts int, failed_deliveries int, overtaken_as text, is_due boolean
) returns text
language sql immutable parallel safe
return case when last_code is null then case when is_due then 'untried' else 'held' end
            when last_code in ('handler-deferred', 'payload-key-missing') then 'unordered'
            when overtaken_as is not null then overtaken_as
            when last_code = 'webhook-failing' then case when deferrals > 0 then 'overtaken' else 'failing' end
            when last_code = 'consumer-failing' or deferrals > 0 then 'blocking'
            when attempts <= failed_deliveries then 'untried-copy'
            else 'failing' end;

comment on function inbox.webhook_state is 'The state of a stored webhook among those of its key, from the columns of its row. Releases before 0.9.0 do not write overtaken_as.';

create or replace function inbox.webhooks_ahead(queue_name text, sources text[], tenants text[], keys text[])
returns text
language plpgsql
set enable_sort = off
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
set lock_timeout = 100
as $$
declare
  stored record;
  state_now text;
  kind text;
  kinds text[];
  ahead json[];
begin
  for n in 1..cardinality(keys) loop
    kinds := '{}';
    -- By waiting_key, which alone has this order. A parked key has its own line.
    for stored in
      select w.position, w.message_type, w.last_code, w.deferrals, w.attempts, w.failed_deliveries, w.overtaken_as
        from inbox.waiting w
       where w.queue = queue_name and w.source || '' = any (sources)
         and w.state in ('ready', 'scheduled') and not starts_with(w.queue, '>')
         and w.message_key = keys[n] and w.tenant = tenants[n] and w.holds_key::int = 0
       order by w.position + 0
    loop
      state_now := inbox.webhook_state(stored.last_code, stored.deferrals, stored.attempts, stored.failed_deliveries, stored.overtaken_as, true);
      kind := concat_ws(' ', state_now, stored.failed_deliveries is null, stored.message_type);
      continue when cardinality(array_positions(kinds, kind)) = 2;
      kinds := kinds || kind;
      ahead := ahead || json_build_array(n, stored.position::text, stored.message_type, state_now, stored.failed_deliveries is not null, 0);
      exit when state_now = 'untried';
    end loop;
  end loop;
  return array_to_json(ahead)::text;
end
$$;

comment on function inbox.webhooks_ahead is 'For each key, the stored webhooks that a new one may have to wait for, as JSON: the oldest two of each type and state, up to the first untried one. Null: no key has any.';

create or replace function inbox.webhooks_in_detour(queue_name text, sources text[], tenants text[], keys text[])
returns text
language plpgsql
set jit = off
as $$
begin
  return inbox.webhooks_ahead(queue_name, sources, tenants, keys);
exception when lock_not_available then
  return null;
end
$$;

comment on function inbox.webhooks_in_detour is 'webhooks_ahead for the webhooks that this schema keeps for a tenant. Null while its queue is locked, or that lock would stop all tenants.';

comment on function inbox.call_earlier is 'Only release 0.8.0 calls this. For the webhooks in a worker''s hand: makes earlier ones of their keys ready that must go first, up to "most" for each key. Returns JSON: how many, and the positions in hand that are behind one. Null: none is.';

create or replace function inbox.webhook_lines(queue_name text, sources text[], tenants text[], keys text[], lasts bigint[], taken bigint[])
returns text
language plpgsql
set enable_sort = off
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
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
      select w.position, w.message_type, w.last_code, w.deferrals, w.attempts, w.failed_deliveries, w.overtaken_as, w.due_at, w.holds_key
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
                                               stored.failed_deliveries is not null, due_in_ms);
    end loop;
  end loop;
  return array_to_json(webhooks)::text;
end
$$;

comment on function inbox.webhook_lines is 'For each key, its stored webhooks up to the last one that a worker has taken, as JSON. If one of them has failed, up to 1,000 later ones follow.';
`)];
