-- Carries out a decision about quarantined messages and effects: retry, apply (for late messages) or discard. Returns the entries
-- it reached. A malformed delivery is only marked: see reread_by. The others stay open: they have no identity, were applied by
-- now, or another body of the same message is waiting. At read committed.
create or replace function inbox.decide(decision bigint, decided text, entry_ids bigint[])
returns bigint[]
language plpgsql
set enable_seqscan = off
as $$
declare
  now_at timestamptz;
  ids bigint[];
  positions bigint[];
  unread bigint[];
  who text;
  effect record;
  lines text[];
begin
  -- Everyone locks entries in this order. Whoever else decides about one of them waits here, and then finds it decided.
  perform from inbox.quarantine q where q.id = any (entry_ids) and q.status || '' = 'open' order by q.id for update;
  now_at := clock_timestamp();
  if decided = 'discard' then
    -- An effect with a resultRoute that may have arrived stays open, unless the decision says that it has not.
    for effect in
      select q.id, q.position,
             exists (select from inbox.decision d where d.id = decision and d.subject @> '{"notArrived": true}') as is_certain
        from inbox.quarantine q
       where q.id = any (entry_ids) and q.status || '' = 'open' and starts_with(q.queue, '>')
       order by q.position + 0
    loop
      if not inbox.report_effect(effect.position, 'discarded', effect.is_certain, null) then
        entry_ids := array_remove(entry_ids, effect.id);
      end if;
    end loop;
    with gone as (
      update inbox.quarantine q set status = 'discarded', decision_id = decision, decided_at = now_at
       where q.id = any (entry_ids) and q.status || '' = 'open'
      returning q.id, q.position
    )
    select array_agg(g.id), array_agg(g.position) into ids, positions from gone g;
    if positions is not null and inbox.keeps_effects(null) then
      select d.decided_by into who from inbox.decision d where d.id = decision;
      perform inbox.keep_effects(positions, array_fill('discarded'::text, array[cardinality(positions)]), who, false);
    end if;
    update inbox.waiting w set state = 'discarded', holds_key = false where w.position = any (positions);
    lines := array(select array[w.queue, w.tenant, w.message_key] from inbox.waiting w where w.position = any (positions));
    perform inbox.end_waits(lines);
  else
    -- Nobody applies or repairs one of these messages until this transaction ends.
    perform from inbox.message m
      where m.digest = any (array(select q.digest from inbox.quarantine q where q.id = any (entry_ids)))
      order by m.digest for update;
    with fit as materialized (
      -- Of several bodies of one message one goes back, and a conflicting one only if there is no other.
      select distinct on (q.digest) q.id
        from (select q.id, q.digest, q.status, q.code, q.queue from inbox.quarantine q where q.id = any (entry_ids) offset 0) q
        left join lateral (select m.* from inbox.message m where m.digest = q.digest offset 0) m on true
        left join lateral (select o.position from inbox.waiting o
                            where o.position = m.position and o.state in ('ready', 'scheduled', 'behind') offset 0) o on true
       where q.status = 'open' and q.digest is not null
         and (q.code = 'late') = (decided = 'apply')
         and (starts_with(q.queue, '>') or (m.digest is not null and m.processed_at is null and o.position is null))
       order by q.digest, q.code in ('payload-conflict', 'effect-conflict'), q.id
    ), back as (
      update inbox.quarantine q set status = 'retried', decision_id = decision, decided_at = now_at
       where q.id = any (array(select fit.id from fit))
      returning q.id, q.position
    )
    select array_agg(b.id), array_agg(b.position) into ids, positions from back b;
    update inbox.waiting w set state = 'ready', attempts = 0, deferrals = 0 where w.position = any (positions);
    -- The ledger names the body that goes back, so that its redelivery is known. Bodies of repairs are known anyway.
    update inbox.message m
       set position = w.position,
           fingerprint = case when r.known then m.fingerprint else w.fingerprint end,
           fingerprint_mode = case when r.known then m.fingerprint_mode else w.fingerprint_mode end
      from inbox.waiting w
     cross join lateral (
       select exists (select from inbox.quarantine q
                       where q.repaired_digest = w.digest and q.repaired_fingerprint = w.fingerprint offset 0) as known) r
     where w.position = any (positions) and m.digest = any (array[w.digest]);
    with asked as (
      update inbox.quarantine q set reread_by = decision
       where q.id = any (entry_ids) and q.status || '' = 'open' and q.digest is null and q.code = 'malformed' and decided = 'retry'
      returning q.id
    )
    select array_agg(a.id) into unread from asked a;
  end if;
  perform inbox.look_again(positions);
  return coalesce(ids || unread, '{}');
end
$$;
