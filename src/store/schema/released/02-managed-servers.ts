/** The errors with which managed servers, such as Aurora, refuse functions that tell about the write-ahead log. */
const refused =
  "insufficient_privilege or feature_not_supported or undefined_function or object_not_in_prerequisite_state or internal_error";

/** Lets the inbox work where WAL functions are refused, and where all tables are published. */
export const managedServers = (): string => `
-- A published table refuses deletes without this. A primary key would rewrite the table.
alter table inbox.attempt replica identity full;

create or replace function inbox.history() returns text
language plpgsql
as $function$
declare
  new_name constant uuid := pg_catalog.gen_random_uuid();
  current_server text;
  known_name uuid;
begin
  begin
    current_server := (select c.system_identifier from pg_catalog.pg_control_system() c) || '/'
      || ltrim(left(pg_catalog.pg_walfile_name(pg_catalog.pg_current_wal_insert_lsn()), 8), '0')
      -- If commits do not wait for the disk, a crash loses the last ones. It also begins new statistics.
      || case when pg_catalog.current_setting('synchronous_commit') = 'off'
              then (select '/' || coalesce(extract(epoch from b.stats_reset)::text, '') from pg_catalog.pg_stat_bgwriter b)
              else '' end;
  exception when ${refused} then
    -- A standby cannot tell it either, but that error is passed on: it cannot be written.
    if pg_catalog.pg_is_in_recovery() then
      raise;
    end if;
    return '';
  end;
  select t.name into known_name from inbox.timeline t where t.server = current_server;
  if known_name is null then
    insert into inbox.timeline (server, name) values (current_server, new_name) on conflict do nothing;
    select t.name into known_name from inbox.timeline t where t.server = current_server;
  end if;
  return current_server || '/' || known_name;
end
$function$;

create or replace function inbox.report_use(consumer_name text, keep_ms double precision, from_queue boolean) returns tstzrange
language plpgsql
as $function$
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
    exception when ${refused} then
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
$function$;
`;
