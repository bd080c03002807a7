-- For a repeat that has found its webhook stored. reopened: a worker had moved the copy to quarantine, and it waits for its sender again. awaited: it is a copy that the sender must repeat. Null: the sender may stop.
create or replace function inbox.meet_copy(digests uuid[])
returns text
language plpgsql
set enable_seqscan = off
set lock_timeout = 1000
as $$
declare
  places bigint[] := array(select m.position from inbox.message m where m.digest = any (digests) and m.position is not null);
  now_at timestamptz := clock_timestamp();
  later timestamptz := now_at + interval '10 seconds';
  entry record;
begin
  if cardinality(places) = 0 then
    return null;
  end if;
  -- An operator who decides about the entry locks it too, so only one of the two finds it open. A webhook that kills its process stays.
  select q.id, q.position, q.attempts, q.failed_deliveries into entry from inbox.quarantine q
   where q.digest = any (digests) and q.position + 0 = any (places) and q.status || '' = 'open'
     and (q.failed_deliveries is not null or q.code || '' = 'not-stored') and q.code || '' <> 'crashed' and q.decision_id is null
   order by q.id + 0 limit 1 for update;
  if found then
    delete from inbox.quarantine q where q.id = entry.id;
    update inbox.waiting w
       set state = 'scheduled', due_at = later, attempts = entry.attempts, failed_deliveries = coalesce(entry.failed_deliveries, 0),
           last_code = 'webhook-failing'
     where w.position = entry.position;
    return 'reopened';
  end if;
  -- A worker is applying a copy if it has it in hand. A probe of a handler that fails or refuses everything promises nothing.
  return (select 'awaited' from inbox.waiting w
           where w.position = any (places) and w.failed_deliveries is not null and w.state || '' in ('ready', 'scheduled')
             and not exists (select from inbox.parked_key k
                              where k.queue = w.queue and k.tenant = w.tenant and k.message_key = w.message_key offset 0)
             and (w.last_code || '' = 'consumer-failing'
                  or not exists (select from inbox.slot s
                                  where s.queue = w.queue and s.slot = w.slot and s.leased_until > now_at
                                    and coalesce(w.position = any (s.in_hand), true) offset 0))
           limit 1);
end
$$;
