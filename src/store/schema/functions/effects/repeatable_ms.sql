-- repeatable_for with the 23 hours of 0.13.0, whose relays call this. Its commands cannot say that an effect has not arrived.
create or replace function inbox.repeatable_ms(effect bigint)
returns float8
language sql
as $$
  select inbox.repeatable_for(effect, 82800000, null)
$$;
