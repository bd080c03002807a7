-- Whether a transaction with a lower number than this one has got a position or written a waiting row, and is still open. Only such a
-- transaction can commit a row behind a mark. It keeps those locks until it ends. Reading pg_locks briefly holds up other sessions, so ask rarely.
create or replace function inbox.is_adding_rows(before xid8)
returns bool
language plpgsql
as $$
begin
  return exists (
    select from pg_catalog.pg_locks l group by l.virtualtransaction
    having bool_or(l.relation in ('inbox.position'::regclass, 'inbox.waiting'::regclass) and l.mode = 'RowExclusiveLock'
                   and l.database = (select d.oid from pg_catalog.pg_database d where d.datname = current_database()))
       and bool_or(l.mode = 'ExclusiveLock' and age(l.transactionid) > age(xid(before))));
exception when insufficient_privilege then
  return true;
end
$$;
