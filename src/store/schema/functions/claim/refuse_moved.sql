-- Fails with 40001 if messages were deleted while these were claimed, and one of these may have been among the deleted ones.
create or replace function inbox.refuse_moved(
  consumer_name text, digests uuid[], producers text[], sent bigint[], claimed uuid[], generation bigint
)
returns void
language plpgsql
as $$
begin
  if pg_catalog.pg_sequence_last_value('inbox.generation'::regclass) is distinct from generation
     or exists (select from unnest(inbox.before_horizon(consumer_name, digests, producers, sent)) as s (digest)
                 where s.digest = any (claimed)) then
    raise exception using errcode = 'serialization_failure',
      message = 'Old messages were deleted while this one was claimed. Roll back and try again.';
  end if;
end
$$;
