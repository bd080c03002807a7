-- Whether two requests of an effect have the same payload. A fingerprint has 16 bytes. If the payload has an integer beyond 2^53,
-- those of its rounded forms follow, because releases up to 0.12.0 request the same effect in such a form.
create or replace function inbox.same_payload(one bytea, other bytea)
returns bool
language sql immutable
as $$
  select substr(one, 1, 16) = substr(other, 1, 16)
      or (length(other) = 16 and position(other in one) > 0)
      or (length(one) = 16 and position(one in other) > 0)
$$;
