-- Gives each change of a horizon a new mark: not before any horizon, and above what a rotation left that was rolled back.
create or replace function inbox.raise_mark()
returns bigint
language plpgsql
as $$
declare
  published constant bigint := pg_catalog.pg_sequence_last_value('inbox.horizon_mark'::regclass);
  latest bigint;
  raised bigint;
begin
  select ceil(extract(epoch from max(r.horizon)) * 1000)::bigint into latest
    from inbox.retention r where r.horizon > '-infinity';
  update inbox.retention_guard g set mark = greatest(g.mark + 1, published + 1, latest) returning g.mark into raised;
  return raised;
end
$$;
