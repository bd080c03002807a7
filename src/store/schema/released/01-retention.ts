/** How long ids are kept, and what was deleted. */
export const retentionSchema = `
create table inbox.retention (
  consumer      text collate "C" not null,
  producer      text collate "C" not null,
  window_ms     bigint,
  wanted_at     timestamptz not null default 'infinity',
  deleted_to  timestamptz not null default '-infinity',
  horizon       timestamptz not null default '-infinity',
  constraint retention_pkey primary key (consumer, producer),
  constraint retention_window check (window_ms > 0),
  constraint retention_horizon check (horizon >= deleted_to)
);
comment on table inbox.retention is
  'How long ids are kept, and what is deleted already. An empty producer stands for all producers that have no row. An empty consumer stands for all consumers, and ">" for effects.';
comment on column inbox.retention.window_ms is 'Null: nothing is deleted any more.';
comment on column inbox.retention.wanted_at is
  'When a process last asked for this window. A shorter one applies a week after that. Infinity: a person set it, so processes only make it longer.';
comment on column inbox.retention.deleted_to is
  'Messages that were applied before this time may be deleted. It only moves forward, and it moves before anything is deleted.';
comment on column inbox.retention.horizon is
  'A message that was sent before this time and is not in the ledger is late: no one can tell whether it was applied. Later than deleted_to by as much as the clock of a producer may be ahead.';

create table inbox.retention_guard (
  only_row   boolean not null default true,
  mark       bigint not null default 0,
  closed_at  timestamptz,
  constraint retention_guard_pkey primary key (only_row),
  constraint retention_guard_only_row check (only_row)
);
insert into inbox.retention_guard default values;
comment on table inbox.retention_guard is
  'One row, written with each change of a horizon. A transaction whose snapshot is older than the change cannot lock it, and is retried.';
comment on column inbox.retention_guard.mark is
  'What horizon_mark should be: in milliseconds since 1970, not before any horizon, and different after each change.';
comment on column inbox.retention_guard.closed_at is
  'When message_closed was closed. Everything in it was applied before. Null: there was no rotation yet.';

create sequence inbox.horizon_mark as bigint minvalue 0;
comment on sequence inbox.horizon_mark is
  'Tells claims that a horizon moved. Set after the change is committed and before anything is deleted. A sequence, because every snapshot sees its current value. Never called: nothing was deleted yet.';
-- A role without this right would see null, as if nothing had been deleted yet, and no error.
grant select on sequence inbox.horizon_mark, inbox.generation to public;

create table inbox.housekeeping (
  task          text collate "C" not null,
  lease_token   bigint not null default 0,
  worker_id     uuid,
  leased_until  timestamptz not null default '-infinity',
  ledger_file   oid,
  started_at    timestamptz,
  finished_at   timestamptz,
  deleted       bigint not null default 0,
  last_error    text,
  problems      jsonb not null default '{}',
  constraint housekeeping_pkey primary key (task),
  constraint housekeeping_task check (task in ('messages', 'effects', 'alerts'))
);
insert into inbox.housekeeping (task) values ('messages'), ('effects'), ('alerts');
comment on table inbox.housekeeping is
  'Which worker deletes old messages and old effects, or looks for problems to tell someone, until when, and what the last run did.';
comment on column inbox.housekeeping.problems is
  'For alerts: the problems that were found, since when, and whether someone was told.';
comment on column inbox.housekeeping.lease_token is 'Raised with each lease. A worker with an older token deletes nothing.';
comment on column inbox.housekeeping.ledger_file is
  'The file of the table message that ledger_stretch describes. The table gets another file when it is rewritten.';
comment on column inbox.housekeeping.deleted is 'By the last run, or by the one in progress.';

create table inbox.ledger_stretch (
  first_page  bigint not null,
  consumer    text collate "C" not null,
  oldest      timestamptz not null,
  constraint ledger_stretch_pkey primary key (first_page, consumer)
);
comment on table inbox.ledger_stretch is
  'The oldest message of each consumer in each 16 pages of the table message. It replaces an index that every claim would have to write. An empty consumer: when the pages were last looked at.';

create function inbox.report_use(consumer_name text, keep_ms double precision, from_queue boolean) returns tstzrange
language plpgsql
as $function$
declare
  endless constant bigint := 9223372036854775807;
  seen_at constant timestamptz := pg_catalog.clock_timestamp();
  a_week_ago constant timestamptz := seen_at - interval '7 days';
  wanted constant bigint := case when keep_ms < endless then keep_ms end;
  every constant integer := least(keep_ms / 8, 500000000);
  quiet_since constant timestamptz := seen_at - pg_catalog.make_interval(secs => every / 250.0);
  -- The standby knows the time of the last commit that it got, until it is restarted.
  survived constant timestamptz := pg_catalog.pg_last_xact_replay_timestamp();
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
comment on function inbox.report_use is
  'A process uses the consumer, and wants its ids kept for so long. Of several processes the longest time applies. If no one uses it for half of that time, the time in between does not count as age. Returns when messages were acknowledged that a failover may have lost. Those of a log (from_queue is false) are read again instead.';

create function inbox.raise_mark() returns bigint
language plpgsql
as $function$
declare
  published constant bigint := pg_catalog.pg_sequence_last_value('inbox.horizon_mark'::regclass);
  latest bigint;
  raised bigint;
begin
  select ceil(extract(epoch from max(r.horizon)) * 1000)::bigint into latest
    from inbox.retention r where r.horizon > '-infinity';
  update inbox.retention_guard g set mark = greatest(g.mark + 1, published + 1, latest) returning g.mark into raised;
  return raised;
end
$function$;
comment on function inbox.raise_mark is
  'Gives each change of a horizon a new mark: not before any horizon, and above what a rotation left that was rolled back.';

create function inbox.publish_horizon() returns void
language plpgsql
as $function$
declare
  wanted bigint;
begin
  -- Locked until the commit, so that the mark of an earlier change never follows that of a later one.
  select g.mark into wanted from inbox.retention_guard g for share;
  if wanted > 0 and pg_catalog.pg_sequence_last_value('inbox.horizon_mark'::regclass) is distinct from wanted then
    perform pg_catalog.setval('inbox.horizon_mark'::regclass, wanted);
  end if;
end
$function$;
comment on function inbox.publish_horizon is
  'Tells all claims about the last committed change of a horizon. At read committed, in a transaction after that of the change, and before each deletion.';

create function inbox.rotate(window_ms bigint, skew_ms bigint, not_after timestamptz) returns text
language plpgsql
-- What stays is found by indexes of waiting and quarantine, never by a scan of a generation.
set enable_seqscan = off
as $function$
declare
  guard record;
  now_at timestamptz;
begin
  select g.* into guard from inbox.retention_guard g for update;
  if guard.closed_at > least(pg_catalog.clock_timestamp() - window_ms * interval '1 millisecond', not_after) then
    return 'too young';
  end if;
  if guard.closed_at is not null
     and exists (select from inbox.retention r
                  where r.consumer not in ('', '>') and (r.window_ms is null or r.window_ms > rotate.window_ms)) then
    return 'window too short';
  end if;
  -- Waits for every transaction that has claimed, and lets no one claim until the end.
  lock table inbox.message in access exclusive mode;
  lock table inbox.message_closed in access exclusive mode;
  perform pg_catalog.nextval('inbox.generation'::regclass);
  if guard.closed_at is not null then
    insert into inbox.retention as r (consumer, producer, deleted_to, horizon)
    values ('', '', guard.closed_at,
            date_trunc('milliseconds', guard.closed_at + (skew_ms + 1) * interval '1 millisecond'))
    on conflict (consumer, producer) do update
      set deleted_to = greatest(r.deleted_to, excluded.deleted_to),
          horizon = greatest(r.horizon, excluded.horizon);
    -- Of the messages in here only those stay that are in conflict with a quarantined one.
    insert into inbox.message
    select m.* from inbox.message_closed m
     where m.digest in (select q.digest from inbox.quarantine q where q.status = 'open' and q.digest is not null)
    on conflict (digest) do nothing;
    truncate inbox.message_closed;
  end if;
  alter table inbox.message rename to message_open;
  alter table inbox.message_closed rename to message;
  alter table inbox.message_open rename to message_closed;
  -- Stored messages go along, and those in conflict with a quarantined one. Queues of consumers are before ">" or after it.
  -- As text, because the tables have other names now.
  execute $move$
    with kept as (
      select w.digest, false as open from inbox.waiting w
       where w.state = 'ready' and (w.queue < '>' or w.queue >= '?')
      union all
      select w.digest, false from inbox.waiting w where w.state = 'scheduled' and (w.queue < '>' or w.queue >= '?')
      union all
      select w.digest, false from inbox.waiting w where w.holds_key and (w.queue < '>' or w.queue >= '?')
      union all
      select q.digest, q.status = 'open' from inbox.quarantine q where q.digest is not null
    ), moved as (
      delete from inbox.message_closed m
       using (select k.digest, bool_or(k.open) as open from kept k group by k.digest) k
       where m.digest = k.digest and (m.processed_at is null or k.open)
      returning m.*
    )
    insert into inbox.message select * from moved
  $move$;
  now_at := pg_catalog.clock_timestamp();
  update inbox.retention_guard g set closed_at = now_at;
  -- The next run looks for what is left of the deleted generation.
  update inbox.housekeeping h set finished_at = null where h.task = 'messages';
  -- Before the locks are released: a claim after this rotation sees another mark than before.
  perform pg_catalog.setval('inbox.horizon_mark'::regclass, inbox.raise_mark());
  return 'rotated';
end
$function$;
comment on function inbox.rotate is
  'Closes the current generation and opens an empty one, in a separate transaction at read committed, with a short lock_timeout. Deletes the generation that was closed before, if that was long enough ago. Only the owner of the tables may call it.';
`;
