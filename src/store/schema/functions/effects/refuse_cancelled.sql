-- Passes on the result of send, or fails as send does if one of these effects will never be sent: it is cancelled or discarded, or has
-- expired. It does not run if all effects were new. It has this narrower name because the previous release calls it.
create or replace function inbox.refuse_cancelled(known text, digests uuid[])
returns text
language plpgsql strict
set enable_seqscan = off
as $$
declare
  one uuid;
  effect inbox.waiting;
begin
  foreach one in array digests loop
    select w.* into effect from inbox.waiting w where w.position = (select f.position from inbox.effect f where f.digest = one);
    -- A relay deletes the row and records the attempt in one transaction, so the attempt must be read second.
    continue when exists (select from inbox.attempt a where a.digest = one and a.outcome = 'sent');
    -- An effect of this transaction expires after its start, however short its lifetime is.
    if coalesce(effect.state, 'discarded') = 'discarded' or effect.expires_at < transaction_timestamp()
       or exists (select from inbox.cancellation c
                   where c.queue = effect.queue and c.slot = effect.slot and c.position = effect.position and c.pending)
       or exists (select from inbox.attempt a where a.digest = one and a.code = 'cancelled') then
      raise exception 'The effect % was cancelled or discarded, or has expired.', one using errcode = '23505', detail = 'effect ' || one;
    end if;
  end loop;
  return known;
end
$$;
