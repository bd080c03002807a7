-- The first position at which a slot can have a ready row of a line that is not busy, by the marks that pass_over keeps.
create or replace function inbox.passed_from(passed_to bigint, passed_lines bigint[], passed_at bigint[], busy bigint[])
returns bigint
language plpgsql immutable
as $$
begin
  return least(coalesce(passed_to, 0), (select min(p.at) from unnest(passed_lines, passed_at) as p (line, at) where p.line <> all (busy)));
end
$$;
