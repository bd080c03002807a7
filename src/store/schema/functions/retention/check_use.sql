-- Does report_use, and notices restored tables. last_stamp and last_ms: stamp and checked_at of the last call of this process.
-- copied_at: the tables are a copy whose last report has this time, and nothing shows that it is incomplete. Only one caller is
-- told.
create or replace function inbox.check_use(
  consumer_name text, keep_ms float8, from_queue bool, last_stamp text, last_ms float8, out stamp text,
  out checked_at timestamptz, out lost tstzrange, out copied_at timestamptz
)
returns record
language plpgsql
as $$
declare
  current_copy text := inbox.copy_name();
  held record;
  is_upgraded boolean;
  missing tstzrange;
begin
  stamp := inbox.stamp();
  checked_at := pg_catalog.clock_timestamp();
  if stamp <> last_stamp then
    perform inbox.raise_sequences();
  end if;
  select s.copy_name, s.since, s.history, s.history_at, s.caught_up_at, s.lost into held
    from inbox.source s where s.consumer = consumer_name and s.source = '' for update;
  -- A history begins with the identifier of the cluster. A failover or a base backup keeps it. pg_upgrade puts the same files into a new cluster.
  if from_queue and held.history is not null then
    is_upgraded := substring(held.history from '^-?[0-9]+/') <> substring(inbox.history() from '^-?[0-9]+/');
  end if;
  if held.history_at is not null and (held.copy_name <> current_copy or is_upgraded) then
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
$$;
