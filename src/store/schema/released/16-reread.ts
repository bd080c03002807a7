/** Lets a retry send a malformed delivery through its source's format again. */
export const reread: string = `
alter table inbox.quarantine add column reread_by bigint, add column reread_as uuid[];
comment on column inbox.quarantine.reread_by is
  'The decision to retry a malformed delivery. The row stays open until a worker that has the format of its source has read it again.';
comment on column inbox.quarantine.reread_as is 'The digests of the messages that the format found then.';
comment on column inbox.quarantine.repaired_payload is 'What a repair put in place. Releases 0.1.0 to 0.3.0 kept that only in waiting.';
create index quarantine_reread on inbox.quarantine (queue, id) where status = 'open' and reread_by is not null;
create index quarantine_next on inbox.quarantine (previous_id) where previous_id is not null;

create or replace function inbox.decide(decision bigint, decided text, entry_ids bigint[]) returns bigint[]
language plpgsql
set jit = off
as $function$
declare
  now_at timestamptz;
  ids bigint[];
  positions bigint[];
  unread bigint[];
begin
  -- Everyone locks entries in this order. Whoever else decides about one of them waits here, and then finds it decided.
  perform from inbox.quarantine q where q.id = any (entry_ids) and q.status = 'open' order by q.id for update;
  now_at := clock_timestamp();
  if decided = 'discard' then
    with gone as (
      update inbox.quarantine q set status = 'discarded', decision_id = decision, decided_at = now_at
       where q.id = any (entry_ids) and q.status = 'open'
      returning q.id, q.position
    )
    select array_agg(g.id), array_agg(g.position) into ids, positions from gone g;
    update inbox.waiting w set state = 'discarded', holds_key = false where w.position = any (positions);
  else
    -- Nobody applies or repairs one of these messages until this transaction ends.
    perform from inbox.message m
      where m.digest in (select q.digest from inbox.quarantine q where q.id = any (entry_ids))
      order by m.digest for update;
    with fit as materialized (
      -- Of several bodies of one message one goes back, and a conflicting one only if there is no other.
      select distinct on (q.digest) q.id
        from inbox.quarantine q
        left join inbox.message m on m.digest = q.digest
        left join inbox.waiting o on o.position = m.position and o.state in ('ready', 'scheduled', 'behind')
       where q.id = any (entry_ids) and q.status = 'open' and q.digest is not null
         and (q.code = 'late') = (decided = 'apply')
         and (starts_with(q.queue, '>') or (m.digest is not null and m.processed_at is null and o.position is null))
       order by q.digest, q.code in ('payload-conflict', 'effect-conflict'), q.id
    ), back as (
      update inbox.quarantine q set status = 'retried', decision_id = decision, decided_at = now_at
        from fit where q.id = fit.id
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
                       where q.repaired_digest = w.digest and q.repaired_fingerprint = w.fingerprint) as known) r
     where w.position = any (positions) and m.digest = w.digest;
    with asked as (
      update inbox.quarantine q set reread_by = decision
       where q.id = any (entry_ids) and q.status = 'open' and q.digest is null and q.code = 'malformed' and decided = 'retry'
      returning q.id
    )
    select array_agg(a.id) into unread from asked a;
  end if;
  perform inbox.look_again(positions);
  return coalesce(ids || unread, '{}');
end
$function$;
comment on function inbox.decide is
  'Carries out a decision about quarantined messages and effects: retry, apply (for late messages) or discard. Returns the entries it reached. A malformed delivery is only marked: see reread_by. The others stay open: they have no identity, were applied by now, or another body of the same message is waiting. At read committed.';
`;
