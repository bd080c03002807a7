-- Locks the logs that are still owned under these epochs, and returns how far each is applied. parked: the consumer has parked
-- keys.
create or replace function inbox.follow_logs(consumer_name text, logs text[], epochs bigint[])
returns table (log text, epoch text, applied text, parked bool)
language plpgsql
set enable_seqscan = off
as $$
begin
  return query
    select o.log, o.epoch::text, o.applied::text, exists (select from inbox.parked_key k where k.queue = consumer_name)
      from unnest(logs, epochs) as given (log, epoch)
      join inbox.log_owner o on o.consumer = consumer_name and o.log = given.log and o.epoch = given.epoch
      join inbox.log l on l.consumer = consumer_name and l.log = given.log and l.epoch = given.epoch
     where o.ends_at is null
       for no key update of o;
end
$$;
