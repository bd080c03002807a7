-- Stores the message about an effect's fate, if its destination has a resultRoute. Whoever ends an effect calls this first, once, while
-- nobody else can end it. False: the effect may have arrived, so it must not end. is_certain: it was sent, or an operator knows that
-- it has not arrived. result_text: as in attempt. A process that knows the route then puts the whole result in its place.
create or replace function inbox.report_effect(at_position bigint, fate text, is_certain bool, result_text text)
returns bool
language plpgsql
set enable_seqscan = off
set plan_cache_mode = auto
as $$
declare
  route constant record := inbox.result_route_of(at_position);
  effect record;
  sender text;
  body bytea;
  id text;
begin
  if route.source is null then
    return true;
  end if;
  select w.digest, w.queue, w.tenant, w.producer, w.message_id, w.message_key into effect
    from inbox.waiting w where w.position = at_position;
  if not is_certain
     and exists (select from inbox.attempt a where a.digest = effect.digest and inbox.is_unclear(a.outcome, a.code, a.result)) then
    return false;
  end if;
  sender := effect.queue || '@' || effect.producer;
  body := convert_to((
    jsonb_build_object('destination', substr(effect.queue, 2), 'id', effect.message_id, 'key', effect.message_key, 'outcome', fate)
    || jsonb_strip_nulls(jsonb_build_object('resultText', result_text)))::text, 'utf8');
  -- The effect's id is taken if a route destination has made a message of it, or if an earlier effect had that id.
  foreach id in array array[effect.message_id, effect.message_id || '#' || at_position] loop
    exit when inbox.accept_from(
      route.consumer, '1', 0, array[inbox.digest_of(route.consumer, effect.tenant, sender, id)], array[effect.tenant], array[sender],
      array[id], array[substr(sha256(body), 1, 16)], '{b}', array[effect.message_key], '{effect-result}', '{null}',
      array['{"content-type":"application/json"}'], array[body], '{null}', '{null}', array[route.source], '{null}') is null;
  end loop;
  return true;
end
$$;
