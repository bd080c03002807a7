-- Returns the first slot of a producer, and gives it slots if it has none. Call it with the slots of the queue locked. Versions, corrections
-- and former names of a consumer share its slots. All producers after the 511th get the last slots, which no relay serves.
create or replace function inbox.add_producer(queue_name text, producer_name text)
returns smallint
language plpgsql
as $$
declare
  suffix constant text := '(?<=.)(@[1-9]\d{0,9})?(#[^#]+)?$';
  names text[] := array[regexp_replace(producer_name, suffix, '')];
  first smallint;
begin
  names := names || array(select unnest(array[f.consumer, f.former]) from inbox.former_name f where names[1] in (f.consumer, f.former));
  select coalesce(min(p.first_slot) filter (where p.producer = producer_name),
                  min(p.first_slot) filter (where regexp_replace(p.producer, suffix, '') = any (names)),
                  least(coalesce(max(p.first_slot) + 64, 0), 32704))
    into first from inbox.producer_slots p where p.queue = queue_name;
  insert into inbox.producer_slots (queue, producer, first_slot) values (queue_name, producer_name, first) on conflict do nothing;
  insert into inbox.slot (queue, slot) select queue_name, generate_series(first, first + 63) on conflict do nothing;
  return first;
end
$$;
