-- A worker reports that everything its source had behind_ms ago is settled. Null: not yet. The source is as far as the slowest of
-- its workers.
create or replace function inbox.report_progress(
  consumer_name text, source_name text, worker uuid, behind_ms float8, every_ms int, kept_ms bigint
)
returns void
language plpgsql
as $$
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
$$;
