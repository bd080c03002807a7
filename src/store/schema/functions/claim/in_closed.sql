-- Which of these messages are in the previous generation.
create or replace function inbox.in_closed(digests uuid[])
returns uuid[]
language plpgsql
set enable_seqscan = off
as $$
begin
  -- The snapshot may be older than a rotation. Then this fails with 40001, and the next attempt gets a new snapshot.
  if pg_catalog.current_setting('transaction_isolation') not in ('read committed', 'read uncommitted') then
    perform from inbox.retention_guard for share;
  end if;
  -- "any (digests)" is planned again in each call, which takes 15 us: longer than the search.
  if cardinality(digests) = 1 then
    return (select array_agg(m.digest) from inbox.message_closed m where m.digest = digests[1]);
  end if;
  return (select array_agg(m.digest) from inbox.message_closed m where m.digest = any (digests));
end
$$;
