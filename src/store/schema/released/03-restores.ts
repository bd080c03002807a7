/** Notices tables that were restored or moved, and repairs what a move leaves behind. */
export const restores: string = `
create function inbox.copy_name() returns text
language plpgsql
as $function$
declare
  written text;
begin
  -- Nothing updates this row. Whatever loads it again, even into the same table, does so in another transaction.
  select m.tableoid::text || '/' || m.xmin::text into written from inbox.migration m order by m.version limit 1;
  return (select d.oid from pg_catalog.pg_database d where d.datname = pg_catalog.current_database()) || '/' || written;
end
$function$;
comment on function inbox.copy_name is
  'Names this copy of the tables. It changes with a restored dump, a copied database and logical replication, which all keep the history of their target server.';

create function inbox.stamp() returns text
language sql
return inbox.copy_name() || ' ' || extract(epoch from pg_catalog.pg_postmaster_start_time());
comment on function inbox.stamp is
  'The copy of the tables, a space, and the start of the server. While stamp and history stay the same, no commit was lost.';

alter table inbox.log add column stamp text collate "C", add column settled_range int8range;
comment on column inbox.log.stamp is 'See the function stamp. With another one, the log is read again from this note.';
comment on column inbox.log.settled_range is
  'From settled_offset to the first offset that is not settled. Ignored if it begins elsewhere: release 0.1.0 does not write it.';
alter table inbox.source add column copy_name text collate "C";
comment on column inbox.source.copy_name is 'For any use of the consumer: the copy of the tables when this was last reported.';
alter table inbox.source add column usual_ids text;
comment on column inbox.source.usual_ids is
  'For any use of the consumer: how often each producer sends copies, as JSON. A new process starts from it.';

do $existing$
declare
  created constant text := (select t.xmin::text from pg_catalog.pg_type t where t.oid = 'inbox.log'::regtype);
  current_stamp constant text := inbox.stamp();
  current_copy constant text := inbox.copy_name();
  -- An installation creates the tables and records the step in one transaction. A restore does not, unless it loads all rows in it.
  original constant boolean := current_copy like '%/' || created;
begin
  update inbox.log l set stamp = current_stamp where original and l.xmin <> created::xid;
  update inbox.source s set copy_name = case when original and s.xmin <> created::xid then current_copy else '' end
   where s.source = '';
end
$existing$;

create function inbox.raise_sequence(name regclass, used bigint) returns void
language plpgsql
as $function$
begin
  if coalesce(used, 0) <= coalesce(pg_catalog.pg_sequence_last_value(name), 0) then
    return;
  end if;
  if not pg_catalog.has_sequence_privilege(name, 'update') then
    raise exception 'The sequence % is behind its tables, as after logical replication. Run as the owner of the tables: inbox migrate', name
      using errcode = 'object_not_in_prerequisite_state';
  end if;
  -- One at a time, so that no process sets back what another one has raised and used.
  perform pg_catalog.pg_advisory_xact_lock(pg_catalog.hashtextextended('transactional-inbox sequences', 0));
  if used > coalesce(pg_catalog.pg_sequence_last_value(name), 0) then
    perform pg_catalog.setval(name, used);
  end if;
end
$function$;
comment on function inbox.raise_sequence is 'Raises a sequence to a value that was read from a table before.';

create function inbox.raise_sequences() returns void
language plpgsql
as $function$
declare
  newest_xid constant xid8 := pg_catalog.pg_snapshot_xmax(pg_catalog.pg_current_snapshot());
  foreign_xid constant xid8 := (newest_xid::text::numeric + 100000)::text::xid8;
  last_position bigint;
  used record;
begin
  -- A role without the documented rights must still get to inbox doctor, which names the missing ones.
  if pg_catalog.current_setting('transaction_read_only')::boolean
     or not pg_catalog.has_table_privilege('inbox.waiting', 'insert')
     or not (select bool_and(pg_catalog.has_table_privilege('inbox.' || name, 'select'))
               from unnest(array['retention_guard', 'slot', 'waiting', 'effect', 'effect_bundle', 'quarantine', 'decision', 'replay',
                                 'position', 'lease', 'quarantine_id_seq', 'decision_id_seq', 'replay_id_seq']) as name) then
    return;
  end if;
  -- Small tables, and the ends of primary keys.
  select g.mark, case when g.closed_at is not null then 1 end as generation, s.lease, s.next_xmax,
         greatest(s.position, (select max(w.position) from inbox.waiting w),
                  (select max(b.position) from inbox.effect_bundle b)) as position,
         (select max(q.id) from inbox.quarantine q) as quarantine, (select max(d.id) from inbox.decision d) as decision,
         (select max(r.id) from inbox.replay r) as replay
    into used
    from inbox.retention_guard g,
         (select max(l.lease_token) as lease, max(l.next_xmax::text::numeric)::text::xid8 as next_xmax,
                 nullif(max(greatest(l.ready_from, l.next_ready, l.taken_to, l.suspect_to)), 0) as position
            from inbox.slot l) s;
  -- Before the mark: a claim reads the generation only if there is a mark.
  perform inbox.raise_sequence('inbox.generation', used.generation);
  if used.mark > coalesce(pg_catalog.pg_sequence_last_value('inbox.horizon_mark'::regclass), 0) then
    -- Locked as in publish_horizon.
    select g.mark into used.mark from inbox.retention_guard g for share;
    perform inbox.raise_sequence('inbox.horizon_mark', used.mark);
  end if;
  -- Each value of the sequence stands for 1,024 positions.
  last_position := pg_catalog.pg_sequence_last_value('inbox.position'::regclass) + 1023;
  if last_position is null or used.position > last_position then
    select greatest(used.position, (select max(e.position) from inbox.effect e), (select max(q.position) from inbox.quarantine q))
      into last_position;
    perform inbox.raise_sequence('inbox.position', (last_position - 1) / 1024 * 1024 + 1);
  end if;
  perform inbox.raise_sequence('inbox.lease', used.lease), inbox.raise_sequence('inbox.quarantine_id_seq', used.quarantine),
          inbox.raise_sequence('inbox.decision_id_seq', used.decision), inbox.raise_sequence('inbox.replay_id_seq', used.replay);
  -- Transaction ids of the old server: the marks of these slots would not move until this server has come as far.
  if used.next_xmax > foreign_xid then
    update inbox.slot s set next_xmax = newest_xid where s.next_xmax > foreign_xid;
  end if;
end
$function$;
comment on function inbox.raise_sequences is
  'Raises every sequence that is behind the tables. Logical replication leaves sequences behind, and claims would miss the previous generation and the horizon.';

create function inbox.check_use(
  consumer_name text, keep_ms double precision, from_queue boolean, last_stamp text, last_ms double precision,
  out stamp text, out checked_at timestamptz, out lost tstzrange, out copied_at timestamptz)
language plpgsql
as $function$
declare
  current_copy text := inbox.copy_name();
  held record;
  missing tstzrange;
begin
  stamp := inbox.stamp();
  checked_at := pg_catalog.clock_timestamp();
  if stamp <> last_stamp then
    perform inbox.raise_sequences();
  end if;
  select s.copy_name, s.since, s.history_at, s.caught_up_at, s.lost into held
    from inbox.source s where s.consumer = consumer_name and s.source = '' for update;
  if held.history_at is not null and held.copy_name <> current_copy then
    -- A copy of a consumer that was running lacks what it did next. Other copies may well be complete.
    if exists (select from inbox.worker w
                where w.queue = consumer_name and w.source = '' and w.closed_at is null
                  and w.started_at <= held.history_at and w.lease_until >= held.history_at) then
      missing := tstzrange(least(held.history_at, checked_at), checked_at, '[]');
    else
      copied_at := held.history_at;
    end if;
    update inbox.source s set history = null where s.consumer = consumer_name and s.source = '';
  elsif held.copy_name not in ('', current_copy) then
    -- The copy is older than the first message of a queue or caller. The first process that takes one is told.
    if from_queue then
      copied_at := held.since;
    else
      current_copy := held.copy_name;
    end if;
  end if;
  -- The caller's last report is gone.
  if from_queue and stamp <> last_stamp and coalesce(held.caught_up_at < pg_catalog.to_timestamp(last_ms / 1000), true) then
    missing := tstzrange(least(coalesce(held.caught_up_at, 'epoch'), checked_at), checked_at, '[]');
    copied_at := null;
  end if;
  lost := inbox.report_use(consumer_name, keep_ms, from_queue);
  -- After a failover, report_use has found a closer time.
  if missing is not null and lost is not distinct from held.lost then
    lost := range_merge(coalesce(lost, 'empty'), missing);
  end if;
  if missing is not null or held.copy_name is distinct from current_copy then
    update inbox.source s set copy_name = current_copy, lost = check_use.lost where s.consumer = consumer_name and s.source = '';
  end if;
end
$function$;
comment on function inbox.check_use is
  'Does report_use, and notices restored tables. last_stamp and last_ms: stamp and checked_at of the last call of this process. copied_at: the tables are a copy whose last report has this time, and nothing shows that it is incomplete. Only one caller is told.';
`;
