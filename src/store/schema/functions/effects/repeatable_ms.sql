-- repeatable_for with the 23 hours of 0.13.0, whose relays call this.
create or replace function inbox.repeatable_ms(effect bigint)
returns float8
language plpgsql
set jit = off
as $$
begin
  return inbox.repeatable_for(effect, 82800000, 82800000);
end
$$;
