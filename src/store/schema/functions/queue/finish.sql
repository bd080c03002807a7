-- Marks messages as applied, right before the COMMIT of the transaction that handled them. All of them, or an error.
create or replace function inbox.finish(version text, positions bigint[])
returns void
language plpgsql
set enable_seqscan = off
as $$
declare
  marked integer;
  delayed_lines text[];
begin
  with gone as (
    delete from inbox.waiting w where w.position = any (positions) returning w.digest, w.queue, w.tenant, w.message_key, w.last_code
  ), done as (
    update inbox.message m set processed_at = pg_catalog.now(), position = null, handler_version = version
     where m.digest = any (array(select gone.digest from gone)) and m.processed_at is null
    returning 1
  )
  select (select count(*) from done), array_agg(array[g.queue, g.tenant, g.message_key]) into marked, delayed_lines
    from gone g where g.last_code is not null and g.message_key is not null;
  if delayed_lines is not null then
    perform inbox.end_waits(delayed_lines);
  end if;
  if marked <> cardinality(positions) then
    -- A rotation moves stored messages to another table, where an older snapshot does not see them.
    if pg_catalog.current_setting('transaction_isolation') not in ('read committed', 'read uncommitted')
       and pg_catalog.pg_sequence_last_value('inbox.generation'::regclass) is not null then
      raise exception using errcode = 'serialization_failure',
        message = 'The ledger was rotated after this snapshot. Roll back and try again.';
    end if;
    raise exception 'Only % of % waiting messages could be marked as applied: the others have changed.',
      marked, cardinality(positions);
  end if;
end
$$;
