-- Locks effects that are about to be handed out. Leaves out those that are being cancelled or replaced, and later ones with their
-- keys. Null: none is left.
create or replace function inbox.lock_to_send(positions bigint[])
returns bigint[]
language plpgsql
set enable_seqscan = off
as $$
declare
  looked_at constant timestamptz := clock_timestamp();
  locked bigint[];
begin
  -- Whoever cancels one of these effects waits for the commit of the lease, and then sees that it is in hand.
  locked := array(select w.position from inbox.waiting w
                   where w.position = any (positions) and (w.state = 'ready' or w.due_at <= looked_at)
                     for key share skip locked);
  if cardinality(locked) = cardinality(positions) then
    return positions;
  end if;
  -- The cancellation may be rolled back, so later effects of the key must not overtake this one.
  return (select array_agg(f.position)
            from (select w.position, bool_and(w.position = any (locked))
                           over (partition by w.tenant, coalesce(w.message_key, w.digest::text) order by w.position) as free
                    from inbox.waiting w where w.position = any (positions)) f
           where f.free);
end
$$;
