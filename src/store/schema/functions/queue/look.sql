-- What can be handled now in a slot that the caller has locked. Null: nothing. Empty: there is more to look through. Messages
-- whose key waits are moved behind it, once.
create or replace function inbox.look(
  queue_name text, slot_number smallint, most int, from_position bigint, from_time timestamptz, out positions bigint[],
  out first_ready bigint, out first_due timestamptz
)
returns record
language sql
as $$
  select * from inbox.look_for(queue_name, slot_number, most, from_position, from_time, null)
$$;
