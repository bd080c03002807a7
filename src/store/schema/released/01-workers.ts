/** Running processes, and how far each source has come. */
export const workersSchema = `
create table inbox.worker (
  id            uuid not null,
  queue         text collate "C" not null,
  source        text collate "C" not null default '',
  started_at    timestamptz not null default clock_timestamp(),
  lease_until   timestamptz not null,
  closed_at     timestamptz,
  caught_up_at  timestamptz,
  suspects      uuid[] not null default '{}',
  suspected     integer not null default 0,
  careful       boolean not null default false,
  report        jsonb,
  constraint worker_pkey primary key (id, queue, source)
);
create index worker_open on inbox.worker (queue, lease_until) where closed_at is null;
comment on table inbox.worker is
  'One row for each running process and queue, and one for each source that it reads. A lease that ran out without closed_at means that the process died.';
comment on column inbox.worker.queue is
  'As in waiting. ">" alone stands for the relay itself. It has one row for each of its destinations besides.';
comment on column inbox.worker.source is 'Empty: the process itself.';
comment on column inbox.worker.suspects is
  'Messages that may have killed a process before. Committed before they run: if this process dies too, one of them is the reason.';
comment on column inbox.worker.suspected is 'How many messages were marked together. Only a message that was marked alone counts as the reason.';
comment on column inbox.worker.careful is
  'It runs messages that another process had in hand when it died, beside all others. If it dies too, they run in small groups.';
comment on column inbox.worker.caught_up_at is
  'Everything that its source had at this time is settled. Null: it has not caught up yet.';
comment on column inbox.worker.report is 'What a relay reports about a destination, for people: rates, pauses and the last error.';

create table inbox.timeline (
  server  text collate "C" not null,
  name    uuid not null,
  constraint timeline_pkey primary key (server)
);
comment on table inbox.timeline is
  'A random name for each timeline. If two standbys of a primary take over, one after the other, both may give theirs the same number.';

create function inbox.history() returns text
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
  -- A standby cannot tell it either, but that error is passed on: it cannot be written.
  exception when insufficient_privilege or feature_not_supported or undefined_function then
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
comment on function inbox.history is
  'Names the history of this server: its data and its timeline. It changes when a standby takes over or a backup is restored, because then the last commits may be missing. Empty: the server does not tell.';

create table inbox.source (
  consumer      text collate "C" not null,
  source        text collate "C" not null,
  since         timestamptz,
  caught_up_at  timestamptz,
  advanced_at   timestamptz,
  every_ms      integer not null,
  kept_ms       bigint,
  stopped       tstzmultirange not null default '{}',
  history       text collate "C",
  history_at    timestamptz,
  lost          tstzrange,
  constraint source_pkey primary key (consumer, source)
);
comment on table inbox.source is
  'How far each source of a consumer has come. Retention counts the age of a message by this clock, which stops while the source makes no progress.';
comment on column inbox.source.source is
  'Empty: any use of the consumer. This counts only while it has no other source.';
comment on column inbox.source.since is 'When it had caught up for the first time. Nothing is known about the time before.';
comment on column inbox.source.caught_up_at is 'Everything that the source had at this time is settled.';
comment on column inbox.source.advanced_at is 'When that was last reported.';
comment on column inbox.source.every_ms is
  'How often its workers report. A source that did not advance for four times as long makes no progress.';
comment on column inbox.source.kept_ms is
  'How long its broker keeps messages, if that is known and not forever.';
comment on column inbox.source.stopped is 'Times without progress. They do not count as age.';
comment on column inbox.source.history is
  'For any use of the consumer, if its messages come from queues or callers: the history of the server when this was last reported. Null: commits waited for a standby, which has them all if it takes over.';
comment on column inbox.source.lost is
  'A failover may have lost what was applied in this time. Null: there was none, or someone has dealt with it.';

create table inbox.log (
  consumer        text collate "C" not null,
  log             text collate "C" not null,
  epoch           bigint not null,
  settled_offset  bigint,
  settled_digest  text collate "C",
  history         text collate "C",
  constraint log_pkey primary key (consumer, log)
);
comment on table inbox.log is
  'One row for each log (a partition of a Kafka topic) that a consumer reads. No transaction of a handler locks it.';
comment on column inbox.log.epoch is
  'For logs that are read in strict order. A new owner raises it at once, so that the old owner starts nothing new.';
comment on column inbox.log.settled_offset is
  'Every record up to this one was settled when this was last noted. Reading goes on here if the broker loses the offsets of the group.';
comment on column inbox.log.settled_digest is
  'SHA-256 of that record. Another log with the same name has another record there.';
comment on column inbox.log.history is
  'The history of the server that noted it. With another history, the server may lack everything that was settled after this record.';

create table inbox.log_owner (
  consumer     text collate "C" not null,
  log          text collate "C" not null,
  epoch        bigint not null,
  cluster      text collate "C",
  incarnation  text collate "C" not null,
  applied      bigint,
  ends_at      bigint,
  constraint log_owner_pkey primary key (consumer, log)
) with (fillfactor = 50);
comment on table inbox.log_owner is
  'Transactions lock this row for as long as they run. A new owner has to wait for them here, which is why log has a row of its own.';
comment on column inbox.log_owner.incarnation is
  'Which log of this name it is (the id of a topic), and what people confirmed about it since.';
comment on column inbox.log_owner.applied is 'The offset: every record up to it is applied or stored.';
comment on column inbox.log_owner.ends_at is
  'The log ended before the offset. Nothing is applied until someone confirms that this is right.';

create table inbox.bookmark (
  consumer    text collate "C" not null,
  source      text collate "C" not null,
  position    text collate "C" not null,
  updated_at  timestamptz not null default clock_timestamp(),
  constraint bookmark_pkey primary key (consumer, source)
);
comment on table inbox.bookmark is 'How far a file was read. It only saves reading the file again.';

create function inbox.report_progress(
  consumer_name text, source_name text, worker uuid, behind_ms double precision, every_ms integer, kept_ms bigint) returns void
language plpgsql
as $function$
declare
  -- Not later than the report was sent, so that waiting for a lock makes nothing look younger.
  seen_at constant timestamptz := pg_catalog.statement_timestamp();
  patience constant interval := pg_catalog.make_interval(secs => every_ms::double precision / 250);
  held record;
  reached timestamptz;
  reported_at timestamptz;
  stood_still boolean;
begin
  insert into inbox.source as s (consumer, source, every_ms, kept_ms) values (consumer_name, source_name, every_ms, kept_ms)
  on conflict (consumer, source) do update
    set kept_ms = excluded.kept_ms where s.kept_ms is distinct from excluded.kept_ms and excluded.kept_ms is not null;
  select s.* into held from inbox.source s
   where s.consumer = consumer_name and s.source = source_name for update;
  reported_at := pg_catalog.clock_timestamp();
  insert into inbox.worker as w (id, queue, source, caught_up_at, lease_until)
  values (worker, consumer_name, source_name, seen_at - pg_catalog.make_interval(secs => behind_ms / 1000),
          reported_at + patience)
  on conflict (id, queue, source) do update
    set caught_up_at = greatest(w.caught_up_at, excluded.caught_up_at), lease_until = excluded.lease_until;
  delete from inbox.worker w
   where w.queue = consumer_name and w.source = source_name and w.lease_until < reported_at;
  select case when count(*) = count(w.caught_up_at) then min(w.caught_up_at) end into reached
    from inbox.worker w
   where w.queue = consumer_name and w.source = source_name;
  if reached is null or reached <= held.caught_up_at then
    return;
  end if;
  -- Nothing is known about the time in between: the clock stopped.
  stood_still := reached > held.caught_up_at + patience;
  update inbox.source s
     set since = coalesce(s.since, reached), caught_up_at = reached, advanced_at = reported_at,
         every_ms = report_progress.every_ms,
         stopped = case when stood_still
                        then s.stopped + tstzmultirange(tstzrange(held.caught_up_at, reached)) else s.stopped end
   where s.consumer = consumer_name and s.source = source_name;
end
$function$;
comment on function inbox.report_progress is
  'A worker reports that everything its source had behind_ms ago is settled. Null: not yet. The source is as far as the slowest of its workers.';
`;
