-- webhooks_ahead for the webhooks that this schema keeps for a tenant. Null while its queue is locked, or that lock would stop all tenants.
create or replace function inbox.webhooks_in_detour(queue_name text, sources text[], tenants text[], keys text[])
returns text
language plpgsql
as $$
begin
  return inbox.webhooks_ahead(queue_name, sources, tenants, keys);
exception when lock_not_available then
  return null;
end
$$;
