-- Closes the current generation and opens an empty one, in a separate transaction at read committed, with a short lock_timeout.
-- Deletes the generation that was closed before, if that was long enough ago. Only the owner of the tables may call it.
create or replace function inbox.rotate(window_ms bigint, skew_ms bigint, not_after timestamptz)
returns text
language plpgsql
set enable_seqscan = off
set enable_bitmapscan to default
as $$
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
$$;
