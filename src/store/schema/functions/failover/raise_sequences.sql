-- Raises every sequence that is behind the tables. Logical replication leaves sequences behind, and claims would miss the
-- previous generation and the horizon.
create or replace function inbox.raise_sequences()
returns void
language plpgsql
set enable_seqscan = off
as $$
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
                 nullif(max(greatest(l.ready_from, l.next_ready, l.taken_to, l.suspect_to, l.next_passed - 1)), 0) as position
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
$$;
