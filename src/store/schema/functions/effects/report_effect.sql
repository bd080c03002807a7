-- Stores the message about an effect's fate, if its destination has a resultRoute. Whoever ends an effect calls this first, once, while
-- nobody else can end it. False: the effect may have arrived, so it must not end. is_certain: it was sent, or an operator knows that
-- it has not arrived. result_text: as in attempt. A process that knows the route then puts the whole result in its place.
create or replace function inbox.report_effect(at_position bigint, fate text, is_certain bool, result_text text)
returns bool
language plpgsql
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
set plan_cache_mode = auto
as $$
declare
  e record;
  body bytea;
  id text;
begin
  select w.*, w.queue || '@' || w.producer as sender, r.consumer, r.source as route into e from inbox.waiting w
    join inbox.result_route r on r.queue = w.queue and r.producer in (w.producer, split_part(w.producer, '#', 1))
   where w.position = at_position and w.state <> 'discarded' and w.source <> '(resend)' order by r.declared_at desc limit 1;
  if e.route is null then return true; end if;
  -- A conflict has the id of another request, whose fate is the one that counts.
  if not exists (select from inbox.effect f where f.digest = e.digest and f.position = at_position) then return true; end if;
  if not is_certain and exists (select from inbox.attempt a where a.digest = e.digest and inbox.is_unclear(a.outcome, a.code, a.result)) then
    return false;
  end if;
  body := convert_to((jsonb_build_object('destination', substr(e.queue, 2), 'id', e.message_id, 'key', e.message_key, 'outcome', fate)
                      || jsonb_strip_nulls(jsonb_build_object('resultText', result_text)))::text, 'utf8');
  -- The effect's id is taken if a route destination has made a message of it, or if an earlier effect had that id.
  foreach id in array array[e.message_id, e.message_id || '#' || at_position] loop
    exit when inbox.accept_from(e.consumer, '1', 0, array[inbox.digest_of(e.consumer, e.tenant, e.sender, id)], array[e.tenant], array[e.sender],
                                array[id], array[substr(sha256(body), 1, 16)], '{b}', array[e.message_key], '{effect-result}', '{null}',
                                array['{"content-type":"application/json"}'], array[body], '{null}', '{null}', array[e.route], '{null}') is null;
  end loop;
  return true;
end
$$;
