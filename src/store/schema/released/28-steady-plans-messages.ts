/** The functions of the step `steady-plans` that claim, store and finish messages, and that decide about them. */
export const steadyMessages: string = `
create or replace function inbox.not_new(
  digests uuid[], fingerprints bytea[], modes text[], claimed uuid[], late uuid[], closed boolean)
returns text
language plpgsql
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
as $function$
begin
  -- A function of its own: its statement has a newer snapshot, which sees what the insert waited for.
  if closed then
    return (
      select json_agg(json_build_array(
               c.digest, m.tenant, m.producer, m.message_id,
               encode(coalesce(r.repaired_fingerprint, m.fingerprint), 'hex'), coalesce(r.repaired_mode, m.fingerprint_mode),
               m.processed_at is not null, m.digest is null and c.digest = any (late) is true))
        from unnest(digests, fingerprints, modes) as c (digest, fingerprint, mode)
        left join lateral (select m.* from inbox.ledger m where m.digest = c.digest offset 0) m on true
        left join lateral (
          select q.repaired_fingerprint, q.repaired_mode from inbox.quarantine q
           where m.fingerprint <> c.fingerprint and q.repaired_digest = c.digest
             and q.repaired_fingerprint = c.fingerprint and q.repaired_mode = c.mode
           limit 1) r on true
       where claimed is null or c.digest <> all (claimed));
  else
    return (
      select json_agg(json_build_array(
               c.digest, m.tenant, m.producer, m.message_id,
               encode(coalesce(r.repaired_fingerprint, m.fingerprint), 'hex'), coalesce(r.repaired_mode, m.fingerprint_mode),
               m.processed_at is not null, m.digest is null and c.digest = any (late) is true))
        from unnest(digests, fingerprints, modes) as c (digest, fingerprint, mode)
        left join lateral (select m.* from inbox.message m where m.digest = c.digest offset 0) m on true
        left join lateral (
          select q.repaired_fingerprint, q.repaired_mode from inbox.quarantine q
           where m.fingerprint <> c.fingerprint and q.repaired_digest = c.digest
             and q.repaired_fingerprint = c.fingerprint and q.repaired_mode = c.mode
           limit 1) r on true
       where claimed is null or c.digest <> all (claimed));
  end if;
end
$function$;

create or replace function inbox.store_behind_from(
  consumer_name text, version text, claimed boolean, digests uuid[], tenants text[], producers text[], ids text[],
  fingerprints bytea[], modes text[], keys text[], types text[], times text[], header_texts text[], payloads bytea[],
  key_ids text[], origins text[], sources text[])
returns void
language plpgsql
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
as $function$
declare
  blocks bigint[] := inbox.new_positions(cardinality(digests));
  stored uuid[];
begin
  if claimed then
    update inbox.message m
       set processed_at = null, position = inbox.position_in(blocks, c.n), stored_at = m.processed_at, origin = c.origin
      from unnest(digests, origins) with ordinality as c (digest, origin, n)
     where m.digest = any (array[c.digest]);
  else
    -- A record that is there already was stored when the same log was read before.
    with new as (
      insert into inbox.message as m
        (digest, position, stored_at, consumer, tenant, producer, message_id, fingerprint, fingerprint_mode, handler_version, origin)
      select c.digest, inbox.position_in(blocks, c.n), pg_catalog.now(), consumer_name, c.tenant, c.producer, c.id, c.fingerprint,
             c.mode, version, c.origin
        from unnest(digests, tenants, producers, ids, fingerprints, modes, origins) with ordinality
          as c (digest, tenant, producer, id, fingerprint, mode, origin, n)
       order by c.digest
      on conflict (digest) do nothing
      returning m.digest
    )
    select array_agg(new.digest) into stored from new;
  end if;
  insert into inbox.waiting
      (position, state, holds_key, digest, queue, slot, tenant, producer, message_id, message_key, message_type, message_time,
       headers, payload, payload_key_id, fingerprint, fingerprint_mode, source)
    select inbox.position_in(blocks, c.n), 'behind', true, c.digest, consumer_name, inbox.slot_of(c.key, c.digest),
           c.tenant, c.producer, c.id, c.key, c.type, c.time, c.headers, c.payload, c.key_id, c.fingerprint, c.mode,
           coalesce(c.source, '')
      from unnest(digests, tenants, producers, ids, fingerprints, modes, keys, types, times, header_texts, payloads, key_ids, sources)
             with ordinality
        as c (digest, tenant, producer, id, fingerprint, mode, key, type, time, headers, payload, key_id, source, n)
   where claimed or c.digest = any (stored);
end
$function$;

create or replace function inbox.hold(
  queue_name text, lock_timeout_ms integer, positions bigint[], slots smallint[], tokens bigint[])
returns text
language plpgsql
set lock_timeout = 0
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
as $function$
declare
  started timestamptz := clock_timestamp();
  held bigint[];
begin
  perform pg_catalog.set_config('lock_timeout', lock_timeout_ms::text, true);
  -- "For key share" lets the lease be renewed meanwhile. The rows are waited for and never skipped: an earlier owner may
  -- hold one, and later messages must not overtake it.
  with valid as materialized (
    select s.slot, s.lease_token from inbox.slot s
     where s.queue = queue_name and s.leased_until > started
       and (s.slot, s.lease_token) in (select * from unnest(slots, tokens))
       for key share
  ), locked as materialized (
    select w.position from inbox.waiting w
     where w.position = any (array(select c.position from unnest(positions, slots, tokens) as c (position, slot, token)
                                     join valid v on v.slot = c.slot and v.lease_token = c.token))
       and w.state || '' in ('ready', 'scheduled')
     order by w.position
       for update of w
  )
  select array_agg(locked.position) into held from locked;
  if cardinality(held) = cardinality(positions) then
    return null;
  end if;
  return (select json_agg(c.position::text) from unnest(positions) as c (position)
           where held is null or c.position <> all (held));
end
$function$;

create or replace function inbox.finish(version text, positions bigint[])
returns void
language plpgsql
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
as $function$
declare
  marked integer;
begin
  with gone as (
    delete from inbox.waiting w where w.position = any (positions) returning w.digest
  ), done as (
    update inbox.message m set processed_at = pg_catalog.now(), position = null, handler_version = version
     where m.digest = any (array(select gone.digest from gone)) and m.processed_at is null
    returning 1
  )
  select count(*) into marked from done;
  if marked <> cardinality(positions) then
    -- A rotation moves stored messages to another table, where an older snapshot does not see them.
    if pg_catalog.current_setting('transaction_isolation') not in ('read committed', 'read uncommitted')
       and pg_catalog.pg_sequence_last_value('inbox.generation'::regclass) is not null then
      raise exception using errcode = 'serialization_failure',
        message = 'The ledger was rotated after this snapshot. Roll back and try again.';
    end if;
    raise exception 'Only % of % waiting messages could be marked as applied: the others have changed.',
      marked, cardinality(positions);
  end if;
end
$function$;

create or replace function inbox.carry_out(decision bigint, most integer)
returns boolean
language plpgsql
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
as $function$
declare
  decided text;
  chosen bigint[];
  reached integer;
  now_at timestamptz;
begin
  select d.kind into decided from inbox.decision d where d.id = decision and d.finished_at is null;
  if not found then
    return true;
  end if;
  select array_agg(c.id) into chosen
    from (select q.id from inbox.quarantine q
           where q.decision_id = decision and q.status = 'open' order by q.id limit most for update skip locked) c;
  if chosen is null then
    -- Another process may be carrying out the last part. Wait for it.
    perform from inbox.quarantine q
      where q.decision_id = decision and q.status = 'open' order by q.id limit 1 for update;
    now_at := clock_timestamp();
    update inbox.decision d set finished_at = now_at, skipped = d.matched - d.done
     where d.id = decision and d.finished_at is null
       and (select q.id from inbox.quarantine q where q.decision_id = decision and q.status = 'open' order by q.id limit 1) is null;
    return found;
  end if;
  reached := cardinality(inbox.decide(decision, decided, chosen));
  -- What could not be retried stays open, for another decision.
  update inbox.quarantine q set decision_id = null where q.id = any (chosen) and q.status || '' = 'open';
  update inbox.decision d set done = d.done + reached where d.id = decision;
  return false;
end
$function$;

create or replace function inbox.decide(decision bigint, decided text, entry_ids bigint[])
returns bigint[]
language plpgsql
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
as $function$
declare
  now_at timestamptz;
  ids bigint[];
  positions bigint[];
  unread bigint[];
begin
  -- Everyone locks entries in this order. Whoever else decides about one of them waits here, and then finds it decided.
  perform from inbox.quarantine q where q.id = any (entry_ids) and q.status || '' = 'open' order by q.id for update;
  now_at := clock_timestamp();
  if decided = 'discard' then
    with gone as (
      update inbox.quarantine q set status = 'discarded', decision_id = decision, decided_at = now_at
       where q.id = any (entry_ids) and q.status || '' = 'open'
      returning q.id, q.position
    )
    select array_agg(g.id), array_agg(g.position) into ids, positions from gone g;
    update inbox.waiting w set state = 'discarded', holds_key = false where w.position = any (positions);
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
$function$;
`;
