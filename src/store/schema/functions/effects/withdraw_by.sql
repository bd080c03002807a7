-- As withdraw, and tells the history of the effect's destination who has cancelled it.
create or replace function inbox.withdraw_by(queue_name text, at_position bigint, is_lost bool, who text)
returns void
language plpgsql
set jit = off
as $$
begin
  if inbox.keeps_effects(queue_name) then
    perform inbox.keep_effects(array[at_position], array['cancelled'], who, is_lost);
  end if;
  perform inbox.withdraw(at_position, is_lost);
end
$$;
