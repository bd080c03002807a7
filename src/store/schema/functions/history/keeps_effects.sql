-- Whether a destination has a history, or with null, whether any has.
create or replace function inbox.keeps_effects(queue_name text)
returns bool
language plpgsql
as $$
begin
  -- A role that was made for an early release may have rights on only some tables.
  if not pg_catalog.has_table_privilege('inbox.declared_route', 'select') then
    return false;
  end if;
  return exists (select from inbox.declared_route d where d.keeps_effects and d.consumer = coalesce(queue_name, d.consumer));
end
$$;
