-- The first positions of as many blocks as are needed. See position_in.
create or replace function inbox.new_positions(amount int)
returns bigint[]
language plpgsql
as $$
begin
  -- The transaction gets its number before its positions. So whoever waits for all transactions of a moment also waits for
  -- all positions that were given out by then.
  perform pg_catalog.pg_current_xact_id();
  if amount <= 1024 then
    return array[nextval('inbox.position')];
  end if;
  return array(select nextval('inbox.position') from generate_series(1, (amount + 1023) / 1024));
end
$$;
