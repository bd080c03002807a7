-- Tells all claims about the last committed change of a horizon. At read committed, in a transaction after that of the change,
-- and before each deletion.
create or replace function inbox.publish_horizon()
returns void
language plpgsql
as $$
declare
  wanted bigint;
begin
  -- Locked until the commit, so that the mark of an earlier change never follows that of a later one.
  select g.mark into wanted from inbox.retention_guard g for share;
  if wanted > 0 and pg_catalog.pg_sequence_last_value('inbox.horizon_mark'::regclass) is distinct from wanted then
    perform pg_catalog.setval('inbox.horizon_mark'::regclass, wanted);
  end if;
end
$$;
