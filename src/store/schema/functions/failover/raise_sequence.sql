-- Raises a sequence to a value that was read from a table before.
create or replace function inbox.raise_sequence(name regclass, used bigint)
returns void
language plpgsql
as $$
begin
  if coalesce(used, 0) <= coalesce(pg_catalog.pg_sequence_last_value(name), 0) then
    return;
  end if;
  if not pg_catalog.has_sequence_privilege(name, 'update') then
    raise exception 'The sequence % is behind its tables, as after logical replication. Run as the owner of the tables: inbox migrate', name
      using errcode = 'object_not_in_prerequisite_state';
  end if;
  -- One at a time, so that no process sets back what another one has raised and used.
  perform pg_catalog.pg_advisory_xact_lock(pg_catalog.hashtextextended('transactional-inbox sequences', 0));
  if used > coalesce(pg_catalog.pg_sequence_last_value(name), 0) then
    perform pg_catalog.setval(name, used);
  end if;
end
$$;
