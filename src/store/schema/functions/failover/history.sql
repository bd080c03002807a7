-- Names the history of this server: its data and its timeline. It changes when a standby takes over or a backup is restored,
-- because then the last commits may be missing. Empty: the server does not tell.
create or replace function inbox.history()
returns text
language plpgsql
as $$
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
  exception when insufficient_privilege or feature_not_supported or undefined_function or object_not_in_prerequisite_state or internal_error then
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
$$;
