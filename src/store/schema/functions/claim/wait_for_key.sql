-- Waits in PostgreSQL's queue for the advisory lock of a key. Returns whether the transaction has it.
create or replace function inbox.wait_for_key(lock_name text, wait_ms int)
returns boolean
language plpgsql
set lock_timeout = 50
as $$
begin
  -- Long waits could keep the queue too long for a process that waits only 50 ms, and starve it. So in the last quarter of
  -- every two seconds, nobody waits longer than that.
  -- One expression, because PostgreSQL prepares each again in each transaction.
  return pg_catalog.set_config(
           'lock_timeout',
           least(wait_ms, greatest(50, 1500 - pg_catalog.date_part('milliseconds', pg_catalog.clock_timestamp())::int % 2000))::text,
           true) is not null
     and pg_catalog.pg_advisory_xact_lock(pg_catalog.hashtextextended(lock_name, 0)) is not null;
-- Uncaught, each timeout would write an error to the server's log.
exception when lock_not_available or deadlock_detected then
  return false;
end
$$;
