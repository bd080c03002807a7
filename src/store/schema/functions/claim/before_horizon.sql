-- Messages that were sent before the horizon. If they are not in the ledger, they are late: nobody can tell whether they were
-- applied. Times in milliseconds since 1970, null if unknown.
create or replace function inbox.before_horizon(consumer_name text, digests uuid[], producers text[], sent bigint[])
returns uuid[]
language plpgsql
as $$
begin
  if pg_catalog.current_setting('transaction_isolation') not in ('read committed', 'read uncommitted') then
    perform from inbox.retention_guard for share;
  end if;
  return (
    select array_agg(c.digest)
      from unnest(digests, producers, sent) as c (digest, producer, sent)
      left join inbox.retention own on own.consumer = consumer_name and own.producer = c.producer
      left join inbox.retention whole on whole.consumer = consumer_name and whole.producer = ''
      left join inbox.retention everyone on everyone.consumer = '' and everyone.producer = ''
     where pg_catalog.to_timestamp(c.sent / 1000::double precision)
             < greatest(coalesce(own.horizon, whole.horizon), everyone.horizon));
end
$$;
