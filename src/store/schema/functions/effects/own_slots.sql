-- The slots from which a relay takes. taker: the name of a queue, chr(1) and the relay's producer. A relay of 0.12.0 names no producer, and
-- takes from all. With only_slot, from 0 to 63, it is only that one of them. It first sorts the queue if need be.
create or replace function inbox.own_slots(taker text, only_slot smallint, out low smallint, out high smallint)
returns record
language plpgsql
set enable_seqscan = off
as $$
declare
  queue_name constant text := split_part(taker, chr(1), 1);
  producer_name constant text := nullif(substr(taker, length(queue_name) + 2), '');
  first smallint;
begin
  select p.first_slot into first from inbox.producer_slots p where p.queue = queue_name and p.producer = producer_name;
  if first is null and producer_name is not null or exists (select from inbox.unsorted_queue u where u.queue = queue_name) then
    first := inbox.sort_effects(queue_name, producer_name);
  end if;
  if first = 32704 then
    raise exception 'More than 511 producers share this destination. Give it another name in the consumer "%".', producer_name;
  end if;
  low := coalesce(first, 0) + coalesce(only_slot, 0);
  high := case when only_slot is null then coalesce(first + 63, 32767) else low end;
end
$$;
