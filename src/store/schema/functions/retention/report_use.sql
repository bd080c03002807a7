-- A process uses the consumer, and wants its ids kept for so long. Of several processes the longest time applies. If no one uses
-- it for half of that time, the time in between does not count as age. Returns when messages were acknowledged that a failover
-- may have lost. Those of a log (from_queue is false) are read again instead.
create or replace function inbox.report_use(consumer_name text, keep_ms float8, from_queue bool)
returns tstzrange
language plpgsql
as $$
declare
  endless constant bigint := 9223372036854775807;
  seen_at constant timestamptz := pg_catalog.clock_timestamp();
  a_week_ago constant timestamptz := seen_at - interval '7 days';
  wanted constant bigint := case when keep_ms < endless then keep_ms end;
  every constant integer := least(keep_ms / 8, 500000000);
  quiet_since constant timestamptz := seen_at - pg_catalog.make_interval(secs => every / 250.0);
  survived timestamptz;
  current_history text;
  next_history text;
  missing tstzrange;
begin
  insert into inbox.source as s (consumer, source, since, caught_up_at, advanced_at, every_ms)
  values (consumer_name, '', seen_at, seen_at, seen_at, every)
  on conflict (consumer, source) do update
    set caught_up_at = seen_at, advanced_at = seen_at, every_ms = every,
        stopped = case when s.caught_up_at < quiet_since
                       then s.stopped + tstzmultirange(tstzrange(s.caught_up_at, seen_at)) else s.stopped end
    where s.caught_up_at < seen_at;
  insert into inbox.retention as r (consumer, producer, window_ms, wanted_at)
  values (consumer_name, '', wanted, seen_at)
  on conflict (consumer, producer) do update
    set window_ms = excluded.window_ms, wanted_at = greatest(r.wanted_at, seen_at)
    where coalesce(r.window_ms, endless) <= coalesce(excluded.window_ms, endless) or r.wanted_at < a_week_ago;
  if from_queue then
    current_history := inbox.history();
    begin
      -- The standby knows the time of the last commit that it got, until it is restarted.
      survived := pg_catalog.pg_last_xact_replay_timestamp();
    exception when insufficient_privilege or feature_not_supported or undefined_function or object_not_in_prerequisite_state or internal_error then
      survived := null;
    end;
    if pg_catalog.current_setting('synchronous_standby_names') = ''
       or pg_catalog.current_setting('synchronous_commit') in ('off', 'local') then
      next_history := current_history;
    end if;
    update inbox.source s
       set history = next_history, history_at = seen_at,
           lost = case when s.history <> current_history
                       then range_merge(coalesce(s.lost, 'empty'),
                                        tstzrange(least(coalesce(survived, s.history_at), seen_at), seen_at, '[]'))
                       else s.lost end
     where s.consumer = consumer_name and s.source = '';
  end if;
  select s.lost into missing from inbox.source s where s.consumer = consumer_name and s.source = '';
  return missing;
end
$$;
