-- The route that will get the fate of a waiting effect. source is null if none will.
create or replace function inbox.result_route_of(at_position bigint, out consumer text, out source text)
returns record
language plpgsql
set enable_seqscan = off
as $$
declare
  effect record;
begin
  -- A resend has had its fate. A conflict has the id of another request, whose fate is the one that counts.
  select w.queue, w.producer into effect from inbox.waiting w
   where w.position = at_position and w.state <> 'discarded' and w.source <> '(resend)'
     and exists (select from inbox.effect f where f.digest = w.digest and f.position = w.position offset 0);
  select r.* into consumer, source from inbox.result_route_at(effect.queue, effect.producer, 'infinity') r;
end
$$;
