-- The first slot of a producer, for effects that this transaction stores. A new producer gets no slots here, because other transactions
-- would have to wait for this one. Its effects go to the first 64 slots, and the next take moves them.
create or replace function inbox.first_slot(queue_name text, producer_name text)
returns smallint
language plpgsql
as $$
declare
  first smallint;
  new_id uuid;
begin
  select p.first_slot into first from inbox.producer_slots p where p.queue = queue_name and p.producer = producer_name;
  if first is null then
    new_id := gen_random_uuid();
    insert into inbox.unsorted_queue (queue, id) values (queue_name, new_id);
  end if;
  return coalesce(first, 0);
end
$$;
