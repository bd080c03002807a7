-- Whether an idle slot should be searched so that its marks move past everything that was settled. This is so twice after it was
-- last taken.
create or replace function inbox.marks_can_move(
  queue_name text, next_at timestamptz, next_xmax xid8, taken_at timestamptz, looked_at timestamptz, oldest xid8)
returns boolean
language sql stable
return next_at < looked_at - interval '2 seconds' and next_at < taken_at + interval '4 seconds'
       and (not starts_with(queue_name, '>') or next_xmax <= oldest);
