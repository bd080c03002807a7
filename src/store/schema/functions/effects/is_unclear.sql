-- Whether an attempt to send an effect may have arrived without a confirmation. Relays before 0.4.0 recorded a 500 as failed too,
-- so a failure is a proof only with the result "not accepted".
create or replace function inbox.is_unclear(outcome text, code text, result text)
returns bool
language sql immutable
as $$
  select case outcome when 'ambiguous' then true
                      when 'failed' then result is distinct from 'not accepted'
                      when 'expired' then code is not null
                      else code is not distinct from 'crashed' end
$$;
