-- As look_past, for a slot of which nothing is in hand.
create or replace function inbox.look_for(
  queue_name text, slot_number smallint, most int, from_position bigint, from_time timestamptz, sources text[],
  out positions bigint[], out first_ready bigint, out first_due timestamptz
)
returns record
language sql
as $$
  select * from inbox.look_past(queue_name, slot_number, most, from_position, from_time, sources, null, null, null)
$$;
