-- For releases before 0.10.0. See cancel_by.
create or replace function inbox.cancel(proof text, queue_name text, identity uuid, bundled_id text)
returns text
language plpgsql
set jit = off
as $$
begin
  return inbox.cancel_by(proof, queue_name, identity, bundled_id, null, false);
end
$$;
