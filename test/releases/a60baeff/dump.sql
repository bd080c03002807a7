--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: inbox; Type: SCHEMA; Schema: -; Owner: -
--

CREATE SCHEMA inbox;


--
-- Name: tenant_7; Type: SCHEMA; Schema: -; Owner: -
--

CREATE SCHEMA tenant_7;


--
-- Name: accept(text, text, integer, uuid[], text[], text[], text[], bytea[], text[], text[], text[], text[], text[], bytea[], text[], text[], bigint[]); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.accept(consumer_name text, version text, lock_timeout_ms integer, digests uuid[], tenants text[], producers text[], ids text[], fingerprints bytea[], modes text[], keys text[], types text[], times text[], header_texts text[], payloads bytea[], key_ids text[], origins text[], sent bigint[]) RETURNS text
    LANGUAGE sql
    AS $$
  select "inbox".accept_from(
    consumer_name, version, lock_timeout_ms, digests, tenants, producers, ids, fingerprints, modes, keys, types, times,
    header_texts, payloads, key_ids, origins, null, sent)
$$;


--
-- Name: FUNCTION accept(consumer_name text, version text, lock_timeout_ms integer, digests uuid[], tenants text[], producers text[], ids text[], fingerprints bytea[], modes text[], keys text[], types text[], times text[], header_texts text[], payloads bytea[], key_ids text[], origins text[], sent bigint[]); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.accept(consumer_name text, version text, lock_timeout_ms integer, digests uuid[], tenants text[], producers text[], ids text[], fingerprints bytea[], modes text[], keys text[], types text[], times text[], header_texts text[], payloads bytea[], key_ids text[], origins text[], sent bigint[]) IS 'Stores messages, to be handled later. Returns the same as claim, without "parked".';


--
-- Name: accept_from(text, text, integer, uuid[], text[], text[], text[], bytea[], text[], text[], text[], text[], text[], bytea[], text[], text[], text[], bigint[]); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.accept_from(consumer_name text, version text, lock_timeout_ms integer, digests uuid[], tenants text[], producers text[], ids text[], fingerprints bytea[], modes text[], keys text[], types text[], times text[], header_texts text[], payloads bytea[], key_ids text[], origins text[], sources text[], sent bigint[]) RETURNS text
    LANGUAGE plpgsql
    SET lock_timeout TO '0'
    SET jit TO 'off'
    AS $$
declare
  mark bigint := pg_catalog.pg_sequence_last_value('"inbox".horizon_mark'::regclass);
  generation bigint;
  late uuid[];
  aside uuid[];
  added uuid[];
  blocks bigint[];
begin
  perform pg_catalog.set_config('lock_timeout', lock_timeout_ms::text, true);
  -- The order of these steps is that of claim, for the same reasons.
  if mark is not null then
    generation := pg_catalog.pg_sequence_last_value('"inbox".generation'::regclass);
    if generation is not null then
      aside := "inbox".in_closed(digests);
    end if;
    if mark > any (sent) then
      late := "inbox".before_horizon(consumer_name, digests, producers, sent);
      aside := aside || late;
    end if;
  end if;
  blocks := "inbox".new_positions(cardinality(digests));
  with new as (
    insert into "inbox".message as m
      (digest, position, stored_at, consumer, tenant, producer, message_id, fingerprint, fingerprint_mode, handler_version, origin)
    select c.digest, "inbox".position_in(blocks, c.n), pg_catalog.now(), consumer_name, c.tenant, c.producer, c.id, c.fingerprint,
           c.mode, version, c.origin
      from unnest(digests, tenants, producers, ids, fingerprints, modes, origins) with ordinality
        as c (digest, tenant, producer, id, fingerprint, mode, origin, n)
     where aside is null or c.digest <> all (aside)
     order by c.digest
    on conflict (digest) do nothing
    returning m.digest
  )
  select array_agg(new.digest) into added from new;
  if added is not null then
    if pg_catalog.pg_sequence_last_value('"inbox".horizon_mark'::regclass) is distinct from mark then
      perform "inbox".refuse_moved(consumer_name, digests, producers, sent, added, generation);
    end if;
    insert into "inbox".waiting
      (position, state, holds_key, digest, queue, slot, tenant, producer, message_id, message_key, message_type, message_time,
       headers, payload, payload_key_id, fingerprint, fingerprint_mode, source)
    select "inbox".position_in(blocks, c.n), 'ready', false, c.digest, consumer_name, "inbox".slot_of(c.key, c.digest),
           c.tenant, c.producer, c.id, c.key, c.type, c.time, c.headers, c.payload, c.key_id, c.fingerprint, c.mode,
           coalesce(c.source, '')
      from unnest(digests, tenants, producers, ids, fingerprints, modes, keys, types, times, header_texts, payloads, key_ids, sources)
             with ordinality
        as c (digest, tenant, producer, id, fingerprint, mode, key, type, time, headers, payload, key_id, source, n)
     where cardinality(added) = cardinality(digests) or c.digest = any (added);
    if cardinality(added) = cardinality(digests) then
      return null;
    end if;
  end if;
  return "inbox".not_new(digests, fingerprints, modes, added, late, generation is not null);
end
$$;


--
-- Name: FUNCTION accept_from(consumer_name text, version text, lock_timeout_ms integer, digests uuid[], tenants text[], producers text[], ids text[], fingerprints bytea[], modes text[], keys text[], types text[], times text[], header_texts text[], payloads bytea[], key_ids text[], origins text[], sources text[], sent bigint[]); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.accept_from(consumer_name text, version text, lock_timeout_ms integer, digests uuid[], tenants text[], producers text[], ids text[], fingerprints bytea[], modes text[], keys text[], types text[], times text[], header_texts text[], payloads bytea[], key_ids text[], origins text[], sources text[], sent bigint[]) IS 'Does what accept does, and stores the source of each message.';


--
-- Name: advance_key(text, text, text); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.advance_key(queue_name text, tenant_name text, key_name text) RETURNS bigint
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  looked_at timestamptz := clock_timestamp();
  head record;
  freed bigint;
begin
  -- Whoever changes a message of this key updates this row after it. Locked here, what is read below is still true when the
  -- row is written.
  perform from "inbox".parked_key k
    where k.queue = queue_name and k.tenant = tenant_name and k.message_key = key_name for no key update skip locked;
  if not found then
    return null;
  end if;
  select w.state, w.due_at, w.source into head
    from "inbox".waiting w
   where w.queue = queue_name and w.message_key = key_name and w.tenant between tenant_name and tenant_name
     and w.holds_key and w.state <> 'ready'
   order by w.tenant, w.position limit 1;
  if head.state = 'behind' then
    -- Up to the first message of another source, which another worker may have to take.
    with turned as (
      update "inbox".waiting w set state = 'ready'
       where w.state || '' = 'behind' and w.position = any (array(
         select next.position
           from (select l.position, bool_and(l.state in ('behind', 'ready') and l.source = head.source) over (order by l.position) as free
                   from (select o.position, o.state, o.source from "inbox".waiting o
                          where o.queue = queue_name and o.message_key = key_name and o.holds_key
                            and o.tenant between tenant_name and tenant_name
                          order by o.tenant, o.position limit 500) l) next
          where next.free))
      returning w.position
    )
    select min(turned.position) into freed from turned;
  elsif head.state is not null then
    update "inbox".parked_key k set due_at = coalesce(head.due_at, 'infinity')
     where k.queue = queue_name and k.tenant = tenant_name and k.message_key = key_name
       and (head.due_at is null or head.due_at > looked_at);
  elsif not exists (select from "inbox".waiting w
                     where w.queue = queue_name and w.message_key = key_name and w.tenant = tenant_name and w.holds_key) then
    -- Whoever stores a message behind the key holds the row "for key share" until the commit.
    perform from "inbox".parked_key k
      where k.queue = queue_name and k.tenant = tenant_name and k.message_key = key_name for update skip locked;
    if found and not exists (
      select from "inbox".waiting w
       where w.queue = queue_name and w.message_key = key_name and w.tenant = tenant_name and w.holds_key) then
      delete from "inbox".parked_key k
       where k.queue = queue_name and k.tenant = tenant_name and k.message_key = key_name;
    end if;
  end if;
  return freed;
end
$$;


--
-- Name: FUNCTION advance_key(queue_name text, tenant_name text, key_name text); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.advance_key(queue_name text, tenant_name text, key_name text) IS 'Moves a parked key on: its next 500 messages become ready, or it waits for its first one, or it is no longer parked. Returns the first position that became ready. Called by the worker that leases the slot.';


--
-- Name: before_horizon(text, uuid[], text[], bigint[]); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.before_horizon(consumer_name text, digests uuid[], producers text[], sent bigint[]) RETURNS uuid[]
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
begin
  if pg_catalog.current_setting('transaction_isolation') not in ('read committed', 'read uncommitted') then
    perform from "inbox".retention_guard for share;
  end if;
  return (
    select array_agg(c.digest)
      from unnest(digests, producers, sent) as c (digest, producer, sent)
      left join "inbox".retention own on own.consumer = consumer_name and own.producer = c.producer
      left join "inbox".retention whole on whole.consumer = consumer_name and whole.producer = ''
      left join "inbox".retention everyone on everyone.consumer = '' and everyone.producer = ''
     where pg_catalog.to_timestamp(c.sent / 1000::double precision)
             < greatest(coalesce(own.horizon, whole.horizon), everyone.horizon));
end
$$;


--
-- Name: FUNCTION before_horizon(consumer_name text, digests uuid[], producers text[], sent bigint[]); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.before_horizon(consumer_name text, digests uuid[], producers text[], sent bigint[]) IS 'Messages that were sent before the horizon. If they are not in the ledger, they are late: nobody can tell whether they were applied. Times in milliseconds since 1970, null if unknown.';


--
-- Name: call_earlier(text, text[], bigint[], integer); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.call_earlier(queue_name text, sources text[], positions bigint[], most integer) RETURNS text
    LANGUAGE plpgsql
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET lock_timeout TO '1000'
    AS $$
declare
  line record;
  earlier bigint[];
  wanted bigint[];
  called bigint[];
  behind bigint[];
begin
  for line in
    select w.tenant, w.message_key, array_agg(w.position) as hand, min(w.position + 0) as first, max(w.position + 0) as last,
           max(w.last_failed_at) filter (where w.last_code = 'consumer-failing' or (w.deferrals > 0 and w.last_code <> 'webhook-failing'))
             as faultless_at
      from "inbox".waiting w where w.position = any (positions)
     group by w.tenant, w.message_key
  loop
    -- By waiting_key. Earlier ones that are ready are in hand. These go first: one that has not failed by itself, and a
    -- copy that no worker has tried. If a later one has failed through no fault of its own, then an earlier failure may have had the same cause.
    -- One that was passed stays passed. Otherwise those that fail would call each other for ever.
    earlier := array(
      select w.position from "inbox".waiting w
       where w.queue = queue_name and w.source || '' = any (sources) and w.state || '' = 'scheduled'
         and w.state in ('ready', 'scheduled') and not starts_with(w.queue, '>')
         and w.message_key = line.message_key and w.tenant = line.tenant and w.holds_key::int = 0
         and w.position + 0 < line.last and w.position <> all (line.hand)
         and w.last_code <> all ('{handler-deferred,payload-key-missing}')
         and (w.last_code || '' = 'consumer-failing'
              or (w.last_code <> 'webhook-failing' and (w.deferrals > 0 or w.attempts <= w.failed_deliveries))
              or (w.deferrals = 0 and w.last_failed_at <= line.faultless_at))
       order by w.position + 0 limit most);
    continue when cardinality(earlier) = 0;
    behind := behind || array(select p from unnest(line.hand) p where p > earlier[1]);
    -- While the handler fails, only the first of a key is tried.
    if most > 1 or earlier[1] < line.first then
      wanted := wanted || earlier;
    end if;
  end loop;
  if behind is null then
    return null;
  end if;
  -- A copy that is locked is being applied by its repeat.
  with turned as (
    update "inbox".waiting w set state = 'ready', due_at = null
     where w.position = any (array(select o.position from "inbox".waiting o
                                    where o.position = any (array(select unnest(wanted))) and o.state || '' = 'scheduled'
                                      for update skip locked))
    returning w.position
  )
  select array_agg(turned.position) into called from turned;
  if called is not null then
    perform "inbox".look_again(called);
  end if;
  return json_build_object('called', coalesce(cardinality(called), 0), 'behind', behind::text[])::text;
end
$$;


--
-- Name: FUNCTION call_earlier(queue_name text, sources text[], positions bigint[], most integer); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.call_earlier(queue_name text, sources text[], positions bigint[], most integer) IS 'Only release 0.8.0 calls this. For the webhooks in a worker''s hand: makes earlier ones of their keys ready that must go first, up to "most" for each key. Returns JSON: how many, and the positions in hand that are behind one. Null: none is.';


--
-- Name: cancel(text, text, uuid, text); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.cancel(proof text, queue_name text, identity uuid, bundled_id text) RETURNS text
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
begin
  return "inbox".cancel_by(proof, queue_name, identity, bundled_id, null, false);
end
$$;


--
-- Name: FUNCTION cancel(proof text, queue_name text, identity uuid, bundled_id text); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.cancel(proof text, queue_name text, identity uuid, bundled_id text) IS 'For releases before 0.10.0. See cancel_by.';


--
-- Name: cancel_by(text, text, uuid, text, text, boolean); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.cancel_by(proof text, queue_name text, identity uuid, bundled_id text, who text, is_person boolean) RETURNS text
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
declare
  seen record;
  effect "inbox".waiting;
  new_id uuid;
begin
  seen := "inbox".lock_unsent(proof, queue_name, identity, bundled_id);
  effect := seen.effect;
  if effect.source = '(resend)' and not is_person then
    return 'already-sent';
  elsif seen.standing = 'in-hand' then
    new_id := gen_random_uuid();
    insert into "inbox".cancellation (id, position, queue, slot, pending, tenant, message_key, cancelled_by)
    values (new_id, effect.position, effect.queue, effect.slot, true, effect.tenant, effect.message_key, who);
  elsif seen.standing = 'locked' or effect.source = '(resend)' then
    perform "inbox".withdraw_by(queue_name, effect.position, seen.is_lost, who);
    perform "inbox".leave_to_relay(effect, false);
  end if;
  return case when seen.standing = 'unknown' then 'unknown'
              when seen.standing = 'sent' or effect.source = '(resend)' then 'already-sent'
              when seen.standing = 'in-hand' or seen.unclear then 'may-have-been-sent'
              else 'cancelled' end;
end
$$;


--
-- Name: FUNCTION cancel_by(proof text, queue_name text, identity uuid, bundled_id text, who text, is_person boolean); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.cancel_by(proof text, queue_name text, identity uuid, bundled_id text, who text, is_person boolean) IS 'Cancels an effect in the current transaction. After the commit no relay takes it again. Returns cancelled only if it has never arrived and never will. proof: as for send. A resend is a person''s decision, so only a person stops it.';


--
-- Name: carry_out(bigint, integer); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.carry_out(decision bigint, most integer) RETURNS boolean
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  decided text;
  chosen bigint[];
  reached integer;
  now_at timestamptz;
begin
  select d.kind into decided from "inbox".decision d where d.id = decision and d.finished_at is null;
  if not found then
    return true;
  end if;
  select array_agg(c.id) into chosen
    from (select q.id from "inbox".quarantine q
           where q.decision_id = decision and q.status = 'open' order by q.id limit most for update skip locked) c;
  if chosen is null then
    -- Another process may be carrying out the last part. Wait for it.
    perform from "inbox".quarantine q
      where q.decision_id = decision and q.status = 'open' order by q.id limit 1 for update;
    now_at := clock_timestamp();
    update "inbox".decision d set finished_at = now_at, skipped = d.matched - d.done
     where d.id = decision and d.finished_at is null
       and (select q.id from "inbox".quarantine q where q.decision_id = decision and q.status = 'open' order by q.id limit 1) is null;
    return found;
  end if;
  reached := cardinality("inbox".decide(decision, decided, chosen));
  -- What could not be retried stays open, for another decision.
  update "inbox".quarantine q set decision_id = null where q.id = any (chosen) and q.status || '' = 'open';
  update "inbox".decision d set done = d.done + reached where d.id = decision;
  return false;
end
$$;


--
-- Name: FUNCTION carry_out(decision bigint, most integer); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.carry_out(decision bigint, most integer) IS 'Carries out the next part of a decision about many entries. True: nothing is left. Any number of processes may call it at once. Whoever finds an unfinished decision does so: the command that asked, or a worker or relay. At read committed.';


--
-- Name: check_use(text, double precision, boolean, text, double precision); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.check_use(consumer_name text, keep_ms double precision, from_queue boolean, last_stamp text, last_ms double precision, OUT stamp text, OUT checked_at timestamp with time zone, OUT lost tstzrange, OUT copied_at timestamp with time zone) RETURNS record
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
declare
  current_copy text := "inbox".copy_name();
  held record;
  is_upgraded boolean;
  missing tstzrange;
begin
  stamp := "inbox".stamp();
  checked_at := pg_catalog.clock_timestamp();
  if stamp <> last_stamp then
    perform "inbox".raise_sequences();
  end if;
  select s.copy_name, s.since, s.history, s.history_at, s.caught_up_at, s.lost into held
    from "inbox".source s where s.consumer = consumer_name and s.source = '' for update;
  -- A history begins with the identifier of the cluster. A failover or a base backup keeps it. pg_upgrade puts the same files into a new cluster.
  if from_queue and held.history is not null then
    is_upgraded := substring(held.history from '^-?[0-9]+/') <> substring("inbox".history() from '^-?[0-9]+/');
  end if;
  if held.history_at is not null and (held.copy_name <> current_copy or is_upgraded) then
    -- A copy of a consumer that was running lacks what it did next. Other copies may well be complete.
    if exists (select from "inbox".worker w
                where w.queue = consumer_name and w.source = '' and w.closed_at is null
                  and w.started_at <= held.history_at and w.lease_until >= held.history_at) then
      missing := tstzrange(least(held.history_at, checked_at), checked_at, '[]');
    else
      copied_at := held.history_at;
    end if;
    update "inbox".source s set history = null where s.consumer = consumer_name and s.source = '';
  elsif held.copy_name not in ('', current_copy) then
    -- The copy is older than the first message of a queue or caller. The first process that takes one is told.
    if from_queue then
      copied_at := held.since;
    else
      current_copy := held.copy_name;
    end if;
  end if;
  -- The caller's last report is gone.
  if from_queue and stamp <> last_stamp and coalesce(held.caught_up_at < pg_catalog.to_timestamp(last_ms / 1000), true) then
    missing := tstzrange(least(coalesce(held.caught_up_at, 'epoch'), checked_at), checked_at, '[]');
    copied_at := null;
  end if;
  lost := "inbox".report_use(consumer_name, keep_ms, from_queue);
  -- After a failover, report_use has found a closer time.
  if missing is not null and lost is not distinct from held.lost then
    lost := range_merge(coalesce(lost, 'empty'), missing);
  end if;
  if missing is not null or held.copy_name is distinct from current_copy then
    update "inbox".source s set copy_name = current_copy, lost = check_use.lost where s.consumer = consumer_name and s.source = '';
  end if;
end
$$;


--
-- Name: FUNCTION check_use(consumer_name text, keep_ms double precision, from_queue boolean, last_stamp text, last_ms double precision, OUT stamp text, OUT checked_at timestamp with time zone, OUT lost tstzrange, OUT copied_at timestamp with time zone); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.check_use(consumer_name text, keep_ms double precision, from_queue boolean, last_stamp text, last_ms double precision, OUT stamp text, OUT checked_at timestamp with time zone, OUT lost tstzrange, OUT copied_at timestamp with time zone) IS 'Does report_use, and notices restored tables. last_stamp and last_ms: stamp and checked_at of the last call of this process. copied_at: the tables are a copy whose last report has this time, and nothing shows that it is incomplete. Only one caller is told.';


--
-- Name: claim(text, text, integer, uuid[], text[], text[], text[], bytea[], text[], bigint[], text[]); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.claim(consumer_name text, version text, lock_timeout_ms integer, digests uuid[], tenants text[], producers text[], ids text[], fingerprints bytea[], modes text[], sent bigint[], origins text[]) RETURNS text
    LANGUAGE plpgsql
    SET lock_timeout TO '0'
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  mark bigint := pg_catalog.pg_sequence_last_value('"inbox".horizon_mark'::regclass);
  generation bigint;
  late uuid[];
  aside uuid[];
  claimed uuid[];
  parked boolean;
begin
  -- The "set" clause above restores the caller's own lock_timeout when the function returns.
  perform pg_catalog.set_config('lock_timeout', lock_timeout_ms::text, true);
  if mark is not null then
    generation := pg_catalog.pg_sequence_last_value('"inbox".generation'::regclass);
    -- First, because it waits for a rotation that has begun, and the rotation moves the horizon.
    if generation is not null then
      aside := "inbox".in_closed(digests);
    end if;
    if mark > any (sent) then
      late := "inbox".before_horizon(consumer_name, digests, producers, sent);
      aside := aside || late;
    end if;
  end if;
  with added as (
    insert into "inbox".message as m
      (digest, processed_at, consumer, tenant, producer, message_id, fingerprint, fingerprint_mode, handler_version, origin)
    select c.digest, pg_catalog.now(), consumer_name, c.tenant, c.producer, c.id, c.fingerprint, c.mode, version, c.origin
      from unnest(digests, tenants, producers, ids, fingerprints, modes, origins)
        as c (digest, tenant, producer, id, fingerprint, mode, origin)
     where aside is null or c.digest <> all (aside)
     -- Everyone inserts in this order, so that overlapping batches cannot deadlock.
     order by c.digest
    on conflict (digest) do nothing
    returning m.digest
  )
  select array_agg(added.digest) into claimed from added;
  -- Deleting begins after the mark has moved. So a claim that inserts where a row was deleted sees another mark than before.
  if claimed is not null
     and pg_catalog.pg_sequence_last_value('"inbox".horizon_mark'::regclass) is distinct from mark then
    perform "inbox".refuse_moved(consumer_name, digests, producers, sent, claimed, generation);
  end if;
  parked := exists (select from "inbox".parked_key k where k.queue = consumer_name);
  if cardinality(claimed) = cardinality(digests) then
    return case when parked then 'parked' end;
  end if;
  return concat(case when parked then 'parked' end,
                "inbox".not_new(digests, fingerprints, modes, claimed, late, generation is not null));
end
$$;


--
-- Name: FUNCTION claim(consumer_name text, version text, lock_timeout_ms integer, digests uuid[], tenants text[], producers text[], ids text[], fingerprints bytea[], modes text[], sent bigint[], origins text[]); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.claim(consumer_name text, version text, lock_timeout_ms integer, digests uuid[], tenants text[], producers text[], ids text[], fingerprints bytea[], modes text[], sent bigint[], origins text[]) IS 'Claims messages in the current transaction. Null: all of them are new. Otherwise a JSON array with what the ledger holds for the others, preceded by "parked" if the consumer has parked keys. 40001: the horizon moved in the meantime.';


--
-- Name: claim_one(text, text, integer, uuid, text, text, text, bytea, text, bigint, text); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.claim_one(consumer_name text, version text, lock_timeout_ms integer, identity uuid, tenant_name text, producer_name text, id text, print bytea, print_mode text, sent bigint, came_from text) RETURNS text
    LANGUAGE plpgsql
    SET lock_timeout TO '100'
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  mark bigint := pg_catalog.pg_sequence_last_value('"inbox".horizon_mark'::regclass);
begin
  -- PostgreSQL prepares each expression again in each transaction, so a new message passes as few as possible.
  if (lock_timeout_ms = 100 or pg_catalog.set_config('lock_timeout', lock_timeout_ms::text, true) is not null)
     and (mark is null or (mark > sent is not true and pg_catalog.pg_sequence_last_value('"inbox".generation'::regclass) is null)) then
    insert into "inbox".message
      (digest, processed_at, consumer, tenant, producer, message_id, fingerprint, fingerprint_mode, handler_version, origin)
    values (identity, pg_catalog.now(), consumer_name, tenant_name, producer_name, id, print, print_mode, version, came_from)
    on conflict (digest) do nothing;
    if found then
      perform from "inbox".parked_key k where k.queue = consumer_name limit 1;
      if not found and pg_catalog.pg_sequence_last_value('"inbox".horizon_mark'::regclass) is not distinct from mark then
        return null;
      end if;
      if pg_catalog.pg_sequence_last_value('"inbox".horizon_mark'::regclass) is distinct from mark then
        perform "inbox".refuse_moved(consumer_name, array[identity], array[producer_name], array[sent], array[identity], null);
      end if;
      return case when exists (select from "inbox".parked_key k where k.queue = consumer_name) then 'parked' end;
    end if;
  end if;
  return "inbox".claim(consumer_name, version, lock_timeout_ms, array[identity], array[tenant_name], array[producer_name], array[id],
                     array[print], array[print_mode], array[sent], array[came_from]);
end
$$;


--
-- Name: FUNCTION claim_one(consumer_name text, version text, lock_timeout_ms integer, identity uuid, tenant_name text, producer_name text, id text, print bytea, print_mode text, sent bigint, came_from text); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.claim_one(consumer_name text, version text, lock_timeout_ms integer, identity uuid, tenant_name text, producer_name text, id text, print bytea, print_mode text, sent bigint, came_from text) IS 'The same as claim for one message, in less time: without arrays. What is not simply new goes to claim.';


--
-- Name: close_entry(bigint, text, text); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.close_entry(at_position bigint, decided text, why text) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  now_at constant timestamptz := clock_timestamp();
  entry record;
  decision bigint;
begin
  select q.id, q.queue, q.producer into entry from "inbox".quarantine q
   where q.position = any (array[at_position]) and q.status = 'open' order by q.position;
  insert into "inbox".decision (kind, queue, decided_by, reason, subject, matched, done, finished_at)
  values (decided, entry.queue, entry.producer, why, jsonb_build_object('id', entry.id::text), 1, 1, now_at)
  returning id into decision;
  update "inbox".quarantine q
     set status = case when decided = 'discard' then 'discarded' else 'retried' end, decision_id = decision, decided_at = now_at
   where q.id = entry.id;
end
$$;


--
-- Name: FUNCTION close_entry(at_position bigint, decided text, why text); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.close_entry(at_position bigint, decided text, why text) IS 'Records a decision of its producer about a quarantined effect: discard or retry.';


--
-- Name: copy_name(); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.copy_name() RETURNS text
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
declare
  database constant oid := (select d.oid from pg_catalog.pg_database d where d.datname = pg_catalog.current_database());
  written text;
begin
  if pg_catalog.to_regclass('pg_catalog.pg_dist_schema') is not null then
    -- A move writes all rows again on another worker, and loses nothing. Only a restore replaces or truncates the coordinator's own table.
    select 'citus/' || c.oid || '/' || c.relfilenode into written
      from pg_catalog.pg_class c join pg_catalog.pg_dist_schema s on s.schemaid = c.relnamespace
     where c.oid = '"inbox".migration'::regclass;
    if found then
      return "inbox".former_copy_name(database || '/' || written);
    end if;
  end if;
  -- Nothing updates this row. Whatever loads it again, even into the same table, does so in another transaction.
  select m.tableoid::text || '/' || m.xmin::text into written from "inbox".migration m order by m.version limit 1;
  return database || '/' || written;
end
$$;


--
-- Name: FUNCTION copy_name(); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.copy_name() IS 'Names this copy of the tables. It changes with a restored dump, a copied database and logical replication, which all keep the history of their target server.';


--
-- Name: deadlines(bigint[], bigint[]); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.deadlines(positions bigint[], suspects bigint[]) RETURNS TABLE(effect text, left_ms double precision, tried_ms double precision, unclear boolean)
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  asked_at constant timestamptz := clock_timestamp();
begin
  if cardinality(positions) = 0 then
    return;
  end if;
  if cardinality(suspects) > 0 then
    -- Their relay recorded no attempt. This one has the earliest time at which it can have begun.
    insert into "inbox".attempt (at, position, digest, queue, outcome, tenant, producer, message_id, code)
    select greatest(w.stored_at, w.due_at, decided.at), w.position, w.digest, w.queue, 'ambiguous', w.tenant, w.producer,
           w.message_id, 'crashed'
      from "inbox".waiting w
     cross join lateral (select max(q.decided_at) as at from "inbox".quarantine q where q.digest = w.digest) decided
     where w.position = any (suspects)
       and not exists (select from "inbox".attempt a
                        where a.digest = w.digest and a.outcome = 'ambiguous' and a.code = 'crashed'
                          and a.at >= coalesce(decided.at, '-infinity') offset 0);
  end if;
  return query
    select w.position::text, (extract(epoch from w.expires_at - asked_at) * 1000)::float8,
           (extract(epoch from asked_at - tried.first_at) * 1000)::float8, tried.unclear
      from "inbox".waiting w
     cross join lateral (
           select min(a.at - coalesce(a.took_ms, 0) * interval '1 millisecond')
                    filter (where a.at >= all (select q.decided_at from "inbox".quarantine q
                                                where q.digest = a.digest and q.decided_at is not null)) as first_at,
                  bool_or("inbox".is_unclear(a.outcome, a.code, a.result)) as unclear
             from "inbox".attempt a
            -- A resend has its own time for retries.
            where a.digest = w.digest and (w.source <> '(resend)' or a.position = w.position)) tried
     where w.position = any (positions) and (w.expires_at is not null or tried.unclear is not null);
end
$$;


--
-- Name: FUNCTION deadlines(positions bigint[], suspects bigint[]); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.deadlines(positions bigint[], suspects bigint[]) IS 'For effects that were just taken: how much of their lifetime is left, how long ago their first attempt since the last decision began, and whether one may have arrived. Records an ambiguous attempt for suspects. No row: no lifetime and no attempt.';


--
-- Name: decide(bigint, text, bigint[]); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.decide(decision bigint, decided text, entry_ids bigint[]) RETURNS bigint[]
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  now_at timestamptz;
  ids bigint[];
  positions bigint[];
  unread bigint[];
  who text;
begin
  -- Everyone locks entries in this order. Whoever else decides about one of them waits here, and then finds it decided.
  perform from "inbox".quarantine q where q.id = any (entry_ids) and q.status || '' = 'open' order by q.id for update;
  now_at := clock_timestamp();
  if decided = 'discard' then
    with gone as (
      update "inbox".quarantine q set status = 'discarded', decision_id = decision, decided_at = now_at
       where q.id = any (entry_ids) and q.status || '' = 'open'
      returning q.id, q.position
    )
    select array_agg(g.id), array_agg(g.position) into ids, positions from gone g;
    if positions is not null and "inbox".keeps_effects(null) then
      select d.decided_by into who from "inbox".decision d where d.id = decision;
      perform "inbox".keep_effects(positions, array_fill('discarded'::text, array[cardinality(positions)]), who, false);
    end if;
    update "inbox".waiting w set state = 'discarded', holds_key = false where w.position = any (positions);
  else
    -- Nobody applies or repairs one of these messages until this transaction ends.
    perform from "inbox".message m
      where m.digest = any (array(select q.digest from "inbox".quarantine q where q.id = any (entry_ids)))
      order by m.digest for update;
    with fit as materialized (
      -- Of several bodies of one message one goes back, and a conflicting one only if there is no other.
      select distinct on (q.digest) q.id
        from (select q.id, q.digest, q.status, q.code, q.queue from "inbox".quarantine q where q.id = any (entry_ids) offset 0) q
        left join lateral (select m.* from "inbox".message m where m.digest = q.digest offset 0) m on true
        left join lateral (select o.position from "inbox".waiting o
                            where o.position = m.position and o.state in ('ready', 'scheduled', 'behind') offset 0) o on true
       where q.status = 'open' and q.digest is not null
         and (q.code = 'late') = (decided = 'apply')
         and (starts_with(q.queue, '>') or (m.digest is not null and m.processed_at is null and o.position is null))
       order by q.digest, q.code in ('payload-conflict', 'effect-conflict'), q.id
    ), back as (
      update "inbox".quarantine q set status = 'retried', decision_id = decision, decided_at = now_at
       where q.id = any (array(select fit.id from fit))
      returning q.id, q.position
    )
    select array_agg(b.id), array_agg(b.position) into ids, positions from back b;
    update "inbox".waiting w set state = 'ready', attempts = 0, deferrals = 0 where w.position = any (positions);
    -- The ledger names the body that goes back, so that its redelivery is known. Bodies of repairs are known anyway.
    update "inbox".message m
       set position = w.position,
           fingerprint = case when r.known then m.fingerprint else w.fingerprint end,
           fingerprint_mode = case when r.known then m.fingerprint_mode else w.fingerprint_mode end
      from "inbox".waiting w
     cross join lateral (
       select exists (select from "inbox".quarantine q
                       where q.repaired_digest = w.digest and q.repaired_fingerprint = w.fingerprint offset 0) as known) r
     where w.position = any (positions) and m.digest = any (array[w.digest]);
    with asked as (
      update "inbox".quarantine q set reread_by = decision
       where q.id = any (entry_ids) and q.status || '' = 'open' and q.digest is null and q.code = 'malformed' and decided = 'retry'
      returning q.id
    )
    select array_agg(a.id) into unread from asked a;
  end if;
  perform "inbox".look_again(positions);
  return coalesce(ids || unread, '{}');
end
$$;


--
-- Name: FUNCTION decide(decision bigint, decided text, entry_ids bigint[]); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.decide(decision bigint, decided text, entry_ids bigint[]) IS 'Carries out a decision about quarantined messages and effects: retry, apply (for late messages) or discard. Returns the entries it reached. A malformed delivery is only marked: see reread_by. The others stay open: they have no identity, were applied by now, or another body of the same message is waiting. At read committed.';


--
-- Name: declare_history(text, text, bigint, text, boolean); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.declare_history(queue_name text, consumer_name text, window_ms bigint, producer_name text, overrides boolean) RETURNS text
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
declare
  now_at constant timestamptz := clock_timestamp();
  is_current boolean;
begin
  if consumer_name is null or window_ms is null and not pg_catalog.has_table_privilege('"inbox".declared_route', 'update') then
    return queue_name;
  end if;
  -- Null: nobody has ever kept a history of this destination.
  select bool_or(d.source = consumer_name
                 and (not overrides
                      or d.producer = producer_name and case when d.keeps_effects then d.history_ms end is not distinct from window_ms))
    into is_current from "inbox".declared_route d where d.consumer = queue_name;
  if not coalesce(is_current, window_ms is null) then
    insert into "inbox".declared_route as d (consumer, source, route, history_ms, keeps_effects, history_since, producer)
    values (queue_name, consumer_name, substr(queue_name, 2), window_ms, window_ms is not null, now_at, producer_name)
    on conflict (consumer, source) do update
       set history_ms = coalesce(excluded.history_ms, d.history_ms), keeps_effects = excluded.keeps_effects, producer = excluded.producer,
           history_since = case when d.keeps_effects and excluded.keeps_effects then d.history_since else excluded.history_since end;
  end if;
  return queue_name;
end
$$;


--
-- Name: FUNCTION declare_history(queue_name text, consumer_name text, window_ms bigint, producer_name text, overrides boolean); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.declare_history(queue_name text, consumer_name text, window_ms bigint, producer_name text, overrides boolean) IS 'Records for how long a consumer keeps the history of a destination, or with null, that it keeps none. The last window then stays, so that the rows still expire. Without overrides, an earlier declaration stands. Returns the queue, so that a call of settle can contain it.';


--
-- Name: digest_of(text, text, text, text); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.digest_of(queue text, tenant text, producer text, id text) RETURNS uuid
    LANGUAGE sql STABLE PARALLEL SAFE
    RETURN (substr(encode(sha256(convert_to((((((((((((octet_length(queue) || ':'::text) || queue) || octet_length(tenant)) || ':'::text) || tenant) || octet_length(producer)) || ':'::text) || producer) || octet_length(id)) || ':'::text) || id), 'utf8'::name)), 'hex'::text), 1, 32))::uuid;


--
-- Name: FUNCTION digest_of(queue text, tenant text, producer text, id text); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.digest_of(queue text, tenant text, producer text, id text) IS 'The unique key of a message or an effect. The same as identityDigest in the code.';


--
-- Name: finish(text, bigint[]); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.finish(version text, positions bigint[]) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  marked integer;
begin
  with gone as (
    delete from "inbox".waiting w where w.position = any (positions) returning w.digest
  ), done as (
    update "inbox".message m set processed_at = pg_catalog.now(), position = null, handler_version = version
     where m.digest = any (array(select gone.digest from gone)) and m.processed_at is null
    returning 1
  )
  select count(*) into marked from done;
  if marked <> cardinality(positions) then
    -- A rotation moves stored messages to another table, where an older snapshot does not see them.
    if pg_catalog.current_setting('transaction_isolation') not in ('read committed', 'read uncommitted')
       and pg_catalog.pg_sequence_last_value('"inbox".generation'::regclass) is not null then
      raise exception using errcode = 'serialization_failure',
        message = 'The ledger was rotated after this snapshot. Roll back and try again.';
    end if;
    raise exception 'Only % of % waiting messages could be marked as applied: the others have changed.',
      marked, cardinality(positions);
  end if;
end
$$;


--
-- Name: FUNCTION finish(version text, positions bigint[]); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.finish(version text, positions bigint[]) IS 'Marks messages as applied, right before the COMMIT of the transaction that handled them. All of them, or an error.';


--
-- Name: finish_cancellations(text, smallint, bigint[]); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.finish_cancellations(queue_name text, slot_number smallint, lost bigint[]) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  looked_at constant timestamptz := clock_timestamp();
  one record;
begin
  for one in select c.* from "inbox".cancellation c where c.queue = queue_name and c.slot = slot_number loop
    if one.pending then
      perform from "inbox".waiting w where w.position = one.position and w.state <> 'discarded' for update skip locked;
      if found then
        perform "inbox".withdraw_by(queue_name, one.position, coalesce(one.position = any (lost), false), one.cancelled_by);
      else
        -- It is sent by now, unless someone else has locked it.
        continue when exists (select from "inbox".waiting w where w.position = one.position and w.state <> 'discarded');
      end if;
    end if;
    update "inbox".parked_key k set due_at = looked_at
     where k.queue = queue_name and k.tenant = one.tenant and k.message_key = one.message_key;
    delete from "inbox".cancellation c where c.queue = queue_name and c.slot = slot_number and c.id = one.id;
  end loop;
end
$$;


--
-- Name: FUNCTION finish_cancellations(queue_name text, slot_number smallint, lost bigint[]); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.finish_cancellations(queue_name text, slot_number smallint, lost bigint[]) IS 'In a slot that the caller has locked and nobody leases: withdraws effects that were cancelled while in hand, and lets the keys of cancelled effects go on.';


--
-- Name: first_kept(text, text[], boolean, text[], text[]); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.first_kept(queue_name text, sources text[], failed_too boolean, tenants text[], keys text[]) RETURNS text
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
begin
  return "inbox".first_waiting(queue_name, sources, failed_too, tenants, keys);
exception when lock_not_available then
  return null;
end
$$;


--
-- Name: FUNCTION first_kept(queue_name text, sources text[], failed_too boolean, tenants text[], keys text[]); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.first_kept(queue_name text, sources text[], failed_too boolean, tenants text[], keys text[]) IS 'Only release 0.8.0 calls this. first_waiting for the webhooks that this schema keeps for a tenant. Null while its queue is locked, or that lock would stop all tenants.';


--
-- Name: first_waiting(text, text[], boolean, text[], text[]); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.first_waiting(queue_name text, sources text[], failed_too boolean, tenants text[], keys text[]) RETURNS text
    LANGUAGE plpgsql
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET lock_timeout TO '100'
    AS $$
declare
  firsts text[];
  first bigint;
begin
  for n in 1..cardinality(keys) loop
    -- By waiting_key, which alone has this order. A parked key has its own line.
    -- If a copy has failed, its sender was told so, and later webhooks get their own answers too.
    select w.position into first from "inbox".waiting w
     where w.queue = queue_name and w.source || '' = any (sources)
       and w.state in ('ready', 'scheduled') and not starts_with(w.queue, '>')
       and w.message_key = keys[n] and w.tenant = tenants[n] and w.holds_key::int = 0
       and (w.last_code is null
            or (failed_too and w.failed_deliveries is null
                and (w.last_code || '' = 'consumer-failing'
                     or (w.deferrals > 0 and w.last_code <> all ('{handler-deferred,webhook-failing,payload-key-missing}')))))
     order by w.position + 0 limit 1;
    if first is not null then
      firsts := coalesce(firsts, array_fill(null::text, array[cardinality(keys)]));
      firsts[n] := first::text;
    end if;
  end loop;
  return array_to_json(firsts)::text;
end
$$;


--
-- Name: FUNCTION first_waiting(queue_name text, sources text[], failed_too boolean, tenants text[], keys text[]); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.first_waiting(queue_name text, sources text[], failed_too boolean, tenants text[], keys text[]) IS 'Only release 0.8.0 calls this. For each key, the position of the first stored webhook that later ones must wait behind, as JSON. Null: no key has one. failed_too: also those that have failed, but not by themselves.';


--
-- Name: follow_clock(text, integer); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.follow_clock(queue_name text, lease_ms integer) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  looked_at timestamptz;
  gone_back interval;
  latest timestamptz;
begin
  for round in 1..2 loop
    looked_at := clock_timestamp();
    select max(greatest(s.taken_at, s.next_at, s.whole_at)) - looked_at into gone_back
      from "inbox".slot s where s.queue = queue_name;
    if coalesce(gone_back, '0') < interval '1 second' then
      return;
    end if;
    -- Another worker may have done the rest in the meantime, so look once more under the lock.
    perform from "inbox".slot s where s.queue = queue_name order by s.slot for no key update;
  end loop;
  -- Leases that were taken after the clock went back are not longer than they should be.
  latest := looked_at + lease_ms * interval '1 millisecond';
  update "inbox".slot s set leased_until = b.leased_until
    from (select o.slot, o.leased_until - gone_back as leased_until from "inbox".slot o
           where o.queue = queue_name and o.leased_until > latest offset 0) b
   where s.queue = queue_name and s.slot = b.slot;
  update "inbox".slot s
     set taken_at = b.taken_at, whole_at = '-infinity', due_from = '-infinity', next_due = '-infinity', next_at = looked_at
    from (select o.slot, o.taken_at - gone_back as taken_at from "inbox".slot o where o.queue = queue_name offset 0) b
   where s.queue = queue_name and s.slot = b.slot;
  update "inbox".waiting w set due_at = b.due_at
    from (select o.position, o.due_at - gone_back as due_at from "inbox".waiting o
           where o.queue = queue_name and o.state = 'scheduled' for update skip locked) b
   where w.position = b.position;
  update "inbox".parked_key k set due_at = b.due_at
    from (select o.tenant, o.message_key, o.due_at - gone_back as due_at from "inbox".parked_key o
           where o.queue = queue_name and o.due_at < 'infinity' for no key update) b
   where k.queue = queue_name and k.tenant = b.tenant and k.message_key = b.message_key;
  update "inbox".worker w set lease_until = b.lease_until
    from (select o.id, o.source, o.lease_until - gone_back as lease_until from "inbox".worker o
           where o.queue = queue_name and o.lease_until > latest for no key update) b
   where w.queue = queue_name and w.id = b.id and w.source = b.source;
end
$$;


--
-- Name: FUNCTION follow_clock(queue_name text, lease_ms integer); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.follow_clock(queue_name text, lease_ms integer) IS 'If the clock of the database went back, moves leases and delays back as well, so that they last as long as they should.';


--
-- Name: follow_logs(text, text[], bigint[]); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.follow_logs(consumer_name text, logs text[], epochs bigint[]) RETURNS TABLE(log text, epoch text, applied text, parked boolean)
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
begin
  return query
    select o.log, o.epoch::text, o.applied::text, exists (select from "inbox".parked_key k where k.queue = consumer_name)
      from unnest(logs, epochs) as given (log, epoch)
      join "inbox".log_owner o on o.consumer = consumer_name and o.log = given.log and o.epoch = given.epoch
      join "inbox".log l on l.consumer = consumer_name and l.log = given.log and l.epoch = given.epoch
     where o.ends_at is null
       for no key update of o;
end
$$;


--
-- Name: FUNCTION follow_logs(consumer_name text, logs text[], epochs bigint[]); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.follow_logs(consumer_name text, logs text[], epochs bigint[]) IS 'Locks the logs that are still owned under these epochs, and returns how far each is applied. parked: the consumer has parked keys.';


--
-- Name: forget_history(text, text, timestamp with time zone, integer); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.forget_history(consumer_name text, source_name text, cut timestamp with time zone, most integer) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    AS $$
declare
  oldest uuid[];
  newest timestamptz;
begin
  select array_agg(o.digest), max(o.handled_at) into oldest, newest
    from (select h.digest, h.handled_at from "inbox".inbox_history h
           where h.consumer = consumer_name and h.source = source_name and h.handled_at < cut order by h.handled_at limit most) o;
  if newest is not null then
    delete from "inbox".inbox_history h where h.digest = any (oldest) and h.source || '' = source_name and (h.handled_at <= newest) is true;
    update "inbox".declared_route d set history_deleted_to = greatest(d.history_deleted_to, newest)
     where d.consumer = consumer_name and d.source = source_name;
  end if;
end $$;


--
-- Name: FUNCTION forget_history(consumer_name text, source_name text, cut timestamp with time zone, most integer); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.forget_history(consumer_name text, source_name text, cut timestamp with time zone, most integer) IS 'Deletes some of the oldest rows of the history of a route.';


--
-- Name: former_copy_name(text); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.former_copy_name(copy text) RETURNS text
    LANGUAGE sql
    RETURN copy;


--
-- Name: FUNCTION former_copy_name(copy text); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.former_copy_name(copy text) IS 'If the schema was distributed before release 0.4.0, it translates the name of that copy into the name that its consumers have noted.';


--
-- Name: hand_of(text, smallint); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.hand_of(queue_name text, slot_number smallint) RETURNS bigint[]
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  looked_at constant timestamptz := clock_timestamp();
  held "inbox".slot;
begin
  select s.* into held from "inbox".slot s where s.queue = queue_name and s.slot = slot_number;
  if held.in_hand is null then
    return array(select w.position from "inbox".waiting w
                  where w.queue = queue_name and w.slot = slot_number and (w.state = 'ready' or w.state = 'scheduled' and w.due_at <= looked_at)
                    and w.position <= greatest(held.taken_to, held.suspect_to));
  end if;
  -- Without those whose failure is recorded. Both conditions are needed if the clock went back.
  return array(select w.position from "inbox".waiting w
                where w.position = any (held.in_hand) and held.leased_until is not null
                  and (w.last_failed_at >= held.taken_at and (w.state = 'quarantined' or w.due_at > looked_at)) is not true);
end
$$;


--
-- Name: FUNCTION hand_of(queue_name text, slot_number smallint); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.hand_of(queue_name text, slot_number smallint) IS 'The effects of a slot that a relay has taken, and whose outcome it has not recorded.';


--
-- Name: history(); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.history() RETURNS text
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
declare
  new_name constant uuid := pg_catalog.gen_random_uuid();
  current_server text;
  known_name uuid;
begin
  begin
    current_server := (select c.system_identifier from pg_catalog.pg_control_system() c) || '/'
      || ltrim(left(pg_catalog.pg_walfile_name(pg_catalog.pg_current_wal_insert_lsn()), 8), '0')
      -- If commits do not wait for the disk, a crash loses the last ones. It also begins new statistics.
      || case when pg_catalog.current_setting('synchronous_commit') = 'off'
              then (select '/' || coalesce(extract(epoch from b.stats_reset)::text, '') from pg_catalog.pg_stat_bgwriter b)
              else '' end;
  exception when insufficient_privilege or feature_not_supported or undefined_function or object_not_in_prerequisite_state or internal_error then
    -- A standby cannot tell it either, but that error is passed on: it cannot be written.
    if pg_catalog.pg_is_in_recovery() then
      raise;
    end if;
    return '';
  end;
  select t.name into known_name from "inbox".timeline t where t.server = current_server;
  if known_name is null then
    insert into "inbox".timeline (server, name) values (current_server, new_name) on conflict do nothing;
    select t.name into known_name from "inbox".timeline t where t.server = current_server;
  end if;
  return current_server || '/' || known_name;
end
$$;


--
-- Name: FUNCTION history(); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.history() IS 'Names the history of this server: its data and its timeline. It changes when a standby takes over or a backup is restored, because then the last commits may be missing. Empty: the server does not tell.';


--
-- Name: history_routes(); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.history_routes() RETURNS TABLE(consumer text, source text)
    LANGUAGE plpgsql STABLE
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  last_consumer text := '';
  last_source text := '';
begin
  loop
    select h.consumer, h.source into last_consumer, last_source from "inbox".inbox_history h
     where (h.consumer, h.source) > (last_consumer, last_source) order by h.consumer, h.source limit 1;
    exit when not found;
    return query select last_consumer, last_source;
  end loop;
end $$;


--
-- Name: FUNCTION history_routes(); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.history_routes() IS 'The routes that have rows in the history. It reads one row of each.';


--
-- Name: hold(text, integer, bigint[], smallint[], bigint[]); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.hold(queue_name text, lock_timeout_ms integer, positions bigint[], slots smallint[], tokens bigint[]) RETURNS text
    LANGUAGE plpgsql
    SET lock_timeout TO '0'
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  started timestamptz := clock_timestamp();
  held bigint[];
begin
  perform pg_catalog.set_config('lock_timeout', lock_timeout_ms::text, true);
  -- "For key share" lets the lease be renewed meanwhile. The rows are waited for and never skipped: an earlier owner may
  -- hold one, and later messages must not overtake it.
  with valid as materialized (
    select s.slot, s.lease_token from "inbox".slot s
     where s.queue = queue_name and s.leased_until > started
       and (s.slot, s.lease_token) in (select * from unnest(slots, tokens))
       for key share
  ), locked as materialized (
    select w.position from "inbox".waiting w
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
$$;


--
-- Name: FUNCTION hold(queue_name text, lock_timeout_ms integer, positions bigint[], slots smallint[], tokens bigint[]); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.hold(queue_name text, lock_timeout_ms integer, positions bigint[], slots smallint[], tokens bigint[]) IS 'Locks waiting messages at the start of the transaction that handles them. Null: all of them. Otherwise a JSON array of those that this worker no longer leases.';


--
-- Name: hold_copies(uuid[]); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.hold_copies(digests uuid[]) RETURNS text
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  places bigint[] := array(select m.position from "inbox".message m where m.digest = any (digests) and m.position is not null);
begin
  if cardinality(places) = 0 then
    return null;
  end if;
  -- A copy that is locked is being applied already. Only the worker of its slot may take a message out of the line of a key.
  return (select json_agg(json_build_array(c.digest, c.position::text, encode(c.fingerprint, 'hex'), c.fingerprint_mode,
                                           greatest(c.attempts - c.failed_deliveries, 0), c.source))
            from (select w.digest, w.position, w.fingerprint, w.fingerprint_mode, w.attempts, w.failed_deliveries, w.source
                    from "inbox".waiting w
                   where w.position = any (places) and w.failed_deliveries is not null
                     and w.state <> all ('{behind,quarantined,discarded}') and not w.holds_key
                     for update skip locked) c);
end $$;


--
-- Name: FUNCTION hold_copies(digests uuid[]); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.hold_copies(digests uuid[]) IS 'Locks the copies of these webhooks, and returns them as JSON. Null: there are none.';


--
-- Name: in_closed(uuid[]); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.in_closed(digests uuid[]) RETURNS uuid[]
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
begin
  -- The snapshot may be older than a rotation. Then this fails with 40001, and the next attempt gets a new snapshot.
  if pg_catalog.current_setting('transaction_isolation') not in ('read committed', 'read uncommitted') then
    perform from "inbox".retention_guard for share;
  end if;
  -- "any (digests)" is planned again in each call, which takes 15 us: longer than the search.
  if cardinality(digests) = 1 then
    return (select array_agg(m.digest) from "inbox".message_closed m where m.digest = digests[1]);
  end if;
  return (select array_agg(m.digest) from "inbox".message_closed m where m.digest = any (digests));
end
$$;


--
-- Name: FUNCTION in_closed(digests uuid[]); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.in_closed(digests uuid[]) IS 'Which of these messages are in the previous generation.';


--
-- Name: is_unclear(text, text, text); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.is_unclear(outcome text, code text, result text) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $$
  select case outcome when 'ambiguous' then true
                      when 'failed' then result is distinct from 'not accepted'
                      when 'expired' then code is not null
                      else code is not distinct from 'crashed' end
$$;


--
-- Name: FUNCTION is_unclear(outcome text, code text, result text); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.is_unclear(outcome text, code text, result text) IS 'Whether an attempt to send an effect may have arrived without a confirmation. Relays before 0.4.0 recorded a 500 as failed too, so a failure is a proof only with the result "not accepted".';


--
-- Name: iso_time(timestamp with time zone); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.iso_time(at timestamp with time zone) RETURNS text
    LANGUAGE sql STABLE
    RETURN to_char((at AT TIME ZONE 'UTC'::text), 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"'::text);


--
-- Name: FUNCTION iso_time(at timestamp with time zone); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.iso_time(at timestamp with time zone) IS 'The time of an effect that was given none. It tells a receiver that has deleted the effect''s id that a copy is late.';


--
-- Name: keep_effects(bigint[], text[], text, boolean); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.keep_effects(positions bigint[], outcomes text[], who text, is_lost boolean) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
declare
  ended_at timestamptz := clock_timestamp();
  e record;
begin
  -- Row by row, because Citus has no generic plan for an insert that selects.
  for e in
    select w.*, v.outcome, keeper.source as keeper,
           coalesce(w.fingerprint, (select f.fingerprint from "inbox".effect f where f.digest = w.digest), '') as print,
           (select k.shares_id from "inbox".effect_key k where k.digest = w.digest) as shares_id,
           case when v.outcome = 'sent' or is_lost then true
                else exists (select from "inbox".attempt a
                              where a.digest = w.digest and "inbox".is_unclear(a.outcome, a.code, a.result) offset 0) end as may_have_arrived
      from unnest(positions, outcomes) as v (position, outcome)
     cross join lateral (select w.* from "inbox".waiting w where w.position = v.position offset 0) w
     -- Consumers may share a destination, and each decides for its own effects and those of its corrections. The effects of a
     -- producer that is not a consumer enter the longest history.
     cross join lateral (select d.source, d.keeps_effects from "inbox".declared_route d
                          where d.consumer = w.queue
                            and (d.producer in (w.producer, split_part(w.producer, '#', 1))
                                 or d.keeps_effects and not exists (select from "inbox".retention r where r.consumer = w.producer offset 0))
                          order by d.producer in (w.producer, split_part(w.producer, '#', 1)) desc, d.keeps_effects desc,
                                   d.history_ms desc limit 1) keeper
     where keeper.keeps_effects and w.source <> '(resend)'
     order by w.position
  loop
    ended_at := ended_at + interval '1 microsecond';
    -- The row is there if the effect was requested again after the cleanup had deleted its id. What was erased stays erased.
    insert into "inbox".inbox_history as h
      (digest, handled_at, outcome, consumer, source, tenant, producer, message_id, message_key, message_type, message_time,
       handler_version, fingerprint_mode, fingerprint, payload_key_id, headers, payload, expires_at, ended_by, may_have_arrived, shares_id)
    values (e.digest, ended_at, e.outcome, e.queue, e.keeper, e.tenant, e.producer, e.message_id, e.message_key, e.message_type,
            e.message_time, '', coalesce(e.fingerprint_mode, ''), e.print, e.payload_key_id, e.headers, e.payload, e.expires_at, who,
            e.may_have_arrived, e.shares_id)
    on conflict (digest, source, fingerprint) do update
       set handled_at = excluded.handled_at, outcome = excluded.outcome, expires_at = excluded.expires_at, ended_by = excluded.ended_by,
           may_have_arrived = excluded.may_have_arrived, shares_id = excluded.shares_id,
           message_key = case when h.headers is not null then excluded.message_key end,
           message_type = case when h.headers is not null then excluded.message_type end,
           message_time = case when h.headers is not null then excluded.message_time end,
           payload_key_id = case when h.headers is not null then excluded.payload_key_id end,
           headers = case when h.headers is not null then excluded.headers end,
           payload = case when h.headers is not null then excluded.payload end
     where excluded.outcome = 'sent' or h.outcome <> 'sent';
  end loop;
end
$$;


--
-- Name: FUNCTION keep_effects(positions bigint[], outcomes text[], who text, is_lost boolean); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.keep_effects(positions bigint[], outcomes text[], who text, is_lost boolean) IS 'Adds effects that are ending to the histories of their destinations, in their order. Call it before their rows are deleted. Messages and resends are left out. is_lost: a relay has died with them in hand.';


--
-- Name: keep_history(text, text, text, text, uuid[], text[], text[], text[], bytea[], text[], text[], text[], text[], text[], bytea[], text[], text[]); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.keep_history(consumer_name text, source_name text, version text, how text, digests uuid[], tenants text[], producers text[], ids text[], prints bytea[], modes text[], keys text[], types text[], times text[], header_texts text[], payloads bytea[], key_ids text[], replaced text[]) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  began constant timestamptz := clock_timestamp();
  scope constant text := '/[(]scope[)][0-9a-f]+';
  m "inbox".inbox_history;
  first_digests uuid[];
  erased_prints bytea[];
begin
  -- Row by row, because an insert that selects would be planned for each message. Citus has no generic plan for it.
  for n in 1 .. cardinality(digests) loop
    m := (digests[n], began + (n - 1) * interval '1 microsecond', how, consumer_name, source_name, tenants[n], producers[n], ids[n], keys[n],
          types[n], times[n], version, modes[n], prints[n], key_ids[n], header_texts[n], payloads[n]);
    if how = 'applied' then
      -- The row is there if the message was ignored before, or if the route keeps no ids. What was erased stays erased.
      insert into "inbox".inbox_history as h
      values (m.digest, m.handled_at, m.outcome, m.consumer, m.source, m.tenant, m.producer, m.message_id, m.message_key, m.message_type,
              m.message_time, m.handler_version, m.fingerprint_mode, m.fingerprint, m.payload_key_id, m.headers, m.payload)
      on conflict (digest, source, fingerprint) do update
         set handled_at = excluded.handled_at, outcome = excluded.outcome, handler_version = excluded.handler_version,
             message_key = case when h.headers is not null then excluded.message_key end,
             message_type = case when h.headers is not null then excluded.message_type end,
             message_time = case when h.headers is not null then excluded.message_time end,
             payload_key_id = case when h.headers is not null then excluded.payload_key_id end,
             headers = case when h.headers is not null then excluded.headers end,
             payload = case when h.headers is not null then excluded.payload end;
    -- The repeat of an erased message may differ from it, or come by another route. The scope tells events with one id apart.
    elsif not exists (select from "inbox".inbox_history h
                       where h.digest = m.digest and h.headers is null
                         and substring(h.fingerprint_mode, scope) is not distinct from substring(m.fingerprint_mode, scope)) then
      insert into "inbox".inbox_history
      values (m.digest, m.handled_at, m.outcome, m.consumer, m.source, m.tenant, m.producer, m.message_id, m.message_key, m.message_type,
              m.message_time, m.handler_version, m.fingerprint_mode, m.fingerprint, m.payload_key_id, m.headers, m.payload)
      on conflict (digest, source, fingerprint) do nothing;
    end if;
  end loop;
  if how = 'applied' and cardinality(replaced) > 0 then
    first_digests := array(select left(r, 32)::uuid from unnest(replaced) r);
    with gone as (
      delete from "inbox".inbox_history h
       where h.digest = any (first_digests) and h.source || '' = source_name and h.outcome = 'ignored'
         and replace(h.digest::text, '-', '') || h.fingerprint_mode = any (replaced)
      returning h.fingerprint, h.headers is null as is_erased
    )
    select array_agg(g.fingerprint) into erased_prints from gone g where g.is_erased;
    if erased_prints is not null then
      update "inbox".inbox_history h
         set payload = null, headers = null, payload_key_id = null, message_key = null, message_type = null, message_time = null
       where h.digest = any (digests) and h.outcome = 'applied' and h.fingerprint = any (erased_prints);
    end if;
  end if;
end $$;


--
-- Name: FUNCTION keep_history(consumer_name text, source_name text, version text, how text, digests uuid[], tenants text[], producers text[], ids text[], prints bytea[], modes text[], keys text[], types text[], times text[], header_texts text[], payloads bytea[], key_ids text[], replaced text[]); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.keep_history(consumer_name text, source_name text, version text, how text, digests uuid[], tenants text[], producers text[], ids text[], prints bytea[], modes text[], keys text[], types text[], times text[], header_texts text[], payloads bytea[], key_ids text[], replaced text[]) IS 'Adds messages to the history, in their order. replaced: the digest and the mode under which each may have been ignored, if it has a second id now.';


--
-- Name: keeps_effects(text); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.keeps_effects(queue_name text) RETURNS boolean
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
begin
  -- A role that was made for an early release may have rights on only some tables.
  if not pg_catalog.has_table_privilege('"inbox".declared_route', 'select') then
    return false;
  end if;
  return exists (select from "inbox".declared_route d where d.keeps_effects and d.consumer = coalesce(queue_name, d.consumer));
end
$$;


--
-- Name: FUNCTION keeps_effects(queue_name text); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.keeps_effects(queue_name text) IS 'Whether a destination has a history, or with null, whether any has.';


--
-- Name: leave_to_relay(record, boolean); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.leave_to_relay(effect record, is_pending boolean) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
declare
  new_id constant uuid := gen_random_uuid();
begin
  if is_pending or effect.holds_key then
    insert into "inbox".cancellation (id, position, queue, slot, pending, tenant, message_key)
    values (new_id, effect.position, effect.queue, effect.slot, is_pending, effect.tenant, effect.message_key);
  end if;
end
$$;


--
-- Name: FUNCTION leave_to_relay(effect record, is_pending boolean); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.leave_to_relay(effect record, is_pending boolean) IS 'Notes what is left to do after a cancellation or a replacement, if anything.';


--
-- Name: lock_entities(text, integer, text[], text[]); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.lock_entities(consumer_name text, lock_timeout_ms integer, tenants text[], entities text[]) RETURNS text
    LANGUAGE plpgsql
    SET lock_timeout TO '0'
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
begin
  -- The "set" clause above restores the caller's own lock_timeout when the function returns.
  perform pg_catalog.set_config('lock_timeout', lock_timeout_ms::text, true);
  -- Everyone first inserts and then locks, both in this order, so that overlapping batches cannot deadlock.
  insert into "inbox".entity (consumer, tenant, entity)
  select consumer_name, c.tenant, c.entity
    from unnest(tenants, entities) as c (tenant, entity)
   order by c.tenant collate "C", c.entity collate "C"
  on conflict (consumer, tenant, entity) do nothing;
  -- "lateral" searches the index for each entity. A join was planned while the table was small, and read all of it later.
  return (
    select json_agg(e.version::text order by c.n)
      from (select g.tenant, g.entity, g.n
              from unnest(tenants, entities) with ordinality as g (tenant, entity, n)
             order by g.tenant collate "C", g.entity collate "C") c
     cross join lateral (select e.version from "inbox".entity e
                          where e.consumer = consumer_name and e.tenant = c.tenant and e.entity = c.entity
                            for no key update) e);
end
$$;


--
-- Name: FUNCTION lock_entities(consumer_name text, lock_timeout_ms integer, tenants text[], entities text[]); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.lock_entities(consumer_name text, lock_timeout_ms integer, tenants text[], entities text[]) IS 'Locks entities until the transaction ends, and returns their versions in the given order: a JSON array of texts, with null for an entity of which nothing is applied.';


--
-- Name: lock_to_send(bigint[]); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.lock_to_send(positions bigint[]) RETURNS bigint[]
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  looked_at constant timestamptz := clock_timestamp();
  locked bigint[];
begin
  -- Whoever cancels one of these effects waits for the commit of the lease, and then sees that it is in hand.
  locked := array(select w.position from "inbox".waiting w
                   where w.position = any (positions) and (w.state = 'ready' or w.due_at <= looked_at)
                     for key share skip locked);
  if cardinality(locked) = cardinality(positions) then
    return positions;
  end if;
  -- The cancellation may be rolled back, so later effects of the key must not overtake this one.
  return (select array_agg(f.position)
            from (select w.position, bool_and(w.position = any (locked))
                           over (partition by w.tenant, coalesce(w.message_key, w.digest::text) order by w.position) as free
                    from "inbox".waiting w where w.position = any (positions)) f
           where f.free);
end
$$;


--
-- Name: FUNCTION lock_to_send(positions bigint[]); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.lock_to_send(positions bigint[]) IS 'Locks effects that are about to be handed out. Leaves out those that are being cancelled or replaced, and later ones with their keys. Null: none is left.';


--
-- Name: lock_unsent(text, text, uuid, text); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.lock_unsent(proof text, queue_name text, identity uuid, bundled_id text, OUT standing text, OUT unclear boolean, OUT is_lost boolean, OUT effect record) RETURNS record
    LANGUAGE plpgsql
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  at_position bigint;
  is_sent boolean;
begin
  if proof <> transaction_timestamp()::text then
    raise exception 'Two statements ran in two transactions.' using errcode = '25P01';
  end if;
  if bundled_id is not null and not exists (select from "inbox".effect f where f.digest = identity) then
    perform "inbox".unbundle(queue_name, identity, bundled_id);
  end if;
  select f.position into at_position from "inbox".effect f where f.digest = identity;
  if not found then
    standing := 'unknown';
    return;
  end if;
  begin
    -- The first round has no lock. A relay that records its outcomes would wait for it.
    for round in 1..2 loop
      if round = 2 then
        -- In the order in which decisions lock them.
        perform from "inbox".quarantine q where q.position = any (array[at_position]) and q.status = 'open' order by q.position for update;
        perform from "inbox".waiting w where w.position = at_position for update;
      end if;
      select w.* into effect from "inbox".waiting w where w.position = at_position and w.state <> 'discarded';
      standing := case when found then 'locked' else 'ended' end;
      exit when standing = 'ended';
      if at_position = any ("inbox".hand_of(queue_name, effect.slot)) then
        standing := 'in-hand';
        raise exception 'Releases the locks.' using errcode = 'TI001';
      end if;
    end loop;
    if standing = 'locked' and (effect.state = 'ready' or effect.due_at <= clock_timestamp())
       and pg_catalog.current_setting('transaction_isolation') not in ('read committed', 'read uncommitted') then
      -- This snapshot does not show a newer lease. Locking the slot fails if there is one.
      begin
        perform from "inbox".slot s where s.queue = queue_name and s.slot = effect.slot for share nowait;
        raise exception 'Releases the lock.' using errcode = 'TI001';
      exception
        when sqlstate 'TI001' then null;
        when lock_not_available then raise exception 'A relay is taking this effect.' using errcode = '40001';
      end;
    end if;
  exception when sqlstate 'TI001' then
    return;
  end;
  is_lost := exists (select from "inbox".slot s where s.queue = queue_name and s.slot = effect.slot and at_position = any (s.lost));
  select bool_or(a.outcome = 'sent'), is_lost or coalesce(bool_or("inbox".is_unclear(a.outcome, a.code, a.result)), false)
    into is_sent, unclear
    from "inbox".attempt a where a.digest = identity;
  if is_sent then
    standing := 'sent';
  end if;
end
$$;


--
-- Name: FUNCTION lock_unsent(proof text, queue_name text, identity uuid, bundled_id text, OUT standing text, OUT unclear boolean, OUT is_lost boolean, OUT effect record); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.lock_unsent(proof text, queue_name text, identity uuid, bundled_id text, OUT standing text, OUT unclear boolean, OUT is_lost boolean, OUT effect record) IS 'Where an effect stands: unknown, sent, ended without a confirmation, in-hand, or locked, so that no relay can take it. unclear: an attempt may have arrived. bundled_id: its id, if it may be in a bundle.';


--
-- Name: look(text, smallint, integer, bigint, timestamp with time zone); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.look(queue_name text, slot_number smallint, most integer, from_position bigint, from_time timestamp with time zone, OUT positions bigint[], OUT first_ready bigint, OUT first_due timestamp with time zone) RETURNS record
    LANGUAGE sql
    AS $$
  select * from "inbox".look_for(queue_name, slot_number, most, from_position, from_time, null)
$$;


--
-- Name: FUNCTION look(queue_name text, slot_number smallint, most integer, from_position bigint, from_time timestamp with time zone, OUT positions bigint[], OUT first_ready bigint, OUT first_due timestamp with time zone); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.look(queue_name text, slot_number smallint, most integer, from_position bigint, from_time timestamp with time zone, OUT positions bigint[], OUT first_ready bigint, OUT first_due timestamp with time zone) IS 'What can be handled now in a slot that the caller has locked. Null: nothing. Empty: there is more to look through. Messages whose key waits are moved behind it, once.';


--
-- Name: look_again(bigint[]); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.look_again(positions bigint[]) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  looked_at timestamptz;
  parked record;
begin
  -- Everyone who locks several slots does so in this order.
  perform from "inbox".slot s
    where (s.queue, s.slot) in (select w.queue, w.slot from "inbox".waiting w where w.position = any (positions))
    order by s.queue, s.slot for no key update;
  looked_at := clock_timestamp();
  update "inbox".slot s
     set ready_from = least(s.ready_from, moved.first), next_ready = least(s.next_ready, moved.first),
         due_from = least(s.due_from, moved.due), next_due = least(s.next_due, moved.due)
    from (select w.queue, w.slot, min(w.position) filter (where w.state = 'ready') as first, min(w.due_at) as due
            from "inbox".waiting w where w.position = any (positions) group by w.queue, w.slot) moved
   where s.queue = moved.queue and s.slot = moved.slot;
  for parked in
    select distinct w.queue, w.tenant, w.message_key from "inbox".waiting w
     where w.position = any (positions)
       and (select k.due_at from "inbox".parked_key k
             where k.queue = w.queue and k.tenant = w.tenant and k.message_key = w.message_key) > looked_at
  loop
    update "inbox".parked_key k set due_at = looked_at
     where k.queue = parked.queue and k.tenant = parked.tenant and k.message_key = parked.message_key and k.due_at > looked_at;
  end loop;
end
$$;


--
-- Name: FUNCTION look_again(positions bigint[]); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.look_again(positions bigint[]) IS 'Makes workers look at these messages and their keys again. For everyone who changes a waiting message outside the worker that leases its slot: decisions, repairs, and "retry now". Call it after the change, in the same transaction.';


--
-- Name: look_for(text, smallint, integer, bigint, timestamp with time zone, text[]); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.look_for(queue_name text, slot_number smallint, most integer, from_position bigint, from_time timestamp with time zone, sources text[], OUT positions bigint[], OUT first_ready bigint, OUT first_due timestamp with time zone) RETURNS record
    LANGUAGE plpgsql
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  looked_at timestamptz := clock_timestamp();
  later timestamptz := looked_at + interval '10 seconds';
  start bigint := from_position;
  keys integer := 0;
  -- Each parked key costs three statements, so not many more are moved on than can be taken.
  most_keys constant integer := least(500, greatest(32, 2 * most));
  parked record;
  seen record;
  blocked bigint[];
  passed text[];
begin
  -- Effects have no sources. For them, the list names the tenants to pass over.
  if starts_with(queue_name, '>') then
    passed := sources;
    sources := null;
  end if;
  for parked in
    select k.tenant, k.message_key, k.due_at from "inbox".parked_key k
     where k.queue = queue_name and k.slot = slot_number and k.due_at >= from_time and k.due_at <= looked_at
       and k.due_at < 'infinity'
     order by k.due_at limit most_keys
  loop
    keys := keys + 1;
    first_due := coalesce(first_due, parked.due_at);
    start := least(start, "inbox".advance_key(queue_name, parked.tenant, parked.message_key));
    if sources is not null then
      -- It is the turn of another handler, which may not be running. The key is due again once that one takes the message.
      update "inbox".parked_key k set due_at = later
       where k.queue = queue_name and k.tenant = parked.tenant and k.message_key = parked.message_key and k.due_at <= looked_at
         and (select w.source <> all (sources) and w.state in ('ready', 'scheduled') from "inbox".waiting w
               where w.queue = queue_name and w.message_key = parked.message_key and w.holds_key
                 and w.tenant between parked.tenant and parked.tenant
               order by w.tenant, w.position limit 1);
    end if;
  end loop;
  if keys = most_keys then
    -- Keys that could not move on make room for others.
    update "inbox".parked_key k set due_at = looked_at
     where k.queue = queue_name and k.slot = slot_number and k.due_at >= from_time and k.due_at <= parked.due_at
       and k.due_at < 'infinity';
  end if;
  if start < from_position then
    first_ready := start;
  end if;
  for round in 1..20 loop
    if passed is not null then
      -- As the next case. A key belongs to one tenant, so no effect overtakes another of its key. The marks are those of all tenants.
      -- By waiting_tenant, in the gaps between the passed names, so that their effects are not read. name || chr(1) is the next name.
      with effects as not materialized (
        select w.tenant, coalesce(w.due_at, '-infinity') as due, w.position from "inbox".waiting w
         where w.queue = queue_name and w.slot = slot_number and w.state in ('ready', 'scheduled') and starts_with(w.queue, '>')
      ), gaps as (
        select lag(p.name || chr(1), 1, '') over (order by p.name collate "C") as low, p.name as high
          from unnest(array_append(passed, null)) as p (name)
      ), tenants as (
        select distinct t.tenant from gaps g
         cross join lateral (
           (select e.tenant from effects e where e.tenant >= g.low and e.tenant < g.high and e.due <= looked_at
             order by e.tenant, e.due limit most)
           union all
           (select e.tenant from effects e where e.tenant >= g.low and g.high is null and e.due <= looked_at
             order by e.tenant, e.due limit most)) t
      ), chosen as (
        select c.position from tenants t
         cross join lateral (
           (select e.position from effects e
             where e.tenant = t.tenant and e.due > '-infinity' and e.due >= from_time and e.due <= looked_at
             order by e.due, e.position limit most)
           union all
           -- The ready ones. With "due =", the planner could get the order from the primary key, and read the backlog.
           (select e.position from effects e where e.tenant = t.tenant and e.due <= '-infinity' and e.position >= start
             order by e.due, e.position limit most)) c
         where c.position < coalesce((select b.position from "inbox".effect_bundle b where b.queue = queue_name
                                       order by b.position limit 1), 9223372036854775807)
         order by 1 limit most
      )
      select (select array_agg(c.position) from chosen c) as positions,
             (select w.position from "inbox".waiting w
               where w.queue = queue_name and w.state = 'ready' and (w.slot, w.position) >= (slot_number, start) and w.slot <= slot_number
               order by w.slot, w.position limit 1) as ready,
             (select w.due_at from "inbox".waiting w
               where w.queue = queue_name and w.slot = slot_number and w.state = 'scheduled'
                 and w.due_at >= from_time and w.due_at <= looked_at
               order by w.due_at limit 1) as due
        into seen;
    elsif sources is null then
      -- In one snapshot with the first bundle, because an effect in it may have the same key, and goes first.
      with due as materialized (
        select w.position, w.due_at from "inbox".waiting w
         where w.queue = queue_name and w.slot = slot_number and w.state = 'scheduled'
           and w.due_at >= from_time and w.due_at <= looked_at
         order by w.due_at limit most
      ), ready as materialized (
        select w.position from "inbox".waiting w
         where w.queue = queue_name and w.state = 'ready' and (w.slot, w.position) >= (slot_number, start) and w.slot <= slot_number
         order by w.slot, w.position limit most
      ), chosen as (
        select c.position from (select due.position from due union all select ready.position from ready) c
         where c.position < coalesce((select b.position from "inbox".effect_bundle b where b.queue = queue_name
                                       order by b.position limit 1), 9223372036854775807)
         order by 1 limit most
      )
      select (select array_agg(c.position) from chosen c) as positions, (select min(r.position) from ready r) as ready,
             (select min(d.due_at) from due d) as due
        into seen;
    else
      -- By waiting_source, so that the backlog of another source is not read. The marks are those of all sources.
      with chosen as (
        select c.position from unnest(sources) as s (name)
         cross join lateral (
           (select w.position from "inbox".waiting w
             where w.queue = queue_name and w.source = s.name and w.slot = slot_number and w.state in ('ready', 'scheduled') and not starts_with(w.queue, '>')
               and w.due_at >= from_time and w.due_at <= looked_at
             order by w.due_at limit most)
           union all
           (select w.position from "inbox".waiting w
             where w.queue = queue_name and w.source = s.name and w.slot = slot_number and w.state in ('ready', 'scheduled') and not starts_with(w.queue, '>')
               and w.due_at is null and w.position >= start
             order by w.due_at, w.position limit most)) c
         order by 1 limit most
      )
      select (select array_agg(c.position) from chosen c) as positions,
             (select w.position from "inbox".waiting w
               where w.queue = queue_name and w.state = 'ready' and (w.slot, w.position) >= (slot_number, start) and w.slot <= slot_number
               order by w.slot, w.position limit 1) as ready,
             (select w.due_at from "inbox".waiting w
               where w.queue = queue_name and w.slot = slot_number and w.state = 'scheduled'
                 and w.due_at >= from_time and w.due_at <= looked_at
               order by w.due_at limit 1) as due
        into seen;
      -- An earlier message of another source goes first, even if nothing has failed. So it begins to hold its key.
      -- One probe of waiting_key for each key. Only that index has "position + 0".
      update "inbox".waiting w set holds_key = true
       where w.position = any (array(
         select e.position
           from (select o.tenant, o.message_key, max(o.position) as last from "inbox".waiting o
                  where o.position = any (seen.positions) and o.state || '' = 'ready' and o.message_key || '' is not null
                  group by o.tenant, o.message_key) k
          cross join lateral (
            select o.position from "inbox".waiting o
             where o.queue = queue_name and o.message_key = k.message_key and o.tenant = k.tenant
               and o.position + 0 >= start and o.position + 0 < k.last
               and o.state in ('ready', 'scheduled') and not starts_with(o.queue, '>')
               and o.state || '' = 'ready' and o.source <> all (sources) and not o.holds_key
             order by o.position + 0 offset 0) e))
         and not w.holds_key;
    end if;
    positions := seen.positions;
    first_ready := least(first_ready, seen.ready);
    first_due := least(first_due, seen.due);
    -- One probe of an index that is empty while nothing fails.
    if positions is null or not exists (select from "inbox".waiting w where w.queue = queue_name and w.holds_key) then
      return;
    end if;
    -- One probe of waiting_line for each key, which ends at the last chosen message, however long the line is.
    with lines as materialized (
      select o.tenant, o.message_key, array_agg(o.position) as chosen, max(o.position) as last
        from "inbox".waiting o
       where o.position = any (positions) and o.message_key is not null
       group by o.tenant, o.message_key
    ), obstacles as materialized (
      select l.chosen,
             (select w.position from "inbox".waiting w
               where w.queue = queue_name and w.message_key = l.message_key and w.holds_key
                 and w.tenant >= l.tenant and (w.tenant, w.position) < (l.tenant, l.last)
                 and (w.state <> 'ready' or w.source <> all (sources)) and w.position <> all (l.chosen)
               order by w.tenant, w.position limit 1) as position
        from lines l
    )
    select array_agg(c.position) into blocked
      from obstacles o cross join unnest(o.chosen) as c (position)
     where c.position > o.position;
    for parked in
      select distinct o.tenant, o.message_key from "inbox".waiting o where o.position = any (positions) and o.holds_key::int = 1
    loop
      update "inbox".parked_key k set due_at = looked_at
       where k.queue = queue_name and k.tenant = parked.tenant and k.message_key = parked.message_key
         and k.due_at > looked_at;
    end loop;
    if blocked is null then
      return;
    end if;
    -- Rows that a worker with an earlier lease still has in its transaction are left out, not waited for.
    with free as (
      select b.position from "inbox".waiting b where b.position = any (blocked) for update skip locked
    ), turned as (
      update "inbox".waiting w set state = 'behind', due_at = null, holds_key = true
       where w.position = any (array(select free.position from free))
      returning w.tenant, w.message_key
    )
    insert into "inbox".parked_key (queue, tenant, message_key, slot, due_at)
    select distinct queue_name, t.tenant, t.message_key, slot_number, looked_at from turned t
    on conflict (queue, tenant, message_key) do nothing;
    positions := array(select unnest(positions) except select unnest(blocked));
    if cardinality(positions) > 0 then
      return;
    end if;
  end loop;
end
$$;


--
-- Name: FUNCTION look_for(queue_name text, slot_number smallint, most integer, from_position bigint, from_time timestamp with time zone, sources text[], OUT positions bigint[], OUT first_ready bigint, OUT first_due timestamp with time zone); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.look_for(queue_name text, slot_number smallint, most integer, from_position bigint, from_time timestamp with time zone, sources text[], OUT positions bigint[], OUT first_ready bigint, OUT first_due timestamp with time zone) IS 'What can be handled now in a slot that the caller has locked, of these sources or of all (null). For a destination, sources names the tenants to pass over. Null: nothing. Empty: there is more to look through. Messages whose key waits are moved behind it, once.';


--
-- Name: marks_can_move(text, timestamp with time zone, xid8, timestamp with time zone, timestamp with time zone, xid8); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.marks_can_move(queue_name text, next_at timestamp with time zone, next_xmax xid8, taken_at timestamp with time zone, looked_at timestamp with time zone, oldest xid8) RETURNS boolean
    LANGUAGE sql STABLE
    RETURN ((next_at < (looked_at - '00:00:02'::interval)) AND (next_at < (taken_at + '00:00:04'::interval)) AND ((NOT starts_with(queue_name, '>'::text)) OR (next_xmax <= oldest)));


--
-- Name: FUNCTION marks_can_move(queue_name text, next_at timestamp with time zone, next_xmax xid8, taken_at timestamp with time zone, looked_at timestamp with time zone, oldest xid8); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.marks_can_move(queue_name text, next_at timestamp with time zone, next_xmax xid8, taken_at timestamp with time zone, looked_at timestamp with time zone, oldest xid8) IS 'Whether an idle slot should be searched so that its marks move past everything that was settled. This is so twice after it was last taken.';


--
-- Name: meet_copy(uuid[]); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.meet_copy(digests uuid[]) RETURNS text
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET lock_timeout TO '1000'
    AS $$
declare
  places bigint[] := array(select m.position from "inbox".message m where m.digest = any (digests) and m.position is not null);
  now_at timestamptz := clock_timestamp();
  later timestamptz := now_at + interval '10 minutes';
  entry record;
begin
  if cardinality(places) = 0 then
    return null;
  end if;
  -- An operator who decides about the entry locks it too, so only one of the two finds it open.
  select q.id, q.position, q.attempts, q.failed_deliveries into entry from "inbox".quarantine q
   where q.digest = any (digests) and q.position + 0 = any (places) and q.status || '' = 'open'
     and q.failed_deliveries is not null and q.decision_id is null
   order by q.id + 0 limit 1 for update;
  if found then
    delete from "inbox".quarantine q where q.id = entry.id;
    update "inbox".waiting w
       set state = 'scheduled', due_at = later, attempts = entry.attempts, failed_deliveries = entry.failed_deliveries,
           last_code = 'webhook-failing'
     where w.position = entry.position;
    return 'reopened';
  end if;
  -- A worker is applying a copy if it leases its slot. A probe of a handler that fails or refuses everything promises nothing.
  return (select 'awaited' from "inbox".waiting w
           where w.position = any (places) and w.failed_deliveries is not null and w.state || '' in ('ready', 'scheduled')
             and not exists (select from "inbox".parked_key k
                              where k.queue = w.queue and k.tenant = w.tenant and k.message_key = w.message_key offset 0)
             and (w.last_code || '' = 'consumer-failing'
                  or not exists (select from "inbox".slot s
                                  where s.queue = w.queue and s.slot = w.slot and s.leased_until > now_at offset 0))
           limit 1);
end
$$;


--
-- Name: FUNCTION meet_copy(digests uuid[]); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.meet_copy(digests uuid[]) IS 'For a repeat that has found its webhook stored. reopened: a worker had moved the copy to quarantine, and it waits for its sender again. awaited: it is a copy that the sender must repeat. Null: the sender may stop.';


--
-- Name: new_positions(integer); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.new_positions(amount integer) RETURNS bigint[]
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
begin
  -- The transaction gets its number before its positions. So whoever waits for all transactions of a moment also waits for
  -- all positions that were given out by then.
  perform pg_catalog.pg_current_xact_id();
  if amount <= 1024 then
    return array[nextval('"inbox".position')];
  end if;
  return array(select nextval('"inbox".position') from generate_series(1, (amount + 1023) / 1024));
end
$$;


--
-- Name: FUNCTION new_positions(amount integer); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.new_positions(amount integer) IS 'The first positions of as many blocks as are needed. See position_in.';


--
-- Name: not_new(uuid[], bytea[], text[], uuid[], uuid[], boolean); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.not_new(digests uuid[], fingerprints bytea[], modes text[], claimed uuid[], late uuid[], closed boolean) RETURNS text
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
begin
  -- A function of its own: its statement has a newer snapshot, which sees what the insert waited for.
  if closed then
    return (
      select json_agg(json_build_array(
               c.digest, m.tenant, m.producer, m.message_id,
               encode(coalesce(r.repaired_fingerprint, m.fingerprint), 'hex'), coalesce(r.repaired_mode, m.fingerprint_mode),
               m.processed_at is not null, m.digest is null and c.digest = any (late) is true))
        from unnest(digests, fingerprints, modes) as c (digest, fingerprint, mode)
        left join lateral (select m.* from "inbox".ledger m where m.digest = c.digest offset 0) m on true
        left join lateral (
          select q.repaired_fingerprint, q.repaired_mode from "inbox".quarantine q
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
        left join lateral (select m.* from "inbox".message m where m.digest = c.digest offset 0) m on true
        left join lateral (
          select q.repaired_fingerprint, q.repaired_mode from "inbox".quarantine q
           where m.fingerprint <> c.fingerprint and q.repaired_digest = c.digest
             and q.repaired_fingerprint = c.fingerprint and q.repaired_mode = c.mode
           limit 1) r on true
       where claimed is null or c.digest <> all (claimed));
  end if;
end
$$;


--
-- Name: FUNCTION not_new(digests uuid[], fingerprints bytea[], modes text[], claimed uuid[], late uuid[], closed boolean); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.not_new(digests uuid[], fingerprints bytea[], modes text[], claimed uuid[], late uuid[], closed boolean) IS 'What the ledger holds for messages that could not be claimed, and whether they are late: a JSON array of rows.';


--
-- Name: old_history(); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.old_history() RETURNS TABLE(consumer text, source text, before timestamp with time zone, messages bigint)
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    AS $$
declare
  route record;
  window_ms bigint;
  cut timestamptz;
begin
  -- A role with rights on only some tables cleans up the rest.
  if not pg_catalog.has_table_privilege('"inbox".inbox_history', 'select') then
    return;
  end if;
  for route in select * from "inbox".history_routes() loop
    -- A process may have died before it reported its routes.
    select coalesce((select d.history_ms from "inbox".declared_route d where d.consumer = route.consumer and d.source = route.source),
                    (select r.window_ms from "inbox".retention r where r.consumer = route.consumer and r.producer = ''))
      into window_ms;
    cut := clock_timestamp() - window_ms * interval '1 millisecond';
    select route.consumer, route.source, cut into consumer, source, before;
    select count(*) into messages
      from (select from "inbox".inbox_history h
             where h.consumer = route.consumer and h.source = route.source and h.handled_at < cut order by h.handled_at offset 0) o;
    if messages > 0 then
      return next;
    end if;
  end loop;
end $$;


--
-- Name: FUNCTION old_history(); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.old_history() IS 'How many rows of the history of each route are older than its window.';


--
-- Name: park_keys(bigint[]); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.park_keys(positions bigint[]) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  looked_at timestamptz := clock_timestamp();
begin
  insert into "inbox".parked_key as k (queue, tenant, message_key, slot, due_at)
  select distinct on (w.queue, w.tenant, w.message_key)
         w.queue, w.tenant, w.message_key, w.slot, coalesce(w.due_at, looked_at)
    from "inbox".waiting w
   where w.position = any (positions) and w.holds_key::int = 1
   order by w.queue, w.tenant, w.message_key, w.position
  on conflict (queue, tenant, message_key) do update set due_at = least(k.due_at, excluded.due_at);
end
$$;


--
-- Name: FUNCTION park_keys(positions bigint[]); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.park_keys(positions bigint[]) IS 'Parks the keys of failed messages that hold them, in the transaction that records the failure.';


--
-- Name: position_in(bigint[], bigint); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.position_in(blocks bigint[], n bigint) RETURNS bigint
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    RETURN ((blocks)[((((n - 1) / 1024) + 1))::integer] + ((n - 1) % (1024)::bigint));


--
-- Name: FUNCTION position_in(blocks bigint[], n bigint); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.position_in(blocks bigint[], n bigint) IS 'The nth position in blocks of 1,024, counted from 1.';


--
-- Name: publish_horizon(); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.publish_horizon() RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
declare
  wanted bigint;
begin
  -- Locked until the commit, so that the mark of an earlier change never follows that of a later one.
  select g.mark into wanted from "inbox".retention_guard g for share;
  if wanted > 0 and pg_catalog.pg_sequence_last_value('"inbox".horizon_mark'::regclass) is distinct from wanted then
    perform pg_catalog.setval('"inbox".horizon_mark'::regclass, wanted);
  end if;
end
$$;


--
-- Name: FUNCTION publish_horizon(); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.publish_horizon() IS 'Tells all claims about the last committed change of a horizon. At read committed, in a transaction after that of the change, and before each deletion.';


--
-- Name: quarantine_conflicts(bigint[]); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.quarantine_conflicts(positions bigint[]) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  now_at timestamptz := clock_timestamp();
begin
  update "inbox".waiting w
     set state = 'quarantined', fingerprint = coalesce(substr(sha256(w.payload), 1, 16), ''), last_failed_at = now_at,
         last_code = 'effect-conflict', last_error = 'The effect was requested before with another payload.'
   where w.position = any (positions);
  perform "inbox".quarantine_effects(
    positions, array_fill('1658ad98369d68f8'::text, array[cardinality(positions)]),
    array_fill('The effect was requested before with another payload.'::text, array[cardinality(positions)]));
end
$$;


--
-- Name: FUNCTION quarantine_conflicts(positions bigint[]); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.quarantine_conflicts(positions bigint[]) IS 'Quarantines effects whose id was used before with another payload. Later effects with the same key do not wait for them.';


--
-- Name: quarantine_effects(bigint[], text[], text[]); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.quarantine_effects(positions bigint[], groups text[], shapes text[]) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  -- Taken first: on Citus the statement below runs on another server, which has numbers of its own.
  ids bigint[] := array(select nextval('"inbox".quarantine_id_seq') from generate_series(1, cardinality(positions)));
begin
  insert into "inbox".quarantine as q
    (id, position, digest, first_failed_at, attempts, payload_bytes, queue, tenant, producer, message_id, message_key,
     message_type, fingerprint, fingerprint_mode, code, error, error_shape, error_group, previous_id)
  overriding system value
  select v.id, w.position, w.digest, coalesce(tried.first_at, clock_timestamp()), tried.attempts,
         greatest(coalesce(octet_length(w.payload), 0) - case when w.payload_key_id is null then 0 else 29 end, 0),
         w.queue, w.tenant, w.producer, w.message_id, w.message_key, w.message_type, coalesce(w.fingerprint, f.fingerprint, ''),
         'b', coalesce(w.last_code, ''), coalesce(w.last_error, ''), v.shape, v.name,
         (select max(p.id + 0) from "inbox".quarantine p where p.digest = w.digest and p.position = w.position)
    from unnest(ids, positions, groups, shapes) as v (id, position, name, shape)
   cross join lateral (select w.* from "inbox".waiting w where w.position = v.position offset 0) w
    left join lateral (select f.fingerprint from "inbox".effect f where f.digest = w.digest offset 0) f on true
    left join lateral (select count(*)::int as attempts, min(a.at) as first_at from "inbox".attempt a
                        where a.digest = w.digest and a.position = w.position) tried on true
   order by w.position
  on conflict (digest, fingerprint) where status = 'open' and digest is not null
  do update set deliveries = least(q.deliveries, 2147483646) + 1, last_failed_at = excluded.last_failed_at;
  -- What was quarantined before with the same body needs no second one.
  delete from "inbox".waiting w
   where w.position = any (positions)
     and not exists (select from "inbox".quarantine q where q.position = any (array[w.position]) and q.status = 'open'
                      order by q.position offset 0);
end
$$;


--
-- Name: FUNCTION quarantine_effects(positions bigint[], groups text[], shapes text[]); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.quarantine_effects(positions bigint[], groups text[], shapes text[]) IS 'Writes the reason for effects that were just quarantined. groups and shapes: of their errors.';


--
-- Name: raise_mark(); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.raise_mark() RETURNS bigint
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
declare
  published constant bigint := pg_catalog.pg_sequence_last_value('"inbox".horizon_mark'::regclass);
  latest bigint;
  raised bigint;
begin
  select ceil(extract(epoch from max(r.horizon)) * 1000)::bigint into latest
    from "inbox".retention r where r.horizon > '-infinity';
  update "inbox".retention_guard g set mark = greatest(g.mark + 1, published + 1, latest) returning g.mark into raised;
  return raised;
end
$$;


--
-- Name: FUNCTION raise_mark(); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.raise_mark() IS 'Gives each change of a horizon a new mark: not before any horizon, and above what a rotation left that was rolled back.';


--
-- Name: raise_sequence(regclass, bigint); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.raise_sequence(name regclass, used bigint) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
begin
  if coalesce(used, 0) <= coalesce(pg_catalog.pg_sequence_last_value(name), 0) then
    return;
  end if;
  if not pg_catalog.has_sequence_privilege(name, 'update') then
    raise exception 'The sequence % is behind its tables, as after logical replication. Run as the owner of the tables: inbox migrate', name
      using errcode = 'object_not_in_prerequisite_state';
  end if;
  -- One at a time, so that no process sets back what another one has raised and used.
  perform pg_catalog.pg_advisory_xact_lock(pg_catalog.hashtextextended('transactional-inbox sequences', 0));
  if used > coalesce(pg_catalog.pg_sequence_last_value(name), 0) then
    perform pg_catalog.setval(name, used);
  end if;
end
$$;


--
-- Name: FUNCTION raise_sequence(name regclass, used bigint); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.raise_sequence(name regclass, used bigint) IS 'Raises a sequence to a value that was read from a table before.';


--
-- Name: raise_sequences(); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.raise_sequences() RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  newest_xid constant xid8 := pg_catalog.pg_snapshot_xmax(pg_catalog.pg_current_snapshot());
  foreign_xid constant xid8 := (newest_xid::text::numeric + 100000)::text::xid8;
  last_position bigint;
  used record;
begin
  -- A role without the documented rights must still get to inbox doctor, which names the missing ones.
  if pg_catalog.current_setting('transaction_read_only')::boolean
     or not pg_catalog.has_table_privilege('"inbox".waiting', 'insert')
     or not (select bool_and(pg_catalog.has_table_privilege('"inbox".' || name, 'select'))
               from unnest(array['retention_guard', 'slot', 'waiting', 'effect', 'effect_bundle', 'quarantine', 'decision', 'replay',
                                 'position', 'lease', 'quarantine_id_seq', 'decision_id_seq', 'replay_id_seq']) as name) then
    return;
  end if;
  -- Small tables, and the ends of primary keys.
  select g.mark, case when g.closed_at is not null then 1 end as generation, s.lease, s.next_xmax,
         greatest(s.position, (select max(w.position) from "inbox".waiting w),
                  (select max(b.position) from "inbox".effect_bundle b)) as position,
         (select max(q.id) from "inbox".quarantine q) as quarantine, (select max(d.id) from "inbox".decision d) as decision,
         (select max(r.id) from "inbox".replay r) as replay
    into used
    from "inbox".retention_guard g,
         (select max(l.lease_token) as lease, max(l.next_xmax::text::numeric)::text::xid8 as next_xmax,
                 nullif(max(greatest(l.ready_from, l.next_ready, l.taken_to, l.suspect_to)), 0) as position
            from "inbox".slot l) s;
  -- Before the mark: a claim reads the generation only if there is a mark.
  perform "inbox".raise_sequence('"inbox".generation', used.generation);
  if used.mark > coalesce(pg_catalog.pg_sequence_last_value('"inbox".horizon_mark'::regclass), 0) then
    -- Locked as in publish_horizon.
    select g.mark into used.mark from "inbox".retention_guard g for share;
    perform "inbox".raise_sequence('"inbox".horizon_mark', used.mark);
  end if;
  -- Each value of the sequence stands for 1,024 positions.
  last_position := pg_catalog.pg_sequence_last_value('"inbox".position'::regclass) + 1023;
  if last_position is null or used.position > last_position then
    select greatest(used.position, (select max(e.position) from "inbox".effect e), (select max(q.position) from "inbox".quarantine q))
      into last_position;
    perform "inbox".raise_sequence('"inbox".position', (last_position - 1) / 1024 * 1024 + 1);
  end if;
  perform "inbox".raise_sequence('"inbox".lease', used.lease), "inbox".raise_sequence('"inbox".quarantine_id_seq', used.quarantine),
          "inbox".raise_sequence('"inbox".decision_id_seq', used.decision), "inbox".raise_sequence('"inbox".replay_id_seq', used.replay);
  -- Transaction ids of the old server: the marks of these slots would not move until this server has come as far.
  if used.next_xmax > foreign_xid then
    update "inbox".slot s set next_xmax = newest_xid where s.next_xmax > foreign_xid;
  end if;
end
$$;


--
-- Name: FUNCTION raise_sequences(); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.raise_sequences() IS 'Raises every sequence that is behind the tables. Logical replication leaves sequences behind, and claims would miss the previous generation and the horizon.';


--
-- Name: rate_room(double precision[], integer[], double precision, double precision, integer); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.rate_room(times double precision[], counts integer[], now_ms double precision, period_ms double precision, most integer, OUT room integer, OUT wait_ms double precision) RETURNS record
    LANGUAGE sql IMMUTABLE
    AS $$
  -- The period is a little longer here, because calls do not all take equally long to arrive. The second rule spreads the calls.
  select greatest(min(r.most - u.used), 0)::integer, coalesce(max(u.wait_ms), 0)
    from (values (period_ms + least(period_ms / 20, 1000), most), (least(period_ms / 20, 1000), (most + 9) / 10)) as r (span, most)
   cross join lateral (
         select coalesce(max(e.total), 0) as used, max(e.at + r.span - now_ms) filter (where e.total >= r.most) as wait_ms
           from (select l.at, sum(l.n) over (order by l.place) as total
                   from unnest(times, counts) with ordinality as l (at, n, place) where l.at > now_ms - r.span) e) u
$$;


--
-- Name: FUNCTION rate_room(times double precision[], counts integer[], now_ms double precision, period_ms double precision, most integer, OUT room integer, OUT wait_ms double precision); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.rate_room(times double precision[], counts integer[], now_ms double precision, period_ms double precision, most integer, OUT room integer, OUT wait_ms double precision) IS 'How many effects a rate limit allows now, and if none, how long that lasts.';


--
-- Name: ration(text, double precision, integer, integer, text[], integer[]); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.ration(queue_name text, period_ms double precision, most integer, most_of_tenant integer, tenants text[], wanted integer[]) RETURNS TABLE(allowed integer, wait_ms double precision, tenant_wait_ms double precision)
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  now_ms float8;
  oldest_ms float8;
  last_ms float8;
  room integer;
  one record;
  given integer[] := '{}';
  waits float8[] := '{}';
begin
  -- If the server crashes, the period is usually over before it is back. So nobody waits for the disk with this lock.
  perform pg_catalog.set_config('synchronous_commit', 'off', true);
  insert into "inbox".rate as r (queue, tenant, written) values (queue_name, '', -1)
  on conflict (queue, tenant, written) do update set tenant = excluded.tenant where false;
  now_ms := extract(epoch from clock_timestamp()) * 1000;
  select r.times, r.counts into one from "inbox".rate r where r.queue = queue_name and r.tenant = '' order by r.written desc limit 1;
  last_ms := one.times[1];
  if most is not null then
    room := ("inbox".rate_room(one.times, one.counts, now_ms, period_ms, most)).room;
  end if;
  for n in 1..cardinality(tenants) loop
    given[n] := least(wanted[n], room);
    waits[n] := 0;
    if most_of_tenant is not null then
      one := "inbox".use_rate(queue_name, tenants[n], now_ms, period_ms, most_of_tenant, given[n]);
      given[n] := one.allowed;
      waits[n] := one.wait_ms;
    end if;
    room := room - given[n];
  end loop;
  one := "inbox".use_rate(queue_name, '', now_ms, period_ms, coalesce(most, 2000000000), (select sum(g)::integer from unnest(given) g));
  -- Once a minute: tenants that have sent nothing for a whole period.
  if floor(last_ms / 60000) is distinct from floor(now_ms / 60000) and one.allowed > 0 then
    oldest_ms := now_ms - period_ms - 1000;
    delete from "inbox".rate r where r.queue = queue_name and r.tenant <> '' and r.times[1] < oldest_ms;
  end if;
  return query select g.n, one.wait_ms, g.wait from unnest(given, waits) with ordinality as g (n, wait, place) order by g.place;
end
$$;


--
-- Name: FUNCTION ration(queue_name text, period_ms double precision, most integer, most_of_tenant integer, tenants text[], wanted integer[]); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.ration(queue_name text, period_ms double precision, most integer, most_of_tenant integer, tenants text[], wanted integer[]) IS 'Allows effects to be sent now, within the limit of their destination and that of their tenant. A null limit: there is none. One row for each of the tenants, in their order.';


--
-- Name: refuse_moved(text, uuid[], text[], bigint[], uuid[], bigint); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.refuse_moved(consumer_name text, digests uuid[], producers text[], sent bigint[], claimed uuid[], generation bigint) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
begin
  if pg_catalog.pg_sequence_last_value('"inbox".generation'::regclass) is distinct from generation
     or exists (select from unnest("inbox".before_horizon(consumer_name, digests, producers, sent)) as s (digest)
                 where s.digest = any (claimed)) then
    raise exception using errcode = 'serialization_failure',
      message = 'Old messages were deleted while this one was claimed. Roll back and try again.';
  end if;
end
$$;


--
-- Name: FUNCTION refuse_moved(consumer_name text, digests uuid[], producers text[], sent bigint[], claimed uuid[], generation bigint); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.refuse_moved(consumer_name text, digests uuid[], producers text[], sent bigint[], claimed uuid[], generation bigint) IS 'Fails with 40001 if messages were deleted while these were claimed, and one of these may have been among the deleted ones.';


--
-- Name: replace_effect(text, text, uuid, text, text, text, text, text, bytea, text, bytea, bigint, bigint, uuid, uuid); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.replace_effect(proof text, queue_name text, identity uuid, bundled_id text, new_key text, new_type text, new_time text, new_headers text, new_payload bytea, new_key_id text, new_fingerprint bytea, delay bigint, lifetime bigint, cause uuid, own_cause uuid) RETURNS text
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  seen record;
  effect "inbox".waiting;
  now_at timestamptz;
  due timestamptz;
  expires timestamptz;
begin
  seen := "inbox".lock_unsent(proof, queue_name, identity, bundled_id);
  effect := seen.effect;
  if effect.source = '(resend)' then
    return 'already-sent';
  elsif seen.standing in ('locked', 'in-hand') and new_key is not null and new_key is distinct from effect.message_key then
    return 'other-key';
  elsif seen.standing = 'unknown' then
    return 'unknown';
  elsif seen.standing = 'sent' then
    return 'already-sent';
  elsif seen.standing = 'in-hand' or seen.unclear then
    return 'may-have-been-sent';
  elsif seen.standing = 'ended'
     or exists (select from "inbox".cancellation c
                 where c.queue = queue_name and c.slot = effect.slot and c.position = effect.position and c.pending) then
    return 'cancelled';
  elsif cause = any (effect.replaced_for) and own_cause <> all (effect.replaced_for) then
    -- Another version has done it for this message, and perhaps for later messages since.
    return 'replaced';
  end if;
  if cause is not null and own_cause <> all (coalesce(effect.replaced_for, '{}')) then
    effect.replaced_for := (array[cause, own_cause] || effect.replaced_for)[1:2000];
  end if;
  if effect.state = 'quarantined' then
    perform "inbox".close_entry(effect.position, 'retry', 'The effect was replaced.');
  end if;
  now_at := clock_timestamp();
  due := now_at + coalesce(delay, 0) * interval '1 millisecond';
  expires := now_at + lifetime * interval '1 millisecond';
  new_time := coalesce(new_time, "inbox".iso_time(due));
  -- Scheduled even without a delay: the marks of its slot may have passed its position.
  update "inbox".waiting w
     set state = 'scheduled', due_at = due, expires_at = expires, holds_key = w.message_key is not null, attempts = 0,
         deferrals = 0, last_failed_at = null, last_code = null, last_error = null, message_type = new_type,
         message_time = new_time, headers = new_headers, payload = new_payload, payload_key_id = new_key_id,
         fingerprint = new_fingerprint, replaced_for = effect.replaced_for
   where w.position = effect.position;
  -- None of them has arrived. They would count against retry.maxElapsedMs of the new body.
  delete from "inbox".attempt a where a.digest = identity;
  perform "inbox".leave_to_relay(effect, false);
  return 'replaced';
end
$$;


--
-- Name: FUNCTION replace_effect(proof text, queue_name text, identity uuid, bundled_id text, new_key text, new_type text, new_time text, new_headers text, new_payload bytea, new_key_id text, new_fingerprint bytea, delay bigint, lifetime bigint, cause uuid, own_cause uuid); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.replace_effect(proof text, queue_name text, identity uuid, bundled_id text, new_key text, new_type text, new_time text, new_headers text, new_payload bytea, new_key_id text, new_fingerprint bytea, delay bigint, lifetime bigint, cause uuid, own_cause uuid) IS 'Gives an effect that has never arrived another body and time, in the current transaction. It keeps its place among the effects of its key. The table effect keeps the first fingerprint, so a copy of the first request changes nothing. cause and own_cause: see waiting.replaced_for.';


--
-- Name: report_progress(text, text, uuid, double precision, integer, bigint); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.report_progress(consumer_name text, source_name text, worker uuid, behind_ms double precision, every_ms integer, kept_ms bigint) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
declare
  -- Not later than the report was sent, so that waiting for a lock makes nothing look younger.
  seen_at constant timestamptz := pg_catalog.statement_timestamp();
  patience constant interval := pg_catalog.make_interval(secs => every_ms::double precision / 250);
  held record;
  reached timestamptz;
  reported_at timestamptz;
  stood_still boolean;
begin
  insert into "inbox".source as s (consumer, source, every_ms, kept_ms) values (consumer_name, source_name, every_ms, kept_ms)
  on conflict (consumer, source) do update
    set kept_ms = excluded.kept_ms where s.kept_ms is distinct from excluded.kept_ms and excluded.kept_ms is not null;
  select s.* into held from "inbox".source s
   where s.consumer = consumer_name and s.source = source_name for update;
  reported_at := pg_catalog.clock_timestamp();
  insert into "inbox".worker as w (id, queue, source, caught_up_at, lease_until)
  values (worker, consumer_name, source_name, seen_at - pg_catalog.make_interval(secs => behind_ms / 1000),
          reported_at + patience)
  on conflict (id, queue, source) do update
    set caught_up_at = greatest(w.caught_up_at, excluded.caught_up_at), lease_until = excluded.lease_until;
  delete from "inbox".worker w
   where w.queue = consumer_name and w.source = source_name and w.lease_until < reported_at;
  select case when count(*) = count(w.caught_up_at) then min(w.caught_up_at) end into reached
    from "inbox".worker w
   where w.queue = consumer_name and w.source = source_name;
  if reached is null or reached <= held.caught_up_at then
    return;
  end if;
  -- Nothing is known about the time in between: the clock stopped.
  stood_still := reached > held.caught_up_at + patience;
  update "inbox".source s
     set since = coalesce(s.since, reached), caught_up_at = reached, advanced_at = reported_at,
         every_ms = report_progress.every_ms,
         stopped = case when stood_still
                        then s.stopped + tstzmultirange(tstzrange(held.caught_up_at, reached)) else s.stopped end
   where s.consumer = consumer_name and s.source = source_name;
end
$$;


--
-- Name: FUNCTION report_progress(consumer_name text, source_name text, worker uuid, behind_ms double precision, every_ms integer, kept_ms bigint); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.report_progress(consumer_name text, source_name text, worker uuid, behind_ms double precision, every_ms integer, kept_ms bigint) IS 'A worker reports that everything its source had behind_ms ago is settled. Null: not yet. The source is as far as the slowest of its workers.';


--
-- Name: report_use(text, double precision, boolean); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.report_use(consumer_name text, keep_ms double precision, from_queue boolean) RETURNS tstzrange
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
declare
  endless constant bigint := 9223372036854775807;
  seen_at constant timestamptz := pg_catalog.clock_timestamp();
  a_week_ago constant timestamptz := seen_at - interval '7 days';
  wanted constant bigint := case when keep_ms < endless then keep_ms end;
  every constant integer := least(keep_ms / 8, 500000000);
  quiet_since constant timestamptz := seen_at - pg_catalog.make_interval(secs => every / 250.0);
  survived timestamptz;
  current_history text;
  next_history text;
  missing tstzrange;
begin
  insert into "inbox".source as s (consumer, source, since, caught_up_at, advanced_at, every_ms)
  values (consumer_name, '', seen_at, seen_at, seen_at, every)
  on conflict (consumer, source) do update
    set caught_up_at = seen_at, advanced_at = seen_at, every_ms = every,
        stopped = case when s.caught_up_at < quiet_since
                       then s.stopped + tstzmultirange(tstzrange(s.caught_up_at, seen_at)) else s.stopped end
    where s.caught_up_at < seen_at;
  insert into "inbox".retention as r (consumer, producer, window_ms, wanted_at)
  values (consumer_name, '', wanted, seen_at)
  on conflict (consumer, producer) do update
    set window_ms = excluded.window_ms, wanted_at = greatest(r.wanted_at, seen_at)
    where coalesce(r.window_ms, endless) <= coalesce(excluded.window_ms, endless) or r.wanted_at < a_week_ago;
  if from_queue then
    current_history := "inbox".history();
    begin
      -- The standby knows the time of the last commit that it got, until it is restarted.
      survived := pg_catalog.pg_last_xact_replay_timestamp();
    exception when insufficient_privilege or feature_not_supported or undefined_function or object_not_in_prerequisite_state or internal_error then
      survived := null;
    end;
    if pg_catalog.current_setting('synchronous_standby_names') = ''
       or pg_catalog.current_setting('synchronous_commit') in ('off', 'local') then
      next_history := current_history;
    end if;
    update "inbox".source s
       set history = next_history, history_at = seen_at,
           lost = case when s.history <> current_history
                       then range_merge(coalesce(s.lost, 'empty'),
                                        tstzrange(least(coalesce(survived, s.history_at), seen_at), seen_at, '[]'))
                       else s.lost end
     where s.consumer = consumer_name and s.source = '';
  end if;
  select s.lost into missing from "inbox".source s where s.consumer = consumer_name and s.source = '';
  return missing;
end
$$;


--
-- Name: FUNCTION report_use(consumer_name text, keep_ms double precision, from_queue boolean); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.report_use(consumer_name text, keep_ms double precision, from_queue boolean) IS 'A process uses the consumer, and wants its ids kept for so long. Of several processes the longest time applies. If no one uses it for half of that time, the time in between does not count as age. Returns when messages were acknowledged that a failover may have lost. Those of a log (from_queue is false) are read again instead.';


--
-- Name: resend_effects(uuid[], text[], text[], uuid[], uuid[], timestamp with time zone, boolean); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.resend_effects(digests uuid[], sources text[], prints text[], families uuid[], reserved uuid[], counted_at timestamp with time zone, is_dry_run boolean) RETURNS text[]
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
declare
  now_at constant timestamptz := clock_timestamp();
  blocks bigint[];
  answers text[] := '{}';
  h "inbox".inbox_history;
  known record;
  last_sent_at timestamptz;
  new_position bigint;
  new_slot smallint;
begin
  if not is_dry_run then
    -- An erasure or a second resend waits here, and then sees the queued effects. The cleanup of ids waits for the second lock.
    perform from "inbox".inbox_history o where o.digest = any (digests) order by o.digest for update;
    perform from "inbox".effect f where f.digest = any (digests) order by f.digest for update;
    blocks := "inbox".new_positions(cardinality(digests));
  end if;
  for n in 1 .. cardinality(digests) loop
    select o.* into h from "inbox".inbox_history o
     where o.digest = digests[n] and o.source || '' = sources[n] and o.fingerprint = decode(prints[n], 'hex') and o.outcome = 'sent';
    select f.requested_at, (select w.state from "inbox".waiting w where w.position = f.position) as state,
           exists (select from "inbox".attempt a where a.digest = f.digest and a.at > counted_at offset 0) as was_waiting
      into known
      from "inbox".effect f where f.digest = digests[n];
    select max(o.handled_at) into last_sent_at
      from (select o.handled_at, o.outcome from "inbox".inbox_history o where o.digest = digests[n] offset 0) o where o.outcome = 'sent';
    answers[n] := case when h.headers is null then 'erased'
                       when h.expires_at <= now_at then 'expired'
                       when greatest(known.requested_at, last_sent_at) > h.handled_at then 'reused'
                       when known.state <> 'discarded' or known.was_waiting then 'waiting'
                       else 'queued' end;
    continue when is_dry_run or answers[n] <> 'queued';
    new_position := "inbox".position_in(blocks, n);
    new_slot := "inbox".slot_of(h.message_key, h.digest);
    if known.requested_at is not null then
      update "inbox".effect f set position = new_position where f.digest = h.digest;
    else
      -- The cleanup has deleted its id. It gets back what keeps it sent, and under the same idempotency key.
      insert into "inbox".effect (digest, position, requested_at, fingerprint, is_declared)
      values (h.digest, new_position, h.handled_at, h.fingerprint, true);
      insert into "inbox".attempt (at, position, digest, queue, outcome, tenant, producer, message_id)
      values (h.handled_at, 0, h.digest, h.consumer, 'sent', h.tenant, h.producer, h.message_id);
      if h.shares_id is not null then
        insert into "inbox".effect_key (digest, family, reserves, shares_id)
        values (h.digest, families[n], case when not h.shares_id then reserved[n] end, h.shares_id) on conflict do nothing;
        -- Another producer may have reserved the id since.
        insert into "inbox".effect_key (digest, family, shares_id) values (h.digest, families[n], h.shares_id) on conflict do nothing;
      end if;
    end if;
    insert into "inbox".waiting
      (position, queue, slot, source, expires_at, digest, tenant, producer, message_id, message_key, message_type, message_time, headers,
       payload, payload_key_id, fingerprint, fingerprint_mode)
    values (new_position, h.consumer, new_slot, '(resend)', h.expires_at, h.digest, h.tenant, h.producer, h.message_id, h.message_key,
            h.message_type, h.message_time, h.headers, h.payload, h.payload_key_id, h.fingerprint, nullif(h.fingerprint_mode, ''));
  end loop;
  return answers;
end
$$;


--
-- Name: FUNCTION resend_effects(digests uuid[], sources text[], prints text[], families uuid[], reserved uuid[], counted_at timestamp with time zone, is_dry_run boolean); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.resend_effects(digests uuid[], sources text[], prints text[], families uuid[], reserved uuid[], counted_at timestamp with time zone, is_dry_run boolean) IS 'Says of each of these rows of a destination''s history whether it can be sent again: queued, erased, expired, waiting, or reused if a later request has its id. Unless it is a dry run, it queues those that can, in their order. families and reserved: as in effect_key. At read committed.';


--
-- Name: reserve(text, text, uuid, text, text, text, bytea, text, bigint, text, bigint); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.reserve(consumer_name text, version text, identity uuid, tenant_name text, producer_name text, id text, print bytea, print_mode text, sent bigint, came_from text, INOUT place bigint, OUT outcome text) RETURNS record
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  rotated boolean;
begin
  place := coalesce(place, ("inbox".new_positions(1))[1]);
  outcome := 'new';
  if identity is null then
    return;
  end if;
  insert into "inbox".message as m
    (digest, position, stored_at, consumer, tenant, producer, message_id, fingerprint, fingerprint_mode, handler_version, origin)
  values (identity, place, pg_catalog.now(), consumer_name, tenant_name, producer_name, id, print, print_mode, version, came_from)
  on conflict (digest) do nothing;
  if not found then
    outcome := 'known';
    return;
  end if;
  -- After the insert, because a rotation waits for its lock.
  rotated := pg_catalog.pg_sequence_last_value('"inbox".generation'::regclass) is not null;
  if rotated and exists (select from "inbox".message_closed c where c.digest = identity) then
    delete from "inbox".message m where m.digest = identity;
    outcome := 'known';
  elsif pg_catalog.pg_sequence_last_value('"inbox".horizon_mark'::regclass) > sent
     and "inbox".before_horizon(consumer_name, array[identity], array[producer_name], array[sent]) is not null then
    outcome := 'late';
  end if;
end
$$;


--
-- Name: FUNCTION reserve(consumer_name text, version text, identity uuid, tenant_name text, producer_name text, id text, print bytea, print_mode text, sent bigint, came_from text, INOUT place bigint, OUT outcome text); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.reserve(consumer_name text, version text, identity uuid, tenant_name text, producer_name text, id text, print bytea, print_mode text, sent bigint, came_from text, INOUT place bigint, OUT outcome text) IS 'Inserts one message whose body goes to waiting, and returns the place for the body: the one given, or a new one. known: the message was there already. late: it was not, and it was sent before the horizon. Without an identity it only returns a place. At read committed.';


--
-- Name: rotate(bigint, bigint, timestamp with time zone); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.rotate(window_ms bigint, skew_ms bigint, not_after timestamp with time zone) RETURNS text
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $_$
declare
  guard record;
  now_at timestamptz;
begin
  select g.* into guard from "inbox".retention_guard g for update;
  if guard.closed_at > least(pg_catalog.clock_timestamp() - window_ms * interval '1 millisecond', not_after) then
    return 'too young';
  end if;
  if guard.closed_at is not null
     and exists (select from "inbox".retention r
                  where r.consumer not in ('', '>') and (r.window_ms is null or r.window_ms > rotate.window_ms)) then
    return 'window too short';
  end if;
  -- Waits for every transaction that has claimed, and lets no one claim until the end.
  lock table "inbox".message in access exclusive mode;
  lock table "inbox".message_closed in access exclusive mode;
  perform pg_catalog.nextval('"inbox".generation'::regclass);
  if guard.closed_at is not null then
    insert into "inbox".retention as r (consumer, producer, deleted_to, horizon)
    values ('', '', guard.closed_at,
            date_trunc('milliseconds', guard.closed_at + (skew_ms + 1) * interval '1 millisecond'))
    on conflict (consumer, producer) do update
      set deleted_to = greatest(r.deleted_to, excluded.deleted_to),
          horizon = greatest(r.horizon, excluded.horizon);
    -- Of the messages in here only those stay that are in conflict with a quarantined one.
    insert into "inbox".message
    select m.* from "inbox".message_closed m
     where m.digest in (select q.digest from "inbox".quarantine q where q.status = 'open' and q.digest is not null)
    on conflict (digest) do nothing;
    truncate "inbox".message_closed;
  end if;
  alter table "inbox".message rename to message_open;
  alter table "inbox".message_closed rename to message;
  alter table "inbox".message_open rename to message_closed;
  -- Stored messages go along, and those in conflict with a quarantined one. Queues of consumers are before ">" or after it.
  -- As text, because the tables have other names now.
  execute $move$
    with kept as (
      select w.digest, false as open from "inbox".waiting w
       where w.state = 'ready' and (w.queue < '>' or w.queue >= '?')
      union all
      select w.digest, false from "inbox".waiting w where w.state = 'scheduled' and (w.queue < '>' or w.queue >= '?')
      union all
      select w.digest, false from "inbox".waiting w where w.holds_key and (w.queue < '>' or w.queue >= '?')
      union all
      select q.digest, q.status = 'open' from "inbox".quarantine q where q.digest is not null
    ), moved as (
      delete from "inbox".message_closed m
       using (select k.digest, bool_or(k.open) as open from kept k group by k.digest) k
       where m.digest = k.digest and (m.processed_at is null or k.open)
      returning m.*
    )
    insert into "inbox".message select * from moved
  $move$;
  now_at := pg_catalog.clock_timestamp();
  update "inbox".retention_guard g set closed_at = now_at;
  -- The next run looks for what is left of the deleted generation.
  update "inbox".housekeeping h set finished_at = null where h.task = 'messages';
  -- Before the locks are released: a claim after this rotation sees another mark than before.
  perform pg_catalog.setval('"inbox".horizon_mark'::regclass, "inbox".raise_mark());
  return 'rotated';
end
$_$;


--
-- Name: FUNCTION rotate(window_ms bigint, skew_ms bigint, not_after timestamp with time zone); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.rotate(window_ms bigint, skew_ms bigint, not_after timestamp with time zone) IS 'Closes the current generation and opens an empty one, in a separate transaction at read committed, with a short lock_timeout. Deletes the generation that was closed before, if that was long enough ago. Only the owner of the tables may call it.';


--
-- Name: send(text, text[], uuid[], text[], text[], text[], text[], text[], text[], text[], bytea[], text[], bytea[], bigint[], bigint[], boolean); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.send(proof text, queues text[], digests uuid[], tenants text[], producers text[], ids text[], keys text[], types text[], times text[], header_texts text[], payloads bytea[], key_ids text[], fingerprints bytea[], delays bigint[], lifetimes bigint[], strict boolean) RETURNS text
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  requested_at timestamptz := clock_timestamp();
  blocks bigint[];
  added uuid[];
  conflict uuid;
begin
  if proof <> transaction_timestamp()::text then
    raise exception 'Two statements ran in two transactions.' using errcode = '25P01';
  end if;
  blocks := "inbox".new_positions(cardinality(digests));
  with new as (
    insert into "inbox".effect as f (digest, position, fingerprint)
    select e.digest, "inbox".position_in(blocks, e.n), e.fingerprint
      from unnest(digests, fingerprints) with ordinality as e (digest, fingerprint, n)
     order by e.digest
    on conflict (digest) do nothing
    returning f.digest
  )
  select array_agg(new.digest) into added from new;
  if added is not null then
    insert into "inbox".waiting
      (position, queue, slot, state, holds_key, due_at, expires_at, digest, tenant, producer, message_id, message_key,
       message_type, message_time, headers, payload, payload_key_id)
    select "inbox".position_in(blocks, e.n), e.queue, "inbox".slot_of(e.key, e.digest),
           case when e.delay is null then 'ready' else 'scheduled' end, e.delay is not null and e.key is not null,
           requested_at + e.delay * interval '1 millisecond', requested_at + e.lifetime * interval '1 millisecond',
           e.digest, e.tenant, e.producer, e.id, e.key, e.type,
           coalesce(e.time, "inbox".iso_time(requested_at + coalesce(e.delay, 0) * interval '1 millisecond')),
           e.headers, e.payload, e.key_id
      from unnest(queues, digests, tenants, producers, ids, keys, types, times, header_texts, payloads, key_ids, delays,
                  lifetimes) with ordinality
        as e (queue, digest, tenant, producer, id, key, type, time, headers, payload, key_id, delay, lifetime, n)
     where cardinality(added) = cardinality(digests) or e.digest = any (added);
    if cardinality(added) = cardinality(digests) then
      return null;
    end if;
  end if;
  if strict then
    select e.digest into conflict
      from unnest(digests, fingerprints) as e (digest, fingerprint)
     where e.fingerprint <> (select f.fingerprint from "inbox".effect f where f.digest = e.digest) limit 1;
    if conflict is not null then
      raise exception 'An effect was requested before with another payload.'
        using errcode = '23505', detail = 'effect ' || conflict;
    end if;
  end if;
  return (
    select json_agg(json_build_array(replace(e.digest::text, '-', ''), encode(f.fingerprint, 'hex')))
      from unnest(digests) as e (digest)
      left join lateral (select f.fingerprint from "inbox".effect f where f.digest = e.digest offset 0) f on true
     where added is null or e.digest <> all (added));
end
$$;


--
-- Name: FUNCTION send(proof text, queues text[], digests uuid[], tenants text[], producers text[], ids text[], keys text[], types text[], times text[], header_texts text[], payloads bytea[], key_ids text[], fingerprints bytea[], delays bigint[], lifetimes bigint[], strict boolean); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.send(proof text, queues text[], digests uuid[], tenants text[], producers text[], ids text[], keys text[], types text[], times text[], header_texts text[], payloads bytea[], key_ids text[], fingerprints bytea[], delays bigint[], lifetimes bigint[], strict boolean) IS 'Requests effects in the current transaction. Null: all of them are new. Otherwise a JSON array with digest and fingerprint of those that were requested before. proof: the transaction_timestamp() that the caller saw in its transaction. strict: another payload under the same id is an error.';


--
-- Name: send_bundle(text, text, text, text, text, text, text, text, text, integer); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.send_bundle(queue_name text, tenants text, producers text, ids text, keys text, types text, times text, headers text, payloads text, size integer) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
begin
  insert into "inbox".effect_bundle (position, queue, size, tenants, producers, ids, keys, types, times, headers, payloads)
  values (("inbox".new_positions(1))[1], queue_name, size, tenants, producers, ids, keys, types, times, headers, payloads);
end
$$;


--
-- Name: FUNCTION send_bundle(queue_name text, tenants text, producers text, ids text, keys text, types text, times text, headers text, payloads text, size integer); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.send_bundle(queue_name text, tenants text, producers text, ids text, keys text, types text, times text, headers text, payloads text, size integer) IS 'Requests up to 1,024 effects whose ids follow from messages that this transaction has claimed.';


--
-- Name: send_one(text, text, uuid, text, text, text, text, text, text, text, bytea, text, bytea, bigint, bigint, boolean); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.send_one(proof text, queue_name text, identity uuid, tenant_name text, producer_name text, id text, key_name text, type_name text, given_time text, header_text text, body bytea, key_id text, print bytea, delay bigint, lifetime bigint, strict boolean) RETURNS text
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
declare
  -- As in new_positions, the transaction gets its number before its position.
  place constant bigint := case when pg_catalog.pg_current_xact_id() is not null then nextval('"inbox".position') end;
  requested_time constant text := coalesce(given_time, "inbox".iso_time(clock_timestamp()));
begin
  if delay is null and lifetime is null and (proof <> transaction_timestamp()::text) is not true then
    insert into "inbox".effect (digest, position, fingerprint) values (identity, place, print) on conflict (digest) do nothing;
    if found then
      insert into "inbox".waiting
        (position, queue, slot, digest, tenant, producer, message_id, message_key, message_type, message_time, headers, payload,
         payload_key_id)
      values (place, queue_name, "inbox".slot_of(key_name, identity), identity, tenant_name, producer_name, id, key_name, type_name,
              requested_time, header_text, body, key_id);
      return null;
    end if;
  end if;
  return "inbox".send(proof, array[queue_name], array[identity], array[tenant_name], array[producer_name], array[id], array[key_name],
                    array[type_name], array[given_time], array[header_text], array[body], array[key_id], array[print],
                    array[delay], array[lifetime], strict);
end
$$;


--
-- Name: FUNCTION send_one(proof text, queue_name text, identity uuid, tenant_name text, producer_name text, id text, key_name text, type_name text, given_time text, header_text text, body bytea, key_id text, print bytea, delay bigint, lifetime bigint, strict boolean); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.send_one(proof text, queue_name text, identity uuid, tenant_name text, producer_name text, id text, key_name text, type_name text, given_time text, header_text text, body bytea, key_id text, print bytea, delay bigint, lifetime bigint, strict boolean) IS 'As send, for one effect.';


--
-- Name: settle(text, smallint[], bigint[], smallint[], bigint[], bigint[], text[], boolean[], bigint[], boolean[], text[], text[], text[], integer[], text[], integer[], text[], text[]); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.settle(queue_name text, done_slots smallint[], done_tokens bigint[], slots smallint[], tokens bigint[], positions bigint[], states text[], holds boolean[], delays bigint[], counts boolean[], outcomes text[], codes text[], errors text[], statuses integer[], results text[], took integer[], groups text[], shapes text[]) RETURNS text
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  valid_slots smallint[];
  valid_tokens bigint[];
  settled bigint[];
  removed_position bigint;
  failed_at timestamptz;
  due timestamptz[];
  failed record;
begin
  -- By the token as well: one relay may report outcomes of a lease that it lost and of the one it has now.
  select array_agg(l.slot), array_agg(l.lease_token) into valid_slots, valid_tokens
    from (select s.slot, s.lease_token from "inbox".slot s
           where s.queue = queue_name
             and (s.slot, s.lease_token) in (select * from unnest(slots || done_slots, tokens || done_tokens))
           order by s.slot
             for no key update) l;
  if cardinality(positions) > 0 then
    if "inbox".keeps_effects(queue_name) then
      perform "inbox".keep_effects(array_agg(v.position), array_agg(v.outcome), null, false)
         from unnest(slots, tokens, positions, states, outcomes) as v (slot, token, position, state, outcome)
        where v.state is null and v.token = valid_tokens[array_position(valid_slots, v.slot)];
    end if;
    for removed_position in
      with verdicts as materialized (
        select distinct on (v.position) v.*
          from unnest(slots, tokens, positions, states, outcomes, codes, errors, statuses, results, took)
            as v (slot, token, position, state, outcome, code, error, status, result, took_ms)
         where v.state is null and v.token = valid_tokens[array_position(valid_slots, v.slot)]
      ), removed as (
        delete from "inbox".waiting w
         where w.queue = queue_name and w.position = any (array(select v.position from verdicts v))
        returning w.position, w.digest, w.tenant, w.producer, w.message_id
      )
      insert into "inbox".attempt
        (position, digest, queue, outcome, tenant, producer, message_id, code, error, status, result, took_ms)
      select r.position, r.digest, queue_name, v.outcome, r.tenant, r.producer, r.message_id, v.code, v.error, v.status,
             v.result, v.took_ms
        -- An inner join in effect. But a full join is never a nested loop, which would compare each row with each verdict.
        from removed r full join verdicts v on v.position = r.position
       where num_nulls(r.position, v.position) = 0
      returning position
    loop
      settled := array_append(settled, removed_position);
    end loop;
    if coalesce(cardinality(settled), 0) < cardinality(positions) then
      -- The others are scheduled or quarantined, and their keys are parked. Without an outcome there was no attempt.
      failed_at := clock_timestamp();
      due := array(select case when d.state = 'scheduled' then failed_at + d.delay * interval '1 millisecond' end
                     from unnest(states, delays) with ordinality as d (state, delay, n) order by d.n);
      with kept as (
        update "inbox".waiting w
           set state = v.state, due_at = v.due_at, holds_key = v.holds and w.message_key is not null,
               attempts = w.attempts + (v.outcome is not null and v.counts)::int,
               deferrals = case when v.outcome is null then w.deferrals when v.counts then 0 else w.deferrals + 1 end,
               last_failed_at = case when v.outcome is null then w.last_failed_at else failed_at end,
               last_code = case when v.outcome is null then w.last_code else v.code end,
               last_error = case when v.outcome is null then w.last_error else v.error end
          from unnest(slots, tokens, positions, states, due, holds, counts, outcomes, codes, errors) with ordinality
            as v (slot, token, position, state, due_at, holds, counts, outcome, code, error, n)
          join unnest(valid_slots, valid_tokens) as held (slot, token) on held.slot = v.slot and held.token = v.token
         where v.state is not null and w.position = any (array[v.position]) and w.queue = queue_name
           and w.state in ('ready', 'scheduled')
        returning w.position, w.state, v.n
      )
      select array_agg(k.position) as positions, array_agg(k.n) as verdicts,
             array_agg(k.position) filter (where k.state = 'quarantined') as quarantined,
             array_agg(groups[k.n]) filter (where k.state = 'quarantined') as groups,
             array_agg(shapes[k.n]) filter (where k.state = 'quarantined') as shapes
        into failed from kept k;
      insert into "inbox".attempt
        (position, digest, queue, outcome, tenant, producer, message_id, code, error, status, result, took_ms)
      select w.position, w.digest, queue_name, v.outcome, w.tenant, w.producer, w.message_id, v.code, v.error, v.status,
             v.result, v.took_ms
        from unnest(positions, outcomes, codes, errors, statuses, results, took) with ordinality
          as v (position, outcome, code, error, status, result, took_ms, n)
       cross join lateral (select w.* from "inbox".waiting w where w.position = v.position offset 0) w
       where v.n = any (failed.verdicts) and v.outcome is not null;
      if failed.quarantined is not null then
        perform "inbox".quarantine_effects(failed.quarantined, failed.groups, failed.shapes);
      end if;
      perform "inbox".park_keys(failed.positions);
      settled := settled || failed.positions;
    end if;
  end if;
  if cardinality(done_slots) > 0 then
    update "inbox".slot s set leased_until = null, worker_id = null, taken_to = null
      from unnest(done_slots, done_tokens) as d (slot, token)
     where s.queue = queue_name and s.slot = d.slot and s.lease_token = d.token;
  end if;
  if coalesce(cardinality(settled), 0) = cardinality(positions) then
    return null;
  end if;
  return (select json_agg(p.position::text) from unnest(positions) as p (position)
           where settled is null or p.position <> all (settled));
end
$$;


--
-- Name: FUNCTION settle(queue_name text, done_slots smallint[], done_tokens bigint[], slots smallint[], tokens bigint[], positions bigint[], states text[], holds boolean[], delays bigint[], counts boolean[], outcomes text[], codes text[], errors text[], statuses integer[], results text[], took integer[], groups text[], shapes text[]); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.settle(queue_name text, done_slots smallint[], done_tokens bigint[], slots smallint[], tokens bigint[], positions bigint[], states text[], holds boolean[], delays bigint[], counts boolean[], outcomes text[], codes text[], errors text[], statuses integer[], results text[], took integer[], groups text[], shapes text[]) IS 'Records the outcome of effects under the leases of their slots, and gives slots back. A null state: the effect is settled. Null: everything was written. Otherwise a JSON array of effects that this worker no longer leases.';


--
-- Name: slot_of(text, uuid); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.slot_of(message_key text, digest uuid) RETURNS smallint
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    RETURN ((CASE WHEN (message_key IS NULL) THEN (get_byte(uuid_send(digest), 0))::bigint ELSE hashtextextended((message_key COLLATE "C"), (0)::bigint) END & (63)::bigint))::smallint;


--
-- Name: FUNCTION slot_of(message_key text, digest uuid); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.slot_of(message_key text, digest uuid) IS 'The slot of a message, 0 to 63: by its key, or by its digest if it has no key. The hash is that of hash partitions, which never changes.';


--
-- Name: stamp(); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.stamp() RETURNS text
    LANGUAGE sql
    RETURN ((inbox.copy_name() || ' '::text) || EXTRACT(epoch FROM pg_postmaster_start_time()));


--
-- Name: FUNCTION stamp(); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.stamp() IS 'The copy of the tables, a space, and the start of the server. While stamp and history stay the same, no commit was lost.';


--
-- Name: store_behind(text, text, boolean, uuid[], text[], text[], text[], bytea[], text[], text[], text[], text[], text[], bytea[], text[], text[]); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.store_behind(consumer_name text, version text, claimed boolean, digests uuid[], tenants text[], producers text[], ids text[], fingerprints bytea[], modes text[], keys text[], types text[], times text[], header_texts text[], payloads bytea[], key_ids text[], origins text[]) RETURNS void
    LANGUAGE sql
    AS $$
  select "inbox".store_behind_from(
    consumer_name, version, claimed, digests, tenants, producers, ids, fingerprints, modes, keys, types, times,
    header_texts, payloads, key_ids, origins, null)
$$;


--
-- Name: FUNCTION store_behind(consumer_name text, version text, claimed boolean, digests uuid[], tenants text[], producers text[], ids text[], fingerprints bytea[], modes text[], keys text[], types text[], times text[], header_texts text[], payloads bytea[], key_ids text[], origins text[]); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.store_behind(consumer_name text, version text, claimed boolean, digests uuid[], tenants text[], producers text[], ids text[], fingerprints bytea[], modes text[], keys text[], types text[], times text[], header_texts text[], payloads bytea[], key_ids text[], origins text[]) IS 'Stores messages behind their parked keys, which the caller has locked. claimed: this transaction has claimed them, and the claims become stored messages. Otherwise they are records of a log, which have no claims.';


--
-- Name: store_behind_from(text, text, boolean, uuid[], text[], text[], text[], bytea[], text[], text[], text[], text[], text[], bytea[], text[], text[], text[]); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.store_behind_from(consumer_name text, version text, claimed boolean, digests uuid[], tenants text[], producers text[], ids text[], fingerprints bytea[], modes text[], keys text[], types text[], times text[], header_texts text[], payloads bytea[], key_ids text[], origins text[], sources text[]) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  blocks bigint[] := "inbox".new_positions(cardinality(digests));
  stored uuid[];
begin
  if claimed then
    update "inbox".message m
       set processed_at = null, position = "inbox".position_in(blocks, c.n), stored_at = m.processed_at, origin = c.origin
      from unnest(digests, origins) with ordinality as c (digest, origin, n)
     where m.digest = any (array[c.digest]);
  else
    -- A record that is there already was stored when the same log was read before.
    with new as (
      insert into "inbox".message as m
        (digest, position, stored_at, consumer, tenant, producer, message_id, fingerprint, fingerprint_mode, handler_version, origin)
      select c.digest, "inbox".position_in(blocks, c.n), pg_catalog.now(), consumer_name, c.tenant, c.producer, c.id, c.fingerprint,
             c.mode, version, c.origin
        from unnest(digests, tenants, producers, ids, fingerprints, modes, origins) with ordinality
          as c (digest, tenant, producer, id, fingerprint, mode, origin, n)
       order by c.digest
      on conflict (digest) do nothing
      returning m.digest
    )
    select array_agg(new.digest) into stored from new;
  end if;
  insert into "inbox".waiting
      (position, state, holds_key, digest, queue, slot, tenant, producer, message_id, message_key, message_type, message_time,
       headers, payload, payload_key_id, fingerprint, fingerprint_mode, source)
    select "inbox".position_in(blocks, c.n), 'behind', true, c.digest, consumer_name, "inbox".slot_of(c.key, c.digest),
           c.tenant, c.producer, c.id, c.key, c.type, c.time, c.headers, c.payload, c.key_id, c.fingerprint, c.mode,
           coalesce(c.source, '')
      from unnest(digests, tenants, producers, ids, fingerprints, modes, keys, types, times, header_texts, payloads, key_ids, sources)
             with ordinality
        as c (digest, tenant, producer, id, fingerprint, mode, key, type, time, headers, payload, key_id, source, n)
   where claimed or c.digest = any (stored);
end
$$;


--
-- Name: FUNCTION store_behind_from(consumer_name text, version text, claimed boolean, digests uuid[], tenants text[], producers text[], ids text[], fingerprints bytea[], modes text[], keys text[], types text[], times text[], header_texts text[], payloads bytea[], key_ids text[], origins text[], sources text[]); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.store_behind_from(consumer_name text, version text, claimed boolean, digests uuid[], tenants text[], producers text[], ids text[], fingerprints bytea[], modes text[], keys text[], types text[], times text[], header_texts text[], payloads bytea[], key_ids text[], origins text[], sources text[]) IS 'Does what store_behind does, and stores the source of each message.';


--
-- Name: take(text, uuid, integer, integer, integer, bigint, smallint[], bigint[]); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.take(queue_name text, worker uuid, lease_ms integer, most_slots integer, most_rows integer, most_bytes bigint, done_slots smallint[], done_tokens bigint[]) RETURNS TABLE(slot smallint, token text, suspect boolean, expired boolean, waited_ms double precision, "position" text, digest text, attempts integer, deferrals integer, tenant text, producer text, message_id text, message_key text, message_type text, message_time text, headers text, payload_hex text, payload_key_id text, fingerprint text, fingerprint_mode text)
    LANGUAGE sql
    AS $$
  select t.slot, t.token, t.suspect, t.expired, t.waited_ms, t."position", t.digest, t.attempts, t.deferrals, t.tenant,
         t.producer, t.message_id, t.message_key, t.message_type, t.message_time, t.headers, t.payload_hex, t.payload_key_id,
         t.fingerprint, t.fingerprint_mode
    from "inbox".take_from(queue_name, worker, lease_ms, most_slots, most_rows, most_bytes, done_slots, done_tokens, null) t
$$;


--
-- Name: FUNCTION take(queue_name text, worker uuid, lease_ms integer, most_slots integer, most_rows integer, most_bytes bigint, done_slots smallint[], done_tokens bigint[]); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.take(queue_name text, worker uuid, lease_ms integer, most_slots integer, most_rows integer, most_bytes bigint, done_slots smallint[], done_tokens bigint[]) IS 'Gives slots back, leases free ones that have work, and returns what can be handled in them, in order within each slot. A row of nulls: there is more to look through.';


--
-- Name: take_effects(text, uuid, integer, integer, integer, bigint, smallint[], bigint[], text[]); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.take_effects(queue_name text, worker uuid, lease_ms integer, most_slots integer, most_rows integer, most_bytes bigint, done_slots smallint[], done_tokens bigint[], passed text[]) RETURNS TABLE(slot smallint, token text, suspect boolean, expired boolean, waited_ms double precision, "position" text, digest text, attempts integer, deferrals integer, tenant text, producer text, message_id text, message_key text, message_type text, message_time text, headers text, payload_hex text, payload_key_id text, fingerprint text, fingerprint_mode text, source text, last_code text, may_have_deadline boolean)
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
begin
  return query
    select * from "inbox".take_effects_spread(queue_name, worker, lease_ms, most_slots, most_rows, most_bytes, done_slots, done_tokens,
                                            passed, most_rows, false);
end
$$;


--
-- Name: FUNCTION take_effects(queue_name text, worker uuid, lease_ms integer, most_slots integer, most_rows integer, most_bytes bigint, done_slots smallint[], done_tokens bigint[], passed text[]); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.take_effects(queue_name text, worker uuid, lease_ms integer, most_slots integer, most_rows integer, most_bytes bigint, done_slots smallint[], done_tokens bigint[], passed text[]) IS 'Only releases before 0.10.0 call this. As take_effects_spread, but one slot may fill the whole hand.';


--
-- Name: take_effects_spread(text, uuid, integer, integer, integer, bigint, smallint[], bigint[], text[], integer, boolean); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.take_effects_spread(queue_name text, worker uuid, lease_ms integer, most_slots integer, most_rows integer, most_bytes bigint, done_slots smallint[], done_tokens bigint[], passed text[], slot_rows integer, oldest_first boolean) RETURNS TABLE(slot smallint, token text, suspect boolean, expired boolean, waited_ms double precision, "position" text, digest text, attempts integer, deferrals integer, tenant text, producer text, message_id text, message_key text, message_type text, message_time text, headers text, payload_hex text, payload_key_id text, fingerprint text, fingerprint_mode text, source text, last_code text, may_have_deadline boolean)
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET lock_timeout TO '1000'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
#variable_conflict use_column
declare
  started timestamptz;
  minute_ago timestamptz;
  too_late timestamptz;
  oldest xid8;
  -- As in take_spread.
  arrived constant bigint := case when pg_catalog.pg_current_xact_id_if_assigned() is null
                                  then coalesce(pg_catalog.pg_sequence_last_value('"inbox".position'::regclass), 0) else 0 end;
  seen record;
  has_unpacked boolean;
  locked bigint;
  lease bigint;
  lease_end timestamptz;
  newest xid8;
begin
  <<at_once>>
  begin
    exit at_once when passed is not null or cardinality(done_slots) > 0 or most_rows < 1;
    for pass in 1..2 loop
      started := clock_timestamp();
      minute_ago := started - interval '1 minute';
      too_late := started + interval '1 second';
      -- As in take_spread, this is read before any slot is searched.
      oldest := pg_snapshot_xmin(pg_current_snapshot());
      -- One snapshot, and no lock yet. By waiting_ready: one probe for each free slot, until the hand is full.
      -- With "slot =", the planner could get the order from the primary key, and read the backlog for each slot.
      with slots as materialized (
        select s.slot, s.xmin as version, s.leased_until, s.taken_at, s.ready_from, s.due_from,
               coalesce(s.whole_at < minute_ago, false) as whole, coalesce(oldest >= s.next_xmax, true) as settled,
               "inbox".marks_can_move(queue_name, s.next_at, s.next_xmax, s.taken_at, started, oldest) as idle,
               s.suspect_to is not null or s.taken_to is not null as has_suspects,
               s.leased_until < started or greatest(s.taken_at, s.next_at, s.whole_at) >= too_late as is_broken
          from "inbox".slot s where s.queue = queue_name
      ), free as materialized (
        select s.slot, s.version, s.whole, s.settled, s.idle, s.has_suspects,
               case when s.whole then 0 else s.ready_from end as ready_from,
               case when s.whole then '-infinity' else s.due_from end as due_from
          from slots s where s.leased_until is null
         order by case when oldest_first then
                    (select w.position from "inbox".waiting w
                      where w.queue = queue_name and w.state = 'ready' and (w.slot, w.position) >= (s.slot, s.ready_from) and w.slot <= s.slot
                      order by w.slot, w.position limit 1) end,
                  s.taken_at nulls first
      ), bundle as materialized (
        select b.position from "inbox".effect_bundle b where b.queue = queue_name order by b.position limit 1
      ), chosen as materialized (
        -- An effect in the first bundle may have the same key as one behind it, and goes first.
        select f.slot, f.has_suspects, w.place, w.position, w.bytes
          from free f
         cross join lateral (
           select w.ctid as place, w.position, octet_length(w.headers) + coalesce(octet_length(w.payload), 0) as bytes
             from "inbox".waiting w
            where w.queue = queue_name and w.state = 'ready' and (w.slot, w.position) >= (f.slot, f.ready_from) and w.slot <= f.slot
            order by w.slot, w.position limit least(most_rows, slot_rows)) w
         where w.position < coalesce((select b.position from bundle b), 9223372036854775807)
         limit most_rows
      ), visited as materialized (
        select f.slot, f.version, f.whole, f.settled, h.hand
          from (select c.slot, array_agg(c.position order by c.position)::text as hand from chosen c group by c.slot) h
          join free f on f.slot = h.slot
        union all
        -- Empty slots whose marks must move.
        select f.slot, f.version, f.whole, f.settled, null from free f
         where (f.whole or f.idle)
           and (select w.position from "inbox".waiting w
                 where w.queue = queue_name and w.state = 'ready' and (w.slot, w.position) >= (f.slot, f.ready_from)
                   and w.slot <= f.slot
                 order by w.slot, w.position limit 1) is null
      )
      select c.size, c.places, c.positions, v.slots, v.versions, v.wholes, v.settleds, v.hands,
             (select b.position from bundle b) as bundle,
             coalesce(c.bytes > most_bytes or c.has_suspects, false) or v.leases > most_slots
             or exists (select from slots s where s.is_broken)
             or exists (select from "inbox".cancellation n where n.queue = queue_name)
             or case when exists (select from "inbox".waiting w
                                   where w.queue = queue_name and w.state = 'scheduled'
                                     and w.due_at >= (select min(f.due_from) from free f))
                     then exists (select from free f
                                   where (select w.due_at from "inbox".waiting w
                                           where w.queue = queue_name and w.slot = f.slot and w.state = 'scheduled'
                                             and w.due_at >= f.due_from and w.due_at <= started
                                           order by w.due_at limit 1) is not null)
                     else false end
             or case when exists (select from "inbox".parked_key k
                                   where k.queue = queue_name and k.due_at < 'infinity'
                                     and k.due_at >= (select min(f.due_from) from free f))
                     then exists (select from free f
                                   where (select k.due_at from "inbox".parked_key k
                                           where k.queue = queue_name and k.slot = f.slot and k.due_at >= f.due_from
                                             and k.due_at <= started and k.due_at < 'infinity'
                                           order by k.due_at limit 1) is not null)
                     else false end as needs_care
        into seen
        from (select count(*) as size, array_agg(c.place) as places, array_agg(c.position) as positions, sum(c.bytes) as bytes,
                     bool_or(c.has_suspects) as has_suspects
                from chosen c) c,
             (select count(v.hand) as leases, array_agg(v.slot) as slots, array_agg(v.version) as versions,
                     array_agg(v.whole) as wholes, array_agg(v.settled) as settleds, array_agg(v.hand) as hands
                from visited v) v;
      exit at_once when seen.needs_care;
      -- As in take_spread, bundles are unpacked when little is left, and thousands of effects at once.
      exit when pass = 2 or seen.bundle is null or seen.size > most_rows / 2;
      -- A function inherits this setting, and Citus has no generic plan for an insert that selects.
      perform pg_catalog.set_config('plan_cache_mode', 'auto', true);
      has_unpacked := "inbox".unpack(queue_name, greatest(most_rows * 4, 4096)) > 0;
      perform pg_catalog.set_config('plan_cache_mode', 'force_generic_plan', true);
      exit when not has_unpacked;
    end loop;
    if seen.slots is null then
      return;
    end if;

    -- Leasing a slot or lowering its marks writes its row. So if xmin is the same, the slot is still as this query saw it.
    select count(*) into locked
      from (select from "inbox".slot s
             where s.queue = queue_name and s.xmin = (seen.versions)[array_position(seen.slots, s.slot)]
               for no key update skip locked) l;
    exit at_once when locked < cardinality(seen.slots);

    if seen.size > 0 then
      lease := nextval('"inbox".lease');
      -- All or none. As in lock_to_send, a cancellation waits for the commit, and then sees that its effect is in hand.
      return query
        with hand as materialized (
          select w.*
            from (select * from unnest(seen.places, seen.positions) offset 0) as c (place, position)
           cross join lateral (select o.* from "inbox".waiting o where o.ctid = c.place offset 0 for key share skip locked) w
           where w.position = c.position and w.state = 'ready'
        )
        select w.slot, lease::text, false, coalesce(w.expires_at <= started, false),
               (extract(epoch from started - w.stored_at) * 1000)::float8, w.position::text, replace(w.digest::text, '-', ''),
               w.attempts, w.deferrals, w.tenant, w.producer, w.message_id, w.message_key, w.message_type, w.message_time,
               w.headers, encode(w.payload, 'hex'), w.payload_key_id, encode(w.fingerprint, 'hex'), w.fingerprint_mode,
               w.source, w.last_code,
               w.expires_at is not null or (select true from "inbox".attempt a where a.digest = w.digest limit 1) is not null
          from hand w
         where (select count(*) from hand) = seen.size
           -- By waiting_line. A key that is held needs look_for.
           and not exists (select from hand h
                            where h.message_key is not null
                              and (select o.position from "inbox".waiting o
                                    where o.queue = queue_name and o.message_key = h.message_key and o.holds_key
                                      and o.tenant between h.tenant and h.tenant
                                    order by o.tenant, o.position limit 1) <= h.position);
      exit at_once when not found;
    end if;

    lease_end := clock_timestamp() + lease_ms * interval '1 millisecond';
    newest := pg_catalog.pg_current_xact_id();
    -- The marks move as in take_spread. Nothing is due in these slots, and a hand begins with the first ready effect of its slot.
    update "inbox".slot s
       set lease_token = case when v.hand is null then s.lease_token else lease end,
           leased_until = case when v.hand is not null then lease_end end,
           worker_id = case when v.hand is null then s.worker_id else worker end,
           taken_at = case when v.hand is null then s.taken_at else started end,
           taken_to = coalesce(v.hand[cardinality(v.hand)], s.taken_to),
           in_hand = coalesce(v.hand, s.in_hand),
           whole_at = case when v.whole or s.whole_at is null then started else s.whole_at end,
           ready_from = least(v.hand[1], greatest(s.ready_from, case when v.settled then least(s.next_ready, seen.bundle) end)),
           due_from = greatest(s.due_from, case when v.settled then s.next_due end),
           next_ready = case when v.settled then least(v.hand[1], arrived) else s.next_ready end,
           next_due = case when v.settled then started else s.next_due end,
           next_at = case when v.settled then started else s.next_at end,
           next_xmax = case when v.settled then newest else s.next_xmax end
      from (select u.slot, u.whole, u.settled, u.hand::bigint[]
              from unnest(seen.slots, seen.wholes, seen.settleds, seen.hands) as u (slot, whole, settled, hand)
            offset 0) v
     where s.queue = queue_name and s.slot = v.slot;
    return;
  end;
  perform pg_catalog.set_config('plan_cache_mode', 'auto', true);
  return query
    select t.*, true
      from "inbox".take_spread(queue_name, worker, lease_ms, most_slots, most_rows, most_bytes, done_slots, done_tokens, passed,
                             slot_rows, oldest_first) t;
end
$$;


--
-- Name: FUNCTION take_effects_spread(queue_name text, worker uuid, lease_ms integer, most_slots integer, most_rows integer, most_bytes bigint, done_slots smallint[], done_tokens bigint[], passed text[], slot_rows integer, oldest_first boolean); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.take_effects_spread(queue_name text, worker uuid, lease_ms integer, most_slots integer, most_rows integer, most_bytes bigint, done_slots smallint[], done_tokens bigint[], passed text[], slot_rows integer, oldest_first boolean) IS 'As take_spread, for a destination. Takes the ready effects of all slots with four statements. Calls take_spread if it meets anything else: a retry or delay that is due, a held key, a cancellation, a lease that ran out, or another relay. may_have_deadline: if false, deadlines has no row for the effect.';


--
-- Name: take_from(text, uuid, integer, integer, integer, bigint, smallint[], bigint[], text[]); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.take_from(queue_name text, worker uuid, lease_ms integer, most_slots integer, most_rows integer, most_bytes bigint, done_slots smallint[], done_tokens bigint[], sources text[]) RETURNS TABLE(slot smallint, token text, suspect boolean, expired boolean, waited_ms double precision, "position" text, digest text, attempts integer, deferrals integer, tenant text, producer text, message_id text, message_key text, message_type text, message_time text, headers text, payload_hex text, payload_key_id text, fingerprint text, fingerprint_mode text, source text, last_code text)
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
begin
  return query
    select * from "inbox".take_spread(queue_name, worker, lease_ms, most_slots, most_rows, most_bytes, done_slots, done_tokens, sources,
                                    most_rows, false);
end
$$;


--
-- Name: FUNCTION take_from(queue_name text, worker uuid, lease_ms integer, most_slots integer, most_rows integer, most_bytes bigint, done_slots smallint[], done_tokens bigint[], sources text[]); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.take_from(queue_name text, worker uuid, lease_ms integer, most_slots integer, most_rows integer, most_bytes bigint, done_slots smallint[], done_tokens bigint[], sources text[]) IS 'Only releases before 0.10.0 call this. As take_spread, but one slot may fill the whole hand.';


--
-- Name: take_spread(text, uuid, integer, integer, integer, bigint, smallint[], bigint[], text[], integer, boolean); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.take_spread(queue_name text, worker uuid, lease_ms integer, most_slots integer, most_rows integer, most_bytes bigint, done_slots smallint[], done_tokens bigint[], sources text[], slot_rows integer, oldest_first boolean) RETURNS TABLE(slot smallint, token text, suspect boolean, expired boolean, waited_ms double precision, "position" text, digest text, attempts integer, deferrals integer, tenant text, producer text, message_id text, message_key text, message_type text, message_time text, headers text, payload_hex text, payload_key_id text, fingerprint text, fingerprint_mode text, source text, last_code text)
    LANGUAGE plpgsql
    SET lock_timeout TO '1000'
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
#variable_conflict use_column
declare
  is_destination constant boolean := starts_with(queue_name, '>');
  started timestamptz;
  oldest xid8;
  -- Whoever has a position up to here has a lower number than this transaction gets. If it has one already, the marks stay.
  arrived constant bigint := case when pg_catalog.pg_current_xact_id_if_assigned() is null
                                  then coalesce(pg_catalog.pg_sequence_last_value('"inbox".position'::regclass), 0) else 0 end;
  bundle bigint;
  settled boolean;
  cancelled_in smallint[];
  free record;
  held record;
  work record;
  hand record;
  lease bigint;
  handed integer;
  rows_left integer := most_rows;
  bytes_left bigint := most_bytes;
  slots_taken integer := 0;
  full_hand boolean := false;
  unfinished boolean := false;
begin
  perform "inbox".follow_clock(queue_name, lease_ms);
  if cardinality(done_slots) > 0 then
    perform from "inbox".slot s
      where s.queue = queue_name and s.slot = any (done_slots) order by s.slot for no key update;
    update "inbox".slot s set leased_until = null, worker_id = null, taken_to = null
      from unnest(done_slots, done_tokens) as d (slot, token)
     where s.queue = queue_name and s.slot = d.slot and s.lease_token = d.token;
  end if;
  if most_rows < 1 then
    return;
  end if;
  started := clock_timestamp();
  oldest := pg_snapshot_xmin(pg_current_snapshot());
  if is_destination then
    cancelled_in := array(select distinct c.slot from "inbox".cancellation c where c.queue = queue_name);
  end if;
  -- The second pass is for effects that were unpacked from bundles after the first one.
  for pass in 1..2 loop
    for free in
      select l.slot, l.whole
        from (select s.*, coalesce(s.whole_at < started - interval '1 minute', false) as whole,
                     "inbox".marks_can_move(queue_name, s.next_at, s.next_xmax, s.taken_at, started, oldest) as idle
                from "inbox".slot s
               where s.queue = queue_name and (s.leased_until is null or s.leased_until < started)
               order by case when oldest_first then
                          (select w.position from "inbox".waiting w
                            where w.queue = queue_name and w.state = 'ready' and (w.slot, w.position) >= (s.slot, s.ready_from) and w.slot <= s.slot
                            order by w.slot, w.position limit 1) end,
                        s.taken_at nulls first
              offset 0) l
       where l.whole or l.idle or l.slot = any (cancelled_in)
          or ((select true from "inbox".waiting w
                where w.queue = queue_name and w.state = 'ready' and (w.slot, w.position) >= (l.slot, l.ready_from) and w.slot <= l.slot
                order by w.slot, w.position limit 1)
              or exists (select from "inbox".waiting w
                          where w.queue = queue_name and w.slot = l.slot and w.state = 'scheduled'
                            and w.due_at >= l.due_from and w.due_at <= started))
             -- By waiting_source. The backlog of a paused route is in every slot, and is no reason to search one.
             -- Such a backlog holds the mark back, so the mark only helps if the first ready row is the worker's own.
             and (sources is null or is_destination
                  or (select w.source = any (sources) from "inbox".waiting w
                       where w.queue = queue_name and w.state = 'ready' and (w.slot, w.position) >= (l.slot, l.ready_from) and w.slot <= l.slot
                       order by w.slot, w.position limit 1)
                  or (select true from unnest(sources) as n (name) cross join lateral (
                        (select from "inbox".waiting w
                          where w.queue = queue_name and w.source = n.name and w.slot = l.slot and w.state in ('ready', 'scheduled')
                            and not starts_with(w.queue, '>') and w.due_at is null
                          order by w.due_at, w.position limit 1)
                        union all
                        (select from "inbox".waiting w
                          where w.queue = queue_name and w.source = n.name and w.slot = l.slot and w.state in ('ready', 'scheduled')
                            and not starts_with(w.queue, '>') and w.due_at >= l.due_from and w.due_at <= started
                          order by w.due_at limit 1)) own limit 1))
          or exists (select from "inbox".parked_key k
                      where k.queue = queue_name and k.slot = l.slot and k.due_at >= l.due_from and k.due_at <= started
                        and k.due_at < 'infinity')
    loop
      exit when slots_taken >= most_slots or rows_left < 1;
      select s.* into held from "inbox".slot s
       where s.queue = queue_name and s.slot = free.slot and (s.leased_until is null or s.leased_until < started)
         for no key update skip locked;
      continue when not found;
      if is_destination and (held.leased_until is not null or held.in_hand is null) then
        held.lost := array(select w.position from "inbox".waiting w where w.position = any (array(select unnest(held.lost))));
        held.lost := held.lost || "inbox".hand_of(queue_name, free.slot);
        held.in_hand := '{}';
      end if;
      if free.slot = any (cancelled_in) then
        perform "inbox".finish_cancellations(queue_name, free.slot, held.lost);
      end if;
      -- Before the search: what was committed behind the next marks is visible by now, or is in a bundle. Effects are
      -- requested in transactions that may be open for long. Messages are stored in short ones, and these do not wait for
      -- the long ones.
      settled := coalesce(pg_snapshot_xmin(pg_current_snapshot()) >= held.next_xmax
                          or (not is_destination and held.next_at < started - interval '2 seconds'), true);
      select b.position into bundle from "inbox".effect_bundle b where b.queue = queue_name order by b.position limit 1;
      work := "inbox".look_for(queue_name, free.slot, least(rows_left, slot_rows),
                             case when free.whole then 0 else held.ready_from end,
                             case when free.whole then '-infinity' else held.due_from end, sources);
      if is_destination and cardinality(work.positions) > 0 then
        work.positions := "inbox".lock_to_send(work.positions);
      end if;
      if free.whole or held.whole_at is null then
        held.whole_at := started;
      end if;
      if settled then
        held.ready_from := greatest(held.ready_from, least(held.next_ready, bundle));
        held.due_from := greatest(held.due_from, held.next_due);
        held.next_ready := least(work.first_ready, arrived);
        held.next_due := coalesce(work.first_due, started);
        held.next_at := started;
        held.next_xmax := pg_catalog.pg_current_xact_id();
      end if;
      held.ready_from := least(held.ready_from, work.first_ready);
      held.due_from := least(held.due_from, work.first_due);
      unfinished := unfinished or cardinality(work.positions) = 0;
      -- As many as fit. The first one always does, or it would never be handed out.
      select array_agg(f.position order by f.position) as positions, min(f.position) as first, max(f.position) as last,
             max(f.bytes) as bytes
        into hand
        from (select w.position, row_number() over (order by w.position) as n,
                     sum(octet_length(w.headers) + coalesce(octet_length(w.payload), 0)) over (order by w.position) as bytes
                from "inbox".waiting w where w.position = any (work.positions)) f
       where f.bytes <= bytes_left or (f.n = 1 and slots_taken = 0);
      handed := 0;
      if hand.positions is not null then
        lease := coalesce(lease, nextval('"inbox".lease'));
        -- A lease that ran out was not given back: what its worker had in hand may have killed it.
        if held.leased_until is not null then
          held.suspect_to := greatest(held.suspect_to, held.taken_to);
        end if;
        return query
          select free.slot, lease::text, coalesce(w.position <= held.suspect_to, false),
                 coalesce(w.expires_at <= started, false), (extract(epoch from started - w.stored_at) * 1000)::float8,
                 w.position::text, replace(w.digest::text, '-', ''), w.attempts, w.deferrals, w.tenant, w.producer,
                 w.message_id, w.message_key, w.message_type, w.message_time, w.headers, encode(w.payload, 'hex'),
                 w.payload_key_id, encode(w.fingerprint, 'hex'), w.fingerprint_mode, w.source, w.last_code
            from "inbox".waiting w
           where w.position = any (hand.positions)
           order by w.position;
        get diagnostics handed = row_count;
      end if;
      -- A slot without a message to hand out is not leased.
      if handed > 0 then
        held.lease_token := lease;
        held.leased_until := clock_timestamp() + lease_ms * interval '1 millisecond';
        held.worker_id := worker;
        held.taken_at := started;
        held.taken_to := hand.last;
        held.in_hand := case when is_destination then hand.positions end;
        -- The suspects may belong to another source.
        held.suspect_to := case when hand.first <= held.suspect_to or sources is not null then held.suspect_to end;
        rows_left := rows_left - handed;
        bytes_left := bytes_left - hand.bytes;
        slots_taken := slots_taken + 1;
      end if;
      update "inbox".slot s
         set lease_token = held.lease_token, leased_until = held.leased_until, worker_id = held.worker_id,
             taken_at = held.taken_at, taken_to = held.taken_to, suspect_to = held.suspect_to,
             in_hand = held.in_hand, lost = held.lost,
             ready_from = held.ready_from, due_from = held.due_from, next_ready = held.next_ready,
             next_due = held.next_due, next_at = held.next_at, next_xmax = held.next_xmax, whole_at = held.whole_at
       where s.queue = queue_name and s.slot = free.slot;
      full_hand := hand.positions is null and cardinality(work.positions) > 0;
      exit when full_hand;
    end loop;
    -- Bundles are unpacked when little is left, and thousands of effects at once. So the next hands come from a few slots
    -- each. Hands from all 64 slots took twice as long.
    exit when not is_destination or full_hand or slots_taken >= most_slots or rows_left <= most_rows / 2;
    exit when "inbox".unpack(queue_name, greatest(most_rows * 4, 4096)) = 0;
  end loop;
  if unfinished then
    return query select null::smallint, null, null::boolean, null::boolean, null::float8, null, null, null::integer,
      null::integer, null, null, null, null, null, null, null, null, null, null, null, null, null;
  end if;
end
$$;


--
-- Name: FUNCTION take_spread(queue_name text, worker uuid, lease_ms integer, most_slots integer, most_rows integer, most_bytes bigint, done_slots smallint[], done_tokens bigint[], sources text[], slot_rows integer, oldest_first boolean); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.take_spread(queue_name text, worker uuid, lease_ms integer, most_slots integer, most_rows integer, most_bytes bigint, done_slots smallint[], done_tokens bigint[], sources text[], slot_rows integer, oldest_first boolean) IS 'Gives slots back, leases free ones that have work of these sources or of any (null), and returns what can be handled in them, in order within each slot, and at most slot_rows of each. The slots take turns, or with oldest_first, the slot with the oldest ready message comes first. A row of nulls: there is more to look through.';


--
-- Name: unbundle(text, uuid, text); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.unbundle(queue_name text, identity uuid, effect_id text) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  one record;
  requested_time text;
begin
  select b.position + e.n - 1 as position, b.requested_at, e.tenant, e.producer, (b.keys::text[])[e.n] as key,
         (b.types::text[])[e.n] as type, (b.times::text[])[e.n] as time, (b.headers::text[])[e.n] as headers,
         decode((b.payloads::text[])[e.n], 'base64') as payload
    into one
    from "inbox".effect_bundle b
   cross join unnest(b.tenants::text[], b.producers::text[], b.ids::text[]) with ordinality as e (tenant, producer, id, n)
   where b.queue = queue_name and e.id = effect_id and "inbox".digest_of(b.queue, e.tenant, e.producer, e.id) = identity
   limit 1;
  if not found then
    return;
  end if;
  insert into "inbox".effect (digest, position, requested_at, fingerprint)
  values (identity, one.position, one.requested_at, coalesce(substr(sha256(one.payload), 1, 16), ''))
  on conflict (digest) do nothing;
  if found then
    requested_time := coalesce(one.time, "inbox".iso_time(one.requested_at));
    insert into "inbox".waiting
      (position, stored_at, digest, queue, slot, tenant, producer, message_id, message_key, message_type, message_time, headers, payload)
    values (one.position, one.requested_at, identity, queue_name, "inbox".slot_of(one.key, identity), one.tenant, one.producer,
            effect_id, one.key, one.type, requested_time, one.headers, one.payload);
  end if;
end
$$;


--
-- Name: FUNCTION unbundle(queue_name text, identity uuid, effect_id text); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.unbundle(queue_name text, identity uuid, effect_id text) IS 'Gives one effect of a bundle its own rows. unpack then skips it, as it skips any copy.';


--
-- Name: unpack(text, integer); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.unpack(queue_name text, most integer) RETURNS integer
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  bundle record;
  digests uuid[];
  added uuid[];
  conflicts uuid[];
  in_conflict bigint[];
  unpacked integer := 0;
begin
  while unpacked < most loop
    -- Two relays may unpack at once. Nothing behind a bundle that is still there is handed out: see look.
    delete from "inbox".effect_bundle b
     where b.queue = queue_name
       and b.position = (select f.position from "inbox".effect_bundle f
                          where f.queue = queue_name order by f.position limit 1 for update skip locked)
    returning b.* into bundle;
    exit when not found;
    unpacked := unpacked + bundle.size;
    digests := array(
      select "inbox".digest_of(queue_name, e.tenant, e.producer, e.id)
        from unnest(bundle.tenants::text[], bundle.producers::text[], bundle.ids::text[])
             with ordinality as e (tenant, producer, id, n)
       order by e.n);
    with new as (
      insert into "inbox".effect as f (digest, position, requested_at, fingerprint)
      select e.digest, bundle.position + e.n - 1, bundle.requested_at, coalesce(substr(sha256(decode(e.payload, 'base64')), 1, 16), '')
        from unnest(digests, bundle.payloads::text[]) with ordinality as e (digest, payload, n)
       order by e.digest
      on conflict (digest) do nothing
      returning f.digest
    )
    select array_agg(new.digest) into added from new;
    conflicts := null;
    if cardinality(added) is distinct from bundle.size then
      -- Someone wrote such an id by hand. The same payload is the same effect, another one is not.
      conflicts := array(
        select e.digest from unnest(digests, bundle.payloads::text[]) as e (digest, payload)
         cross join lateral (select f.fingerprint from "inbox".effect f where f.digest = e.digest offset 0) f
         where f.fingerprint <> coalesce(substr(sha256(decode(e.payload, 'base64')), 1, 16), ''));
    end if;
    insert into "inbox".waiting
      (position, stored_at, digest, queue, slot, tenant, producer, message_id, message_key, message_type, message_time,
       headers, payload)
    select bundle.position + e.n - 1, bundle.requested_at, e.digest, queue_name, "inbox".slot_of(e.key, e.digest), e.tenant,
           e.producer, e.id, e.key, e.type, coalesce(e.time, "inbox".iso_time(bundle.requested_at)), e.headers,
           decode(e.payload, 'base64')
      from unnest(digests, bundle.tenants::text[], bundle.producers::text[], bundle.ids::text[], bundle.keys::text[],
                  bundle.types::text[], bundle.times::text[], bundle.headers::text[], bundle.payloads::text[])
             with ordinality as e (digest, tenant, producer, id, key, type, time, headers, payload, n)
     where cardinality(added) = bundle.size or e.digest = any (added) or e.digest = any (conflicts);
    if cardinality(conflicts) > 0 then
      in_conflict := array(
        select w.position from "inbox".waiting w
         where w.position between bundle.position and bundle.position + bundle.size - 1 and w.digest = any (conflicts));
      perform "inbox".quarantine_conflicts(in_conflict);
    end if;
  end loop;
  return unpacked;
end
$$;


--
-- Name: FUNCTION unpack(queue_name text, most integer); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.unpack(queue_name text, most integer) IS 'Turns bundles into waiting effects, until there are at least so many. An effect that was requested before with another payload is quarantined. Returns how many.';


--
-- Name: use_rate(text, text, double precision, double precision, integer, integer); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.use_rate(queue_name text, tenant_name text, now_ms double precision, period_ms double precision, most integer, wanted integer, OUT allowed integer, OUT wait_ms double precision) RETURNS record
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  used record;
  went_back float8;
  was_written bigint;
  is_written bigint;
begin
  select r.times, r.counts, r.written into used from "inbox".rate r
   where r.queue = queue_name and r.tenant = tenant_name and r.written >= 0 order by r.written desc limit 1;
  was_written := used.written;
  is_written := greatest(was_written, floor(now_ms / 1000));
  went_back := greatest(used.times[1] - now_ms, 0);
  select coalesce(array_agg(l.at - went_back order by l.place), '{}') as times, coalesce(array_agg(l.n order by l.place), '{}') as counts
    into used
    from unnest(used.times, used.counts) with ordinality as l (at, n, place) where l.at > now_ms - period_ms - 1000;
  allowed := least(wanted, ("inbox".rate_room(used.times, used.counts, now_ms, period_ms, most)).room);
  if allowed > 0 and floor(used.times[1] * 100 / period_ms) = floor(now_ms * 100 / period_ms) then
    used.times := now_ms || used.times[2:];
    used.counts := (used.counts[1] + allowed) || used.counts[2:];
  elsif allowed > 0 then
    used.times := now_ms || used.times;
    used.counts := allowed || used.counts;
  end if;
  if allowed > 0 and was_written is null then
    insert into "inbox".rate (queue, tenant, times, counts, written) values (queue_name, tenant_name, used.times, used.counts, is_written);
  elsif allowed > 0 or went_back > 0 then
    update "inbox".rate r set times = used.times, counts = used.counts, written = is_written
     where r.queue = queue_name and r.tenant = tenant_name and r.written = was_written;
  end if;
  wait_ms := ("inbox".rate_room(used.times, used.counts, now_ms, period_ms, most)).wait_ms;
end
$$;


--
-- Name: FUNCTION use_rate(queue_name text, tenant_name text, now_ms double precision, period_ms double precision, most integer, wanted integer, OUT allowed integer, OUT wait_ms double precision); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.use_rate(queue_name text, tenant_name text, now_ms double precision, period_ms double precision, most integer, wanted integer, OUT allowed integer, OUT wait_ms double precision) IS 'Counts as many of the wanted effects as one limit allows. Returns how many, and how long the next one must wait.';


--
-- Name: wait_for_key(text, integer); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.wait_for_key(lock_name text, wait_ms integer) RETURNS boolean
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET lock_timeout TO '50'
    AS $$
begin
  -- Long waits could keep the queue too long for a process that waits only 50 ms, and starve it. So in the last quarter of
  -- every two seconds, nobody waits longer than that.
  -- One expression, because PostgreSQL prepares each again in each transaction.
  return pg_catalog.set_config(
           'lock_timeout',
           least(wait_ms, greatest(50, 1500 - pg_catalog.date_part('milliseconds', pg_catalog.clock_timestamp())::int % 2000))::text,
           true) is not null
     and pg_catalog.pg_advisory_xact_lock(pg_catalog.hashtextextended(lock_name, 0)) is not null;
-- Uncaught, each timeout would write an error to the server's log.
exception when lock_not_available or deadlock_detected then
  return false;
end
$$;


--
-- Name: FUNCTION wait_for_key(lock_name text, wait_ms integer); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.wait_for_key(lock_name text, wait_ms integer) IS 'Waits in PostgreSQL''s queue for the advisory lock of a key. Returns whether the transaction has it.';


--
-- Name: waiting_sources(text); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.waiting_sources(queue_name text) RETURNS SETOF text
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
begin
  return query
    with recursive names as (
      (select w.source from "inbox".waiting w where w.queue = queue_name and w.state in ('ready', 'scheduled') and not starts_with(w.queue, '>') order by w.source limit 1)
      union all
      select (select w.source from "inbox".waiting w
               where w.queue = queue_name and w.source > n.source and w.state in ('ready', 'scheduled') and not starts_with(w.queue, '>') order by w.source limit 1)
        from names n where n.source is not null
    )
    select n.source from names n where n.source is not null;
end
$$;


--
-- Name: FUNCTION waiting_sources(queue_name text); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.waiting_sources(queue_name text) IS 'The sources that have ready or scheduled messages. One probe for each.';


--
-- Name: webhook_lines(text, text[], text[], text[], bigint[], bigint[]); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.webhook_lines(queue_name text, sources text[], tenants text[], keys text[], lasts bigint[], taken bigint[]) RETURNS text
    LANGUAGE plpgsql
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET lock_timeout TO '1000'
    AS $$
declare
  now_at timestamptz := clock_timestamp();
  stored record;
  state_now text;
  due_in_ms bigint;
  later integer;
  webhooks json[];
begin
  for n in 1..cardinality(keys) loop
    later := 0;
    -- By waiting_key, which alone has this order.
    for stored in
      select w.position, w.message_type, w.last_code, w.deferrals, w.attempts, w.failed_deliveries, w.overtaken_as, w.due_at, w.holds_key
        from "inbox".waiting w
       where w.queue = queue_name and w.source || '' = any (sources)
         and w.state in ('ready', 'scheduled') and not starts_with(w.queue, '>')
         and w.message_key = keys[n] and w.tenant = tenants[n]
       order by w.position + 0
    loop
      if stored.position > lasts[n] then
        exit when later = 0;
        later := later - 1;
      elsif stored.last_code is not null then
        later := 1000;
      end if;
      -- A message that has parked its key is ordered by that, whatever its failures were.
      continue when stored.holds_key and stored.position <> all (taken);
      due_in_ms := greatest(0, ceil(extract(epoch from stored.due_at - now_at) * 1000));
      state_now := case when stored.holds_key then 'untried'
                        else "inbox".webhook_state(stored.last_code, stored.deferrals, stored.attempts, stored.failed_deliveries,
                                                 stored.overtaken_as, due_in_ms = 0) end;
      webhooks := webhooks || json_build_array(n, stored.position::text, stored.message_type, state_now,
                                               stored.failed_deliveries is not null, due_in_ms);
    end loop;
  end loop;
  return array_to_json(webhooks)::text;
end
$$;


--
-- Name: FUNCTION webhook_lines(queue_name text, sources text[], tenants text[], keys text[], lasts bigint[], taken bigint[]); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.webhook_lines(queue_name text, sources text[], tenants text[], keys text[], lasts bigint[], taken bigint[]) IS 'For each key, its stored webhooks up to the last one that a worker has taken, as JSON. If one of them has failed, up to 1,000 later ones follow.';


--
-- Name: webhook_state(text, integer, integer, integer, text, boolean); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.webhook_state(last_code text, deferrals integer, attempts integer, failed_deliveries integer, overtaken_as text, is_due boolean) RETURNS text
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    RETURN CASE WHEN (last_code IS NULL) THEN CASE WHEN is_due THEN 'untried'::text ELSE 'held'::text END WHEN (last_code = ANY (ARRAY['handler-deferred'::text, 'payload-key-missing'::text])) THEN 'unordered'::text WHEN (overtaken_as IS NOT NULL) THEN overtaken_as WHEN (last_code = 'webhook-failing'::text) THEN CASE WHEN (deferrals > 0) THEN 'overtaken'::text ELSE 'failing'::text END WHEN ((last_code = 'consumer-failing'::text) OR (deferrals > 0)) THEN 'blocking'::text WHEN (attempts <= failed_deliveries) THEN 'untried-copy'::text ELSE 'failing'::text END;


--
-- Name: FUNCTION webhook_state(last_code text, deferrals integer, attempts integer, failed_deliveries integer, overtaken_as text, is_due boolean); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.webhook_state(last_code text, deferrals integer, attempts integer, failed_deliveries integer, overtaken_as text, is_due boolean) IS 'The state of a stored webhook among those of its key, from the columns of its row. Releases before 0.9.0 do not write overtaken_as.';


--
-- Name: webhooks_ahead(text, text[], text[], text[]); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.webhooks_ahead(queue_name text, sources text[], tenants text[], keys text[]) RETURNS text
    LANGUAGE plpgsql
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET lock_timeout TO '100'
    AS $$
declare
  stored record;
  state_now text;
  kind text;
  kinds text[];
  seen integer;
  ahead json[];
begin
  for n in 1..cardinality(keys) loop
    kinds := '{}';
    seen := 0;
    -- By waiting_key, which alone has this order. A parked key has its own line.
    for stored in
      select w.position, w.message_type, w.last_code, w.deferrals, w.attempts, w.failed_deliveries, w.overtaken_as
        from "inbox".waiting w
       where w.queue = queue_name and w.source || '' = any (sources)
         and w.state in ('ready', 'scheduled') and not starts_with(w.queue, '>')
         and w.message_key = keys[n] and w.tenant = tenants[n] and w.holds_key::int = 0
       order by w.position + 0
    loop
      seen := seen + 1;
      state_now := case when seen = 100 then 'untried'
                        else "inbox".webhook_state(stored.last_code, stored.deferrals, stored.attempts, stored.failed_deliveries,
                                                 stored.overtaken_as, true) end;
      kind := concat_ws(' ', state_now, stored.failed_deliveries is null, stored.message_type);
      continue when cardinality(array_positions(kinds, kind)) = 2;
      kinds := kinds || kind;
      ahead := ahead || json_build_array(n, stored.position::text, stored.message_type, state_now, stored.failed_deliveries is not null, 0);
      exit when state_now = 'untried';
    end loop;
  end loop;
  return array_to_json(ahead)::text;
end
$$;


--
-- Name: FUNCTION webhooks_ahead(queue_name text, sources text[], tenants text[], keys text[]); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.webhooks_ahead(queue_name text, sources text[], tenants text[], keys text[]) IS 'For each key, the stored webhooks that a new one may have to wait for, as JSON: the oldest two of each type and state, up to the first untried one. The 100th of a key counts as untried, so that a worker decides behind a longer line. Null: no key has any.';


--
-- Name: webhooks_in_detour(text, text[], text[], text[]); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.webhooks_in_detour(queue_name text, sources text[], tenants text[], keys text[]) RETURNS text
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
begin
  return "inbox".webhooks_ahead(queue_name, sources, tenants, keys);
exception when lock_not_available then
  return null;
end
$$;


--
-- Name: FUNCTION webhooks_in_detour(queue_name text, sources text[], tenants text[], keys text[]); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.webhooks_in_detour(queue_name text, sources text[], tenants text[], keys text[]) IS 'webhooks_ahead for the webhooks that this schema keeps for a tenant. Null while its queue is locked, or that lock would stop all tenants.';


--
-- Name: with_work(text[], boolean); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.with_work(queue_names text[], from_marks boolean) RETURNS SETOF text
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  looked_at timestamptz := clock_timestamp();
  oldest xid8 := pg_snapshot_xmin(pg_current_snapshot());
begin
  return query
    select q.name
      from unnest(queue_names) as q (name)
     where exists (select from "inbox".effect_bundle b where b.queue = q.name offset 0)
        or exists (select from "inbox".cancellation c where c.queue = q.name offset 0)
        or (not from_marks and exists (select from "inbox".waiting w where w.queue = q.name and w.state = 'ready' offset 0))
        or ((from_marks or exists (select from "inbox".waiting w where w.queue = q.name and w.state = 'scheduled' offset 0)
                        or exists (select from "inbox".parked_key k where k.queue = q.name and k.due_at < 'infinity' offset 0))
            and exists (
              select from "inbox".slot s
               where s.queue = q.name
                 and (exists (select from "inbox".waiting w
                               where w.queue = q.name and w.slot = s.slot and w.state = 'scheduled'
                                 and w.due_at >= s.due_from and w.due_at <= looked_at)
                   or exists (select from "inbox".parked_key k
                               where k.queue = q.name and k.slot = s.slot and k.due_at >= s.due_from
                                 and k.due_at <= looked_at and k.due_at < 'infinity')
                   or (from_marks
                       and ((select true from "inbox".waiting w
                              where w.queue = q.name and w.state = 'ready' and (w.slot, w.position) >= (s.slot, s.ready_from)
                                and w.slot <= s.slot
                              order by w.slot, w.position limit 1)
                         or "inbox".marks_can_move(q.name, s.next_at, s.next_xmax, s.taken_at, looked_at, oldest)
                         or s.whole_at < looked_at - interval '1 minute')))))
        -- The clock went back, so nobody knows what is due.
        or exists (select from "inbox".slot s where s.queue = q.name and s.whole_at > looked_at);
end
$$;


--
-- Name: FUNCTION with_work(queue_names text[], from_marks boolean); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.with_work(queue_names text[], from_marks boolean) IS 'Which of these queues have something to take now. from_marks: searches each slot from its marks, which takes longer but does not read what was settled while an old snapshot is open.';


--
-- Name: withdraw(bigint, boolean); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.withdraw(at_position bigint, is_lost boolean) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  effect "inbox".waiting;
begin
  select w.* into effect from "inbox".waiting w where w.position = at_position;
  if effect.state = 'quarantined' then
    perform "inbox".close_entry(at_position, 'discard', 'The effect was cancelled.');
    update "inbox".waiting w set state = 'discarded', holds_key = false where w.position = at_position;
  else
    delete from "inbox".waiting w where w.position = at_position;
  end if;
  insert into "inbox".attempt (position, digest, queue, outcome, tenant, producer, message_id, code)
  values (at_position, effect.digest, effect.queue, case when is_lost then 'ambiguous' else 'rejected' end, effect.tenant,
          effect.producer, effect.message_id, 'cancelled');
end
$$;


--
-- Name: FUNCTION withdraw(at_position bigint, is_lost boolean); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.withdraw(at_position bigint, is_lost boolean) IS 'Takes an effect that the caller has locked out of its queue for good. Its row in effect stays, so requesting it again adds nothing.';


--
-- Name: withdraw_by(text, bigint, boolean, text); Type: FUNCTION; Schema: inbox; Owner: -
--

CREATE FUNCTION inbox.withdraw_by(queue_name text, at_position bigint, is_lost boolean, who text) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
begin
  if "inbox".keeps_effects(queue_name) then
    perform "inbox".keep_effects(array[at_position], array['cancelled'], who, is_lost);
  end if;
  perform "inbox".withdraw(at_position, is_lost);
end
$$;


--
-- Name: FUNCTION withdraw_by(queue_name text, at_position bigint, is_lost boolean, who text); Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON FUNCTION inbox.withdraw_by(queue_name text, at_position bigint, is_lost boolean, who text) IS 'As withdraw, and tells the history of the effect''s destination who has cancelled it.';


--
-- Name: accept(text, text, integer, uuid[], text[], text[], text[], bytea[], text[], text[], text[], text[], text[], bytea[], text[], text[], bigint[]); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.accept(consumer_name text, version text, lock_timeout_ms integer, digests uuid[], tenants text[], producers text[], ids text[], fingerprints bytea[], modes text[], keys text[], types text[], times text[], header_texts text[], payloads bytea[], key_ids text[], origins text[], sent bigint[]) RETURNS text
    LANGUAGE sql
    AS $$
  select "tenant_7".accept_from(
    consumer_name, version, lock_timeout_ms, digests, tenants, producers, ids, fingerprints, modes, keys, types, times,
    header_texts, payloads, key_ids, origins, null, sent)
$$;


--
-- Name: FUNCTION accept(consumer_name text, version text, lock_timeout_ms integer, digests uuid[], tenants text[], producers text[], ids text[], fingerprints bytea[], modes text[], keys text[], types text[], times text[], header_texts text[], payloads bytea[], key_ids text[], origins text[], sent bigint[]); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.accept(consumer_name text, version text, lock_timeout_ms integer, digests uuid[], tenants text[], producers text[], ids text[], fingerprints bytea[], modes text[], keys text[], types text[], times text[], header_texts text[], payloads bytea[], key_ids text[], origins text[], sent bigint[]) IS 'Stores messages, to be handled later. Returns the same as claim, without "parked".';


--
-- Name: accept_from(text, text, integer, uuid[], text[], text[], text[], bytea[], text[], text[], text[], text[], text[], bytea[], text[], text[], text[], bigint[]); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.accept_from(consumer_name text, version text, lock_timeout_ms integer, digests uuid[], tenants text[], producers text[], ids text[], fingerprints bytea[], modes text[], keys text[], types text[], times text[], header_texts text[], payloads bytea[], key_ids text[], origins text[], sources text[], sent bigint[]) RETURNS text
    LANGUAGE plpgsql
    SET lock_timeout TO '0'
    SET jit TO 'off'
    AS $$
declare
  mark bigint := pg_catalog.pg_sequence_last_value('"tenant_7".horizon_mark'::regclass);
  generation bigint;
  late uuid[];
  aside uuid[];
  added uuid[];
  blocks bigint[];
begin
  perform pg_catalog.set_config('lock_timeout', lock_timeout_ms::text, true);
  -- The order of these steps is that of claim, for the same reasons.
  if mark is not null then
    generation := pg_catalog.pg_sequence_last_value('"tenant_7".generation'::regclass);
    if generation is not null then
      aside := "tenant_7".in_closed(digests);
    end if;
    if mark > any (sent) then
      late := "tenant_7".before_horizon(consumer_name, digests, producers, sent);
      aside := aside || late;
    end if;
  end if;
  blocks := "tenant_7".new_positions(cardinality(digests));
  with new as (
    insert into "tenant_7".message as m
      (digest, position, stored_at, consumer, tenant, producer, message_id, fingerprint, fingerprint_mode, handler_version, origin)
    select c.digest, "tenant_7".position_in(blocks, c.n), pg_catalog.now(), consumer_name, c.tenant, c.producer, c.id, c.fingerprint,
           c.mode, version, c.origin
      from unnest(digests, tenants, producers, ids, fingerprints, modes, origins) with ordinality
        as c (digest, tenant, producer, id, fingerprint, mode, origin, n)
     where aside is null or c.digest <> all (aside)
     order by c.digest
    on conflict (digest) do nothing
    returning m.digest
  )
  select array_agg(new.digest) into added from new;
  if added is not null then
    if pg_catalog.pg_sequence_last_value('"tenant_7".horizon_mark'::regclass) is distinct from mark then
      perform "tenant_7".refuse_moved(consumer_name, digests, producers, sent, added, generation);
    end if;
    insert into "tenant_7".waiting
      (position, state, holds_key, digest, queue, slot, tenant, producer, message_id, message_key, message_type, message_time,
       headers, payload, payload_key_id, fingerprint, fingerprint_mode, source)
    select "tenant_7".position_in(blocks, c.n), 'ready', false, c.digest, consumer_name, "tenant_7".slot_of(c.key, c.digest),
           c.tenant, c.producer, c.id, c.key, c.type, c.time, c.headers, c.payload, c.key_id, c.fingerprint, c.mode,
           coalesce(c.source, '')
      from unnest(digests, tenants, producers, ids, fingerprints, modes, keys, types, times, header_texts, payloads, key_ids, sources)
             with ordinality
        as c (digest, tenant, producer, id, fingerprint, mode, key, type, time, headers, payload, key_id, source, n)
     where cardinality(added) = cardinality(digests) or c.digest = any (added);
    if cardinality(added) = cardinality(digests) then
      return null;
    end if;
  end if;
  return "tenant_7".not_new(digests, fingerprints, modes, added, late, generation is not null);
end
$$;


--
-- Name: FUNCTION accept_from(consumer_name text, version text, lock_timeout_ms integer, digests uuid[], tenants text[], producers text[], ids text[], fingerprints bytea[], modes text[], keys text[], types text[], times text[], header_texts text[], payloads bytea[], key_ids text[], origins text[], sources text[], sent bigint[]); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.accept_from(consumer_name text, version text, lock_timeout_ms integer, digests uuid[], tenants text[], producers text[], ids text[], fingerprints bytea[], modes text[], keys text[], types text[], times text[], header_texts text[], payloads bytea[], key_ids text[], origins text[], sources text[], sent bigint[]) IS 'Does what accept does, and stores the source of each message.';


--
-- Name: advance_key(text, text, text); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.advance_key(queue_name text, tenant_name text, key_name text) RETURNS bigint
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  looked_at timestamptz := clock_timestamp();
  head record;
  freed bigint;
begin
  -- Whoever changes a message of this key updates this row after it. Locked here, what is read below is still true when the
  -- row is written.
  perform from "tenant_7".parked_key k
    where k.queue = queue_name and k.tenant = tenant_name and k.message_key = key_name for no key update skip locked;
  if not found then
    return null;
  end if;
  select w.state, w.due_at, w.source into head
    from "tenant_7".waiting w
   where w.queue = queue_name and w.message_key = key_name and w.tenant between tenant_name and tenant_name
     and w.holds_key and w.state <> 'ready'
   order by w.tenant, w.position limit 1;
  if head.state = 'behind' then
    -- Up to the first message of another source, which another worker may have to take.
    with turned as (
      update "tenant_7".waiting w set state = 'ready'
       where w.state || '' = 'behind' and w.position = any (array(
         select next.position
           from (select l.position, bool_and(l.state in ('behind', 'ready') and l.source = head.source) over (order by l.position) as free
                   from (select o.position, o.state, o.source from "tenant_7".waiting o
                          where o.queue = queue_name and o.message_key = key_name and o.holds_key
                            and o.tenant between tenant_name and tenant_name
                          order by o.tenant, o.position limit 500) l) next
          where next.free))
      returning w.position
    )
    select min(turned.position) into freed from turned;
  elsif head.state is not null then
    update "tenant_7".parked_key k set due_at = coalesce(head.due_at, 'infinity')
     where k.queue = queue_name and k.tenant = tenant_name and k.message_key = key_name
       and (head.due_at is null or head.due_at > looked_at);
  elsif not exists (select from "tenant_7".waiting w
                     where w.queue = queue_name and w.message_key = key_name and w.tenant = tenant_name and w.holds_key) then
    -- Whoever stores a message behind the key holds the row "for key share" until the commit.
    perform from "tenant_7".parked_key k
      where k.queue = queue_name and k.tenant = tenant_name and k.message_key = key_name for update skip locked;
    if found and not exists (
      select from "tenant_7".waiting w
       where w.queue = queue_name and w.message_key = key_name and w.tenant = tenant_name and w.holds_key) then
      delete from "tenant_7".parked_key k
       where k.queue = queue_name and k.tenant = tenant_name and k.message_key = key_name;
    end if;
  end if;
  return freed;
end
$$;


--
-- Name: FUNCTION advance_key(queue_name text, tenant_name text, key_name text); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.advance_key(queue_name text, tenant_name text, key_name text) IS 'Moves a parked key on: its next 500 messages become ready, or it waits for its first one, or it is no longer parked. Returns the first position that became ready. Called by the worker that leases the slot.';


--
-- Name: before_horizon(text, uuid[], text[], bigint[]); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.before_horizon(consumer_name text, digests uuid[], producers text[], sent bigint[]) RETURNS uuid[]
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
begin
  if pg_catalog.current_setting('transaction_isolation') not in ('read committed', 'read uncommitted') then
    perform from "tenant_7".retention_guard for share;
  end if;
  return (
    select array_agg(c.digest)
      from unnest(digests, producers, sent) as c (digest, producer, sent)
      left join "tenant_7".retention own on own.consumer = consumer_name and own.producer = c.producer
      left join "tenant_7".retention whole on whole.consumer = consumer_name and whole.producer = ''
      left join "tenant_7".retention everyone on everyone.consumer = '' and everyone.producer = ''
     where pg_catalog.to_timestamp(c.sent / 1000::double precision)
             < greatest(coalesce(own.horizon, whole.horizon), everyone.horizon));
end
$$;


--
-- Name: FUNCTION before_horizon(consumer_name text, digests uuid[], producers text[], sent bigint[]); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.before_horizon(consumer_name text, digests uuid[], producers text[], sent bigint[]) IS 'Messages that were sent before the horizon. If they are not in the ledger, they are late: nobody can tell whether they were applied. Times in milliseconds since 1970, null if unknown.';


--
-- Name: call_earlier(text, text[], bigint[], integer); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.call_earlier(queue_name text, sources text[], positions bigint[], most integer) RETURNS text
    LANGUAGE plpgsql
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET lock_timeout TO '1000'
    AS $$
declare
  line record;
  earlier bigint[];
  wanted bigint[];
  called bigint[];
  behind bigint[];
begin
  for line in
    select w.tenant, w.message_key, array_agg(w.position) as hand, min(w.position + 0) as first, max(w.position + 0) as last,
           max(w.last_failed_at) filter (where w.last_code = 'consumer-failing' or (w.deferrals > 0 and w.last_code <> 'webhook-failing'))
             as faultless_at
      from "tenant_7".waiting w where w.position = any (positions)
     group by w.tenant, w.message_key
  loop
    -- By waiting_key. Earlier ones that are ready are in hand. These go first: one that has not failed by itself, and a
    -- copy that no worker has tried. If a later one has failed through no fault of its own, then an earlier failure may have had the same cause.
    -- One that was passed stays passed. Otherwise those that fail would call each other for ever.
    earlier := array(
      select w.position from "tenant_7".waiting w
       where w.queue = queue_name and w.source || '' = any (sources) and w.state || '' = 'scheduled'
         and w.state in ('ready', 'scheduled') and not starts_with(w.queue, '>')
         and w.message_key = line.message_key and w.tenant = line.tenant and w.holds_key::int = 0
         and w.position + 0 < line.last and w.position <> all (line.hand)
         and w.last_code <> all ('{handler-deferred,payload-key-missing}')
         and (w.last_code || '' = 'consumer-failing'
              or (w.last_code <> 'webhook-failing' and (w.deferrals > 0 or w.attempts <= w.failed_deliveries))
              or (w.deferrals = 0 and w.last_failed_at <= line.faultless_at))
       order by w.position + 0 limit most);
    continue when cardinality(earlier) = 0;
    behind := behind || array(select p from unnest(line.hand) p where p > earlier[1]);
    -- While the handler fails, only the first of a key is tried.
    if most > 1 or earlier[1] < line.first then
      wanted := wanted || earlier;
    end if;
  end loop;
  if behind is null then
    return null;
  end if;
  -- A copy that is locked is being applied by its repeat.
  with turned as (
    update "tenant_7".waiting w set state = 'ready', due_at = null
     where w.position = any (array(select o.position from "tenant_7".waiting o
                                    where o.position = any (array(select unnest(wanted))) and o.state || '' = 'scheduled'
                                      for update skip locked))
    returning w.position
  )
  select array_agg(turned.position) into called from turned;
  if called is not null then
    perform "tenant_7".look_again(called);
  end if;
  return json_build_object('called', coalesce(cardinality(called), 0), 'behind', behind::text[])::text;
end
$$;


--
-- Name: FUNCTION call_earlier(queue_name text, sources text[], positions bigint[], most integer); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.call_earlier(queue_name text, sources text[], positions bigint[], most integer) IS 'Only release 0.8.0 calls this. For the webhooks in a worker''s hand: makes earlier ones of their keys ready that must go first, up to "most" for each key. Returns JSON: how many, and the positions in hand that are behind one. Null: none is.';


--
-- Name: cancel(text, text, uuid, text); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.cancel(proof text, queue_name text, identity uuid, bundled_id text) RETURNS text
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
begin
  return "tenant_7".cancel_by(proof, queue_name, identity, bundled_id, null, false);
end
$$;


--
-- Name: FUNCTION cancel(proof text, queue_name text, identity uuid, bundled_id text); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.cancel(proof text, queue_name text, identity uuid, bundled_id text) IS 'For releases before 0.10.0. See cancel_by.';


--
-- Name: cancel_by(text, text, uuid, text, text, boolean); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.cancel_by(proof text, queue_name text, identity uuid, bundled_id text, who text, is_person boolean) RETURNS text
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
declare
  seen record;
  effect "tenant_7".waiting;
  new_id uuid;
begin
  seen := "tenant_7".lock_unsent(proof, queue_name, identity, bundled_id);
  effect := seen.effect;
  if effect.source = '(resend)' and not is_person then
    return 'already-sent';
  elsif seen.standing = 'in-hand' then
    new_id := gen_random_uuid();
    insert into "tenant_7".cancellation (id, position, queue, slot, pending, tenant, message_key, cancelled_by)
    values (new_id, effect.position, effect.queue, effect.slot, true, effect.tenant, effect.message_key, who);
  elsif seen.standing = 'locked' or effect.source = '(resend)' then
    perform "tenant_7".withdraw_by(queue_name, effect.position, seen.is_lost, who);
    perform "tenant_7".leave_to_relay(effect, false);
  end if;
  return case when seen.standing = 'unknown' then 'unknown'
              when seen.standing = 'sent' or effect.source = '(resend)' then 'already-sent'
              when seen.standing = 'in-hand' or seen.unclear then 'may-have-been-sent'
              else 'cancelled' end;
end
$$;


--
-- Name: FUNCTION cancel_by(proof text, queue_name text, identity uuid, bundled_id text, who text, is_person boolean); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.cancel_by(proof text, queue_name text, identity uuid, bundled_id text, who text, is_person boolean) IS 'Cancels an effect in the current transaction. After the commit no relay takes it again. Returns cancelled only if it has never arrived and never will. proof: as for send. A resend is a person''s decision, so only a person stops it.';


--
-- Name: carry_out(bigint, integer); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.carry_out(decision bigint, most integer) RETURNS boolean
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  decided text;
  chosen bigint[];
  reached integer;
  now_at timestamptz;
begin
  select d.kind into decided from "tenant_7".decision d where d.id = decision and d.finished_at is null;
  if not found then
    return true;
  end if;
  select array_agg(c.id) into chosen
    from (select q.id from "tenant_7".quarantine q
           where q.decision_id = decision and q.status = 'open' order by q.id limit most for update skip locked) c;
  if chosen is null then
    -- Another process may be carrying out the last part. Wait for it.
    perform from "tenant_7".quarantine q
      where q.decision_id = decision and q.status = 'open' order by q.id limit 1 for update;
    now_at := clock_timestamp();
    update "tenant_7".decision d set finished_at = now_at, skipped = d.matched - d.done
     where d.id = decision and d.finished_at is null
       and (select q.id from "tenant_7".quarantine q where q.decision_id = decision and q.status = 'open' order by q.id limit 1) is null;
    return found;
  end if;
  reached := cardinality("tenant_7".decide(decision, decided, chosen));
  -- What could not be retried stays open, for another decision.
  update "tenant_7".quarantine q set decision_id = null where q.id = any (chosen) and q.status || '' = 'open';
  update "tenant_7".decision d set done = d.done + reached where d.id = decision;
  return false;
end
$$;


--
-- Name: FUNCTION carry_out(decision bigint, most integer); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.carry_out(decision bigint, most integer) IS 'Carries out the next part of a decision about many entries. True: nothing is left. Any number of processes may call it at once. Whoever finds an unfinished decision does so: the command that asked, or a worker or relay. At read committed.';


--
-- Name: check_use(text, double precision, boolean, text, double precision); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.check_use(consumer_name text, keep_ms double precision, from_queue boolean, last_stamp text, last_ms double precision, OUT stamp text, OUT checked_at timestamp with time zone, OUT lost tstzrange, OUT copied_at timestamp with time zone) RETURNS record
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
declare
  current_copy text := "tenant_7".copy_name();
  held record;
  is_upgraded boolean;
  missing tstzrange;
begin
  stamp := "tenant_7".stamp();
  checked_at := pg_catalog.clock_timestamp();
  if stamp <> last_stamp then
    perform "tenant_7".raise_sequences();
  end if;
  select s.copy_name, s.since, s.history, s.history_at, s.caught_up_at, s.lost into held
    from "tenant_7".source s where s.consumer = consumer_name and s.source = '' for update;
  -- A history begins with the identifier of the cluster. A failover or a base backup keeps it. pg_upgrade puts the same files into a new cluster.
  if from_queue and held.history is not null then
    is_upgraded := substring(held.history from '^-?[0-9]+/') <> substring("tenant_7".history() from '^-?[0-9]+/');
  end if;
  if held.history_at is not null and (held.copy_name <> current_copy or is_upgraded) then
    -- A copy of a consumer that was running lacks what it did next. Other copies may well be complete.
    if exists (select from "tenant_7".worker w
                where w.queue = consumer_name and w.source = '' and w.closed_at is null
                  and w.started_at <= held.history_at and w.lease_until >= held.history_at) then
      missing := tstzrange(least(held.history_at, checked_at), checked_at, '[]');
    else
      copied_at := held.history_at;
    end if;
    update "tenant_7".source s set history = null where s.consumer = consumer_name and s.source = '';
  elsif held.copy_name not in ('', current_copy) then
    -- The copy is older than the first message of a queue or caller. The first process that takes one is told.
    if from_queue then
      copied_at := held.since;
    else
      current_copy := held.copy_name;
    end if;
  end if;
  -- The caller's last report is gone.
  if from_queue and stamp <> last_stamp and coalesce(held.caught_up_at < pg_catalog.to_timestamp(last_ms / 1000), true) then
    missing := tstzrange(least(coalesce(held.caught_up_at, 'epoch'), checked_at), checked_at, '[]');
    copied_at := null;
  end if;
  lost := "tenant_7".report_use(consumer_name, keep_ms, from_queue);
  -- After a failover, report_use has found a closer time.
  if missing is not null and lost is not distinct from held.lost then
    lost := range_merge(coalesce(lost, 'empty'), missing);
  end if;
  if missing is not null or held.copy_name is distinct from current_copy then
    update "tenant_7".source s set copy_name = current_copy, lost = check_use.lost where s.consumer = consumer_name and s.source = '';
  end if;
end
$$;


--
-- Name: FUNCTION check_use(consumer_name text, keep_ms double precision, from_queue boolean, last_stamp text, last_ms double precision, OUT stamp text, OUT checked_at timestamp with time zone, OUT lost tstzrange, OUT copied_at timestamp with time zone); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.check_use(consumer_name text, keep_ms double precision, from_queue boolean, last_stamp text, last_ms double precision, OUT stamp text, OUT checked_at timestamp with time zone, OUT lost tstzrange, OUT copied_at timestamp with time zone) IS 'Does report_use, and notices restored tables. last_stamp and last_ms: stamp and checked_at of the last call of this process. copied_at: the tables are a copy whose last report has this time, and nothing shows that it is incomplete. Only one caller is told.';


--
-- Name: claim(text, text, integer, uuid[], text[], text[], text[], bytea[], text[], bigint[], text[]); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.claim(consumer_name text, version text, lock_timeout_ms integer, digests uuid[], tenants text[], producers text[], ids text[], fingerprints bytea[], modes text[], sent bigint[], origins text[]) RETURNS text
    LANGUAGE plpgsql
    SET lock_timeout TO '0'
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  mark bigint := pg_catalog.pg_sequence_last_value('"tenant_7".horizon_mark'::regclass);
  generation bigint;
  late uuid[];
  aside uuid[];
  claimed uuid[];
  parked boolean;
begin
  -- The "set" clause above restores the caller's own lock_timeout when the function returns.
  perform pg_catalog.set_config('lock_timeout', lock_timeout_ms::text, true);
  if mark is not null then
    generation := pg_catalog.pg_sequence_last_value('"tenant_7".generation'::regclass);
    -- First, because it waits for a rotation that has begun, and the rotation moves the horizon.
    if generation is not null then
      aside := "tenant_7".in_closed(digests);
    end if;
    if mark > any (sent) then
      late := "tenant_7".before_horizon(consumer_name, digests, producers, sent);
      aside := aside || late;
    end if;
  end if;
  with added as (
    insert into "tenant_7".message as m
      (digest, processed_at, consumer, tenant, producer, message_id, fingerprint, fingerprint_mode, handler_version, origin)
    select c.digest, pg_catalog.now(), consumer_name, c.tenant, c.producer, c.id, c.fingerprint, c.mode, version, c.origin
      from unnest(digests, tenants, producers, ids, fingerprints, modes, origins)
        as c (digest, tenant, producer, id, fingerprint, mode, origin)
     where aside is null or c.digest <> all (aside)
     -- Everyone inserts in this order, so that overlapping batches cannot deadlock.
     order by c.digest
    on conflict (digest) do nothing
    returning m.digest
  )
  select array_agg(added.digest) into claimed from added;
  -- Deleting begins after the mark has moved. So a claim that inserts where a row was deleted sees another mark than before.
  if claimed is not null
     and pg_catalog.pg_sequence_last_value('"tenant_7".horizon_mark'::regclass) is distinct from mark then
    perform "tenant_7".refuse_moved(consumer_name, digests, producers, sent, claimed, generation);
  end if;
  parked := exists (select from "tenant_7".parked_key k where k.queue = consumer_name);
  if cardinality(claimed) = cardinality(digests) then
    return case when parked then 'parked' end;
  end if;
  return concat(case when parked then 'parked' end,
                "tenant_7".not_new(digests, fingerprints, modes, claimed, late, generation is not null));
end
$$;


--
-- Name: FUNCTION claim(consumer_name text, version text, lock_timeout_ms integer, digests uuid[], tenants text[], producers text[], ids text[], fingerprints bytea[], modes text[], sent bigint[], origins text[]); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.claim(consumer_name text, version text, lock_timeout_ms integer, digests uuid[], tenants text[], producers text[], ids text[], fingerprints bytea[], modes text[], sent bigint[], origins text[]) IS 'Claims messages in the current transaction. Null: all of them are new. Otherwise a JSON array with what the ledger holds for the others, preceded by "parked" if the consumer has parked keys. 40001: the horizon moved in the meantime.';


--
-- Name: claim_one(text, text, integer, uuid, text, text, text, bytea, text, bigint, text); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.claim_one(consumer_name text, version text, lock_timeout_ms integer, identity uuid, tenant_name text, producer_name text, id text, print bytea, print_mode text, sent bigint, came_from text) RETURNS text
    LANGUAGE plpgsql
    SET lock_timeout TO '100'
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  mark bigint := pg_catalog.pg_sequence_last_value('"tenant_7".horizon_mark'::regclass);
begin
  -- PostgreSQL prepares each expression again in each transaction, so a new message passes as few as possible.
  if (lock_timeout_ms = 100 or pg_catalog.set_config('lock_timeout', lock_timeout_ms::text, true) is not null)
     and (mark is null or (mark > sent is not true and pg_catalog.pg_sequence_last_value('"tenant_7".generation'::regclass) is null)) then
    insert into "tenant_7".message
      (digest, processed_at, consumer, tenant, producer, message_id, fingerprint, fingerprint_mode, handler_version, origin)
    values (identity, pg_catalog.now(), consumer_name, tenant_name, producer_name, id, print, print_mode, version, came_from)
    on conflict (digest) do nothing;
    if found then
      perform from "tenant_7".parked_key k where k.queue = consumer_name limit 1;
      if not found and pg_catalog.pg_sequence_last_value('"tenant_7".horizon_mark'::regclass) is not distinct from mark then
        return null;
      end if;
      if pg_catalog.pg_sequence_last_value('"tenant_7".horizon_mark'::regclass) is distinct from mark then
        perform "tenant_7".refuse_moved(consumer_name, array[identity], array[producer_name], array[sent], array[identity], null);
      end if;
      return case when exists (select from "tenant_7".parked_key k where k.queue = consumer_name) then 'parked' end;
    end if;
  end if;
  return "tenant_7".claim(consumer_name, version, lock_timeout_ms, array[identity], array[tenant_name], array[producer_name], array[id],
                     array[print], array[print_mode], array[sent], array[came_from]);
end
$$;


--
-- Name: FUNCTION claim_one(consumer_name text, version text, lock_timeout_ms integer, identity uuid, tenant_name text, producer_name text, id text, print bytea, print_mode text, sent bigint, came_from text); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.claim_one(consumer_name text, version text, lock_timeout_ms integer, identity uuid, tenant_name text, producer_name text, id text, print bytea, print_mode text, sent bigint, came_from text) IS 'The same as claim for one message, in less time: without arrays. What is not simply new goes to claim.';


--
-- Name: close_entry(bigint, text, text); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.close_entry(at_position bigint, decided text, why text) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  now_at constant timestamptz := clock_timestamp();
  entry record;
  decision bigint;
begin
  select q.id, q.queue, q.producer into entry from "tenant_7".quarantine q
   where q.position = any (array[at_position]) and q.status = 'open' order by q.position;
  insert into "tenant_7".decision (kind, queue, decided_by, reason, subject, matched, done, finished_at)
  values (decided, entry.queue, entry.producer, why, jsonb_build_object('id', entry.id::text), 1, 1, now_at)
  returning id into decision;
  update "tenant_7".quarantine q
     set status = case when decided = 'discard' then 'discarded' else 'retried' end, decision_id = decision, decided_at = now_at
   where q.id = entry.id;
end
$$;


--
-- Name: FUNCTION close_entry(at_position bigint, decided text, why text); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.close_entry(at_position bigint, decided text, why text) IS 'Records a decision of its producer about a quarantined effect: discard or retry.';


--
-- Name: copy_name(); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.copy_name() RETURNS text
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
declare
  database constant oid := (select d.oid from pg_catalog.pg_database d where d.datname = pg_catalog.current_database());
  written text;
begin
  if pg_catalog.to_regclass('pg_catalog.pg_dist_schema') is not null then
    -- A move writes all rows again on another worker, and loses nothing. Only a restore replaces or truncates the coordinator's own table.
    select 'citus/' || c.oid || '/' || c.relfilenode into written
      from pg_catalog.pg_class c join pg_catalog.pg_dist_schema s on s.schemaid = c.relnamespace
     where c.oid = '"tenant_7".migration'::regclass;
    if found then
      return "tenant_7".former_copy_name(database || '/' || written);
    end if;
  end if;
  -- Nothing updates this row. Whatever loads it again, even into the same table, does so in another transaction.
  select m.tableoid::text || '/' || m.xmin::text into written from "tenant_7".migration m order by m.version limit 1;
  return database || '/' || written;
end
$$;


--
-- Name: FUNCTION copy_name(); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.copy_name() IS 'Names this copy of the tables. It changes with a restored dump, a copied database and logical replication, which all keep the history of their target server.';


--
-- Name: deadlines(bigint[], bigint[]); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.deadlines(positions bigint[], suspects bigint[]) RETURNS TABLE(effect text, left_ms double precision, tried_ms double precision, unclear boolean)
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  asked_at constant timestamptz := clock_timestamp();
begin
  if cardinality(positions) = 0 then
    return;
  end if;
  if cardinality(suspects) > 0 then
    -- Their relay recorded no attempt. This one has the earliest time at which it can have begun.
    insert into "tenant_7".attempt (at, position, digest, queue, outcome, tenant, producer, message_id, code)
    select greatest(w.stored_at, w.due_at, decided.at), w.position, w.digest, w.queue, 'ambiguous', w.tenant, w.producer,
           w.message_id, 'crashed'
      from "tenant_7".waiting w
     cross join lateral (select max(q.decided_at) as at from "tenant_7".quarantine q where q.digest = w.digest) decided
     where w.position = any (suspects)
       and not exists (select from "tenant_7".attempt a
                        where a.digest = w.digest and a.outcome = 'ambiguous' and a.code = 'crashed'
                          and a.at >= coalesce(decided.at, '-infinity') offset 0);
  end if;
  return query
    select w.position::text, (extract(epoch from w.expires_at - asked_at) * 1000)::float8,
           (extract(epoch from asked_at - tried.first_at) * 1000)::float8, tried.unclear
      from "tenant_7".waiting w
     cross join lateral (
           select min(a.at - coalesce(a.took_ms, 0) * interval '1 millisecond')
                    filter (where a.at >= all (select q.decided_at from "tenant_7".quarantine q
                                                where q.digest = a.digest and q.decided_at is not null)) as first_at,
                  bool_or("tenant_7".is_unclear(a.outcome, a.code, a.result)) as unclear
             from "tenant_7".attempt a
            -- A resend has its own time for retries.
            where a.digest = w.digest and (w.source <> '(resend)' or a.position = w.position)) tried
     where w.position = any (positions) and (w.expires_at is not null or tried.unclear is not null);
end
$$;


--
-- Name: FUNCTION deadlines(positions bigint[], suspects bigint[]); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.deadlines(positions bigint[], suspects bigint[]) IS 'For effects that were just taken: how much of their lifetime is left, how long ago their first attempt since the last decision began, and whether one may have arrived. Records an ambiguous attempt for suspects. No row: no lifetime and no attempt.';


--
-- Name: decide(bigint, text, bigint[]); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.decide(decision bigint, decided text, entry_ids bigint[]) RETURNS bigint[]
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  now_at timestamptz;
  ids bigint[];
  positions bigint[];
  unread bigint[];
  who text;
begin
  -- Everyone locks entries in this order. Whoever else decides about one of them waits here, and then finds it decided.
  perform from "tenant_7".quarantine q where q.id = any (entry_ids) and q.status || '' = 'open' order by q.id for update;
  now_at := clock_timestamp();
  if decided = 'discard' then
    with gone as (
      update "tenant_7".quarantine q set status = 'discarded', decision_id = decision, decided_at = now_at
       where q.id = any (entry_ids) and q.status || '' = 'open'
      returning q.id, q.position
    )
    select array_agg(g.id), array_agg(g.position) into ids, positions from gone g;
    if positions is not null and "tenant_7".keeps_effects(null) then
      select d.decided_by into who from "tenant_7".decision d where d.id = decision;
      perform "tenant_7".keep_effects(positions, array_fill('discarded'::text, array[cardinality(positions)]), who, false);
    end if;
    update "tenant_7".waiting w set state = 'discarded', holds_key = false where w.position = any (positions);
  else
    -- Nobody applies or repairs one of these messages until this transaction ends.
    perform from "tenant_7".message m
      where m.digest = any (array(select q.digest from "tenant_7".quarantine q where q.id = any (entry_ids)))
      order by m.digest for update;
    with fit as materialized (
      -- Of several bodies of one message one goes back, and a conflicting one only if there is no other.
      select distinct on (q.digest) q.id
        from (select q.id, q.digest, q.status, q.code, q.queue from "tenant_7".quarantine q where q.id = any (entry_ids) offset 0) q
        left join lateral (select m.* from "tenant_7".message m where m.digest = q.digest offset 0) m on true
        left join lateral (select o.position from "tenant_7".waiting o
                            where o.position = m.position and o.state in ('ready', 'scheduled', 'behind') offset 0) o on true
       where q.status = 'open' and q.digest is not null
         and (q.code = 'late') = (decided = 'apply')
         and (starts_with(q.queue, '>') or (m.digest is not null and m.processed_at is null and o.position is null))
       order by q.digest, q.code in ('payload-conflict', 'effect-conflict'), q.id
    ), back as (
      update "tenant_7".quarantine q set status = 'retried', decision_id = decision, decided_at = now_at
       where q.id = any (array(select fit.id from fit))
      returning q.id, q.position
    )
    select array_agg(b.id), array_agg(b.position) into ids, positions from back b;
    update "tenant_7".waiting w set state = 'ready', attempts = 0, deferrals = 0 where w.position = any (positions);
    -- The ledger names the body that goes back, so that its redelivery is known. Bodies of repairs are known anyway.
    update "tenant_7".message m
       set position = w.position,
           fingerprint = case when r.known then m.fingerprint else w.fingerprint end,
           fingerprint_mode = case when r.known then m.fingerprint_mode else w.fingerprint_mode end
      from "tenant_7".waiting w
     cross join lateral (
       select exists (select from "tenant_7".quarantine q
                       where q.repaired_digest = w.digest and q.repaired_fingerprint = w.fingerprint offset 0) as known) r
     where w.position = any (positions) and m.digest = any (array[w.digest]);
    with asked as (
      update "tenant_7".quarantine q set reread_by = decision
       where q.id = any (entry_ids) and q.status || '' = 'open' and q.digest is null and q.code = 'malformed' and decided = 'retry'
      returning q.id
    )
    select array_agg(a.id) into unread from asked a;
  end if;
  perform "tenant_7".look_again(positions);
  return coalesce(ids || unread, '{}');
end
$$;


--
-- Name: FUNCTION decide(decision bigint, decided text, entry_ids bigint[]); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.decide(decision bigint, decided text, entry_ids bigint[]) IS 'Carries out a decision about quarantined messages and effects: retry, apply (for late messages) or discard. Returns the entries it reached. A malformed delivery is only marked: see reread_by. The others stay open: they have no identity, were applied by now, or another body of the same message is waiting. At read committed.';


--
-- Name: declare_history(text, text, bigint, text, boolean); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.declare_history(queue_name text, consumer_name text, window_ms bigint, producer_name text, overrides boolean) RETURNS text
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
declare
  now_at constant timestamptz := clock_timestamp();
  is_current boolean;
begin
  if consumer_name is null or window_ms is null and not pg_catalog.has_table_privilege('"tenant_7".declared_route', 'update') then
    return queue_name;
  end if;
  -- Null: nobody has ever kept a history of this destination.
  select bool_or(d.source = consumer_name
                 and (not overrides
                      or d.producer = producer_name and case when d.keeps_effects then d.history_ms end is not distinct from window_ms))
    into is_current from "tenant_7".declared_route d where d.consumer = queue_name;
  if not coalesce(is_current, window_ms is null) then
    insert into "tenant_7".declared_route as d (consumer, source, route, history_ms, keeps_effects, history_since, producer)
    values (queue_name, consumer_name, substr(queue_name, 2), window_ms, window_ms is not null, now_at, producer_name)
    on conflict (consumer, source) do update
       set history_ms = coalesce(excluded.history_ms, d.history_ms), keeps_effects = excluded.keeps_effects, producer = excluded.producer,
           history_since = case when d.keeps_effects and excluded.keeps_effects then d.history_since else excluded.history_since end;
  end if;
  return queue_name;
end
$$;


--
-- Name: FUNCTION declare_history(queue_name text, consumer_name text, window_ms bigint, producer_name text, overrides boolean); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.declare_history(queue_name text, consumer_name text, window_ms bigint, producer_name text, overrides boolean) IS 'Records for how long a consumer keeps the history of a destination, or with null, that it keeps none. The last window then stays, so that the rows still expire. Without overrides, an earlier declaration stands. Returns the queue, so that a call of settle can contain it.';


--
-- Name: digest_of(text, text, text, text); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.digest_of(queue text, tenant text, producer text, id text) RETURNS uuid
    LANGUAGE sql STABLE PARALLEL SAFE
    RETURN (substr(encode(sha256(convert_to((((((((((((octet_length(queue) || ':'::text) || queue) || octet_length(tenant)) || ':'::text) || tenant) || octet_length(producer)) || ':'::text) || producer) || octet_length(id)) || ':'::text) || id), 'utf8'::name)), 'hex'::text), 1, 32))::uuid;


--
-- Name: FUNCTION digest_of(queue text, tenant text, producer text, id text); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.digest_of(queue text, tenant text, producer text, id text) IS 'The unique key of a message or an effect. The same as identityDigest in the code.';


--
-- Name: finish(text, bigint[]); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.finish(version text, positions bigint[]) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  marked integer;
begin
  with gone as (
    delete from "tenant_7".waiting w where w.position = any (positions) returning w.digest
  ), done as (
    update "tenant_7".message m set processed_at = pg_catalog.now(), position = null, handler_version = version
     where m.digest = any (array(select gone.digest from gone)) and m.processed_at is null
    returning 1
  )
  select count(*) into marked from done;
  if marked <> cardinality(positions) then
    -- A rotation moves stored messages to another table, where an older snapshot does not see them.
    if pg_catalog.current_setting('transaction_isolation') not in ('read committed', 'read uncommitted')
       and pg_catalog.pg_sequence_last_value('"tenant_7".generation'::regclass) is not null then
      raise exception using errcode = 'serialization_failure',
        message = 'The ledger was rotated after this snapshot. Roll back and try again.';
    end if;
    raise exception 'Only % of % waiting messages could be marked as applied: the others have changed.',
      marked, cardinality(positions);
  end if;
end
$$;


--
-- Name: FUNCTION finish(version text, positions bigint[]); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.finish(version text, positions bigint[]) IS 'Marks messages as applied, right before the COMMIT of the transaction that handled them. All of them, or an error.';


--
-- Name: finish_cancellations(text, smallint, bigint[]); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.finish_cancellations(queue_name text, slot_number smallint, lost bigint[]) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  looked_at constant timestamptz := clock_timestamp();
  one record;
begin
  for one in select c.* from "tenant_7".cancellation c where c.queue = queue_name and c.slot = slot_number loop
    if one.pending then
      perform from "tenant_7".waiting w where w.position = one.position and w.state <> 'discarded' for update skip locked;
      if found then
        perform "tenant_7".withdraw_by(queue_name, one.position, coalesce(one.position = any (lost), false), one.cancelled_by);
      else
        -- It is sent by now, unless someone else has locked it.
        continue when exists (select from "tenant_7".waiting w where w.position = one.position and w.state <> 'discarded');
      end if;
    end if;
    update "tenant_7".parked_key k set due_at = looked_at
     where k.queue = queue_name and k.tenant = one.tenant and k.message_key = one.message_key;
    delete from "tenant_7".cancellation c where c.queue = queue_name and c.slot = slot_number and c.id = one.id;
  end loop;
end
$$;


--
-- Name: FUNCTION finish_cancellations(queue_name text, slot_number smallint, lost bigint[]); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.finish_cancellations(queue_name text, slot_number smallint, lost bigint[]) IS 'In a slot that the caller has locked and nobody leases: withdraws effects that were cancelled while in hand, and lets the keys of cancelled effects go on.';


--
-- Name: first_kept(text, text[], boolean, text[], text[]); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.first_kept(queue_name text, sources text[], failed_too boolean, tenants text[], keys text[]) RETURNS text
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
begin
  return "tenant_7".first_waiting(queue_name, sources, failed_too, tenants, keys);
exception when lock_not_available then
  return null;
end
$$;


--
-- Name: FUNCTION first_kept(queue_name text, sources text[], failed_too boolean, tenants text[], keys text[]); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.first_kept(queue_name text, sources text[], failed_too boolean, tenants text[], keys text[]) IS 'Only release 0.8.0 calls this. first_waiting for the webhooks that this schema keeps for a tenant. Null while its queue is locked, or that lock would stop all tenants.';


--
-- Name: first_waiting(text, text[], boolean, text[], text[]); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.first_waiting(queue_name text, sources text[], failed_too boolean, tenants text[], keys text[]) RETURNS text
    LANGUAGE plpgsql
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET lock_timeout TO '100'
    AS $$
declare
  firsts text[];
  first bigint;
begin
  for n in 1..cardinality(keys) loop
    -- By waiting_key, which alone has this order. A parked key has its own line.
    -- If a copy has failed, its sender was told so, and later webhooks get their own answers too.
    select w.position into first from "tenant_7".waiting w
     where w.queue = queue_name and w.source || '' = any (sources)
       and w.state in ('ready', 'scheduled') and not starts_with(w.queue, '>')
       and w.message_key = keys[n] and w.tenant = tenants[n] and w.holds_key::int = 0
       and (w.last_code is null
            or (failed_too and w.failed_deliveries is null
                and (w.last_code || '' = 'consumer-failing'
                     or (w.deferrals > 0 and w.last_code <> all ('{handler-deferred,webhook-failing,payload-key-missing}')))))
     order by w.position + 0 limit 1;
    if first is not null then
      firsts := coalesce(firsts, array_fill(null::text, array[cardinality(keys)]));
      firsts[n] := first::text;
    end if;
  end loop;
  return array_to_json(firsts)::text;
end
$$;


--
-- Name: FUNCTION first_waiting(queue_name text, sources text[], failed_too boolean, tenants text[], keys text[]); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.first_waiting(queue_name text, sources text[], failed_too boolean, tenants text[], keys text[]) IS 'Only release 0.8.0 calls this. For each key, the position of the first stored webhook that later ones must wait behind, as JSON. Null: no key has one. failed_too: also those that have failed, but not by themselves.';


--
-- Name: follow_clock(text, integer); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.follow_clock(queue_name text, lease_ms integer) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  looked_at timestamptz;
  gone_back interval;
  latest timestamptz;
begin
  for round in 1..2 loop
    looked_at := clock_timestamp();
    select max(greatest(s.taken_at, s.next_at, s.whole_at)) - looked_at into gone_back
      from "tenant_7".slot s where s.queue = queue_name;
    if coalesce(gone_back, '0') < interval '1 second' then
      return;
    end if;
    -- Another worker may have done the rest in the meantime, so look once more under the lock.
    perform from "tenant_7".slot s where s.queue = queue_name order by s.slot for no key update;
  end loop;
  -- Leases that were taken after the clock went back are not longer than they should be.
  latest := looked_at + lease_ms * interval '1 millisecond';
  update "tenant_7".slot s set leased_until = b.leased_until
    from (select o.slot, o.leased_until - gone_back as leased_until from "tenant_7".slot o
           where o.queue = queue_name and o.leased_until > latest offset 0) b
   where s.queue = queue_name and s.slot = b.slot;
  update "tenant_7".slot s
     set taken_at = b.taken_at, whole_at = '-infinity', due_from = '-infinity', next_due = '-infinity', next_at = looked_at
    from (select o.slot, o.taken_at - gone_back as taken_at from "tenant_7".slot o where o.queue = queue_name offset 0) b
   where s.queue = queue_name and s.slot = b.slot;
  update "tenant_7".waiting w set due_at = b.due_at
    from (select o.position, o.due_at - gone_back as due_at from "tenant_7".waiting o
           where o.queue = queue_name and o.state = 'scheduled' for update skip locked) b
   where w.position = b.position;
  update "tenant_7".parked_key k set due_at = b.due_at
    from (select o.tenant, o.message_key, o.due_at - gone_back as due_at from "tenant_7".parked_key o
           where o.queue = queue_name and o.due_at < 'infinity' for no key update) b
   where k.queue = queue_name and k.tenant = b.tenant and k.message_key = b.message_key;
  update "tenant_7".worker w set lease_until = b.lease_until
    from (select o.id, o.source, o.lease_until - gone_back as lease_until from "tenant_7".worker o
           where o.queue = queue_name and o.lease_until > latest for no key update) b
   where w.queue = queue_name and w.id = b.id and w.source = b.source;
end
$$;


--
-- Name: FUNCTION follow_clock(queue_name text, lease_ms integer); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.follow_clock(queue_name text, lease_ms integer) IS 'If the clock of the database went back, moves leases and delays back as well, so that they last as long as they should.';


--
-- Name: follow_logs(text, text[], bigint[]); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.follow_logs(consumer_name text, logs text[], epochs bigint[]) RETURNS TABLE(log text, epoch text, applied text, parked boolean)
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
begin
  return query
    select o.log, o.epoch::text, o.applied::text, exists (select from "tenant_7".parked_key k where k.queue = consumer_name)
      from unnest(logs, epochs) as given (log, epoch)
      join "tenant_7".log_owner o on o.consumer = consumer_name and o.log = given.log and o.epoch = given.epoch
      join "tenant_7".log l on l.consumer = consumer_name and l.log = given.log and l.epoch = given.epoch
     where o.ends_at is null
       for no key update of o;
end
$$;


--
-- Name: FUNCTION follow_logs(consumer_name text, logs text[], epochs bigint[]); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.follow_logs(consumer_name text, logs text[], epochs bigint[]) IS 'Locks the logs that are still owned under these epochs, and returns how far each is applied. parked: the consumer has parked keys.';


--
-- Name: forget_history(text, text, timestamp with time zone, integer); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.forget_history(consumer_name text, source_name text, cut timestamp with time zone, most integer) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    AS $$
declare
  oldest uuid[];
  newest timestamptz;
begin
  select array_agg(o.digest), max(o.handled_at) into oldest, newest
    from (select h.digest, h.handled_at from "tenant_7".inbox_history h
           where h.consumer = consumer_name and h.source = source_name and h.handled_at < cut order by h.handled_at limit most) o;
  if newest is not null then
    delete from "tenant_7".inbox_history h where h.digest = any (oldest) and h.source || '' = source_name and (h.handled_at <= newest) is true;
    update "tenant_7".declared_route d set history_deleted_to = greatest(d.history_deleted_to, newest)
     where d.consumer = consumer_name and d.source = source_name;
  end if;
end $$;


--
-- Name: FUNCTION forget_history(consumer_name text, source_name text, cut timestamp with time zone, most integer); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.forget_history(consumer_name text, source_name text, cut timestamp with time zone, most integer) IS 'Deletes some of the oldest rows of the history of a route.';


--
-- Name: former_copy_name(text); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.former_copy_name(copy text) RETURNS text
    LANGUAGE sql
    RETURN copy;


--
-- Name: FUNCTION former_copy_name(copy text); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.former_copy_name(copy text) IS 'If the schema was distributed before release 0.4.0, it translates the name of that copy into the name that its consumers have noted.';


--
-- Name: hand_of(text, smallint); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.hand_of(queue_name text, slot_number smallint) RETURNS bigint[]
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  looked_at constant timestamptz := clock_timestamp();
  held "tenant_7".slot;
begin
  select s.* into held from "tenant_7".slot s where s.queue = queue_name and s.slot = slot_number;
  if held.in_hand is null then
    return array(select w.position from "tenant_7".waiting w
                  where w.queue = queue_name and w.slot = slot_number and (w.state = 'ready' or w.state = 'scheduled' and w.due_at <= looked_at)
                    and w.position <= greatest(held.taken_to, held.suspect_to));
  end if;
  -- Without those whose failure is recorded. Both conditions are needed if the clock went back.
  return array(select w.position from "tenant_7".waiting w
                where w.position = any (held.in_hand) and held.leased_until is not null
                  and (w.last_failed_at >= held.taken_at and (w.state = 'quarantined' or w.due_at > looked_at)) is not true);
end
$$;


--
-- Name: FUNCTION hand_of(queue_name text, slot_number smallint); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.hand_of(queue_name text, slot_number smallint) IS 'The effects of a slot that a relay has taken, and whose outcome it has not recorded.';


--
-- Name: history(); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.history() RETURNS text
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
declare
  new_name constant uuid := pg_catalog.gen_random_uuid();
  current_server text;
  known_name uuid;
begin
  begin
    current_server := (select c.system_identifier from pg_catalog.pg_control_system() c) || '/'
      || ltrim(left(pg_catalog.pg_walfile_name(pg_catalog.pg_current_wal_insert_lsn()), 8), '0')
      -- If commits do not wait for the disk, a crash loses the last ones. It also begins new statistics.
      || case when pg_catalog.current_setting('synchronous_commit') = 'off'
              then (select '/' || coalesce(extract(epoch from b.stats_reset)::text, '') from pg_catalog.pg_stat_bgwriter b)
              else '' end;
  exception when insufficient_privilege or feature_not_supported or undefined_function or object_not_in_prerequisite_state or internal_error then
    -- A standby cannot tell it either, but that error is passed on: it cannot be written.
    if pg_catalog.pg_is_in_recovery() then
      raise;
    end if;
    return '';
  end;
  select t.name into known_name from "tenant_7".timeline t where t.server = current_server;
  if known_name is null then
    insert into "tenant_7".timeline (server, name) values (current_server, new_name) on conflict do nothing;
    select t.name into known_name from "tenant_7".timeline t where t.server = current_server;
  end if;
  return current_server || '/' || known_name;
end
$$;


--
-- Name: FUNCTION history(); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.history() IS 'Names the history of this server: its data and its timeline. It changes when a standby takes over or a backup is restored, because then the last commits may be missing. Empty: the server does not tell.';


--
-- Name: history_routes(); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.history_routes() RETURNS TABLE(consumer text, source text)
    LANGUAGE plpgsql STABLE
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  last_consumer text := '';
  last_source text := '';
begin
  loop
    select h.consumer, h.source into last_consumer, last_source from "tenant_7".inbox_history h
     where (h.consumer, h.source) > (last_consumer, last_source) order by h.consumer, h.source limit 1;
    exit when not found;
    return query select last_consumer, last_source;
  end loop;
end $$;


--
-- Name: FUNCTION history_routes(); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.history_routes() IS 'The routes that have rows in the history. It reads one row of each.';


--
-- Name: hold(text, integer, bigint[], smallint[], bigint[]); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.hold(queue_name text, lock_timeout_ms integer, positions bigint[], slots smallint[], tokens bigint[]) RETURNS text
    LANGUAGE plpgsql
    SET lock_timeout TO '0'
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  started timestamptz := clock_timestamp();
  held bigint[];
begin
  perform pg_catalog.set_config('lock_timeout', lock_timeout_ms::text, true);
  -- "For key share" lets the lease be renewed meanwhile. The rows are waited for and never skipped: an earlier owner may
  -- hold one, and later messages must not overtake it.
  with valid as materialized (
    select s.slot, s.lease_token from "tenant_7".slot s
     where s.queue = queue_name and s.leased_until > started
       and (s.slot, s.lease_token) in (select * from unnest(slots, tokens))
       for key share
  ), locked as materialized (
    select w.position from "tenant_7".waiting w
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
$$;


--
-- Name: FUNCTION hold(queue_name text, lock_timeout_ms integer, positions bigint[], slots smallint[], tokens bigint[]); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.hold(queue_name text, lock_timeout_ms integer, positions bigint[], slots smallint[], tokens bigint[]) IS 'Locks waiting messages at the start of the transaction that handles them. Null: all of them. Otherwise a JSON array of those that this worker no longer leases.';


--
-- Name: hold_copies(uuid[]); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.hold_copies(digests uuid[]) RETURNS text
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  places bigint[] := array(select m.position from "tenant_7".message m where m.digest = any (digests) and m.position is not null);
begin
  if cardinality(places) = 0 then
    return null;
  end if;
  -- A copy that is locked is being applied already. Only the worker of its slot may take a message out of the line of a key.
  return (select json_agg(json_build_array(c.digest, c.position::text, encode(c.fingerprint, 'hex'), c.fingerprint_mode,
                                           greatest(c.attempts - c.failed_deliveries, 0), c.source))
            from (select w.digest, w.position, w.fingerprint, w.fingerprint_mode, w.attempts, w.failed_deliveries, w.source
                    from "tenant_7".waiting w
                   where w.position = any (places) and w.failed_deliveries is not null
                     and w.state <> all ('{behind,quarantined,discarded}') and not w.holds_key
                     for update skip locked) c);
end $$;


--
-- Name: FUNCTION hold_copies(digests uuid[]); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.hold_copies(digests uuid[]) IS 'Locks the copies of these webhooks, and returns them as JSON. Null: there are none.';


--
-- Name: in_closed(uuid[]); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.in_closed(digests uuid[]) RETURNS uuid[]
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
begin
  -- The snapshot may be older than a rotation. Then this fails with 40001, and the next attempt gets a new snapshot.
  if pg_catalog.current_setting('transaction_isolation') not in ('read committed', 'read uncommitted') then
    perform from "tenant_7".retention_guard for share;
  end if;
  -- "any (digests)" is planned again in each call, which takes 15 us: longer than the search.
  if cardinality(digests) = 1 then
    return (select array_agg(m.digest) from "tenant_7".message_closed m where m.digest = digests[1]);
  end if;
  return (select array_agg(m.digest) from "tenant_7".message_closed m where m.digest = any (digests));
end
$$;


--
-- Name: FUNCTION in_closed(digests uuid[]); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.in_closed(digests uuid[]) IS 'Which of these messages are in the previous generation.';


--
-- Name: is_unclear(text, text, text); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.is_unclear(outcome text, code text, result text) RETURNS boolean
    LANGUAGE sql IMMUTABLE
    AS $$
  select case outcome when 'ambiguous' then true
                      when 'failed' then result is distinct from 'not accepted'
                      when 'expired' then code is not null
                      else code is not distinct from 'crashed' end
$$;


--
-- Name: FUNCTION is_unclear(outcome text, code text, result text); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.is_unclear(outcome text, code text, result text) IS 'Whether an attempt to send an effect may have arrived without a confirmation. Relays before 0.4.0 recorded a 500 as failed too, so a failure is a proof only with the result "not accepted".';


--
-- Name: iso_time(timestamp with time zone); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.iso_time(at timestamp with time zone) RETURNS text
    LANGUAGE sql STABLE
    RETURN to_char((at AT TIME ZONE 'UTC'::text), 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"'::text);


--
-- Name: FUNCTION iso_time(at timestamp with time zone); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.iso_time(at timestamp with time zone) IS 'The time of an effect that was given none. It tells a receiver that has deleted the effect''s id that a copy is late.';


--
-- Name: keep_effects(bigint[], text[], text, boolean); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.keep_effects(positions bigint[], outcomes text[], who text, is_lost boolean) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
declare
  ended_at timestamptz := clock_timestamp();
  e record;
begin
  -- Row by row, because Citus has no generic plan for an insert that selects.
  for e in
    select w.*, v.outcome, keeper.source as keeper,
           coalesce(w.fingerprint, (select f.fingerprint from "tenant_7".effect f where f.digest = w.digest), '') as print,
           (select k.shares_id from "tenant_7".effect_key k where k.digest = w.digest) as shares_id,
           case when v.outcome = 'sent' or is_lost then true
                else exists (select from "tenant_7".attempt a
                              where a.digest = w.digest and "tenant_7".is_unclear(a.outcome, a.code, a.result) offset 0) end as may_have_arrived
      from unnest(positions, outcomes) as v (position, outcome)
     cross join lateral (select w.* from "tenant_7".waiting w where w.position = v.position offset 0) w
     -- Consumers may share a destination, and each decides for its own effects and those of its corrections. The effects of a
     -- producer that is not a consumer enter the longest history.
     cross join lateral (select d.source, d.keeps_effects from "tenant_7".declared_route d
                          where d.consumer = w.queue
                            and (d.producer in (w.producer, split_part(w.producer, '#', 1))
                                 or d.keeps_effects and not exists (select from "tenant_7".retention r where r.consumer = w.producer offset 0))
                          order by d.producer in (w.producer, split_part(w.producer, '#', 1)) desc, d.keeps_effects desc,
                                   d.history_ms desc limit 1) keeper
     where keeper.keeps_effects and w.source <> '(resend)'
     order by w.position
  loop
    ended_at := ended_at + interval '1 microsecond';
    -- The row is there if the effect was requested again after the cleanup had deleted its id. What was erased stays erased.
    insert into "tenant_7".inbox_history as h
      (digest, handled_at, outcome, consumer, source, tenant, producer, message_id, message_key, message_type, message_time,
       handler_version, fingerprint_mode, fingerprint, payload_key_id, headers, payload, expires_at, ended_by, may_have_arrived, shares_id)
    values (e.digest, ended_at, e.outcome, e.queue, e.keeper, e.tenant, e.producer, e.message_id, e.message_key, e.message_type,
            e.message_time, '', coalesce(e.fingerprint_mode, ''), e.print, e.payload_key_id, e.headers, e.payload, e.expires_at, who,
            e.may_have_arrived, e.shares_id)
    on conflict (digest, source, fingerprint) do update
       set handled_at = excluded.handled_at, outcome = excluded.outcome, expires_at = excluded.expires_at, ended_by = excluded.ended_by,
           may_have_arrived = excluded.may_have_arrived, shares_id = excluded.shares_id,
           message_key = case when h.headers is not null then excluded.message_key end,
           message_type = case when h.headers is not null then excluded.message_type end,
           message_time = case when h.headers is not null then excluded.message_time end,
           payload_key_id = case when h.headers is not null then excluded.payload_key_id end,
           headers = case when h.headers is not null then excluded.headers end,
           payload = case when h.headers is not null then excluded.payload end
     where excluded.outcome = 'sent' or h.outcome <> 'sent';
  end loop;
end
$$;


--
-- Name: FUNCTION keep_effects(positions bigint[], outcomes text[], who text, is_lost boolean); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.keep_effects(positions bigint[], outcomes text[], who text, is_lost boolean) IS 'Adds effects that are ending to the histories of their destinations, in their order. Call it before their rows are deleted. Messages and resends are left out. is_lost: a relay has died with them in hand.';


--
-- Name: keep_history(text, text, text, text, uuid[], text[], text[], text[], bytea[], text[], text[], text[], text[], text[], bytea[], text[], text[]); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.keep_history(consumer_name text, source_name text, version text, how text, digests uuid[], tenants text[], producers text[], ids text[], prints bytea[], modes text[], keys text[], types text[], times text[], header_texts text[], payloads bytea[], key_ids text[], replaced text[]) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  began constant timestamptz := clock_timestamp();
  scope constant text := '/[(]scope[)][0-9a-f]+';
  m "tenant_7".inbox_history;
  first_digests uuid[];
  erased_prints bytea[];
begin
  -- Row by row, because an insert that selects would be planned for each message. Citus has no generic plan for it.
  for n in 1 .. cardinality(digests) loop
    m := (digests[n], began + (n - 1) * interval '1 microsecond', how, consumer_name, source_name, tenants[n], producers[n], ids[n], keys[n],
          types[n], times[n], version, modes[n], prints[n], key_ids[n], header_texts[n], payloads[n]);
    if how = 'applied' then
      -- The row is there if the message was ignored before, or if the route keeps no ids. What was erased stays erased.
      insert into "tenant_7".inbox_history as h
      values (m.digest, m.handled_at, m.outcome, m.consumer, m.source, m.tenant, m.producer, m.message_id, m.message_key, m.message_type,
              m.message_time, m.handler_version, m.fingerprint_mode, m.fingerprint, m.payload_key_id, m.headers, m.payload)
      on conflict (digest, source, fingerprint) do update
         set handled_at = excluded.handled_at, outcome = excluded.outcome, handler_version = excluded.handler_version,
             message_key = case when h.headers is not null then excluded.message_key end,
             message_type = case when h.headers is not null then excluded.message_type end,
             message_time = case when h.headers is not null then excluded.message_time end,
             payload_key_id = case when h.headers is not null then excluded.payload_key_id end,
             headers = case when h.headers is not null then excluded.headers end,
             payload = case when h.headers is not null then excluded.payload end;
    -- The repeat of an erased message may differ from it, or come by another route. The scope tells events with one id apart.
    elsif not exists (select from "tenant_7".inbox_history h
                       where h.digest = m.digest and h.headers is null
                         and substring(h.fingerprint_mode, scope) is not distinct from substring(m.fingerprint_mode, scope)) then
      insert into "tenant_7".inbox_history
      values (m.digest, m.handled_at, m.outcome, m.consumer, m.source, m.tenant, m.producer, m.message_id, m.message_key, m.message_type,
              m.message_time, m.handler_version, m.fingerprint_mode, m.fingerprint, m.payload_key_id, m.headers, m.payload)
      on conflict (digest, source, fingerprint) do nothing;
    end if;
  end loop;
  if how = 'applied' and cardinality(replaced) > 0 then
    first_digests := array(select left(r, 32)::uuid from unnest(replaced) r);
    with gone as (
      delete from "tenant_7".inbox_history h
       where h.digest = any (first_digests) and h.source || '' = source_name and h.outcome = 'ignored'
         and replace(h.digest::text, '-', '') || h.fingerprint_mode = any (replaced)
      returning h.fingerprint, h.headers is null as is_erased
    )
    select array_agg(g.fingerprint) into erased_prints from gone g where g.is_erased;
    if erased_prints is not null then
      update "tenant_7".inbox_history h
         set payload = null, headers = null, payload_key_id = null, message_key = null, message_type = null, message_time = null
       where h.digest = any (digests) and h.outcome = 'applied' and h.fingerprint = any (erased_prints);
    end if;
  end if;
end $$;


--
-- Name: FUNCTION keep_history(consumer_name text, source_name text, version text, how text, digests uuid[], tenants text[], producers text[], ids text[], prints bytea[], modes text[], keys text[], types text[], times text[], header_texts text[], payloads bytea[], key_ids text[], replaced text[]); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.keep_history(consumer_name text, source_name text, version text, how text, digests uuid[], tenants text[], producers text[], ids text[], prints bytea[], modes text[], keys text[], types text[], times text[], header_texts text[], payloads bytea[], key_ids text[], replaced text[]) IS 'Adds messages to the history, in their order. replaced: the digest and the mode under which each may have been ignored, if it has a second id now.';


--
-- Name: keeps_effects(text); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.keeps_effects(queue_name text) RETURNS boolean
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
begin
  -- A role that was made for an early release may have rights on only some tables.
  if not pg_catalog.has_table_privilege('"tenant_7".declared_route', 'select') then
    return false;
  end if;
  return exists (select from "tenant_7".declared_route d where d.keeps_effects and d.consumer = coalesce(queue_name, d.consumer));
end
$$;


--
-- Name: FUNCTION keeps_effects(queue_name text); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.keeps_effects(queue_name text) IS 'Whether a destination has a history, or with null, whether any has.';


--
-- Name: leave_to_relay(record, boolean); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.leave_to_relay(effect record, is_pending boolean) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
declare
  new_id constant uuid := gen_random_uuid();
begin
  if is_pending or effect.holds_key then
    insert into "tenant_7".cancellation (id, position, queue, slot, pending, tenant, message_key)
    values (new_id, effect.position, effect.queue, effect.slot, is_pending, effect.tenant, effect.message_key);
  end if;
end
$$;


--
-- Name: FUNCTION leave_to_relay(effect record, is_pending boolean); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.leave_to_relay(effect record, is_pending boolean) IS 'Notes what is left to do after a cancellation or a replacement, if anything.';


--
-- Name: lock_entities(text, integer, text[], text[]); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.lock_entities(consumer_name text, lock_timeout_ms integer, tenants text[], entities text[]) RETURNS text
    LANGUAGE plpgsql
    SET lock_timeout TO '0'
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
begin
  -- The "set" clause above restores the caller's own lock_timeout when the function returns.
  perform pg_catalog.set_config('lock_timeout', lock_timeout_ms::text, true);
  -- Everyone first inserts and then locks, both in this order, so that overlapping batches cannot deadlock.
  insert into "tenant_7".entity (consumer, tenant, entity)
  select consumer_name, c.tenant, c.entity
    from unnest(tenants, entities) as c (tenant, entity)
   order by c.tenant collate "C", c.entity collate "C"
  on conflict (consumer, tenant, entity) do nothing;
  -- "lateral" searches the index for each entity. A join was planned while the table was small, and read all of it later.
  return (
    select json_agg(e.version::text order by c.n)
      from (select g.tenant, g.entity, g.n
              from unnest(tenants, entities) with ordinality as g (tenant, entity, n)
             order by g.tenant collate "C", g.entity collate "C") c
     cross join lateral (select e.version from "tenant_7".entity e
                          where e.consumer = consumer_name and e.tenant = c.tenant and e.entity = c.entity
                            for no key update) e);
end
$$;


--
-- Name: FUNCTION lock_entities(consumer_name text, lock_timeout_ms integer, tenants text[], entities text[]); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.lock_entities(consumer_name text, lock_timeout_ms integer, tenants text[], entities text[]) IS 'Locks entities until the transaction ends, and returns their versions in the given order: a JSON array of texts, with null for an entity of which nothing is applied.';


--
-- Name: lock_to_send(bigint[]); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.lock_to_send(positions bigint[]) RETURNS bigint[]
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  looked_at constant timestamptz := clock_timestamp();
  locked bigint[];
begin
  -- Whoever cancels one of these effects waits for the commit of the lease, and then sees that it is in hand.
  locked := array(select w.position from "tenant_7".waiting w
                   where w.position = any (positions) and (w.state = 'ready' or w.due_at <= looked_at)
                     for key share skip locked);
  if cardinality(locked) = cardinality(positions) then
    return positions;
  end if;
  -- The cancellation may be rolled back, so later effects of the key must not overtake this one.
  return (select array_agg(f.position)
            from (select w.position, bool_and(w.position = any (locked))
                           over (partition by w.tenant, coalesce(w.message_key, w.digest::text) order by w.position) as free
                    from "tenant_7".waiting w where w.position = any (positions)) f
           where f.free);
end
$$;


--
-- Name: FUNCTION lock_to_send(positions bigint[]); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.lock_to_send(positions bigint[]) IS 'Locks effects that are about to be handed out. Leaves out those that are being cancelled or replaced, and later ones with their keys. Null: none is left.';


--
-- Name: lock_unsent(text, text, uuid, text); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.lock_unsent(proof text, queue_name text, identity uuid, bundled_id text, OUT standing text, OUT unclear boolean, OUT is_lost boolean, OUT effect record) RETURNS record
    LANGUAGE plpgsql
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  at_position bigint;
  is_sent boolean;
begin
  if proof <> transaction_timestamp()::text then
    raise exception 'Two statements ran in two transactions.' using errcode = '25P01';
  end if;
  if bundled_id is not null and not exists (select from "tenant_7".effect f where f.digest = identity) then
    perform "tenant_7".unbundle(queue_name, identity, bundled_id);
  end if;
  select f.position into at_position from "tenant_7".effect f where f.digest = identity;
  if not found then
    standing := 'unknown';
    return;
  end if;
  begin
    -- The first round has no lock. A relay that records its outcomes would wait for it.
    for round in 1..2 loop
      if round = 2 then
        -- In the order in which decisions lock them.
        perform from "tenant_7".quarantine q where q.position = any (array[at_position]) and q.status = 'open' order by q.position for update;
        perform from "tenant_7".waiting w where w.position = at_position for update;
      end if;
      select w.* into effect from "tenant_7".waiting w where w.position = at_position and w.state <> 'discarded';
      standing := case when found then 'locked' else 'ended' end;
      exit when standing = 'ended';
      if at_position = any ("tenant_7".hand_of(queue_name, effect.slot)) then
        standing := 'in-hand';
        raise exception 'Releases the locks.' using errcode = 'TI001';
      end if;
    end loop;
    if standing = 'locked' and (effect.state = 'ready' or effect.due_at <= clock_timestamp())
       and pg_catalog.current_setting('transaction_isolation') not in ('read committed', 'read uncommitted') then
      -- This snapshot does not show a newer lease. Locking the slot fails if there is one.
      begin
        perform from "tenant_7".slot s where s.queue = queue_name and s.slot = effect.slot for share nowait;
        raise exception 'Releases the lock.' using errcode = 'TI001';
      exception
        when sqlstate 'TI001' then null;
        when lock_not_available then raise exception 'A relay is taking this effect.' using errcode = '40001';
      end;
    end if;
  exception when sqlstate 'TI001' then
    return;
  end;
  is_lost := exists (select from "tenant_7".slot s where s.queue = queue_name and s.slot = effect.slot and at_position = any (s.lost));
  select bool_or(a.outcome = 'sent'), is_lost or coalesce(bool_or("tenant_7".is_unclear(a.outcome, a.code, a.result)), false)
    into is_sent, unclear
    from "tenant_7".attempt a where a.digest = identity;
  if is_sent then
    standing := 'sent';
  end if;
end
$$;


--
-- Name: FUNCTION lock_unsent(proof text, queue_name text, identity uuid, bundled_id text, OUT standing text, OUT unclear boolean, OUT is_lost boolean, OUT effect record); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.lock_unsent(proof text, queue_name text, identity uuid, bundled_id text, OUT standing text, OUT unclear boolean, OUT is_lost boolean, OUT effect record) IS 'Where an effect stands: unknown, sent, ended without a confirmation, in-hand, or locked, so that no relay can take it. unclear: an attempt may have arrived. bundled_id: its id, if it may be in a bundle.';


--
-- Name: look(text, smallint, integer, bigint, timestamp with time zone); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.look(queue_name text, slot_number smallint, most integer, from_position bigint, from_time timestamp with time zone, OUT positions bigint[], OUT first_ready bigint, OUT first_due timestamp with time zone) RETURNS record
    LANGUAGE sql
    AS $$
  select * from "tenant_7".look_for(queue_name, slot_number, most, from_position, from_time, null)
$$;


--
-- Name: FUNCTION look(queue_name text, slot_number smallint, most integer, from_position bigint, from_time timestamp with time zone, OUT positions bigint[], OUT first_ready bigint, OUT first_due timestamp with time zone); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.look(queue_name text, slot_number smallint, most integer, from_position bigint, from_time timestamp with time zone, OUT positions bigint[], OUT first_ready bigint, OUT first_due timestamp with time zone) IS 'What can be handled now in a slot that the caller has locked. Null: nothing. Empty: there is more to look through. Messages whose key waits are moved behind it, once.';


--
-- Name: look_again(bigint[]); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.look_again(positions bigint[]) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  looked_at timestamptz;
  parked record;
begin
  -- Everyone who locks several slots does so in this order.
  perform from "tenant_7".slot s
    where (s.queue, s.slot) in (select w.queue, w.slot from "tenant_7".waiting w where w.position = any (positions))
    order by s.queue, s.slot for no key update;
  looked_at := clock_timestamp();
  update "tenant_7".slot s
     set ready_from = least(s.ready_from, moved.first), next_ready = least(s.next_ready, moved.first),
         due_from = least(s.due_from, moved.due), next_due = least(s.next_due, moved.due)
    from (select w.queue, w.slot, min(w.position) filter (where w.state = 'ready') as first, min(w.due_at) as due
            from "tenant_7".waiting w where w.position = any (positions) group by w.queue, w.slot) moved
   where s.queue = moved.queue and s.slot = moved.slot;
  for parked in
    select distinct w.queue, w.tenant, w.message_key from "tenant_7".waiting w
     where w.position = any (positions)
       and (select k.due_at from "tenant_7".parked_key k
             where k.queue = w.queue and k.tenant = w.tenant and k.message_key = w.message_key) > looked_at
  loop
    update "tenant_7".parked_key k set due_at = looked_at
     where k.queue = parked.queue and k.tenant = parked.tenant and k.message_key = parked.message_key and k.due_at > looked_at;
  end loop;
end
$$;


--
-- Name: FUNCTION look_again(positions bigint[]); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.look_again(positions bigint[]) IS 'Makes workers look at these messages and their keys again. For everyone who changes a waiting message outside the worker that leases its slot: decisions, repairs, and "retry now". Call it after the change, in the same transaction.';


--
-- Name: look_for(text, smallint, integer, bigint, timestamp with time zone, text[]); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.look_for(queue_name text, slot_number smallint, most integer, from_position bigint, from_time timestamp with time zone, sources text[], OUT positions bigint[], OUT first_ready bigint, OUT first_due timestamp with time zone) RETURNS record
    LANGUAGE plpgsql
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  looked_at timestamptz := clock_timestamp();
  later timestamptz := looked_at + interval '10 seconds';
  start bigint := from_position;
  keys integer := 0;
  -- Each parked key costs three statements, so not many more are moved on than can be taken.
  most_keys constant integer := least(500, greatest(32, 2 * most));
  parked record;
  seen record;
  blocked bigint[];
  passed text[];
begin
  -- Effects have no sources. For them, the list names the tenants to pass over.
  if starts_with(queue_name, '>') then
    passed := sources;
    sources := null;
  end if;
  for parked in
    select k.tenant, k.message_key, k.due_at from "tenant_7".parked_key k
     where k.queue = queue_name and k.slot = slot_number and k.due_at >= from_time and k.due_at <= looked_at
       and k.due_at < 'infinity'
     order by k.due_at limit most_keys
  loop
    keys := keys + 1;
    first_due := coalesce(first_due, parked.due_at);
    start := least(start, "tenant_7".advance_key(queue_name, parked.tenant, parked.message_key));
    if sources is not null then
      -- It is the turn of another handler, which may not be running. The key is due again once that one takes the message.
      update "tenant_7".parked_key k set due_at = later
       where k.queue = queue_name and k.tenant = parked.tenant and k.message_key = parked.message_key and k.due_at <= looked_at
         and (select w.source <> all (sources) and w.state in ('ready', 'scheduled') from "tenant_7".waiting w
               where w.queue = queue_name and w.message_key = parked.message_key and w.holds_key
                 and w.tenant between parked.tenant and parked.tenant
               order by w.tenant, w.position limit 1);
    end if;
  end loop;
  if keys = most_keys then
    -- Keys that could not move on make room for others.
    update "tenant_7".parked_key k set due_at = looked_at
     where k.queue = queue_name and k.slot = slot_number and k.due_at >= from_time and k.due_at <= parked.due_at
       and k.due_at < 'infinity';
  end if;
  if start < from_position then
    first_ready := start;
  end if;
  for round in 1..20 loop
    if passed is not null then
      -- As the next case. A key belongs to one tenant, so no effect overtakes another of its key. The marks are those of all tenants.
      -- By waiting_tenant, in the gaps between the passed names, so that their effects are not read. name || chr(1) is the next name.
      with effects as not materialized (
        select w.tenant, coalesce(w.due_at, '-infinity') as due, w.position from "tenant_7".waiting w
         where w.queue = queue_name and w.slot = slot_number and w.state in ('ready', 'scheduled') and starts_with(w.queue, '>')
      ), gaps as (
        select lag(p.name || chr(1), 1, '') over (order by p.name collate "C") as low, p.name as high
          from unnest(array_append(passed, null)) as p (name)
      ), tenants as (
        select distinct t.tenant from gaps g
         cross join lateral (
           (select e.tenant from effects e where e.tenant >= g.low and e.tenant < g.high and e.due <= looked_at
             order by e.tenant, e.due limit most)
           union all
           (select e.tenant from effects e where e.tenant >= g.low and g.high is null and e.due <= looked_at
             order by e.tenant, e.due limit most)) t
      ), chosen as (
        select c.position from tenants t
         cross join lateral (
           (select e.position from effects e
             where e.tenant = t.tenant and e.due > '-infinity' and e.due >= from_time and e.due <= looked_at
             order by e.due, e.position limit most)
           union all
           -- The ready ones. With "due =", the planner could get the order from the primary key, and read the backlog.
           (select e.position from effects e where e.tenant = t.tenant and e.due <= '-infinity' and e.position >= start
             order by e.due, e.position limit most)) c
         where c.position < coalesce((select b.position from "tenant_7".effect_bundle b where b.queue = queue_name
                                       order by b.position limit 1), 9223372036854775807)
         order by 1 limit most
      )
      select (select array_agg(c.position) from chosen c) as positions,
             (select w.position from "tenant_7".waiting w
               where w.queue = queue_name and w.state = 'ready' and (w.slot, w.position) >= (slot_number, start) and w.slot <= slot_number
               order by w.slot, w.position limit 1) as ready,
             (select w.due_at from "tenant_7".waiting w
               where w.queue = queue_name and w.slot = slot_number and w.state = 'scheduled'
                 and w.due_at >= from_time and w.due_at <= looked_at
               order by w.due_at limit 1) as due
        into seen;
    elsif sources is null then
      -- In one snapshot with the first bundle, because an effect in it may have the same key, and goes first.
      with due as materialized (
        select w.position, w.due_at from "tenant_7".waiting w
         where w.queue = queue_name and w.slot = slot_number and w.state = 'scheduled'
           and w.due_at >= from_time and w.due_at <= looked_at
         order by w.due_at limit most
      ), ready as materialized (
        select w.position from "tenant_7".waiting w
         where w.queue = queue_name and w.state = 'ready' and (w.slot, w.position) >= (slot_number, start) and w.slot <= slot_number
         order by w.slot, w.position limit most
      ), chosen as (
        select c.position from (select due.position from due union all select ready.position from ready) c
         where c.position < coalesce((select b.position from "tenant_7".effect_bundle b where b.queue = queue_name
                                       order by b.position limit 1), 9223372036854775807)
         order by 1 limit most
      )
      select (select array_agg(c.position) from chosen c) as positions, (select min(r.position) from ready r) as ready,
             (select min(d.due_at) from due d) as due
        into seen;
    else
      -- By waiting_source, so that the backlog of another source is not read. The marks are those of all sources.
      with chosen as (
        select c.position from unnest(sources) as s (name)
         cross join lateral (
           (select w.position from "tenant_7".waiting w
             where w.queue = queue_name and w.source = s.name and w.slot = slot_number and w.state in ('ready', 'scheduled') and not starts_with(w.queue, '>')
               and w.due_at >= from_time and w.due_at <= looked_at
             order by w.due_at limit most)
           union all
           (select w.position from "tenant_7".waiting w
             where w.queue = queue_name and w.source = s.name and w.slot = slot_number and w.state in ('ready', 'scheduled') and not starts_with(w.queue, '>')
               and w.due_at is null and w.position >= start
             order by w.due_at, w.position limit most)) c
         order by 1 limit most
      )
      select (select array_agg(c.position) from chosen c) as positions,
             (select w.position from "tenant_7".waiting w
               where w.queue = queue_name and w.state = 'ready' and (w.slot, w.position) >= (slot_number, start) and w.slot <= slot_number
               order by w.slot, w.position limit 1) as ready,
             (select w.due_at from "tenant_7".waiting w
               where w.queue = queue_name and w.slot = slot_number and w.state = 'scheduled'
                 and w.due_at >= from_time and w.due_at <= looked_at
               order by w.due_at limit 1) as due
        into seen;
      -- An earlier message of another source goes first, even if nothing has failed. So it begins to hold its key.
      -- One probe of waiting_key for each key. Only that index has "position + 0".
      update "tenant_7".waiting w set holds_key = true
       where w.position = any (array(
         select e.position
           from (select o.tenant, o.message_key, max(o.position) as last from "tenant_7".waiting o
                  where o.position = any (seen.positions) and o.state || '' = 'ready' and o.message_key || '' is not null
                  group by o.tenant, o.message_key) k
          cross join lateral (
            select o.position from "tenant_7".waiting o
             where o.queue = queue_name and o.message_key = k.message_key and o.tenant = k.tenant
               and o.position + 0 >= start and o.position + 0 < k.last
               and o.state in ('ready', 'scheduled') and not starts_with(o.queue, '>')
               and o.state || '' = 'ready' and o.source <> all (sources) and not o.holds_key
             order by o.position + 0 offset 0) e))
         and not w.holds_key;
    end if;
    positions := seen.positions;
    first_ready := least(first_ready, seen.ready);
    first_due := least(first_due, seen.due);
    -- One probe of an index that is empty while nothing fails.
    if positions is null or not exists (select from "tenant_7".waiting w where w.queue = queue_name and w.holds_key) then
      return;
    end if;
    -- One probe of waiting_line for each key, which ends at the last chosen message, however long the line is.
    with lines as materialized (
      select o.tenant, o.message_key, array_agg(o.position) as chosen, max(o.position) as last
        from "tenant_7".waiting o
       where o.position = any (positions) and o.message_key is not null
       group by o.tenant, o.message_key
    ), obstacles as materialized (
      select l.chosen,
             (select w.position from "tenant_7".waiting w
               where w.queue = queue_name and w.message_key = l.message_key and w.holds_key
                 and w.tenant >= l.tenant and (w.tenant, w.position) < (l.tenant, l.last)
                 and (w.state <> 'ready' or w.source <> all (sources)) and w.position <> all (l.chosen)
               order by w.tenant, w.position limit 1) as position
        from lines l
    )
    select array_agg(c.position) into blocked
      from obstacles o cross join unnest(o.chosen) as c (position)
     where c.position > o.position;
    for parked in
      select distinct o.tenant, o.message_key from "tenant_7".waiting o where o.position = any (positions) and o.holds_key::int = 1
    loop
      update "tenant_7".parked_key k set due_at = looked_at
       where k.queue = queue_name and k.tenant = parked.tenant and k.message_key = parked.message_key
         and k.due_at > looked_at;
    end loop;
    if blocked is null then
      return;
    end if;
    -- Rows that a worker with an earlier lease still has in its transaction are left out, not waited for.
    with free as (
      select b.position from "tenant_7".waiting b where b.position = any (blocked) for update skip locked
    ), turned as (
      update "tenant_7".waiting w set state = 'behind', due_at = null, holds_key = true
       where w.position = any (array(select free.position from free))
      returning w.tenant, w.message_key
    )
    insert into "tenant_7".parked_key (queue, tenant, message_key, slot, due_at)
    select distinct queue_name, t.tenant, t.message_key, slot_number, looked_at from turned t
    on conflict (queue, tenant, message_key) do nothing;
    positions := array(select unnest(positions) except select unnest(blocked));
    if cardinality(positions) > 0 then
      return;
    end if;
  end loop;
end
$$;


--
-- Name: FUNCTION look_for(queue_name text, slot_number smallint, most integer, from_position bigint, from_time timestamp with time zone, sources text[], OUT positions bigint[], OUT first_ready bigint, OUT first_due timestamp with time zone); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.look_for(queue_name text, slot_number smallint, most integer, from_position bigint, from_time timestamp with time zone, sources text[], OUT positions bigint[], OUT first_ready bigint, OUT first_due timestamp with time zone) IS 'What can be handled now in a slot that the caller has locked, of these sources or of all (null). For a destination, sources names the tenants to pass over. Null: nothing. Empty: there is more to look through. Messages whose key waits are moved behind it, once.';


--
-- Name: marks_can_move(text, timestamp with time zone, xid8, timestamp with time zone, timestamp with time zone, xid8); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.marks_can_move(queue_name text, next_at timestamp with time zone, next_xmax xid8, taken_at timestamp with time zone, looked_at timestamp with time zone, oldest xid8) RETURNS boolean
    LANGUAGE sql STABLE
    RETURN ((next_at < (looked_at - '00:00:02'::interval)) AND (next_at < (taken_at + '00:00:04'::interval)) AND ((NOT starts_with(queue_name, '>'::text)) OR (next_xmax <= oldest)));


--
-- Name: FUNCTION marks_can_move(queue_name text, next_at timestamp with time zone, next_xmax xid8, taken_at timestamp with time zone, looked_at timestamp with time zone, oldest xid8); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.marks_can_move(queue_name text, next_at timestamp with time zone, next_xmax xid8, taken_at timestamp with time zone, looked_at timestamp with time zone, oldest xid8) IS 'Whether an idle slot should be searched so that its marks move past everything that was settled. This is so twice after it was last taken.';


--
-- Name: meet_copy(uuid[]); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.meet_copy(digests uuid[]) RETURNS text
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET lock_timeout TO '1000'
    AS $$
declare
  places bigint[] := array(select m.position from "tenant_7".message m where m.digest = any (digests) and m.position is not null);
  now_at timestamptz := clock_timestamp();
  later timestamptz := now_at + interval '10 minutes';
  entry record;
begin
  if cardinality(places) = 0 then
    return null;
  end if;
  -- An operator who decides about the entry locks it too, so only one of the two finds it open.
  select q.id, q.position, q.attempts, q.failed_deliveries into entry from "tenant_7".quarantine q
   where q.digest = any (digests) and q.position + 0 = any (places) and q.status || '' = 'open'
     and q.failed_deliveries is not null and q.decision_id is null
   order by q.id + 0 limit 1 for update;
  if found then
    delete from "tenant_7".quarantine q where q.id = entry.id;
    update "tenant_7".waiting w
       set state = 'scheduled', due_at = later, attempts = entry.attempts, failed_deliveries = entry.failed_deliveries,
           last_code = 'webhook-failing'
     where w.position = entry.position;
    return 'reopened';
  end if;
  -- A worker is applying a copy if it leases its slot. A probe of a handler that fails or refuses everything promises nothing.
  return (select 'awaited' from "tenant_7".waiting w
           where w.position = any (places) and w.failed_deliveries is not null and w.state || '' in ('ready', 'scheduled')
             and not exists (select from "tenant_7".parked_key k
                              where k.queue = w.queue and k.tenant = w.tenant and k.message_key = w.message_key offset 0)
             and (w.last_code || '' = 'consumer-failing'
                  or not exists (select from "tenant_7".slot s
                                  where s.queue = w.queue and s.slot = w.slot and s.leased_until > now_at offset 0))
           limit 1);
end
$$;


--
-- Name: FUNCTION meet_copy(digests uuid[]); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.meet_copy(digests uuid[]) IS 'For a repeat that has found its webhook stored. reopened: a worker had moved the copy to quarantine, and it waits for its sender again. awaited: it is a copy that the sender must repeat. Null: the sender may stop.';


--
-- Name: new_positions(integer); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.new_positions(amount integer) RETURNS bigint[]
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
begin
  -- The transaction gets its number before its positions. So whoever waits for all transactions of a moment also waits for
  -- all positions that were given out by then.
  perform pg_catalog.pg_current_xact_id();
  if amount <= 1024 then
    return array[nextval('"tenant_7".position')];
  end if;
  return array(select nextval('"tenant_7".position') from generate_series(1, (amount + 1023) / 1024));
end
$$;


--
-- Name: FUNCTION new_positions(amount integer); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.new_positions(amount integer) IS 'The first positions of as many blocks as are needed. See position_in.';


--
-- Name: not_new(uuid[], bytea[], text[], uuid[], uuid[], boolean); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.not_new(digests uuid[], fingerprints bytea[], modes text[], claimed uuid[], late uuid[], closed boolean) RETURNS text
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
begin
  -- A function of its own: its statement has a newer snapshot, which sees what the insert waited for.
  if closed then
    return (
      select json_agg(json_build_array(
               c.digest, m.tenant, m.producer, m.message_id,
               encode(coalesce(r.repaired_fingerprint, m.fingerprint), 'hex'), coalesce(r.repaired_mode, m.fingerprint_mode),
               m.processed_at is not null, m.digest is null and c.digest = any (late) is true))
        from unnest(digests, fingerprints, modes) as c (digest, fingerprint, mode)
        left join lateral (select m.* from "tenant_7".ledger m where m.digest = c.digest offset 0) m on true
        left join lateral (
          select q.repaired_fingerprint, q.repaired_mode from "tenant_7".quarantine q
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
        left join lateral (select m.* from "tenant_7".message m where m.digest = c.digest offset 0) m on true
        left join lateral (
          select q.repaired_fingerprint, q.repaired_mode from "tenant_7".quarantine q
           where m.fingerprint <> c.fingerprint and q.repaired_digest = c.digest
             and q.repaired_fingerprint = c.fingerprint and q.repaired_mode = c.mode
           limit 1) r on true
       where claimed is null or c.digest <> all (claimed));
  end if;
end
$$;


--
-- Name: FUNCTION not_new(digests uuid[], fingerprints bytea[], modes text[], claimed uuid[], late uuid[], closed boolean); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.not_new(digests uuid[], fingerprints bytea[], modes text[], claimed uuid[], late uuid[], closed boolean) IS 'What the ledger holds for messages that could not be claimed, and whether they are late: a JSON array of rows.';


--
-- Name: old_history(); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.old_history() RETURNS TABLE(consumer text, source text, before timestamp with time zone, messages bigint)
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET enable_sort TO 'off'
    AS $$
declare
  route record;
  window_ms bigint;
  cut timestamptz;
begin
  -- A role with rights on only some tables cleans up the rest.
  if not pg_catalog.has_table_privilege('"tenant_7".inbox_history', 'select') then
    return;
  end if;
  for route in select * from "tenant_7".history_routes() loop
    -- A process may have died before it reported its routes.
    select coalesce((select d.history_ms from "tenant_7".declared_route d where d.consumer = route.consumer and d.source = route.source),
                    (select r.window_ms from "tenant_7".retention r where r.consumer = route.consumer and r.producer = ''))
      into window_ms;
    cut := clock_timestamp() - window_ms * interval '1 millisecond';
    select route.consumer, route.source, cut into consumer, source, before;
    select count(*) into messages
      from (select from "tenant_7".inbox_history h
             where h.consumer = route.consumer and h.source = route.source and h.handled_at < cut order by h.handled_at offset 0) o;
    if messages > 0 then
      return next;
    end if;
  end loop;
end $$;


--
-- Name: FUNCTION old_history(); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.old_history() IS 'How many rows of the history of each route are older than its window.';


--
-- Name: park_keys(bigint[]); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.park_keys(positions bigint[]) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  looked_at timestamptz := clock_timestamp();
begin
  insert into "tenant_7".parked_key as k (queue, tenant, message_key, slot, due_at)
  select distinct on (w.queue, w.tenant, w.message_key)
         w.queue, w.tenant, w.message_key, w.slot, coalesce(w.due_at, looked_at)
    from "tenant_7".waiting w
   where w.position = any (positions) and w.holds_key::int = 1
   order by w.queue, w.tenant, w.message_key, w.position
  on conflict (queue, tenant, message_key) do update set due_at = least(k.due_at, excluded.due_at);
end
$$;


--
-- Name: FUNCTION park_keys(positions bigint[]); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.park_keys(positions bigint[]) IS 'Parks the keys of failed messages that hold them, in the transaction that records the failure.';


--
-- Name: position_in(bigint[], bigint); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.position_in(blocks bigint[], n bigint) RETURNS bigint
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    RETURN ((blocks)[((((n - 1) / 1024) + 1))::integer] + ((n - 1) % (1024)::bigint));


--
-- Name: FUNCTION position_in(blocks bigint[], n bigint); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.position_in(blocks bigint[], n bigint) IS 'The nth position in blocks of 1,024, counted from 1.';


--
-- Name: publish_horizon(); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.publish_horizon() RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
declare
  wanted bigint;
begin
  -- Locked until the commit, so that the mark of an earlier change never follows that of a later one.
  select g.mark into wanted from "tenant_7".retention_guard g for share;
  if wanted > 0 and pg_catalog.pg_sequence_last_value('"tenant_7".horizon_mark'::regclass) is distinct from wanted then
    perform pg_catalog.setval('"tenant_7".horizon_mark'::regclass, wanted);
  end if;
end
$$;


--
-- Name: FUNCTION publish_horizon(); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.publish_horizon() IS 'Tells all claims about the last committed change of a horizon. At read committed, in a transaction after that of the change, and before each deletion.';


--
-- Name: quarantine_conflicts(bigint[]); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.quarantine_conflicts(positions bigint[]) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  now_at timestamptz := clock_timestamp();
begin
  update "tenant_7".waiting w
     set state = 'quarantined', fingerprint = coalesce(substr(sha256(w.payload), 1, 16), ''), last_failed_at = now_at,
         last_code = 'effect-conflict', last_error = 'The effect was requested before with another payload.'
   where w.position = any (positions);
  perform "tenant_7".quarantine_effects(
    positions, array_fill('1658ad98369d68f8'::text, array[cardinality(positions)]),
    array_fill('The effect was requested before with another payload.'::text, array[cardinality(positions)]));
end
$$;


--
-- Name: FUNCTION quarantine_conflicts(positions bigint[]); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.quarantine_conflicts(positions bigint[]) IS 'Quarantines effects whose id was used before with another payload. Later effects with the same key do not wait for them.';


--
-- Name: quarantine_effects(bigint[], text[], text[]); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.quarantine_effects(positions bigint[], groups text[], shapes text[]) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  -- Taken first: on Citus the statement below runs on another server, which has numbers of its own.
  ids bigint[] := array(select nextval('"tenant_7".quarantine_id_seq') from generate_series(1, cardinality(positions)));
begin
  insert into "tenant_7".quarantine as q
    (id, position, digest, first_failed_at, attempts, payload_bytes, queue, tenant, producer, message_id, message_key,
     message_type, fingerprint, fingerprint_mode, code, error, error_shape, error_group, previous_id)
  overriding system value
  select v.id, w.position, w.digest, coalesce(tried.first_at, clock_timestamp()), tried.attempts,
         greatest(coalesce(octet_length(w.payload), 0) - case when w.payload_key_id is null then 0 else 29 end, 0),
         w.queue, w.tenant, w.producer, w.message_id, w.message_key, w.message_type, coalesce(w.fingerprint, f.fingerprint, ''),
         'b', coalesce(w.last_code, ''), coalesce(w.last_error, ''), v.shape, v.name,
         (select max(p.id + 0) from "tenant_7".quarantine p where p.digest = w.digest and p.position = w.position)
    from unnest(ids, positions, groups, shapes) as v (id, position, name, shape)
   cross join lateral (select w.* from "tenant_7".waiting w where w.position = v.position offset 0) w
    left join lateral (select f.fingerprint from "tenant_7".effect f where f.digest = w.digest offset 0) f on true
    left join lateral (select count(*)::int as attempts, min(a.at) as first_at from "tenant_7".attempt a
                        where a.digest = w.digest and a.position = w.position) tried on true
   order by w.position
  on conflict (digest, fingerprint) where status = 'open' and digest is not null
  do update set deliveries = least(q.deliveries, 2147483646) + 1, last_failed_at = excluded.last_failed_at;
  -- What was quarantined before with the same body needs no second one.
  delete from "tenant_7".waiting w
   where w.position = any (positions)
     and not exists (select from "tenant_7".quarantine q where q.position = any (array[w.position]) and q.status = 'open'
                      order by q.position offset 0);
end
$$;


--
-- Name: FUNCTION quarantine_effects(positions bigint[], groups text[], shapes text[]); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.quarantine_effects(positions bigint[], groups text[], shapes text[]) IS 'Writes the reason for effects that were just quarantined. groups and shapes: of their errors.';


--
-- Name: raise_mark(); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.raise_mark() RETURNS bigint
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
declare
  published constant bigint := pg_catalog.pg_sequence_last_value('"tenant_7".horizon_mark'::regclass);
  latest bigint;
  raised bigint;
begin
  select ceil(extract(epoch from max(r.horizon)) * 1000)::bigint into latest
    from "tenant_7".retention r where r.horizon > '-infinity';
  update "tenant_7".retention_guard g set mark = greatest(g.mark + 1, published + 1, latest) returning g.mark into raised;
  return raised;
end
$$;


--
-- Name: FUNCTION raise_mark(); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.raise_mark() IS 'Gives each change of a horizon a new mark: not before any horizon, and above what a rotation left that was rolled back.';


--
-- Name: raise_sequence(regclass, bigint); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.raise_sequence(name regclass, used bigint) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
begin
  if coalesce(used, 0) <= coalesce(pg_catalog.pg_sequence_last_value(name), 0) then
    return;
  end if;
  if not pg_catalog.has_sequence_privilege(name, 'update') then
    raise exception 'The sequence % is behind its tables, as after logical replication. Run as the owner of the tables: inbox migrate', name
      using errcode = 'object_not_in_prerequisite_state';
  end if;
  -- One at a time, so that no process sets back what another one has raised and used.
  perform pg_catalog.pg_advisory_xact_lock(pg_catalog.hashtextextended('transactional-inbox sequences', 0));
  if used > coalesce(pg_catalog.pg_sequence_last_value(name), 0) then
    perform pg_catalog.setval(name, used);
  end if;
end
$$;


--
-- Name: FUNCTION raise_sequence(name regclass, used bigint); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.raise_sequence(name regclass, used bigint) IS 'Raises a sequence to a value that was read from a table before.';


--
-- Name: raise_sequences(); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.raise_sequences() RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  newest_xid constant xid8 := pg_catalog.pg_snapshot_xmax(pg_catalog.pg_current_snapshot());
  foreign_xid constant xid8 := (newest_xid::text::numeric + 100000)::text::xid8;
  last_position bigint;
  used record;
begin
  -- A role without the documented rights must still get to inbox doctor, which names the missing ones.
  if pg_catalog.current_setting('transaction_read_only')::boolean
     or not pg_catalog.has_table_privilege('"tenant_7".waiting', 'insert')
     or not (select bool_and(pg_catalog.has_table_privilege('"tenant_7".' || name, 'select'))
               from unnest(array['retention_guard', 'slot', 'waiting', 'effect', 'effect_bundle', 'quarantine', 'decision', 'replay',
                                 'position', 'lease', 'quarantine_id_seq', 'decision_id_seq', 'replay_id_seq']) as name) then
    return;
  end if;
  -- Small tables, and the ends of primary keys.
  select g.mark, case when g.closed_at is not null then 1 end as generation, s.lease, s.next_xmax,
         greatest(s.position, (select max(w.position) from "tenant_7".waiting w),
                  (select max(b.position) from "tenant_7".effect_bundle b)) as position,
         (select max(q.id) from "tenant_7".quarantine q) as quarantine, (select max(d.id) from "tenant_7".decision d) as decision,
         (select max(r.id) from "tenant_7".replay r) as replay
    into used
    from "tenant_7".retention_guard g,
         (select max(l.lease_token) as lease, max(l.next_xmax::text::numeric)::text::xid8 as next_xmax,
                 nullif(max(greatest(l.ready_from, l.next_ready, l.taken_to, l.suspect_to)), 0) as position
            from "tenant_7".slot l) s;
  -- Before the mark: a claim reads the generation only if there is a mark.
  perform "tenant_7".raise_sequence('"tenant_7".generation', used.generation);
  if used.mark > coalesce(pg_catalog.pg_sequence_last_value('"tenant_7".horizon_mark'::regclass), 0) then
    -- Locked as in publish_horizon.
    select g.mark into used.mark from "tenant_7".retention_guard g for share;
    perform "tenant_7".raise_sequence('"tenant_7".horizon_mark', used.mark);
  end if;
  -- Each value of the sequence stands for 1,024 positions.
  last_position := pg_catalog.pg_sequence_last_value('"tenant_7".position'::regclass) + 1023;
  if last_position is null or used.position > last_position then
    select greatest(used.position, (select max(e.position) from "tenant_7".effect e), (select max(q.position) from "tenant_7".quarantine q))
      into last_position;
    perform "tenant_7".raise_sequence('"tenant_7".position', (last_position - 1) / 1024 * 1024 + 1);
  end if;
  perform "tenant_7".raise_sequence('"tenant_7".lease', used.lease), "tenant_7".raise_sequence('"tenant_7".quarantine_id_seq', used.quarantine),
          "tenant_7".raise_sequence('"tenant_7".decision_id_seq', used.decision), "tenant_7".raise_sequence('"tenant_7".replay_id_seq', used.replay);
  -- Transaction ids of the old server: the marks of these slots would not move until this server has come as far.
  if used.next_xmax > foreign_xid then
    update "tenant_7".slot s set next_xmax = newest_xid where s.next_xmax > foreign_xid;
  end if;
end
$$;


--
-- Name: FUNCTION raise_sequences(); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.raise_sequences() IS 'Raises every sequence that is behind the tables. Logical replication leaves sequences behind, and claims would miss the previous generation and the horizon.';


--
-- Name: rate_room(double precision[], integer[], double precision, double precision, integer); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.rate_room(times double precision[], counts integer[], now_ms double precision, period_ms double precision, most integer, OUT room integer, OUT wait_ms double precision) RETURNS record
    LANGUAGE sql IMMUTABLE
    AS $$
  -- The period is a little longer here, because calls do not all take equally long to arrive. The second rule spreads the calls.
  select greatest(min(r.most - u.used), 0)::integer, coalesce(max(u.wait_ms), 0)
    from (values (period_ms + least(period_ms / 20, 1000), most), (least(period_ms / 20, 1000), (most + 9) / 10)) as r (span, most)
   cross join lateral (
         select coalesce(max(e.total), 0) as used, max(e.at + r.span - now_ms) filter (where e.total >= r.most) as wait_ms
           from (select l.at, sum(l.n) over (order by l.place) as total
                   from unnest(times, counts) with ordinality as l (at, n, place) where l.at > now_ms - r.span) e) u
$$;


--
-- Name: FUNCTION rate_room(times double precision[], counts integer[], now_ms double precision, period_ms double precision, most integer, OUT room integer, OUT wait_ms double precision); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.rate_room(times double precision[], counts integer[], now_ms double precision, period_ms double precision, most integer, OUT room integer, OUT wait_ms double precision) IS 'How many effects a rate limit allows now, and if none, how long that lasts.';


--
-- Name: ration(text, double precision, integer, integer, text[], integer[]); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.ration(queue_name text, period_ms double precision, most integer, most_of_tenant integer, tenants text[], wanted integer[]) RETURNS TABLE(allowed integer, wait_ms double precision, tenant_wait_ms double precision)
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  now_ms float8;
  oldest_ms float8;
  last_ms float8;
  room integer;
  one record;
  given integer[] := '{}';
  waits float8[] := '{}';
begin
  -- If the server crashes, the period is usually over before it is back. So nobody waits for the disk with this lock.
  perform pg_catalog.set_config('synchronous_commit', 'off', true);
  insert into "tenant_7".rate as r (queue, tenant, written) values (queue_name, '', -1)
  on conflict (queue, tenant, written) do update set tenant = excluded.tenant where false;
  now_ms := extract(epoch from clock_timestamp()) * 1000;
  select r.times, r.counts into one from "tenant_7".rate r where r.queue = queue_name and r.tenant = '' order by r.written desc limit 1;
  last_ms := one.times[1];
  if most is not null then
    room := ("tenant_7".rate_room(one.times, one.counts, now_ms, period_ms, most)).room;
  end if;
  for n in 1..cardinality(tenants) loop
    given[n] := least(wanted[n], room);
    waits[n] := 0;
    if most_of_tenant is not null then
      one := "tenant_7".use_rate(queue_name, tenants[n], now_ms, period_ms, most_of_tenant, given[n]);
      given[n] := one.allowed;
      waits[n] := one.wait_ms;
    end if;
    room := room - given[n];
  end loop;
  one := "tenant_7".use_rate(queue_name, '', now_ms, period_ms, coalesce(most, 2000000000), (select sum(g)::integer from unnest(given) g));
  -- Once a minute: tenants that have sent nothing for a whole period.
  if floor(last_ms / 60000) is distinct from floor(now_ms / 60000) and one.allowed > 0 then
    oldest_ms := now_ms - period_ms - 1000;
    delete from "tenant_7".rate r where r.queue = queue_name and r.tenant <> '' and r.times[1] < oldest_ms;
  end if;
  return query select g.n, one.wait_ms, g.wait from unnest(given, waits) with ordinality as g (n, wait, place) order by g.place;
end
$$;


--
-- Name: FUNCTION ration(queue_name text, period_ms double precision, most integer, most_of_tenant integer, tenants text[], wanted integer[]); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.ration(queue_name text, period_ms double precision, most integer, most_of_tenant integer, tenants text[], wanted integer[]) IS 'Allows effects to be sent now, within the limit of their destination and that of their tenant. A null limit: there is none. One row for each of the tenants, in their order.';


--
-- Name: refuse_moved(text, uuid[], text[], bigint[], uuid[], bigint); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.refuse_moved(consumer_name text, digests uuid[], producers text[], sent bigint[], claimed uuid[], generation bigint) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
begin
  if pg_catalog.pg_sequence_last_value('"tenant_7".generation'::regclass) is distinct from generation
     or exists (select from unnest("tenant_7".before_horizon(consumer_name, digests, producers, sent)) as s (digest)
                 where s.digest = any (claimed)) then
    raise exception using errcode = 'serialization_failure',
      message = 'Old messages were deleted while this one was claimed. Roll back and try again.';
  end if;
end
$$;


--
-- Name: FUNCTION refuse_moved(consumer_name text, digests uuid[], producers text[], sent bigint[], claimed uuid[], generation bigint); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.refuse_moved(consumer_name text, digests uuid[], producers text[], sent bigint[], claimed uuid[], generation bigint) IS 'Fails with 40001 if messages were deleted while these were claimed, and one of these may have been among the deleted ones.';


--
-- Name: replace_effect(text, text, uuid, text, text, text, text, text, bytea, text, bytea, bigint, bigint, uuid, uuid); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.replace_effect(proof text, queue_name text, identity uuid, bundled_id text, new_key text, new_type text, new_time text, new_headers text, new_payload bytea, new_key_id text, new_fingerprint bytea, delay bigint, lifetime bigint, cause uuid, own_cause uuid) RETURNS text
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  seen record;
  effect "tenant_7".waiting;
  now_at timestamptz;
  due timestamptz;
  expires timestamptz;
begin
  seen := "tenant_7".lock_unsent(proof, queue_name, identity, bundled_id);
  effect := seen.effect;
  if effect.source = '(resend)' then
    return 'already-sent';
  elsif seen.standing in ('locked', 'in-hand') and new_key is not null and new_key is distinct from effect.message_key then
    return 'other-key';
  elsif seen.standing = 'unknown' then
    return 'unknown';
  elsif seen.standing = 'sent' then
    return 'already-sent';
  elsif seen.standing = 'in-hand' or seen.unclear then
    return 'may-have-been-sent';
  elsif seen.standing = 'ended'
     or exists (select from "tenant_7".cancellation c
                 where c.queue = queue_name and c.slot = effect.slot and c.position = effect.position and c.pending) then
    return 'cancelled';
  elsif cause = any (effect.replaced_for) and own_cause <> all (effect.replaced_for) then
    -- Another version has done it for this message, and perhaps for later messages since.
    return 'replaced';
  end if;
  if cause is not null and own_cause <> all (coalesce(effect.replaced_for, '{}')) then
    effect.replaced_for := (array[cause, own_cause] || effect.replaced_for)[1:2000];
  end if;
  if effect.state = 'quarantined' then
    perform "tenant_7".close_entry(effect.position, 'retry', 'The effect was replaced.');
  end if;
  now_at := clock_timestamp();
  due := now_at + coalesce(delay, 0) * interval '1 millisecond';
  expires := now_at + lifetime * interval '1 millisecond';
  new_time := coalesce(new_time, "tenant_7".iso_time(due));
  -- Scheduled even without a delay: the marks of its slot may have passed its position.
  update "tenant_7".waiting w
     set state = 'scheduled', due_at = due, expires_at = expires, holds_key = w.message_key is not null, attempts = 0,
         deferrals = 0, last_failed_at = null, last_code = null, last_error = null, message_type = new_type,
         message_time = new_time, headers = new_headers, payload = new_payload, payload_key_id = new_key_id,
         fingerprint = new_fingerprint, replaced_for = effect.replaced_for
   where w.position = effect.position;
  -- None of them has arrived. They would count against retry.maxElapsedMs of the new body.
  delete from "tenant_7".attempt a where a.digest = identity;
  perform "tenant_7".leave_to_relay(effect, false);
  return 'replaced';
end
$$;


--
-- Name: FUNCTION replace_effect(proof text, queue_name text, identity uuid, bundled_id text, new_key text, new_type text, new_time text, new_headers text, new_payload bytea, new_key_id text, new_fingerprint bytea, delay bigint, lifetime bigint, cause uuid, own_cause uuid); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.replace_effect(proof text, queue_name text, identity uuid, bundled_id text, new_key text, new_type text, new_time text, new_headers text, new_payload bytea, new_key_id text, new_fingerprint bytea, delay bigint, lifetime bigint, cause uuid, own_cause uuid) IS 'Gives an effect that has never arrived another body and time, in the current transaction. It keeps its place among the effects of its key. The table effect keeps the first fingerprint, so a copy of the first request changes nothing. cause and own_cause: see waiting.replaced_for.';


--
-- Name: report_progress(text, text, uuid, double precision, integer, bigint); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.report_progress(consumer_name text, source_name text, worker uuid, behind_ms double precision, every_ms integer, kept_ms bigint) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
declare
  -- Not later than the report was sent, so that waiting for a lock makes nothing look younger.
  seen_at constant timestamptz := pg_catalog.statement_timestamp();
  patience constant interval := pg_catalog.make_interval(secs => every_ms::double precision / 250);
  held record;
  reached timestamptz;
  reported_at timestamptz;
  stood_still boolean;
begin
  insert into "tenant_7".source as s (consumer, source, every_ms, kept_ms) values (consumer_name, source_name, every_ms, kept_ms)
  on conflict (consumer, source) do update
    set kept_ms = excluded.kept_ms where s.kept_ms is distinct from excluded.kept_ms and excluded.kept_ms is not null;
  select s.* into held from "tenant_7".source s
   where s.consumer = consumer_name and s.source = source_name for update;
  reported_at := pg_catalog.clock_timestamp();
  insert into "tenant_7".worker as w (id, queue, source, caught_up_at, lease_until)
  values (worker, consumer_name, source_name, seen_at - pg_catalog.make_interval(secs => behind_ms / 1000),
          reported_at + patience)
  on conflict (id, queue, source) do update
    set caught_up_at = greatest(w.caught_up_at, excluded.caught_up_at), lease_until = excluded.lease_until;
  delete from "tenant_7".worker w
   where w.queue = consumer_name and w.source = source_name and w.lease_until < reported_at;
  select case when count(*) = count(w.caught_up_at) then min(w.caught_up_at) end into reached
    from "tenant_7".worker w
   where w.queue = consumer_name and w.source = source_name;
  if reached is null or reached <= held.caught_up_at then
    return;
  end if;
  -- Nothing is known about the time in between: the clock stopped.
  stood_still := reached > held.caught_up_at + patience;
  update "tenant_7".source s
     set since = coalesce(s.since, reached), caught_up_at = reached, advanced_at = reported_at,
         every_ms = report_progress.every_ms,
         stopped = case when stood_still
                        then s.stopped + tstzmultirange(tstzrange(held.caught_up_at, reached)) else s.stopped end
   where s.consumer = consumer_name and s.source = source_name;
end
$$;


--
-- Name: FUNCTION report_progress(consumer_name text, source_name text, worker uuid, behind_ms double precision, every_ms integer, kept_ms bigint); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.report_progress(consumer_name text, source_name text, worker uuid, behind_ms double precision, every_ms integer, kept_ms bigint) IS 'A worker reports that everything its source had behind_ms ago is settled. Null: not yet. The source is as far as the slowest of its workers.';


--
-- Name: report_use(text, double precision, boolean); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.report_use(consumer_name text, keep_ms double precision, from_queue boolean) RETURNS tstzrange
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
declare
  endless constant bigint := 9223372036854775807;
  seen_at constant timestamptz := pg_catalog.clock_timestamp();
  a_week_ago constant timestamptz := seen_at - interval '7 days';
  wanted constant bigint := case when keep_ms < endless then keep_ms end;
  every constant integer := least(keep_ms / 8, 500000000);
  quiet_since constant timestamptz := seen_at - pg_catalog.make_interval(secs => every / 250.0);
  survived timestamptz;
  current_history text;
  next_history text;
  missing tstzrange;
begin
  insert into "tenant_7".source as s (consumer, source, since, caught_up_at, advanced_at, every_ms)
  values (consumer_name, '', seen_at, seen_at, seen_at, every)
  on conflict (consumer, source) do update
    set caught_up_at = seen_at, advanced_at = seen_at, every_ms = every,
        stopped = case when s.caught_up_at < quiet_since
                       then s.stopped + tstzmultirange(tstzrange(s.caught_up_at, seen_at)) else s.stopped end
    where s.caught_up_at < seen_at;
  insert into "tenant_7".retention as r (consumer, producer, window_ms, wanted_at)
  values (consumer_name, '', wanted, seen_at)
  on conflict (consumer, producer) do update
    set window_ms = excluded.window_ms, wanted_at = greatest(r.wanted_at, seen_at)
    where coalesce(r.window_ms, endless) <= coalesce(excluded.window_ms, endless) or r.wanted_at < a_week_ago;
  if from_queue then
    current_history := "tenant_7".history();
    begin
      -- The standby knows the time of the last commit that it got, until it is restarted.
      survived := pg_catalog.pg_last_xact_replay_timestamp();
    exception when insufficient_privilege or feature_not_supported or undefined_function or object_not_in_prerequisite_state or internal_error then
      survived := null;
    end;
    if pg_catalog.current_setting('synchronous_standby_names') = ''
       or pg_catalog.current_setting('synchronous_commit') in ('off', 'local') then
      next_history := current_history;
    end if;
    update "tenant_7".source s
       set history = next_history, history_at = seen_at,
           lost = case when s.history <> current_history
                       then range_merge(coalesce(s.lost, 'empty'),
                                        tstzrange(least(coalesce(survived, s.history_at), seen_at), seen_at, '[]'))
                       else s.lost end
     where s.consumer = consumer_name and s.source = '';
  end if;
  select s.lost into missing from "tenant_7".source s where s.consumer = consumer_name and s.source = '';
  return missing;
end
$$;


--
-- Name: FUNCTION report_use(consumer_name text, keep_ms double precision, from_queue boolean); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.report_use(consumer_name text, keep_ms double precision, from_queue boolean) IS 'A process uses the consumer, and wants its ids kept for so long. Of several processes the longest time applies. If no one uses it for half of that time, the time in between does not count as age. Returns when messages were acknowledged that a failover may have lost. Those of a log (from_queue is false) are read again instead.';


--
-- Name: resend_effects(uuid[], text[], text[], uuid[], uuid[], timestamp with time zone, boolean); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.resend_effects(digests uuid[], sources text[], prints text[], families uuid[], reserved uuid[], counted_at timestamp with time zone, is_dry_run boolean) RETURNS text[]
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
declare
  now_at constant timestamptz := clock_timestamp();
  blocks bigint[];
  answers text[] := '{}';
  h "tenant_7".inbox_history;
  known record;
  last_sent_at timestamptz;
  new_position bigint;
  new_slot smallint;
begin
  if not is_dry_run then
    -- An erasure or a second resend waits here, and then sees the queued effects. The cleanup of ids waits for the second lock.
    perform from "tenant_7".inbox_history o where o.digest = any (digests) order by o.digest for update;
    perform from "tenant_7".effect f where f.digest = any (digests) order by f.digest for update;
    blocks := "tenant_7".new_positions(cardinality(digests));
  end if;
  for n in 1 .. cardinality(digests) loop
    select o.* into h from "tenant_7".inbox_history o
     where o.digest = digests[n] and o.source || '' = sources[n] and o.fingerprint = decode(prints[n], 'hex') and o.outcome = 'sent';
    select f.requested_at, (select w.state from "tenant_7".waiting w where w.position = f.position) as state,
           exists (select from "tenant_7".attempt a where a.digest = f.digest and a.at > counted_at offset 0) as was_waiting
      into known
      from "tenant_7".effect f where f.digest = digests[n];
    select max(o.handled_at) into last_sent_at
      from (select o.handled_at, o.outcome from "tenant_7".inbox_history o where o.digest = digests[n] offset 0) o where o.outcome = 'sent';
    answers[n] := case when h.headers is null then 'erased'
                       when h.expires_at <= now_at then 'expired'
                       when greatest(known.requested_at, last_sent_at) > h.handled_at then 'reused'
                       when known.state <> 'discarded' or known.was_waiting then 'waiting'
                       else 'queued' end;
    continue when is_dry_run or answers[n] <> 'queued';
    new_position := "tenant_7".position_in(blocks, n);
    new_slot := "tenant_7".slot_of(h.message_key, h.digest);
    if known.requested_at is not null then
      update "tenant_7".effect f set position = new_position where f.digest = h.digest;
    else
      -- The cleanup has deleted its id. It gets back what keeps it sent, and under the same idempotency key.
      insert into "tenant_7".effect (digest, position, requested_at, fingerprint, is_declared)
      values (h.digest, new_position, h.handled_at, h.fingerprint, true);
      insert into "tenant_7".attempt (at, position, digest, queue, outcome, tenant, producer, message_id)
      values (h.handled_at, 0, h.digest, h.consumer, 'sent', h.tenant, h.producer, h.message_id);
      if h.shares_id is not null then
        insert into "tenant_7".effect_key (digest, family, reserves, shares_id)
        values (h.digest, families[n], case when not h.shares_id then reserved[n] end, h.shares_id) on conflict do nothing;
        -- Another producer may have reserved the id since.
        insert into "tenant_7".effect_key (digest, family, shares_id) values (h.digest, families[n], h.shares_id) on conflict do nothing;
      end if;
    end if;
    insert into "tenant_7".waiting
      (position, queue, slot, source, expires_at, digest, tenant, producer, message_id, message_key, message_type, message_time, headers,
       payload, payload_key_id, fingerprint, fingerprint_mode)
    values (new_position, h.consumer, new_slot, '(resend)', h.expires_at, h.digest, h.tenant, h.producer, h.message_id, h.message_key,
            h.message_type, h.message_time, h.headers, h.payload, h.payload_key_id, h.fingerprint, nullif(h.fingerprint_mode, ''));
  end loop;
  return answers;
end
$$;


--
-- Name: FUNCTION resend_effects(digests uuid[], sources text[], prints text[], families uuid[], reserved uuid[], counted_at timestamp with time zone, is_dry_run boolean); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.resend_effects(digests uuid[], sources text[], prints text[], families uuid[], reserved uuid[], counted_at timestamp with time zone, is_dry_run boolean) IS 'Says of each of these rows of a destination''s history whether it can be sent again: queued, erased, expired, waiting, or reused if a later request has its id. Unless it is a dry run, it queues those that can, in their order. families and reserved: as in effect_key. At read committed.';


--
-- Name: reserve(text, text, uuid, text, text, text, bytea, text, bigint, text, bigint); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.reserve(consumer_name text, version text, identity uuid, tenant_name text, producer_name text, id text, print bytea, print_mode text, sent bigint, came_from text, INOUT place bigint, OUT outcome text) RETURNS record
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  rotated boolean;
begin
  place := coalesce(place, ("tenant_7".new_positions(1))[1]);
  outcome := 'new';
  if identity is null then
    return;
  end if;
  insert into "tenant_7".message as m
    (digest, position, stored_at, consumer, tenant, producer, message_id, fingerprint, fingerprint_mode, handler_version, origin)
  values (identity, place, pg_catalog.now(), consumer_name, tenant_name, producer_name, id, print, print_mode, version, came_from)
  on conflict (digest) do nothing;
  if not found then
    outcome := 'known';
    return;
  end if;
  -- After the insert, because a rotation waits for its lock.
  rotated := pg_catalog.pg_sequence_last_value('"tenant_7".generation'::regclass) is not null;
  if rotated and exists (select from "tenant_7".message_closed c where c.digest = identity) then
    delete from "tenant_7".message m where m.digest = identity;
    outcome := 'known';
  elsif pg_catalog.pg_sequence_last_value('"tenant_7".horizon_mark'::regclass) > sent
     and "tenant_7".before_horizon(consumer_name, array[identity], array[producer_name], array[sent]) is not null then
    outcome := 'late';
  end if;
end
$$;


--
-- Name: FUNCTION reserve(consumer_name text, version text, identity uuid, tenant_name text, producer_name text, id text, print bytea, print_mode text, sent bigint, came_from text, INOUT place bigint, OUT outcome text); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.reserve(consumer_name text, version text, identity uuid, tenant_name text, producer_name text, id text, print bytea, print_mode text, sent bigint, came_from text, INOUT place bigint, OUT outcome text) IS 'Inserts one message whose body goes to waiting, and returns the place for the body: the one given, or a new one. known: the message was there already. late: it was not, and it was sent before the horizon. Without an identity it only returns a place. At read committed.';


--
-- Name: rotate(bigint, bigint, timestamp with time zone); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.rotate(window_ms bigint, skew_ms bigint, not_after timestamp with time zone) RETURNS text
    LANGUAGE plpgsql
    SET enable_seqscan TO 'off'
    SET jit TO 'off'
    AS $_$
declare
  guard record;
  now_at timestamptz;
begin
  select g.* into guard from "tenant_7".retention_guard g for update;
  if guard.closed_at > least(pg_catalog.clock_timestamp() - window_ms * interval '1 millisecond', not_after) then
    return 'too young';
  end if;
  if guard.closed_at is not null
     and exists (select from "tenant_7".retention r
                  where r.consumer not in ('', '>') and (r.window_ms is null or r.window_ms > rotate.window_ms)) then
    return 'window too short';
  end if;
  -- Waits for every transaction that has claimed, and lets no one claim until the end.
  lock table "tenant_7".message in access exclusive mode;
  lock table "tenant_7".message_closed in access exclusive mode;
  perform pg_catalog.nextval('"tenant_7".generation'::regclass);
  if guard.closed_at is not null then
    insert into "tenant_7".retention as r (consumer, producer, deleted_to, horizon)
    values ('', '', guard.closed_at,
            date_trunc('milliseconds', guard.closed_at + (skew_ms + 1) * interval '1 millisecond'))
    on conflict (consumer, producer) do update
      set deleted_to = greatest(r.deleted_to, excluded.deleted_to),
          horizon = greatest(r.horizon, excluded.horizon);
    -- Of the messages in here only those stay that are in conflict with a quarantined one.
    insert into "tenant_7".message
    select m.* from "tenant_7".message_closed m
     where m.digest in (select q.digest from "tenant_7".quarantine q where q.status = 'open' and q.digest is not null)
    on conflict (digest) do nothing;
    truncate "tenant_7".message_closed;
  end if;
  alter table "tenant_7".message rename to message_open;
  alter table "tenant_7".message_closed rename to message;
  alter table "tenant_7".message_open rename to message_closed;
  -- Stored messages go along, and those in conflict with a quarantined one. Queues of consumers are before ">" or after it.
  -- As text, because the tables have other names now.
  execute $move$
    with kept as (
      select w.digest, false as open from "tenant_7".waiting w
       where w.state = 'ready' and (w.queue < '>' or w.queue >= '?')
      union all
      select w.digest, false from "tenant_7".waiting w where w.state = 'scheduled' and (w.queue < '>' or w.queue >= '?')
      union all
      select w.digest, false from "tenant_7".waiting w where w.holds_key and (w.queue < '>' or w.queue >= '?')
      union all
      select q.digest, q.status = 'open' from "tenant_7".quarantine q where q.digest is not null
    ), moved as (
      delete from "tenant_7".message_closed m
       using (select k.digest, bool_or(k.open) as open from kept k group by k.digest) k
       where m.digest = k.digest and (m.processed_at is null or k.open)
      returning m.*
    )
    insert into "tenant_7".message select * from moved
  $move$;
  now_at := pg_catalog.clock_timestamp();
  update "tenant_7".retention_guard g set closed_at = now_at;
  -- The next run looks for what is left of the deleted generation.
  update "tenant_7".housekeeping h set finished_at = null where h.task = 'messages';
  -- Before the locks are released: a claim after this rotation sees another mark than before.
  perform pg_catalog.setval('"tenant_7".horizon_mark'::regclass, "tenant_7".raise_mark());
  return 'rotated';
end
$_$;


--
-- Name: FUNCTION rotate(window_ms bigint, skew_ms bigint, not_after timestamp with time zone); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.rotate(window_ms bigint, skew_ms bigint, not_after timestamp with time zone) IS 'Closes the current generation and opens an empty one, in a separate transaction at read committed, with a short lock_timeout. Deletes the generation that was closed before, if that was long enough ago. Only the owner of the tables may call it.';


--
-- Name: send(text, text[], uuid[], text[], text[], text[], text[], text[], text[], text[], bytea[], text[], bytea[], bigint[], bigint[], boolean); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.send(proof text, queues text[], digests uuid[], tenants text[], producers text[], ids text[], keys text[], types text[], times text[], header_texts text[], payloads bytea[], key_ids text[], fingerprints bytea[], delays bigint[], lifetimes bigint[], strict boolean) RETURNS text
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  requested_at timestamptz := clock_timestamp();
  blocks bigint[];
  added uuid[];
  conflict uuid;
begin
  if proof <> transaction_timestamp()::text then
    raise exception 'Two statements ran in two transactions.' using errcode = '25P01';
  end if;
  blocks := "tenant_7".new_positions(cardinality(digests));
  with new as (
    insert into "tenant_7".effect as f (digest, position, fingerprint)
    select e.digest, "tenant_7".position_in(blocks, e.n), e.fingerprint
      from unnest(digests, fingerprints) with ordinality as e (digest, fingerprint, n)
     order by e.digest
    on conflict (digest) do nothing
    returning f.digest
  )
  select array_agg(new.digest) into added from new;
  if added is not null then
    insert into "tenant_7".waiting
      (position, queue, slot, state, holds_key, due_at, expires_at, digest, tenant, producer, message_id, message_key,
       message_type, message_time, headers, payload, payload_key_id)
    select "tenant_7".position_in(blocks, e.n), e.queue, "tenant_7".slot_of(e.key, e.digest),
           case when e.delay is null then 'ready' else 'scheduled' end, e.delay is not null and e.key is not null,
           requested_at + e.delay * interval '1 millisecond', requested_at + e.lifetime * interval '1 millisecond',
           e.digest, e.tenant, e.producer, e.id, e.key, e.type,
           coalesce(e.time, "tenant_7".iso_time(requested_at + coalesce(e.delay, 0) * interval '1 millisecond')),
           e.headers, e.payload, e.key_id
      from unnest(queues, digests, tenants, producers, ids, keys, types, times, header_texts, payloads, key_ids, delays,
                  lifetimes) with ordinality
        as e (queue, digest, tenant, producer, id, key, type, time, headers, payload, key_id, delay, lifetime, n)
     where cardinality(added) = cardinality(digests) or e.digest = any (added);
    if cardinality(added) = cardinality(digests) then
      return null;
    end if;
  end if;
  if strict then
    select e.digest into conflict
      from unnest(digests, fingerprints) as e (digest, fingerprint)
     where e.fingerprint <> (select f.fingerprint from "tenant_7".effect f where f.digest = e.digest) limit 1;
    if conflict is not null then
      raise exception 'An effect was requested before with another payload.'
        using errcode = '23505', detail = 'effect ' || conflict;
    end if;
  end if;
  return (
    select json_agg(json_build_array(replace(e.digest::text, '-', ''), encode(f.fingerprint, 'hex')))
      from unnest(digests) as e (digest)
      left join lateral (select f.fingerprint from "tenant_7".effect f where f.digest = e.digest offset 0) f on true
     where added is null or e.digest <> all (added));
end
$$;


--
-- Name: FUNCTION send(proof text, queues text[], digests uuid[], tenants text[], producers text[], ids text[], keys text[], types text[], times text[], header_texts text[], payloads bytea[], key_ids text[], fingerprints bytea[], delays bigint[], lifetimes bigint[], strict boolean); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.send(proof text, queues text[], digests uuid[], tenants text[], producers text[], ids text[], keys text[], types text[], times text[], header_texts text[], payloads bytea[], key_ids text[], fingerprints bytea[], delays bigint[], lifetimes bigint[], strict boolean) IS 'Requests effects in the current transaction. Null: all of them are new. Otherwise a JSON array with digest and fingerprint of those that were requested before. proof: the transaction_timestamp() that the caller saw in its transaction. strict: another payload under the same id is an error.';


--
-- Name: send_bundle(text, text, text, text, text, text, text, text, text, integer); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.send_bundle(queue_name text, tenants text, producers text, ids text, keys text, types text, times text, headers text, payloads text, size integer) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
begin
  insert into "tenant_7".effect_bundle (position, queue, size, tenants, producers, ids, keys, types, times, headers, payloads)
  values (("tenant_7".new_positions(1))[1], queue_name, size, tenants, producers, ids, keys, types, times, headers, payloads);
end
$$;


--
-- Name: FUNCTION send_bundle(queue_name text, tenants text, producers text, ids text, keys text, types text, times text, headers text, payloads text, size integer); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.send_bundle(queue_name text, tenants text, producers text, ids text, keys text, types text, times text, headers text, payloads text, size integer) IS 'Requests up to 1,024 effects whose ids follow from messages that this transaction has claimed.';


--
-- Name: send_one(text, text, uuid, text, text, text, text, text, text, text, bytea, text, bytea, bigint, bigint, boolean); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.send_one(proof text, queue_name text, identity uuid, tenant_name text, producer_name text, id text, key_name text, type_name text, given_time text, header_text text, body bytea, key_id text, print bytea, delay bigint, lifetime bigint, strict boolean) RETURNS text
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
declare
  -- As in new_positions, the transaction gets its number before its position.
  place constant bigint := case when pg_catalog.pg_current_xact_id() is not null then nextval('"tenant_7".position') end;
  requested_time constant text := coalesce(given_time, "tenant_7".iso_time(clock_timestamp()));
begin
  if delay is null and lifetime is null and (proof <> transaction_timestamp()::text) is not true then
    insert into "tenant_7".effect (digest, position, fingerprint) values (identity, place, print) on conflict (digest) do nothing;
    if found then
      insert into "tenant_7".waiting
        (position, queue, slot, digest, tenant, producer, message_id, message_key, message_type, message_time, headers, payload,
         payload_key_id)
      values (place, queue_name, "tenant_7".slot_of(key_name, identity), identity, tenant_name, producer_name, id, key_name, type_name,
              requested_time, header_text, body, key_id);
      return null;
    end if;
  end if;
  return "tenant_7".send(proof, array[queue_name], array[identity], array[tenant_name], array[producer_name], array[id], array[key_name],
                    array[type_name], array[given_time], array[header_text], array[body], array[key_id], array[print],
                    array[delay], array[lifetime], strict);
end
$$;


--
-- Name: FUNCTION send_one(proof text, queue_name text, identity uuid, tenant_name text, producer_name text, id text, key_name text, type_name text, given_time text, header_text text, body bytea, key_id text, print bytea, delay bigint, lifetime bigint, strict boolean); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.send_one(proof text, queue_name text, identity uuid, tenant_name text, producer_name text, id text, key_name text, type_name text, given_time text, header_text text, body bytea, key_id text, print bytea, delay bigint, lifetime bigint, strict boolean) IS 'As send, for one effect.';


--
-- Name: settle(text, smallint[], bigint[], smallint[], bigint[], bigint[], text[], boolean[], bigint[], boolean[], text[], text[], text[], integer[], text[], integer[], text[], text[]); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.settle(queue_name text, done_slots smallint[], done_tokens bigint[], slots smallint[], tokens bigint[], positions bigint[], states text[], holds boolean[], delays bigint[], counts boolean[], outcomes text[], codes text[], errors text[], statuses integer[], results text[], took integer[], groups text[], shapes text[]) RETURNS text
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  valid_slots smallint[];
  valid_tokens bigint[];
  settled bigint[];
  removed_position bigint;
  failed_at timestamptz;
  due timestamptz[];
  failed record;
begin
  -- By the token as well: one relay may report outcomes of a lease that it lost and of the one it has now.
  select array_agg(l.slot), array_agg(l.lease_token) into valid_slots, valid_tokens
    from (select s.slot, s.lease_token from "tenant_7".slot s
           where s.queue = queue_name
             and (s.slot, s.lease_token) in (select * from unnest(slots || done_slots, tokens || done_tokens))
           order by s.slot
             for no key update) l;
  if cardinality(positions) > 0 then
    if "tenant_7".keeps_effects(queue_name) then
      perform "tenant_7".keep_effects(array_agg(v.position), array_agg(v.outcome), null, false)
         from unnest(slots, tokens, positions, states, outcomes) as v (slot, token, position, state, outcome)
        where v.state is null and v.token = valid_tokens[array_position(valid_slots, v.slot)];
    end if;
    for removed_position in
      with verdicts as materialized (
        select distinct on (v.position) v.*
          from unnest(slots, tokens, positions, states, outcomes, codes, errors, statuses, results, took)
            as v (slot, token, position, state, outcome, code, error, status, result, took_ms)
         where v.state is null and v.token = valid_tokens[array_position(valid_slots, v.slot)]
      ), removed as (
        delete from "tenant_7".waiting w
         where w.queue = queue_name and w.position = any (array(select v.position from verdicts v))
        returning w.position, w.digest, w.tenant, w.producer, w.message_id
      )
      insert into "tenant_7".attempt
        (position, digest, queue, outcome, tenant, producer, message_id, code, error, status, result, took_ms)
      select r.position, r.digest, queue_name, v.outcome, r.tenant, r.producer, r.message_id, v.code, v.error, v.status,
             v.result, v.took_ms
        -- An inner join in effect. But a full join is never a nested loop, which would compare each row with each verdict.
        from removed r full join verdicts v on v.position = r.position
       where num_nulls(r.position, v.position) = 0
      returning position
    loop
      settled := array_append(settled, removed_position);
    end loop;
    if coalesce(cardinality(settled), 0) < cardinality(positions) then
      -- The others are scheduled or quarantined, and their keys are parked. Without an outcome there was no attempt.
      failed_at := clock_timestamp();
      due := array(select case when d.state = 'scheduled' then failed_at + d.delay * interval '1 millisecond' end
                     from unnest(states, delays) with ordinality as d (state, delay, n) order by d.n);
      with kept as (
        update "tenant_7".waiting w
           set state = v.state, due_at = v.due_at, holds_key = v.holds and w.message_key is not null,
               attempts = w.attempts + (v.outcome is not null and v.counts)::int,
               deferrals = case when v.outcome is null then w.deferrals when v.counts then 0 else w.deferrals + 1 end,
               last_failed_at = case when v.outcome is null then w.last_failed_at else failed_at end,
               last_code = case when v.outcome is null then w.last_code else v.code end,
               last_error = case when v.outcome is null then w.last_error else v.error end
          from unnest(slots, tokens, positions, states, due, holds, counts, outcomes, codes, errors) with ordinality
            as v (slot, token, position, state, due_at, holds, counts, outcome, code, error, n)
          join unnest(valid_slots, valid_tokens) as held (slot, token) on held.slot = v.slot and held.token = v.token
         where v.state is not null and w.position = any (array[v.position]) and w.queue = queue_name
           and w.state in ('ready', 'scheduled')
        returning w.position, w.state, v.n
      )
      select array_agg(k.position) as positions, array_agg(k.n) as verdicts,
             array_agg(k.position) filter (where k.state = 'quarantined') as quarantined,
             array_agg(groups[k.n]) filter (where k.state = 'quarantined') as groups,
             array_agg(shapes[k.n]) filter (where k.state = 'quarantined') as shapes
        into failed from kept k;
      insert into "tenant_7".attempt
        (position, digest, queue, outcome, tenant, producer, message_id, code, error, status, result, took_ms)
      select w.position, w.digest, queue_name, v.outcome, w.tenant, w.producer, w.message_id, v.code, v.error, v.status,
             v.result, v.took_ms
        from unnest(positions, outcomes, codes, errors, statuses, results, took) with ordinality
          as v (position, outcome, code, error, status, result, took_ms, n)
       cross join lateral (select w.* from "tenant_7".waiting w where w.position = v.position offset 0) w
       where v.n = any (failed.verdicts) and v.outcome is not null;
      if failed.quarantined is not null then
        perform "tenant_7".quarantine_effects(failed.quarantined, failed.groups, failed.shapes);
      end if;
      perform "tenant_7".park_keys(failed.positions);
      settled := settled || failed.positions;
    end if;
  end if;
  if cardinality(done_slots) > 0 then
    update "tenant_7".slot s set leased_until = null, worker_id = null, taken_to = null
      from unnest(done_slots, done_tokens) as d (slot, token)
     where s.queue = queue_name and s.slot = d.slot and s.lease_token = d.token;
  end if;
  if coalesce(cardinality(settled), 0) = cardinality(positions) then
    return null;
  end if;
  return (select json_agg(p.position::text) from unnest(positions) as p (position)
           where settled is null or p.position <> all (settled));
end
$$;


--
-- Name: FUNCTION settle(queue_name text, done_slots smallint[], done_tokens bigint[], slots smallint[], tokens bigint[], positions bigint[], states text[], holds boolean[], delays bigint[], counts boolean[], outcomes text[], codes text[], errors text[], statuses integer[], results text[], took integer[], groups text[], shapes text[]); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.settle(queue_name text, done_slots smallint[], done_tokens bigint[], slots smallint[], tokens bigint[], positions bigint[], states text[], holds boolean[], delays bigint[], counts boolean[], outcomes text[], codes text[], errors text[], statuses integer[], results text[], took integer[], groups text[], shapes text[]) IS 'Records the outcome of effects under the leases of their slots, and gives slots back. A null state: the effect is settled. Null: everything was written. Otherwise a JSON array of effects that this worker no longer leases.';


--
-- Name: slot_of(text, uuid); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.slot_of(message_key text, digest uuid) RETURNS smallint
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    RETURN ((CASE WHEN (message_key IS NULL) THEN (get_byte(uuid_send(digest), 0))::bigint ELSE hashtextextended((message_key COLLATE "C"), (0)::bigint) END & (63)::bigint))::smallint;


--
-- Name: FUNCTION slot_of(message_key text, digest uuid); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.slot_of(message_key text, digest uuid) IS 'The slot of a message, 0 to 63: by its key, or by its digest if it has no key. The hash is that of hash partitions, which never changes.';


--
-- Name: stamp(); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.stamp() RETURNS text
    LANGUAGE sql
    RETURN ((tenant_7.copy_name() || ' '::text) || EXTRACT(epoch FROM pg_postmaster_start_time()));


--
-- Name: FUNCTION stamp(); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.stamp() IS 'The copy of the tables, a space, and the start of the server. While stamp and history stay the same, no commit was lost.';


--
-- Name: store_behind(text, text, boolean, uuid[], text[], text[], text[], bytea[], text[], text[], text[], text[], text[], bytea[], text[], text[]); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.store_behind(consumer_name text, version text, claimed boolean, digests uuid[], tenants text[], producers text[], ids text[], fingerprints bytea[], modes text[], keys text[], types text[], times text[], header_texts text[], payloads bytea[], key_ids text[], origins text[]) RETURNS void
    LANGUAGE sql
    AS $$
  select "tenant_7".store_behind_from(
    consumer_name, version, claimed, digests, tenants, producers, ids, fingerprints, modes, keys, types, times,
    header_texts, payloads, key_ids, origins, null)
$$;


--
-- Name: FUNCTION store_behind(consumer_name text, version text, claimed boolean, digests uuid[], tenants text[], producers text[], ids text[], fingerprints bytea[], modes text[], keys text[], types text[], times text[], header_texts text[], payloads bytea[], key_ids text[], origins text[]); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.store_behind(consumer_name text, version text, claimed boolean, digests uuid[], tenants text[], producers text[], ids text[], fingerprints bytea[], modes text[], keys text[], types text[], times text[], header_texts text[], payloads bytea[], key_ids text[], origins text[]) IS 'Stores messages behind their parked keys, which the caller has locked. claimed: this transaction has claimed them, and the claims become stored messages. Otherwise they are records of a log, which have no claims.';


--
-- Name: store_behind_from(text, text, boolean, uuid[], text[], text[], text[], bytea[], text[], text[], text[], text[], text[], bytea[], text[], text[], text[]); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.store_behind_from(consumer_name text, version text, claimed boolean, digests uuid[], tenants text[], producers text[], ids text[], fingerprints bytea[], modes text[], keys text[], types text[], times text[], header_texts text[], payloads bytea[], key_ids text[], origins text[], sources text[]) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  blocks bigint[] := "tenant_7".new_positions(cardinality(digests));
  stored uuid[];
begin
  if claimed then
    update "tenant_7".message m
       set processed_at = null, position = "tenant_7".position_in(blocks, c.n), stored_at = m.processed_at, origin = c.origin
      from unnest(digests, origins) with ordinality as c (digest, origin, n)
     where m.digest = any (array[c.digest]);
  else
    -- A record that is there already was stored when the same log was read before.
    with new as (
      insert into "tenant_7".message as m
        (digest, position, stored_at, consumer, tenant, producer, message_id, fingerprint, fingerprint_mode, handler_version, origin)
      select c.digest, "tenant_7".position_in(blocks, c.n), pg_catalog.now(), consumer_name, c.tenant, c.producer, c.id, c.fingerprint,
             c.mode, version, c.origin
        from unnest(digests, tenants, producers, ids, fingerprints, modes, origins) with ordinality
          as c (digest, tenant, producer, id, fingerprint, mode, origin, n)
       order by c.digest
      on conflict (digest) do nothing
      returning m.digest
    )
    select array_agg(new.digest) into stored from new;
  end if;
  insert into "tenant_7".waiting
      (position, state, holds_key, digest, queue, slot, tenant, producer, message_id, message_key, message_type, message_time,
       headers, payload, payload_key_id, fingerprint, fingerprint_mode, source)
    select "tenant_7".position_in(blocks, c.n), 'behind', true, c.digest, consumer_name, "tenant_7".slot_of(c.key, c.digest),
           c.tenant, c.producer, c.id, c.key, c.type, c.time, c.headers, c.payload, c.key_id, c.fingerprint, c.mode,
           coalesce(c.source, '')
      from unnest(digests, tenants, producers, ids, fingerprints, modes, keys, types, times, header_texts, payloads, key_ids, sources)
             with ordinality
        as c (digest, tenant, producer, id, fingerprint, mode, key, type, time, headers, payload, key_id, source, n)
   where claimed or c.digest = any (stored);
end
$$;


--
-- Name: FUNCTION store_behind_from(consumer_name text, version text, claimed boolean, digests uuid[], tenants text[], producers text[], ids text[], fingerprints bytea[], modes text[], keys text[], types text[], times text[], header_texts text[], payloads bytea[], key_ids text[], origins text[], sources text[]); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.store_behind_from(consumer_name text, version text, claimed boolean, digests uuid[], tenants text[], producers text[], ids text[], fingerprints bytea[], modes text[], keys text[], types text[], times text[], header_texts text[], payloads bytea[], key_ids text[], origins text[], sources text[]) IS 'Does what store_behind does, and stores the source of each message.';


--
-- Name: take(text, uuid, integer, integer, integer, bigint, smallint[], bigint[]); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.take(queue_name text, worker uuid, lease_ms integer, most_slots integer, most_rows integer, most_bytes bigint, done_slots smallint[], done_tokens bigint[]) RETURNS TABLE(slot smallint, token text, suspect boolean, expired boolean, waited_ms double precision, "position" text, digest text, attempts integer, deferrals integer, tenant text, producer text, message_id text, message_key text, message_type text, message_time text, headers text, payload_hex text, payload_key_id text, fingerprint text, fingerprint_mode text)
    LANGUAGE sql
    AS $$
  select t.slot, t.token, t.suspect, t.expired, t.waited_ms, t."position", t.digest, t.attempts, t.deferrals, t.tenant,
         t.producer, t.message_id, t.message_key, t.message_type, t.message_time, t.headers, t.payload_hex, t.payload_key_id,
         t.fingerprint, t.fingerprint_mode
    from "tenant_7".take_from(queue_name, worker, lease_ms, most_slots, most_rows, most_bytes, done_slots, done_tokens, null) t
$$;


--
-- Name: FUNCTION take(queue_name text, worker uuid, lease_ms integer, most_slots integer, most_rows integer, most_bytes bigint, done_slots smallint[], done_tokens bigint[]); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.take(queue_name text, worker uuid, lease_ms integer, most_slots integer, most_rows integer, most_bytes bigint, done_slots smallint[], done_tokens bigint[]) IS 'Gives slots back, leases free ones that have work, and returns what can be handled in them, in order within each slot. A row of nulls: there is more to look through.';


--
-- Name: take_effects(text, uuid, integer, integer, integer, bigint, smallint[], bigint[], text[]); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.take_effects(queue_name text, worker uuid, lease_ms integer, most_slots integer, most_rows integer, most_bytes bigint, done_slots smallint[], done_tokens bigint[], passed text[]) RETURNS TABLE(slot smallint, token text, suspect boolean, expired boolean, waited_ms double precision, "position" text, digest text, attempts integer, deferrals integer, tenant text, producer text, message_id text, message_key text, message_type text, message_time text, headers text, payload_hex text, payload_key_id text, fingerprint text, fingerprint_mode text, source text, last_code text, may_have_deadline boolean)
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
begin
  return query
    select * from "tenant_7".take_effects_spread(queue_name, worker, lease_ms, most_slots, most_rows, most_bytes, done_slots, done_tokens,
                                            passed, most_rows, false);
end
$$;


--
-- Name: FUNCTION take_effects(queue_name text, worker uuid, lease_ms integer, most_slots integer, most_rows integer, most_bytes bigint, done_slots smallint[], done_tokens bigint[], passed text[]); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.take_effects(queue_name text, worker uuid, lease_ms integer, most_slots integer, most_rows integer, most_bytes bigint, done_slots smallint[], done_tokens bigint[], passed text[]) IS 'Only releases before 0.10.0 call this. As take_effects_spread, but one slot may fill the whole hand.';


--
-- Name: take_effects_spread(text, uuid, integer, integer, integer, bigint, smallint[], bigint[], text[], integer, boolean); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.take_effects_spread(queue_name text, worker uuid, lease_ms integer, most_slots integer, most_rows integer, most_bytes bigint, done_slots smallint[], done_tokens bigint[], passed text[], slot_rows integer, oldest_first boolean) RETURNS TABLE(slot smallint, token text, suspect boolean, expired boolean, waited_ms double precision, "position" text, digest text, attempts integer, deferrals integer, tenant text, producer text, message_id text, message_key text, message_type text, message_time text, headers text, payload_hex text, payload_key_id text, fingerprint text, fingerprint_mode text, source text, last_code text, may_have_deadline boolean)
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET lock_timeout TO '1000'
    SET plan_cache_mode TO 'force_generic_plan'
    AS $$
#variable_conflict use_column
declare
  started timestamptz;
  minute_ago timestamptz;
  too_late timestamptz;
  oldest xid8;
  -- As in take_spread.
  arrived constant bigint := case when pg_catalog.pg_current_xact_id_if_assigned() is null
                                  then coalesce(pg_catalog.pg_sequence_last_value('"tenant_7".position'::regclass), 0) else 0 end;
  seen record;
  has_unpacked boolean;
  locked bigint;
  lease bigint;
  lease_end timestamptz;
  newest xid8;
begin
  <<at_once>>
  begin
    exit at_once when passed is not null or cardinality(done_slots) > 0 or most_rows < 1;
    for pass in 1..2 loop
      started := clock_timestamp();
      minute_ago := started - interval '1 minute';
      too_late := started + interval '1 second';
      -- As in take_spread, this is read before any slot is searched.
      oldest := pg_snapshot_xmin(pg_current_snapshot());
      -- One snapshot, and no lock yet. By waiting_ready: one probe for each free slot, until the hand is full.
      -- With "slot =", the planner could get the order from the primary key, and read the backlog for each slot.
      with slots as materialized (
        select s.slot, s.xmin as version, s.leased_until, s.taken_at, s.ready_from, s.due_from,
               coalesce(s.whole_at < minute_ago, false) as whole, coalesce(oldest >= s.next_xmax, true) as settled,
               "tenant_7".marks_can_move(queue_name, s.next_at, s.next_xmax, s.taken_at, started, oldest) as idle,
               s.suspect_to is not null or s.taken_to is not null as has_suspects,
               s.leased_until < started or greatest(s.taken_at, s.next_at, s.whole_at) >= too_late as is_broken
          from "tenant_7".slot s where s.queue = queue_name
      ), free as materialized (
        select s.slot, s.version, s.whole, s.settled, s.idle, s.has_suspects,
               case when s.whole then 0 else s.ready_from end as ready_from,
               case when s.whole then '-infinity' else s.due_from end as due_from
          from slots s where s.leased_until is null
         order by case when oldest_first then
                    (select w.position from "tenant_7".waiting w
                      where w.queue = queue_name and w.state = 'ready' and (w.slot, w.position) >= (s.slot, s.ready_from) and w.slot <= s.slot
                      order by w.slot, w.position limit 1) end,
                  s.taken_at nulls first
      ), bundle as materialized (
        select b.position from "tenant_7".effect_bundle b where b.queue = queue_name order by b.position limit 1
      ), chosen as materialized (
        -- An effect in the first bundle may have the same key as one behind it, and goes first.
        select f.slot, f.has_suspects, w.place, w.position, w.bytes
          from free f
         cross join lateral (
           select w.ctid as place, w.position, octet_length(w.headers) + coalesce(octet_length(w.payload), 0) as bytes
             from "tenant_7".waiting w
            where w.queue = queue_name and w.state = 'ready' and (w.slot, w.position) >= (f.slot, f.ready_from) and w.slot <= f.slot
            order by w.slot, w.position limit least(most_rows, slot_rows)) w
         where w.position < coalesce((select b.position from bundle b), 9223372036854775807)
         limit most_rows
      ), visited as materialized (
        select f.slot, f.version, f.whole, f.settled, h.hand
          from (select c.slot, array_agg(c.position order by c.position)::text as hand from chosen c group by c.slot) h
          join free f on f.slot = h.slot
        union all
        -- Empty slots whose marks must move.
        select f.slot, f.version, f.whole, f.settled, null from free f
         where (f.whole or f.idle)
           and (select w.position from "tenant_7".waiting w
                 where w.queue = queue_name and w.state = 'ready' and (w.slot, w.position) >= (f.slot, f.ready_from)
                   and w.slot <= f.slot
                 order by w.slot, w.position limit 1) is null
      )
      select c.size, c.places, c.positions, v.slots, v.versions, v.wholes, v.settleds, v.hands,
             (select b.position from bundle b) as bundle,
             coalesce(c.bytes > most_bytes or c.has_suspects, false) or v.leases > most_slots
             or exists (select from slots s where s.is_broken)
             or exists (select from "tenant_7".cancellation n where n.queue = queue_name)
             or case when exists (select from "tenant_7".waiting w
                                   where w.queue = queue_name and w.state = 'scheduled'
                                     and w.due_at >= (select min(f.due_from) from free f))
                     then exists (select from free f
                                   where (select w.due_at from "tenant_7".waiting w
                                           where w.queue = queue_name and w.slot = f.slot and w.state = 'scheduled'
                                             and w.due_at >= f.due_from and w.due_at <= started
                                           order by w.due_at limit 1) is not null)
                     else false end
             or case when exists (select from "tenant_7".parked_key k
                                   where k.queue = queue_name and k.due_at < 'infinity'
                                     and k.due_at >= (select min(f.due_from) from free f))
                     then exists (select from free f
                                   where (select k.due_at from "tenant_7".parked_key k
                                           where k.queue = queue_name and k.slot = f.slot and k.due_at >= f.due_from
                                             and k.due_at <= started and k.due_at < 'infinity'
                                           order by k.due_at limit 1) is not null)
                     else false end as needs_care
        into seen
        from (select count(*) as size, array_agg(c.place) as places, array_agg(c.position) as positions, sum(c.bytes) as bytes,
                     bool_or(c.has_suspects) as has_suspects
                from chosen c) c,
             (select count(v.hand) as leases, array_agg(v.slot) as slots, array_agg(v.version) as versions,
                     array_agg(v.whole) as wholes, array_agg(v.settled) as settleds, array_agg(v.hand) as hands
                from visited v) v;
      exit at_once when seen.needs_care;
      -- As in take_spread, bundles are unpacked when little is left, and thousands of effects at once.
      exit when pass = 2 or seen.bundle is null or seen.size > most_rows / 2;
      -- A function inherits this setting, and Citus has no generic plan for an insert that selects.
      perform pg_catalog.set_config('plan_cache_mode', 'auto', true);
      has_unpacked := "tenant_7".unpack(queue_name, greatest(most_rows * 4, 4096)) > 0;
      perform pg_catalog.set_config('plan_cache_mode', 'force_generic_plan', true);
      exit when not has_unpacked;
    end loop;
    if seen.slots is null then
      return;
    end if;

    -- Leasing a slot or lowering its marks writes its row. So if xmin is the same, the slot is still as this query saw it.
    select count(*) into locked
      from (select from "tenant_7".slot s
             where s.queue = queue_name and s.xmin = (seen.versions)[array_position(seen.slots, s.slot)]
               for no key update skip locked) l;
    exit at_once when locked < cardinality(seen.slots);

    if seen.size > 0 then
      lease := nextval('"tenant_7".lease');
      -- All or none. As in lock_to_send, a cancellation waits for the commit, and then sees that its effect is in hand.
      return query
        with hand as materialized (
          select w.*
            from (select * from unnest(seen.places, seen.positions) offset 0) as c (place, position)
           cross join lateral (select o.* from "tenant_7".waiting o where o.ctid = c.place offset 0 for key share skip locked) w
           where w.position = c.position and w.state = 'ready'
        )
        select w.slot, lease::text, false, coalesce(w.expires_at <= started, false),
               (extract(epoch from started - w.stored_at) * 1000)::float8, w.position::text, replace(w.digest::text, '-', ''),
               w.attempts, w.deferrals, w.tenant, w.producer, w.message_id, w.message_key, w.message_type, w.message_time,
               w.headers, encode(w.payload, 'hex'), w.payload_key_id, encode(w.fingerprint, 'hex'), w.fingerprint_mode,
               w.source, w.last_code,
               w.expires_at is not null or (select true from "tenant_7".attempt a where a.digest = w.digest limit 1) is not null
          from hand w
         where (select count(*) from hand) = seen.size
           -- By waiting_line. A key that is held needs look_for.
           and not exists (select from hand h
                            where h.message_key is not null
                              and (select o.position from "tenant_7".waiting o
                                    where o.queue = queue_name and o.message_key = h.message_key and o.holds_key
                                      and o.tenant between h.tenant and h.tenant
                                    order by o.tenant, o.position limit 1) <= h.position);
      exit at_once when not found;
    end if;

    lease_end := clock_timestamp() + lease_ms * interval '1 millisecond';
    newest := pg_catalog.pg_current_xact_id();
    -- The marks move as in take_spread. Nothing is due in these slots, and a hand begins with the first ready effect of its slot.
    update "tenant_7".slot s
       set lease_token = case when v.hand is null then s.lease_token else lease end,
           leased_until = case when v.hand is not null then lease_end end,
           worker_id = case when v.hand is null then s.worker_id else worker end,
           taken_at = case when v.hand is null then s.taken_at else started end,
           taken_to = coalesce(v.hand[cardinality(v.hand)], s.taken_to),
           in_hand = coalesce(v.hand, s.in_hand),
           whole_at = case when v.whole or s.whole_at is null then started else s.whole_at end,
           ready_from = least(v.hand[1], greatest(s.ready_from, case when v.settled then least(s.next_ready, seen.bundle) end)),
           due_from = greatest(s.due_from, case when v.settled then s.next_due end),
           next_ready = case when v.settled then least(v.hand[1], arrived) else s.next_ready end,
           next_due = case when v.settled then started else s.next_due end,
           next_at = case when v.settled then started else s.next_at end,
           next_xmax = case when v.settled then newest else s.next_xmax end
      from (select u.slot, u.whole, u.settled, u.hand::bigint[]
              from unnest(seen.slots, seen.wholes, seen.settleds, seen.hands) as u (slot, whole, settled, hand)
            offset 0) v
     where s.queue = queue_name and s.slot = v.slot;
    return;
  end;
  perform pg_catalog.set_config('plan_cache_mode', 'auto', true);
  return query
    select t.*, true
      from "tenant_7".take_spread(queue_name, worker, lease_ms, most_slots, most_rows, most_bytes, done_slots, done_tokens, passed,
                             slot_rows, oldest_first) t;
end
$$;


--
-- Name: FUNCTION take_effects_spread(queue_name text, worker uuid, lease_ms integer, most_slots integer, most_rows integer, most_bytes bigint, done_slots smallint[], done_tokens bigint[], passed text[], slot_rows integer, oldest_first boolean); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.take_effects_spread(queue_name text, worker uuid, lease_ms integer, most_slots integer, most_rows integer, most_bytes bigint, done_slots smallint[], done_tokens bigint[], passed text[], slot_rows integer, oldest_first boolean) IS 'As take_spread, for a destination. Takes the ready effects of all slots with four statements. Calls take_spread if it meets anything else: a retry or delay that is due, a held key, a cancellation, a lease that ran out, or another relay. may_have_deadline: if false, deadlines has no row for the effect.';


--
-- Name: take_from(text, uuid, integer, integer, integer, bigint, smallint[], bigint[], text[]); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.take_from(queue_name text, worker uuid, lease_ms integer, most_slots integer, most_rows integer, most_bytes bigint, done_slots smallint[], done_tokens bigint[], sources text[]) RETURNS TABLE(slot smallint, token text, suspect boolean, expired boolean, waited_ms double precision, "position" text, digest text, attempts integer, deferrals integer, tenant text, producer text, message_id text, message_key text, message_type text, message_time text, headers text, payload_hex text, payload_key_id text, fingerprint text, fingerprint_mode text, source text, last_code text)
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
begin
  return query
    select * from "tenant_7".take_spread(queue_name, worker, lease_ms, most_slots, most_rows, most_bytes, done_slots, done_tokens, sources,
                                    most_rows, false);
end
$$;


--
-- Name: FUNCTION take_from(queue_name text, worker uuid, lease_ms integer, most_slots integer, most_rows integer, most_bytes bigint, done_slots smallint[], done_tokens bigint[], sources text[]); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.take_from(queue_name text, worker uuid, lease_ms integer, most_slots integer, most_rows integer, most_bytes bigint, done_slots smallint[], done_tokens bigint[], sources text[]) IS 'Only releases before 0.10.0 call this. As take_spread, but one slot may fill the whole hand.';


--
-- Name: take_spread(text, uuid, integer, integer, integer, bigint, smallint[], bigint[], text[], integer, boolean); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.take_spread(queue_name text, worker uuid, lease_ms integer, most_slots integer, most_rows integer, most_bytes bigint, done_slots smallint[], done_tokens bigint[], sources text[], slot_rows integer, oldest_first boolean) RETURNS TABLE(slot smallint, token text, suspect boolean, expired boolean, waited_ms double precision, "position" text, digest text, attempts integer, deferrals integer, tenant text, producer text, message_id text, message_key text, message_type text, message_time text, headers text, payload_hex text, payload_key_id text, fingerprint text, fingerprint_mode text, source text, last_code text)
    LANGUAGE plpgsql
    SET lock_timeout TO '1000'
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
#variable_conflict use_column
declare
  is_destination constant boolean := starts_with(queue_name, '>');
  started timestamptz;
  oldest xid8;
  -- Whoever has a position up to here has a lower number than this transaction gets. If it has one already, the marks stay.
  arrived constant bigint := case when pg_catalog.pg_current_xact_id_if_assigned() is null
                                  then coalesce(pg_catalog.pg_sequence_last_value('"tenant_7".position'::regclass), 0) else 0 end;
  bundle bigint;
  settled boolean;
  cancelled_in smallint[];
  free record;
  held record;
  work record;
  hand record;
  lease bigint;
  handed integer;
  rows_left integer := most_rows;
  bytes_left bigint := most_bytes;
  slots_taken integer := 0;
  full_hand boolean := false;
  unfinished boolean := false;
begin
  perform "tenant_7".follow_clock(queue_name, lease_ms);
  if cardinality(done_slots) > 0 then
    perform from "tenant_7".slot s
      where s.queue = queue_name and s.slot = any (done_slots) order by s.slot for no key update;
    update "tenant_7".slot s set leased_until = null, worker_id = null, taken_to = null
      from unnest(done_slots, done_tokens) as d (slot, token)
     where s.queue = queue_name and s.slot = d.slot and s.lease_token = d.token;
  end if;
  if most_rows < 1 then
    return;
  end if;
  started := clock_timestamp();
  oldest := pg_snapshot_xmin(pg_current_snapshot());
  if is_destination then
    cancelled_in := array(select distinct c.slot from "tenant_7".cancellation c where c.queue = queue_name);
  end if;
  -- The second pass is for effects that were unpacked from bundles after the first one.
  for pass in 1..2 loop
    for free in
      select l.slot, l.whole
        from (select s.*, coalesce(s.whole_at < started - interval '1 minute', false) as whole,
                     "tenant_7".marks_can_move(queue_name, s.next_at, s.next_xmax, s.taken_at, started, oldest) as idle
                from "tenant_7".slot s
               where s.queue = queue_name and (s.leased_until is null or s.leased_until < started)
               order by case when oldest_first then
                          (select w.position from "tenant_7".waiting w
                            where w.queue = queue_name and w.state = 'ready' and (w.slot, w.position) >= (s.slot, s.ready_from) and w.slot <= s.slot
                            order by w.slot, w.position limit 1) end,
                        s.taken_at nulls first
              offset 0) l
       where l.whole or l.idle or l.slot = any (cancelled_in)
          or ((select true from "tenant_7".waiting w
                where w.queue = queue_name and w.state = 'ready' and (w.slot, w.position) >= (l.slot, l.ready_from) and w.slot <= l.slot
                order by w.slot, w.position limit 1)
              or exists (select from "tenant_7".waiting w
                          where w.queue = queue_name and w.slot = l.slot and w.state = 'scheduled'
                            and w.due_at >= l.due_from and w.due_at <= started))
             -- By waiting_source. The backlog of a paused route is in every slot, and is no reason to search one.
             -- Such a backlog holds the mark back, so the mark only helps if the first ready row is the worker's own.
             and (sources is null or is_destination
                  or (select w.source = any (sources) from "tenant_7".waiting w
                       where w.queue = queue_name and w.state = 'ready' and (w.slot, w.position) >= (l.slot, l.ready_from) and w.slot <= l.slot
                       order by w.slot, w.position limit 1)
                  or (select true from unnest(sources) as n (name) cross join lateral (
                        (select from "tenant_7".waiting w
                          where w.queue = queue_name and w.source = n.name and w.slot = l.slot and w.state in ('ready', 'scheduled')
                            and not starts_with(w.queue, '>') and w.due_at is null
                          order by w.due_at, w.position limit 1)
                        union all
                        (select from "tenant_7".waiting w
                          where w.queue = queue_name and w.source = n.name and w.slot = l.slot and w.state in ('ready', 'scheduled')
                            and not starts_with(w.queue, '>') and w.due_at >= l.due_from and w.due_at <= started
                          order by w.due_at limit 1)) own limit 1))
          or exists (select from "tenant_7".parked_key k
                      where k.queue = queue_name and k.slot = l.slot and k.due_at >= l.due_from and k.due_at <= started
                        and k.due_at < 'infinity')
    loop
      exit when slots_taken >= most_slots or rows_left < 1;
      select s.* into held from "tenant_7".slot s
       where s.queue = queue_name and s.slot = free.slot and (s.leased_until is null or s.leased_until < started)
         for no key update skip locked;
      continue when not found;
      if is_destination and (held.leased_until is not null or held.in_hand is null) then
        held.lost := array(select w.position from "tenant_7".waiting w where w.position = any (array(select unnest(held.lost))));
        held.lost := held.lost || "tenant_7".hand_of(queue_name, free.slot);
        held.in_hand := '{}';
      end if;
      if free.slot = any (cancelled_in) then
        perform "tenant_7".finish_cancellations(queue_name, free.slot, held.lost);
      end if;
      -- Before the search: what was committed behind the next marks is visible by now, or is in a bundle. Effects are
      -- requested in transactions that may be open for long. Messages are stored in short ones, and these do not wait for
      -- the long ones.
      settled := coalesce(pg_snapshot_xmin(pg_current_snapshot()) >= held.next_xmax
                          or (not is_destination and held.next_at < started - interval '2 seconds'), true);
      select b.position into bundle from "tenant_7".effect_bundle b where b.queue = queue_name order by b.position limit 1;
      work := "tenant_7".look_for(queue_name, free.slot, least(rows_left, slot_rows),
                             case when free.whole then 0 else held.ready_from end,
                             case when free.whole then '-infinity' else held.due_from end, sources);
      if is_destination and cardinality(work.positions) > 0 then
        work.positions := "tenant_7".lock_to_send(work.positions);
      end if;
      if free.whole or held.whole_at is null then
        held.whole_at := started;
      end if;
      if settled then
        held.ready_from := greatest(held.ready_from, least(held.next_ready, bundle));
        held.due_from := greatest(held.due_from, held.next_due);
        held.next_ready := least(work.first_ready, arrived);
        held.next_due := coalesce(work.first_due, started);
        held.next_at := started;
        held.next_xmax := pg_catalog.pg_current_xact_id();
      end if;
      held.ready_from := least(held.ready_from, work.first_ready);
      held.due_from := least(held.due_from, work.first_due);
      unfinished := unfinished or cardinality(work.positions) = 0;
      -- As many as fit. The first one always does, or it would never be handed out.
      select array_agg(f.position order by f.position) as positions, min(f.position) as first, max(f.position) as last,
             max(f.bytes) as bytes
        into hand
        from (select w.position, row_number() over (order by w.position) as n,
                     sum(octet_length(w.headers) + coalesce(octet_length(w.payload), 0)) over (order by w.position) as bytes
                from "tenant_7".waiting w where w.position = any (work.positions)) f
       where f.bytes <= bytes_left or (f.n = 1 and slots_taken = 0);
      handed := 0;
      if hand.positions is not null then
        lease := coalesce(lease, nextval('"tenant_7".lease'));
        -- A lease that ran out was not given back: what its worker had in hand may have killed it.
        if held.leased_until is not null then
          held.suspect_to := greatest(held.suspect_to, held.taken_to);
        end if;
        return query
          select free.slot, lease::text, coalesce(w.position <= held.suspect_to, false),
                 coalesce(w.expires_at <= started, false), (extract(epoch from started - w.stored_at) * 1000)::float8,
                 w.position::text, replace(w.digest::text, '-', ''), w.attempts, w.deferrals, w.tenant, w.producer,
                 w.message_id, w.message_key, w.message_type, w.message_time, w.headers, encode(w.payload, 'hex'),
                 w.payload_key_id, encode(w.fingerprint, 'hex'), w.fingerprint_mode, w.source, w.last_code
            from "tenant_7".waiting w
           where w.position = any (hand.positions)
           order by w.position;
        get diagnostics handed = row_count;
      end if;
      -- A slot without a message to hand out is not leased.
      if handed > 0 then
        held.lease_token := lease;
        held.leased_until := clock_timestamp() + lease_ms * interval '1 millisecond';
        held.worker_id := worker;
        held.taken_at := started;
        held.taken_to := hand.last;
        held.in_hand := case when is_destination then hand.positions end;
        -- The suspects may belong to another source.
        held.suspect_to := case when hand.first <= held.suspect_to or sources is not null then held.suspect_to end;
        rows_left := rows_left - handed;
        bytes_left := bytes_left - hand.bytes;
        slots_taken := slots_taken + 1;
      end if;
      update "tenant_7".slot s
         set lease_token = held.lease_token, leased_until = held.leased_until, worker_id = held.worker_id,
             taken_at = held.taken_at, taken_to = held.taken_to, suspect_to = held.suspect_to,
             in_hand = held.in_hand, lost = held.lost,
             ready_from = held.ready_from, due_from = held.due_from, next_ready = held.next_ready,
             next_due = held.next_due, next_at = held.next_at, next_xmax = held.next_xmax, whole_at = held.whole_at
       where s.queue = queue_name and s.slot = free.slot;
      full_hand := hand.positions is null and cardinality(work.positions) > 0;
      exit when full_hand;
    end loop;
    -- Bundles are unpacked when little is left, and thousands of effects at once. So the next hands come from a few slots
    -- each. Hands from all 64 slots took twice as long.
    exit when not is_destination or full_hand or slots_taken >= most_slots or rows_left <= most_rows / 2;
    exit when "tenant_7".unpack(queue_name, greatest(most_rows * 4, 4096)) = 0;
  end loop;
  if unfinished then
    return query select null::smallint, null, null::boolean, null::boolean, null::float8, null, null, null::integer,
      null::integer, null, null, null, null, null, null, null, null, null, null, null, null, null;
  end if;
end
$$;


--
-- Name: FUNCTION take_spread(queue_name text, worker uuid, lease_ms integer, most_slots integer, most_rows integer, most_bytes bigint, done_slots smallint[], done_tokens bigint[], sources text[], slot_rows integer, oldest_first boolean); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.take_spread(queue_name text, worker uuid, lease_ms integer, most_slots integer, most_rows integer, most_bytes bigint, done_slots smallint[], done_tokens bigint[], sources text[], slot_rows integer, oldest_first boolean) IS 'Gives slots back, leases free ones that have work of these sources or of any (null), and returns what can be handled in them, in order within each slot, and at most slot_rows of each. The slots take turns, or with oldest_first, the slot with the oldest ready message comes first. A row of nulls: there is more to look through.';


--
-- Name: unbundle(text, uuid, text); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.unbundle(queue_name text, identity uuid, effect_id text) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  one record;
  requested_time text;
begin
  select b.position + e.n - 1 as position, b.requested_at, e.tenant, e.producer, (b.keys::text[])[e.n] as key,
         (b.types::text[])[e.n] as type, (b.times::text[])[e.n] as time, (b.headers::text[])[e.n] as headers,
         decode((b.payloads::text[])[e.n], 'base64') as payload
    into one
    from "tenant_7".effect_bundle b
   cross join unnest(b.tenants::text[], b.producers::text[], b.ids::text[]) with ordinality as e (tenant, producer, id, n)
   where b.queue = queue_name and e.id = effect_id and "tenant_7".digest_of(b.queue, e.tenant, e.producer, e.id) = identity
   limit 1;
  if not found then
    return;
  end if;
  insert into "tenant_7".effect (digest, position, requested_at, fingerprint)
  values (identity, one.position, one.requested_at, coalesce(substr(sha256(one.payload), 1, 16), ''))
  on conflict (digest) do nothing;
  if found then
    requested_time := coalesce(one.time, "tenant_7".iso_time(one.requested_at));
    insert into "tenant_7".waiting
      (position, stored_at, digest, queue, slot, tenant, producer, message_id, message_key, message_type, message_time, headers, payload)
    values (one.position, one.requested_at, identity, queue_name, "tenant_7".slot_of(one.key, identity), one.tenant, one.producer,
            effect_id, one.key, one.type, requested_time, one.headers, one.payload);
  end if;
end
$$;


--
-- Name: FUNCTION unbundle(queue_name text, identity uuid, effect_id text); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.unbundle(queue_name text, identity uuid, effect_id text) IS 'Gives one effect of a bundle its own rows. unpack then skips it, as it skips any copy.';


--
-- Name: unpack(text, integer); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.unpack(queue_name text, most integer) RETURNS integer
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  bundle record;
  digests uuid[];
  added uuid[];
  conflicts uuid[];
  in_conflict bigint[];
  unpacked integer := 0;
begin
  while unpacked < most loop
    -- Two relays may unpack at once. Nothing behind a bundle that is still there is handed out: see look.
    delete from "tenant_7".effect_bundle b
     where b.queue = queue_name
       and b.position = (select f.position from "tenant_7".effect_bundle f
                          where f.queue = queue_name order by f.position limit 1 for update skip locked)
    returning b.* into bundle;
    exit when not found;
    unpacked := unpacked + bundle.size;
    digests := array(
      select "tenant_7".digest_of(queue_name, e.tenant, e.producer, e.id)
        from unnest(bundle.tenants::text[], bundle.producers::text[], bundle.ids::text[])
             with ordinality as e (tenant, producer, id, n)
       order by e.n);
    with new as (
      insert into "tenant_7".effect as f (digest, position, requested_at, fingerprint)
      select e.digest, bundle.position + e.n - 1, bundle.requested_at, coalesce(substr(sha256(decode(e.payload, 'base64')), 1, 16), '')
        from unnest(digests, bundle.payloads::text[]) with ordinality as e (digest, payload, n)
       order by e.digest
      on conflict (digest) do nothing
      returning f.digest
    )
    select array_agg(new.digest) into added from new;
    conflicts := null;
    if cardinality(added) is distinct from bundle.size then
      -- Someone wrote such an id by hand. The same payload is the same effect, another one is not.
      conflicts := array(
        select e.digest from unnest(digests, bundle.payloads::text[]) as e (digest, payload)
         cross join lateral (select f.fingerprint from "tenant_7".effect f where f.digest = e.digest offset 0) f
         where f.fingerprint <> coalesce(substr(sha256(decode(e.payload, 'base64')), 1, 16), ''));
    end if;
    insert into "tenant_7".waiting
      (position, stored_at, digest, queue, slot, tenant, producer, message_id, message_key, message_type, message_time,
       headers, payload)
    select bundle.position + e.n - 1, bundle.requested_at, e.digest, queue_name, "tenant_7".slot_of(e.key, e.digest), e.tenant,
           e.producer, e.id, e.key, e.type, coalesce(e.time, "tenant_7".iso_time(bundle.requested_at)), e.headers,
           decode(e.payload, 'base64')
      from unnest(digests, bundle.tenants::text[], bundle.producers::text[], bundle.ids::text[], bundle.keys::text[],
                  bundle.types::text[], bundle.times::text[], bundle.headers::text[], bundle.payloads::text[])
             with ordinality as e (digest, tenant, producer, id, key, type, time, headers, payload, n)
     where cardinality(added) = bundle.size or e.digest = any (added) or e.digest = any (conflicts);
    if cardinality(conflicts) > 0 then
      in_conflict := array(
        select w.position from "tenant_7".waiting w
         where w.position between bundle.position and bundle.position + bundle.size - 1 and w.digest = any (conflicts));
      perform "tenant_7".quarantine_conflicts(in_conflict);
    end if;
  end loop;
  return unpacked;
end
$$;


--
-- Name: FUNCTION unpack(queue_name text, most integer); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.unpack(queue_name text, most integer) IS 'Turns bundles into waiting effects, until there are at least so many. An effect that was requested before with another payload is quarantined. Returns how many.';


--
-- Name: use_rate(text, text, double precision, double precision, integer, integer); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.use_rate(queue_name text, tenant_name text, now_ms double precision, period_ms double precision, most integer, wanted integer, OUT allowed integer, OUT wait_ms double precision) RETURNS record
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  used record;
  went_back float8;
  was_written bigint;
  is_written bigint;
begin
  select r.times, r.counts, r.written into used from "tenant_7".rate r
   where r.queue = queue_name and r.tenant = tenant_name and r.written >= 0 order by r.written desc limit 1;
  was_written := used.written;
  is_written := greatest(was_written, floor(now_ms / 1000));
  went_back := greatest(used.times[1] - now_ms, 0);
  select coalesce(array_agg(l.at - went_back order by l.place), '{}') as times, coalesce(array_agg(l.n order by l.place), '{}') as counts
    into used
    from unnest(used.times, used.counts) with ordinality as l (at, n, place) where l.at > now_ms - period_ms - 1000;
  allowed := least(wanted, ("tenant_7".rate_room(used.times, used.counts, now_ms, period_ms, most)).room);
  if allowed > 0 and floor(used.times[1] * 100 / period_ms) = floor(now_ms * 100 / period_ms) then
    used.times := now_ms || used.times[2:];
    used.counts := (used.counts[1] + allowed) || used.counts[2:];
  elsif allowed > 0 then
    used.times := now_ms || used.times;
    used.counts := allowed || used.counts;
  end if;
  if allowed > 0 and was_written is null then
    insert into "tenant_7".rate (queue, tenant, times, counts, written) values (queue_name, tenant_name, used.times, used.counts, is_written);
  elsif allowed > 0 or went_back > 0 then
    update "tenant_7".rate r set times = used.times, counts = used.counts, written = is_written
     where r.queue = queue_name and r.tenant = tenant_name and r.written = was_written;
  end if;
  wait_ms := ("tenant_7".rate_room(used.times, used.counts, now_ms, period_ms, most)).wait_ms;
end
$$;


--
-- Name: FUNCTION use_rate(queue_name text, tenant_name text, now_ms double precision, period_ms double precision, most integer, wanted integer, OUT allowed integer, OUT wait_ms double precision); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.use_rate(queue_name text, tenant_name text, now_ms double precision, period_ms double precision, most integer, wanted integer, OUT allowed integer, OUT wait_ms double precision) IS 'Counts as many of the wanted effects as one limit allows. Returns how many, and how long the next one must wait.';


--
-- Name: wait_for_key(text, integer); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.wait_for_key(lock_name text, wait_ms integer) RETURNS boolean
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET lock_timeout TO '50'
    AS $$
begin
  -- Long waits could keep the queue too long for a process that waits only 50 ms, and starve it. So in the last quarter of
  -- every two seconds, nobody waits longer than that.
  -- One expression, because PostgreSQL prepares each again in each transaction.
  return pg_catalog.set_config(
           'lock_timeout',
           least(wait_ms, greatest(50, 1500 - pg_catalog.date_part('milliseconds', pg_catalog.clock_timestamp())::int % 2000))::text,
           true) is not null
     and pg_catalog.pg_advisory_xact_lock(pg_catalog.hashtextextended(lock_name, 0)) is not null;
-- Uncaught, each timeout would write an error to the server's log.
exception when lock_not_available or deadlock_detected then
  return false;
end
$$;


--
-- Name: FUNCTION wait_for_key(lock_name text, wait_ms integer); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.wait_for_key(lock_name text, wait_ms integer) IS 'Waits in PostgreSQL''s queue for the advisory lock of a key. Returns whether the transaction has it.';


--
-- Name: waiting_sources(text); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.waiting_sources(queue_name text) RETURNS SETOF text
    LANGUAGE plpgsql STABLE
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET jit TO 'off'
    AS $$
begin
  return query
    with recursive names as (
      (select w.source from "tenant_7".waiting w where w.queue = queue_name and w.state in ('ready', 'scheduled') and not starts_with(w.queue, '>') order by w.source limit 1)
      union all
      select (select w.source from "tenant_7".waiting w
               where w.queue = queue_name and w.source > n.source and w.state in ('ready', 'scheduled') and not starts_with(w.queue, '>') order by w.source limit 1)
        from names n where n.source is not null
    )
    select n.source from names n where n.source is not null;
end
$$;


--
-- Name: FUNCTION waiting_sources(queue_name text); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.waiting_sources(queue_name text) IS 'The sources that have ready or scheduled messages. One probe for each.';


--
-- Name: webhook_lines(text, text[], text[], text[], bigint[], bigint[]); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.webhook_lines(queue_name text, sources text[], tenants text[], keys text[], lasts bigint[], taken bigint[]) RETURNS text
    LANGUAGE plpgsql
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET lock_timeout TO '1000'
    AS $$
declare
  now_at timestamptz := clock_timestamp();
  stored record;
  state_now text;
  due_in_ms bigint;
  later integer;
  webhooks json[];
begin
  for n in 1..cardinality(keys) loop
    later := 0;
    -- By waiting_key, which alone has this order.
    for stored in
      select w.position, w.message_type, w.last_code, w.deferrals, w.attempts, w.failed_deliveries, w.overtaken_as, w.due_at, w.holds_key
        from "tenant_7".waiting w
       where w.queue = queue_name and w.source || '' = any (sources)
         and w.state in ('ready', 'scheduled') and not starts_with(w.queue, '>')
         and w.message_key = keys[n] and w.tenant = tenants[n]
       order by w.position + 0
    loop
      if stored.position > lasts[n] then
        exit when later = 0;
        later := later - 1;
      elsif stored.last_code is not null then
        later := 1000;
      end if;
      -- A message that has parked its key is ordered by that, whatever its failures were.
      continue when stored.holds_key and stored.position <> all (taken);
      due_in_ms := greatest(0, ceil(extract(epoch from stored.due_at - now_at) * 1000));
      state_now := case when stored.holds_key then 'untried'
                        else "tenant_7".webhook_state(stored.last_code, stored.deferrals, stored.attempts, stored.failed_deliveries,
                                                 stored.overtaken_as, due_in_ms = 0) end;
      webhooks := webhooks || json_build_array(n, stored.position::text, stored.message_type, state_now,
                                               stored.failed_deliveries is not null, due_in_ms);
    end loop;
  end loop;
  return array_to_json(webhooks)::text;
end
$$;


--
-- Name: FUNCTION webhook_lines(queue_name text, sources text[], tenants text[], keys text[], lasts bigint[], taken bigint[]); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.webhook_lines(queue_name text, sources text[], tenants text[], keys text[], lasts bigint[], taken bigint[]) IS 'For each key, its stored webhooks up to the last one that a worker has taken, as JSON. If one of them has failed, up to 1,000 later ones follow.';


--
-- Name: webhook_state(text, integer, integer, integer, text, boolean); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.webhook_state(last_code text, deferrals integer, attempts integer, failed_deliveries integer, overtaken_as text, is_due boolean) RETURNS text
    LANGUAGE sql IMMUTABLE PARALLEL SAFE
    RETURN CASE WHEN (last_code IS NULL) THEN CASE WHEN is_due THEN 'untried'::text ELSE 'held'::text END WHEN (last_code = ANY (ARRAY['handler-deferred'::text, 'payload-key-missing'::text])) THEN 'unordered'::text WHEN (overtaken_as IS NOT NULL) THEN overtaken_as WHEN (last_code = 'webhook-failing'::text) THEN CASE WHEN (deferrals > 0) THEN 'overtaken'::text ELSE 'failing'::text END WHEN ((last_code = 'consumer-failing'::text) OR (deferrals > 0)) THEN 'blocking'::text WHEN (attempts <= failed_deliveries) THEN 'untried-copy'::text ELSE 'failing'::text END;


--
-- Name: FUNCTION webhook_state(last_code text, deferrals integer, attempts integer, failed_deliveries integer, overtaken_as text, is_due boolean); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.webhook_state(last_code text, deferrals integer, attempts integer, failed_deliveries integer, overtaken_as text, is_due boolean) IS 'The state of a stored webhook among those of its key, from the columns of its row. Releases before 0.9.0 do not write overtaken_as.';


--
-- Name: webhooks_ahead(text, text[], text[], text[]); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.webhooks_ahead(queue_name text, sources text[], tenants text[], keys text[]) RETURNS text
    LANGUAGE plpgsql
    SET enable_sort TO 'off'
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    SET lock_timeout TO '100'
    AS $$
declare
  stored record;
  state_now text;
  kind text;
  kinds text[];
  seen integer;
  ahead json[];
begin
  for n in 1..cardinality(keys) loop
    kinds := '{}';
    seen := 0;
    -- By waiting_key, which alone has this order. A parked key has its own line.
    for stored in
      select w.position, w.message_type, w.last_code, w.deferrals, w.attempts, w.failed_deliveries, w.overtaken_as
        from "tenant_7".waiting w
       where w.queue = queue_name and w.source || '' = any (sources)
         and w.state in ('ready', 'scheduled') and not starts_with(w.queue, '>')
         and w.message_key = keys[n] and w.tenant = tenants[n] and w.holds_key::int = 0
       order by w.position + 0
    loop
      seen := seen + 1;
      state_now := case when seen = 100 then 'untried'
                        else "tenant_7".webhook_state(stored.last_code, stored.deferrals, stored.attempts, stored.failed_deliveries,
                                                 stored.overtaken_as, true) end;
      kind := concat_ws(' ', state_now, stored.failed_deliveries is null, stored.message_type);
      continue when cardinality(array_positions(kinds, kind)) = 2;
      kinds := kinds || kind;
      ahead := ahead || json_build_array(n, stored.position::text, stored.message_type, state_now, stored.failed_deliveries is not null, 0);
      exit when state_now = 'untried';
    end loop;
  end loop;
  return array_to_json(ahead)::text;
end
$$;


--
-- Name: FUNCTION webhooks_ahead(queue_name text, sources text[], tenants text[], keys text[]); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.webhooks_ahead(queue_name text, sources text[], tenants text[], keys text[]) IS 'For each key, the stored webhooks that a new one may have to wait for, as JSON: the oldest two of each type and state, up to the first untried one. The 100th of a key counts as untried, so that a worker decides behind a longer line. Null: no key has any.';


--
-- Name: webhooks_in_detour(text, text[], text[], text[]); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.webhooks_in_detour(queue_name text, sources text[], tenants text[], keys text[]) RETURNS text
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
begin
  return "tenant_7".webhooks_ahead(queue_name, sources, tenants, keys);
exception when lock_not_available then
  return null;
end
$$;


--
-- Name: FUNCTION webhooks_in_detour(queue_name text, sources text[], tenants text[], keys text[]); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.webhooks_in_detour(queue_name text, sources text[], tenants text[], keys text[]) IS 'webhooks_ahead for the webhooks that this schema keeps for a tenant. Null while its queue is locked, or that lock would stop all tenants.';


--
-- Name: with_work(text[], boolean); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.with_work(queue_names text[], from_marks boolean) RETURNS SETOF text
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  looked_at timestamptz := clock_timestamp();
  oldest xid8 := pg_snapshot_xmin(pg_current_snapshot());
begin
  return query
    select q.name
      from unnest(queue_names) as q (name)
     where exists (select from "tenant_7".effect_bundle b where b.queue = q.name offset 0)
        or exists (select from "tenant_7".cancellation c where c.queue = q.name offset 0)
        or (not from_marks and exists (select from "tenant_7".waiting w where w.queue = q.name and w.state = 'ready' offset 0))
        or ((from_marks or exists (select from "tenant_7".waiting w where w.queue = q.name and w.state = 'scheduled' offset 0)
                        or exists (select from "tenant_7".parked_key k where k.queue = q.name and k.due_at < 'infinity' offset 0))
            and exists (
              select from "tenant_7".slot s
               where s.queue = q.name
                 and (exists (select from "tenant_7".waiting w
                               where w.queue = q.name and w.slot = s.slot and w.state = 'scheduled'
                                 and w.due_at >= s.due_from and w.due_at <= looked_at)
                   or exists (select from "tenant_7".parked_key k
                               where k.queue = q.name and k.slot = s.slot and k.due_at >= s.due_from
                                 and k.due_at <= looked_at and k.due_at < 'infinity')
                   or (from_marks
                       and ((select true from "tenant_7".waiting w
                              where w.queue = q.name and w.state = 'ready' and (w.slot, w.position) >= (s.slot, s.ready_from)
                                and w.slot <= s.slot
                              order by w.slot, w.position limit 1)
                         or "tenant_7".marks_can_move(q.name, s.next_at, s.next_xmax, s.taken_at, looked_at, oldest)
                         or s.whole_at < looked_at - interval '1 minute')))))
        -- The clock went back, so nobody knows what is due.
        or exists (select from "tenant_7".slot s where s.queue = q.name and s.whole_at > looked_at);
end
$$;


--
-- Name: FUNCTION with_work(queue_names text[], from_marks boolean); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.with_work(queue_names text[], from_marks boolean) IS 'Which of these queues have something to take now. from_marks: searches each slot from its marks, which takes longer but does not read what was settled while an old snapshot is open.';


--
-- Name: withdraw(bigint, boolean); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.withdraw(at_position bigint, is_lost boolean) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    SET enable_seqscan TO 'off'
    SET enable_bitmapscan TO 'off'
    AS $$
declare
  effect "tenant_7".waiting;
begin
  select w.* into effect from "tenant_7".waiting w where w.position = at_position;
  if effect.state = 'quarantined' then
    perform "tenant_7".close_entry(at_position, 'discard', 'The effect was cancelled.');
    update "tenant_7".waiting w set state = 'discarded', holds_key = false where w.position = at_position;
  else
    delete from "tenant_7".waiting w where w.position = at_position;
  end if;
  insert into "tenant_7".attempt (position, digest, queue, outcome, tenant, producer, message_id, code)
  values (at_position, effect.digest, effect.queue, case when is_lost then 'ambiguous' else 'rejected' end, effect.tenant,
          effect.producer, effect.message_id, 'cancelled');
end
$$;


--
-- Name: FUNCTION withdraw(at_position bigint, is_lost boolean); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.withdraw(at_position bigint, is_lost boolean) IS 'Takes an effect that the caller has locked out of its queue for good. Its row in effect stays, so requesting it again adds nothing.';


--
-- Name: withdraw_by(text, bigint, boolean, text); Type: FUNCTION; Schema: tenant_7; Owner: -
--

CREATE FUNCTION tenant_7.withdraw_by(queue_name text, at_position bigint, is_lost boolean, who text) RETURNS void
    LANGUAGE plpgsql
    SET jit TO 'off'
    AS $$
begin
  if "tenant_7".keeps_effects(queue_name) then
    perform "tenant_7".keep_effects(array[at_position], array['cancelled'], who, is_lost);
  end if;
  perform "tenant_7".withdraw(at_position, is_lost);
end
$$;


--
-- Name: FUNCTION withdraw_by(queue_name text, at_position bigint, is_lost boolean, who text); Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON FUNCTION tenant_7.withdraw_by(queue_name text, at_position bigint, is_lost boolean, who text) IS 'As withdraw, and tells the history of the effect''s destination who has cancelled it.';


SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: decided_entry; Type: TABLE; Schema: inbox; Owner: -
--

CREATE TABLE inbox.decided_entry (
    id bigint NOT NULL,
    decided_at timestamp with time zone NOT NULL,
    first_failed_at timestamp with time zone NOT NULL,
    "position" bigint,
    decision_id bigint,
    digest uuid,
    repaired_digest uuid,
    queue text NOT NULL COLLATE pg_catalog."C",
    status text NOT NULL COLLATE pg_catalog."C",
    code text NOT NULL COLLATE pg_catalog."C",
    fingerprint bytea NOT NULL,
    fingerprint_mode text NOT NULL COLLATE pg_catalog."C",
    repaired_fingerprint bytea,
    repaired_mode text COLLATE pg_catalog."C",
    delivery_fingerprint bytea
);


--
-- Name: TABLE decided_entry; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON TABLE inbox.decided_entry IS 'What stays of a decided entry of quarantine when it is purged: digests and fingerprints, and no payload, error, key or message id. Never deleted. Read it through any_entry.';


--
-- Name: COLUMN decided_entry.id; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.decided_entry.id IS 'Of the entry. Negative: a release before 0.4.0 had purged it, and the ledger still knew the message.';


--
-- Name: quarantine; Type: TABLE; Schema: inbox; Owner: -
--

CREATE TABLE inbox.quarantine (
    id bigint NOT NULL,
    "position" bigint NOT NULL,
    digest uuid,
    status text DEFAULT 'open'::text NOT NULL COLLATE pg_catalog."C",
    first_failed_at timestamp with time zone NOT NULL,
    last_failed_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    attempts integer NOT NULL,
    deliveries integer DEFAULT 1 NOT NULL,
    payload_bytes integer NOT NULL,
    queue text NOT NULL COLLATE pg_catalog."C",
    tenant text COLLATE pg_catalog."C",
    producer text COLLATE pg_catalog."C",
    message_id text COLLATE pg_catalog."C",
    message_key text COLLATE pg_catalog."C",
    message_type text COLLATE pg_catalog."C",
    raw_identity text,
    fingerprint bytea NOT NULL,
    fingerprint_mode text NOT NULL COLLATE pg_catalog."C",
    code text NOT NULL COLLATE pg_catalog."C",
    error text NOT NULL,
    error_shape text NOT NULL,
    error_group text NOT NULL COLLATE pg_catalog."C",
    handler_version text DEFAULT ''::text NOT NULL COLLATE pg_catalog."C",
    previous_id bigint,
    decision_id bigint,
    decided_at timestamp with time zone,
    repaired_digest uuid,
    repaired_fingerprint bytea,
    repaired_mode text COLLATE pg_catalog."C",
    original_headers text,
    original_payload bytea,
    original_key_id text COLLATE pg_catalog."C",
    repaired_headers text,
    repaired_payload bytea,
    repaired_key_id text COLLATE pg_catalog."C",
    delivery_fingerprint bytea,
    reread_by bigint,
    reread_as uuid[],
    failed_deliveries integer,
    CONSTRAINT quarantine_decided CHECK (((status = 'open'::text) = (decided_at IS NULL))),
    CONSTRAINT quarantine_identity CHECK (((digest IS NULL) = (message_id IS NULL))),
    CONSTRAINT quarantine_status CHECK ((status = ANY (ARRAY['open'::text, 'retried'::text, 'repaired'::text, 'discarded'::text])))
);


--
-- Name: TABLE quarantine; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON TABLE inbox.quarantine IS 'One row for each time a message or an effect was quarantined: the reason and the decision. The body is in waiting, at the same position.';


--
-- Name: COLUMN quarantine.status; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.quarantine.status IS 'open: waits for a decision. retried: went back to waiting unchanged. repaired: went back with another body. discarded: will not be processed.';


--
-- Name: COLUMN quarantine.deliveries; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.quarantine.deliveries IS 'How often this body arrived.';


--
-- Name: COLUMN quarantine.raw_identity; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.quarantine.raw_identity IS 'What arrived in place of a usable identity, as JSON text.';


--
-- Name: COLUMN quarantine.error_shape; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.quarantine.error_shape IS 'The error with these parts masked.';


--
-- Name: COLUMN quarantine.error_group; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.quarantine.error_group IS 'The same for errors that differ only in numbers, ids and quoted texts.';


--
-- Name: COLUMN quarantine.previous_id; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.quarantine.previous_id IS 'The earlier row of the same message, which was retried or repaired and failed again.';


--
-- Name: COLUMN quarantine.decision_id; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.quarantine.decision_id IS 'On an open row: this decision covers it, and a command or a worker will carry it out.';


--
-- Name: COLUMN quarantine.repaired_digest; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.quarantine.repaired_digest IS 'The identity that a repair gave the message: the same as before, or another one.';


--
-- Name: COLUMN quarantine.repaired_fingerprint; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.quarantine.repaired_fingerprint IS 'Of the body that a repair put in place. Claims know both bodies, so that neither is reported as a conflict.';


--
-- Name: COLUMN quarantine.original_payload; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.quarantine.original_payload IS 'The body before the repair.';


--
-- Name: COLUMN quarantine.repaired_payload; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.quarantine.repaired_payload IS 'What a repair put in place. Releases 0.1.0 to 0.3.0 kept that only in waiting.';


--
-- Name: COLUMN quarantine.delivery_fingerprint; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.quarantine.delivery_fingerprint IS 'For a delivery without any readable message: the hash of its body as it arrived. The entry may only have what a decoder made of it.';


--
-- Name: COLUMN quarantine.reread_by; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.quarantine.reread_by IS 'The decision to retry a malformed delivery. The row stays open until a worker that has the format of its source has read it again.';


--
-- Name: COLUMN quarantine.reread_as; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.quarantine.reread_as IS 'The digests of the messages that the format found then.';


--
-- Name: COLUMN quarantine.failed_deliveries; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.quarantine.failed_deliveries IS 'Set if a worker has moved the copy of a webhook here. See waiting.failed_deliveries. While the entry is open, a repeat takes the copy back.';


--
-- Name: any_entry; Type: VIEW; Schema: inbox; Owner: -
--

CREATE VIEW inbox.any_entry AS
 SELECT quarantine.id,
    quarantine.decided_at,
    quarantine.first_failed_at,
    quarantine."position",
    quarantine.decision_id,
    quarantine.digest,
    quarantine.repaired_digest,
    quarantine.queue,
    quarantine.status,
    quarantine.code,
    quarantine.fingerprint,
    quarantine.fingerprint_mode,
    quarantine.repaired_fingerprint,
    quarantine.repaired_mode,
    quarantine.delivery_fingerprint
   FROM inbox.quarantine
UNION ALL
 SELECT decided_entry.id,
    decided_entry.decided_at,
    decided_entry.first_failed_at,
    decided_entry."position",
    decided_entry.decision_id,
    decided_entry.digest,
    decided_entry.repaired_digest,
    decided_entry.queue,
    decided_entry.status,
    decided_entry.code,
    decided_entry.fingerprint,
    decided_entry.fingerprint_mode,
    decided_entry.repaired_fingerprint,
    decided_entry.repaired_mode,
    decided_entry.delivery_fingerprint
   FROM inbox.decided_entry;


--
-- Name: VIEW any_entry; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON VIEW inbox.any_entry IS 'Every entry that quarantine has or had. Ask here what was decided about a message. An entry may appear twice.';


--
-- Name: attempt; Type: TABLE; Schema: inbox; Owner: -
--

CREATE TABLE inbox.attempt (
    at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    "position" bigint,
    digest uuid,
    queue text NOT NULL COLLATE pg_catalog."C",
    status integer,
    took_ms integer,
    outcome text NOT NULL COLLATE pg_catalog."C",
    tenant text COLLATE pg_catalog."C",
    producer text COLLATE pg_catalog."C",
    message_id text COLLATE pg_catalog."C",
    handler_version text COLLATE pg_catalog."C",
    code text COLLATE pg_catalog."C",
    error text,
    result text,
    awaited uuid,
    held_until timestamp with time zone,
    source text COLLATE pg_catalog."C",
    CONSTRAINT attempt_outcome CHECK ((outcome = ANY (ARRAY['failed'::text, 'sent'::text, 'ambiguous'::text, 'rejected'::text, 'expired'::text])))
);

ALTER TABLE ONLY inbox.attempt REPLICA IDENTITY FULL;


--
-- Name: TABLE attempt; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON TABLE inbox.attempt IS 'One row for each failed attempt to handle a message that counts towards the limit, and one for each attempt to send an effect. An applied message has no row here: it is in message.';


--
-- Name: COLUMN attempt.outcome; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.attempt.outcome IS 'failed: not applied, or not accepted. sent: the destination confirmed it. ambiguous: the outcome is unknown, so it is sent again under the same id. rejected: it can never be sent; for a message, someone decided that it is not applied, and the entry in quarantine was purged. expired: it was too late to send it.';


--
-- Name: COLUMN attempt.result; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.attempt.result IS 'The destination''s answer, as text, up to 4 KiB.';


--
-- Name: COLUMN attempt.awaited; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.attempt.awaited IS 'The digest of a message whose sender was told to deliver it again. If the attempt does not count towards the limit, digest is null.';


--
-- Name: COLUMN attempt.held_until; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.attempt.held_until IS 'Set if the awaited message waits in the lane of a process instead. Its next attempt has ended by this time.';


--
-- Name: COLUMN attempt.source; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.attempt.source IS 'As in waiting. Null: an effect, or a release before 0.6.0.';


--
-- Name: booked; Type: TABLE; Schema: inbox; Owner: -
--

CREATE TABLE inbox.booked (
    n integer NOT NULL,
    consumer text,
    id text
);


--
-- Name: booked_n_seq; Type: SEQUENCE; Schema: inbox; Owner: -
--

CREATE SEQUENCE inbox.booked_n_seq
    AS integer
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;


--
-- Name: booked_n_seq; Type: SEQUENCE OWNED BY; Schema: inbox; Owner: -
--

ALTER SEQUENCE inbox.booked_n_seq OWNED BY inbox.booked.n;


--
-- Name: bookmark; Type: TABLE; Schema: inbox; Owner: -
--

CREATE TABLE inbox.bookmark (
    consumer text NOT NULL COLLATE pg_catalog."C",
    source text NOT NULL COLLATE pg_catalog."C",
    "position" text NOT NULL COLLATE pg_catalog."C",
    updated_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL
);


--
-- Name: TABLE bookmark; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON TABLE inbox.bookmark IS 'How far a file was read. It only saves reading the file again.';


--
-- Name: breaker; Type: TABLE; Schema: inbox; Owner: -
--

CREATE TABLE inbox.breaker (
    queue text NOT NULL COLLATE pg_catalog."C",
    name text NOT NULL COLLATE pg_catalog."C",
    version integer NOT NULL,
    saved_at timestamp with time zone NOT NULL,
    paused_until timestamp with time zone,
    state jsonb NOT NULL
)
WITH (fillfactor='50');


--
-- Name: TABLE breaker; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON TABLE inbox.breaker IS 'What processes have learned from failures of a handler or a destination, for the next process. Only a failure creates a row. Deleting a row loses no message and no effect.';


--
-- Name: COLUMN breaker.name; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.breaker.name IS 'For a consumer: the source. For a destination: empty for its outages, "asked" for the pause that it asked for, or a hash of one of its recipients.';


--
-- Name: COLUMN breaker.version; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.breaker.version IS 'Counts the writes. A process replaces only the version that it has read.';


--
-- Name: COLUMN breaker.paused_until; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.breaker.paused_until IS 'When the next probe may go. Null: at once, whatever the state says.';


--
-- Name: COLUMN breaker.state; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.breaker.state IS 'Its times are in milliseconds after saved_at.';


--
-- Name: cancellation; Type: TABLE; Schema: inbox; Owner: -
--

CREATE TABLE inbox.cancellation (
    id uuid NOT NULL,
    "position" bigint NOT NULL,
    queue text NOT NULL COLLATE pg_catalog."C",
    slot smallint NOT NULL,
    pending boolean NOT NULL,
    tenant text NOT NULL COLLATE pg_catalog."C",
    message_key text COLLATE pg_catalog."C",
    cancelled_by text
);


--
-- Name: TABLE cancellation; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON TABLE inbox.cancellation IS 'Cancellations and replacements that leave work for the next relay that takes the slot. That relay deletes the row. The lasting record of a cancellation is an attempt with the code "cancelled".';


--
-- Name: COLUMN cancellation.pending; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.cancellation.pending IS 'True: the effect was in hand, and is withdrawn unless it has been sent. False: only its key has to go on.';


--
-- Name: decision; Type: TABLE; Schema: inbox; Owner: -
--

CREATE TABLE inbox.decision (
    id bigint NOT NULL,
    kind text NOT NULL COLLATE pg_catalog."C",
    queue text COLLATE pg_catalog."C",
    decided_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    decided_by text NOT NULL,
    reason text NOT NULL,
    subject jsonb NOT NULL,
    matched integer DEFAULT 0 NOT NULL,
    done integer DEFAULT 0 NOT NULL,
    skipped integer DEFAULT 0 NOT NULL,
    finished_at timestamp with time zone,
    keeps_decisions boolean DEFAULT false NOT NULL,
    knows_effect_history boolean DEFAULT false NOT NULL,
    CONSTRAINT decision_kind CHECK ((kind = ANY (ARRAY['retry'::text, 'apply'::text, 'repair'::text, 'discard'::text, 'purge'::text, 'window'::text, 'erase'::text, 'retire'::text, 'retire-source'::text, 'pause'::text, 'resume'::text, 'cancel'::text, 'pause-route'::text, 'resume-route'::text, 'pause-destination'::text, 'resume-destination'::text, 'resend'::text])))
);


--
-- Name: TABLE decision; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON TABLE inbox.decision IS 'What someone decided, and why: about quarantined messages and effects, about retention, or about a consumer that is retired.';


--
-- Name: COLUMN decision.kind; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.decision.kind IS 'retry, apply (for late messages), repair, discard and purge: about quarantine. window, erase and retire-source: about retention. retire: another consumer took over from this one. The workers of a retired consumer stop, and no new ones start.';


--
-- Name: COLUMN decision.subject; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.decision.subject IS 'What the decision is about: a filter, an id, a window, a source, or the successor of a consumer.';


--
-- Name: COLUMN decision.matched; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.decision.matched IS 'How many rows of quarantine it covers.';


--
-- Name: COLUMN decision.skipped; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.decision.skipped IS 'Rows that someone else had decided about in the meantime, or that could not be retried. They stayed as they were.';


--
-- Name: COLUMN decision.finished_at; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.decision.finished_at IS 'Null: it is still being carried out. See carry_out.';


--
-- Name: COLUMN decision.keeps_decisions; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.decision.keeps_decisions IS 'For a purge: whether it wrote decided_entry. False: a release before 0.4.0 ran it, and deleted decisions with the entries.';


--
-- Name: COLUMN decision.knows_effect_history; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.decision.knows_effect_history IS 'For an erasure. False: a release before 0.10.0 ran it, and did not erase from the histories of destinations.';


--
-- Name: decision_id_seq; Type: SEQUENCE; Schema: inbox; Owner: -
--

ALTER TABLE inbox.decision ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME inbox.decision_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);


--
-- Name: declared_route; Type: TABLE; Schema: inbox; Owner: -
--

CREATE TABLE inbox.declared_route (
    consumer text NOT NULL COLLATE pg_catalog."C",
    source text NOT NULL COLLATE pg_catalog."C",
    route text NOT NULL COLLATE pg_catalog."C",
    applied text DEFAULT ''::text NOT NULL COLLATE pg_catalog."C",
    history_ms bigint,
    history_deleted_to timestamp with time zone,
    history_since timestamp with time zone,
    history_lacked_to timestamp with time zone,
    reported_at timestamp with time zone,
    turns_away boolean,
    keeps_effects boolean,
    producer text COLLATE pg_catalog."C"
)
WITH (fillfactor='50');


--
-- Name: TABLE declared_route; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON TABLE inbox.declared_route IS 'The routes of declared consumers, as their processes last reported them. It is only for people. Deleting a row loses no message.';


--
-- Name: COLUMN declared_route.source; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.declared_route.source IS 'As in waiting: the name of the route, or one of its former names.';


--
-- Name: COLUMN declared_route.applied; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.declared_route.applied IS 'The ends of the digests of some messages that the route has applied, the newest first. By these, another route notices that it misses messages.';


--
-- Name: COLUMN declared_route.history_ms; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.declared_route.history_ms IS 'How long its history is kept. It stays if the option is removed, so that the rows still expire.';


--
-- Name: COLUMN declared_route.history_deleted_to; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.declared_route.history_deleted_to IS 'The time of the newest row that the cleanup has deleted from its history.';


--
-- Name: COLUMN declared_route.history_since; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.declared_route.history_since IS 'When the first process began that could have kept a history for it.';


--
-- Name: COLUMN declared_route.history_lacked_to; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.declared_route.history_lacked_to IS 'When the report came that followed the last one without a history. A report with a history pads applied to 1,201 characters.';


--
-- Name: COLUMN declared_route.reported_at; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.declared_route.reported_at IS 'When a process of release 0.7.0 or later last reported it.';


--
-- Name: COLUMN declared_route.turns_away; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.declared_route.turns_away IS 'Whether its receiver stores no webhook during a pause. Null: it has no receiver, or only releases before 0.8.0 have run it.';


--
-- Name: COLUMN declared_route.keeps_effects; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.declared_route.keeps_effects IS 'Set if the row is about a destination, named as in inbox_history: whether effects enter its history now.';


--
-- Name: COLUMN declared_route.producer; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.declared_route.producer IS 'For a destination: the producer of the effects of its consumer.';


--
-- Name: effect; Type: TABLE; Schema: inbox; Owner: -
--

CREATE TABLE inbox.effect (
    digest uuid NOT NULL,
    "position" bigint NOT NULL,
    requested_at timestamp with time zone DEFAULT now() NOT NULL,
    fingerprint bytea NOT NULL,
    is_declared boolean DEFAULT (NULLIF(current_setting('transactional_inbox.declared_effects'::text, true), ''::text))::boolean
);


--
-- Name: TABLE effect; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON TABLE inbox.effect IS 'One narrow row for each effect that was ever requested, so that an id always means the same effect. Not sent yet: it is in waiting, or in a bundle. Sent: see attempt.';


--
-- Name: COLUMN effect.digest; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.effect.digest IS 'The first 16 bytes of SHA-256 over queue, tenant, producer and id, each preceded by its length. See digest_of.';


--
-- Name: COLUMN effect.fingerprint; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.effect.fingerprint IS 'The first 16 bytes of SHA-256 of the payload. Empty without a payload.';


--
-- Name: COLUMN effect.is_declared; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.effect.is_declared IS 'True: a declared consumer has requested it, so its tenant is meant, also if it has none. Null: unknown. An effect without a tenant may then stand for that of a tenant.';


--
-- Name: effect_bundle; Type: TABLE; Schema: inbox; Owner: -
--

CREATE TABLE inbox.effect_bundle (
    "position" bigint NOT NULL,
    requested_at timestamp with time zone DEFAULT now() NOT NULL,
    queue text NOT NULL COLLATE pg_catalog."C",
    size integer NOT NULL,
    tenants text NOT NULL,
    producers text NOT NULL,
    ids text NOT NULL,
    keys text NOT NULL,
    types text NOT NULL,
    times text NOT NULL,
    headers text NOT NULL,
    payloads text NOT NULL,
    CONSTRAINT effect_bundle_size CHECK (((size >= 1) AND (size <= 1024)))
);
ALTER TABLE ONLY inbox.effect_bundle ALTER COLUMN ids SET STORAGE EXTERNAL;
ALTER TABLE ONLY inbox.effect_bundle ALTER COLUMN keys SET STORAGE EXTERNAL;
ALTER TABLE ONLY inbox.effect_bundle ALTER COLUMN headers SET STORAGE EXTERNAL;
ALTER TABLE ONLY inbox.effect_bundle ALTER COLUMN payloads SET STORAGE EXTERNAL;


--
-- Name: TABLE effect_bundle; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON TABLE inbox.effect_bundle IS 'The effects of one transaction for one destination, stored as a single row. The relay unpacks it into effect and waiting. This is what makes an effect cheap for the handler that requests it.';


--
-- Name: COLUMN effect_bundle.ids; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.effect_bundle.ids IS 'Like the columns after it: an array in its text form. Payloads are in base64.';


--
-- Name: effect_key; Type: TABLE; Schema: inbox; Owner: -
--

CREATE TABLE inbox.effect_key (
    digest uuid NOT NULL,
    family uuid NOT NULL,
    reserves uuid,
    shares_id boolean NOT NULL
);


--
-- Name: TABLE effect_key; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON TABLE inbox.effect_key IS 'One row for each effect with an id of the user''s, if its destination sends ids as idempotency keys. Written before the first attempt, never changed, and deleted with the effect.';


--
-- Name: COLUMN effect_key.family; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.effect_key.family IS 'The digest that the effect would have if its producer''s name had no version or correction. Effects of one family are copies.';


--
-- Name: COLUMN effect_key.reserves; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.effect_key.reserves IS 'The digest of the destination and the id. Null: an earlier effect has reserved it.';


--
-- Name: COLUMN effect_key.shares_id; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.effect_key.shares_id IS 'Another family has reserved the id, so the key is family. False: the key is the id.';


--
-- Name: entity; Type: TABLE; Schema: inbox; Owner: -
--

CREATE TABLE inbox.entity (
    version bigint,
    consumer text NOT NULL COLLATE pg_catalog."C",
    tenant text NOT NULL COLLATE pg_catalog."C",
    entity text NOT NULL COLLATE pg_catalog."C"
)
WITH (fillfactor='80');


--
-- Name: TABLE entity; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON TABLE inbox.entity IS 'One row for each entity of a consumer with protect: versions(). Retention does not delete it: without it, an old version would be new again.';


--
-- Name: COLUMN entity.version; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.entity.version IS 'The newest version that is applied. It is written together with the handler''s work.';


--
-- Name: former_name; Type: TABLE; Schema: inbox; Owner: -
--

CREATE TABLE inbox.former_name (
    consumer text NOT NULL COLLATE pg_catalog."C",
    former text NOT NULL COLLATE pg_catalog."C"
);


--
-- Name: TABLE former_name; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON TABLE inbox.former_name IS 'Consumers that were renamed, by the option formerConsumer. The decisions and effects of former count for consumer.';


--
-- Name: generation; Type: SEQUENCE; Schema: inbox; Owner: -
--

CREATE SEQUENCE inbox.generation
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;


--
-- Name: SEQUENCE generation; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON SEQUENCE inbox.generation IS 'The number of the current generation. A sequence, because every snapshot sees its current value. Never called: there was no rotation yet.';


--
-- Name: horizon_mark; Type: SEQUENCE; Schema: inbox; Owner: -
--

CREATE SEQUENCE inbox.horizon_mark
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;


--
-- Name: SEQUENCE horizon_mark; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON SEQUENCE inbox.horizon_mark IS 'Tells claims that a horizon moved. Set after the change is committed and before anything is deleted. A sequence, because every snapshot sees its current value. Never called: nothing was deleted yet.';


--
-- Name: housekeeping; Type: TABLE; Schema: inbox; Owner: -
--

CREATE TABLE inbox.housekeeping (
    task text NOT NULL COLLATE pg_catalog."C",
    lease_token bigint DEFAULT 0 NOT NULL,
    worker_id uuid,
    leased_until timestamp with time zone DEFAULT '-infinity'::timestamp with time zone NOT NULL,
    ledger_file oid,
    started_at timestamp with time zone,
    finished_at timestamp with time zone,
    deleted bigint DEFAULT 0 NOT NULL,
    last_error text,
    problems jsonb DEFAULT '{}'::jsonb NOT NULL,
    CONSTRAINT housekeeping_task CHECK ((task = ANY (ARRAY['messages'::text, 'effects'::text, 'alerts'::text])))
);


--
-- Name: TABLE housekeeping; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON TABLE inbox.housekeeping IS 'Which worker deletes old messages and old effects, or looks for problems to tell someone, until when, and what the last run did.';


--
-- Name: COLUMN housekeeping.lease_token; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.housekeeping.lease_token IS 'Raised with each lease. A worker with an older token deletes nothing.';


--
-- Name: COLUMN housekeeping.ledger_file; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.housekeeping.ledger_file IS 'The file of the table message that ledger_stretch describes. The table gets another file when it is rewritten.';


--
-- Name: COLUMN housekeeping.deleted; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.housekeeping.deleted IS 'By the last run, or by the one in progress.';


--
-- Name: COLUMN housekeeping.problems; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.housekeeping.problems IS 'For alerts: the problems that were found, since when, and whether someone was told.';


--
-- Name: inbox_history; Type: TABLE; Schema: inbox; Owner: -
--

CREATE TABLE inbox.inbox_history (
    digest uuid NOT NULL,
    handled_at timestamp with time zone NOT NULL,
    outcome text NOT NULL COLLATE pg_catalog."C",
    consumer text NOT NULL COLLATE pg_catalog."C",
    source text NOT NULL COLLATE pg_catalog."C",
    tenant text NOT NULL COLLATE pg_catalog."C",
    producer text NOT NULL COLLATE pg_catalog."C",
    message_id text NOT NULL COLLATE pg_catalog."C",
    message_key text COLLATE pg_catalog."C",
    message_type text COLLATE pg_catalog."C",
    message_time text COLLATE pg_catalog."C",
    handler_version text NOT NULL COLLATE pg_catalog."C",
    fingerprint_mode text NOT NULL COLLATE pg_catalog."C",
    fingerprint bytea NOT NULL,
    payload_key_id text COLLATE pg_catalog."C",
    headers text,
    payload bytea,
    expires_at timestamp with time zone,
    ended_by text,
    may_have_arrived boolean,
    shares_id boolean
)
WITH (autovacuum_vacuum_scale_factor='0.02');


--
-- Name: TABLE inbox_history; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON TABLE inbox.inbox_history IS 'The messages that routes with the option history have applied or ignored. Each row commits together with what its handler did.';


--
-- Name: COLUMN inbox_history.digest; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.inbox_history.digest IS 'As in message.';


--
-- Name: COLUMN inbox_history.handled_at; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.inbox_history.handled_at IS 'When its handler had run. The key was still locked then, so this gives the order of the messages of a key.';


--
-- Name: COLUMN inbox_history.consumer; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.inbox_history.consumer IS 'As waiting.queue. For an effect, that names its destination, and source names the consumer that keeps the history.';


--
-- Name: COLUMN inbox_history.source; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.inbox_history.source IS 'The name under which the route stores its messages, as in declared_route.';


--
-- Name: COLUMN inbox_history.headers; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.inbox_history.headers IS 'As in waiting. Null: the message was erased. Its row stays, so that a repeat does not bring it back.';


--
-- Name: COLUMN inbox_history.expires_at; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.inbox_history.expires_at IS 'The end of the lifetime of an effect.';


--
-- Name: COLUMN inbox_history.ended_by; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.inbox_history.ended_by IS 'Who has cancelled or discarded an effect. Releases before 0.10.0 do not say who cancels.';


--
-- Name: COLUMN inbox_history.shares_id; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.inbox_history.shares_id IS 'As in effect_key, which may be cleaned up before the history is.';


--
-- Name: lease; Type: SEQUENCE; Schema: inbox; Owner: -
--

CREATE SEQUENCE inbox.lease
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;


--
-- Name: message; Type: TABLE; Schema: inbox; Owner: -
--

CREATE TABLE inbox.message (
    digest uuid NOT NULL,
    processed_at timestamp with time zone,
    "position" bigint,
    stored_at timestamp with time zone,
    consumer text NOT NULL COLLATE pg_catalog."C",
    tenant text NOT NULL COLLATE pg_catalog."C",
    producer text NOT NULL COLLATE pg_catalog."C",
    message_id text NOT NULL COLLATE pg_catalog."C",
    fingerprint_mode text NOT NULL COLLATE pg_catalog."C",
    handler_version text NOT NULL COLLATE pg_catalog."C",
    fingerprint bytea NOT NULL,
    origin text COLLATE pg_catalog."C"
)
WITH (autovacuum_vacuum_scale_factor='0.01', autovacuum_vacuum_threshold='10000');


--
-- Name: TABLE message; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON TABLE inbox.message IS 'The previous generation of message, with applied messages only. It is only read. A rotation empties it, and the two tables swap names.';


--
-- Name: COLUMN message.digest; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.message.digest IS 'The first 16 bytes of SHA-256 over consumer, tenant, producer and id, each preceded by its length.';


--
-- Name: COLUMN message.processed_at; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.message.processed_at IS 'When the transaction that applied it began. Null: its body is in waiting, and it is not applied.';


--
-- Name: COLUMN message."position"; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.message."position" IS 'Where its body is in waiting. Null once it is applied.';


--
-- Name: COLUMN message.stored_at; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.message.stored_at IS 'When it was stored to be applied later. Null: it was applied at once.';


--
-- Name: COLUMN message.fingerprint_mode; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.message.fingerprint_mode IS 'b: payloads are compared by their bytes. j: JSON by what it means. j-/a,/b: JSON without these JSON pointers.';


--
-- Name: COLUMN message.handler_version; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.message.handler_version IS 'The version of the handler that applied it, or that was running when it was stored. Empty: no handler ran, because a newer version of its entity was applied while it waited.';


--
-- Name: COLUMN message.fingerprint; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.message.fingerprint IS 'The first 16 bytes of SHA-256 of the payload, or 8 bytes if JSON was compared by what it means. Empty without a payload.';


--
-- Name: COLUMN message.origin; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.message.origin IS 'The record that brought it, such as payments[3]@1234. Null: unknown, or not kept, to save space.';


--
-- Name: message_closed; Type: TABLE; Schema: inbox; Owner: -
--

CREATE TABLE inbox.message_closed (
    digest uuid NOT NULL,
    processed_at timestamp with time zone,
    "position" bigint,
    stored_at timestamp with time zone,
    consumer text NOT NULL COLLATE pg_catalog."C",
    tenant text NOT NULL COLLATE pg_catalog."C",
    producer text NOT NULL COLLATE pg_catalog."C",
    message_id text NOT NULL COLLATE pg_catalog."C",
    fingerprint_mode text NOT NULL COLLATE pg_catalog."C",
    handler_version text NOT NULL COLLATE pg_catalog."C",
    fingerprint bytea NOT NULL,
    origin text COLLATE pg_catalog."C"
)
WITH (autovacuum_vacuum_scale_factor='0.01', autovacuum_vacuum_threshold='10000');


--
-- Name: TABLE message_closed; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON TABLE inbox.message_closed IS 'One row for each message that a consumer has claimed. The insert is the claim, and it commits together with the handler''s work.';


--
-- Name: COLUMN message_closed.digest; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.message_closed.digest IS 'The first 16 bytes of SHA-256 over consumer, tenant, producer and id, each preceded by its length.';


--
-- Name: COLUMN message_closed.processed_at; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.message_closed.processed_at IS 'When the transaction that applied it began. Null: its body is in waiting, and it is not applied.';


--
-- Name: COLUMN message_closed."position"; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.message_closed."position" IS 'Where its body is in waiting. Null once it is applied.';


--
-- Name: COLUMN message_closed.stored_at; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.message_closed.stored_at IS 'When it was stored to be applied later. Null: it was applied at once.';


--
-- Name: COLUMN message_closed.fingerprint_mode; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.message_closed.fingerprint_mode IS 'b: payloads are compared by their bytes. j: JSON by what it means. j-/a,/b: JSON without these JSON pointers.';


--
-- Name: COLUMN message_closed.handler_version; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.message_closed.handler_version IS 'The version of the handler that applied it, or that was running when it was stored. Empty: no handler ran, because a newer version of its entity was applied while it waited.';


--
-- Name: COLUMN message_closed.fingerprint; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.message_closed.fingerprint IS 'The first 16 bytes of SHA-256 of the payload, or 8 bytes if JSON was compared by what it means. Empty without a payload.';


--
-- Name: COLUMN message_closed.origin; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.message_closed.origin IS 'The record that brought it, such as payments[3]@1234. Null: unknown, or not kept, to save space.';


--
-- Name: ledger; Type: VIEW; Schema: inbox; Owner: -
--

CREATE VIEW inbox.ledger AS
 SELECT message_closed.digest,
    message_closed.processed_at,
    message_closed."position",
    message_closed.stored_at,
    message_closed.consumer,
    message_closed.tenant,
    message_closed.producer,
    message_closed.message_id,
    message_closed.fingerprint_mode,
    message_closed.handler_version,
    message_closed.fingerprint,
    message_closed.origin
   FROM inbox.message_closed
UNION ALL
 SELECT message.digest,
    message.processed_at,
    message."position",
    message.stored_at,
    message.consumer,
    message.tenant,
    message.producer,
    message.message_id,
    message.fingerprint_mode,
    message.handler_version,
    message.fingerprint,
    message.origin
   FROM inbox.message;


--
-- Name: VIEW ledger; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON VIEW inbox.ledger IS 'Both generations of message, for reading.';


--
-- Name: ledger_stretch; Type: TABLE; Schema: inbox; Owner: -
--

CREATE TABLE inbox.ledger_stretch (
    first_page bigint NOT NULL,
    consumer text NOT NULL COLLATE pg_catalog."C",
    oldest timestamp with time zone NOT NULL
);


--
-- Name: TABLE ledger_stretch; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON TABLE inbox.ledger_stretch IS 'The oldest message of each consumer in each 16 pages of the table message. It replaces an index that every claim would have to write. An empty consumer: when the pages were last looked at.';


--
-- Name: log; Type: TABLE; Schema: inbox; Owner: -
--

CREATE TABLE inbox.log (
    consumer text NOT NULL COLLATE pg_catalog."C",
    log text NOT NULL COLLATE pg_catalog."C",
    epoch bigint NOT NULL,
    settled_offset bigint,
    settled_digest text COLLATE pg_catalog."C",
    history text COLLATE pg_catalog."C",
    stamp text COLLATE pg_catalog."C",
    settled_range int8range
);


--
-- Name: TABLE log; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON TABLE inbox.log IS 'One row for each log (a partition of a Kafka topic) that a consumer reads. No transaction of a handler locks it.';


--
-- Name: COLUMN log.epoch; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.log.epoch IS 'For logs that are read in strict order. A new owner raises it at once, so that the old owner starts nothing new.';


--
-- Name: COLUMN log.settled_offset; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.log.settled_offset IS 'Every record up to this one was settled when this was last noted. Reading goes on here if the broker loses the offsets of the group.';


--
-- Name: COLUMN log.settled_digest; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.log.settled_digest IS 'SHA-256 of that record. Another log with the same name has another record there.';


--
-- Name: COLUMN log.history; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.log.history IS 'The history of the server that noted it. With another history, the server may lack everything that was settled after this record.';


--
-- Name: COLUMN log.stamp; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.log.stamp IS 'See the function stamp. With another one, the log is read again from this note.';


--
-- Name: COLUMN log.settled_range; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.log.settled_range IS 'From settled_offset to the first offset that is not settled. Ignored if it begins elsewhere: release 0.1.0 does not write it.';


--
-- Name: log_owner; Type: TABLE; Schema: inbox; Owner: -
--

CREATE TABLE inbox.log_owner (
    consumer text NOT NULL COLLATE pg_catalog."C",
    log text NOT NULL COLLATE pg_catalog."C",
    epoch bigint NOT NULL,
    cluster text COLLATE pg_catalog."C",
    incarnation text NOT NULL COLLATE pg_catalog."C",
    applied bigint,
    ends_at bigint
)
WITH (fillfactor='50');


--
-- Name: TABLE log_owner; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON TABLE inbox.log_owner IS 'Transactions lock this row for as long as they run. A new owner has to wait for them here, which is why log has a row of its own.';


--
-- Name: COLUMN log_owner.incarnation; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.log_owner.incarnation IS 'Which log of this name it is (the id of a topic), and what people confirmed about it since.';


--
-- Name: COLUMN log_owner.applied; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.log_owner.applied IS 'The offset: every record up to it is applied or stored.';


--
-- Name: COLUMN log_owner.ends_at; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.log_owner.ends_at IS 'The log ended before the offset. Nothing is applied until someone confirms that this is right.';


--
-- Name: migration; Type: TABLE; Schema: inbox; Owner: -
--

CREATE TABLE inbox.migration (
    version integer NOT NULL,
    name text NOT NULL,
    oldest_release text NOT NULL,
    applied_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL
);


--
-- Name: TABLE migration; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON TABLE inbox.migration IS 'One row for each installed step of the schema.';


--
-- Name: COLUMN migration.oldest_release; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.migration.oldest_release IS 'The oldest release that can work with the schema since this step. Processes of older releases refuse to start.';


--
-- Name: paid_out; Type: TABLE; Schema: inbox; Owner: -
--

CREATE TABLE inbox.paid_out (
    key text NOT NULL,
    producer text
);


--
-- Name: paid_twins; Type: TABLE; Schema: inbox; Owner: -
--

CREATE TABLE inbox.paid_twins (
    key text NOT NULL,
    producer text
);


--
-- Name: parked_key; Type: TABLE; Schema: inbox; Owner: -
--

CREATE TABLE inbox.parked_key (
    queue text NOT NULL COLLATE pg_catalog."C",
    tenant text NOT NULL COLLATE pg_catalog."C",
    message_key text NOT NULL COLLATE pg_catalog."C",
    slot smallint NOT NULL,
    due_at timestamp with time zone NOT NULL
);


--
-- Name: TABLE parked_key; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON TABLE inbox.parked_key IS 'Keys with a failed message that is not settled. Claims store later messages of the tenant with this key behind it. The row is deleted when nothing with the key holds it any more.';


--
-- Name: COLUMN parked_key.due_at; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.parked_key.due_at IS 'When the worker that leases the slot looks at the key again. Only that worker sets it to infinity: the first message is quarantined, and the next decision sets it back.';


--
-- Name: position; Type: SEQUENCE; Schema: inbox; Owner: -
--

CREATE SEQUENCE inbox."position"
    START WITH 1
    INCREMENT BY 1024
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;


--
-- Name: SEQUENCE "position"; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON SEQUENCE inbox."position" IS 'Each call gives a block of 1,024 positions: the order in which messages were stored and effects were requested. This is not the order of commits, so nothing may read a queue "up to a position".';


--
-- Name: quarantine_id_seq; Type: SEQUENCE; Schema: inbox; Owner: -
--

ALTER TABLE inbox.quarantine ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME inbox.quarantine_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);


--
-- Name: rate; Type: TABLE; Schema: inbox; Owner: -
--

CREATE TABLE inbox.rate (
    queue text NOT NULL COLLATE pg_catalog."C",
    tenant text NOT NULL COLLATE pg_catalog."C",
    times double precision[] DEFAULT '{}'::double precision[] NOT NULL,
    counts integer[] DEFAULT '{}'::integer[] NOT NULL,
    written bigint DEFAULT 0 NOT NULL
)
WITH (fillfactor='50');


--
-- Name: TABLE rate; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON TABLE inbox.rate IS 'The effects that were allowed lately, for destinations with a rate limit. With many schemas, only the table of the home schema is used.';


--
-- Name: COLUMN rate.tenant; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.rate.tenant IS 'Empty: the whole destination. Otherwise the name of a schema, a slash, and the tenant.';


--
-- Name: COLUMN rate.times; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.rate.times IS 'In milliseconds since 1970, the newest first. Effects within a hundredth of the period share an entry, with the time of the last one.';


--
-- Name: COLUMN rate.written; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.rate.written IS 'The second of the last change, since 1970, so that the newest version of a row is found first. -1: the row that is locked for the whole destination, and never changed.';


--
-- Name: replay; Type: TABLE; Schema: inbox; Owner: -
--

CREATE TABLE inbox.replay (
    id bigint NOT NULL,
    policy text NOT NULL COLLATE pg_catalog."C",
    consumer text NOT NULL COLLATE pg_catalog."C",
    of_consumer text COLLATE pg_catalog."C",
    source text NOT NULL COLLATE pg_catalog."C",
    effects text NOT NULL COLLATE pg_catalog."C",
    handler_version text NOT NULL COLLATE pg_catalog."C",
    rate integer,
    resumes bigint,
    decided_by text NOT NULL,
    reason text NOT NULL,
    started_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    seen_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    ended_at timestamp with time zone,
    ended text COLLATE pg_catalog."C",
    error text,
    counts jsonb DEFAULT '{}'::jsonb NOT NULL,
    command text,
    CONSTRAINT replay_effects CHECK ((effects = ANY (ARRAY['refuse'::text, 'drop'::text, 'send'::text]))),
    CONSTRAINT replay_ended CHECK ((ended = ANY (ARRAY['done'::text, 'stopped'::text, 'failed'::text]))),
    CONSTRAINT replay_ended_at CHECK (((ended IS NULL) = (ended_at IS NULL))),
    CONSTRAINT replay_policy CHECK ((policy = ANY (ARRAY['rebuild'::text, 'projection'::text, 'compensate'::text])))
);


--
-- Name: TABLE replay; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON TABLE inbox.replay IS 'One row for each run of a replay, for people. What was replayed is in the ledger, under the name in consumer.';


--
-- Name: COLUMN replay.consumer; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.replay.consumer IS 'The name under which messages were processed. Never that of the original consumer.';


--
-- Name: COLUMN replay.of_consumer; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.replay.of_consumer IS 'The original consumer.';


--
-- Name: COLUMN replay.rate; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.replay.rate IS 'Messages a second at most. Null: as fast as possible.';


--
-- Name: COLUMN replay.resumes; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.replay.resumes IS 'The earlier run that did not reach its end and was continued.';


--
-- Name: COLUMN replay.seen_at; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.replay.seen_at IS 'The last sign of life. The counts are from then.';


--
-- Name: COLUMN replay.ended; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.replay.ended IS 'done: the source ended. stopped: someone stopped it. failed: see error. Null: it is running, or its process died.';


--
-- Name: COLUMN replay.command; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.replay.command IS 'The command that finishes this run. Null: code or a release before 0.8.0 has started it.';


--
-- Name: replay_id_seq; Type: SEQUENCE; Schema: inbox; Owner: -
--

ALTER TABLE inbox.replay ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME inbox.replay_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);


--
-- Name: replay_memory; Type: TABLE; Schema: inbox; Owner: -
--

CREATE TABLE inbox.replay_memory (
    consumer text NOT NULL COLLATE pg_catalog."C",
    copied_at timestamp with time zone NOT NULL,
    was_running boolean NOT NULL,
    forgotten_to timestamp with time zone
);


--
-- Name: TABLE replay_memory; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON TABLE inbox.replay_memory IS 'For each name of a replay: how complete the table replayed is.';


--
-- Name: COLUMN replay_memory.copied_at; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.replay_memory.copied_at IS 'When the ledger was last copied to replayed.';


--
-- Name: COLUMN replay_memory.was_running; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.replay_memory.was_running IS 'Whether a process was using the name then.';


--
-- Name: COLUMN replay_memory.forgotten_to; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.replay_memory.forgotten_to IS 'Messages that were applied before this time may be neither in the ledger nor in replayed. Null: there are none.';


--
-- Name: replayed; Type: TABLE; Schema: inbox; Owner: -
--

CREATE TABLE inbox.replayed (
    digest uuid NOT NULL,
    fingerprint bytea NOT NULL,
    fingerprint_mode text NOT NULL COLLATE pg_catalog."C"
);


--
-- Name: TABLE replayed; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON TABLE inbox.replayed IS 'The messages that the ledger had under the name of a replay, when a run began or ended. Never deleted, so no later run takes them again.';


--
-- Name: response; Type: TABLE; Schema: inbox; Owner: -
--

CREATE TABLE inbox.response (
    digest uuid NOT NULL,
    consumer text NOT NULL COLLATE pg_catalog."C",
    status smallint NOT NULL,
    payload_key_id text COLLATE pg_catalog."C",
    headers text NOT NULL,
    body bytea NOT NULL,
    answered_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL
);


--
-- Name: TABLE response; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON TABLE inbox.response IS 'What an HTTP caller got, or what a handler returned (keepResults), written in the transaction that applied the message. A duplicate gets it again.';


--
-- Name: COLUMN response.status; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.response.status IS '0: the result of a handler, as JSON. Otherwise the status of an HTTP response.';


--
-- Name: COLUMN response.payload_key_id; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.response.payload_key_id IS 'The key that encrypts headers and body. Null: they are not encrypted.';


--
-- Name: COLUMN response.headers; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.response.headers IS 'A JSON object. ":request" holds the method and target of the request if the key of the request belongs to them.';


--
-- Name: retention; Type: TABLE; Schema: inbox; Owner: -
--

CREATE TABLE inbox.retention (
    consumer text NOT NULL COLLATE pg_catalog."C",
    producer text NOT NULL COLLATE pg_catalog."C",
    window_ms bigint,
    wanted_at timestamp with time zone DEFAULT 'infinity'::timestamp with time zone NOT NULL,
    deleted_to timestamp with time zone DEFAULT '-infinity'::timestamp with time zone NOT NULL,
    horizon timestamp with time zone DEFAULT '-infinity'::timestamp with time zone NOT NULL,
    CONSTRAINT retention_horizon CHECK ((horizon >= deleted_to)),
    CONSTRAINT retention_window CHECK ((window_ms > 0))
);


--
-- Name: TABLE retention; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON TABLE inbox.retention IS 'How long ids are kept, and what is deleted already. An empty producer stands for all producers that have no row. An empty consumer stands for all consumers, and ">" for effects.';


--
-- Name: COLUMN retention.window_ms; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.retention.window_ms IS 'Null: nothing is deleted any more.';


--
-- Name: COLUMN retention.wanted_at; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.retention.wanted_at IS 'When a process last asked for this window. A shorter one applies a week after that. Infinity: a person set it, so processes only make it longer.';


--
-- Name: COLUMN retention.deleted_to; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.retention.deleted_to IS 'Messages that were applied before this time may be deleted. It only moves forward, and it moves before anything is deleted.';


--
-- Name: COLUMN retention.horizon; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.retention.horizon IS 'A message that was sent before this time and is not in the ledger is late: no one can tell whether it was applied. Later than deleted_to by as much as the clock of a producer may be ahead.';


--
-- Name: retention_guard; Type: TABLE; Schema: inbox; Owner: -
--

CREATE TABLE inbox.retention_guard (
    only_row boolean DEFAULT true NOT NULL,
    mark bigint DEFAULT 0 NOT NULL,
    closed_at timestamp with time zone,
    CONSTRAINT retention_guard_only_row CHECK (only_row)
);


--
-- Name: TABLE retention_guard; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON TABLE inbox.retention_guard IS 'One row, written with each change of a horizon. A transaction whose snapshot is older than the change cannot lock it, and is retried.';


--
-- Name: COLUMN retention_guard.mark; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.retention_guard.mark IS 'What horizon_mark should be: in milliseconds since 1970, not before any horizon, and different after each change.';


--
-- Name: COLUMN retention_guard.closed_at; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.retention_guard.closed_at IS 'When message_closed was closed. Everything in it was applied before. Null: there was no rotation yet.';


--
-- Name: route; Type: TABLE; Schema: inbox; Owner: -
--

CREATE TABLE inbox.route (
    consumer text NOT NULL COLLATE pg_catalog."C",
    source text NOT NULL COLLATE pg_catalog."C",
    bound boolean NOT NULL,
    reserved boolean DEFAULT false NOT NULL
);


--
-- Name: TABLE route; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON TABLE inbox.route IS 'The sources whose messages may wait for a consumer.';


--
-- Name: COLUMN route.bound; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.route.bound IS 'True: the source has a handler of its own, running or not. False: it is retired, was a file that has been read, or is only stored.';


--
-- Name: COLUMN route.reserved; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.route.reserved IS 'A worker has named the source, so a worker for all sources leaves it alone, also while the first one is not running.';


--
-- Name: route_tally; Type: TABLE; Schema: inbox; Owner: -
--

CREATE TABLE inbox.route_tally (
    consumer text NOT NULL COLLATE pg_catalog."C",
    source text NOT NULL COLLATE pg_catalog."C",
    hour timestamp with time zone NOT NULL,
    outcome text NOT NULL COLLATE pg_catalog."C",
    messages bigint NOT NULL,
    last_at timestamp with time zone NOT NULL,
    latest timestamp with time zone[] NOT NULL
)
WITH (fillfactor='50');


--
-- Name: TABLE route_tally; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON TABLE inbox.route_tally IS 'What each route of a declared consumer did in each hour. Processes add to it together with tally. It is only for people. Deleting a row loses no message.';


--
-- Name: COLUMN route_tally.source; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.route_tally.source IS 'As in declared_route.';


--
-- Name: COLUMN route_tally.outcome; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.route_tally.outcome IS 'For messages: taken, applied or failed. For requests: passed, or "refused " and the reason.';


--
-- Name: COLUMN route_tally.latest; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.route_tally.latest IS 'The times of the last failures or refusals. They tell how many came after the last success.';


--
-- Name: schema_pattern; Type: TABLE; Schema: inbox; Owner: -
--

CREATE TABLE inbox.schema_pattern (
    consumer text NOT NULL COLLATE pg_catalog."C",
    pattern text NOT NULL COLLATE pg_catalog."C"
);


--
-- Name: TABLE schema_pattern; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON TABLE inbox.schema_pattern IS 'Consumers that work in many schemas, with their option schemas. Only the default schema has rows. They tell a replay or a command that its schema belongs to a tenant.';


--
-- Name: seen; Type: VIEW; Schema: inbox; Owner: -
--

CREATE VIEW inbox.seen AS
 SELECT ledger.consumer,
    ledger.tenant,
    ledger.producer,
    ledger.message_id,
        CASE
            WHEN (ledger.processed_at IS NULL) THEN 'stored'::text
            ELSE 'processed'::text
        END AS state,
    ledger.processed_at,
    ledger.handler_version,
    encode(ledger.fingerprint, 'hex'::text) AS fingerprint,
    ledger.fingerprint_mode
   FROM inbox.ledger;


--
-- Name: VIEW seen; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON VIEW inbox.seen IS 'What each consumer has seen, for people. Tables may change between releases. This view does not.';


--
-- Name: slot; Type: TABLE; Schema: inbox; Owner: -
--

CREATE TABLE inbox.slot (
    queue text NOT NULL COLLATE pg_catalog."C",
    slot smallint NOT NULL,
    lease_token bigint DEFAULT 0 NOT NULL,
    leased_until timestamp with time zone,
    worker_id uuid,
    taken_at timestamp with time zone,
    taken_to bigint,
    suspect_to bigint,
    ready_from bigint DEFAULT 0 NOT NULL,
    due_from timestamp with time zone DEFAULT '-infinity'::timestamp with time zone NOT NULL,
    next_ready bigint DEFAULT 0 NOT NULL,
    next_due timestamp with time zone DEFAULT '-infinity'::timestamp with time zone NOT NULL,
    next_at timestamp with time zone,
    next_xmax xid8,
    whole_at timestamp with time zone,
    in_hand bigint[],
    lost bigint[]
)
WITH (fillfactor='50');


--
-- Name: TABLE slot; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON TABLE inbox.slot IS 'The 64 slots of each queue. All messages with the same key are in one slot, and one worker at a time leases a slot.';


--
-- Name: COLUMN slot.lease_token; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.slot.lease_token IS 'Raised with each lease. A worker with an older token cannot write anything.';


--
-- Name: COLUMN slot.leased_until; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.slot.leased_until IS 'Null: free. In the past: the worker died, or was paused for longer than its lease.';


--
-- Name: COLUMN slot.suspect_to; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.slot.suspect_to IS 'A worker died, or lost its lease, with messages up to this position in hand. One of them may be the reason, so they run alone.';


--
-- Name: COLUMN slot.ready_from; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.slot.ready_from IS 'Searches for ready messages start at this position, so that they do not read index entries of settled rows, which remain while an old snapshot is open.';


--
-- Name: COLUMN slot.due_from; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.slot.due_from IS 'The same for scheduled messages and parked keys.';


--
-- Name: COLUMN slot.next_ready; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.slot.next_ready IS 'With next_due: the next marks, noted at next_at. They replace ready_from and due_from once every transaction below next_xmax has ended, so nothing can be committed behind a mark. For messages they do so after two seconds at the latest.';


--
-- Name: COLUMN slot.whole_at; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.slot.whole_at IS 'When the slot was last searched from its beginning. This happens once a minute and finds what was committed behind a mark.';


--
-- Name: COLUMN slot.in_hand; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.slot.in_hand IS 'The effects that were handed out with the last lease. Null: there was no lease since this column exists.';


--
-- Name: COLUMN slot.lost; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.slot.lost IS 'Effects that were in hand when a lease ran out. Their relay may have sent them, or may still do so.';


--
-- Name: source; Type: TABLE; Schema: inbox; Owner: -
--

CREATE TABLE inbox.source (
    consumer text NOT NULL COLLATE pg_catalog."C",
    source text NOT NULL COLLATE pg_catalog."C",
    since timestamp with time zone,
    caught_up_at timestamp with time zone,
    advanced_at timestamp with time zone,
    every_ms integer NOT NULL,
    kept_ms bigint,
    stopped tstzmultirange DEFAULT '{}'::tstzmultirange NOT NULL,
    history text COLLATE pg_catalog."C",
    history_at timestamp with time zone,
    lost tstzrange,
    copy_name text COLLATE pg_catalog."C",
    usual_ids text,
    route text COLLATE pg_catalog."C"
);


--
-- Name: TABLE source; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON TABLE inbox.source IS 'How far each source of a consumer has come. Retention counts the age of a message by this clock, which stops while the source makes no progress.';


--
-- Name: COLUMN source.source; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.source.source IS 'Empty: any use of the consumer. This counts only while it has no other source.';


--
-- Name: COLUMN source.since; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.source.since IS 'When it had caught up for the first time. Nothing is known about the time before.';


--
-- Name: COLUMN source.caught_up_at; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.source.caught_up_at IS 'Everything that the source had at this time is settled.';


--
-- Name: COLUMN source.advanced_at; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.source.advanced_at IS 'When that was last reported.';


--
-- Name: COLUMN source.every_ms; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.source.every_ms IS 'How often its workers report. A source that did not advance for four times as long makes no progress.';


--
-- Name: COLUMN source.kept_ms; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.source.kept_ms IS 'How long its broker keeps messages, if that is known and not forever.';


--
-- Name: COLUMN source.stopped; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.source.stopped IS 'Times without progress. They do not count as age.';


--
-- Name: COLUMN source.history; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.source.history IS 'For any use of the consumer, if its messages come from queues or callers: the history of the server when this was last reported. Null: commits waited for a standby, which has them all if it takes over.';


--
-- Name: COLUMN source.lost; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.source.lost IS 'A failover may have lost what was applied in this time. Null: there was none, or someone has dealt with it.';


--
-- Name: COLUMN source.copy_name; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.source.copy_name IS 'For any use of the consumer: the copy of the tables when this was last reported.';


--
-- Name: COLUMN source.usual_ids; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.source.usual_ids IS 'For any use of the consumer: how often each producer sends copies, as JSON. A new process starts from it.';


--
-- Name: COLUMN source.route; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.source.route IS 'The route that last read it. Null: the lower-level calls, or a release before 0.7.0.';


--
-- Name: tally; Type: TABLE; Schema: inbox; Owner: -
--

CREATE TABLE inbox.tally (
    minute timestamp with time zone NOT NULL,
    consumer text NOT NULL COLLATE pg_catalog."C",
    producer text NOT NULL COLLATE pg_catalog."C",
    outcome text NOT NULL COLLATE pg_catalog."C",
    messages bigint NOT NULL,
    last_at timestamp with time zone
)
WITH (fillfactor='50');


--
-- Name: TABLE tally; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON TABLE inbox.tally IS 'How many messages had each outcome in each minute. Processes add to it every ten seconds. Kept for 14 days.';


--
-- Name: COLUMN tally.producer; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.tally.producer IS 'Each process names its first 20 producers. Others count as "other".';


--
-- Name: COLUMN tally.outcome; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.tally.outcome IS 'Or what is wrong with the ids of these messages, under the code that inbox doctor has for it.';


--
-- Name: COLUMN tally.last_at; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.tally.last_at IS 'When the last of these messages had its outcome. Null: some time in that minute.';


--
-- Name: timeline; Type: TABLE; Schema: inbox; Owner: -
--

CREATE TABLE inbox.timeline (
    server text NOT NULL COLLATE pg_catalog."C",
    name uuid NOT NULL
);


--
-- Name: TABLE timeline; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON TABLE inbox.timeline IS 'A random name for each timeline. If two standbys of a primary take over, one after the other, both may give theirs the same number.';


--
-- Name: waiting; Type: TABLE; Schema: inbox; Owner: -
--

CREATE TABLE inbox.waiting (
    "position" bigint NOT NULL,
    stored_at timestamp with time zone DEFAULT now() NOT NULL,
    due_at timestamp with time zone,
    expires_at timestamp with time zone,
    last_failed_at timestamp with time zone,
    digest uuid,
    queue text NOT NULL COLLATE pg_catalog."C",
    attempts integer DEFAULT 0 NOT NULL,
    deferrals integer DEFAULT 0 NOT NULL,
    slot smallint NOT NULL,
    holds_key boolean DEFAULT false NOT NULL,
    state text DEFAULT 'ready'::text NOT NULL COLLATE pg_catalog."C",
    tenant text COLLATE pg_catalog."C",
    producer text COLLATE pg_catalog."C",
    message_id text COLLATE pg_catalog."C",
    message_key text COLLATE pg_catalog."C",
    message_type text COLLATE pg_catalog."C",
    message_time text COLLATE pg_catalog."C",
    payload_key_id text COLLATE pg_catalog."C",
    fingerprint_mode text COLLATE pg_catalog."C",
    fingerprint bytea,
    headers text NOT NULL,
    payload bytea,
    last_code text COLLATE pg_catalog."C",
    last_error text,
    source text DEFAULT ''::text NOT NULL COLLATE pg_catalog."C",
    replaced_for uuid[],
    held_until timestamp with time zone,
    turn_from timestamp with time zone,
    failed_deliveries integer,
    overtaken_as text COLLATE pg_catalog."C",
    CONSTRAINT waiting_due CHECK (((state = 'scheduled'::text) = (due_at IS NOT NULL))),
    CONSTRAINT waiting_state CHECK ((state = ANY (ARRAY['ready'::text, 'scheduled'::text, 'behind'::text, 'quarantined'::text, 'discarded'::text])))
);


--
-- Name: TABLE waiting; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON TABLE inbox.waiting IS 'Messages that are stored but not applied, and effects that are requested but not sent. A row is written once and deleted when it is settled. It is updated only after a failure. While nothing fails it has two index entries.';


--
-- Name: COLUMN waiting.digest; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.waiting.digest IS 'The identity, as in message or effect. Null for a rejected message whose identity could not be read.';


--
-- Name: COLUMN waiting.queue; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.waiting.queue IS 'Who it waits for: the name of a consumer, or ">" and the name of a destination. The name of a consumer cannot begin with ">".';


--
-- Name: COLUMN waiting.attempts; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.waiting.attempts IS 'Failed attempts that count towards the limit. A decision about a quarantined message sets it to 0.';


--
-- Name: COLUMN waiting.deferrals; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.waiting.deferrals IS 'How often in a row it was postponed for a reason outside the message. Only the delay grows with it.';


--
-- Name: COLUMN waiting.holds_key; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.waiting.holds_key IS 'Later messages with the same key wait until this one is settled. False for everything that never failed, so the index waiting_line is empty while nothing fails.';


--
-- Name: COLUMN waiting.state; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.waiting.state IS 'ready: can be handled now. scheduled: can be handled from due_at on. behind: waits for an earlier message with the same key. quarantined: cannot be processed, and waits until someone retries, repairs or discards it. discarded: will not be processed; the body is kept until retention deletes it.';


--
-- Name: COLUMN waiting.payload_key_id; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.waiting.payload_key_id IS 'The key that encrypts payload and headers. Null: they are not encrypted.';


--
-- Name: COLUMN waiting.fingerprint; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.waiting.fingerprint IS 'Of messages, and of an effect whose id was used before with another payload. For other effects see the table effect.';


--
-- Name: COLUMN waiting.source; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.waiting.source IS 'Where the message came from, which decides the handler that takes it. Empty: it was stored without a source, or is an effect.';


--
-- Name: COLUMN waiting.replaced_for; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.waiting.replaced_for IS 'For the last 1,000 messages whose handlers replaced this effect: a digest that all versions of the consumer share, and that of the version which did it.';


--
-- Name: COLUMN waiting.held_until; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.waiting.held_until IS 'While this equals due_at, the effect waits in line for the rate limit of its tenant. A relay makes it due when its turn comes.';


--
-- Name: COLUMN waiting.turn_from; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.waiting.turn_from IS 'For such an effect: the rate limit does not allow it before this time.';


--
-- Name: COLUMN waiting.failed_deliveries; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.waiting.failed_deliveries IS 'Set for the copy of a webhook whose sender was told to repeat it: how many of the attempts were deliveries. A repeat takes the place of the copy.';


--
-- Name: COLUMN waiting.overtaken_as; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.waiting.overtaken_as IS 'The state of a stored webhook that later ones may overtake: overtaken, isolated or unordered. Read it with webhook_state.';


--
-- Name: worker; Type: TABLE; Schema: inbox; Owner: -
--

CREATE TABLE inbox.worker (
    id uuid NOT NULL,
    queue text NOT NULL COLLATE pg_catalog."C",
    source text DEFAULT ''::text NOT NULL COLLATE pg_catalog."C",
    started_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    lease_until timestamp with time zone NOT NULL,
    closed_at timestamp with time zone,
    caught_up_at timestamp with time zone,
    suspects uuid[] DEFAULT '{}'::uuid[] NOT NULL,
    suspected integer DEFAULT 0 NOT NULL,
    careful boolean DEFAULT false NOT NULL,
    report jsonb,
    release text,
    failing boolean,
    failures integer,
    failing_routes text[]
);


--
-- Name: TABLE worker; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON TABLE inbox.worker IS 'One row for each running process and queue, and one for each source that it reads. A lease that ran out without closed_at means that the process died.';


--
-- Name: COLUMN worker.queue; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.worker.queue IS 'As in waiting. ">" alone stands for the relay itself. It has one row for each of its destinations besides.';


--
-- Name: COLUMN worker.source; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.worker.source IS 'Empty: the process itself.';


--
-- Name: COLUMN worker.caught_up_at; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.worker.caught_up_at IS 'Everything that its source had at this time is settled. Null: it has not caught up yet.';


--
-- Name: COLUMN worker.suspects; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.worker.suspects IS 'Messages that may have killed a process before. Committed before they run: if this process dies too, one of them is the reason.';


--
-- Name: COLUMN worker.suspected; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.worker.suspected IS 'How many messages were marked together. Only a message that was marked alone counts as the reason.';


--
-- Name: COLUMN worker.careful; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.worker.careful IS 'It runs messages that another process had in hand when it died, beside all others. If it dies too, they run in small groups.';


--
-- Name: COLUMN worker.report; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.worker.report IS 'What a relay reports about a destination, for people: rates, pauses and the last error.';


--
-- Name: COLUMN worker.release; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.worker.release IS 'The version of the package that the process runs. Null: before 0.3.0.';


--
-- Name: COLUMN worker.failing; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.worker.failing IS 'Whether health() of the process says failing. Null: a relay, or a release before 0.4.0.';


--
-- Name: COLUMN worker.failures; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.worker.failures IS 'How many recent failures the process has taken into account for that.';


--
-- Name: COLUMN worker.failing_routes; Type: COMMENT; Schema: inbox; Owner: -
--

COMMENT ON COLUMN inbox.worker.failing_routes IS 'The routes that make it failing. Null: the lower-level calls, or a release before 0.7.0.';


--
-- Name: decided_entry; Type: TABLE; Schema: tenant_7; Owner: -
--

CREATE TABLE tenant_7.decided_entry (
    id bigint NOT NULL,
    decided_at timestamp with time zone NOT NULL,
    first_failed_at timestamp with time zone NOT NULL,
    "position" bigint,
    decision_id bigint,
    digest uuid,
    repaired_digest uuid,
    queue text NOT NULL COLLATE pg_catalog."C",
    status text NOT NULL COLLATE pg_catalog."C",
    code text NOT NULL COLLATE pg_catalog."C",
    fingerprint bytea NOT NULL,
    fingerprint_mode text NOT NULL COLLATE pg_catalog."C",
    repaired_fingerprint bytea,
    repaired_mode text COLLATE pg_catalog."C",
    delivery_fingerprint bytea
);


--
-- Name: TABLE decided_entry; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON TABLE tenant_7.decided_entry IS 'What stays of a decided entry of quarantine when it is purged: digests and fingerprints, and no payload, error, key or message id. Never deleted. Read it through any_entry.';


--
-- Name: COLUMN decided_entry.id; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.decided_entry.id IS 'Of the entry. Negative: a release before 0.4.0 had purged it, and the ledger still knew the message.';


--
-- Name: quarantine; Type: TABLE; Schema: tenant_7; Owner: -
--

CREATE TABLE tenant_7.quarantine (
    id bigint NOT NULL,
    "position" bigint NOT NULL,
    digest uuid,
    status text DEFAULT 'open'::text NOT NULL COLLATE pg_catalog."C",
    first_failed_at timestamp with time zone NOT NULL,
    last_failed_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    attempts integer NOT NULL,
    deliveries integer DEFAULT 1 NOT NULL,
    payload_bytes integer NOT NULL,
    queue text NOT NULL COLLATE pg_catalog."C",
    tenant text COLLATE pg_catalog."C",
    producer text COLLATE pg_catalog."C",
    message_id text COLLATE pg_catalog."C",
    message_key text COLLATE pg_catalog."C",
    message_type text COLLATE pg_catalog."C",
    raw_identity text,
    fingerprint bytea NOT NULL,
    fingerprint_mode text NOT NULL COLLATE pg_catalog."C",
    code text NOT NULL COLLATE pg_catalog."C",
    error text NOT NULL,
    error_shape text NOT NULL,
    error_group text NOT NULL COLLATE pg_catalog."C",
    handler_version text DEFAULT ''::text NOT NULL COLLATE pg_catalog."C",
    previous_id bigint,
    decision_id bigint,
    decided_at timestamp with time zone,
    repaired_digest uuid,
    repaired_fingerprint bytea,
    repaired_mode text COLLATE pg_catalog."C",
    original_headers text,
    original_payload bytea,
    original_key_id text COLLATE pg_catalog."C",
    repaired_headers text,
    repaired_payload bytea,
    repaired_key_id text COLLATE pg_catalog."C",
    delivery_fingerprint bytea,
    reread_by bigint,
    reread_as uuid[],
    failed_deliveries integer,
    CONSTRAINT quarantine_decided CHECK (((status = 'open'::text) = (decided_at IS NULL))),
    CONSTRAINT quarantine_identity CHECK (((digest IS NULL) = (message_id IS NULL))),
    CONSTRAINT quarantine_status CHECK ((status = ANY (ARRAY['open'::text, 'retried'::text, 'repaired'::text, 'discarded'::text])))
);


--
-- Name: TABLE quarantine; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON TABLE tenant_7.quarantine IS 'One row for each time a message or an effect was quarantined: the reason and the decision. The body is in waiting, at the same position.';


--
-- Name: COLUMN quarantine.status; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.quarantine.status IS 'open: waits for a decision. retried: went back to waiting unchanged. repaired: went back with another body. discarded: will not be processed.';


--
-- Name: COLUMN quarantine.deliveries; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.quarantine.deliveries IS 'How often this body arrived.';


--
-- Name: COLUMN quarantine.raw_identity; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.quarantine.raw_identity IS 'What arrived in place of a usable identity, as JSON text.';


--
-- Name: COLUMN quarantine.error_shape; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.quarantine.error_shape IS 'The error with these parts masked.';


--
-- Name: COLUMN quarantine.error_group; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.quarantine.error_group IS 'The same for errors that differ only in numbers, ids and quoted texts.';


--
-- Name: COLUMN quarantine.previous_id; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.quarantine.previous_id IS 'The earlier row of the same message, which was retried or repaired and failed again.';


--
-- Name: COLUMN quarantine.decision_id; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.quarantine.decision_id IS 'On an open row: this decision covers it, and a command or a worker will carry it out.';


--
-- Name: COLUMN quarantine.repaired_digest; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.quarantine.repaired_digest IS 'The identity that a repair gave the message: the same as before, or another one.';


--
-- Name: COLUMN quarantine.repaired_fingerprint; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.quarantine.repaired_fingerprint IS 'Of the body that a repair put in place. Claims know both bodies, so that neither is reported as a conflict.';


--
-- Name: COLUMN quarantine.original_payload; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.quarantine.original_payload IS 'The body before the repair.';


--
-- Name: COLUMN quarantine.repaired_payload; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.quarantine.repaired_payload IS 'What a repair put in place. Releases 0.1.0 to 0.3.0 kept that only in waiting.';


--
-- Name: COLUMN quarantine.delivery_fingerprint; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.quarantine.delivery_fingerprint IS 'For a delivery without any readable message: the hash of its body as it arrived. The entry may only have what a decoder made of it.';


--
-- Name: COLUMN quarantine.reread_by; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.quarantine.reread_by IS 'The decision to retry a malformed delivery. The row stays open until a worker that has the format of its source has read it again.';


--
-- Name: COLUMN quarantine.reread_as; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.quarantine.reread_as IS 'The digests of the messages that the format found then.';


--
-- Name: COLUMN quarantine.failed_deliveries; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.quarantine.failed_deliveries IS 'Set if a worker has moved the copy of a webhook here. See waiting.failed_deliveries. While the entry is open, a repeat takes the copy back.';


--
-- Name: any_entry; Type: VIEW; Schema: tenant_7; Owner: -
--

CREATE VIEW tenant_7.any_entry AS
 SELECT quarantine.id,
    quarantine.decided_at,
    quarantine.first_failed_at,
    quarantine."position",
    quarantine.decision_id,
    quarantine.digest,
    quarantine.repaired_digest,
    quarantine.queue,
    quarantine.status,
    quarantine.code,
    quarantine.fingerprint,
    quarantine.fingerprint_mode,
    quarantine.repaired_fingerprint,
    quarantine.repaired_mode,
    quarantine.delivery_fingerprint
   FROM tenant_7.quarantine
UNION ALL
 SELECT decided_entry.id,
    decided_entry.decided_at,
    decided_entry.first_failed_at,
    decided_entry."position",
    decided_entry.decision_id,
    decided_entry.digest,
    decided_entry.repaired_digest,
    decided_entry.queue,
    decided_entry.status,
    decided_entry.code,
    decided_entry.fingerprint,
    decided_entry.fingerprint_mode,
    decided_entry.repaired_fingerprint,
    decided_entry.repaired_mode,
    decided_entry.delivery_fingerprint
   FROM tenant_7.decided_entry;


--
-- Name: VIEW any_entry; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON VIEW tenant_7.any_entry IS 'Every entry that quarantine has or had. Ask here what was decided about a message. An entry may appear twice.';


--
-- Name: attempt; Type: TABLE; Schema: tenant_7; Owner: -
--

CREATE TABLE tenant_7.attempt (
    at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    "position" bigint,
    digest uuid,
    queue text NOT NULL COLLATE pg_catalog."C",
    status integer,
    took_ms integer,
    outcome text NOT NULL COLLATE pg_catalog."C",
    tenant text COLLATE pg_catalog."C",
    producer text COLLATE pg_catalog."C",
    message_id text COLLATE pg_catalog."C",
    handler_version text COLLATE pg_catalog."C",
    code text COLLATE pg_catalog."C",
    error text,
    result text,
    awaited uuid,
    held_until timestamp with time zone,
    source text COLLATE pg_catalog."C",
    CONSTRAINT attempt_outcome CHECK ((outcome = ANY (ARRAY['failed'::text, 'sent'::text, 'ambiguous'::text, 'rejected'::text, 'expired'::text])))
);

ALTER TABLE ONLY tenant_7.attempt REPLICA IDENTITY FULL;


--
-- Name: TABLE attempt; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON TABLE tenant_7.attempt IS 'One row for each failed attempt to handle a message that counts towards the limit, and one for each attempt to send an effect. An applied message has no row here: it is in message.';


--
-- Name: COLUMN attempt.outcome; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.attempt.outcome IS 'failed: not applied, or not accepted. sent: the destination confirmed it. ambiguous: the outcome is unknown, so it is sent again under the same id. rejected: it can never be sent; for a message, someone decided that it is not applied, and the entry in quarantine was purged. expired: it was too late to send it.';


--
-- Name: COLUMN attempt.result; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.attempt.result IS 'The destination''s answer, as text, up to 4 KiB.';


--
-- Name: COLUMN attempt.awaited; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.attempt.awaited IS 'The digest of a message whose sender was told to deliver it again. If the attempt does not count towards the limit, digest is null.';


--
-- Name: COLUMN attempt.held_until; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.attempt.held_until IS 'Set if the awaited message waits in the lane of a process instead. Its next attempt has ended by this time.';


--
-- Name: COLUMN attempt.source; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.attempt.source IS 'As in waiting. Null: an effect, or a release before 0.6.0.';


--
-- Name: bookmark; Type: TABLE; Schema: tenant_7; Owner: -
--

CREATE TABLE tenant_7.bookmark (
    consumer text NOT NULL COLLATE pg_catalog."C",
    source text NOT NULL COLLATE pg_catalog."C",
    "position" text NOT NULL COLLATE pg_catalog."C",
    updated_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL
);


--
-- Name: TABLE bookmark; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON TABLE tenant_7.bookmark IS 'How far a file was read. It only saves reading the file again.';


--
-- Name: breaker; Type: TABLE; Schema: tenant_7; Owner: -
--

CREATE TABLE tenant_7.breaker (
    queue text NOT NULL COLLATE pg_catalog."C",
    name text NOT NULL COLLATE pg_catalog."C",
    version integer NOT NULL,
    saved_at timestamp with time zone NOT NULL,
    paused_until timestamp with time zone,
    state jsonb NOT NULL
)
WITH (fillfactor='50');


--
-- Name: TABLE breaker; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON TABLE tenant_7.breaker IS 'What processes have learned from failures of a handler or a destination, for the next process. Only a failure creates a row. Deleting a row loses no message and no effect.';


--
-- Name: COLUMN breaker.name; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.breaker.name IS 'For a consumer: the source. For a destination: empty for its outages, "asked" for the pause that it asked for, or a hash of one of its recipients.';


--
-- Name: COLUMN breaker.version; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.breaker.version IS 'Counts the writes. A process replaces only the version that it has read.';


--
-- Name: COLUMN breaker.paused_until; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.breaker.paused_until IS 'When the next probe may go. Null: at once, whatever the state says.';


--
-- Name: COLUMN breaker.state; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.breaker.state IS 'Its times are in milliseconds after saved_at.';


--
-- Name: cancellation; Type: TABLE; Schema: tenant_7; Owner: -
--

CREATE TABLE tenant_7.cancellation (
    id uuid NOT NULL,
    "position" bigint NOT NULL,
    queue text NOT NULL COLLATE pg_catalog."C",
    slot smallint NOT NULL,
    pending boolean NOT NULL,
    tenant text NOT NULL COLLATE pg_catalog."C",
    message_key text COLLATE pg_catalog."C",
    cancelled_by text
);


--
-- Name: TABLE cancellation; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON TABLE tenant_7.cancellation IS 'Cancellations and replacements that leave work for the next relay that takes the slot. That relay deletes the row. The lasting record of a cancellation is an attempt with the code "cancelled".';


--
-- Name: COLUMN cancellation.pending; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.cancellation.pending IS 'True: the effect was in hand, and is withdrawn unless it has been sent. False: only its key has to go on.';


--
-- Name: decision; Type: TABLE; Schema: tenant_7; Owner: -
--

CREATE TABLE tenant_7.decision (
    id bigint NOT NULL,
    kind text NOT NULL COLLATE pg_catalog."C",
    queue text COLLATE pg_catalog."C",
    decided_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    decided_by text NOT NULL,
    reason text NOT NULL,
    subject jsonb NOT NULL,
    matched integer DEFAULT 0 NOT NULL,
    done integer DEFAULT 0 NOT NULL,
    skipped integer DEFAULT 0 NOT NULL,
    finished_at timestamp with time zone,
    keeps_decisions boolean DEFAULT false NOT NULL,
    knows_effect_history boolean DEFAULT false NOT NULL,
    CONSTRAINT decision_kind CHECK ((kind = ANY (ARRAY['retry'::text, 'apply'::text, 'repair'::text, 'discard'::text, 'purge'::text, 'window'::text, 'erase'::text, 'retire'::text, 'retire-source'::text, 'pause'::text, 'resume'::text, 'cancel'::text, 'pause-route'::text, 'resume-route'::text, 'pause-destination'::text, 'resume-destination'::text, 'resend'::text])))
);


--
-- Name: TABLE decision; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON TABLE tenant_7.decision IS 'What someone decided, and why: about quarantined messages and effects, about retention, or about a consumer that is retired.';


--
-- Name: COLUMN decision.kind; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.decision.kind IS 'retry, apply (for late messages), repair, discard and purge: about quarantine. window, erase and retire-source: about retention. retire: another consumer took over from this one. The workers of a retired consumer stop, and no new ones start.';


--
-- Name: COLUMN decision.subject; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.decision.subject IS 'What the decision is about: a filter, an id, a window, a source, or the successor of a consumer.';


--
-- Name: COLUMN decision.matched; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.decision.matched IS 'How many rows of quarantine it covers.';


--
-- Name: COLUMN decision.skipped; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.decision.skipped IS 'Rows that someone else had decided about in the meantime, or that could not be retried. They stayed as they were.';


--
-- Name: COLUMN decision.finished_at; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.decision.finished_at IS 'Null: it is still being carried out. See carry_out.';


--
-- Name: COLUMN decision.keeps_decisions; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.decision.keeps_decisions IS 'For a purge: whether it wrote decided_entry. False: a release before 0.4.0 ran it, and deleted decisions with the entries.';


--
-- Name: COLUMN decision.knows_effect_history; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.decision.knows_effect_history IS 'For an erasure. False: a release before 0.10.0 ran it, and did not erase from the histories of destinations.';


--
-- Name: decision_id_seq; Type: SEQUENCE; Schema: tenant_7; Owner: -
--

ALTER TABLE tenant_7.decision ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME tenant_7.decision_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);


--
-- Name: declared_route; Type: TABLE; Schema: tenant_7; Owner: -
--

CREATE TABLE tenant_7.declared_route (
    consumer text NOT NULL COLLATE pg_catalog."C",
    source text NOT NULL COLLATE pg_catalog."C",
    route text NOT NULL COLLATE pg_catalog."C",
    applied text DEFAULT ''::text NOT NULL COLLATE pg_catalog."C",
    history_ms bigint,
    history_deleted_to timestamp with time zone,
    history_since timestamp with time zone,
    history_lacked_to timestamp with time zone,
    reported_at timestamp with time zone,
    turns_away boolean,
    keeps_effects boolean,
    producer text COLLATE pg_catalog."C"
)
WITH (fillfactor='50');


--
-- Name: TABLE declared_route; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON TABLE tenant_7.declared_route IS 'The routes of declared consumers, as their processes last reported them. It is only for people. Deleting a row loses no message.';


--
-- Name: COLUMN declared_route.source; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.declared_route.source IS 'As in waiting: the name of the route, or one of its former names.';


--
-- Name: COLUMN declared_route.applied; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.declared_route.applied IS 'The ends of the digests of some messages that the route has applied, the newest first. By these, another route notices that it misses messages.';


--
-- Name: COLUMN declared_route.history_ms; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.declared_route.history_ms IS 'How long its history is kept. It stays if the option is removed, so that the rows still expire.';


--
-- Name: COLUMN declared_route.history_deleted_to; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.declared_route.history_deleted_to IS 'The time of the newest row that the cleanup has deleted from its history.';


--
-- Name: COLUMN declared_route.history_since; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.declared_route.history_since IS 'When the first process began that could have kept a history for it.';


--
-- Name: COLUMN declared_route.history_lacked_to; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.declared_route.history_lacked_to IS 'When the report came that followed the last one without a history. A report with a history pads applied to 1,201 characters.';


--
-- Name: COLUMN declared_route.reported_at; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.declared_route.reported_at IS 'When a process of release 0.7.0 or later last reported it.';


--
-- Name: COLUMN declared_route.turns_away; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.declared_route.turns_away IS 'Whether its receiver stores no webhook during a pause. Null: it has no receiver, or only releases before 0.8.0 have run it.';


--
-- Name: COLUMN declared_route.keeps_effects; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.declared_route.keeps_effects IS 'Set if the row is about a destination, named as in inbox_history: whether effects enter its history now.';


--
-- Name: COLUMN declared_route.producer; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.declared_route.producer IS 'For a destination: the producer of the effects of its consumer.';


--
-- Name: effect; Type: TABLE; Schema: tenant_7; Owner: -
--

CREATE TABLE tenant_7.effect (
    digest uuid NOT NULL,
    "position" bigint NOT NULL,
    requested_at timestamp with time zone DEFAULT now() NOT NULL,
    fingerprint bytea NOT NULL,
    is_declared boolean DEFAULT (NULLIF(current_setting('transactional_inbox.declared_effects'::text, true), ''::text))::boolean
);


--
-- Name: TABLE effect; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON TABLE tenant_7.effect IS 'One narrow row for each effect that was ever requested, so that an id always means the same effect. Not sent yet: it is in waiting, or in a bundle. Sent: see attempt.';


--
-- Name: COLUMN effect.digest; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.effect.digest IS 'The first 16 bytes of SHA-256 over queue, tenant, producer and id, each preceded by its length. See digest_of.';


--
-- Name: COLUMN effect.fingerprint; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.effect.fingerprint IS 'The first 16 bytes of SHA-256 of the payload. Empty without a payload.';


--
-- Name: COLUMN effect.is_declared; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.effect.is_declared IS 'True: a declared consumer has requested it, so its tenant is meant, also if it has none. Null: unknown. An effect without a tenant may then stand for that of a tenant.';


--
-- Name: effect_bundle; Type: TABLE; Schema: tenant_7; Owner: -
--

CREATE TABLE tenant_7.effect_bundle (
    "position" bigint NOT NULL,
    requested_at timestamp with time zone DEFAULT now() NOT NULL,
    queue text NOT NULL COLLATE pg_catalog."C",
    size integer NOT NULL,
    tenants text NOT NULL,
    producers text NOT NULL,
    ids text NOT NULL,
    keys text NOT NULL,
    types text NOT NULL,
    times text NOT NULL,
    headers text NOT NULL,
    payloads text NOT NULL,
    CONSTRAINT effect_bundle_size CHECK (((size >= 1) AND (size <= 1024)))
);
ALTER TABLE ONLY tenant_7.effect_bundle ALTER COLUMN ids SET STORAGE EXTERNAL;
ALTER TABLE ONLY tenant_7.effect_bundle ALTER COLUMN keys SET STORAGE EXTERNAL;
ALTER TABLE ONLY tenant_7.effect_bundle ALTER COLUMN headers SET STORAGE EXTERNAL;
ALTER TABLE ONLY tenant_7.effect_bundle ALTER COLUMN payloads SET STORAGE EXTERNAL;


--
-- Name: TABLE effect_bundle; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON TABLE tenant_7.effect_bundle IS 'The effects of one transaction for one destination, stored as a single row. The relay unpacks it into effect and waiting. This is what makes an effect cheap for the handler that requests it.';


--
-- Name: COLUMN effect_bundle.ids; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.effect_bundle.ids IS 'Like the columns after it: an array in its text form. Payloads are in base64.';


--
-- Name: effect_key; Type: TABLE; Schema: tenant_7; Owner: -
--

CREATE TABLE tenant_7.effect_key (
    digest uuid NOT NULL,
    family uuid NOT NULL,
    reserves uuid,
    shares_id boolean NOT NULL
);


--
-- Name: TABLE effect_key; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON TABLE tenant_7.effect_key IS 'One row for each effect with an id of the user''s, if its destination sends ids as idempotency keys. Written before the first attempt, never changed, and deleted with the effect.';


--
-- Name: COLUMN effect_key.family; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.effect_key.family IS 'The digest that the effect would have if its producer''s name had no version or correction. Effects of one family are copies.';


--
-- Name: COLUMN effect_key.reserves; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.effect_key.reserves IS 'The digest of the destination and the id. Null: an earlier effect has reserved it.';


--
-- Name: COLUMN effect_key.shares_id; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.effect_key.shares_id IS 'Another family has reserved the id, so the key is family. False: the key is the id.';


--
-- Name: entity; Type: TABLE; Schema: tenant_7; Owner: -
--

CREATE TABLE tenant_7.entity (
    version bigint,
    consumer text NOT NULL COLLATE pg_catalog."C",
    tenant text NOT NULL COLLATE pg_catalog."C",
    entity text NOT NULL COLLATE pg_catalog."C"
)
WITH (fillfactor='80');


--
-- Name: TABLE entity; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON TABLE tenant_7.entity IS 'One row for each entity of a consumer with protect: versions(). Retention does not delete it: without it, an old version would be new again.';


--
-- Name: COLUMN entity.version; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.entity.version IS 'The newest version that is applied. It is written together with the handler''s work.';


--
-- Name: former_name; Type: TABLE; Schema: tenant_7; Owner: -
--

CREATE TABLE tenant_7.former_name (
    consumer text NOT NULL COLLATE pg_catalog."C",
    former text NOT NULL COLLATE pg_catalog."C"
);


--
-- Name: TABLE former_name; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON TABLE tenant_7.former_name IS 'Consumers that were renamed, by the option formerConsumer. The decisions and effects of former count for consumer.';


--
-- Name: generation; Type: SEQUENCE; Schema: tenant_7; Owner: -
--

CREATE SEQUENCE tenant_7.generation
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;


--
-- Name: SEQUENCE generation; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON SEQUENCE tenant_7.generation IS 'The number of the current generation. A sequence, because every snapshot sees its current value. Never called: there was no rotation yet.';


--
-- Name: horizon_mark; Type: SEQUENCE; Schema: tenant_7; Owner: -
--

CREATE SEQUENCE tenant_7.horizon_mark
    START WITH 0
    INCREMENT BY 1
    MINVALUE 0
    NO MAXVALUE
    CACHE 1;


--
-- Name: SEQUENCE horizon_mark; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON SEQUENCE tenant_7.horizon_mark IS 'Tells claims that a horizon moved. Set after the change is committed and before anything is deleted. A sequence, because every snapshot sees its current value. Never called: nothing was deleted yet.';


--
-- Name: housekeeping; Type: TABLE; Schema: tenant_7; Owner: -
--

CREATE TABLE tenant_7.housekeeping (
    task text NOT NULL COLLATE pg_catalog."C",
    lease_token bigint DEFAULT 0 NOT NULL,
    worker_id uuid,
    leased_until timestamp with time zone DEFAULT '-infinity'::timestamp with time zone NOT NULL,
    ledger_file oid,
    started_at timestamp with time zone,
    finished_at timestamp with time zone,
    deleted bigint DEFAULT 0 NOT NULL,
    last_error text,
    problems jsonb DEFAULT '{}'::jsonb NOT NULL,
    CONSTRAINT housekeeping_task CHECK ((task = ANY (ARRAY['messages'::text, 'effects'::text, 'alerts'::text])))
);


--
-- Name: TABLE housekeeping; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON TABLE tenant_7.housekeeping IS 'Which worker deletes old messages and old effects, or looks for problems to tell someone, until when, and what the last run did.';


--
-- Name: COLUMN housekeeping.lease_token; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.housekeeping.lease_token IS 'Raised with each lease. A worker with an older token deletes nothing.';


--
-- Name: COLUMN housekeeping.ledger_file; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.housekeeping.ledger_file IS 'The file of the table message that ledger_stretch describes. The table gets another file when it is rewritten.';


--
-- Name: COLUMN housekeeping.deleted; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.housekeeping.deleted IS 'By the last run, or by the one in progress.';


--
-- Name: COLUMN housekeeping.problems; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.housekeeping.problems IS 'For alerts: the problems that were found, since when, and whether someone was told.';


--
-- Name: inbox_history; Type: TABLE; Schema: tenant_7; Owner: -
--

CREATE TABLE tenant_7.inbox_history (
    digest uuid NOT NULL,
    handled_at timestamp with time zone NOT NULL,
    outcome text NOT NULL COLLATE pg_catalog."C",
    consumer text NOT NULL COLLATE pg_catalog."C",
    source text NOT NULL COLLATE pg_catalog."C",
    tenant text NOT NULL COLLATE pg_catalog."C",
    producer text NOT NULL COLLATE pg_catalog."C",
    message_id text NOT NULL COLLATE pg_catalog."C",
    message_key text COLLATE pg_catalog."C",
    message_type text COLLATE pg_catalog."C",
    message_time text COLLATE pg_catalog."C",
    handler_version text NOT NULL COLLATE pg_catalog."C",
    fingerprint_mode text NOT NULL COLLATE pg_catalog."C",
    fingerprint bytea NOT NULL,
    payload_key_id text COLLATE pg_catalog."C",
    headers text,
    payload bytea,
    expires_at timestamp with time zone,
    ended_by text,
    may_have_arrived boolean,
    shares_id boolean
)
WITH (autovacuum_vacuum_scale_factor='0.02');


--
-- Name: TABLE inbox_history; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON TABLE tenant_7.inbox_history IS 'The messages that routes with the option history have applied or ignored. Each row commits together with what its handler did.';


--
-- Name: COLUMN inbox_history.digest; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.inbox_history.digest IS 'As in message.';


--
-- Name: COLUMN inbox_history.handled_at; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.inbox_history.handled_at IS 'When its handler had run. The key was still locked then, so this gives the order of the messages of a key.';


--
-- Name: COLUMN inbox_history.consumer; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.inbox_history.consumer IS 'As waiting.queue. For an effect, that names its destination, and source names the consumer that keeps the history.';


--
-- Name: COLUMN inbox_history.source; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.inbox_history.source IS 'The name under which the route stores its messages, as in declared_route.';


--
-- Name: COLUMN inbox_history.headers; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.inbox_history.headers IS 'As in waiting. Null: the message was erased. Its row stays, so that a repeat does not bring it back.';


--
-- Name: COLUMN inbox_history.expires_at; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.inbox_history.expires_at IS 'The end of the lifetime of an effect.';


--
-- Name: COLUMN inbox_history.ended_by; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.inbox_history.ended_by IS 'Who has cancelled or discarded an effect. Releases before 0.10.0 do not say who cancels.';


--
-- Name: COLUMN inbox_history.shares_id; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.inbox_history.shares_id IS 'As in effect_key, which may be cleaned up before the history is.';


--
-- Name: lease; Type: SEQUENCE; Schema: tenant_7; Owner: -
--

CREATE SEQUENCE tenant_7.lease
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;


--
-- Name: message; Type: TABLE; Schema: tenant_7; Owner: -
--

CREATE TABLE tenant_7.message (
    digest uuid NOT NULL,
    processed_at timestamp with time zone,
    "position" bigint,
    stored_at timestamp with time zone,
    consumer text NOT NULL COLLATE pg_catalog."C",
    tenant text NOT NULL COLLATE pg_catalog."C",
    producer text NOT NULL COLLATE pg_catalog."C",
    message_id text NOT NULL COLLATE pg_catalog."C",
    fingerprint_mode text NOT NULL COLLATE pg_catalog."C",
    handler_version text NOT NULL COLLATE pg_catalog."C",
    fingerprint bytea NOT NULL,
    origin text COLLATE pg_catalog."C"
)
WITH (autovacuum_vacuum_scale_factor='0.01', autovacuum_vacuum_threshold='10000');


--
-- Name: TABLE message; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON TABLE tenant_7.message IS 'One row for each message that a consumer has claimed. The insert is the claim, and it commits together with the handler''s work.';


--
-- Name: COLUMN message.digest; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.message.digest IS 'The first 16 bytes of SHA-256 over consumer, tenant, producer and id, each preceded by its length.';


--
-- Name: COLUMN message.processed_at; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.message.processed_at IS 'When the transaction that applied it began. Null: its body is in waiting, and it is not applied.';


--
-- Name: COLUMN message."position"; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.message."position" IS 'Where its body is in waiting. Null once it is applied.';


--
-- Name: COLUMN message.stored_at; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.message.stored_at IS 'When it was stored to be applied later. Null: it was applied at once.';


--
-- Name: COLUMN message.fingerprint_mode; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.message.fingerprint_mode IS 'b: payloads are compared by their bytes. j: JSON by what it means. j-/a,/b: JSON without these JSON pointers.';


--
-- Name: COLUMN message.handler_version; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.message.handler_version IS 'The version of the handler that applied it, or that was running when it was stored. Empty: no handler ran, because a newer version of its entity was applied while it waited.';


--
-- Name: COLUMN message.fingerprint; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.message.fingerprint IS 'The first 16 bytes of SHA-256 of the payload, or 8 bytes if JSON was compared by what it means. Empty without a payload.';


--
-- Name: COLUMN message.origin; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.message.origin IS 'The record that brought it, such as payments[3]@1234. Null: unknown, or not kept, to save space.';


--
-- Name: message_closed; Type: TABLE; Schema: tenant_7; Owner: -
--

CREATE TABLE tenant_7.message_closed (
    digest uuid NOT NULL,
    processed_at timestamp with time zone,
    "position" bigint,
    stored_at timestamp with time zone,
    consumer text NOT NULL COLLATE pg_catalog."C",
    tenant text NOT NULL COLLATE pg_catalog."C",
    producer text NOT NULL COLLATE pg_catalog."C",
    message_id text NOT NULL COLLATE pg_catalog."C",
    fingerprint_mode text NOT NULL COLLATE pg_catalog."C",
    handler_version text NOT NULL COLLATE pg_catalog."C",
    fingerprint bytea NOT NULL,
    origin text COLLATE pg_catalog."C"
)
WITH (autovacuum_vacuum_scale_factor='0.01', autovacuum_vacuum_threshold='10000');


--
-- Name: TABLE message_closed; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON TABLE tenant_7.message_closed IS 'The previous generation of message, with applied messages only. It is only read. A rotation empties it, and the two tables swap names.';


--
-- Name: COLUMN message_closed.digest; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.message_closed.digest IS 'The first 16 bytes of SHA-256 over consumer, tenant, producer and id, each preceded by its length.';


--
-- Name: COLUMN message_closed.processed_at; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.message_closed.processed_at IS 'When the transaction that applied it began. Null: its body is in waiting, and it is not applied.';


--
-- Name: COLUMN message_closed."position"; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.message_closed."position" IS 'Where its body is in waiting. Null once it is applied.';


--
-- Name: COLUMN message_closed.stored_at; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.message_closed.stored_at IS 'When it was stored to be applied later. Null: it was applied at once.';


--
-- Name: COLUMN message_closed.fingerprint_mode; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.message_closed.fingerprint_mode IS 'b: payloads are compared by their bytes. j: JSON by what it means. j-/a,/b: JSON without these JSON pointers.';


--
-- Name: COLUMN message_closed.handler_version; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.message_closed.handler_version IS 'The version of the handler that applied it, or that was running when it was stored. Empty: no handler ran, because a newer version of its entity was applied while it waited.';


--
-- Name: COLUMN message_closed.fingerprint; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.message_closed.fingerprint IS 'The first 16 bytes of SHA-256 of the payload, or 8 bytes if JSON was compared by what it means. Empty without a payload.';


--
-- Name: COLUMN message_closed.origin; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.message_closed.origin IS 'The record that brought it, such as payments[3]@1234. Null: unknown, or not kept, to save space.';


--
-- Name: ledger; Type: VIEW; Schema: tenant_7; Owner: -
--

CREATE VIEW tenant_7.ledger AS
 SELECT message.digest,
    message.processed_at,
    message."position",
    message.stored_at,
    message.consumer,
    message.tenant,
    message.producer,
    message.message_id,
    message.fingerprint_mode,
    message.handler_version,
    message.fingerprint,
    message.origin
   FROM tenant_7.message
UNION ALL
 SELECT message_closed.digest,
    message_closed.processed_at,
    message_closed."position",
    message_closed.stored_at,
    message_closed.consumer,
    message_closed.tenant,
    message_closed.producer,
    message_closed.message_id,
    message_closed.fingerprint_mode,
    message_closed.handler_version,
    message_closed.fingerprint,
    message_closed.origin
   FROM tenant_7.message_closed;


--
-- Name: VIEW ledger; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON VIEW tenant_7.ledger IS 'Both generations of message, for reading.';


--
-- Name: ledger_stretch; Type: TABLE; Schema: tenant_7; Owner: -
--

CREATE TABLE tenant_7.ledger_stretch (
    first_page bigint NOT NULL,
    consumer text NOT NULL COLLATE pg_catalog."C",
    oldest timestamp with time zone NOT NULL
);


--
-- Name: TABLE ledger_stretch; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON TABLE tenant_7.ledger_stretch IS 'The oldest message of each consumer in each 16 pages of the table message. It replaces an index that every claim would have to write. An empty consumer: when the pages were last looked at.';


--
-- Name: log; Type: TABLE; Schema: tenant_7; Owner: -
--

CREATE TABLE tenant_7.log (
    consumer text NOT NULL COLLATE pg_catalog."C",
    log text NOT NULL COLLATE pg_catalog."C",
    epoch bigint NOT NULL,
    settled_offset bigint,
    settled_digest text COLLATE pg_catalog."C",
    history text COLLATE pg_catalog."C",
    stamp text COLLATE pg_catalog."C",
    settled_range int8range
);


--
-- Name: TABLE log; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON TABLE tenant_7.log IS 'One row for each log (a partition of a Kafka topic) that a consumer reads. No transaction of a handler locks it.';


--
-- Name: COLUMN log.epoch; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.log.epoch IS 'For logs that are read in strict order. A new owner raises it at once, so that the old owner starts nothing new.';


--
-- Name: COLUMN log.settled_offset; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.log.settled_offset IS 'Every record up to this one was settled when this was last noted. Reading goes on here if the broker loses the offsets of the group.';


--
-- Name: COLUMN log.settled_digest; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.log.settled_digest IS 'SHA-256 of that record. Another log with the same name has another record there.';


--
-- Name: COLUMN log.history; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.log.history IS 'The history of the server that noted it. With another history, the server may lack everything that was settled after this record.';


--
-- Name: COLUMN log.stamp; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.log.stamp IS 'See the function stamp. With another one, the log is read again from this note.';


--
-- Name: COLUMN log.settled_range; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.log.settled_range IS 'From settled_offset to the first offset that is not settled. Ignored if it begins elsewhere: release 0.1.0 does not write it.';


--
-- Name: log_owner; Type: TABLE; Schema: tenant_7; Owner: -
--

CREATE TABLE tenant_7.log_owner (
    consumer text NOT NULL COLLATE pg_catalog."C",
    log text NOT NULL COLLATE pg_catalog."C",
    epoch bigint NOT NULL,
    cluster text COLLATE pg_catalog."C",
    incarnation text NOT NULL COLLATE pg_catalog."C",
    applied bigint,
    ends_at bigint
)
WITH (fillfactor='50');


--
-- Name: TABLE log_owner; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON TABLE tenant_7.log_owner IS 'Transactions lock this row for as long as they run. A new owner has to wait for them here, which is why log has a row of its own.';


--
-- Name: COLUMN log_owner.incarnation; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.log_owner.incarnation IS 'Which log of this name it is (the id of a topic), and what people confirmed about it since.';


--
-- Name: COLUMN log_owner.applied; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.log_owner.applied IS 'The offset: every record up to it is applied or stored.';


--
-- Name: COLUMN log_owner.ends_at; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.log_owner.ends_at IS 'The log ended before the offset. Nothing is applied until someone confirms that this is right.';


--
-- Name: migration; Type: TABLE; Schema: tenant_7; Owner: -
--

CREATE TABLE tenant_7.migration (
    version integer NOT NULL,
    name text NOT NULL,
    oldest_release text NOT NULL,
    applied_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL
);


--
-- Name: TABLE migration; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON TABLE tenant_7.migration IS 'One row for each installed step of the schema.';


--
-- Name: COLUMN migration.oldest_release; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.migration.oldest_release IS 'The oldest release that can work with the schema since this step. Processes of older releases refuse to start.';


--
-- Name: parked_key; Type: TABLE; Schema: tenant_7; Owner: -
--

CREATE TABLE tenant_7.parked_key (
    queue text NOT NULL COLLATE pg_catalog."C",
    tenant text NOT NULL COLLATE pg_catalog."C",
    message_key text NOT NULL COLLATE pg_catalog."C",
    slot smallint NOT NULL,
    due_at timestamp with time zone NOT NULL
);


--
-- Name: TABLE parked_key; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON TABLE tenant_7.parked_key IS 'Keys with a failed message that is not settled. Claims store later messages of the tenant with this key behind it. The row is deleted when nothing with the key holds it any more.';


--
-- Name: COLUMN parked_key.due_at; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.parked_key.due_at IS 'When the worker that leases the slot looks at the key again. Only that worker sets it to infinity: the first message is quarantined, and the next decision sets it back.';


--
-- Name: position; Type: SEQUENCE; Schema: tenant_7; Owner: -
--

CREATE SEQUENCE tenant_7."position"
    START WITH 1
    INCREMENT BY 1024
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;


--
-- Name: SEQUENCE "position"; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON SEQUENCE tenant_7."position" IS 'Each call gives a block of 1,024 positions: the order in which messages were stored and effects were requested. This is not the order of commits, so nothing may read a queue "up to a position".';


--
-- Name: quarantine_id_seq; Type: SEQUENCE; Schema: tenant_7; Owner: -
--

ALTER TABLE tenant_7.quarantine ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME tenant_7.quarantine_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);


--
-- Name: rate; Type: TABLE; Schema: tenant_7; Owner: -
--

CREATE TABLE tenant_7.rate (
    queue text NOT NULL COLLATE pg_catalog."C",
    tenant text NOT NULL COLLATE pg_catalog."C",
    times double precision[] DEFAULT '{}'::double precision[] NOT NULL,
    counts integer[] DEFAULT '{}'::integer[] NOT NULL,
    written bigint DEFAULT 0 NOT NULL
)
WITH (fillfactor='50');


--
-- Name: TABLE rate; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON TABLE tenant_7.rate IS 'The effects that were allowed lately, for destinations with a rate limit. With many schemas, only the table of the home schema is used.';


--
-- Name: COLUMN rate.tenant; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.rate.tenant IS 'Empty: the whole destination. Otherwise the name of a schema, a slash, and the tenant.';


--
-- Name: COLUMN rate.times; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.rate.times IS 'In milliseconds since 1970, the newest first. Effects within a hundredth of the period share an entry, with the time of the last one.';


--
-- Name: COLUMN rate.written; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.rate.written IS 'The second of the last change, since 1970, so that the newest version of a row is found first. -1: the row that is locked for the whole destination, and never changed.';


--
-- Name: replay; Type: TABLE; Schema: tenant_7; Owner: -
--

CREATE TABLE tenant_7.replay (
    id bigint NOT NULL,
    policy text NOT NULL COLLATE pg_catalog."C",
    consumer text NOT NULL COLLATE pg_catalog."C",
    of_consumer text COLLATE pg_catalog."C",
    source text NOT NULL COLLATE pg_catalog."C",
    effects text NOT NULL COLLATE pg_catalog."C",
    handler_version text NOT NULL COLLATE pg_catalog."C",
    rate integer,
    resumes bigint,
    decided_by text NOT NULL,
    reason text NOT NULL,
    started_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    seen_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    ended_at timestamp with time zone,
    ended text COLLATE pg_catalog."C",
    error text,
    counts jsonb DEFAULT '{}'::jsonb NOT NULL,
    command text,
    CONSTRAINT replay_effects CHECK ((effects = ANY (ARRAY['refuse'::text, 'drop'::text, 'send'::text]))),
    CONSTRAINT replay_ended CHECK ((ended = ANY (ARRAY['done'::text, 'stopped'::text, 'failed'::text]))),
    CONSTRAINT replay_ended_at CHECK (((ended IS NULL) = (ended_at IS NULL))),
    CONSTRAINT replay_policy CHECK ((policy = ANY (ARRAY['rebuild'::text, 'projection'::text, 'compensate'::text])))
);


--
-- Name: TABLE replay; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON TABLE tenant_7.replay IS 'One row for each run of a replay, for people. What was replayed is in the ledger, under the name in consumer.';


--
-- Name: COLUMN replay.consumer; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.replay.consumer IS 'The name under which messages were processed. Never that of the original consumer.';


--
-- Name: COLUMN replay.of_consumer; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.replay.of_consumer IS 'The original consumer.';


--
-- Name: COLUMN replay.rate; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.replay.rate IS 'Messages a second at most. Null: as fast as possible.';


--
-- Name: COLUMN replay.resumes; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.replay.resumes IS 'The earlier run that did not reach its end and was continued.';


--
-- Name: COLUMN replay.seen_at; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.replay.seen_at IS 'The last sign of life. The counts are from then.';


--
-- Name: COLUMN replay.ended; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.replay.ended IS 'done: the source ended. stopped: someone stopped it. failed: see error. Null: it is running, or its process died.';


--
-- Name: COLUMN replay.command; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.replay.command IS 'The command that finishes this run. Null: code or a release before 0.8.0 has started it.';


--
-- Name: replay_id_seq; Type: SEQUENCE; Schema: tenant_7; Owner: -
--

ALTER TABLE tenant_7.replay ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME tenant_7.replay_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);


--
-- Name: replay_memory; Type: TABLE; Schema: tenant_7; Owner: -
--

CREATE TABLE tenant_7.replay_memory (
    consumer text NOT NULL COLLATE pg_catalog."C",
    copied_at timestamp with time zone NOT NULL,
    was_running boolean NOT NULL,
    forgotten_to timestamp with time zone
);


--
-- Name: TABLE replay_memory; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON TABLE tenant_7.replay_memory IS 'For each name of a replay: how complete the table replayed is.';


--
-- Name: COLUMN replay_memory.copied_at; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.replay_memory.copied_at IS 'When the ledger was last copied to replayed.';


--
-- Name: COLUMN replay_memory.was_running; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.replay_memory.was_running IS 'Whether a process was using the name then.';


--
-- Name: COLUMN replay_memory.forgotten_to; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.replay_memory.forgotten_to IS 'Messages that were applied before this time may be neither in the ledger nor in replayed. Null: there are none.';


--
-- Name: replayed; Type: TABLE; Schema: tenant_7; Owner: -
--

CREATE TABLE tenant_7.replayed (
    digest uuid NOT NULL,
    fingerprint bytea NOT NULL,
    fingerprint_mode text NOT NULL COLLATE pg_catalog."C"
);


--
-- Name: TABLE replayed; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON TABLE tenant_7.replayed IS 'The messages that the ledger had under the name of a replay, when a run began or ended. Never deleted, so no later run takes them again.';


--
-- Name: response; Type: TABLE; Schema: tenant_7; Owner: -
--

CREATE TABLE tenant_7.response (
    digest uuid NOT NULL,
    consumer text NOT NULL COLLATE pg_catalog."C",
    status smallint NOT NULL,
    payload_key_id text COLLATE pg_catalog."C",
    headers text NOT NULL,
    body bytea NOT NULL,
    answered_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL
);


--
-- Name: TABLE response; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON TABLE tenant_7.response IS 'What an HTTP caller got, or what a handler returned (keepResults), written in the transaction that applied the message. A duplicate gets it again.';


--
-- Name: COLUMN response.status; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.response.status IS '0: the result of a handler, as JSON. Otherwise the status of an HTTP response.';


--
-- Name: COLUMN response.payload_key_id; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.response.payload_key_id IS 'The key that encrypts headers and body. Null: they are not encrypted.';


--
-- Name: COLUMN response.headers; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.response.headers IS 'A JSON object. ":request" holds the method and target of the request if the key of the request belongs to them.';


--
-- Name: retention; Type: TABLE; Schema: tenant_7; Owner: -
--

CREATE TABLE tenant_7.retention (
    consumer text NOT NULL COLLATE pg_catalog."C",
    producer text NOT NULL COLLATE pg_catalog."C",
    window_ms bigint,
    wanted_at timestamp with time zone DEFAULT 'infinity'::timestamp with time zone NOT NULL,
    deleted_to timestamp with time zone DEFAULT '-infinity'::timestamp with time zone NOT NULL,
    horizon timestamp with time zone DEFAULT '-infinity'::timestamp with time zone NOT NULL,
    CONSTRAINT retention_horizon CHECK ((horizon >= deleted_to)),
    CONSTRAINT retention_window CHECK ((window_ms > 0))
);


--
-- Name: TABLE retention; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON TABLE tenant_7.retention IS 'How long ids are kept, and what is deleted already. An empty producer stands for all producers that have no row. An empty consumer stands for all consumers, and ">" for effects.';


--
-- Name: COLUMN retention.window_ms; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.retention.window_ms IS 'Null: nothing is deleted any more.';


--
-- Name: COLUMN retention.wanted_at; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.retention.wanted_at IS 'When a process last asked for this window. A shorter one applies a week after that. Infinity: a person set it, so processes only make it longer.';


--
-- Name: COLUMN retention.deleted_to; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.retention.deleted_to IS 'Messages that were applied before this time may be deleted. It only moves forward, and it moves before anything is deleted.';


--
-- Name: COLUMN retention.horizon; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.retention.horizon IS 'A message that was sent before this time and is not in the ledger is late: no one can tell whether it was applied. Later than deleted_to by as much as the clock of a producer may be ahead.';


--
-- Name: retention_guard; Type: TABLE; Schema: tenant_7; Owner: -
--

CREATE TABLE tenant_7.retention_guard (
    only_row boolean DEFAULT true NOT NULL,
    mark bigint DEFAULT 0 NOT NULL,
    closed_at timestamp with time zone,
    CONSTRAINT retention_guard_only_row CHECK (only_row)
);


--
-- Name: TABLE retention_guard; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON TABLE tenant_7.retention_guard IS 'One row, written with each change of a horizon. A transaction whose snapshot is older than the change cannot lock it, and is retried.';


--
-- Name: COLUMN retention_guard.mark; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.retention_guard.mark IS 'What horizon_mark should be: in milliseconds since 1970, not before any horizon, and different after each change.';


--
-- Name: COLUMN retention_guard.closed_at; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.retention_guard.closed_at IS 'When message_closed was closed. Everything in it was applied before. Null: there was no rotation yet.';


--
-- Name: route; Type: TABLE; Schema: tenant_7; Owner: -
--

CREATE TABLE tenant_7.route (
    consumer text NOT NULL COLLATE pg_catalog."C",
    source text NOT NULL COLLATE pg_catalog."C",
    bound boolean NOT NULL,
    reserved boolean DEFAULT false NOT NULL
);


--
-- Name: TABLE route; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON TABLE tenant_7.route IS 'The sources whose messages may wait for a consumer.';


--
-- Name: COLUMN route.bound; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.route.bound IS 'True: the source has a handler of its own, running or not. False: it is retired, was a file that has been read, or is only stored.';


--
-- Name: COLUMN route.reserved; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.route.reserved IS 'A worker has named the source, so a worker for all sources leaves it alone, also while the first one is not running.';


--
-- Name: route_tally; Type: TABLE; Schema: tenant_7; Owner: -
--

CREATE TABLE tenant_7.route_tally (
    consumer text NOT NULL COLLATE pg_catalog."C",
    source text NOT NULL COLLATE pg_catalog."C",
    hour timestamp with time zone NOT NULL,
    outcome text NOT NULL COLLATE pg_catalog."C",
    messages bigint NOT NULL,
    last_at timestamp with time zone NOT NULL,
    latest timestamp with time zone[] NOT NULL
)
WITH (fillfactor='50');


--
-- Name: TABLE route_tally; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON TABLE tenant_7.route_tally IS 'What each route of a declared consumer did in each hour. Processes add to it together with tally. It is only for people. Deleting a row loses no message.';


--
-- Name: COLUMN route_tally.source; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.route_tally.source IS 'As in declared_route.';


--
-- Name: COLUMN route_tally.outcome; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.route_tally.outcome IS 'For messages: taken, applied or failed. For requests: passed, or "refused " and the reason.';


--
-- Name: COLUMN route_tally.latest; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.route_tally.latest IS 'The times of the last failures or refusals. They tell how many came after the last success.';


--
-- Name: schema_pattern; Type: TABLE; Schema: tenant_7; Owner: -
--

CREATE TABLE tenant_7.schema_pattern (
    consumer text NOT NULL COLLATE pg_catalog."C",
    pattern text NOT NULL COLLATE pg_catalog."C"
);


--
-- Name: TABLE schema_pattern; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON TABLE tenant_7.schema_pattern IS 'Consumers that work in many schemas, with their option schemas. Only the default schema has rows. They tell a replay or a command that its schema belongs to a tenant.';


--
-- Name: seen; Type: VIEW; Schema: tenant_7; Owner: -
--

CREATE VIEW tenant_7.seen AS
 SELECT ledger.consumer,
    ledger.tenant,
    ledger.producer,
    ledger.message_id,
        CASE
            WHEN (ledger.processed_at IS NULL) THEN 'stored'::text
            ELSE 'processed'::text
        END AS state,
    ledger.processed_at,
    ledger.handler_version,
    encode(ledger.fingerprint, 'hex'::text) AS fingerprint,
    ledger.fingerprint_mode
   FROM tenant_7.ledger;


--
-- Name: VIEW seen; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON VIEW tenant_7.seen IS 'What each consumer has seen, for people. Tables may change between releases. This view does not.';


--
-- Name: slot; Type: TABLE; Schema: tenant_7; Owner: -
--

CREATE TABLE tenant_7.slot (
    queue text NOT NULL COLLATE pg_catalog."C",
    slot smallint NOT NULL,
    lease_token bigint DEFAULT 0 NOT NULL,
    leased_until timestamp with time zone,
    worker_id uuid,
    taken_at timestamp with time zone,
    taken_to bigint,
    suspect_to bigint,
    ready_from bigint DEFAULT 0 NOT NULL,
    due_from timestamp with time zone DEFAULT '-infinity'::timestamp with time zone NOT NULL,
    next_ready bigint DEFAULT 0 NOT NULL,
    next_due timestamp with time zone DEFAULT '-infinity'::timestamp with time zone NOT NULL,
    next_at timestamp with time zone,
    next_xmax xid8,
    whole_at timestamp with time zone,
    in_hand bigint[],
    lost bigint[]
)
WITH (fillfactor='50');


--
-- Name: TABLE slot; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON TABLE tenant_7.slot IS 'The 64 slots of each queue. All messages with the same key are in one slot, and one worker at a time leases a slot.';


--
-- Name: COLUMN slot.lease_token; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.slot.lease_token IS 'Raised with each lease. A worker with an older token cannot write anything.';


--
-- Name: COLUMN slot.leased_until; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.slot.leased_until IS 'Null: free. In the past: the worker died, or was paused for longer than its lease.';


--
-- Name: COLUMN slot.suspect_to; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.slot.suspect_to IS 'A worker died, or lost its lease, with messages up to this position in hand. One of them may be the reason, so they run alone.';


--
-- Name: COLUMN slot.ready_from; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.slot.ready_from IS 'Searches for ready messages start at this position, so that they do not read index entries of settled rows, which remain while an old snapshot is open.';


--
-- Name: COLUMN slot.due_from; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.slot.due_from IS 'The same for scheduled messages and parked keys.';


--
-- Name: COLUMN slot.next_ready; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.slot.next_ready IS 'With next_due: the next marks, noted at next_at. They replace ready_from and due_from once every transaction below next_xmax has ended, so nothing can be committed behind a mark. For messages they do so after two seconds at the latest.';


--
-- Name: COLUMN slot.whole_at; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.slot.whole_at IS 'When the slot was last searched from its beginning. This happens once a minute and finds what was committed behind a mark.';


--
-- Name: COLUMN slot.in_hand; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.slot.in_hand IS 'The effects that were handed out with the last lease. Null: there was no lease since this column exists.';


--
-- Name: COLUMN slot.lost; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.slot.lost IS 'Effects that were in hand when a lease ran out. Their relay may have sent them, or may still do so.';


--
-- Name: source; Type: TABLE; Schema: tenant_7; Owner: -
--

CREATE TABLE tenant_7.source (
    consumer text NOT NULL COLLATE pg_catalog."C",
    source text NOT NULL COLLATE pg_catalog."C",
    since timestamp with time zone,
    caught_up_at timestamp with time zone,
    advanced_at timestamp with time zone,
    every_ms integer NOT NULL,
    kept_ms bigint,
    stopped tstzmultirange DEFAULT '{}'::tstzmultirange NOT NULL,
    history text COLLATE pg_catalog."C",
    history_at timestamp with time zone,
    lost tstzrange,
    copy_name text COLLATE pg_catalog."C",
    usual_ids text,
    route text COLLATE pg_catalog."C"
);


--
-- Name: TABLE source; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON TABLE tenant_7.source IS 'How far each source of a consumer has come. Retention counts the age of a message by this clock, which stops while the source makes no progress.';


--
-- Name: COLUMN source.source; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.source.source IS 'Empty: any use of the consumer. This counts only while it has no other source.';


--
-- Name: COLUMN source.since; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.source.since IS 'When it had caught up for the first time. Nothing is known about the time before.';


--
-- Name: COLUMN source.caught_up_at; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.source.caught_up_at IS 'Everything that the source had at this time is settled.';


--
-- Name: COLUMN source.advanced_at; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.source.advanced_at IS 'When that was last reported.';


--
-- Name: COLUMN source.every_ms; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.source.every_ms IS 'How often its workers report. A source that did not advance for four times as long makes no progress.';


--
-- Name: COLUMN source.kept_ms; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.source.kept_ms IS 'How long its broker keeps messages, if that is known and not forever.';


--
-- Name: COLUMN source.stopped; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.source.stopped IS 'Times without progress. They do not count as age.';


--
-- Name: COLUMN source.history; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.source.history IS 'For any use of the consumer, if its messages come from queues or callers: the history of the server when this was last reported. Null: commits waited for a standby, which has them all if it takes over.';


--
-- Name: COLUMN source.lost; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.source.lost IS 'A failover may have lost what was applied in this time. Null: there was none, or someone has dealt with it.';


--
-- Name: COLUMN source.copy_name; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.source.copy_name IS 'For any use of the consumer: the copy of the tables when this was last reported.';


--
-- Name: COLUMN source.usual_ids; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.source.usual_ids IS 'For any use of the consumer: how often each producer sends copies, as JSON. A new process starts from it.';


--
-- Name: COLUMN source.route; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.source.route IS 'The route that last read it. Null: the lower-level calls, or a release before 0.7.0.';


--
-- Name: tally; Type: TABLE; Schema: tenant_7; Owner: -
--

CREATE TABLE tenant_7.tally (
    minute timestamp with time zone NOT NULL,
    consumer text NOT NULL COLLATE pg_catalog."C",
    producer text NOT NULL COLLATE pg_catalog."C",
    outcome text NOT NULL COLLATE pg_catalog."C",
    messages bigint NOT NULL,
    last_at timestamp with time zone
)
WITH (fillfactor='50');


--
-- Name: TABLE tally; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON TABLE tenant_7.tally IS 'How many messages had each outcome in each minute. Processes add to it every ten seconds. Kept for 14 days.';


--
-- Name: COLUMN tally.producer; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.tally.producer IS 'Each process names its first 20 producers. Others count as "other".';


--
-- Name: COLUMN tally.outcome; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.tally.outcome IS 'Or what is wrong with the ids of these messages, under the code that inbox doctor has for it.';


--
-- Name: COLUMN tally.last_at; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.tally.last_at IS 'When the last of these messages had its outcome. Null: some time in that minute.';


--
-- Name: timeline; Type: TABLE; Schema: tenant_7; Owner: -
--

CREATE TABLE tenant_7.timeline (
    server text NOT NULL COLLATE pg_catalog."C",
    name uuid NOT NULL
);


--
-- Name: TABLE timeline; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON TABLE tenant_7.timeline IS 'A random name for each timeline. If two standbys of a primary take over, one after the other, both may give theirs the same number.';


--
-- Name: waiting; Type: TABLE; Schema: tenant_7; Owner: -
--

CREATE TABLE tenant_7.waiting (
    "position" bigint NOT NULL,
    stored_at timestamp with time zone DEFAULT now() NOT NULL,
    due_at timestamp with time zone,
    expires_at timestamp with time zone,
    last_failed_at timestamp with time zone,
    digest uuid,
    queue text NOT NULL COLLATE pg_catalog."C",
    attempts integer DEFAULT 0 NOT NULL,
    deferrals integer DEFAULT 0 NOT NULL,
    slot smallint NOT NULL,
    holds_key boolean DEFAULT false NOT NULL,
    state text DEFAULT 'ready'::text NOT NULL COLLATE pg_catalog."C",
    tenant text COLLATE pg_catalog."C",
    producer text COLLATE pg_catalog."C",
    message_id text COLLATE pg_catalog."C",
    message_key text COLLATE pg_catalog."C",
    message_type text COLLATE pg_catalog."C",
    message_time text COLLATE pg_catalog."C",
    payload_key_id text COLLATE pg_catalog."C",
    fingerprint_mode text COLLATE pg_catalog."C",
    fingerprint bytea,
    headers text NOT NULL,
    payload bytea,
    last_code text COLLATE pg_catalog."C",
    last_error text,
    source text DEFAULT ''::text NOT NULL COLLATE pg_catalog."C",
    replaced_for uuid[],
    held_until timestamp with time zone,
    turn_from timestamp with time zone,
    failed_deliveries integer,
    overtaken_as text COLLATE pg_catalog."C",
    CONSTRAINT waiting_due CHECK (((state = 'scheduled'::text) = (due_at IS NOT NULL))),
    CONSTRAINT waiting_state CHECK ((state = ANY (ARRAY['ready'::text, 'scheduled'::text, 'behind'::text, 'quarantined'::text, 'discarded'::text])))
);


--
-- Name: TABLE waiting; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON TABLE tenant_7.waiting IS 'Messages that are stored but not applied, and effects that are requested but not sent. A row is written once and deleted when it is settled. It is updated only after a failure. While nothing fails it has two index entries.';


--
-- Name: COLUMN waiting.digest; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.waiting.digest IS 'The identity, as in message or effect. Null for a rejected message whose identity could not be read.';


--
-- Name: COLUMN waiting.queue; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.waiting.queue IS 'Who it waits for: the name of a consumer, or ">" and the name of a destination. The name of a consumer cannot begin with ">".';


--
-- Name: COLUMN waiting.attempts; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.waiting.attempts IS 'Failed attempts that count towards the limit. A decision about a quarantined message sets it to 0.';


--
-- Name: COLUMN waiting.deferrals; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.waiting.deferrals IS 'How often in a row it was postponed for a reason outside the message. Only the delay grows with it.';


--
-- Name: COLUMN waiting.holds_key; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.waiting.holds_key IS 'Later messages with the same key wait until this one is settled. False for everything that never failed, so the index waiting_line is empty while nothing fails.';


--
-- Name: COLUMN waiting.state; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.waiting.state IS 'ready: can be handled now. scheduled: can be handled from due_at on. behind: waits for an earlier message with the same key. quarantined: cannot be processed, and waits until someone retries, repairs or discards it. discarded: will not be processed; the body is kept until retention deletes it.';


--
-- Name: COLUMN waiting.payload_key_id; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.waiting.payload_key_id IS 'The key that encrypts payload and headers. Null: they are not encrypted.';


--
-- Name: COLUMN waiting.fingerprint; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.waiting.fingerprint IS 'Of messages, and of an effect whose id was used before with another payload. For other effects see the table effect.';


--
-- Name: COLUMN waiting.source; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.waiting.source IS 'Where the message came from, which decides the handler that takes it. Empty: it was stored without a source, or is an effect.';


--
-- Name: COLUMN waiting.replaced_for; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.waiting.replaced_for IS 'For the last 1,000 messages whose handlers replaced this effect: a digest that all versions of the consumer share, and that of the version which did it.';


--
-- Name: COLUMN waiting.held_until; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.waiting.held_until IS 'While this equals due_at, the effect waits in line for the rate limit of its tenant. A relay makes it due when its turn comes.';


--
-- Name: COLUMN waiting.turn_from; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.waiting.turn_from IS 'For such an effect: the rate limit does not allow it before this time.';


--
-- Name: COLUMN waiting.failed_deliveries; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.waiting.failed_deliveries IS 'Set for the copy of a webhook whose sender was told to repeat it: how many of the attempts were deliveries. A repeat takes the place of the copy.';


--
-- Name: COLUMN waiting.overtaken_as; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.waiting.overtaken_as IS 'The state of a stored webhook that later ones may overtake: overtaken, isolated or unordered. Read it with webhook_state.';


--
-- Name: worker; Type: TABLE; Schema: tenant_7; Owner: -
--

CREATE TABLE tenant_7.worker (
    id uuid NOT NULL,
    queue text NOT NULL COLLATE pg_catalog."C",
    source text DEFAULT ''::text NOT NULL COLLATE pg_catalog."C",
    started_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    lease_until timestamp with time zone NOT NULL,
    closed_at timestamp with time zone,
    caught_up_at timestamp with time zone,
    suspects uuid[] DEFAULT '{}'::uuid[] NOT NULL,
    suspected integer DEFAULT 0 NOT NULL,
    careful boolean DEFAULT false NOT NULL,
    report jsonb,
    release text,
    failing boolean,
    failures integer,
    failing_routes text[]
);


--
-- Name: TABLE worker; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON TABLE tenant_7.worker IS 'One row for each running process and queue, and one for each source that it reads. A lease that ran out without closed_at means that the process died.';


--
-- Name: COLUMN worker.queue; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.worker.queue IS 'As in waiting. ">" alone stands for the relay itself. It has one row for each of its destinations besides.';


--
-- Name: COLUMN worker.source; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.worker.source IS 'Empty: the process itself.';


--
-- Name: COLUMN worker.caught_up_at; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.worker.caught_up_at IS 'Everything that its source had at this time is settled. Null: it has not caught up yet.';


--
-- Name: COLUMN worker.suspects; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.worker.suspects IS 'Messages that may have killed a process before. Committed before they run: if this process dies too, one of them is the reason.';


--
-- Name: COLUMN worker.suspected; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.worker.suspected IS 'How many messages were marked together. Only a message that was marked alone counts as the reason.';


--
-- Name: COLUMN worker.careful; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.worker.careful IS 'It runs messages that another process had in hand when it died, beside all others. If it dies too, they run in small groups.';


--
-- Name: COLUMN worker.report; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.worker.report IS 'What a relay reports about a destination, for people: rates, pauses and the last error.';


--
-- Name: COLUMN worker.release; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.worker.release IS 'The version of the package that the process runs. Null: before 0.3.0.';


--
-- Name: COLUMN worker.failing; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.worker.failing IS 'Whether health() of the process says failing. Null: a relay, or a release before 0.4.0.';


--
-- Name: COLUMN worker.failures; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.worker.failures IS 'How many recent failures the process has taken into account for that.';


--
-- Name: COLUMN worker.failing_routes; Type: COMMENT; Schema: tenant_7; Owner: -
--

COMMENT ON COLUMN tenant_7.worker.failing_routes IS 'The routes that make it failing. Null: the lower-level calls, or a release before 0.7.0.';


--
-- Name: booked n; Type: DEFAULT; Schema: inbox; Owner: -
--

ALTER TABLE ONLY inbox.booked ALTER COLUMN n SET DEFAULT nextval('inbox.booked_n_seq'::regclass);


--
-- Data for Name: attempt; Type: TABLE DATA; Schema: inbox; Owner: -
--

COPY inbox.attempt (at, "position", digest, queue, status, took_ms, outcome, tenant, producer, message_id, handler_version, code, error, result, awaited, held_until, source) FROM stdin;
2027-01-04 03:20:43.485062+00	\N	79a1b713-5501-977e-8a4a-9803529bf146	queue	\N	\N	failed	acme	shop	a-1	1	handler-failed	not now	\N	\N	\N	
2027-01-04 03:20:44.205025+00	13313	87a15c65-a627-4c25-1253-d5cbccc2fcc9	>mail	\N	1	sent		shop	sent	\N	\N	\N	receipt 1	\N	\N	\N
2027-01-04 03:20:44.208644+00	14337	afc3e37b-2a89-03b2-06db-293015995660	>mail	\N	5	failed		shop	failed	\N	destination-failed	busy	not accepted	\N	\N	\N
2027-01-04 03:20:44.20869+00	15361	d8f13a26-d6e7-0c38-b573-7d70564a3fe5	>mail	\N	6	rejected		shop	refused	\N	destination-refused	no such address	\N	\N	\N	\N
2027-01-04 03:20:44.487703+00	19457	b54143d2-83a4-004e-4e53-47adfc95c6d1	>bank	504	42	ambiguous		shop	transfer	\N	destination-unclear	HTTP 504	\N	\N	\N	\N
2027-01-04 03:20:44.493532+00	20481	92c18304-6eb3-8a78-3e1c-07e43407effe	>bank	504	34	ambiguous	acme	shop	transfer-of-tenant	\N	destination-unclear	HTTP 504	\N	\N	\N	\N
2027-01-04 03:20:44.609228+00	\N	b831fbb1-e17a-da64-16a4-f64e4fc74cee	routed	\N	\N	failed		shop	payment-1	1	handler-failed	not now	\N	\N	\N	queue:payments
2027-01-04 03:20:44.684323+00	\N	a1c7de11-7e0b-f78e-51cc-40b34953859a	routed	\N	\N	failed		shop	refund-1	1	handler-failed	not now	\N	\N	\N	queue:refunds
2027-01-04 03:20:44.935708+00	\N	ab5a43a5-3ebe-8cf2-34e8-76e188333935	moved	\N	\N	failed		shop	left-behind	1	handler-failed	not now	\N	\N	\N	queue:v1
2027-01-04 03:20:45.149048+00	\N	0f50498a-161f-c087-2790-f463785c70c8	broken	\N	\N	failed		shop	order-0	1	handler-failed	column "no_such_column" does not exist (42703)	\N	\N	\N	queue:orders
2027-01-04 03:20:45.167748+00	\N	b6e0a38f-8bf1-f21f-0f34-d500fc6d5b26	broken	\N	\N	failed		shop	order-1	1	handler-failed	column "no_such_column" does not exist (42703)	\N	\N	\N	queue:orders
2027-01-04 03:20:46.755487+00	63489	f36fa6e4-787d-2075-236a-770c72b698dc	>sms	\N	0	rejected		shop	sms-retried	\N	destination-refused	no such number	\N	\N	\N	\N
2027-01-04 03:20:46.755723+00	64513	c6a1907a-25ee-6d90-9918-c6d4314b6951	>sms	\N	1	rejected		shop	sms-discarded	\N	destination-refused	no such number	\N	\N	\N	\N
2027-01-04 03:20:46.945613+00	65537	fcd2ec68-e51b-0c30-6cf7-9981f4d75c48	>payouts	504	12	ambiguous		shop	payout	\N	destination-unclear	HTTP 504	\N	\N	\N	\N
2027-01-04 03:20:46.965551+00	66561	f473ec7c-9742-2b76-d44b-2896dd6fe5e7	>payouts	504	16	ambiguous		refunds	payout	\N	destination-unclear	HTTP 504	\N	\N	\N	\N
2027-01-04 03:20:47.054458+00	68609	ff934951-2253-47b5-c22b-a6372dff8608	>cheques	\N	0	ambiguous		shop	cheque	\N	destination-unclear	no answer	\N	\N	\N	\N
2027-01-04 03:20:47.621345+00	68609	ff934951-2253-47b5-c22b-a6372dff8608	>cheques	\N	0	ambiguous		shop	cheque	\N	destination-unclear	no answer	\N	\N	\N	\N
2027-01-04 03:20:49.198613+00	68609	ff934951-2253-47b5-c22b-a6372dff8608	>cheques	\N	0	ambiguous		shop	cheque	\N	destination-unclear	no answer	\N	\N	\N	\N
2027-01-04 03:20:52.399307+00	68609	ff934951-2253-47b5-c22b-a6372dff8608	>cheques	\N	\N	expired		shop	cheque	\N	destination-unclear	An earlier attempt may have arrived.	\N	\N	\N	\N
2027-01-04 03:20:52.468665+00	\N	7e329617-0bc9-1cfa-a99a-568aef919d65	awaited	\N	\N	failed		shop	comes-again	1	handler-failed	not now	\N	7e329617-0bc9-1cfa-a99a-568aef919d65	\N	process
2027-01-04 03:20:52.501799+00	\N	7e329617-0bc9-1cfa-a99a-568aef919d65	awaited	\N	\N	failed		shop	comes-again	1	handler-failed	not now	\N	7e329617-0bc9-1cfa-a99a-568aef919d65	\N	process
2027-01-04 03:20:52.532561+00	71681	af51d668-9fe2-31f6-44b5-2ac01073631f	>reminders	\N	\N	rejected		shop	cancelled	\N	cancelled	\N	\N	\N	\N	\N
2027-01-04 03:20:52.583923+00	71684	5046be0c-a824-7d98-91f5-9abf2e3729fa	>reminders	\N	\N	rejected		shop	by-operator	\N	cancelled	\N	\N	\N	\N	\N
2027-01-04 03:20:52.783915+00	72705	92a3c94d-dec9-665b-b487-93d4cd316e84	>texts	\N	1	sent	acme	shop	text-1	\N	\N	\N	\N	\N	\N	\N
2027-01-04 03:20:53.847491+00	73729	23fcbd92-896f-ae98-3673-20b31e858314	>texts	\N	0	sent	acme	shop	text-2	\N	\N	\N	\N	\N	\N	\N
2027-01-04 03:20:53.959491+00	\N	2f017239-2e57-287f-c812-edcf890e6e6e	ledger	\N	\N	rejected		shop	fraud	\N	discarded	\N	\N	\N	\N	\N
2027-01-04 03:20:54.596641+00	\N	ea02591e-872e-5f44-69f7-391b83438229	builds	\N	\N	failed		github|12	failed	1	handler-failed	not now	\N	ea02591e-872e-5f44-69f7-391b83438229	\N	http:github
2027-01-04 03:20:56.045734+00	90113	9aef7d5a-59d2-bc01-bd13-a13bbbf81c5b	>notices	\N	1	failed	acme	till	notice	\N	destination-failed	slow down	not accepted	\N	\N	\N
2027-01-04 03:20:56.045791+00	91137	167d32a0-a5fd-6841-3b72-6ad4a8aaf044	>notices	\N	2	failed	bolt	till	notice	\N	destination-failed	slow down	not accepted	\N	\N	\N
2027-01-04 03:20:56.537239+00	\N	57c9d8e5-fd0c-d628-5091-bbe89317054a	kiosk	\N	\N	failed		stripe	evt_failed	1	handler-failed	not now	\N	57c9d8e5-fd0c-d628-5091-bbe89317054a	\N	stripe
2027-01-04 03:20:56.573888+00	\N	fe371e48-5c71-55fc-29a2-a55762b7326e	kiosk	\N	\N	failed		github	push-failed	1	handler-failed	not now	\N	fe371e48-5c71-55fc-29a2-a55762b7326e	\N	pushes
2027-01-04 03:20:56.695628+00	102401	797d517f-321a-c32e-7e60-59a2c4d74065	>transfers	\N	\N	rejected		bazaar	sale-erased	\N	cancelled	\N	\N	\N	\N	\N
2027-01-04 03:20:56.763612+00	\N	e4ca833c-8977-7fbd-594a-fd62fa76a919	bazaar	\N	\N	failed		stripe	evt_repeated	1	handler-failed	sealed-text:test:ATylOFp1pOeEMBZEj1I3nLjTjmyMwt03YIoz0LxaprO2OeAB/CmI1Dtyf/TtK0gcY3lV5JnqLFCI80mEagpXSQfqR/aN4onlDA7wcGGJaa74	\N	e4ca833c-8977-7fbd-594a-fd62fa76a919	\N	stripe
2027-01-04 03:20:56.818022+00	\N	e6f39fa5-aa9f-2de7-f32f-211b66ea0958	bazaar	\N	\N	failed		stripe	evt_given_up	1	handler-failed	sealed-text:test:AWM1ynD4sBRJPTT/RCEvJ8A1VCwaVMO5Wqb3cWhkOqmjV4quQIfoUfP5NYta7szHU5u7LIbLJknPI1wbtWizzNl97Gl1+qZcCh4q/i4bstEn	\N	e6f39fa5-aa9f-2de7-f32f-211b66ea0958	\N	stripe
2027-01-04 03:20:57.715757+00	\N	6f4b4f3e-7c35-d86e-9306-4431fcd68606	stall	\N	\N	failed		stripe	abandoned-1	1	handler-failed	not now	\N	6f4b4f3e-7c35-d86e-9306-4431fcd68606	\N	abandoned
2027-01-04 03:20:57.764218+00	\N	3b21a3e5-87a2-e443-0267-bc2b30ac16aa	stall	\N	\N	failed		stripe	abandoned-b-1	1	handler-failed	not now	\N	3b21a3e5-87a2-e443-0267-bc2b30ac16aa	\N	abandoned
2027-01-04 03:20:57.805935+00	\N	eab7a3ac-d885-42f1-7434-044627ff216a	stall	\N	\N	failed		stripe	exhausted-1	1	handler-failed	not now	\N	eab7a3ac-d885-42f1-7434-044627ff216a	\N	exhausted
2027-01-04 03:20:57.840839+00	\N	9cce80fb-5d4e-9efd-aff5-1280c8d79598	stall	\N	\N	failed		stripe	copied-1	1	handler-failed	not now	\N	9cce80fb-5d4e-9efd-aff5-1280c8d79598	\N	copied
2027-01-04 03:20:57.888276+00	\N	a93866db-e3af-a7d0-756b-7e85c011456a	stall	\N	\N	failed		stripe	failing-1	1	handler-failed	not now	\N	a93866db-e3af-a7d0-756b-7e85c011456a	\N	failing
2027-01-04 03:20:57.904441+00	\N	\N	stall	\N	\N	failed		stripe	overtaken-1	1	handler-failed	connect ECONNREFUSED	\N	1b47e9d3-b106-fc56-dc60-790ab42090e1	\N	overtaken
2027-01-04 03:20:57.965511+00	\N	a93866db-e3af-a7d0-756b-7e85c011456a	stall	\N	\N	failed		stripe	failing-1	1	handler-failed	not now	\N	\N	\N	failing
2027-01-04 03:21:00.049115+00	\N	a93866db-e3af-a7d0-756b-7e85c011456a	stall	\N	\N	failed		stripe	failing-1	1	handler-failed	not now	\N	\N	\N	failing
2027-01-04 03:21:02.91158+00	\N	a93866db-e3af-a7d0-756b-7e85c011456a	stall	\N	\N	failed		stripe	failing-1	1	handler-failed	not now	\N	\N	\N	failing
2027-01-04 03:21:10.846309+00	\N	a93866db-e3af-a7d0-756b-7e85c011456a	stall	\N	\N	failed		stripe	failing-1	1	handler-failed	not now	\N	\N	\N	failing
2027-01-04 03:21:11.082236+00	\N	6f4b4f3e-7c35-d86e-9306-4431fcd68606	stall	\N	\N	failed		stripe	abandoned-1	1	handler-failed	not now	\N	\N	\N	abandoned
2027-01-04 03:21:11.084533+00	\N	3b21a3e5-87a2-e443-0267-bc2b30ac16aa	stall	\N	\N	failed		stripe	abandoned-b-1	1	handler-failed	not now	\N	\N	\N	abandoned
2027-01-04 03:21:11.123207+00	\N	\N	stall	\N	\N	failed		stripe	outage-1	1	handler-failed	connect ECONNREFUSED	\N	1a0c95d9-6cbe-226f-854d-b6fac32a46f4	\N	outage
2027-01-04 03:21:11.149643+00	\N	ee2405ff-a0ca-3a26-4be3-147102ec733a	stall	\N	\N	failed		stripe	broken-a-1	1	handler-failed	column "missing" does not exist (42703)	\N	ee2405ff-a0ca-3a26-4be3-147102ec733a	\N	broken
2027-01-04 03:21:11.177427+00	\N	6e595beb-ffdc-2e8b-b715-9efe63c06e78	stall	\N	\N	failed		stripe	broken-b-1	1	handler-failed	column "missing" does not exist (42703)	\N	6e595beb-ffdc-2e8b-b715-9efe63c06e78	\N	broken
2027-01-04 03:21:11.211939+00	\N	\N	stall	\N	\N	failed		stripe	broken-c-1	1	consumer-failing	column "missing" does not exist (42703)	\N	c5a7b390-a3ba-6889-f4c8-7f3698fe3204	\N	broken
2027-01-04 03:21:11.236445+00	\N	\N	stall	\N	\N	failed		stripe	broken-1	1	consumer-failing	column "missing" does not exist (42703)	\N	dcae3d9d-9061-0285-ca6d-70f379df0945	\N	broken
2027-01-04 03:21:12.373114+00	125953	e6c53184-8c9a-03ff-7dbb-190ad032a059	>labels	\N	\N	rejected		depot	wrong	\N	cancelled	\N	\N	\N	\N	\N
2027-01-04 03:21:13.342924+00	\N	e7ef92f3-a14e-9817-68e2-e4deda3ea621	places	\N	\N	failed		shop	thrown	1	handler-failed	sealed-text:test:ARVdxR8j2c3H5XbXOrWHDw/LsC8iXXW1rRLozeODRGQ3rpB5nzbWnmkHHt5uTsr1UEKsA60IlP78TCIdQsgP4Y2AIEA36SdedqhlQ0I/d1TT	\N	e7ef92f3-a14e-9817-68e2-e4deda3ea621	\N	process
2027-01-04 03:21:13.402597+00	\N	\N	counter	\N	\N	failed		stripe	a-paid-1	1	handler-failed	connect ECONNREFUSED	\N	2b164f32-dbaa-408c-33c0-51f7d21f7a2b	\N	sales
2027-01-04 03:21:13.448535+00	\N	\N	counter	\N	\N	failed		stripe	b-paid-1	1	handler-failed	connect ECONNREFUSED	\N	e12588a9-fa86-a22c-2664-7c7646516828	\N	sales
2027-01-04 03:21:13.639137+00	135169	8ed6b9f3-2aa6-772e-8176-f3c6d7c719b2	>couriers	\N	\N	rejected		courier	withdrawn	\N	cancelled	\N	\N	\N	\N	\N
2027-01-04 03:21:13.648053+00	136193	2371e684-3301-48dd-bd51-3ce44be04d6a	>couriers	\N	\N	rejected		courier	stopped	\N	cancelled	\N	\N	\N	\N	\N
2027-01-04 03:21:13.793514+00	134145	665fe6d4-31ed-b54f-02e5-d8c624a9f890	>couriers	\N	1	sent		courier	delivered	\N	\N	\N	\N	\N	\N	\N
2027-01-04 03:21:13.793584+00	140289	b748b1e9-1280-e2e9-5f69-f13b21af9e62	>couriers	\N	\N	expired		courier	late	\N	\N	\N	\N	\N	\N	\N
2027-01-04 03:21:13.793594+00	142337	dbeb255f-8e31-fdc4-27c1-838090d675cc	>couriers	\N	2	sent		courier	perishable	\N	\N	\N	\N	\N	\N	\N
2027-01-04 03:21:13.798892+00	137217	59fb66dc-7325-d304-b1d7-246b06fb9cdb	>couriers	\N	1	rejected		courier	refused	\N	destination-refused	sealed-text:test:ATJVfFcERiEcGg5YMyao7ZVDPDalJm7SZKip6Q/slEGXAkQ5Iivrh7LC85Q=	\N	\N	\N	\N
2027-01-04 03:21:13.798943+00	138241	551b2757-645f-657b-2165-c3af7d0f4e90	>couriers	\N	2	ambiguous		courier	unanswered	\N	attempts-exhausted	sealed-text:test:AT6l8U3ryB5QRYSiT++HVaLebAOxc560+Qk6F+gvtBMaO436oANKUoKB7aKDwxc5jf93ktH6VLw314JYyrDwsgkhyBeS1cDdFQ==	\N	\N	\N	\N
2027-01-04 03:21:14.065384+00	143361	7d3d2387-e42d-7884-8b99-d3d7678447bc	>addresses	\N	0	sent		courier	jane	\N	\N	\N	\N	\N	\N	\N
2027-01-04 03:21:14.065462+00	144385	f9e5b25b-1029-e492-9cd5-daabbf5a15d4	>addresses	\N	0	sent		courier	john	\N	\N	\N	\N	\N	\N	\N
2027-01-04 03:21:14.389123+00	\N	\N	scans	\N	\N	failed		shop	huge	1	handler-failed	TimeoutError: The operation timed out.	\N	e139f42f-5dea-596e-0cc6-547c30533163	\N	process
2027-01-04 03:21:14.408794+00	\N	e139f42f-5dea-596e-0cc6-b0d8914b6e74	scans	\N	\N	failed	\N	shop	\N	\N	lone-timeout	\N	\N	\N	\N	\N
2027-01-04 03:21:14.411204+00	\N	\N	scans	\N	\N	failed		shop	huge	1	handler-failed	TimeoutError: The operation timed out.	\N	e139f42f-5dea-596e-0cc6-547c30533163	\N	process
2027-01-04 03:21:14.570625+00	145409	e4f4f6b2-9bef-da14-a329-b7acf3358655	>tracking	\N	0	sent		courier	packed	\N	\N	\N	\N	\N	\N	\N
2027-01-04 03:21:14.570811+00	146433	a4b3ee9a-bfe7-1ae0-799a-f51b713c4efd	>tracking	\N	0	sent		courier	shipped	\N	\N	\N	\N	\N	\N	\N
\.


--
-- Data for Name: booked; Type: TABLE DATA; Schema: inbox; Owner: -
--

COPY inbox.booked (n, consumer, id) FROM stdin;
1	windowed	closed-1
2	windowed	deleted
3	windowed	closed-2
4	forever	kept
5	by-default	größe/€
6	by-default	json
7	by-default	json
8	by-default	bytes
9	by-default	tombstone
10	by-bytes	bytes
11	by-bytes	json
12	by-bytes	größe/€
13	by-bytes	tombstone
14	by-bytes	json
15	by-json	bytes
16	by-json	json
17	by-json	größe/€
18	by-json	tombstone
19	by-json	json
20	by-json-except	json
21	by-json-except	json
22	by-json-except	tombstone
23	by-json-except	größe/€
24	by-json-except	bytes
25	hooks	cloudevents
26	hooks	github
27	hooks	shopify
28	hooks	standard-webhooks
29	hooks	evt_stripe
30	meter	T/0/0
31	meter	T/0/1
32	meter	T/0/2
33	desk	conflict
34	prices	5
35	paused	before
36	resumed	before
37	tenants	7-applied
38	balances@2	h-2
39	balances@2	h-1
40	ledger	good
41	ledger	typo
42	books	renamed
43	ledger-view	good
44	typos	typo
45	invoices	evt_first
46	nightly	report
47	till-payments	acme-paid
48	till-payments	bolt-paid
49	kiosk	evt_applied
50	kiosk	push-applied
51	kiosk	order-applied
52	bazaar	sale-kept
53	bazaar	sale-erased
54	stall	unstored-1
55	stall	failing-2
57	stall	overtaken-2
58	depot parcel.packed	right
59	depot parcel.packed	wrong
62	counter	a-voided-3
63	counter	b-paid-3
64	courier	known
66	scans	small-1
\.


--
-- Data for Name: bookmark; Type: TABLE DATA; Schema: inbox; Owner: -
--

COPY inbox.bookmark (consumer, source, "position", updated_at) FROM stdin;
ledger-view	ndjson:history.ndjson	{"format":1,"offset":84,"handedTo":84,"content":"603e9a0c125fbafe1e0c6df6ab005c4f0105621f1572fb7ad3c2502881005af2","prefix":"95ae5387f6b67c622a69fa536b25c55419e96558cbfee2e5ab2b04678714847a","reading":"bb5bad4c9edb205c"}	2027-01-04 03:20:54.333748+00
stall-view@1	ndjson:sales.ndjson	{"format":1,"offset":0,"handedTo":1048576,"content":"ba768b331fd86cec803be04e56ab2b3d4c0e98ef4ee4fcd4e72ad7cce61a1d1f","prefix":"e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855","reading":"bd393a75aba4d23f"}	2027-01-04 03:21:12.19827+00
\.


--
-- Data for Name: breaker; Type: TABLE DATA; Schema: inbox; Owner: -
--

COPY inbox.breaker (queue, name, version, saved_at, paused_until, state) FROM stdin;
queue		1	2027-01-04 03:20:43.591729+00	\N	{"breaker": {"failed": ["9803529bf146"], "inARow": ["9803529bf146"], "window": [true], "followsSuccess": false}}
>mail		1	2027-01-04 03:20:44.238044+00	\N	{"round": {"size": 1, "failed": 0}, "until": {"fresh": -43239.999561, "failed": -43239.999561}, "pauses": 0, "breaker": {"failed": ["293015995660"], "inARow": [], "window": [true, false], "followsSuccess": true}}
>bank		1	2027-01-04 03:20:44.483021+00	\N	{"round": {"size": 1, "failed": 0}, "until": {"fresh": -43484.372572, "failed": -43484.372572}, "pauses": 0, "breaker": {"failed": ["47adfc95c6d1", "07e43407effe"], "inARow": ["47adfc95c6d1", "07e43407effe"], "window": [true, true], "followsSuccess": false}}
routed	queue:payments	1	2027-01-04 03:20:44.649966+00	\N	{"breaker": {"failed": ["f64e4fc74cee"], "inARow": ["f64e4fc74cee"], "window": [true], "followsSuccess": false}}
routed	queue:refunds	1	2027-01-04 03:20:44.737959+00	\N	{"breaker": {"failed": ["40b34953859a"], "inARow": ["40b34953859a"], "window": [true], "followsSuccess": false}}
moved	queue:v1	1	2027-01-04 03:20:44.939192+00	\N	{"breaker": {"failed": ["76e188333935"], "inARow": ["76e188333935"], "window": [true], "followsSuccess": false}}
broken	queue:orders	2	2027-01-04 03:20:45.526563+00	\N	{"breaker": {"failed": ["f463785c70c8", "d500fc6d5b26", "dc5b26a246a7", "2549a0671be0", "d99b6eb5d417", "7d9786859a0d", "8daab41751c0", "4be8b98b3021", "ed90fc7bb902", "9b1ca5fc11f0", "9f25f697e75f", "f170a095af32", "cd366ffa81e0", "76ffb43f757d", "48345bde3f20"], "inARow": ["f463785c70c8", "d500fc6d5b26", "dc5b26a246a7", "2549a0671be0", "d99b6eb5d417", "7d9786859a0d", "8daab41751c0", "4be8b98b3021", "ed90fc7bb902", "9b1ca5fc11f0", "9f25f697e75f", "f170a095af32", "cd366ffa81e0", "76ffb43f757d", "48345bde3f20"], "window": [true, true, true, true, true, true, true, true, true, true, true, true, true, true, true], "openedAt": -367.0734899999952, "followsSuccess": false}, "misfits": {"last": -159.95990999999776, "first": -381.4146819999951, "digests": ["f463785c70c8", "d500fc6d5b26", "dc5b26a246a7", "2549a0671be0", "d99b6eb5d417", "7d9786859a0d", "8daab41751c0", "4be8b98b3021", "ed90fc7bb902", "9b1ca5fc11f0", "9f25f697e75f", "f170a095af32", "cd366ffa81e0", "76ffb43f757d", "48345bde3f20"]}}
>payouts		1	2027-01-04 03:20:46.952168+00	\N	{"round": {"size": 1, "failed": 0}, "until": {"fresh": -45954.170169, "failed": -45954.170169}, "pauses": 0, "breaker": {"failed": ["9981f4d75c48", "2896dd6fe5e7"], "inARow": ["9981f4d75c48", "2896dd6fe5e7"], "window": [true, true], "followsSuccess": false}}
>cheques		3	2027-01-04 03:20:49.291809+00	\N	{"round": {"size": 1, "failed": 0}, "until": {"fresh": -48290.423212, "failed": -48290.423212}, "pauses": 0, "breaker": {"failed": ["a6372dff8608"], "inARow": ["a6372dff8608"], "window": [true], "followsSuccess": false}}
awaited	process	2	2027-01-04 03:20:52.500736+00	\N	{"breaker": {"failed": ["568aef919d65"], "inARow": ["568aef919d65"], "window": [true], "followsSuccess": false}}
builds	http:github	1	2027-01-04 03:20:54.593054+00	\N	{"breaker": {"failed": ["391b83438229"], "inARow": ["391b83438229"], "window": [true], "followsSuccess": false}}
>notices		1	2027-01-04 03:20:56.069045+00	2027-01-04 09:20:56.028045+00	{"round": {"size": 1, "failed": 0}, "until": {"fresh": -55070.862787, "failed": -55070.862787}, "pauses": 0, "beganAt": -41.72302800000034, "breaker": {"failed": ["a13bbbf81c5b", "6ad4a8aaf044"], "inARow": ["a13bbbf81c5b", "6ad4a8aaf044"], "window": [true, true], "followsSuccess": false}}
>notices	asked	1	2027-01-04 03:20:56.069045+00	2027-01-04 09:20:56.028045+00	{"until": 21599958.276972}
kiosk	stripe	1	2027-01-04 03:20:56.534597+00	\N	{"breaker": {"failed": ["bbe89317054a"], "inARow": ["bbe89317054a"], "window": [true], "followsSuccess": false}}
kiosk	pushes	1	2027-01-04 03:20:56.572345+00	\N	{"breaker": {"failed": ["a55762b7326e"], "inARow": ["a55762b7326e"], "window": [true], "followsSuccess": false}}
bazaar	stripe	2	2027-01-04 03:20:56.807376+00	\N	{"breaker": {"failed": ["fd62fa76a919", "211b66ea0958"], "inARow": ["fd62fa76a919", "211b66ea0958"], "window": [true, true], "followsSuccess": false}}
stall	exhausted	1	2027-01-04 03:20:57.800712+00	\N	{"breaker": {"failed": ["044627ff216a"], "inARow": ["044627ff216a"], "window": [true], "followsSuccess": false}}
stall	copied	1	2027-01-04 03:20:57.836496+00	\N	{"breaker": {"failed": ["1280c8d79598"], "inARow": ["1280c8d79598"], "window": [true], "followsSuccess": false}}
stall	failing	6	2027-01-04 03:21:10.886108+00	\N	{"breaker": {"failed": ["7e85c011456a"], "inARow": [], "window": [true, false], "followsSuccess": true}}
stall	abandoned	3	2027-01-04 03:21:11.115797+00	\N	{"breaker": {"failed": ["4431fcd68606", "bc2b30ac16aa"], "inARow": ["4431fcd68606", "bc2b30ac16aa"], "window": [true, true], "followsSuccess": false}}
stall	broken	4	2027-01-04 03:21:11.239831+00	\N	{"breaker": {"failed": ["147102ec733a", "9efe63c06e78", "7f3698fe3204", "70f379df0945"], "inARow": ["147102ec733a", "9efe63c06e78", "7f3698fe3204", "70f379df0945"], "window": [true, true, true, true], "openedAt": -28.512239999996382, "followsSuccess": false}, "misfits": {"last": -3.237301999994088, "first": -93.47264799999539, "digests": ["147102ec733a", "9efe63c06e78", "7f3698fe3204", "70f379df0945"]}}
places	process	1	2027-01-04 03:21:13.341615+00	\N	{"breaker": {"failed": ["e4deda3ea621"], "inARow": ["e4deda3ea621"], "window": [true], "followsSuccess": false}}
>couriers		1	2027-01-04 03:21:13.818843+00	\N	{"round": {"size": 1, "failed": 0}, "until": {"fresh": -72821.044811, "failed": -72821.044811}, "pauses": 0, "breaker": {"failed": ["c3af7d0f4e90"], "inARow": [], "window": [true, false], "followsSuccess": true}}
scans	process	3	2027-01-04 03:21:14.40662+00	\N	{"types": {"e3b0c44298fc": {"appliedAt": -6.250375999996322, "timedOutAt": -1.2407689999963623}}, "breaker": {"failed": [], "inARow": [], "window": [], "followsSuccess": true}, "awaitsSuccess": true}
\.


--
-- Data for Name: cancellation; Type: TABLE DATA; Schema: inbox; Owner: -
--

COPY inbox.cancellation (id, "position", queue, slot, pending, tenant, message_key, cancelled_by) FROM stdin;
17f32b61-d92f-4e20-84a0-66429719c314	71681	>reminders	45	f		k	\N
\.


--
-- Data for Name: decided_entry; Type: TABLE DATA; Schema: inbox; Owner: -
--

COPY inbox.decided_entry (id, decided_at, first_failed_at, "position", decision_id, digest, repaired_digest, queue, status, code, fingerprint, fingerprint_mode, repaired_fingerprint, repaired_mode, delivery_fingerprint) FROM stdin;
14	2027-01-04 03:20:53.959491+00	2027-01-04 03:20:53.910504+00	76801	15	2f017239-2e57-287f-c812-edcf890e6e6e	\N	ledger	discarded	handler-rejected	\\x8a0d36065452b8a1	j	\N	\N	\N
15	2027-01-04 03:20:53.992796+00	2027-01-04 03:20:53.924095+00	77825	16	ef8b3996-3e7e-9f3d-d2c3-4e61c605cb43	ef8b3996-3e7e-9f3d-d2c3-4e61c605cb43	ledger	repaired	handler-rejected	\\xca649eb7071139a4	j	\\x0f95e6ef941eaff2	j	\N
\.


--
-- Data for Name: decision; Type: TABLE DATA; Schema: inbox; Owner: -
--

COPY inbox.decision (id, kind, queue, decided_at, decided_by, reason, subject, matched, done, skipped, finished_at, keeps_decisions, knows_effect_history) FROM stdin;
1	window	windowed	2027-01-04 03:20:34.860239+00	ann	the broker keeps 60d	{"windowMs": 7776000000}	0	0	0	2027-01-04 03:20:34.86024+00	f	t
2	window	windowed	2027-01-04 03:20:34.872388+00	ann	clicks are cheap	{"producer": "clicks", "windowMs": 500}	0	0	0	2027-01-04 03:20:34.872388+00	f	t
3	retry	\N	2027-01-04 03:20:43.863828+00	ann	the account exists now	{"id": "3"}	1	1	0	2027-01-04 03:20:43.863828+00	f	t
4	discard	\N	2027-01-04 03:20:43.891541+00	ann	a test order	{"id": "5"}	1	1	0	2027-01-04 03:20:43.891541+00	f	t
5	repair	\N	2027-01-04 03:20:43.931982+00	ann	a wrong amount	{"id": "4"}	1	1	0	2027-01-04 03:20:43.931982+00	f	t
6	retire-source	moved	2027-01-04 03:20:44.963222+00	ann	replaced by v2	{"source": "queue:v1"}	0	0	0	2027-01-04 03:20:44.963222+00	f	t
7	pause	paused	2027-01-04 03:20:44.997+00	ann	the tax rates are wrong	{"consumer": "paused"}	0	0	0	2027-01-04 03:20:44.997+00	f	t
8	pause	resumed	2027-01-04 03:20:45.035926+00	ann	the tax rates are wrong	{"consumer": "resumed"}	0	0	0	2027-01-04 03:20:45.035926+00	f	t
9	resume	resumed	2027-01-04 03:20:45.047686+00	ann	the rates are corrected	{"consumer": "resumed"}	0	0	0	2027-01-04 03:20:45.047686+00	f	t
10	retire	balances@1	2027-01-04 03:20:46.612601+00	ann	version 2 has taken over	{"applied": 2, "missing": 0, "successor": "balances@2"}	0	0	0	2027-01-04 03:20:46.612602+00	f	t
11	erase	private	2027-01-04 03:20:46.660691+00	ann	a request	{"id": "erased", "tenant": "", "producer": "shop"}	1	1	0	2027-01-04 03:20:46.660691+00	f	t
12	retry	\N	2027-01-04 03:20:46.824733+00	ann	the number exists now	{"id": "12"}	1	1	0	2027-01-04 03:20:46.824734+00	f	t
13	discard	\N	2027-01-04 03:20:46.851097+00	ann	a test	{"id": "13"}	1	1	0	2027-01-04 03:20:46.851097+00	f	t
14	cancel	>reminders	2027-01-04 03:20:52.585769+00	ann	paid in cash	{"answer": "cancelled", "effect": "by-operator", "tenant": "", "producer": "shop", "destination": "reminders"}	0	0	0	2027-01-04 03:20:52.585769+00	f	t
15	discard	\N	2027-01-04 03:20:53.958199+00	operator	mended	{"id": "14"}	1	1	0	2027-01-04 03:20:53.958199+00	f	t
16	repair	\N	2027-01-04 03:20:53.991781+00	operator	mended	{"id": "15"}	1	1	0	2027-01-04 03:20:53.991781+00	f	t
17	purge	ledger	2027-01-04 03:20:54.092349+00	operator	mended	{"decidedBeforeMs": 0}	2	2	0	2027-01-04 03:20:54.092349+00	t	t
18	repair	\N	2027-01-04 03:20:54.411807+00	operator	mended	{"id": "17"}	1	1	0	2027-01-04 03:20:54.411808+00	f	t
19	retry	\N	2027-01-04 03:20:54.563158+00	operator	mended	{"id": "18"}	1	1	0	2027-01-04 03:20:54.563158+00	f	t
20	erase	bazaar	2027-01-04 03:20:56.66919+00	ann	the customer asked	{"id": "sale-erased", "tenant": "", "producer": "shop"}	1	1	0	2027-01-04 03:20:56.66919+00	f	t
21	cancel	>transfers	2027-01-04 03:20:56.697025+00	ann	the customer asked	{"answer": "cancelled", "effect": "sale-erased", "tenant": "", "producer": "bazaar", "destination": "transfers"}	0	0	0	2027-01-04 03:20:56.697025+00	f	t
22	pause-route	bazaar	2027-01-04 03:20:56.883228+00	ann	wrong amounts	{"route": "shopify", "consumer": "bazaar"}	0	0	0	2027-01-04 03:20:56.883229+00	f	t
23	pause-destination	>transfers	2027-01-04 03:20:56.912572+00	ann	wrong amounts	{"destination": "transfers"}	0	0	0	2027-01-04 03:20:56.912572+00	f	t
24	pause-route	stall	2027-01-04 03:20:57.404134+00	ann	maintenance	{"route": "paused", "consumer": "stall"}	0	0	0	2027-01-04 03:20:57.404134+00	f	t
25	retry	stall	2027-01-04 03:21:11.028907+00	admin.retryNow	No reason was given.	{"route": "abandoned", "consumer": "stall", "retriedNow": 2}	0	0	0	2027-01-04 03:21:11.028907+00	f	t
26	resume-route	stall	2027-01-04 03:21:11.29474+00	operator	mended	{"route": "paused", "consumer": "stall"}	0	0	0	2027-01-04 03:21:11.294741+00	f	t
27	cancel	>labels	2027-01-04 03:21:12.374677+00	ann	wrong labels	{"text": "(not stored)", "matched": 1, "cancelled": 1, "destination": "labels"}	0	0	0	2027-01-04 03:21:12.374688+00	f	t
28	repair	\N	2027-01-04 03:21:13.224009+00	ann	the old key has leaked	{"rekey": "new", "progress": {"done": 4, "left": 17}}	0	0	0	2027-01-04 03:21:13.224009+00	f	t
29	cancel	>couriers	2027-01-04 03:21:13.649262+00	ann	a wrong parcel	{"answer": "cancelled", "effect": "stopped", "tenant": "", "producer": "courier", "destination": "couriers"}	0	0	0	2027-01-04 03:21:13.649262+00	f	t
30	discard	>couriers	2027-01-04 03:21:13.90422+00	bob	sent by post	{"destination": "couriers"}	2	2	0	2027-01-04 03:21:13.933287+00	f	t
31	erase	courier	2027-01-04 03:21:14.289294+00	ann	a customer has left	{"text": "erased", "consumer": "courier"}	1	1	0	2027-01-04 03:21:14.289294+00	f	t
32	resend	>tracking	2027-01-04 03:21:14.709383+00	ann	lost in their restore	{"until": "2027-01-04T03:21:14.678Z", "queued": 2, "matched": 2, "destination": "tracking"}	0	0	0	2027-01-04 03:21:14.709384+00	f	t
\.


--
-- Data for Name: declared_route; Type: TABLE DATA; Schema: inbox; Owner: -
--

COPY inbox.declared_route (consumer, source, route, applied, history_ms, history_deleted_to, history_since, history_lacked_to, reported_at, turns_away, keeps_effects, producer) FROM stdin;
till	payments	payments	6e97b6b854b1	\N	\N	2027-01-04 03:20:55.850235+00	2027-01-04 03:20:55.946223+00	2027-01-04 03:20:55.946223+00	\N	\N	\N
till	refunds	refunds		\N	\N	2027-01-04 03:20:55.850235+00	2027-01-04 03:20:55.946223+00	2027-01-04 03:20:55.946223+00	\N	\N	\N
deploys	github	github		\N	\N	2027-01-04 03:20:56.113648+00	\N	2027-01-04 03:20:56.16019+00	f	\N	\N
stall	broken	broken		\N	\N	2027-01-04 03:20:57.130672+00	2027-01-04 03:20:57.441929+00	2027-01-04 03:20:57.441929+00	f	\N	\N
bazaar	sales	sales	335c4a860b2f                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                     	2592000000	\N	2027-01-04 03:20:56.590212+00	\N	2027-01-04 03:20:56.956981+00	\N	\N	\N
bazaar	shopify	shopify		\N	\N	2027-01-04 03:20:56.590212+00	2027-01-04 03:20:56.956981+00	2027-01-04 03:20:56.956981+00	f	\N	\N
stall	abandoned	abandoned		\N	\N	2027-01-04 03:20:57.130672+00	2027-01-04 03:20:57.441929+00	2027-01-04 03:20:57.441929+00	f	\N	\N
kiosk	github	github		\N	\N	2027-01-04 03:20:56.174+00	2027-01-04 03:20:56.547815+00	2027-01-04 03:20:56.547815+00	\N	\N	\N
kiosk	invoices	invoices		\N	\N	2027-01-04 03:20:56.174+00	2027-01-04 03:20:56.547815+00	2027-01-04 03:20:56.547815+00	\N	\N	\N
kiosk	pushes	github		\N	\N	2027-01-04 03:20:56.174+00	2027-01-04 03:20:56.547815+00	2027-01-04 03:20:56.547815+00	\N	\N	\N
kiosk	shopify	shopify		\N	\N	2027-01-04 03:20:56.174+00	2027-01-04 03:20:56.547815+00	2027-01-04 03:20:56.547815+00	f	\N	\N
kiosk	stripe	stripe	15ed9bb72afa	\N	\N	2027-01-04 03:20:56.174+00	2027-01-04 03:20:56.547815+00	2027-01-04 03:20:56.547815+00	f	\N	\N
stall	copied	copied		\N	\N	2027-01-04 03:20:57.130672+00	2027-01-04 03:20:57.441929+00	2027-01-04 03:20:57.441929+00	f	\N	\N
stall	deferred	deferred		\N	\N	2027-01-04 03:20:57.130672+00	2027-01-04 03:20:57.441929+00	2027-01-04 03:20:57.441929+00	f	\N	\N
stall	exhausted	exhausted		\N	\N	2027-01-04 03:20:57.130672+00	2027-01-04 03:20:57.441929+00	2027-01-04 03:20:57.441929+00	f	\N	\N
stall	failing	failing		\N	\N	2027-01-04 03:20:57.130672+00	2027-01-04 03:20:57.441929+00	2027-01-04 03:20:57.441929+00	f	\N	\N
bazaar	stripe	stripe	                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                 	2592000000	\N	2027-01-04 03:20:56.590212+00	\N	2027-01-04 03:20:56.956981+00	f	\N	\N
stall	outage	outage		\N	\N	2027-01-04 03:20:57.130672+00	2027-01-04 03:20:57.441929+00	2027-01-04 03:20:57.441929+00	f	\N	\N
stall	overtaken	overtaken		\N	\N	2027-01-04 03:20:57.130672+00	2027-01-04 03:20:57.441929+00	2027-01-04 03:20:57.441929+00	f	\N	\N
stall	paused	paused		\N	\N	2027-01-04 03:20:57.130672+00	2027-01-04 03:20:57.441929+00	2027-01-04 03:20:57.441929+00	f	\N	\N
stall	unstored	unstored		\N	\N	2027-01-04 03:20:57.130672+00	2027-01-04 03:20:57.441929+00	2027-01-04 03:20:57.441929+00	t	\N	\N
depot	parcels	parcels	                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                 	3155760000000	\N	2027-01-04 03:21:12.27408+00	\N	2027-01-04 03:21:12.302263+00	\N	\N	\N
counter	sales	sales		\N	\N	2027-01-04 03:21:13.363545+00	\N	2027-01-04 03:21:13.377551+00	f	\N	\N
>couriers	courier	couriers		7776000000	\N	2027-01-04 03:21:13.563978+00	\N	\N	\N	t	courier
>addresses	courier	addresses		7776000000	\N	2027-01-04 03:21:13.567538+00	\N	\N	\N	t	courier
>tracking	courier	tracking		7776000000	\N	2027-01-04 03:21:13.568397+00	\N	\N	\N	t	courier
courier	orders	orders	d3d9264f9bd9e6d028a8a46bdcff6f6a96aa376eed01f72cf2433dc35c6e3ec38ec57ccff0fe476730671cc293c58da166f4a18f8c2eb1da58d3ab89768b75577557                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                             	2592000000	\N	2027-01-04 03:21:13.555964+00	\N	2027-01-04 03:21:14.542293+00	\N	\N	\N
courier	signups	signups	947f44214616                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                                     	2592000000	\N	2027-01-04 03:21:13.556141+00	\N	2027-01-04 03:21:14.448635+00	\N	\N	\N
courier	withdrawals	withdrawals	e68618d1a1c1	\N	\N	2027-01-04 03:21:13.555964+00	2027-01-04 03:21:14.448635+00	2027-01-04 03:21:14.448635+00	\N	\N	\N
\.


--
-- Data for Name: effect; Type: TABLE DATA; Schema: inbox; Owner: -
--

COPY inbox.effect (digest, "position", requested_at, fingerprint, is_declared) FROM stdin;
9559cb7c-d05b-1736-ad4f-26332c956c37	12289	2027-01-04 03:20:43.99626+00	\\xc10c08ceb9b9db577842f528f1ed0ac4	\N
87a15c65-a627-4c25-1253-d5cbccc2fcc9	13313	2027-01-04 03:20:44.012206+00	\\x7e84cbf0f7a7c92c037058665d66152f	\N
afc3e37b-2a89-03b2-06db-293015995660	14337	2027-01-04 03:20:44.025557+00	\\x7e84cbf0f7a7c92c037058665d66152f	\N
d8f13a26-d6e7-0c38-b573-7d70564a3fe5	15361	2027-01-04 03:20:44.048176+00	\\x7e84cbf0f7a7c92c037058665d66152f	\N
1eb893c7-e38b-ff0b-1098-3f9116847f79	16385	2027-01-04 03:20:44.05688+00	\\x7e84cbf0f7a7c92c037058665d66152f	\N
cbeab633-815b-715d-bfd9-ef55719e2ad2	17409	2027-01-04 03:20:44.249371+00	\\x7e84cbf0f7a7c92c037058665d66152f	\N
b54143d2-83a4-004e-4e53-47adfc95c6d1	19457	2027-01-04 03:20:44.324361+00	\\x7e84cbf0f7a7c92c037058665d66152f	\N
92c18304-6eb3-8a78-3e1c-07e43407effe	20481	2027-01-04 03:20:44.339347+00	\\x7e84cbf0f7a7c92c037058665d66152f	\N
f36fa6e4-787d-2075-236a-770c72b698dc	63489	2027-01-04 03:20:46.689583+00	\\x7e84cbf0f7a7c92c037058665d66152f	\N
c6a1907a-25ee-6d90-9918-c6d4314b6951	64513	2027-01-04 03:20:46.692833+00	\\x7e84cbf0f7a7c92c037058665d66152f	\N
fcd2ec68-e51b-0c30-6cf7-9981f4d75c48	65537	2027-01-04 03:20:46.857138+00	\\xef2d127de37b942baad06145e54b0c61	\N
f473ec7c-9742-2b76-d44b-2896dd6fe5e7	66561	2027-01-04 03:20:46.862981+00	\\xef2d127de37b942baad06145e54b0c61	\N
ff934951-2253-47b5-c22b-a6372dff8608	68609	2027-01-04 03:20:46.970933+00	\\xef2d127de37b942baad06145e54b0c61	\N
e7e9aa38-b3cc-f1ce-8551-541a74fea8fd	70657	2027-01-04 03:20:52.438426+00	\\xef2d127de37b942baad06145e54b0c61	\N
278556ca-59f7-7489-f50c-a0d385ece00b	71683	2027-01-04 03:20:52.507248+00	\\xde5f2cbf4c10a0d146f2a671aac363e8	\N
5046be0c-a824-7d98-91f5-9abf2e3729fa	71684	2027-01-04 03:20:52.507248+00	\\xde5f2cbf4c10a0d146f2a671aac363e8	\N
af51d668-9fe2-31f6-44b5-2ac01073631f	71681	2027-01-04 03:20:52.507248+00	\\xde5f2cbf4c10a0d146f2a671aac363e8	\N
fcc345b5-7d07-d0aa-6a10-d7e9bcc91530	71682	2027-01-04 03:20:52.507248+00	\\xde5f2cbf4c10a0d146f2a671aac363e8	\N
92a3c94d-dec9-665b-b487-93d4cd316e84	72705	2027-01-04 03:20:52.587558+00	\\x7e84cbf0f7a7c92c037058665d66152f	\N
23fcbd92-896f-ae98-3673-20b31e858314	73729	2027-01-04 03:20:52.59442+00	\\x7e84cbf0f7a7c92c037058665d66152f	\N
73023af2-0818-3671-704b-b71bafd90394	74753	2027-01-04 03:20:52.607774+00	\\x7e84cbf0f7a7c92c037058665d66152f	\N
a2e6006f-0756-906e-6cb3-f2a7e530dffe	75777	2027-01-04 03:20:52.634762+00	\\x7e84cbf0f7a7c92c037058665d66152f	\N
9aef7d5a-59d2-bc01-bd13-a13bbbf81c5b	90113	2027-01-04 03:20:55.87683+00	\\xa70d4dfbbe8649b975fb2f5ceeec843e	\N
167d32a0-a5fd-6841-3b72-6ad4a8aaf044	91137	2027-01-04 03:20:55.905098+00	\\x21fea8184f2ca0a87f7d6960e84f660a	\N
92d1fc06-b5e0-9892-1f1c-621cd5ba809c	96257	2027-01-04 03:20:56.263486+00	\\x08ff0df794e6bfb3eccfdc70bcd6c8b8	t
08024759-8f94-73a9-891f-5c8292d98c89	101377	2027-01-04 03:20:56.596804+00	\\xef2d127de37b942baad06145e54b0c61	t
797d517f-321a-c32e-7e60-59a2c4d74065	102401	2027-01-04 03:20:56.616192+00	\\xef2d127de37b942baad06145e54b0c61	t
1332acf1-5388-492b-0eae-9902661dbf87	18439	2027-01-04 03:20:44.267398+00	\\xe7f6c011776e8db7cd330b54174fd76f	\N
1e9e798e-26eb-61f9-fa2b-0cff3623a8a3	18446	2027-01-04 03:20:44.267398+00	\\x3fdba35f04dc8c462986c992bcf87554	\N
288b5b88-4726-bb30-d0b5-12607e34a988	18440	2027-01-04 03:20:44.267398+00	\\x7902699be42c8a8e46fbbb4501726517	\N
46867f3e-ae80-23e8-d8f8-7d200333e524	18445	2027-01-04 03:20:44.267398+00	\\x6b51d431df5d7f141cbececcf79edf3d	\N
501c588c-1ef1-70be-526e-4197eec2e8b9	18452	2027-01-04 03:20:44.267398+00	\\x9400f1b21cb527d7fa3d3eabba93557a	\N
578a2efe-a3d4-0431-97f4-686ee68fedbe	18436	2027-01-04 03:20:44.267398+00	\\x4e07408562bedb8b60ce05c1decfe3ad	\N
6308f4f8-b555-e38a-c622-9104673d8c84	18437	2027-01-04 03:20:44.267398+00	\\x4b227777d4dd1fc61c6f884f48641d02	\N
7571ee88-0e06-c485-a3ae-5e57c5574ed5	18451	2027-01-04 03:20:44.267398+00	\\x4ec9599fc203d176a301536c2e091a19	\N
781b0796-5325-f56e-bc04-30e37885c426	18449	2027-01-04 03:20:44.267398+00	\\xb17ef6d19c7a5b1ee83b907c595526dc	\N
867f04f5-d9f8-f838-8ba1-426794d0e119	18435	2027-01-04 03:20:44.267398+00	\\xd4735e3a265e16eee03f59718b9b5d03	\N
8db4cba9-8283-a8d2-f05d-f97108fa7152	18441	2027-01-04 03:20:44.267398+00	\\x2c624232cdd221771294dfbb310aca00	\N
8db551b8-c6ed-890e-0359-9db2c23dc31c	18443	2027-01-04 03:20:44.267398+00	\\x4a44dc15364204a80fe80e9039455cc1	\N
9e6e9251-a4c5-04c6-c363-3b12ee16885d	18450	2027-01-04 03:20:44.267398+00	\\x4523540f1504cd17100c4835e85b7eef	\N
bbacd072-ff7f-27e1-c1a2-f4ca4837464c	18447	2027-01-04 03:20:44.267398+00	\\x8527a891e224136950ff32ca212b45bc	\N
c6bfdc9f-736a-620c-3596-ae2c234c8862	18448	2027-01-04 03:20:44.267398+00	\\xe629fa6598d732768f7c726b4b621285	\N
d2f89340-f248-4334-153a-6597bf578725	18438	2027-01-04 03:20:44.267398+00	\\xef2d127de37b942baad06145e54b0c61	\N
e347536e-0022-802b-e087-f87e19a0c3be	18444	2027-01-04 03:20:44.267398+00	\\x4fc82b26aecb47d2868c4efbe3581732	\N
f3dc5d76-37de-b8bb-8e85-9873455fc3de	18433	2027-01-04 03:20:44.267398+00	\\x5feceb66ffc86f38d952786c6d696c79	\N
f93340a3-a2ce-96f9-1436-bebfa2ab6244	18442	2027-01-04 03:20:44.267398+00	\\x19581e27de7ced00ff1ce50b2047e7a5	\N
fd161807-270d-b37c-438b-5a3ee8f6b998	18434	2027-01-04 03:20:44.267398+00	\\x6b86b273ff34fce19d6b804eff5a3f57	\N
22cb2542-4bf3-7111-cb56-e34661b4300d	124929	2027-01-04 03:21:12.286718+00	\\x187e87df03ab04bf4b6b4a94666a8033	t
e6c53184-8c9a-03ff-7dbb-190ad032a059	125953	2027-01-04 03:21:12.308153+00	\\xd78ed9efa6ae77434392252f5e55039c	t
665fe6d4-31ed-b54f-02e5-d8c624a9f890	134145	2027-01-04 03:21:13.57038+00	\\xe81bed24c07b76fe1a1047a68f90083e	t
8ed6b9f3-2aa6-772e-8176-f3c6d7c719b2	135169	2027-01-04 03:21:13.579209+00	\\x98206606bb3eebca13c86fda8db660b6	t
2371e684-3301-48dd-bd51-3ce44be04d6a	136193	2027-01-04 03:21:13.583317+00	\\xc6653e20c5c7417a374b05a968b4e1b5	t
59fb66dc-7325-d304-b1d7-246b06fb9cdb	137217	2027-01-04 03:21:13.590996+00	\\x270e78d6fdd633d93a6e1efa7456caef	t
551b2757-645f-657b-2165-c3af7d0f4e90	138241	2027-01-04 03:21:13.594672+00	\\xb3068e5084ba74b7aa00e0effe13332b	t
b748b1e9-1280-e2e9-5f69-f13b21af9e62	140289	2027-01-04 03:21:13.611303+00	\\x29bb091ae915aef4477d48d64a433e52	t
dbeb255f-8e31-fdc4-27c1-838090d675cc	142337	2027-01-04 03:21:13.620732+00	\\x75398c3daae6a38fef8c22a9ad4ccf61	t
7d3d2387-e42d-7884-8b99-d3d7678447bc	143361	2027-01-04 03:21:13.954873+00	\\x0c3f7b1a4c5d7277899092fcc2ee7c62	t
f9e5b25b-1029-e492-9cd5-daabbf5a15d4	144385	2027-01-04 03:21:13.97837+00	\\xaaa07cfdec182c9ab13a25f43b0a8435	t
e4f4f6b2-9bef-da14-a329-b7acf3358655	147457	2027-01-04 03:21:14.438036+00	\\xf7664614749b89ee25c53f74ae38cde8	t
a4b3ee9a-bfe7-1ae0-799a-f51b713c4efd	147458	2027-01-04 03:21:14.450295+00	\\xc88fd6f96b93f9553e1698dc0aab65a5	t
\.


--
-- Data for Name: effect_bundle; Type: TABLE DATA; Schema: inbox; Owner: -
--

COPY inbox.effect_bundle ("position", requested_at, queue, size, tenants, producers, ids, keys, types, times, headers, payloads) FROM stdin;
\.


--
-- Data for Name: effect_key; Type: TABLE DATA; Schema: inbox; Owner: -
--

COPY inbox.effect_key (digest, family, reserves, shares_id) FROM stdin;
b54143d2-83a4-004e-4e53-47adfc95c6d1	b54143d2-83a4-004e-4e53-47adfc95c6d1	9de2ee22-40ac-9390-904e-fc8ff732cd29	f
fcd2ec68-e51b-0c30-6cf7-9981f4d75c48	fcd2ec68-e51b-0c30-6cf7-9981f4d75c48	e009434f-050d-e586-dd76-d8f9e31f724e	f
f473ec7c-9742-2b76-d44b-2896dd6fe5e7	f473ec7c-9742-2b76-d44b-2896dd6fe5e7	\N	t
\.


--
-- Data for Name: entity; Type: TABLE DATA; Schema: inbox; Owner: -
--

COPY inbox.entity (version, consumer, tenant, entity) FROM stdin;
5	prices		sku-1
\.


--
-- Data for Name: former_name; Type: TABLE DATA; Schema: inbox; Owner: -
--

COPY inbox.former_name (consumer, former) FROM stdin;
books	ledger
\.


--
-- Data for Name: housekeeping; Type: TABLE DATA; Schema: inbox; Owner: -
--

COPY inbox.housekeeping (task, lease_token, worker_id, leased_until, ledger_file, started_at, finished_at, deleted, last_error, problems) FROM stdin;
alerts	0	\N	-infinity	\N	\N	\N	0	\N	{}
effects	1	\N	-infinity	\N	2027-01-04 03:20:41.279889+00	2027-01-04 03:20:41.295632+00	0	\N	{}
messages	2	\N	-infinity	\N	2027-01-04 03:20:42.286598+00	2027-01-04 03:20:42.639841+00	0	\N	{}
\.


--
-- Data for Name: inbox_history; Type: TABLE DATA; Schema: inbox; Owner: -
--

COPY inbox.inbox_history (digest, handled_at, outcome, consumer, source, tenant, producer, message_id, message_key, message_type, message_time, handler_version, fingerprint_mode, fingerprint, payload_key_id, headers, payload, expires_at, ended_by, may_have_arrived, shares_id) FROM stdin;
d50bc45c-8802-9811-e91c-335c4a860b2f	2027-01-04 03:20:56.604158+00	applied	bazaar	sales		shop	sale-kept	\N	\N	\N	1	j	\\x8c913222ddf603dc	test	sealed:AfmrqfHbL1cR2kLCK78OLHbOlCqgjdFNelJhCYCZmQ==	\\x018a5b6a63cb57d8c20d7d0cc06f12ded7d6b6dd7d44907d03244a628114f0a0f7fd076379de8e04251dbef4a0190bab	\N	\N	\N	\N
3b638f73-e32a-9a93-7d17-2dd3534f5ce0	2027-01-04 03:20:56.639539+00	ignored	bazaar	stripe		stripe	evt_skipped	evt_skipped	invoice.paid	\N	1	j-/pending_webhooks	\\xf74c0e5c2a5b497b	test	sealed:AUsbQB1TB1nCabMMD/BETtjzp6z1GdVMvMspY/1t+cwLek4tITaufycuwVVwA/u7O4mhMgugLIBLGyWUBCxtkgV2CKW3Zf20PifcONKZtcvYoZQg1NTqqoUsq4/JPxGQxeVDSzvRORID+umoQOIFsbHMPE5DJsTblEB80yj3cSQnvEW0smLX0lF43fEMw0mbvDXxQKylXHTLAy/YeN9ZLM488+Wh3IH1a09Vg5Ob7Hk/H8bxRBFc2eRlifDCS1JEM5bdLP4lisSB9c703QAWxl5e92iPyKjXlMSlWIOUjnN5gnjJnNcEnFpPNyi/D74snDb+MW5umTi+Tp1Ws5Z8AIYxViQVsL+PojaXgSmGx2Ij6wHeTPi+rAzw	\\x01f3f1ebf9e770d2b62b51233ea8b29a1513268ae3862709a73c7404e4cc129765c4cee5e9166b03971fa3c9e7fe6e7acc89d04633298f666c915c5cc5a7452870d800a45f3ae440df0f634ba30a5163acc18c7b6c206c88a7528f47d61db85321b4ed9a8bb80c14e22da18c2fd3cd4186167e856e1ed5a08dd756dc038f28	\N	\N	\N	\N
3c6462e6-f484-026d-9175-681b6e3a674d	2027-01-04 03:20:56.624654+00	applied	bazaar	sales		shop	sale-erased	\N	\N	\N	1	j	\\x8c913222ddf603dc	\N	\N	\N	\N	\N	\N	\N
90ca51f9-b171-00e5-4ec9-f2091fd4502a	2027-01-04 03:21:12.296765+00	applied	depot	parcels		shop	right	\N	\N	\N	1	j	\\x8c913222ddf603dc	new	sealed:AcAqj6d2IIIjPnk1gPAHh112wcLClQFbzp60fWUmaLjxnKabqLybVTZMh7f40caY57G99AJgInlfeyHp1KxLfiWMwrx455zatku46Qr7Vir2FUU3PiNO	\\x0119ed24d2ac2a734599964e27e9168cccbbb0163df60e38a3c45c3c056cb268a53dfbb9824df7ab6722abc36a8277d6	\N	\N	\N	\N
74d9231c-81c9-3d9e-4c90-4ff624080367	2027-01-04 03:21:12.31564+00	applied	depot	parcels		shop	wrong	\N	\N	\N	1	j	\\x8c913222ddf603dc	new	sealed:AXBOtH3EKLegh+aC7p844Kin88wcy9hQQr6zb/V6OKKu8YmMEPfkEPIyLCs1kRtUP6Toipcqz/jsOw7ay7jlD8I3rmLbsY1MB7rd51bV9z7SfR3uwJ8u	\\x01bf0ec938378c590fa818f2e3b2891160b20f3ac35436463b0f78d0669c76ce12142072b86f9f8c906988d56dbbca22	\N	\N	\N	\N
fe539744-7db0-3fd1-89b5-768b75577557	2027-01-04 03:21:13.573799+00	applied	courier	orders		shop	delivered	\N	\N	\N	1	j	\\x5db974a073eef546	test	sealed:AbQU2Izd9vqy/DqiKmU4i1Fd7OoWQ/PDSnKOgXFT2Q==	\\x01b643b39411dcfb6e83405e81a1e166e74856db487268050159b227c1b1a7b48083877e2473d3b5ac759136a184ff67c906373c7101ca145cfbbdbbef73bc197118824bd9b0ecca200458c2885a1bb18000978b12634e9c9118c2859eb75298522a35da61d2	\N	\N	\N	\N
3df24eac-99b1-0be8-375e-f2433dc35c6e	2027-01-04 03:21:13.581671+00	applied	courier	orders		shop	withdrawn	\N	\N	\N	1	j	\\x1b474a291aee908f	test	sealed:AbBaq57JSwMqBOyeNA6iOwn/kZT6T8xieZZ44J6KCQ==	\\x01741928032216d92723f80c72fd61e065168d5dc5739a09528007e6399af873e587012ac0328503a07b825699c1ab9c765b31770b118db68e921dc459dcdecc0d8a787669aa1aa22ee350f62766c05634180e5638398b230de1c1ac05ee25539a34c805efef	\N	\N	\N	\N
bb23d2c0-eb62-26d0-a41c-3ec38ec57ccf	2027-01-04 03:21:13.58967+00	applied	courier	orders		shop	stopped	\N	\N	\N	1	j	\\xf5b1ba93187c8997	test	sealed:AeuMoXKlIaQSBDRFVj6XBQPZ0K/6X1FnPig2f6PIUw==	\\x0167d00105d814a69402a5348755c16b01ce6ff8968d95a83abb98a44d7f7813ccee6bacb813d84b431f39737a50e26c019c0873f3c5c6b09c784fcd6e46051a1893ced28781b63118182de995ebe734d1a9585dc882c19b4ed644c987ee833ac56d	\N	\N	\N	\N
74937740-109d-925c-fd0f-f0fe47673067	2027-01-04 03:21:13.5934+00	applied	courier	orders		shop	refused	\N	\N	\N	1	j	\\x569d2948a5f904fa	test	sealed:Adrro8t61Ru2Epc59BA0l6Ul9RNPL1c6gJeIzbCRoA==	\\x0132e3c6eef7db006a5546e548c061238add8de7f5407ad3b82b64531c19a8047942bcd637e0be97cbde0a4b20f27a56e181bd5c3c657c4e19c53f8eee0dd05ed2b7fa8a651e7f9204803085937ca74093efa10e1a46e9e41f10d12c4c5c7c608b46	\N	\N	\N	\N
ccba5577-7ca0-2a99-2669-1cc293c58da1	2027-01-04 03:21:13.606256+00	applied	courier	orders		shop	unanswered	\N	\N	\N	1	j	\\xd306fcb66bd08eab	test	sealed:AdlvuuZnHGYo4iNAOp2Dja6xv4EqyAX+ZQ/JU4h1Iw==	\\x0165d4eb74fb770ddc4fdd8eff48f86624d9c5631fe410cbbf2bf81a298ae392b20d781a69ce17cc51379f7a18926f07cce9ae8ea2b2e5f5f0420958076107c1eb68a18f0a6668ca99b9cc1592c57f3f1f1271cd76682823b6b6af9060df0cc5442f46c43e2370e4	\N	\N	\N	\N
b5e45748-bf3a-6ddf-2bfb-66f4a18f8c2e	2027-01-04 03:21:13.61542+00	applied	courier	orders		shop	late	\N	\N	\N	1	j	\\x5c055ad1fe3c2888	test	sealed:ASlcDyZvfkmbhN6/W/4pca0kgOReYjd7tmTc7CV2kA==	\\x01f384bfcf2fcc5f793871655cea24e958f635347344ca3cb2c469ca29333f765529c023c41a12ddd465428532ff5a64e7bf0fe7cedac39a15a24b7fb6783924743781c6e3c093e708701538a5ca917cd4b3f8aa1a929436518db82015852e88c5cd5b7b47f4d26ceead28	\N	\N	\N	\N
892ca593-d063-eac8-32bd-b1da58d3ab89	2027-01-04 03:21:13.623896+00	applied	courier	orders		shop	perishable	\N	\N	\N	1	j	\\x495896542f78e3ce	test	sealed:AYt9yelN5wKJr0etixdyy715jDo/Z6AbkoKZmuXypw==	\\x01ab1805b413fdbdd9b841b16983e4f7f1bb2bff4b3bacebe879a6a2092bffbb988796dabb0d08c89a19f77845e98f6c739886d0776e54611a0cce8d4a4fa7a7c7919a8012d3ebd0f77191fef34efa007f835720e5e68ab9dcab5f9dfeda23cbaca3afa3c725211f1ac9d7628b1b823139a070f9ee54cd24f3b18b	\N	\N	\N	\N
8ed6b9f3-2aa6-772e-8176-f3c6d7c719b2	2027-01-04 03:21:13.633619+00	cancelled	>couriers	courier		courier	withdrawn	\N	\N	2027-01-04T03:21:13.581Z			\\x98206606bb3eebca13c86fda8db660b6	test	sealed:Ab5bPsUveS3bnPdnqP1mYck7WMBjnCLU6DkIuLmjFOCFnclzgE4/eHrR7JRfNwAXcAXTyX2/RrBm6KA7Aw1Oew==	\\x010cb083e4327f6f87ca62ba22374eb53c06db750f0b7920b2dc390ede87b6deed0cf814da37e94c40d804e9c4874959e41321	\N	courier	f	\N
2371e684-3301-48dd-bd51-3ce44be04d6a	2027-01-04 03:21:13.64722+00	cancelled	>couriers	courier		courier	stopped	\N	\N	2027-01-04T03:21:13.589Z			\\xc6653e20c5c7417a374b05a968b4e1b5	test	sealed:AcEN/hdS4K3HkNN+8UiiDQdH0U1HU1GeCtgxjPhQnEEM5Zz89QCxXCPpRI6DySbCnl2MtwEJBV2PS3HDfkWKzQ==	\\x01c068a4ac1bcda1567d5717db90e7eaa3a7c010902aeb98996eb355eb18790811b7ccb1c2e93762120421166bc16b34b0	\N	ann	f	\N
665fe6d4-31ed-b54f-02e5-d8c624a9f890	2027-01-04 03:21:13.783766+00	sent	>couriers	courier		courier	delivered	\N	\N	2027-01-04T03:21:13.573Z			\\xe81bed24c07b76fe1a1047a68f90083e	test	sealed:Ael2NItun0HBqzz9AgupdauZgs30MY+Tkjd0/eOaNoDzy/Uq0rZU/niZOEnR3tUj3GQ5u6GE2FFn+t7UTiuuRA==	\\x0199038382c14aecbee4f540c4a6867c67390dcaccf4fa62231c7a0c9903403fd7f3b200104792ae6686c8c9301c8b5b5040b3	\N	\N	t	\N
b748b1e9-1280-e2e9-5f69-f13b21af9e62	2027-01-04 03:21:13.783767+00	expired	>couriers	courier		courier	late	\N	\N	2027-01-04T03:21:13.613Z			\\x29bb091ae915aef4477d48d64a433e52	test	sealed:Af7C8ze3pPVub3LVQ1BYBjxkQLr3wwnQzhFKlBemFFgmIwWwBahbvgGcfED3AlIyIkEp4Uw9WVijdpBzxT4RLg==	\\x0150ba47166d87738c81cab48b2528b481c16a14fa74066a20f04a09ca7501929d24a1b435721e9a72eb6a3d784b	2027-01-04 03:21:13.614966+00	\N	f	\N
dbeb255f-8e31-fdc4-27c1-838090d675cc	2027-01-04 03:21:13.783768+00	sent	>couriers	courier		courier	perishable	\N	\N	2027-01-04T03:21:13.622Z			\\x75398c3daae6a38fef8c22a9ad4ccf61	test	sealed:AQTw3R1iQ/CP3lwT4LtXPdInXmTFVJh0G6Ml1wop0gjQPOmB897ncWqc8uNk6ZR1ARAOyUu3YM+9AtnTXSj4jg==	\\x0195fd49d3594245ceec96a1baab4e3adba996bc2de33d89a3e0c56429245014e4f05c5d977d584372d8cf7d4931cbbebc033383	2027-01-04 03:22:13.622972+00	\N	t	\N
59fb66dc-7325-d304-b1d7-246b06fb9cdb	2027-01-04 03:21:13.91882+00	discarded	>couriers	courier		courier	refused	\N	\N	2027-01-04T03:21:13.592Z			\\x270e78d6fdd633d93a6e1efa7456caef	test	sealed:AYabaB41A8Nm5r+EgcS//Izn8lyUIj69pgUWINuPyXrgbCRBcIjAmY3tAHy+KGCFrCyQliN8C51zvUV6adx/uA==	\\x013e41b8bca455902ce5b99995963365bc5999e4c6624b774da90166b5a45568a13ba4a3df85f426c518b3e4ddcdc93556	\N	bob	f	\N
551b2757-645f-657b-2165-c3af7d0f4e90	2027-01-04 03:21:13.918821+00	discarded	>couriers	courier		courier	unanswered	\N	\N	2027-01-04T03:21:13.603Z			\\xb3068e5084ba74b7aa00e0effe13332b	test	sealed:AXtdv5w75H0G8eR9TWVrpfSwnTnOdaua+Oe7IGX0gWoCe9b1/3FNryPID8rgaR8kJ6sR0KIW88fJ5V+1X+WD+g==	\\x015e8c9d299808e5d23211a34f1259915ac27050705cea2540583c41bbf816e0dd39eaf15d52ae27f75f6bd7556548fabc328184	\N	bob	t	\N
e2512c43-8eb8-5b63-77ba-dcff6f6a96aa	2027-01-04 03:21:13.988346+00	applied	courier	orders		shop	john	\N	\N	\N	1	j	\\xc756a01b6f61a41b	test	sealed:AZCg7dgdBbVzxC/uWkiTbPB5tUyQRnPt9ApqnYhljw==	\\x018fec421db613e75b2b38173c5597b5de2e32272af4b8fa2c40ff3c8562931af52101d2a9d923b8a02f921c4b9f8d112901fe8bd2afd153f4ce43ab476b38c4530ab7c7405db10a33f82249e83d42f25147f4862adc24b7763d579772ac	\N	\N	\N	\N
f9e5b25b-1029-e492-9cd5-daabbf5a15d4	2027-01-04 03:21:14.050058+00	sent	>addresses	courier		courier	john	\N	\N	2027-01-04T03:21:13.987Z			\\xaaa07cfdec182c9ab13a25f43b0a8435	test	sealed:AdnzkzpGwpoNlCXJHwOQfzZVRSADHBev3M0dy8TM/CYagucGv1ExxE8KObA4ayhOcxEKa82i0DrmwHRFOgrpDQ==	\\x016ea345acf2dbbbf5ebc53c636bf3969e3187e33a1372886a035a2879ef27fff3a43a28fc7ff301f0dd3cf105b141	\N	\N	t	\N
f5cfcdae-1580-cd3f-fda0-376eed01f72c	2027-01-04 03:21:13.96215+00	applied	courier	orders		shop	jane	\N	\N	\N	1	j	\\xd379149d36d86f50	\N	\N	\N	\N	\N	\N	\N
7d3d2387-e42d-7884-8b99-d3d7678447bc	2027-01-04 03:21:14.050057+00	sent	>addresses	courier		courier	jane	\N	\N	\N			\\x0c3f7b1a4c5d7277899092fcc2ee7c62	\N	\N	\N	\N	\N	t	\N
6495b0c6-634f-46d8-3e59-947f44214616	2027-01-04 03:21:14.344864+00	applied	courier	signups		shop	known	\N	\N	\N	1	j	\\x8c913222ddf603dc	test	sealed:AZ72/gVE1s15QpVQy2SdCUN2gVxQzGToqf146dXcCQ==	\\x01b654c4c9bedba56d74d258cd3fe15fba744f480501b255c925d50152cfbf6c90dd5c7b5f1e60e569d03ba4c150377d	\N	\N	\N	\N
71ba3d77-1a5e-5e68-516c-37974c5a5263	2027-01-04 03:21:14.367702+00	ignored	courier	signups		shop	unknown	\N	\N	\N	1	j	\\x8c913222ddf603dc	test	sealed:ARF0uIUxJuBQTUOCjwWb15++hbwAH5AoQs0pOs/ATA==	\\x012758e2d89a2adeff5d17a20ea13eade893ae75065069723d472e692f516c023bd3c631c865d01ba395cea2daa84477	\N	\N	\N	\N
c9a0bfc0-4710-949e-5c8a-e6d028a8a46b	2027-01-04 03:21:14.441821+00	applied	courier	orders		shop	packed	\N	\N	\N	1	j	\\x4da4db7fce8b4b8e	test	sealed:Adu1TwYBbCYQsjjX935JRsis0Bm5RJ29nZv6niPRwQ==	\\x0160d17cf4214ecfbef29a9d19e934bf6f9fe6191af29e50c779dd87bdb78ece7d3deb76a91b39728e2098c4ef0c9dc73a5313eb344eed4e49b5e1637e4b10aa534cb528da6f861c9cea1c574915b4cfad9b8f3e22443e14170a21aae0ecc0fc4e3bb0bca56493a77ab795cb72fc6e3f7f1c024c024973581e37cb0fc4aace4ae69b58b5492d85a74f0035692ad2eb9081d03f978f3b67d9f2f26f487b3e8a8e4014c2	\N	\N	\N	\N
eb27b028-e847-e577-464a-d3d9264f9bd9	2027-01-04 03:21:14.453336+00	applied	courier	orders		shop	shipped	\N	\N	\N	1	j	\\x6365438dc6183c0c	test	sealed:Ae24CfRyZPVBCPtJDOqBYrPtffY7uua2FHP67vHt6g==	\\x0112535b2b2a7d4ffaa58c0910fb238d21d9617c69c37e8a943c025d783251c4d6427cf1fb247d82532128b415aff5ec1e2e5dbf11eecd1545ee7b2e9c09422bd328699869887fe78cf94b356d407d2b27280725f3cb1fbe28702bcb649a473ae58ea1e5cc0a68846841115958d706e241bde60ff25a31a4f98cae09b669baa3f3c893f8a58e4625398c4f4e9cf9a76c9fb4f46258b258981c33dd8c82b48f8a71dd21aeec263c	\N	\N	\N	\N
e4f4f6b2-9bef-da14-a329-b7acf3358655	2027-01-04 03:21:14.55818+00	sent	>tracking	courier		courier	packed	parcel	parcel.packed	2027-01-04T03:21:14.441Z			\\xf7664614749b89ee25c53f74ae38cde8	test	sealed:AQOI93zmqpoVrF0dpvpVj5JfBQrm6/e8u+JKHOLJlUspOqaa0LaU1TG+/kyt7NGkXPXD1XsDJf+cRFm3d1gXp2869TJgNs1pluMatD7uEeIL	\\x013daaf60e93d3fcc5cb4f8ff5546fde2f8112f29ef69c2fafdeffbf1bb467a1f8773240c1704cdd9d5434664486dde5	\N	\N	t	\N
a4b3ee9a-bfe7-1ae0-799a-f51b713c4efd	2027-01-04 03:21:14.558181+00	sent	>tracking	courier		courier	shipped	parcel	parcel.shipped	2027-01-04T03:21:14.452Z			\\xc88fd6f96b93f9553e1698dc0aab65a5	test	sealed:ATKxexoZkF8yUmCSS1lhWagGwTjxSnfnywl6YLdk/n0pQH5b5boolFzbAl6MCskUf3Ri1wgpFdR/xOXOKZxE2y4JC4melIiVj5/sG+WA+gcm7Q==	\\x01b32a2ce34ab09ccd2910d7950a1d2867a3df1fc3b82e76d94e7577ca2b1fd6fb1d026a265dc0bebd2e99603bb5410277	\N	\N	t	\N
\.


--
-- Data for Name: ledger_stretch; Type: TABLE DATA; Schema: inbox; Owner: -
--

COPY inbox.ledger_stretch (first_page, consumer, oldest) FROM stdin;
\.


--
-- Data for Name: log; Type: TABLE DATA; Schema: inbox; Owner: -
--

COPY inbox.log (consumer, log, epoch, settled_offset, settled_digest, history, stamp, settled_range) FROM stdin;
meter	kafka:meter/0	1	\N	\N	\N	\N	\N
\.


--
-- Data for Name: log_owner; Type: TABLE DATA; Schema: inbox; Owner: -
--

COPY inbox.log_owner (consumer, log, epoch, cluster, incarnation, applied, ends_at) FROM stdin;
meter	kafka:meter/0	1	\N	T	2	\N
\.


--
-- Data for Name: message; Type: TABLE DATA; Schema: inbox; Owner: -
--

COPY inbox.message (digest, processed_at, "position", stored_at, consumer, tenant, producer, message_id, fingerprint_mode, handler_version, fingerprint, origin) FROM stdin;
f1e51a6c-5aed-6645-a41a-8a30f5cc76f7	2027-01-04 03:20:42.682227+00	\N	\N	forever		shop	kept	j	1	\\x8c913222ddf603dc	\N
28e3abc8-05d7-af71-21d4-f206a5b4aee9	2027-01-04 03:20:42.731336+00	\N	\N	by-default		shop	größe/€	j	1	\\xc9ecf5e54c7b3f2640ecca21f96d4c36	\N
c4820004-edb8-71db-618c-5ff406103826	2027-01-04 03:20:42.726809+00	\N	\N	by-default		shop	json	j	1	\\x8c913222ddf603dc	\N
1ecf6c64-b4d2-0caf-1859-7cbc787769d8	2027-01-04 03:20:42.735365+00	\N	\N	by-default	acme	shop	json	j	1	\\x978b183f40cc184a	\N
1bed6e2f-fe6b-aac0-29b3-4f9bc76dbe78	2027-01-04 03:20:42.760414+00	\N	\N	by-default		shop	bytes	j	1	\\x47ffa3ea45a70b8a41c2c0825df323c0	\N
39fabd06-a6a5-9b62-95af-70f671d56c85	2027-01-04 03:20:42.77429+00	\N	\N	by-default		shop	tombstone	j	1	\\x	\N
424d7dc3-a0da-e4d4-342d-709ff2b50aa4	2027-01-04 03:20:42.820397+00	\N	\N	by-bytes	acme	shop	json	b	1	\\xe4d23a63558e6b649a1d0e17f8d4186c	\N
39f3c680-3c3a-3f13-ed11-189955d018b3	2027-01-04 03:20:42.820531+00	\N	\N	by-bytes		shop	bytes	b	1	\\x47ffa3ea45a70b8a41c2c0825df323c0	\N
1cd1d2d3-234d-5617-d4d1-bb2d5353e8ec	2027-01-04 03:20:42.821299+00	\N	\N	by-bytes		shop	größe/€	b	1	\\xc9ecf5e54c7b3f2640ecca21f96d4c36	\N
e18ef5fa-78b5-7641-9e12-3c43bc1ab03e	2027-01-04 03:20:42.820326+00	\N	\N	by-bytes		shop	json	b	1	\\xa9e70114875885be1fd6188d067aa0ed	\N
ae35b53e-038f-b653-b2c1-32f2ae63d288	2027-01-04 03:20:42.822909+00	\N	\N	by-bytes		shop	tombstone	b	1	\\x	\N
92f68332-6dde-4fd3-5356-7c9a53877233	2027-01-04 03:20:42.852552+00	\N	\N	by-json		shop	bytes	j	1	\\x47ffa3ea45a70b8a41c2c0825df323c0	\N
a9fce8a2-0055-c450-18e9-9fc8dfbe3014	2027-01-04 03:20:42.852481+00	\N	\N	by-json	acme	shop	json	j	1	\\x978b183f40cc184a	\N
b96f09c5-33d7-e5a6-b575-cf0d91ef1b45	2027-01-04 03:20:42.854182+00	\N	\N	by-json		shop	größe/€	j	1	\\xc9ecf5e54c7b3f2640ecca21f96d4c36	\N
6a2fc44a-7835-2233-9823-8684a9c91224	2027-01-04 03:20:42.855714+00	\N	\N	by-json		shop	tombstone	j	1	\\x	\N
4ecadc46-b837-e6db-5ac8-11d9dbffb746	2027-01-04 03:20:42.859348+00	\N	\N	by-json		shop	json	j	1	\\x8c913222ddf603dc	\N
25c03ab2-797d-15ee-a4ec-c15e7210279a	2027-01-04 03:20:42.880831+00	\N	\N	by-json-except		shop	json	j-/at	1	\\xdd7f094f716db8c9	\N
0d91d6e6-219c-df81-fa4c-f4d6ca0adc2a	2027-01-04 03:20:42.883319+00	\N	\N	by-json-except	acme	shop	json	j-/at	1	\\x978b183f40cc184a	\N
3310bce0-bd6d-ffeb-e862-b55ac8b67051	2027-01-04 03:20:42.884503+00	\N	\N	by-json-except		shop	tombstone	j-/at	1	\\x	\N
c4dfe728-ee39-a106-8a00-9f0f1cc606e2	2027-01-04 03:20:42.884413+00	\N	\N	by-json-except		shop	größe/€	j-/at	1	\\xc9ecf5e54c7b3f2640ecca21f96d4c36	\N
eaffb909-2fad-4cb3-ffba-9df1b8e9e07f	2027-01-04 03:20:42.887863+00	\N	\N	by-json-except		shop	bytes	j-/at	1	\\x47ffa3ea45a70b8a41c2c0825df323c0	\N
da840bbd-1321-1563-7fd3-bbaf3c4394e4	2027-01-04 03:20:42.982864+00	\N	\N	hooks		/shop	cloudevents	j	1	\\xdd7f094f716db8c9	\N
7547229e-0e84-7169-9dae-529ece17c3e6	2027-01-04 03:20:43.026106+00	\N	\N	hooks		github|12	github	j	1	\\xdd7f094f716db8c9	\N
e949e092-292c-b56f-d5cd-8b2e2494d0c3	2027-01-04 03:20:43.05438+00	\N	\N	hooks		shop.test	shopify	j	1	\\xdd7f094f716db8c9	\N
a758fa54-3958-cf23-2cc4-e79143a5b1e8	2027-01-04 03:20:43.080507+00	\N	\N	hooks		standard-webhooks	standard-webhooks	j	1	\\xdd7f094f716db8c9	\N
5faa555e-c9c6-e536-7124-0864bb60c7f8	2027-01-04 03:20:43.100036+00	\N	\N	hooks		stripe	evt_stripe	j-/pending_webhooks	1	\\xce2cb85d922b1d98	\N
ee366b58-a701-5262-a0f6-37d08a4eaab9	2027-01-04 03:20:43.121381+00	\N	\N	api	acme	user-1	key-1	j	1	\\xdd7f094f716db8c9	\N
59f8d56e-c5a4-6f55-01e9-c40abd731333	\N	3	2027-01-04 03:20:43.320584+00	queue	acme	shop	a-3	j	1	\\x8c913222ddf603dc	\N
79a1b713-5501-977e-8a4a-9803529bf146	\N	1	2027-01-04 03:20:43.320584+00	queue	acme	shop	a-1	j	1	\\x8c913222ddf603dc	\N
df27adb3-f15d-4e70-d974-4f6817ff093c	\N	2	2027-01-04 03:20:43.320584+00	queue	acme	shop	a-2	j	1	\\x8c913222ddf603dc	\N
33b62dba-9a98-f6cf-ae63-d654daee5c2a	\N	1026	2027-01-04 03:20:43.320668+00	queue	acme	shop	b-2	j	1	\\x8c913222ddf603dc	\N
699c27a9-9f2a-ebd0-98bc-982998af1696	\N	1025	2027-01-04 03:20:43.320668+00	queue	acme	shop	b-1	j	1	\\x8c913222ddf603dc	\N
fd389739-b5ea-bb85-5532-2a4ea1a8a37a	\N	2049	2027-01-04 03:20:43.606365+00	queue	acme	shop	c-1	j	1	\\x8c913222ddf603dc	\N
c9d71e9e-00e9-8ae4-a3ea-1745af4f61d0	\N	3073	2027-01-04 03:20:43.622736+00	desk	acme	shop	open	j	1	\\x8c913222ddf603dc	\N
3281fd6f-a7d3-e222-9ed1-dd23ec103c81	\N	6145	2027-01-04 03:20:43.719326+00	desk		shop	discarded	j	1	\\x8c913222ddf603dc	\N
c0d641df-fe7a-ff37-a9b7-c9d68afd00da	2027-01-04 03:20:43.743847+00	\N	\N	desk		shop	conflict	j	1	\\x8c913222ddf603dc	\N
3af9ef71-513e-fd37-8cc3-a415902ee7f7	\N	4097	2027-01-04 03:20:43.656934+00	desk		shop	retried	j	1	\\x8c913222ddf603dc	\N
d1a90927-d9a0-3338-412d-6b39db13c750	\N	5121	2027-01-04 03:20:43.679443+00	desk		shop	repaired	j	1	\\x8c913222ddf603dc	\N
75db3be5-931f-29d5-c75e-ed5b3fc34be5	\N	10241	2027-01-04 03:20:43.956514+00	cards		shop	card-waits	j	1	\\x5485cb5d03981cc3bd989290a6be33ca	\N
7586bdce-bd43-5f0f-4a0a-2ab5a3c6cea2	\N	11265	2027-01-04 03:20:43.984084+00	cards		shop	card-open	j	1	\\xded6c02a4bc1fb712f3b71efcb883ad5	\N
6a129328-0c0f-48eb-dabd-2e010ce3acd0	2027-01-04 03:20:44.267398+00	\N	\N	orders		shop	order	j	1	\\x8c913222ddf603dc	\N
d88b56d3-9628-7ba0-683c-4c7a4a7eafb8	2027-01-04 03:20:44.536257+00	\N	\N	results		shop	result	j	1	\\x8c913222ddf603dc	\N
b831fbb1-e17a-da64-16a4-f64e4fc74cee	\N	21505	2027-01-04 03:20:44.608866+00	routed		shop	payment-1	j	1	\\x8c913222ddf603dc	\N
a1c7de11-7e0b-f78e-51cc-40b34953859a	\N	22529	2027-01-04 03:20:44.683966+00	routed		shop	refund-1	j	1	\\x8c913222ddf603dc	\N
56d0c6ab-2ffe-5d65-2b34-76f3e1798b58	\N	23553	2027-01-04 03:20:44.673376+00	routed		shop	refund-2	j	1	\\x8c913222ddf603dc	\N
b288e2b8-40ac-3d14-c135-cea21ceffd2b	\N	24577	2027-01-04 03:20:44.789663+00	routed		shop	dispute-1	j	1	\\x8c913222ddf603dc	\N
b6ac4552-e1ca-2cf2-eaf8-34af1cb559da	\N	25601	2027-01-04 03:20:44.880267+00	routed		shop	voucher-1	j	1	\\x8c913222ddf603dc	\N
295c6450-aec4-485c-e23d-14cf7e94d35e	\N	26625	2027-01-04 03:20:44.885862+00	routed		shop	no-source	j	1	\\x8c913222ddf603dc	\N
ab5a43a5-3ebe-8cf2-34e8-76e188333935	\N	27649	2027-01-04 03:20:44.935336+00	moved		shop	left-behind	j	1	\\x8c913222ddf603dc	\N
b1a1c517-3c62-beb8-baa0-75c522ca43c7	2027-01-04 03:20:44.971997+00	\N	\N	paused		shop	before	j	1	\\x8c913222ddf603dc	\N
50fc41a3-3f29-13e4-f97e-af66f9ebbb06	\N	28673	2027-01-04 03:20:45.000377+00	paused		shop	during	j	1	\\x8c913222ddf603dc	\N
a290465b-ecde-363a-7e71-d8d158c607f6	2027-01-04 03:20:45.017783+00	\N	\N	resumed		shop	before	j	1	\\x8c913222ddf603dc	\N
5a5b8f0c-02a4-0cbf-34a7-090fe312965e	\N	29697	2027-01-04 03:20:45.038724+00	resumed		shop	during	j	1	\\x8c913222ddf603dc	\N
0f50498a-161f-c087-2790-f463785c70c8	\N	30721	2027-01-04 03:20:45.148866+00	broken		shop	order-0	j	1	\\x8c913222ddf603dc	\N
b6e0a38f-8bf1-f21f-0f34-d500fc6d5b26	\N	31745	2027-01-04 03:20:45.167378+00	broken		shop	order-1	j	1	\\x8c913222ddf603dc	\N
bdfad5b1-cd57-47ac-167d-dc5b26a246a7	\N	32769	2027-01-04 03:20:45.190669+00	broken		shop	order-2	j	1	\\x8c913222ddf603dc	\N
9610d365-e99d-3b82-9f79-2549a0671be0	\N	33793	2027-01-04 03:20:45.219682+00	broken		shop	order-3	j	1	\\x8c913222ddf603dc	\N
c94a8e8d-566f-4c2e-53d3-d99b6eb5d417	\N	34817	2027-01-04 03:20:45.248549+00	broken		shop	order-5	j	1	\\x8c913222ddf603dc	\N
3be5157c-96c0-d7ad-f763-7d9786859a0d	\N	35841	2027-01-04 03:20:45.251224+00	broken		shop	order-6	j	1	\\x8c913222ddf603dc	\N
506eca53-0e72-b18a-4100-8daab41751c0	\N	36865	2027-01-04 03:20:45.313815+00	broken		shop	order-7	j	1	\\x8c913222ddf603dc	\N
e8b17e2d-2819-0f5b-b5ae-9b1ca5fc11f0	\N	37889	2027-01-04 03:20:45.30533+00	broken		shop	order-8	j	1	\\x8c913222ddf603dc	\N
c2d3acd8-8a82-3e44-fce5-4be8b98b3021	\N	38913	2027-01-04 03:20:45.305259+00	broken		shop	order-9	j	1	\\x8c913222ddf603dc	\N
00adc7f4-3dbb-95b3-60c3-ed90fc7bb902	\N	39937	2027-01-04 03:20:45.305296+00	broken		shop	order-4	j	1	\\x8c913222ddf603dc	\N
f029eb33-3a0a-28fc-c1eb-9f25f697e75f	\N	40961	2027-01-04 03:20:45.338105+00	broken		shop	order-11	j	1	\\x8c913222ddf603dc	\N
c06071e4-a531-639b-6c03-f170a095af32	\N	41985	2027-01-04 03:20:45.33605+00	broken		shop	order-10	j	1	\\x8c913222ddf603dc	\N
3331cff5-73dd-06c8-057b-116891e06c05	\N	43009	2027-01-04 03:20:45.340465+00	broken		shop	order-15	j	1	\\x8c913222ddf603dc	\N
f2e49b01-5e8c-8e55-97c8-5cfebd64857a	\N	48129	2027-01-04 03:20:45.373002+00	broken		shop	order-17	j	1	\\x8c913222ddf603dc	\N
c38d82b0-5129-ff38-4c2c-dc8cecec754a	\N	57345	2027-01-04 03:20:45.445461+00	broken		shop	order-29	j	1	\\x8c913222ddf603dc	\N
8c2e3b7f-4d8a-9b89-1605-604de0f4ab45	\N	49153	2027-01-04 03:20:45.387318+00	broken		shop	order-18	j	1	\\x8c913222ddf603dc	\N
1bd062b0-5fd3-550f-4a80-9efc9c66ef42	\N	55297	2027-01-04 03:20:45.432484+00	broken		shop	order-25	j	1	\\x8c913222ddf603dc	\N
66f46be5-cb0b-ef62-b7d8-3070fafdd3f1	\N	55298	2027-01-04 03:20:45.432484+00	broken		shop	order-26	j	1	\\x8c913222ddf603dc	\N
24c79d0b-2429-7ed3-0d2d-2365ab53408b	\N	55299	2027-01-04 03:20:45.432484+00	broken		shop	order-27	j	1	\\x8c913222ddf603dc	\N
4bcf324f-65c0-8af9-d453-48345bde3f20	\N	44033	2027-01-04 03:20:45.3717+00	broken		shop	order-13	j	1	\\x8c913222ddf603dc	\N
af39232f-fa86-7372-a326-c2c718e3e7a2	\N	56321	2027-01-04 03:20:45.429974+00	broken		shop	order-23	j	1	\\x8c913222ddf603dc	\N
19416f1b-3aec-d6f9-1675-0581ae5caf82	\N	45057	2027-01-04 03:20:45.360663+00	broken		shop	order-16	j	1	\\x8c913222ddf603dc	\N
47145e87-fcde-bf8c-69ca-2da7756c26a5	\N	51201	2027-01-04 03:20:45.423088+00	broken		shop	order-22	j	1	\\x8c913222ddf603dc	\N
2356a3df-7e71-c758-6ad6-4e61cc154448	\N	52225	2027-01-04 03:20:45.394133+00	broken		shop	order-19	j	1	\\x8c913222ddf603dc	\N
20f7de90-d502-3cbf-e16a-76ffb43f757d	\N	46081	2027-01-04 03:20:45.37532+00	broken		shop	order-12	j	1	\\x8c913222ddf603dc	\N
ff2829a7-4d96-a7a4-0652-c0799345784d	\N	54273	2027-01-04 03:20:45.430999+00	broken		shop	order-24	j	1	\\x8c913222ddf603dc	\N
8a29522e-def3-acde-e754-cd366ffa81e0	\N	47105	2027-01-04 03:20:45.375064+00	broken		shop	order-14	j	1	\\x8c913222ddf603dc	\N
ea67bb83-e317-2cb8-efed-fc51ce21926d	\N	58369	2027-01-04 03:20:45.443644+00	broken		shop	order-28	j	1	\\x8c913222ddf603dc	\N
3a4d9133-f54e-2cb3-86de-500bd75b5207	\N	53249	2027-01-04 03:20:45.410192+00	broken		shop	order-20	j	1	\\x8c913222ddf603dc	\N
295f68e0-ef6c-20cf-d1b7-96b3bd1d381c	\N	50177	2027-01-04 03:20:45.417445+00	broken		shop	order-21	j	1	\\x8c913222ddf603dc	\N
0c3a2a0d-e54e-87ce-ccf1-a66fd86d53e8	\N	59394	2027-01-04 03:20:46.297766+00	tenants@tenant_9	9	shop	9-second	j	1	\\x8c913222ddf603dc	\N
45615360-587e-7712-3e89-0015399e19e7	\N	59393	2027-01-04 03:20:46.297766+00	tenants@tenant_9	9	shop	9-first	j	1	\\x8c913222ddf603dc	\N
d654c71f-4d6b-b276-9903-55ce618182bd	\N	60417	2027-01-04 03:20:46.400254+00	archive		shop	h-1	j	1	\\x8c913222ddf603dc	\N
6df569e7-a742-f8f6-3abb-ca5a3aba3f58	\N	61441	2027-01-04 03:20:46.401829+00	archive		shop	h-2	j	1	\\x8c913222ddf603dc	\N
6a301c50-19e1-ff03-b2d5-a50df5536635	2027-01-04 03:20:46.416122+00	\N	\N	balances@1		shop	h-2	j	1	\\x8c913222ddf603dc	\N
6641bd78-ae87-cd7a-f5f7-524b8c129b10	2027-01-04 03:20:46.416072+00	\N	\N	balances@1		shop	h-1	j	1	\\x8c913222ddf603dc	\N
ccff8aff-dca9-cf11-b835-afbe2e3d4ed9	2027-01-04 03:20:46.537506+00	\N	\N	balances@2		shop	h-1	j	1	\\x8c913222ddf603dc	\N
efd7a1a6-55b4-ab33-4202-5fbc484ed8d1	2027-01-04 03:20:46.539318+00	\N	\N	balances@2		shop	h-2	j	1	\\x8c913222ddf603dc	\N
7ee37739-83cd-4cbe-5f6d-72ca8ba4566d	\N	62465	2027-01-04 03:20:46.620536+00	private		shop	erased	j	1	\\x36e96c62633613d6f8e98943830ed5c5	\N
cadb5e58-d51f-ff75-5cdf-2cf7f446fdd1	2027-01-04 03:20:52.516179+00	\N	\N	dunning		shop	changes	j	1	\\x8c913222ddf603dc	\N
0798c7a9-fefd-aad1-fb8c-05d3df15a1d1	2027-01-04 03:20:53.883444+00	\N	\N	ledger		shop	good	j	1	\\x15ae8df8f8bce1b1	\N
2f017239-2e57-287f-c812-edcf890e6e6e	\N	76801	2027-01-04 03:20:53.901389+00	ledger		shop	fraud	j	1	\\x8a0d36065452b8a1	\N
df5b29df-e1be-4c91-2c2c-e32df9591d36	\N	108545	2027-01-04 03:20:57.623487+00	stall		stripe	paused-2	j-/pending_webhooks	1	\\x61ddf0ac0d8bba09	\N
ef8b3996-3e7e-9f3d-d2c3-4e61c605cb43	2027-01-04 03:20:54.056997+00	\N	2027-01-04 03:20:53.920799+00	ledger		shop	typo	j	1	\\xca649eb7071139a4	\N
3110c286-d943-ab67-1ba0-933187a5fb97	2027-01-04 03:20:54.108154+00	\N	\N	books		shop	renamed	j	1	\\x8c913222ddf603dc	\N
6945c1f1-ccbf-d549-d186-97c5de45a645	2027-01-04 03:20:54.271083+00	\N	\N	ledger-view		shop	good	j	1	\\x15ae8df8f8bce1b1	\N
6d77f8e6-007a-9e32-855f-9e1b37a4f7a5	\N	79873	2027-01-04 03:20:54.28911+00	ledger-view		shop	typo	j	1	\\xca649eb7071139a4	history.ndjson@54
2ed96187-e736-0802-41df-7bab0ff56926	2027-01-04 03:20:54.472427+00	\N	2027-01-04 03:20:54.371765+00	typos		shop	typo	j	1	\\x8c913222ddf603dc	\N
ea02591e-872e-5f44-69f7-391b83438229	\N	84993	2027-01-04 03:20:54.608644+00	builds		github|12	failed	j	1	\\xdd7f094f716db8c9	\N
71b7ab45-3152-addf-c585-cc551c5fd00e	2027-01-04 03:20:54.630628+00	\N	\N	invoices		stripe	evt_first	j-/pending_webhooks	1	\\x4c6a9311a2716ec2	\N
574fbcf7-b16f-e890-dbbf-74133df68385	\N	87041	2027-01-04 03:20:55.637411+00	invoices		stripe	evt_second	j-/pending_webhooks	1	\\x1689f6a9edafaf87	\N
9452e8de-16bd-900b-e6e2-a84ecc2413de	\N	88065	2027-01-04 03:20:55.658685+00	invoices		stripe	evt_third	j-/pending_webhooks	1	\\x6bf9685870cf76e2	\N
3c5694b8-507a-6f40-053d-5e927da9603f	2027-01-04 03:20:55.797047+00	\N	2027-01-04 03:20:55.709315+00	nightly		shop	report	j	1	\\x8c913222ddf603dc	\N
8ef645e0-a355-d30a-28c4-6e97b6b854b1	2027-01-04 03:20:55.87683+00	\N	\N	till	acme	shop	acme-paid	j	1	\\x8c913222ddf603dc	\N
27d359ea-9903-5caf-ebce-d9009c65a12d	2027-01-04 03:20:55.905098+00	\N	\N	till	bolt	shop	bolt-paid	j	1	\\x8c913222ddf603dc	\N
e6ec5852-4a4b-d82d-9a2e-6888ac4eaf32	\N	92161	2027-01-04 03:20:55.931326+00	till	cord	shop	bad-refund	j	1	\\x8c913222ddf603dc	\N
d52031ae-a386-2c19-8942-64633162e35d	\N	93185	2027-01-04 03:20:56.096282+00	till	dune	shop	refund	j	1	\\x8c913222ddf603dc	\N
80bacd2b-5353-25ff-f74c-8a962fe6395e	\N	94209	2027-01-04 03:20:56.103006+00	till	echo	shop	payment	j	1	\\x8c913222ddf603dc	\N
61ffd1c8-aa27-e0ff-a1a8-1eea4614ffee	\N	95233	2027-01-04 03:20:56.148928+00	deploys		github|12	refused	j	1	\\x6a09e6673b67ae85	\N
4734825e-4cd8-1340-4d15-15ed9bb72afa	2027-01-04 03:20:56.200884+00	\N	\N	kiosk		stripe	evt_applied	j-/pending_webhooks	1	\\xc176106f6561903a	\N
74cf066c-81fd-c7f7-7d89-0ac29e16c479	2027-01-04 03:20:56.240934+00	\N	\N	kiosk		github	push-applied	j	1	\\xec442c9dee1ab80d	\N
3abb4231-f35e-d443-5f24-e047bc561f94	2027-01-04 03:20:56.256599+00	\N	\N	kiosk		kiosk.myshopify.com	order-applied	j	1	\\x1f16890fbe2700c7	\N
658c6c46-6bf7-40f2-6b67-6d5e16160944	2027-01-04 03:20:56.263486+00	\N	\N	kiosk		shop	invoice-1	j	1	\\x8c913222ddf603dc	\N
57cbfd98-bd78-3508-11e5-a63be2cecbf0	2027-01-04 03:20:56.309045+00	\N	\N	kiosk		stripe	evt_ignored	j-/pending_webhooks	(ignored)	\\xcef4890681ea7843	\N
51770285-68b8-e13d-4f73-b3cbc4a9e45b	\N	97281	2027-01-04 03:20:56.381898+00	kiosk		kiosk.myshopify.com	order-refused	j	1	\\x12030d03ce9b5c3a	\N
1dc2a39e-44cd-729b-a53c-d9c468548f8b	\N	98305	2027-01-04 03:20:56.465843+00	kiosk		github	from-code	j	1	\\x8c913222ddf603dc	\N
57c9d8e5-fd0c-d628-5091-bbe89317054a	\N	99329	2027-01-04 03:20:56.550507+00	kiosk		stripe	evt_failed	j-/pending_webhooks	1	\\x422bf96b72002cce	\N
fe371e48-5c71-55fc-29a2-a55762b7326e	\N	100353	2027-01-04 03:20:56.582458+00	kiosk		github	push-failed	j	1	\\xec442c9dee1ab80d	\N
d50bc45c-8802-9811-e91c-335c4a860b2f	2027-01-04 03:20:56.596804+00	\N	\N	bazaar		shop	sale-kept	j	1	\\x8c913222ddf603dc	\N
3c6462e6-f484-026d-9175-681b6e3a674d	2027-01-04 03:20:56.616192+00	\N	\N	bazaar		shop	sale-erased	j	1	\\x8c913222ddf603dc	\N
0ec5f435-3dd2-71d7-39a9-a23e37f836b3	2027-01-04 03:20:56.63616+00	\N	\N	bazaar		stripe	evt_skipped	j-/pending_webhooks	(ignored)	\\xf74c0e5c2a5b497b	\N
e4ca833c-8977-7fbd-594a-fd62fa76a919	\N	103425	2027-01-04 03:20:56.786766+00	bazaar		stripe	evt_repeated	j-/pending_webhooks	1	\\x66e633849c59fbb0	\N
e6f39fa5-aa9f-2de7-f32f-211b66ea0958	\N	104449	2027-01-04 03:20:56.828712+00	bazaar		stripe	evt_given_up	j-/pending_webhooks	1	\\x37f3a8d563e6b5d4	\N
d90b0adf-a698-ec96-f8e2-c90f721e1123	\N	105473	2027-01-04 03:20:57.085752+00	bazaar		kiosk.myshopify.com	paused-1	j	1	\\xba5f3583c88c8430	\N
f8aaf2bd-d81b-783b-ce3c-185e772677c9	\N	106497	2027-01-04 03:20:57.112387+00	bazaar		kiosk.myshopify.com	paused-2	j	1	\\x7889e84de63a29c0	\N
3b7d60e1-8c96-3013-4035-971e0db62e21	2027-01-04 03:20:57.515339+00	\N	\N	stall		stripe	unstored-1	j-/pending_webhooks	1	\\x17939f363a324427	\N
a4ce75b7-f3aa-bb4a-f001-75d3133356de	\N	107521	2027-01-04 03:20:57.554679+00	stall		stripe	paused-1	j-/pending_webhooks	1	\\xa3b33de2efde1479	\N
6f4b4f3e-7c35-d86e-9306-4431fcd68606	\N	109569	2027-01-04 03:20:57.721864+00	stall		stripe	abandoned-1	j-/pending_webhooks	1	\\x67416d43fc4309b9	\N
3b21a3e5-87a2-e443-0267-bc2b30ac16aa	\N	110593	2027-01-04 03:20:57.773886+00	stall		stripe	abandoned-b-1	j-/pending_webhooks	1	\\x04a247f46a4bc71c	\N
eab7a3ac-d885-42f1-7434-044627ff216a	\N	111617	2027-01-04 03:20:57.813568+00	stall		stripe	exhausted-1	j-/pending_webhooks	1	\\xa3f014a57487d0b5	\N
9cce80fb-5d4e-9efd-aff5-1280c8d79598	\N	112641	2027-01-04 03:20:57.844707+00	stall		stripe	copied-1	j-/pending_webhooks	1	\\x02ae467a359fd389	\N
e32b603d-1e85-e68f-a489-e21a6d7935f6	\N	113665	2027-01-04 03:20:57.877993+00	stall		stripe	deferred-1	j-/pending_webhooks	1	\\xe02db8b1751c87e1	\N
a93866db-e3af-a7d0-756b-7e85c011456a	\N	114689	2027-01-04 03:20:57.891363+00	stall		stripe	failing-1	j-/pending_webhooks	1	\\xa8ab49edec113763	\N
1b47e9d3-b106-fc56-dc60-790ab42090e1	\N	115713	2027-01-04 03:20:57.906221+00	stall		stripe	overtaken-1	j-/pending_webhooks	1	\\x97d66e610f8e54c9	\N
d8e276c6-48ef-1196-6f5d-5de0d53a2682	2027-01-04 03:21:10.877728+00	\N	\N	stall		stripe	failing-2	j-/pending_webhooks	1	\\x0094aaddf83cf17d	\N
a6a28da7-346e-c51f-09db-d771e05efafe	2027-01-04 03:21:10.987475+00	\N	2027-01-04 03:21:10.897609+00	stall		stripe	overtaken-2	j-/pending_webhooks	1	\\xf8c62e10333fd1aa	\N
1a0c95d9-6cbe-226f-854d-b6fac32a46f4	\N	117761	2027-01-04 03:21:11.125256+00	stall		stripe	outage-1	j-/pending_webhooks	1	\\x0ea425355b7ab5c4	\N
393ed493-0613-9ee5-13d8-35dd5434663e	\N	118785	2027-01-04 03:21:11.134182+00	stall		stripe	outage-2	j-/pending_webhooks	1	\\xcba8ccbad468ce70	\N
ee2405ff-a0ca-3a26-4be3-147102ec733a	\N	119809	2027-01-04 03:21:11.152871+00	stall		stripe	broken-a-1	j-/pending_webhooks	1	\\x4bbf659265a243c3	\N
6e595beb-ffdc-2e8b-b715-9efe63c06e78	\N	120833	2027-01-04 03:21:11.186321+00	stall		stripe	broken-b-1	j-/pending_webhooks	1	\\x535a406370886e0e	\N
c5a7b390-a3ba-6889-f4c8-7f3698fe3204	\N	121857	2027-01-04 03:21:11.217078+00	stall		stripe	broken-c-1	j-/pending_webhooks	1	\\xb33aa96846f067fe	\N
dcae3d9d-9061-0285-ca6d-70f379df0945	\N	122881	2027-01-04 03:21:11.241407+00	stall		stripe	broken-1	j-/pending_webhooks	1	\\x9eb758f2ceb780e2	\N
74d9231c-81c9-3d9e-4c90-4ff624080367	2027-01-04 03:21:12.308153+00	\N	\N	depot		shop	wrong	j	1	\\x8c913222ddf603dc	\N
a1181111-5536-6648-7be9-fc7016c31b56	\N	123905	2027-01-04 03:21:11.251065+00	stall		stripe	broken-2	j-/pending_webhooks	1	\\xa30a1b583a4058c4	\N
90ca51f9-b171-00e5-4ec9-f2091fd4502a	2027-01-04 03:21:12.286718+00	\N	\N	depot		shop	right	j	1	\\x8c913222ddf603dc	\N
e7ef92f3-a14e-9817-68e2-e4deda3ea621	\N	128001	2027-01-04 03:21:13.346698+00	places		shop	thrown	j	1	\\x8c913222ddf603dc	\N
2b164f32-dbaa-408c-33c0-51f7d21f7a2b	\N	129025	2027-01-04 03:21:13.40754+00	counter		stripe	a-paid-1	j-/pending_webhooks	1	\\x1a4a8582f0970d2c	\N
e12588a9-fa86-a22c-2664-7c7646516828	\N	132097	2027-01-04 03:21:13.449924+00	counter		stripe	b-paid-1	j-/pending_webhooks	1	\\x46719cb8b9978d6c	\N
e362f601-3e92-b350-edf8-f564abb1cdb4	2027-01-04 03:21:13.518165+00	\N	2027-01-04 03:21:13.4374+00	counter		stripe	a-voided-3	j-/pending_webhooks	1	\\xae178b786c0514e0	\N
12ebb58d-4c04-7525-6649-880dc4086d7e	2027-01-04 03:21:13.522854+00	\N	2027-01-04 03:21:13.463835+00	counter		stripe	b-paid-3	j-/pending_webhooks	1	\\x1bce370bf08db7b4	\N
6495b0c6-634f-46d8-3e59-947f44214616	2027-01-04 03:21:14.33581+00	\N	\N	courier		shop	known	j	1	\\x8c913222ddf603dc	\N
d2f5ca83-f3f6-9b8b-398b-3bb3113d07af	\N	126977	2027-01-04 03:21:12.317642+00	depot		shop	waits	j	1	\\x8c913222ddf603dc	parcels
fe539744-7db0-3fd1-89b5-768b75577557	2027-01-04 03:21:13.57038+00	\N	\N	courier		shop	delivered	j	1	\\x5db974a073eef546	\N
3df24eac-99b1-0be8-375e-f2433dc35c6e	2027-01-04 03:21:13.579209+00	\N	\N	courier		shop	withdrawn	j	1	\\x1b474a291aee908f	\N
bb23d2c0-eb62-26d0-a41c-3ec38ec57ccf	2027-01-04 03:21:13.583317+00	\N	\N	courier		shop	stopped	j	1	\\xf5b1ba93187c8997	\N
74937740-109d-925c-fd0f-f0fe47673067	2027-01-04 03:21:13.590996+00	\N	\N	courier		shop	refused	j	1	\\x569d2948a5f904fa	\N
ccba5577-7ca0-2a99-2669-1cc293c58da1	2027-01-04 03:21:13.594672+00	\N	\N	courier		shop	unanswered	j	1	\\xd306fcb66bd08eab	\N
b5e45748-bf3a-6ddf-2bfb-66f4a18f8c2e	2027-01-04 03:21:13.611303+00	\N	\N	courier		shop	late	j	1	\\x5c055ad1fe3c2888	\N
892ca593-d063-eac8-32bd-b1da58d3ab89	2027-01-04 03:21:13.620732+00	\N	\N	courier		shop	perishable	j	1	\\x495896542f78e3ce	\N
d2f05e31-b24d-e5aa-a2bc-e68618d1a1c1	2027-01-04 03:21:13.627317+00	\N	\N	courier		shop	withdrawal	j	1	\\xfd60c459d03b66a8600f5c72ca868c83	\N
eb27b028-e847-e577-464a-d3d9264f9bd9	2027-01-04 03:21:14.450295+00	\N	\N	courier		shop	shipped	j	1	\\x6365438dc6183c0c	\N
fb42971a-5fbb-75be-b186-2b969ade0b40	\N	130049	2027-01-04 03:21:13.428832+00	counter		stripe	a-paid-2	j-/pending_webhooks	1	\\xeb8056cb4d9d7f5c	\N
f5cfcdae-1580-cd3f-fda0-376eed01f72c	2027-01-04 03:21:13.954873+00	\N	\N	courier		shop	jane	j	1	\\xd379149d36d86f50	\N
e2512c43-8eb8-5b63-77ba-dcff6f6a96aa	2027-01-04 03:21:13.97837+00	\N	\N	courier		shop	john	j	1	\\xc756a01b6f61a41b	\N
3625a5c4-7973-c615-86e5-e5a177d3ab17	2027-01-04 03:21:14.36337+00	\N	\N	courier		shop	unknown	j	(ignored)	\\x8c913222ddf603dc	\N
43c92d71-74b4-6d8d-b14e-0642683b98f3	2027-01-04 03:21:14.396946+00	\N	\N	scans		shop	small-1	j	1	\\x8c913222ddf603dc	\N
c9a0bfc0-4710-949e-5c8a-e6d028a8a46b	2027-01-04 03:21:14.438036+00	\N	\N	courier		shop	packed	j	1	\\x4da4db7fce8b4b8e	\N
\.


--
-- Data for Name: message_closed; Type: TABLE DATA; Schema: inbox; Owner: -
--

COPY inbox.message_closed (digest, processed_at, "position", stored_at, consumer, tenant, producer, message_id, fingerprint_mode, handler_version, fingerprint, origin) FROM stdin;
1f6fcd32-c00b-1809-8749-e49bc3298c4a	2027-01-04 03:20:34.931704+00	\N	\N	windowed		shop	closed-1	j	1	\\x8c913222ddf603dc	\N
e3820f56-27a0-7584-df85-ef1ca0410fdb	2027-01-04 03:20:38.042499+00	\N	\N	windowed		shop	closed-2	j	1	\\x8c913222ddf603dc	\N
\.


--
-- Data for Name: migration; Type: TABLE DATA; Schema: inbox; Owner: -
--

COPY inbox.migration (version, name, oldest_release, applied_at) FROM stdin;
1	baseline	0.1.0	2027-01-04 03:20:34.273829+00
2	managed-servers	0.1.0	2027-01-04 03:20:34.286996+00
3	restores	0.1.0	2027-01-04 03:20:34.319871+00
4	delivery-count	0.1.0	2027-01-04 03:20:34.322611+00
5	repaired-bodies	0.1.0	2027-01-04 03:20:34.325863+00
6	routes	0.1.0	2027-01-04 03:20:34.35192+00
7	incidents	0.1.0	2027-01-04 03:20:34.360575+00
8	quick-claims	0.1.0	2027-01-04 03:20:34.362933+00
9	failing-rows	0.1.0	2027-01-04 03:20:34.365448+00
10	awaited-messages	0.1.0	2027-01-04 03:20:34.369317+00
11	effect-keys	0.1.0	2027-01-04 03:20:34.376392+00
12	one-worker	0.1.0	2027-01-04 03:20:34.379331+00
13	lasting-decisions	0.1.0	2027-01-04 03:20:34.436358+00
14	cancellations	0.1.0	2027-01-04 03:20:34.506608+00
15	rate-limits	0.1.0	2027-01-04 03:20:34.519984+00
16	reread	0.1.0	2027-01-04 03:20:34.527076+00
17	worker-health	0.1.0	2027-01-04 03:20:34.5292+00
18	shard-moves	0.1.0	2027-01-04 03:20:34.534354+00
19	no-jit	0.1.0	2027-01-04 03:20:34.55725+00
20	breakers	0.1.0	2027-01-04 03:20:34.562359+00
21	major-upgrades	0.1.0	2027-01-04 03:20:34.567102+00
22	passed-tenants	0.1.0	2027-01-04 03:20:34.577328+00
23	moving-rates	0.1.0	2027-01-04 03:20:34.588109+00
24	declared-routes	0.1.0	2027-01-04 03:20:34.594172+00
25	effects-without-tenant	0.1.0	2027-01-04 03:20:34.596774+00
26	cheap-effects	0.1.0	2027-01-04 03:20:34.602957+00
27	route-traffic	0.1.0	2027-01-04 03:20:34.609052+00
28	steady-plans	0.1.0	2027-01-04 03:20:34.647931+00
29	webhook-copies	0.1.0	2027-01-04 03:20:34.650139+00
30	history	0.1.0	2027-01-04 03:20:34.66756+00
31	part-pauses	0.1.0	2027-01-04 03:20:34.672002+00
32	open-transactions	0.1.0	2027-01-04 03:20:34.679491+00
33	turning-away	0.1.0	2027-01-04 03:20:34.681112+00
34	quarantined-copies	0.1.0	2027-01-04 03:20:34.682348+00
35	replay-command	0.1.0	2027-01-04 03:20:34.68383+00
36	rare-history	0.1.0	2027-01-04 03:20:34.686553+00
37	waiting-keys	0.1.0	2027-01-04 03:20:34.688456+00
38	functions-0.8.0	0.1.0	2027-01-04 03:20:34.701948+00
39	webhook-states	0.1.0	2027-01-04 03:20:34.703558+00
40	functions-0.9.0	0.1.0	2027-01-04 03:20:34.724302+00
41	effect-history	0.1.0	2027-01-04 03:20:34.744817+00
42	cancelled-by	0.1.0	2027-01-04 03:20:34.746125+00
43	resend-decisions	0.1.0	2027-01-04 03:20:34.748789+00
44	functions-0.10.0	0.1.0	2027-01-04 03:20:34.784908+00
\.


--
-- Data for Name: paid_out; Type: TABLE DATA; Schema: inbox; Owner: -
--

COPY inbox.paid_out (key, producer) FROM stdin;
"transfer"	shop
"sha256-92c183046eb38a783e1c07e43407effe"	acme%7Cshop
\.


--
-- Data for Name: paid_twins; Type: TABLE DATA; Schema: inbox; Owner: -
--

COPY inbox.paid_twins (key, producer) FROM stdin;
"payout"	shop
"sha256-f473ec7c97422b76d44b2896dd6fe5e7"	refunds
\.


--
-- Data for Name: parked_key; Type: TABLE DATA; Schema: inbox; Owner: -
--

COPY inbox.parked_key (queue, tenant, message_key, slot, due_at) FROM stdin;
queue	acme	a	49	2027-01-04 03:23:55.04091+00
queue	acme	b	32	infinity
>mail		failed	24	2027-01-04 03:20:44.980561+00
>mail		refused	31	2027-01-04 03:20:44.220784+00
routed		k	45	2027-01-04 03:23:54.786067+00
broken		k0	32	2027-01-04 03:20:45.706929+00
broken		k2	16	2027-01-04 03:23:06.216332+00
broken		k1	20	2027-01-04 03:20:45.820535+00
broken		k3	11	2027-01-04 03:24:41.284396+00
broken		k6	0	2027-01-04 03:24:11.085895+00
broken		k5	57	2027-01-04 03:23:43.998731+00
broken		k7	31	2027-01-04 03:24:11.305935+00
broken		k8	49	2027-01-04 03:23:03.220299+00
broken		k9	61	2027-01-04 03:24:34.41886+00
broken		k11	57	2027-01-04 03:24:27.97706+00
broken		k4	47	2027-01-04 03:23:23.384604+00
broken		k10	62	2027-01-04 03:22:53.95272+00
broken		k13	2	2027-01-04 03:23:31.209992+00
broken		k12	42	2027-01-04 03:24:05.502067+00
broken		k14	52	2027-01-04 03:24:19.3379+00
\.


--
-- Data for Name: quarantine; Type: TABLE DATA; Schema: inbox; Owner: -
--

COPY inbox.quarantine (id, "position", digest, status, first_failed_at, last_failed_at, attempts, deliveries, payload_bytes, queue, tenant, producer, message_id, message_key, message_type, raw_identity, fingerprint, fingerprint_mode, code, error, error_shape, error_group, handler_version, previous_id, decision_id, decided_at, repaired_digest, repaired_fingerprint, repaired_mode, original_headers, original_payload, original_key_id, repaired_headers, repaired_payload, repaired_key_id, delivery_fingerprint, reread_by, reread_as, failed_deliveries) FROM stdin;
1	1025	699c27a9-9f2a-ebd0-98bc-982998af1696	open	2027-01-04 03:20:43.49721+00	2027-01-04 03:20:43.49721+00	1	1	19	queue	acme	shop	b-1	b	\N	\N	\\x8c913222ddf603dc	j	handler-rejected	no such account	no such account	0907040bdbd0998d	1	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N
2	3073	c9d71e9e-00e9-8ae4-a3ea-1745af4f61d0	open	2027-01-04 03:20:43.636865+00	2027-01-04 03:20:43.636865+00	1	1	19	desk	acme	shop	open	k	paid	\N	\\x8c913222ddf603dc	j	handler-rejected	no such account	no such account	0907040bdbd0998d	1	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N
6	7169	c0d641df-fe7a-ff37-a9b7-c9d68afd00da	open	2027-01-04 03:20:43.787208+00	2027-01-04 03:20:43.787208+00	0	1	13	desk		shop	conflict	\N	\N	\N	\\xc4fa5f866b3e886f	j	payload-conflict	A message with this id and another payload came first. That one keeps the id. This one did not run.	A message with this id and another payload came first. That one keeps the id. This one did not run.	6c38055c15b57e21	1	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N
7	8193	\N	open	2027-01-04 03:20:43.806393+00	2027-01-04 03:20:43.806393+00	0	1	5	desk	\N	\N	\N	\N	\N	{"producer":"shop","id":""}	\\x745677f0e14bf1bdd94d58d88fcdf6b7	b	no-identity	The message has no id ("").	The message has no id ("…").	a5b1ebc8ff94ea0c	1	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N
3	4097	3af9ef71-513e-fd37-8cc3-a415902ee7f7	retried	2027-01-04 03:20:43.661956+00	2027-01-04 03:20:43.661956+00	1	1	19	desk		shop	retried	\N	\N	\N	\\x8c913222ddf603dc	j	handler-rejected	no such account	no such account	0907040bdbd0998d	1	\N	3	2027-01-04 03:20:43.865465+00	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N
5	6145	3281fd6f-a7d3-e222-9ed1-dd23ec103c81	discarded	2027-01-04 03:20:43.728352+00	2027-01-04 03:20:43.728352+00	1	1	19	desk		shop	discarded	\N	\N	\N	\\x8c913222ddf603dc	j	handler-rejected	no such account	no such account	0907040bdbd0998d	1	\N	4	2027-01-04 03:20:43.896525+00	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N
4	5121	d1a90927-d9a0-3338-412d-6b39db13c750	repaired	2027-01-04 03:20:43.686448+00	2027-01-04 03:20:43.686448+00	1	1	19	desk		shop	repaired	\N	\N	\N	\\x8c913222ddf603dc	j	handler-rejected	no such account	no such account	0907040bdbd0998d	1	\N	5	2027-01-04 03:20:43.933298+00	d1a90927-d9a0-3338-412d-6b39db13c750	\\xe450ef4df6f65e2c	j	{}	\\x7b22616d6f756e74223a352c226174223a317d	\N	{}	\\x7b22616d6f756e74223a31327d	\N	\N	\N	\N	\N
8	11265	7586bdce-bd43-5f0f-4a0a-2ab5a3c6cea2	open	2027-01-04 03:20:43.992476+00	2027-01-04 03:20:43.992476+00	1	1	8	cards		shop	card-open	\N	\N	\N	\\xded6c02a4bc1fb712f3b71efcb883ad5	j	handler-rejected	sealed-text:test:AVQJJTzFjc09jeZ2hmeBL8cRPNnRYhLV3M/Z+DK6AgzwiNwUNze7w1dEW2dB/kLyYJnOOsx/T328jzc6W2NIpQ6gKtqWa57pQMTEPOuZFcLLniC3idU1Y7k=	sealed-text:test:AStCvGAqVib2qGGgb0D/IswTPR5zpCN1eONnF00AROe1MH1lY16vzLuK8cY=	0907040bdbd0998d	1	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N
9	15361	d8f13a26-d6e7-0c38-b573-7d70564a3fe5	open	2027-01-04 03:20:44.20869+00	2027-01-04 03:20:44.215246+00	1	1	12	>mail		shop	refused	refused	\N	\N	\\x7e84cbf0f7a7c92c037058665d66152f	b	destination-refused	no such address	no such address	0f3260869175ee80		\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N
10	24577	b288e2b8-40ac-3d14-c135-cea21ceffd2b	open	2027-01-04 03:20:44.797723+00	2027-01-04 03:20:44.797723+00	1	1	19	routed		shop	dispute-1	\N	\N	\N	\\x8c913222ddf603dc	j	handler-rejected	no such account	no such account	0907040bdbd0998d	1	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N
11	62465	7ee37739-83cd-4cbe-5f6d-72ca8ba4566d	discarded	2027-01-04 03:20:46.625174+00	2027-01-04 03:20:46.625174+00	1	1	0	private		shop	erased	\N	\N	\N	\\x36e96c62633613d6f8e98943830ed5c5	j	handler-rejected	erased	erased	0907040bdbd0998d	1	\N	11	2027-01-04 03:20:46.664123+00	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N
12	63489	f36fa6e4-787d-2075-236a-770c72b698dc	retried	2027-01-04 03:20:46.755487+00	2027-01-04 03:20:46.764521+00	1	1	12	>sms		shop	sms-retried	\N	\N	\N	\\x7e84cbf0f7a7c92c037058665d66152f	b	destination-refused	no such number	no such number	351e1f95aa427e00		\N	12	2027-01-04 03:20:46.826236+00	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N
13	64513	c6a1907a-25ee-6d90-9918-c6d4314b6951	discarded	2027-01-04 03:20:46.755723+00	2027-01-04 03:20:46.764758+00	1	1	12	>sms		shop	sms-discarded	\N	\N	\N	\\x7e84cbf0f7a7c92c037058665d66152f	b	destination-refused	no such number	no such number	351e1f95aa427e00		\N	13	2027-01-04 03:20:46.85222+00	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N
16	79873	6d77f8e6-007a-9e32-855f-9e1b37a4f7a5	open	2027-01-04 03:20:54.301052+00	2027-01-04 03:20:54.301052+00	1	1	29	ledger-view		shop	typo	\N	\N	\N	\\xca649eb7071139a4	j	handler-rejected	This message was repaired for the original consumer, or was discarded there before its id could be read, or was repaired here under another id. Decide the same here, or retry it to apply it as it is.	This message was repaired for the original consumer, or was discarded there before its id could be read, or was repaired here under another id. Decide the same here, or retry it to apply it as it is.	de1a393e47037cd2	1	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N
17	80897	2ed96187-e736-0802-41df-7bab0ff56926	repaired	2027-01-04 03:20:54.375212+00	2027-01-04 03:20:54.375212+00	1	1	19	typos		shop	typo	\N	\N	\N	\\x8c913222ddf603dc	j	handler-rejected	no such account	no such account	0907040bdbd0998d	1	\N	18	2027-01-04 03:20:54.413138+00	2ed96187-e736-0802-41df-7bab0ff56926	\\xe450ef4df6f65e2c	j	{}	\\x7b22616d6f756e74223a352c226174223a317d	\N	{}	\\x7b22616d6f756e74223a31327d	\N	\N	\N	\N	\N
19	83969	\N	open	2027-01-04 03:20:54.530454+00	2027-01-04 03:20:54.530454+00	0	1	12	decoded	\N	\N	\N	k	\N	{"tenant":"acme"}	\\x797fdcb04211a6f17ec27ae99bc60277	b	malformed	sealed-text:test:AQZxXfKHn/d23rCeGMIuc7cdY5pljU0dkkgOAFo9vTBkbifT/MvvZvr10ciHBsXmUHJSK14aCaDIubwrcug2FUmA1KUeO60O9vLrnwirUwl5cBeDDok+w4Sz4/NmGxl7	sealed-text:test:Aat/tHY/2tSRYcGTyElUVAfRbVFNYmciWo5ZpKXu13FRm0rO9RWEpmQSBktmx/kuyZXHLKAkACWRi9yan5Td5X6HKlaEW8kJmLJ65bD2kk1JMyxDffF5XP4RPoc41fXF	17f170975103294f	1	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\\x797fdcb04211a6f17ec27ae99bc60277	\N	\N	\N
18	82945	\N	open	2027-01-04 03:20:54.51466+00	2027-01-04 03:20:54.51466+00	0	1	12	decoded	\N	\N	\N	k	\N	{"tenant":"acme"}	\\x797fdcb04211a6f17ec27ae99bc60277	b	malformed	sealed-text:test:AYpeKqP5yLNiOZCQNrpEVcHe6gjmCG97cWxUNL9u5CWDX8oXE6Kxy3E6GdLPlKwS0BUBWAtvJaR3rmo7f9hkylDoWdpAtjSMy66IbCeXNGUwEe0PcIcGIYpBrUW4kseN	sealed-text:test:AY3kcFuqM9C/IGUIiQLN9jI2WJBY48cBAV+eEMtJCD28hOuNwTMf+k4PPJeIfJ8V9jG9WoArlLGdO7jgbBCrJpcxeEiHAkSC1huNWZBRREb6Pe9dkIEyrvXFIVMLI+pB	17f170975103294f	1	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\\x797fdcb04211a6f17ec27ae99bc60277	19	\N	\N
20	92161	e6ec5852-4a4b-d82d-9a2e-6888ac4eaf32	open	2027-01-04 03:20:55.936075+00	2027-01-04 03:20:55.936075+00	1	1	19	till	cord	shop	bad-refund	\N	\N	\N	\\x8c913222ddf603dc	j	handler-rejected	no such account	no such account	0907040bdbd0998d	1	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N
21	95233	61ffd1c8-aa27-e0ff-a1a8-1eea4614ffee	open	2027-01-04 03:20:56.152334+00	2027-01-04 03:20:56.152334+00	1	1	2	deploys		github|12	refused	\N	\N	\N	\\x6a09e6673b67ae85	j	handler-rejected	no such account	no such account	0907040bdbd0998d	1	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N
22	97281	51770285-68b8-e13d-4f73-b3cbc4a9e45b	open	2027-01-04 03:20:56.401016+00	2027-01-04 03:20:56.401016+00	1	1	22	kiosk		kiosk.myshopify.com	order-refused	order-refused	orders/paid	\N	\\x12030d03ce9b5c3a	j	handler-rejected	no such account	no such account	0907040bdbd0998d	1	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N
23	98305	1dc2a39e-44cd-729b-a53c-d9c468548f8b	open	2027-01-04 03:20:56.476+00	2027-01-04 03:20:56.476+00	1	1	19	kiosk		github	from-code	\N	push	\N	\\x8c913222ddf603dc	j	handler-rejected	no such account	no such account	0907040bdbd0998d	1	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N
24	111617	eab7a3ac-d885-42f1-7434-044627ff216a	open	2027-01-04 03:20:57.805935+00	2027-01-04 03:20:57.820184+00	1	1	96	stall		stripe	exhausted-1	exhausted	invoice.paid	\N	\\xa3f014a57487d0b5	j-/pending_webhooks	attempts-exhausted	not now	not now	c51d38b3355746d4	1	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N
25	109569	6f4b4f3e-7c35-d86e-9306-4431fcd68606	open	2027-01-04 03:20:57.715757+00	2027-01-04 03:21:11.093118+00	2	1	96	stall		stripe	abandoned-1	abandoned	invoice.paid	\N	\\x67416d43fc4309b9	j-/pending_webhooks	attempts-exhausted	not now	not now	c51d38b3355746d4	1	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	1
26	110593	3b21a3e5-87a2-e443-0267-bc2b30ac16aa	open	2027-01-04 03:20:57.764218+00	2027-01-04 03:21:11.097007+00	2	1	100	stall		stripe	abandoned-b-1	abandoned-b	invoice.paid	\N	\\x04a247f46a4bc71c	j-/pending_webhooks	attempts-exhausted	not now	not now	c51d38b3355746d4	1	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	1
27	128001	e7ef92f3-a14e-9817-68e2-e4deda3ea621	open	2027-01-04 03:21:13.342924+00	2027-01-04 03:21:13.352629+00	1	1	19	places		shop	thrown	\N	\N	\N	\\x8c913222ddf603dc	j	attempts-exhausted	sealed-text:test:ASxkmSUvWJioJnqBqh4LVc2u6VE3lGPV8Cagh43T/q5KuOGrviUuFcLZZB4sdd7l4mQEYO9dREq9/SV8Xf9k5iknAg1RHvXLmhY8lFCEECDu	sealed-text:test:AQEfANlLBXy2TaB64Pd1etW3XQo7IhuBXVYTx8bAlouyI1AX	c51d38b3355746d4	1	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N
28	137217	59fb66dc-7325-d304-b1d7-246b06fb9cdb	discarded	2027-01-04 03:21:13.798892+00	2027-01-04 03:21:13.802523+00	1	1	20	>couriers		courier	refused	\N	\N	\N	\\x270e78d6fdd633d93a6e1efa7456caef	b	destination-refused	sealed-text:test:ATJVfFcERiEcGg5YMyao7ZVDPDalJm7SZKip6Q/slEGXAkQ5Iivrh7LC85Q=	sealed-text:test:AZm3L/GUraOFFDZW1FxBh3uAPRK9+boGR+hOZ9H5yz3IL5CLfSHDboGD+Bs=	0f3260869175ee80		\N	30	2027-01-04 03:21:13.917446+00	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N
29	138241	551b2757-645f-657b-2165-c3af7d0f4e90	discarded	2027-01-04 03:21:13.798943+00	2027-01-04 03:21:13.802686+00	1	1	23	>couriers		courier	unanswered	\N	\N	\N	\\xb3068e5084ba74b7aa00e0effe13332b	b	attempts-exhausted	sealed-text:test:AT6l8U3ryB5QRYSiT++HVaLebAOxc560+Qk6F+gvtBMaO436oANKUoKB7aKDwxc5jf93ktH6VLw314JYyrDwsgkhyBeS1cDdFQ==	sealed-text:test:AX3pVp5kIxez/qDTiZd7RhmnxolRwQBws0atcRBXsfcNW9mxQpfAtcnzXufCE1e1oBvvu6+sN4nQeF+vpWOJkPcvSpfZhC7+Gw==	3808c81d2e38403a		\N	30	2027-01-04 03:21:13.917446+00	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N
\.


--
-- Data for Name: rate; Type: TABLE DATA; Schema: inbox; Owner: -
--

COPY inbox.rate (queue, tenant, times, counts, written) FROM stdin;
>texts		{}	{}	-1
>texts	inbox/acme	{1799032853824.486}	{2}	1799032853
>texts		{1799032853824.486}	{2}	1799032853
\.


--
-- Data for Name: replay; Type: TABLE DATA; Schema: inbox; Owner: -
--

COPY inbox.replay (id, policy, consumer, of_consumer, source, effects, handler_version, rate, resumes, decided_by, reason, started_at, seen_at, ended_at, ended, error, counts, command) FROM stdin;
1	projection	balances@2	balances@1	stored:archive	refuse	1	\N	\N	ann	version 2 counts payments	2027-01-04 03:20:46.456558+00	2027-01-04 03:20:46.586883+00	2027-01-04 03:20:46.586883+00	done	\N	{"late": 0, "stored": 0, "applied": 2, "skipped": {"stored": 0, "unknown": 0, "other-payload": 0, "other-version": 0}, "rejected": 0, "conflicts": 0, "deliveries": 2, "duplicates": 0, "superseded": 0, "effectsDropped": 0}	\N
2	rebuild	ledger-view	ledger	ndjson:history.ndjson	refuse	1	\N	\N	operator	mended	2027-01-04 03:20:54.161607+00	2027-01-04 03:20:54.353208+00	2027-01-04 03:20:54.353208+00	done	\N	{"late": 0, "stored": 0, "applied": 1, "skipped": {"stored": 1, "unknown": 0, "other-payload": 0, "other-version": 0}, "rejected": 1, "conflicts": 0, "deliveries": 2, "duplicates": 0, "superseded": 0, "effectsDropped": 0}	\N
3	projection	stall-view@1	\N	file:sales.ndjson	refuse	1	1000	\N	ann	test	2027-01-04 03:21:12.111693+00	2027-01-04 03:21:12.111694+00	\N	\N	\N	{}	inbox replay run view.mjs --projection stall-view@1 --source sales.ndjson --at-most 1 --why "..."
\.


--
-- Data for Name: replay_memory; Type: TABLE DATA; Schema: inbox; Owner: -
--

COPY inbox.replay_memory (consumer, copied_at, was_running, forgotten_to) FROM stdin;
balances@2	2027-01-04 03:20:46.579+00	f	\N
ledger-view	2027-01-04 03:20:54.345+00	f	\N
\.


--
-- Data for Name: replayed; Type: TABLE DATA; Schema: inbox; Owner: -
--

COPY inbox.replayed (digest, fingerprint, fingerprint_mode) FROM stdin;
ccff8aff-dca9-cf11-b835-afbe2e3d4ed9	\\x8c913222ddf603dc	j
efd7a1a6-55b4-ab33-4202-5fbc484ed8d1	\\x8c913222ddf603dc	j
6945c1f1-ccbf-d549-d186-97c5de45a645	\\x15ae8df8f8bce1b1	j
6d77f8e6-007a-9e32-855f-9e1b37a4f7a5	\\xca649eb7071139a4	j
\.


--
-- Data for Name: response; Type: TABLE DATA; Schema: inbox; Owner: -
--

COPY inbox.response (digest, consumer, status, payload_key_id, headers, body, answered_at) FROM stdin;
ee366b58-a701-5262-a0f6-37d08a4eaab9	api	201	\N	{":request":"POST /payments","content-type":"application/json","location":"/payments/17"}	\\x7b227061796d656e74223a31377d	2027-01-04 03:20:43.132947+00
d88b56d3-9628-7ba0-683c-4c7a4a7eafb8	results	0	\N	{}	\\x7b22696e766f696365223a31377d	2027-01-04 03:20:44.54179+00
\.


--
-- Data for Name: retention; Type: TABLE DATA; Schema: inbox; Owner: -
--

COPY inbox.retention (consumer, producer, window_ms, wanted_at, deleted_to, horizon) FROM stdin;
windowed		7776000000	infinity	-infinity	-infinity
windowed	clicks	500	infinity	2027-01-04 03:20:37.546+00	2027-01-04 03:20:37.796+00
forever		\N	2027-01-04 03:20:42.695733+00	-infinity	-infinity
by-default		2592000000	2027-01-04 03:20:42.798558+00	-infinity	-infinity
by-bytes		2592000000	2027-01-04 03:20:42.837375+00	-infinity	-infinity
by-json		2592000000	2027-01-04 03:20:42.870545+00	-infinity	-infinity
by-json-except		2592000000	2027-01-04 03:20:42.902909+00	-infinity	-infinity
stall		2592000000	2027-01-04 03:20:57.543762+00	-infinity	-infinity
stall-view@1		2592000000	2027-01-04 03:21:12.216312+00	-infinity	-infinity
hooks		2592000000	2027-01-04 03:20:43.111887+00	-infinity	-infinity
api		2592000000	2027-01-04 03:20:43.136159+00	-infinity	-infinity
meter		2592000000	2027-01-04 03:20:43.299519+00	-infinity	-infinity
queue		2592000000	2027-01-04 03:20:43.394102+00	-infinity	-infinity
depot		\N	2027-01-04 03:21:12.301943+00	-infinity	-infinity
places		2592000000	2027-01-04 03:21:13.356776+00	-infinity	-infinity
counter		2592000000	2027-01-04 03:21:13.405397+00	-infinity	-infinity
desk		2592000000	2027-01-04 03:20:43.821916+00	-infinity	-infinity
cards		2592000000	2027-01-04 03:20:43.965432+00	-infinity	-infinity
orders		2592000000	2027-01-04 03:20:44.294282+00	-infinity	-infinity
prices		2592000000	2027-01-04 03:20:44.525388+00	-infinity	-infinity
results		2592000000	2027-01-04 03:20:44.546237+00	-infinity	-infinity
routed		2592000000	2027-01-04 03:20:44.871018+00	-infinity	-infinity
moved		2592000000	2027-01-04 03:20:44.948153+00	-infinity	-infinity
paused		2592000000	2027-01-04 03:20:45.004776+00	-infinity	-infinity
resumed		2592000000	2027-01-04 03:20:45.042444+00	-infinity	-infinity
broken		2592000000	2027-01-04 03:20:45.502609+00	-infinity	-infinity
tenants@tenant_9		2592000000	2027-01-04 03:20:46.312005+00	-infinity	-infinity
tenants		2592000000	2027-01-04 03:20:46.377477+00	-infinity	-infinity
archive		2592000000	2027-01-04 03:20:46.408235+00	-infinity	-infinity
balances@1		2592000000	2027-01-04 03:20:46.43141+00	-infinity	-infinity
balances@2		2592000000	2027-01-04 03:20:46.566095+00	-infinity	-infinity
private		2592000000	2027-01-04 03:20:46.628296+00	-infinity	-infinity
awaited		2592000000	2027-01-04 03:20:52.505062+00	-infinity	-infinity
dunning		2592000000	2027-01-04 03:20:52.535644+00	-infinity	-infinity
ledger		2592000000	2027-01-04 03:20:54.017813+00	-infinity	-infinity
books		2592000000	2027-01-04 03:20:54.123831+00	-infinity	-infinity
ledger-view		2592000000	2027-01-04 03:20:54.324742+00	-infinity	-infinity
typos		2592000000	2027-01-04 03:20:54.444774+00	-infinity	-infinity
decoded		2592000000	2027-01-04 03:20:54.534162+00	-infinity	-infinity
builds		2592000000	2027-01-04 03:20:54.599647+00	-infinity	-infinity
invoices		2592000000	2027-01-04 03:20:55.646667+00	-infinity	-infinity
nightly		2592000000	2027-01-04 03:20:55.765483+00	-infinity	-infinity
till		2592000000	2027-01-04 03:20:55.996095+00	-infinity	-infinity
deploys		2592000000	2027-01-04 03:20:56.154981+00	-infinity	-infinity
kiosk		2592000000	2027-01-04 03:20:56.543473+00	-infinity	-infinity
scans		2592000000	2027-01-04 03:21:14.391526+00	-infinity	-infinity
bazaar		2592000000	2027-01-04 03:20:57.102818+00	-infinity	-infinity
courier		2592000000	2027-01-04 03:21:14.645893+00	-infinity	-infinity
\.


--
-- Data for Name: retention_guard; Type: TABLE DATA; Schema: inbox; Owner: -
--

COPY inbox.retention_guard (only_row, mark, closed_at) FROM stdin;
t	1799032837798	2027-01-04 03:20:42.277921+00
\.


--
-- Data for Name: route; Type: TABLE DATA; Schema: inbox; Owner: -
--

COPY inbox.route (consumer, source, bound, reserved) FROM stdin;
inbox-paths:4878e7dac0191937c2db0f16664c9489	435632a419ddfab50a950893b6afa8f9	f	f
meter	log:meter	t	f
queue	inbox.work	t	f
routed	queue:payments	t	f
routed	queue:refunds	t	f
routed	queue:disputes	t	f
routed	vouchers	t	t
moved	queue:v1	f	f
broken	queue:orders	t	f
tenants	queue:tenants	t	f
ledger-view	ndjson:history.ndjson	f	f
inbox-paths:118de26eb999931723969983f4831d31	7b2f4e2a69a41d4283a6d30332f372f3	f	f
invoices	stripe	t	t
nightly	inbox.work	t	f
till	payments	t	t
till	refunds	t	t
bazaar	stripe	t	t
bazaar	sales	t	t
bazaar	shopify	t	t
stall	outage	t	t
stall	failing	t	t
stall	overtaken	t	t
stall	deferred	t	t
stall	paused	t	t
stall	exhausted	t	t
stall	abandoned	t	t
stall	broken	t	t
stall	copied	t	t
stall	unstored	t	t
stall-view@1	ndjson:sales.ndjson	t	f
counter	sales	t	t
courier	orders	t	t
courier	withdrawals	t	t
courier	signups	t	t
\.


--
-- Data for Name: route_tally; Type: TABLE DATA; Schema: inbox; Owner: -
--

COPY inbox.route_tally (consumer, source, hour, outcome, messages, last_at, latest) FROM stdin;
till	payments	2027-01-04 03:00:00+00	applied	1	2027-01-04 03:20:55.893956+00	{}
till	payments	2027-01-04 03:00:00+00	taken	1	2027-01-04 03:20:55.893936+00	{}
till	refunds	2027-01-04 03:00:00+00	failed	1	2027-01-04 03:20:55.943291+00	{"2027-01-04 03:20:55.943291+00"}
till	refunds	2027-01-04 03:00:00+00	taken	1	2027-01-04 03:20:55.943267+00	{}
deploys	github	2027-01-04 03:00:00+00	failed	1	2027-01-04 03:20:56.156189+00	{"2027-01-04 03:20:56.156189+00"}
deploys	github	2027-01-04 03:00:00+00	passed	1	2027-01-04 03:20:56.127948+00	{}
deploys	github	2027-01-04 03:00:00+00	taken	1	2027-01-04 03:20:56.156173+00	{}
kiosk	stripe	2027-01-04 03:00:00+00	applied	2	2027-01-04 03:20:56.313664+00	{}
kiosk	stripe	2027-01-04 03:00:00+00	ignored	1	2027-01-04 03:20:56.31371+00	{}
stall	failing	2027-01-04 03:00:00+00	failed	5	2027-01-04 03:21:10.849341+00	{"2027-01-04 03:21:10.849341+00","2027-01-04 03:21:02.922868+00","2027-01-04 03:21:00.053982+00","2027-01-04 03:20:57.977209+00","2027-01-04 03:20:57.890916+00"}
kiosk	stripe	2027-01-04 03:00:00+00	taken	2	2027-01-04 03:20:56.313661+00	{}
kiosk	shopify	2027-01-04 03:00:00+00	failed	1	2027-01-04 03:20:56.440705+00	{"2027-01-04 03:20:56.440705+00"}
kiosk	shopify	2027-01-04 03:00:00+00	passed	1	2027-01-04 03:20:56.35589+00	{}
kiosk	shopify	2027-01-04 03:00:00+00	taken	1	2027-01-04 03:20:56.440702+00	{}
kiosk	stripe	2027-01-04 03:00:00+00	failed	1	2027-01-04 03:20:56.545336+00	{"2027-01-04 03:20:56.545336+00"}
kiosk	stripe	2027-01-04 03:00:00+00	passed	3	2027-01-04 03:20:56.498752+00	{}
bazaar	sales	2027-01-04 03:00:00+00	applied	1	2027-01-04 03:20:56.611972+00	{}
bazaar	sales	2027-01-04 03:00:00+00	taken	1	2027-01-04 03:20:56.61197+00	{}
bazaar	stripe	2027-01-04 03:00:00+00	failed	1	2027-01-04 03:20:56.775092+00	{"2027-01-04 03:20:56.775092+00"}
bazaar	stripe	2027-01-04 03:00:00+00	passed	1	2027-01-04 03:20:56.715064+00	{}
stall	abandoned	2027-01-04 03:00:00+00	passed	2	2027-01-04 03:20:57.74318+00	{}
stall	abandoned	2027-01-04 03:00:00+00	taken	2	2027-01-04 03:20:57.782849+00	{}
stall	copied	2027-01-04 03:00:00+00	failed	1	2027-01-04 03:20:57.843867+00	{"2027-01-04 03:20:57.843867+00"}
stall	copied	2027-01-04 03:00:00+00	passed	1	2027-01-04 03:20:57.829469+00	{}
stall	copied	2027-01-04 03:00:00+00	taken	1	2027-01-04 03:20:57.868026+00	{}
stall	deferred	2027-01-04 03:00:00+00	passed	1	2027-01-04 03:20:57.869732+00	{}
stall	deferred	2027-01-04 03:00:00+00	taken	1	2027-01-04 03:20:57.882146+00	{}
stall	exhausted	2027-01-04 03:00:00+00	failed	1	2027-01-04 03:20:57.822995+00	{"2027-01-04 03:20:57.822995+00"}
stall	exhausted	2027-01-04 03:00:00+00	passed	1	2027-01-04 03:20:57.788667+00	{}
stall	exhausted	2027-01-04 03:00:00+00	taken	1	2027-01-04 03:20:57.822993+00	{}
stall	paused	2027-01-04 03:00:00+00	passed	2	2027-01-04 03:20:57.615454+00	{}
stall	abandoned	2027-01-04 03:00:00+00	failed	4	2027-01-04 03:21:11.101082+00	{"2027-01-04 03:21:11.101082+00","2027-01-04 03:21:11.096343+00","2027-01-04 03:20:57.773014+00","2027-01-04 03:20:57.721113+00"}
stall	failing	2027-01-04 03:00:00+00	passed	2	2027-01-04 03:21:10.877984+00	{}
stall	failing	2027-01-04 03:00:00+00	taken	2	2027-01-04 03:21:10.884553+00	{}
stall	overtaken	2027-01-04 03:00:00+00	failed	6	2027-01-04 03:21:10.985096+00	{"2027-01-04 03:21:10.985096+00","2027-01-04 03:21:08.961971+00","2027-01-04 03:21:02.896979+00","2027-01-04 03:20:59.49801+00","2027-01-04 03:20:58.027397+00","2027-01-04 03:20:57.905987+00"}
stall	overtaken	2027-01-04 03:00:00+00	passed	2	2027-01-04 03:21:10.888771+00	{}
stall	overtaken	2027-01-04 03:00:00+00	taken	2	2027-01-04 03:21:10.900006+00	{}
stall	paused	2027-01-04 03:00:00+00	taken	2	2027-01-04 03:20:57.695391+00	{}
stall	unstored	2027-01-04 03:00:00+00	applied	1	2027-01-04 03:20:57.537462+00	{}
stall	unstored	2027-01-04 03:00:00+00	passed	1	2027-01-04 03:20:57.499395+00	{}
stall	unstored	2027-01-04 03:00:00+00	taken	1	2027-01-04 03:20:57.53746+00	{}
depot	parcels	2027-01-04 03:00:00+00	applied	1	2027-01-04 03:21:12.30079+00	{}
depot	parcels	2027-01-04 03:00:00+00	taken	1	2027-01-04 03:21:12.300789+00	{}
counter	sales	2027-01-04 03:00:00+00	applied	2	2027-01-04 03:21:13.533044+00	{}
counter	sales	2027-01-04 03:00:00+00	failed	7	2027-01-04 03:21:13.52221+00	{"2027-01-04 03:21:13.52221+00","2027-01-04 03:21:13.505302+00","2027-01-04 03:21:13.494192+00","2027-01-04 03:21:13.482461+00","2027-01-04 03:21:13.452255+00","2027-01-04 03:21:13.449656+00","2027-01-04 03:21:13.404923+00"}
counter	sales	2027-01-04 03:00:00+00	passed	5	2027-01-04 03:21:13.461777+00	{}
counter	sales	2027-01-04 03:00:00+00	taken	5	2027-01-04 03:21:13.469379+00	{}
courier	withdrawals	2027-01-04 03:00:00+00	applied	1	2027-01-04 03:21:13.645449+00	{}
courier	withdrawals	2027-01-04 03:00:00+00	taken	1	2027-01-04 03:21:13.645448+00	{}
stall	broken	2027-01-04 03:00:00+00	failed	4	2027-01-04 03:21:11.237805+00	{"2027-01-04 03:21:11.237805+00","2027-01-04 03:21:11.213354+00","2027-01-04 03:21:11.184811+00","2027-01-04 03:21:11.152258+00"}
stall	broken	2027-01-04 03:00:00+00	passed	5	2027-01-04 03:21:11.246721+00	{}
stall	broken	2027-01-04 03:00:00+00	taken	5	2027-01-04 03:21:11.253012+00	{}
stall	failing	2027-01-04 03:00:00+00	applied	1	2027-01-04 03:21:10.884554+00	{}
stall	outage	2027-01-04 03:00:00+00	failed	3	2027-01-04 03:21:11.22102+00	{"2027-01-04 03:21:11.22102+00","2027-01-04 03:21:11.208162+00","2027-01-04 03:21:11.124687+00"}
stall	outage	2027-01-04 03:00:00+00	passed	2	2027-01-04 03:21:11.130495+00	{}
stall	outage	2027-01-04 03:00:00+00	taken	2	2027-01-04 03:21:11.136651+00	{}
stall	overtaken	2027-01-04 03:00:00+00	applied	1	2027-01-04 03:21:11.008863+00	{}
courier	signups	2027-01-04 03:00:00+00	applied	1	2027-01-04 03:21:14.350687+00	{}
courier	signups	2027-01-04 03:00:00+00	taken	1	2027-01-04 03:21:14.350686+00	{}
courier	orders	2027-01-04 03:00:00+00	applied	11	2027-01-04 03:21:14.457805+00	{}
courier	orders	2027-01-04 03:00:00+00	taken	11	2027-01-04 03:21:14.457804+00	{}
\.


--
-- Data for Name: schema_pattern; Type: TABLE DATA; Schema: inbox; Owner: -
--

COPY inbox.schema_pattern (consumer, pattern) FROM stdin;
tenants	tenant_*
\.


--
-- Data for Name: slot; Type: TABLE DATA; Schema: inbox; Owner: -
--

COPY inbox.slot (queue, slot, lease_token, leased_until, worker_id, taken_at, taken_to, suspect_to, ready_from, due_from, next_ready, next_due, next_at, next_xmax, whole_at, in_hand, lost) FROM stdin;
meter	0	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	1	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	2	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	3	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	4	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	5	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	6	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	7	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	8	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	9	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	10	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	11	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	12	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	13	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	14	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	15	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	16	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	17	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	18	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	19	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	20	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	21	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	22	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	23	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	24	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	25	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	26	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	27	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	28	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	29	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	30	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	31	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	32	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	33	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	34	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	35	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	36	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	37	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	38	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	39	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	40	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	41	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	42	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	43	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	44	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	45	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	46	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	47	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	48	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	49	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	50	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	51	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	52	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	53	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	54	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	55	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	56	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	57	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	58	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	59	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	60	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	61	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	62	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
meter	63	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	0	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	1	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	2	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	3	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	4	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	5	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	6	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	7	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	8	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	9	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	10	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	11	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	12	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	13	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	14	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	15	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	16	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	17	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	18	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	19	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	20	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	21	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	22	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	23	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	24	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	25	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	26	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	27	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	28	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	29	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	30	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	31	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	33	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	34	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	35	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	36	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	37	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	38	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	39	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	40	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	41	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	42	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	43	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	44	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	45	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	46	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	47	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	48	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	50	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	51	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	52	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	53	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	54	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	55	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	56	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	57	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	58	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	59	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	60	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	61	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	62	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
queue	63	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	0	2	\N	\N	2027-01-04 03:20:44.140709+00	\N	\N	0	-infinity	13313	2027-01-04 03:20:44.140709+00	2027-01-04 03:20:44.140709+00	885	2027-01-04 03:20:44.140709+00	{13313}	\N
queue	32	1	\N	\N	2027-01-04 03:20:43.420427+00	\N	\N	1025	2027-01-04 03:20:43.420427+00	1025	2027-01-04 03:20:43.553553+00	2027-01-04 03:20:43.563478+00	837	2027-01-04 03:20:43.420427+00	\N	\N
queue	49	1	\N	\N	2027-01-04 03:20:43.420427+00	\N	\N	1	2027-01-04 03:20:43.420427+00	2	2027-01-04 03:20:43.563478+00	2027-01-04 03:20:43.563478+00	837	2027-01-04 03:20:43.420427+00	\N	\N
>mail	1	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	2	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	3	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	4	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	5	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	6	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	7	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	8	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	9	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	10	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	11	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	12	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	13	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	14	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	15	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	16	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	17	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	18	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	19	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	20	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	21	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	22	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	23	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	25	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	26	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	27	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	28	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	29	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	30	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	32	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	33	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	34	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	35	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	36	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	37	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	38	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	39	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	40	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	41	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	42	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	43	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	44	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	45	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	46	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	47	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	48	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	49	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	50	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	51	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	52	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	53	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	54	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	24	2	\N	\N	2027-01-04 03:20:44.140709+00	\N	\N	0	-infinity	14337	2027-01-04 03:20:44.140709+00	2027-01-04 03:20:44.140709+00	885	2027-01-04 03:20:44.140709+00	{14337}	\N
>mail	31	2	\N	\N	2027-01-04 03:20:44.140709+00	\N	\N	0	-infinity	15361	2027-01-04 03:20:44.140709+00	2027-01-04 03:20:44.140709+00	885	2027-01-04 03:20:44.140709+00	{15361,16385}	\N
>mail	55	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	56	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	57	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	58	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	59	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	60	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	61	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	62	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>mail	63	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	0	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	1	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	2	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	3	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	4	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	5	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	6	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	7	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	8	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	9	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	10	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	11	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	12	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	13	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	14	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	15	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	16	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	17	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	19	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	20	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	21	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	22	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	23	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	24	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	25	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	26	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	27	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	28	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	29	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	30	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	31	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	32	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	33	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	34	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	35	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	36	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	37	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	38	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	18	3	\N	\N	2027-01-04 03:20:44.390362+00	\N	\N	0	-infinity	20481	2027-01-04 03:20:44.390362+00	2027-01-04 03:20:44.390362+00	899	2027-01-04 03:20:44.390362+00	{20481}	\N
>bank	39	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	40	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	41	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	42	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	43	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	44	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	45	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	46	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	47	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	48	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	49	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	50	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	51	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	52	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	54	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	55	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	56	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	57	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	58	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	59	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	60	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	61	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	62	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	63	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>bank	53	3	\N	\N	2027-01-04 03:20:44.390362+00	\N	\N	0	-infinity	19457	2027-01-04 03:20:44.390362+00	2027-01-04 03:20:44.390362+00	899	2027-01-04 03:20:44.390362+00	{19457}	\N
routed	0	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	1	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	2	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	3	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	4	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	5	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	6	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	7	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	8	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	9	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	10	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	11	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	12	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	13	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	14	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	15	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	16	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	17	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	18	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	19	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	20	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	21	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	22	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	23	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	24	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	25	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	26	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	27	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	28	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	29	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	30	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	31	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	32	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	33	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	34	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	35	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	36	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	37	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	38	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	39	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	40	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	41	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	42	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	43	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	44	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	45	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	46	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	47	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	48	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	49	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	50	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	51	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	52	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	53	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	54	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	55	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	56	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	57	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	58	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	59	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	60	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	61	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	62	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
routed	63	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	0	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	1	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	2	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	3	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	4	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	5	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	6	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	7	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	8	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	9	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	10	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	11	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	12	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	13	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	14	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	15	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	16	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	17	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	18	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	19	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	20	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	21	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	22	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	23	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	24	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	25	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	26	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	27	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	28	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	29	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	30	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	31	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	32	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	33	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	34	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	35	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	36	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	37	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	38	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	39	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	40	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	41	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	42	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	43	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	44	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	45	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	46	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	47	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	48	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	49	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	50	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	51	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	52	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	53	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	54	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	55	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	56	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	57	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	58	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	59	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	60	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	61	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	62	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
moved	63	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	0	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	1	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	2	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	3	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	4	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	5	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	6	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	7	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	8	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	9	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	10	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	11	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	12	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	13	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	14	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	15	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	16	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	17	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	18	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	19	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	20	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	21	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	22	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	23	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	24	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	25	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	26	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	27	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	28	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	29	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	30	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	31	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	32	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	33	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	34	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	35	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	36	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	37	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	38	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	39	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	40	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	41	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	42	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	43	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	44	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	45	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	46	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	47	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	48	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	49	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	50	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	51	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	52	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	53	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	54	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	55	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	56	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	57	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	58	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	59	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	60	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	61	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	62	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
broken	63	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	0	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	1	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	2	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	3	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	4	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	5	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	6	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	7	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	8	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	9	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	10	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	11	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	12	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	13	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	14	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	15	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	16	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	17	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	18	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	19	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	20	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	21	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	22	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	23	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	24	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	25	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	26	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	27	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	28	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	29	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	30	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	31	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	32	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	33	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	34	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	35	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	36	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	37	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	38	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	39	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	40	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	41	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	42	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	43	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	44	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	45	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	46	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	47	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	48	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	49	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	50	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	51	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	52	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	53	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	54	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	55	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	56	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	57	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	58	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	59	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	60	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	61	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	62	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	63	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	0	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	1	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	2	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	3	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	4	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	5	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	6	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	7	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	8	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	9	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	10	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	11	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	12	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	13	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	14	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	15	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	16	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	17	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	18	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	19	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	20	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	21	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	22	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	23	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	24	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	25	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	26	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	27	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	28	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	29	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	30	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	31	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	32	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	33	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	34	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	35	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	36	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	37	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	38	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	39	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	40	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	41	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	42	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	43	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	44	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	45	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	46	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	47	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	48	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	49	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	50	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	51	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	52	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	53	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	54	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	55	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	56	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	57	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	58	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	59	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	60	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	61	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	62	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
balances@2	63	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	0	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	1	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	2	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	3	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	4	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	5	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	7	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	8	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	9	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	10	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	6	4	\N	\N	2027-01-04 03:20:46.721455+00	\N	\N	0	-infinity	64513	2027-01-04 03:20:46.721455+00	2027-01-04 03:20:46.721455+00	1093	2027-01-04 03:20:46.721455+00	{64513}	\N
>sms	11	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	12	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	13	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	14	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	15	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	16	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	17	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	18	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	19	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	20	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	21	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	22	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	23	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	24	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	25	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	26	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	27	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	28	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	29	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	30	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	31	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	32	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	33	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	34	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	35	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	36	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	37	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	38	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	39	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	40	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	41	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	42	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	43	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	44	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	45	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	46	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	47	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	48	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	49	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	50	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	52	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	53	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	54	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	55	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	56	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	57	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	58	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	51	4	\N	\N	2027-01-04 03:20:46.721455+00	\N	\N	0	-infinity	63489	2027-01-04 03:20:46.721455+00	2027-01-04 03:20:46.721455+00	1093	2027-01-04 03:20:46.721455+00	{63489}	\N
>sms	59	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	60	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	61	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	62	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>sms	63	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	0	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	1	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	2	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	3	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	4	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	5	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	6	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	7	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	8	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	9	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	10	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	11	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	12	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	13	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	14	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	15	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	16	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	17	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	18	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	19	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	20	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	21	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	22	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	23	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	24	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	25	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	26	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	27	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	28	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	29	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	30	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	31	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	32	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	33	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	34	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	35	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	36	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	37	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	38	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	39	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	40	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	41	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	42	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	43	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	44	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	45	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	46	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	47	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	48	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	49	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	50	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	51	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	53	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	54	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	55	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	56	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	57	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	58	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	59	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	61	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	62	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	63	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>payouts	60	5	\N	\N	2027-01-04 03:20:46.888672+00	\N	\N	0	-infinity	65537	2027-01-04 03:20:46.888672+00	2027-01-04 03:20:46.888672+00	1104	2027-01-04 03:20:46.888672+00	{65537}	\N
>payouts	52	5	\N	\N	2027-01-04 03:20:46.888672+00	\N	\N	0	-infinity	66561	2027-01-04 03:20:46.888672+00	2027-01-04 03:20:46.888672+00	1104	2027-01-04 03:20:46.888672+00	{66561}	\N
>cheques	0	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	1	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	2	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	3	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	4	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	5	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	6	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	7	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	8	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	9	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	10	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	11	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	12	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	13	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	14	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	15	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	16	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	17	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	18	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	19	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	20	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	21	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	22	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	23	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	24	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	25	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	26	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	27	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	28	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	29	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	30	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	31	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	32	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	33	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	34	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	35	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	36	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	37	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	38	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	39	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	40	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	41	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	42	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	43	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	44	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	45	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	46	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	47	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	48	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	49	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	50	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	51	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	52	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	53	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	54	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	55	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	56	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	57	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	58	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	59	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	60	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	61	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>cheques	62	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	18	10	\N	\N	2027-01-04 03:20:52.715974+00	\N	\N	0	-infinity	72705	2027-01-04 03:20:52.715974+00	2027-01-04 03:20:52.715974+00	1165	2027-01-04 03:20:52.715974+00	{72705}	\N
>cheques	63	9	\N	\N	2027-01-04 03:20:52.38406+00	\N	\N	68609	2027-01-04 03:20:51.181159+00	68609	2027-01-04 03:20:52.352147+00	2027-01-04 03:20:52.38406+00	1134	2027-01-04 03:20:47.013211+00	{68609}	\N
>texts	0	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	1	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	2	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	3	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	4	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	5	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	6	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	7	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	8	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	9	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	10	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	11	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	12	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	13	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	14	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	15	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	16	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	17	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	19	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	20	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	21	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	22	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	23	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	24	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	25	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	26	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	27	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	28	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	29	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	30	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	31	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	32	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	33	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	36	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	37	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	38	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	39	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	40	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	41	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	42	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	43	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	44	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	45	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	46	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	47	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	48	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	49	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	50	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	52	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	53	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	54	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	55	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	56	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	57	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	58	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	59	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	60	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	61	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	62	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	63	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>texts	35	11	\N	\N	2027-01-04 03:20:53.792463+00	\N	\N	73729	2027-01-04 03:20:52.715974+00	75777	2027-01-04 03:20:53.754551+00	2027-01-04 03:20:53.792463+00	1171	2027-01-04 03:20:52.715974+00	{73729}	\N
>texts	51	11	\N	\N	2027-01-04 03:20:53.792463+00	\N	\N	74753	2027-01-04 03:20:52.715974+00	75777	2027-01-04 03:20:53.754552+00	2027-01-04 03:20:53.792463+00	1171	2027-01-04 03:20:52.715974+00	{74753}	\N
>texts	34	11	\N	\N	2027-01-04 03:20:53.792463+00	\N	\N	75777	2027-01-04 03:20:52.715974+00	75777	2027-01-04 03:20:53.754553+00	2027-01-04 03:20:53.792463+00	1171	2027-01-04 03:20:52.715974+00	{75777}	\N
ledger	0	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	1	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	2	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	3	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	4	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	5	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	6	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	7	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	8	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	9	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	10	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	11	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	12	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	13	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	14	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	15	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	16	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	17	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	18	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	19	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	20	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	21	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	22	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	23	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	24	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	25	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	26	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	27	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	28	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	29	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	30	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	31	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	32	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	33	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	34	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	35	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	36	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	37	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	38	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	39	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	40	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	41	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	42	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	43	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	44	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	45	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	46	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	48	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	49	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	50	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	51	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	52	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	53	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	54	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	55	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	56	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	57	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	58	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	59	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	60	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	61	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	62	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	63	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger	47	12	\N	\N	2027-01-04 03:20:54.034843+00	\N	\N	0	-infinity	77825	2027-01-04 03:20:54.034843+00	2027-01-04 03:20:54.034843+00	1195	2027-01-04 03:20:54.034843+00	\N	\N
ledger-view	0	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	1	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	2	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	3	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	4	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	5	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	6	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	7	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	8	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	9	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	10	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	11	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	12	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	13	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	14	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	15	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	16	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	17	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	18	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	19	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	20	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	21	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	22	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	23	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	24	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	25	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	26	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	27	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	28	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	29	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	30	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	31	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	32	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	33	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	34	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	35	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	36	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	37	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	38	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	39	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	40	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	41	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	42	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	43	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	44	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	45	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	46	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	47	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	48	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	49	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	50	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	51	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	52	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	53	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	54	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	55	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	56	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	57	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	58	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	59	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	60	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	61	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	62	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
ledger-view	63	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	0	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	1	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	2	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	3	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	4	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	5	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	6	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	7	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	8	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	9	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	10	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	11	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	12	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	13	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	14	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	15	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	16	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	17	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	18	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	19	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	20	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	21	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	22	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	23	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	24	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	25	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	26	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	27	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	28	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	29	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	30	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	31	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	32	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	33	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	34	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	35	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	36	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	37	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	38	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	39	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	40	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	41	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	42	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	43	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	44	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	45	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	47	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	48	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	46	13	\N	\N	2027-01-04 03:20:54.452494+00	\N	\N	0	-infinity	80897	2027-01-04 03:20:54.452494+00	2027-01-04 03:20:54.452494+00	1236	2027-01-04 03:20:54.452494+00	\N	\N
typos	49	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	50	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	51	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	52	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	53	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	54	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	55	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	56	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	57	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	58	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	59	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	60	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	61	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	62	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
typos	63	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	0	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	1	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	2	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	3	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	4	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	5	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	6	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	7	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	8	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	9	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	10	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	11	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	12	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	13	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	14	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	15	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	16	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	17	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	18	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	19	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	20	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	21	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	23	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	24	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	25	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	26	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	27	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	28	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	29	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	30	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	31	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	32	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	33	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	34	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	35	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	36	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	37	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	38	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	39	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	40	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	41	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	42	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	43	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	22	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	44	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	45	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	46	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	47	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	48	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	49	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	50	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	51	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	52	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	53	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	54	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	55	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	56	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	57	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	58	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	59	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	60	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	61	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	62	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
invoices	63	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	0	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	1	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	2	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	3	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	4	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	5	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	6	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	7	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	8	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	9	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	10	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	11	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	12	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	13	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	14	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	15	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	16	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	17	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	18	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	19	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	20	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	21	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	22	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	23	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	24	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	25	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	26	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	27	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	28	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	29	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	30	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	31	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	32	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	33	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	34	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	35	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	36	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	37	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	38	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	39	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	40	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	41	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	42	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	43	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	44	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	45	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	46	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	47	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	48	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	49	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	50	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	51	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	52	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	53	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	54	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	55	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	56	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	57	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	58	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	59	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	61	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	62	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	63	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
nightly	60	14	\N	\N	2027-01-04 03:20:55.77376+00	\N	\N	0	-infinity	89089	2027-01-04 03:20:55.77376+00	2027-01-04 03:20:55.77376+00	1282	2027-01-04 03:20:55.77376+00	\N	\N
till	0	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	1	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	2	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	3	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	4	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	5	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	6	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	7	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	8	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	9	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	10	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	11	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	12	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	13	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	14	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	15	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	16	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	17	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	18	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	19	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	20	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	21	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	22	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	23	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	24	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	25	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	26	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	27	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	28	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	29	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	30	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	31	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	32	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	33	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	34	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	35	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	36	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	37	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	38	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	39	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	40	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	41	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	42	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	43	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	44	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	45	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	46	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	47	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	48	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	49	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	50	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	51	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	52	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	53	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	54	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	55	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	56	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	57	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	58	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	59	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	60	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	61	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	62	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
till	63	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	0	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	1	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	2	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	3	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	4	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	5	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	6	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	7	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	8	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	9	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	10	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	11	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	12	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	13	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	14	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	15	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	16	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	17	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	18	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	19	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	20	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	21	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	23	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	24	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	25	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	27	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	28	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	29	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	30	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	31	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	32	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	33	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	34	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	35	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	36	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	37	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	38	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	39	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	40	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	41	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	42	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	43	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	26	15	\N	\N	2027-01-04 03:20:55.989365+00	\N	\N	0	-infinity	90113	2027-01-04 03:20:55.989365+00	2027-01-04 03:20:55.989365+00	1312	2027-01-04 03:20:55.989365+00	{90113}	\N
>notices	22	15	\N	\N	2027-01-04 03:20:55.989365+00	\N	\N	0	-infinity	91137	2027-01-04 03:20:55.989365+00	2027-01-04 03:20:55.989365+00	1312	2027-01-04 03:20:55.989365+00	{91137}	\N
>notices	44	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	45	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	46	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	47	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	48	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	49	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	50	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	51	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	52	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	53	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	54	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	55	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	56	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	57	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	58	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	59	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	60	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	61	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	62	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>notices	63	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	0	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	1	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	2	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	3	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	4	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	5	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	6	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	7	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	8	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	9	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	10	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	11	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	12	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	13	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	14	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	15	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	16	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	17	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	18	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	19	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	20	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	21	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	22	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	23	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	24	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	25	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	26	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	27	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	28	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	29	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	30	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	31	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	32	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	33	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	34	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	35	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	36	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	37	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	38	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	39	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	40	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	41	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	42	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	43	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	44	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	45	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	46	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	47	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	48	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	49	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	50	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	51	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	52	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	53	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	54	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	55	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	56	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	57	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	58	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	59	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	60	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	61	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	62	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>transfers	63	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	0	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	1	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	2	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	3	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	4	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	5	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	6	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	7	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	8	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	9	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	10	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	11	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	12	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	13	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	14	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	15	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	16	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	17	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	18	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	19	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	20	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	21	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	22	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	23	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	24	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	25	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	26	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	27	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	28	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	29	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	30	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	31	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	32	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	33	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	34	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	35	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	36	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	37	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	38	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	39	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	40	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	41	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	42	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	43	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	44	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	45	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	46	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	47	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	48	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	49	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	50	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	51	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	52	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	53	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	54	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	55	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	56	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	57	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	58	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	59	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	60	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	61	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	62	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
bazaar	63	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	0	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	1	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	3	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	5	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	6	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	7	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	8	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	9	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	10	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	11	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	12	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	14	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	15	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	16	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	17	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	18	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	19	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	20	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	21	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	22	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	23	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	25	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	26	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	27	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	28	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	29	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	4	26	\N	\N	2027-01-04 03:21:11.046536+00	\N	\N	0	-infinity	109569	2027-01-04 03:21:11.046536+00	2027-01-04 03:21:11.046536+00	1600	2027-01-04 03:21:11.046536+00	\N	\N
stall	13	17	\N	\N	2027-01-04 03:20:57.913842+00	\N	\N	115713	2027-01-04 03:21:00.014863+00	115713	2027-01-04 03:21:02.843827+00	2027-01-04 03:21:02.843827+00	1561	2027-01-04 03:20:57.913842+00	\N	\N
stall	2	26	\N	\N	2027-01-04 03:21:11.046536+00	\N	\N	0	-infinity	110593	2027-01-04 03:21:11.046536+00	2027-01-04 03:21:11.046536+00	1600	2027-01-04 03:21:11.046536+00	\N	\N
stall	24	27	\N	\N	2027-01-04 03:21:11.151328+00	\N	\N	0	-infinity	117761	2027-01-04 03:21:11.151328+00	2027-01-04 03:21:11.151328+00	1620	2027-01-04 03:21:11.151328+00	\N	\N
stall	30	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	31	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	32	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	34	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	35	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	36	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	37	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	38	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	39	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	40	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	41	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	42	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	43	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	44	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	45	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	46	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	47	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	48	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	49	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	50	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	51	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	53	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	54	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	55	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	56	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	57	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	58	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	59	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	60	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	61	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	62	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	63	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	0	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	1	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	2	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	3	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	4	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	5	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	52	24	\N	\N	2027-01-04 03:21:10.825928+00	\N	\N	115713	2027-01-04 03:21:08.924682+00	115713	2027-01-04 03:21:10.666786+00	2027-01-04 03:21:10.825928+00	1581	2027-01-04 03:20:57.916427+00	\N	\N
stall-view@1	6	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	7	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall	33	25	\N	\N	2027-01-04 03:21:10.928876+00	\N	\N	115713	2027-01-04 03:21:08.490932+00	116737	2027-01-04 03:21:10.928876+00	2027-01-04 03:21:10.928876+00	1591	2027-01-04 03:20:57.968342+00	\N	\N
stall-view@1	8	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	9	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	10	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	11	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	12	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	13	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	14	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	15	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	16	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	17	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	18	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	19	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	20	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	21	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	22	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	23	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	24	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	25	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	26	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	27	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	28	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	29	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	30	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	31	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	32	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	33	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	34	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	35	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	36	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	37	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	38	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	39	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	40	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	41	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	42	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	43	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	44	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	45	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	46	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	47	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	48	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	49	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	50	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	51	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	52	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	53	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	54	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	55	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	56	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	57	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	58	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	59	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	60	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	61	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	62	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
stall-view@1	63	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	0	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	1	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	2	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	3	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	4	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	5	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	6	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	7	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	8	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	9	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	10	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	11	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	12	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	13	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	14	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	15	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	16	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	17	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	18	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	19	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	20	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	21	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	22	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	23	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	24	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	25	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	26	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	27	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	28	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	29	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	30	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	31	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	33	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	34	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	35	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	36	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	37	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	38	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	39	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	40	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	41	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	42	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	43	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	32	30	\N	\N	2027-01-04 03:21:13.465126+00	\N	\N	0	-infinity	132097	2027-01-04 03:21:13.465126+00	2027-01-04 03:21:13.465126+00	1700	2027-01-04 03:21:13.465126+00	\N	\N
counter	44	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	45	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	46	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	47	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	48	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	50	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	51	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	52	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	53	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	54	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	55	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	56	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	57	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	58	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	59	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	60	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	61	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	62	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	63	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
counter	49	29	\N	\N	2027-01-04 03:21:13.452767+00	\N	\N	129025	2027-01-04 03:21:13.418222+00	130049	2027-01-04 03:21:13.452767+00	2027-01-04 03:21:13.452767+00	1697	2027-01-04 03:21:13.418222+00	\N	\N
>couriers	0	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	1	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	2	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	3	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	4	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	5	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	6	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	7	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	8	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	9	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	10	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	11	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	12	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	13	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	14	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	15	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	16	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	17	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	18	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	19	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	20	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	22	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	23	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	24	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	26	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	28	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	29	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	30	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	31	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	32	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	33	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	34	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	35	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	36	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	37	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	39	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	40	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	41	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	42	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	43	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	44	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	45	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	46	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	47	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	48	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	49	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	50	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	51	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	52	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	53	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	54	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	56	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	57	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	58	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	59	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	60	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	61	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	21	31	\N	\N	2027-01-04 03:21:13.698548+00	\N	\N	0	-infinity	138241	2027-01-04 03:21:13.698548+00	2027-01-04 03:21:13.698548+00	1751	2027-01-04 03:21:13.698548+00	{138241}	\N
>couriers	25	31	\N	\N	2027-01-04 03:21:13.698548+00	\N	\N	0	-infinity	137217	2027-01-04 03:21:13.698548+00	2027-01-04 03:21:13.698548+00	1751	2027-01-04 03:21:13.698548+00	{137217}	\N
>couriers	27	31	\N	\N	2027-01-04 03:21:13.698548+00	\N	\N	0	-infinity	142337	2027-01-04 03:21:13.698548+00	2027-01-04 03:21:13.698548+00	1751	2027-01-04 03:21:13.698548+00	{142337}	\N
>couriers	38	31	\N	\N	2027-01-04 03:21:13.698548+00	\N	\N	0	-infinity	134145	2027-01-04 03:21:13.698548+00	2027-01-04 03:21:13.698548+00	1751	2027-01-04 03:21:13.698548+00	{134145}	\N
>couriers	55	31	\N	\N	2027-01-04 03:21:13.698548+00	\N	\N	0	-infinity	140289	2027-01-04 03:21:13.698548+00	2027-01-04 03:21:13.698548+00	1751	2027-01-04 03:21:13.698548+00	{140289}	\N
>couriers	62	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>couriers	63	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	0	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	1	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	2	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	3	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	4	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	5	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	6	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	7	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	8	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	9	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	10	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	11	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	12	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	13	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	14	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	15	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	16	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	17	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	18	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	19	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	20	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	21	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	22	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	23	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	24	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	25	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	26	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	27	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	28	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	29	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	30	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	31	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	32	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	33	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	34	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	35	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	36	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	37	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	38	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	39	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	40	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	41	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	0	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	1	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	2	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	3	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	4	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	5	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	6	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	7	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	8	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	9	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	10	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	11	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	12	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	13	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	14	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	15	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	16	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	17	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	18	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	19	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	20	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	21	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	22	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	23	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	24	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	25	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	26	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	27	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	28	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	29	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	30	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	31	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	32	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	33	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	34	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	35	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	36	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	37	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	38	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	39	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	40	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	41	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	42	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	43	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	44	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	45	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	46	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	47	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	48	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	49	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	50	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	51	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	52	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	53	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	54	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	55	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	56	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	57	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	58	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	59	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	60	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	61	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	62	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
courier	63	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	42	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	43	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	44	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	45	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	46	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	47	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	48	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	49	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	50	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	51	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	52	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	53	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	54	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	55	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	56	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	58	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	59	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	60	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	62	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	63	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	0	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	1	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	2	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	3	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	4	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	5	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	6	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	7	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	8	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	9	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	10	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	11	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	12	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	13	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	14	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	15	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	16	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	17	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	18	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	19	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	20	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	21	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>addresses	61	32	\N	\N	2027-01-04 03:21:14.02652+00	\N	\N	0	-infinity	143361	2027-01-04 03:21:14.02652+00	2027-01-04 03:21:14.02652+00	1804	2027-01-04 03:21:14.02652+00	{143361}	\N
>addresses	57	32	\N	\N	2027-01-04 03:21:14.02652+00	\N	\N	0	-infinity	144385	2027-01-04 03:21:14.02652+00	2027-01-04 03:21:14.02652+00	1804	2027-01-04 03:21:14.02652+00	{144385}	\N
>tracking	22	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	23	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	24	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	25	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	26	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	27	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	28	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	29	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	30	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	31	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	32	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	33	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	34	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	35	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	36	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	37	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	38	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	40	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	41	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	42	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	43	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	44	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	45	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	46	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	47	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	48	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	49	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	50	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	51	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	52	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	53	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	54	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	55	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	56	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	57	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	58	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	59	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	60	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	61	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	62	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	63	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
>tracking	39	33	\N	\N	2027-01-04 03:21:14.501114+00	\N	\N	0	-infinity	145409	2027-01-04 03:21:14.501114+00	2027-01-04 03:21:14.501114+00	1879	2027-01-04 03:21:14.501114+00	{145409,146433}	\N
\.


--
-- Data for Name: source; Type: TABLE DATA; Schema: inbox; Owner: -
--

COPY inbox.source (consumer, source, since, caught_up_at, advanced_at, every_ms, kept_ms, stopped, history, history_at, lost, copy_name, usual_ids, route) FROM stdin;
broken		2027-01-04 03:20:45.112052+00	2027-01-04 03:20:45.502609+00	2027-01-04 03:20:45.502609+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:20:45.502609+00	\N	5/16385/725	\N	\N
books		2027-01-04 03:20:54.123831+00	2027-01-04 03:20:54.123831+00	2027-01-04 03:20:54.123831+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:20:54.123831+00	\N	5/16385/725	\N	\N
windowed		2027-01-04 03:20:34.962938+00	2027-01-04 03:20:38.046559+00	2027-01-04 03:20:38.046559+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:20:38.046559+00	\N	5/16385/725	\N	\N
routed		2027-01-04 03:20:44.586396+00	2027-01-04 03:20:44.871018+00	2027-01-04 03:20:44.871018+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:20:44.871018+00	\N	5/16385/725	\N	\N
forever		2027-01-04 03:20:42.695733+00	2027-01-04 03:20:42.695733+00	2027-01-04 03:20:42.695733+00	500000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:20:42.695733+00	\N	5/16385/725	\N	\N
by-default		2027-01-04 03:20:42.798558+00	2027-01-04 03:20:42.798558+00	2027-01-04 03:20:42.798558+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:20:42.798558+00	\N	5/16385/725	\N	\N
by-bytes		2027-01-04 03:20:42.837375+00	2027-01-04 03:20:42.837375+00	2027-01-04 03:20:42.837375+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:20:42.837375+00	\N	5/16385/725	\N	\N
tenants@tenant_9		2027-01-04 03:20:46.312005+00	2027-01-04 03:20:46.312005+00	2027-01-04 03:20:46.312005+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:20:46.312005+00	\N	5/16385/725	\N	\N
by-json		2027-01-04 03:20:42.870545+00	2027-01-04 03:20:42.870545+00	2027-01-04 03:20:42.870545+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:20:42.870545+00	\N	5/16385/725	\N	\N
awaited		2027-01-04 03:20:52.479531+00	2027-01-04 03:20:52.505062+00	2027-01-04 03:20:52.505062+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:20:52.505062+00	\N	5/16385/725	\N	\N
by-json-except		2027-01-04 03:20:42.902909+00	2027-01-04 03:20:42.902909+00	2027-01-04 03:20:42.902909+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:20:42.902909+00	\N	5/16385/725	\N	\N
moved		2027-01-04 03:20:44.918175+00	2027-01-04 03:20:44.948153+00	2027-01-04 03:20:44.948153+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:20:44.948153+00	\N	5/16385/725	\N	\N
desk		2027-01-04 03:20:43.642217+00	2027-01-04 03:20:43.821916+00	2027-01-04 03:20:43.821916+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:20:43.821916+00	\N	5/16385/725	\N	\N
tenants		2027-01-04 03:20:46.270645+00	2027-01-04 03:20:46.377477+00	2027-01-04 03:20:46.377477+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:20:46.377477+00	\N	5/16385/725	\N	\N
cards		2027-01-04 03:20:43.965432+00	2027-01-04 03:20:43.965432+00	2027-01-04 03:20:43.965432+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:20:43.965432+00	\N	5/16385/725	\N	\N
orders		2027-01-04 03:20:44.294282+00	2027-01-04 03:20:44.294282+00	2027-01-04 03:20:44.294282+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:20:44.294282+00	\N	5/16385/725	\N	\N
hooks		2027-01-04 03:20:42.994277+00	2027-01-04 03:20:43.111887+00	2027-01-04 03:20:43.111887+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:20:43.111887+00	\N	5/16385/725	\N	\N
api		2027-01-04 03:20:43.136159+00	2027-01-04 03:20:43.136159+00	2027-01-04 03:20:43.136159+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:20:43.136159+00	\N	5/16385/725	\N	\N
prices		2027-01-04 03:20:44.525388+00	2027-01-04 03:20:44.525388+00	2027-01-04 03:20:44.525388+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:20:44.525388+00	\N	5/16385/725	\N	\N
meter		2027-01-04 03:20:43.203981+00	2027-01-04 03:20:43.299519+00	2027-01-04 03:20:43.299519+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:20:43.299519+00	\N	5/16385/725	\N	\N
paused		2027-01-04 03:20:44.98306+00	2027-01-04 03:20:45.004776+00	2027-01-04 03:20:45.004776+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:20:45.004776+00	\N	5/16385/725	\N	\N
results		2027-01-04 03:20:44.546237+00	2027-01-04 03:20:44.546237+00	2027-01-04 03:20:44.546237+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:20:44.546237+00	\N	5/16385/725	\N	\N
queue		2027-01-04 03:20:43.340987+00	2027-01-04 03:20:43.394102+00	2027-01-04 03:20:43.394102+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:20:43.394102+00	\N	5/16385/725	\N	\N
archive		2027-01-04 03:20:46.408235+00	2027-01-04 03:20:46.408235+00	2027-01-04 03:20:46.408235+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:20:46.408235+00	\N	5/16385/725	\N	\N
decoded		2027-01-04 03:20:54.517577+00	2027-01-04 03:20:54.534162+00	2027-01-04 03:20:54.534162+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:20:54.534162+00	\N	5/16385/725	\N	\N
balances@1		2027-01-04 03:20:46.43141+00	2027-01-04 03:20:46.43141+00	2027-01-04 03:20:46.43141+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:20:46.43141+00	\N	5/16385/725	\N	\N
dunning		2027-01-04 03:20:52.535644+00	2027-01-04 03:20:52.535644+00	2027-01-04 03:20:52.535644+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:20:52.535644+00	\N	5/16385/725	\N	\N
resumed		2027-01-04 03:20:45.029785+00	2027-01-04 03:20:45.042444+00	2027-01-04 03:20:45.042444+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:20:45.042444+00	\N	5/16385/725	\N	\N
balances@2		2027-01-04 03:20:46.507332+00	2027-01-04 03:20:46.566095+00	2027-01-04 03:20:46.566095+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:20:46.566095+00	\N	5/16385/725	\N	\N
ledger-view		2027-01-04 03:20:54.236172+00	2027-01-04 03:20:54.324742+00	2027-01-04 03:20:54.324742+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:20:54.324742+00	\N	5/16385/725	\N	\N
nightly		2027-01-04 03:20:55.725945+00	2027-01-04 03:20:55.765483+00	2027-01-04 03:20:55.765483+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:20:55.725945+00	\N	5/16385/725	\N	\N
private		2027-01-04 03:20:46.628296+00	2027-01-04 03:20:46.628296+00	2027-01-04 03:20:46.628296+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:20:46.628296+00	\N	5/16385/725	\N	\N
builds		2027-01-04 03:20:54.599647+00	2027-01-04 03:20:54.599647+00	2027-01-04 03:20:54.599647+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:20:54.599647+00	\N	5/16385/725	\N	\N
typos		2027-01-04 03:20:54.379378+00	2027-01-04 03:20:54.444774+00	2027-01-04 03:20:54.444774+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:20:54.379378+00	\N	5/16385/725	\N	\N
ledger		2027-01-04 03:20:53.891876+00	2027-01-04 03:20:54.017813+00	2027-01-04 03:20:54.017813+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:20:53.927069+00	\N	5/16385/725	\N	\N
deploys		2027-01-04 03:20:56.154981+00	2027-01-04 03:20:56.154981+00	2027-01-04 03:20:56.154981+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:20:56.154981+00	\N	5/16385/725	\N	\N
till		2027-01-04 03:20:55.890126+00	2027-01-04 03:20:55.996095+00	2027-01-04 03:20:55.996095+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:20:55.996095+00	\N	5/16385/725	\N	\N
invoices		2027-01-04 03:20:54.658772+00	2027-01-04 03:20:55.646667+00	2027-01-04 03:20:55.646667+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:20:55.646667+00	\N	5/16385/725	\N	\N
kiosk		2027-01-04 03:20:56.220258+00	2027-01-04 03:20:56.543473+00	2027-01-04 03:20:56.543473+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:20:56.543473+00	\N	5/16385/725	\N	\N
bazaar		2027-01-04 03:20:56.60956+00	2027-01-04 03:20:57.102818+00	2027-01-04 03:20:57.102818+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:20:57.102818+00	\N	5/16385/725	\N	\N
stall		2027-01-04 03:20:57.272873+00	2027-01-04 03:20:57.543762+00	2027-01-04 03:20:57.543762+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:20:57.543762+00	\N	5/16385/725	\N	\N
stall-view@1		2027-01-04 03:21:12.216312+00	2027-01-04 03:21:12.216312+00	2027-01-04 03:21:12.216312+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:21:12.216312+00	\N	5/16385/725	\N	\N
depot		2027-01-04 03:21:12.301943+00	2027-01-04 03:21:12.301943+00	2027-01-04 03:21:12.301943+00	500000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:21:12.301943+00	\N	5/16385/725	\N	\N
counter		2027-01-04 03:21:13.395627+00	2027-01-04 03:21:13.405397+00	2027-01-04 03:21:13.405397+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:21:13.405397+00	\N	5/16385/725	\N	\N
places		2027-01-04 03:21:13.356776+00	2027-01-04 03:21:13.356776+00	2027-01-04 03:21:13.356776+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:21:13.356776+00	\N	5/16385/725	\N	\N
courier		2027-01-04 03:21:13.577142+00	2027-01-04 03:21:14.645893+00	2027-01-04 03:21:14.645893+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:21:14.645893+00	\N	5/16385/725	\N	\N
scans		2027-01-04 03:21:14.391526+00	2027-01-04 03:21:14.391526+00	2027-01-04 03:21:14.391526+00	324000000	\N	{}	7726786940952453191/1/b977f93b-16e3-4273-8ebd-b02d11bd0cc4	2027-01-04 03:21:14.391526+00	\N	5/16385/725	\N	\N
\.


--
-- Data for Name: tally; Type: TABLE DATA; Schema: inbox; Owner: -
--

COPY inbox.tally (minute, consumer, producer, outcome, messages, last_at) FROM stdin;
2027-01-04 03:20:00+00	windowed	clicks	applied	1	2027-01-04 03:20:36.517688+00
2027-01-04 03:20:00+00	windowed	shop	applied	2	2027-01-04 03:20:38.0518+00
2027-01-04 03:20:00+00	forever	shop	applied	1	2027-01-04 03:20:42.698764+00
2027-01-04 03:20:00+00	by-default	shop	applied	5	2027-01-04 03:20:42.795657+00
2027-01-04 03:20:00+00	by-bytes	shop	applied	5	2027-01-04 03:20:42.839451+00
2027-01-04 03:20:00+00	by-json	shop	applied	5	2027-01-04 03:20:42.873276+00
2027-01-04 03:20:00+00	by-json-except	shop	applied	5	2027-01-04 03:20:42.898331+00
2027-01-04 03:20:00+00	hooks	/shop	applied	1	2027-01-04 03:20:42.997727+00
2027-01-04 03:20:00+00	hooks	github|12	applied	1	2027-01-04 03:20:43.038411+00
2027-01-04 03:20:00+00	hooks	shop.test	applied	1	2027-01-04 03:20:43.063257+00
2027-01-04 03:20:00+00	hooks	standard-webhooks	applied	1	2027-01-04 03:20:43.086891+00
2027-01-04 03:20:00+00	hooks	stripe	applied	1	2027-01-04 03:20:43.11087+00
2027-01-04 03:20:00+00	api	user-1	applied	1	2027-01-04 03:20:43.137092+00
2027-01-04 03:20:00+00	meter	shop	applied	3	2027-01-04 03:20:43.258499+00
2027-01-04 03:20:00+00	queue	shop	stored	5	2027-01-04 03:20:43.343251+00
2027-01-04 03:20:00+00	queue	shop	failed	1	2027-01-04 03:20:43.49938+00
2027-01-04 03:20:00+00	queue	shop	rejected	1	2027-01-04 03:20:43.56038+00
2027-01-04 03:20:00+00	desk	shop	rejected	4	2027-01-04 03:20:43.730557+00
2027-01-04 03:20:00+00	desk	shop	applied	1	2027-01-04 03:20:43.746904+00
2027-01-04 03:20:00+00	desk	shop	conflict	1	2027-01-04 03:20:43.794407+00
2027-01-04 03:20:00+00	desk	unknown	rejected	1	2027-01-04 03:20:43.821518+00
2027-01-04 03:20:00+00	cards	shop	stored	1	2027-01-04 03:20:43.966453+00
2027-01-04 03:20:00+00	orders	shop	applied	1	2027-01-04 03:20:44.309918+00
2027-01-04 03:20:00+00	prices	shop	applied	1	2027-01-04 03:20:44.522606+00
2027-01-04 03:20:00+00	results	shop	applied	1	2027-01-04 03:20:44.545689+00
2027-01-04 03:20:00+00	routed	shop	failed	2	2027-01-04 03:20:44.714646+00
2027-01-04 03:20:00+00	routed	shop	stored	1	2027-01-04 03:20:44.713646+00
2027-01-04 03:20:00+00	routed	shop	rejected	1	2027-01-04 03:20:44.806356+00
2027-01-04 03:20:00+00	moved	shop	failed	1	2027-01-04 03:20:44.945599+00
2027-01-04 03:20:00+00	paused	shop	applied	1	2027-01-04 03:20:44.981367+00
2027-01-04 03:20:00+00	paused	shop	stored	1	2027-01-04 03:20:45.00453+00
2027-01-04 03:20:00+00	resumed	shop	applied	1	2027-01-04 03:20:45.029817+00
2027-01-04 03:20:00+00	resumed	shop	stored	1	2027-01-04 03:20:45.041564+00
2027-01-04 03:20:00+00	broken	shop	failed	15	2027-01-04 03:20:45.438855+00
2027-01-04 03:20:00+00	broken	shop	stored	15	2027-01-04 03:20:45.463855+00
2027-01-04 03:20:00+00	tenants@tenant_9	shop	stored	2	2027-01-04 03:20:46.309669+00
2027-01-04 03:20:00+00	archive	shop	stored	2	2027-01-04 03:20:46.410746+00
2027-01-04 03:20:00+00	balances@1	shop	applied	2	2027-01-04 03:20:46.431549+00
2027-01-04 03:20:00+00	balances@2	shop	applied	2	2027-01-04 03:20:46.54901+00
2027-01-04 03:20:00+00	private	shop	rejected	1	2027-01-04 03:20:46.627663+00
2027-01-04 03:20:00+00	awaited	shop	failed	2	2027-01-04 03:20:52.50351+00
2027-01-04 03:20:00+00	dunning	shop	applied	1	2027-01-04 03:20:52.543537+00
2027-01-04 03:20:00+00	ledger	shop	rejected	2	2027-01-04 03:20:53.930655+00
2027-01-04 03:20:00+00	ledger	shop	applied	2	2027-01-04 03:20:54.070323+00
2027-01-04 03:20:00+00	books	shop	applied	1	2027-01-04 03:20:54.119366+00
2027-01-04 03:20:00+00	ledger-view	shop	applied	1	2027-01-04 03:20:54.284608+00
2027-01-04 03:20:00+00	ledger-view	shop	rejected	1	2027-01-04 03:20:54.303608+00
2027-01-04 03:20:00+00	typos	shop	rejected	1	2027-01-04 03:20:54.378615+00
2027-01-04 03:20:00+00	typos	shop	applied	1	2027-01-04 03:20:54.478138+00
2027-01-04 03:20:00+00	decoded	unknown	rejected	2	2027-01-04 03:20:54.539579+00
2027-01-04 03:20:00+00	builds	github|12	failed	1	2027-01-04 03:20:54.59847+00
2027-01-04 03:20:00+00	invoices	stripe	stored	2	2027-01-04 03:20:55.672141+00
2027-01-04 03:20:00+00	nightly	shop	stored	1	2027-01-04 03:20:55.723065+00
2027-01-04 03:20:00+00	nightly	shop	applied	1	2027-01-04 03:20:55.807852+00
2027-01-04 03:20:00+00	till	shop	rejected	1	2027-01-04 03:20:55.943404+00
2027-01-04 03:20:00+00	kiosk	stripe	applied	2	2027-01-04 03:20:56.313817+00
2027-01-04 03:20:00+00	kiosk	stripe	ignored	1	2027-01-04 03:20:56.313817+00
2027-01-04 03:20:00+00	kiosk	kiosk.myshopify.com	rejected	1	2027-01-04 03:20:56.440961+00
2027-01-04 03:20:00+00	kiosk	stripe	failed	1	2027-01-04 03:20:56.545271+00
2027-01-04 03:20:00+00	bazaar	shop	applied	1	2027-01-04 03:20:56.61237+00
2027-01-04 03:21:00+00	scans	shop	failed	1	2027-01-04 03:21:14.392845+00
2027-01-04 03:21:00+00	courier	shop	applied	13	2027-01-04 03:21:14.458064+00
2027-01-04 03:20:00+00	till	shop	applied	1	2027-01-04 03:20:55.893466+00
2027-01-04 03:20:00+00	deploys	github|12	rejected	1	2027-01-04 03:20:56.155891+00
2027-01-04 03:20:00+00	bazaar	stripe	failed	1	2027-01-04 03:20:56.775299+00
2027-01-04 03:21:00+00	stall	stripe	applied	3	2027-01-04 03:21:11.008931+00
2027-01-04 03:21:00+00	stall	stripe	failed	22	2027-01-04 03:21:11.237931+00
2027-01-04 03:21:00+00	stall	stripe	rejected	3	2027-01-04 03:21:11.100931+00
2027-01-04 03:21:00+00	stall	stripe	stored	17	2027-01-04 03:21:11.252931+00
2027-01-04 03:21:00+00	depot	shop	applied	1	2027-01-04 03:21:12.301016+00
2027-01-04 03:21:00+00	places	shop	rejected	1	2027-01-04 03:21:13.355622+00
2027-01-04 03:21:00+00	counter	stripe	applied	2	2027-01-04 03:21:13.533465+00
2027-01-04 03:21:00+00	counter	stripe	failed	7	2027-01-04 03:21:13.522465+00
2027-01-04 03:21:00+00	counter	stripe	stored	5	2027-01-04 03:21:13.469465+00
\.


--
-- Data for Name: timeline; Type: TABLE DATA; Schema: inbox; Owner: -
--

COPY inbox.timeline (server, name) FROM stdin;
7726786940952453191/1	b977f93b-16e3-4273-8ebd-b02d11bd0cc4
\.


--
-- Data for Name: waiting; Type: TABLE DATA; Schema: inbox; Owner: -
--

COPY inbox.waiting ("position", stored_at, due_at, expires_at, last_failed_at, digest, queue, attempts, deferrals, slot, holds_key, state, tenant, producer, message_id, message_key, message_type, message_time, payload_key_id, fingerprint_mode, fingerprint, headers, payload, last_code, last_error, source, replaced_for, held_until, turn_from, failed_deliveries, overtaken_as) FROM stdin;
1	2027-01-04 03:20:43.320584+00	2027-01-04 03:23:55.04091+00	\N	2027-01-04 03:20:43.49191+00	79a1b713-5501-977e-8a4a-9803529bf146	queue	1	0	49	t	scheduled	acme	shop	a-1	a	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	handler-failed	not now		\N	\N	\N	\N	\N
1025	2027-01-04 03:20:43.320668+00	\N	\N	2027-01-04 03:20:43.552906+00	699c27a9-9f2a-ebd0-98bc-982998af1696	queue	0	0	32	t	quarantined	acme	shop	b-1	b	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	handler-rejected	no such account		\N	\N	\N	\N	\N
1026	2027-01-04 03:20:43.320668+00	\N	\N	\N	33b62dba-9a98-f6cf-ae63-d654daee5c2a	queue	0	0	32	t	behind	acme	shop	b-2	b	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	\N	\N		\N	\N	\N	\N	\N
2	2027-01-04 03:20:43.320584+00	\N	\N	\N	df27adb3-f15d-4e70-d974-4f6817ff093c	queue	0	0	49	t	behind	acme	shop	a-2	a	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	\N	\N		\N	\N	\N	\N	\N
3	2027-01-04 03:20:43.320584+00	\N	\N	\N	59f8d56e-c5a4-6f55-01e9-c40abd731333	queue	0	0	49	t	behind	acme	shop	a-3	a	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	\N	\N		\N	\N	\N	\N	\N
2049	2027-01-04 03:20:43.606365+00	\N	\N	\N	fd389739-b5ea-bb85-5532-2a4ea1a8a37a	queue	0	0	45	f	ready	acme	shop	c-1	k	paid	2020-01-01T00:00:00.000Z	\N	j	\\x8c913222ddf603dc	{"trace":"t-1"}	\\x7b22616d6f756e74223a352c226174223a317d	\N	\N		\N	\N	\N	\N	\N
3073	2027-01-04 03:20:43.622736+00	\N	\N	2027-01-04 03:20:43.638953+00	c9d71e9e-00e9-8ae4-a3ea-1745af4f61d0	desk	1	0	45	f	quarantined	acme	shop	open	k	paid	2020-01-01T00:00:00.000Z	\N	j	\\x8c913222ddf603dc	{"trace":"t-1"}	\\x7b22616d6f756e74223a352c226174223a317d	handler-rejected	no such account	process	\N	\N	\N	\N	\N
7169	2027-01-04 03:20:43.781267+00	\N	\N	2027-01-04 03:20:43.788558+00	c0d641df-fe7a-ff37-a9b7-c9d68afd00da	desk	0	0	0	f	quarantined		shop	conflict	\N	\N	\N	\N	j	\\xc4fa5f866b3e886f	{}	\\x7b22616d6f756e74223a35307d	payload-conflict	A message with this id and another payload came first. That one keeps the id. This one did not run.	process	\N	\N	\N	\N	\N
8193	2027-01-04 03:20:43.804846+00	\N	\N	2027-01-04 03:20:43.815606+00	\N	desk	0	0	0	f	quarantined	\N	\N	\N	\N	\N	\N	\N	b	\\x745677f0e14bf1bdd94d58d88fcdf6b7	{}	\\x6e6f206964	no-identity	The message has no id ("").	process	\N	\N	\N	\N	\N
4097	2027-01-04 03:20:43.656934+00	\N	\N	2027-01-04 03:20:43.663045+00	3af9ef71-513e-fd37-8cc3-a415902ee7f7	desk	0	0	58	f	ready		shop	retried	\N	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	handler-rejected	no such account	process	\N	\N	\N	\N	\N
6145	2027-01-04 03:20:43.719326+00	\N	\N	2027-01-04 03:20:43.729348+00	3281fd6f-a7d3-e222-9ed1-dd23ec103c81	desk	1	0	50	f	discarded		shop	discarded	\N	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	handler-rejected	no such account	process	\N	\N	\N	\N	\N
5121	2027-01-04 03:20:43.679443+00	\N	\N	2027-01-04 03:20:43.69231+00	d1a90927-d9a0-3338-412d-6b39db13c750	desk	0	0	17	f	ready		shop	repaired	\N	\N	\N	\N	j	\\xe450ef4df6f65e2c	{}	\\x7b22616d6f756e74223a31327d	handler-rejected	no such account	process	\N	\N	\N	\N	\N
10241	2027-01-04 03:20:43.956514+00	\N	\N	\N	75db3be5-931f-29d5-c75e-ed5b3fc34be5	cards	0	0	53	f	ready		shop	card-waits	\N	\N	\N	test	j	\\x5485cb5d03981cc3bd989290a6be33ca	sealed:AWqmpdZj6HNRbGNypE02iu0CtijkUziK3iCEoSlujQ==	\\x0107b76e36ae2c6424b36789b03437476c1ec42e78e7eb9c2c99f6d930f45eb7f25ae841b5	\N	\N		\N	\N	\N	\N	\N
11265	2027-01-04 03:20:43.984084+00	\N	\N	2027-01-04 03:20:43.994077+00	7586bdce-bd43-5f0f-4a0a-2ab5a3c6cea2	cards	1	0	53	f	quarantined		shop	card-open	\N	\N	\N	test	j	\\xded6c02a4bc1fb712f3b71efcb883ad5	sealed:AfFqkVtyY7yeI0VpZuRT6fAd33KuYy+e6v+DRfxeMw==	\\x01ce6778934fe411f1efad33f3ab995f8e7f14eb8b5e4cb9f3e7893884edcbe82b8f9e39ec	handler-rejected	sealed-text:test:AVQJJTzFjc09jeZ2hmeBL8cRPNnRYhLV3M/Z+DK6AgzwiNwUNze7w1dEW2dB/kLyYJnOOsx/T328jzc6W2NIpQ6gKtqWa57pQMTEPOuZFcLLniC3idU1Y7k=	process	\N	\N	\N	\N	\N
12289	2027-01-04 03:20:43.99626+00	\N	\N	\N	9559cb7c-d05b-1736-ad4f-26332c956c37	>vault	0	0	21	f	ready		shop	card-effect	\N	\N	2027-01-04T03:20:44.005Z	test	\N	\N	sealed:AdXpQrx5n03ugi4EXGgaNDb2FU0joW9TO4fJoYUf6gUrwxYoc99KW+MmBVhl4UiTdxtW29fVfBTN+f8AxQrCsw==	\\x018940404fd670985fe7b6899951b385ce9dac4737c9e7dfb222b0e27d4d16addc56dca420f0ab	\N	\N		\N	\N	\N	\N	\N
16385	2027-01-04 03:20:44.05688+00	\N	\N	\N	1eb893c7-e38b-ff0b-1098-3f9116847f79	>mail	0	0	31	f	ready		shop	behind-refused	refused	\N	2027-01-04T03:20:44.058Z	\N	\N	\N	{"content-type":"application/json"}	\\x7b22616d6f756e74223a357d	\N	\N		\N	\N	\N	\N	\N
14337	2027-01-04 03:20:44.025557+00	2027-01-04 03:20:44.980561+00	\N	2027-01-04 03:20:44.205561+00	afc3e37b-2a89-03b2-06db-293015995660	>mail	1	0	24	t	scheduled		shop	failed	failed	\N	2027-01-04T03:20:44.044Z	\N	\N	\N	{"content-type":"application/json"}	\\x7b22616d6f756e74223a357d	destination-failed	busy		\N	\N	\N	\N	\N
15361	2027-01-04 03:20:44.048176+00	\N	\N	2027-01-04 03:20:44.205561+00	d8f13a26-d6e7-0c38-b573-7d70564a3fe5	>mail	1	0	31	t	quarantined		shop	refused	refused	\N	2027-01-04T03:20:44.050Z	\N	\N	\N	{"content-type":"application/json"}	\\x7b22616d6f756e74223a357d	destination-refused	no such address		\N	\N	\N	\N	\N
17409	2027-01-04 03:20:44.249371+00	\N	\N	\N	cbeab633-815b-715d-bfd9-ef55719e2ad2	>mail	0	0	11	f	ready		shop	pending	\N	\N	2027-01-04T03:20:44.251Z	\N	\N	\N	{"content-type":"application/json"}	\\x7b22616d6f756e74223a357d	\N	\N		\N	\N	\N	\N	\N
19457	2027-01-04 03:20:44.324361+00	2027-01-04 03:20:45.378477+00	\N	2027-01-04 03:20:44.481477+00	b54143d2-83a4-004e-4e53-47adfc95c6d1	>bank	0	1	53	f	scheduled		shop	transfer	\N	\N	2027-01-04T03:20:44.326Z	\N	\N	\N	{"content-type":"application/json"}	\\x7b22616d6f756e74223a357d	destination-unclear	HTTP 504		\N	\N	\N	\N	\N
20481	2027-01-04 03:20:44.339347+00	2027-01-04 03:20:45.215637+00	\N	2027-01-04 03:20:44.491637+00	92c18304-6eb3-8a78-3e1c-07e43407effe	>bank	0	1	18	f	scheduled	acme	shop	transfer-of-tenant	\N	\N	2027-01-04T03:20:44.344Z	\N	\N	\N	{"content-type":"application/json"}	\\x7b22616d6f756e74223a357d	destination-unclear	HTTP 504		\N	\N	\N	\N	\N
21505	2027-01-04 03:20:44.608866+00	2027-01-04 03:23:54.786067+00	\N	2027-01-04 03:20:44.622067+00	b831fbb1-e17a-da64-16a4-f64e4fc74cee	routed	1	0	45	t	scheduled		shop	payment-1	k	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	handler-failed	not now	queue:payments	\N	\N	\N	\N	\N
23553	2027-01-04 03:20:44.673376+00	\N	\N	\N	56d0c6ab-2ffe-5d65-2b34-76f3e1798b58	routed	0	0	45	t	behind		shop	refund-2	k	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	\N	\N	queue:refunds	\N	\N	\N	\N	\N
22529	2027-01-04 03:20:44.683966+00	2027-01-04 03:22:46.379002+00	\N	2027-01-04 03:20:44.713002+00	a1c7de11-7e0b-f78e-51cc-40b34953859a	routed	1	0	33	f	scheduled		shop	refund-1	\N	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	handler-failed	not now	queue:refunds	\N	\N	\N	\N	\N
24577	2027-01-04 03:20:44.789663+00	\N	\N	2027-01-04 03:20:44.799212+00	b288e2b8-40ac-3d14-c135-cea21ceffd2b	routed	1	0	50	f	quarantined		shop	dispute-1	\N	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	handler-rejected	no such account	queue:disputes	\N	\N	\N	\N	\N
25601	2027-01-04 03:20:44.880267+00	\N	\N	\N	b6ac4552-e1ca-2cf2-eaf8-34af1cb559da	routed	0	0	54	f	ready		shop	voucher-1	\N	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	\N	\N	vouchers	\N	\N	\N	\N	\N
26625	2027-01-04 03:20:44.885862+00	\N	\N	\N	295c6450-aec4-485c-e23d-14cf7e94d35e	routed	0	0	41	f	ready		shop	no-source	\N	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	\N	\N		\N	\N	\N	\N	\N
28673	2027-01-04 03:20:45.000377+00	\N	\N	\N	50fc41a3-3f29-13e4-f97e-af66f9ebbb06	paused	0	0	16	f	ready		shop	during	\N	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	\N	\N		\N	\N	\N	\N	\N
27649	2027-01-04 03:20:44.935336+00	2027-01-04 03:23:34.293544+00	\N	2027-01-04 03:20:44.941544+00	ab5a43a5-3ebe-8cf2-34e8-76e188333935	moved	1	0	43	f	scheduled		shop	left-behind	\N	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	handler-failed	not now	queue:v1	\N	\N	\N	\N	\N
30721	2027-01-04 03:20:45.148866+00	2027-01-04 03:20:45.706929+00	\N	2027-01-04 03:20:45.191929+00	0f50498a-161f-c087-2790-f463785c70c8	broken	1	0	32	t	scheduled		shop	order-0	k0	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	handler-failed	column "no_such_column" does not exist (42703)	queue:orders	\N	\N	\N	\N	\N
37889	2027-01-04 03:20:45.30533+00	2027-01-04 03:23:03.220299+00	\N	2027-01-04 03:20:45.339299+00	e8b17e2d-2819-0f5b-b5ae-9b1ca5fc11f0	broken	0	0	49	t	scheduled		shop	order-8	k8	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	consumer-failing	column "no_such_column" does not exist (42703)	queue:orders	\N	\N	\N	\N	\N
45057	2027-01-04 03:20:45.360663+00	\N	\N	\N	19416f1b-3aec-d6f9-1675-0581ae5caf82	broken	0	0	20	t	behind		shop	order-16	k1	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	\N	\N	queue:orders	\N	\N	\N	\N	\N
51201	2027-01-04 03:20:45.423088+00	\N	\N	\N	47145e87-fcde-bf8c-69ca-2da7756c26a5	broken	0	0	31	t	behind		shop	order-22	k7	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	\N	\N	queue:orders	\N	\N	\N	\N	\N
29697	2027-01-04 03:20:45.038724+00	\N	\N	\N	5a5b8f0c-02a4-0cbf-34a7-090fe312965e	resumed	0	0	26	f	ready		shop	during	\N	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	\N	\N		\N	\N	\N	\N	\N
33793	2027-01-04 03:20:45.219682+00	2027-01-04 03:24:41.284396+00	\N	2027-01-04 03:20:45.289396+00	9610d365-e99d-3b82-9f79-2549a0671be0	broken	0	0	11	t	scheduled		shop	order-3	k3	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	consumer-failing	column "no_such_column" does not exist (42703)	queue:orders	\N	\N	\N	\N	\N
36865	2027-01-04 03:20:45.313815+00	2027-01-04 03:24:11.305935+00	\N	2027-01-04 03:20:45.330935+00	506eca53-0e72-b18a-4100-8daab41751c0	broken	0	0	31	t	scheduled		shop	order-7	k7	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	consumer-failing	column "no_such_column" does not exist (42703)	queue:orders	\N	\N	\N	\N	\N
43009	2027-01-04 03:20:45.340465+00	\N	\N	\N	3331cff5-73dd-06c8-057b-116891e06c05	broken	0	0	32	t	behind		shop	order-15	k0	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	\N	\N	queue:orders	\N	\N	\N	\N	\N
32769	2027-01-04 03:20:45.190669+00	2027-01-04 03:23:06.216332+00	\N	2027-01-04 03:20:45.240332+00	bdfad5b1-cd57-47ac-167d-dc5b26a246a7	broken	0	0	16	t	scheduled		shop	order-2	k2	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	consumer-failing	column "no_such_column" does not exist (42703)	queue:orders	\N	\N	\N	\N	\N
40961	2027-01-04 03:20:45.338105+00	2027-01-04 03:24:27.97706+00	\N	2027-01-04 03:20:45.36606+00	f029eb33-3a0a-28fc-c1eb-9f25f697e75f	broken	0	0	57	t	scheduled		shop	order-11	k11	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	consumer-failing	column "no_such_column" does not exist (42703)	queue:orders	\N	\N	\N	\N	\N
49153	2027-01-04 03:20:45.387318+00	\N	\N	\N	8c2e3b7f-4d8a-9b89-1605-604de0f4ab45	broken	0	0	11	t	behind		shop	order-18	k3	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	\N	\N	queue:orders	\N	\N	\N	\N	\N
55297	2027-01-04 03:20:45.432484+00	\N	\N	\N	1bd062b0-5fd3-550f-4a80-9efc9c66ef42	broken	0	0	62	t	behind		shop	order-25	k10	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	\N	\N	queue:orders	\N	\N	\N	\N	\N
55298	2027-01-04 03:20:45.432484+00	\N	\N	\N	66f46be5-cb0b-ef62-b7d8-3070fafdd3f1	broken	0	0	57	t	behind		shop	order-26	k11	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	\N	\N	queue:orders	\N	\N	\N	\N	\N
55299	2027-01-04 03:20:45.432484+00	\N	\N	\N	24c79d0b-2429-7ed3-0d2d-2365ab53408b	broken	0	0	42	t	behind		shop	order-27	k12	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	\N	\N	queue:orders	\N	\N	\N	\N	\N
31745	2027-01-04 03:20:45.167378+00	2027-01-04 03:20:45.820535+00	\N	2027-01-04 03:20:45.240536+00	b6e0a38f-8bf1-f21f-0f34-d500fc6d5b26	broken	1	0	20	t	scheduled		shop	order-1	k1	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	handler-failed	column "no_such_column" does not exist (42703)	queue:orders	\N	\N	\N	\N	\N
35841	2027-01-04 03:20:45.251224+00	2027-01-04 03:24:11.085895+00	\N	2027-01-04 03:20:45.306896+00	3be5157c-96c0-d7ad-f763-7d9786859a0d	broken	0	0	0	t	scheduled		shop	order-6	k6	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	consumer-failing	column "no_such_column" does not exist (42703)	queue:orders	\N	\N	\N	\N	\N
34817	2027-01-04 03:20:45.248549+00	2027-01-04 03:23:43.998731+00	\N	2027-01-04 03:20:45.311731+00	c94a8e8d-566f-4c2e-53d3-d99b6eb5d417	broken	0	0	57	t	scheduled		shop	order-5	k5	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	consumer-failing	column "no_such_column" does not exist (42703)	queue:orders	\N	\N	\N	\N	\N
38913	2027-01-04 03:20:45.305259+00	2027-01-04 03:24:34.41886+00	\N	2027-01-04 03:20:45.34186+00	c2d3acd8-8a82-3e44-fce5-4be8b98b3021	broken	0	0	61	t	scheduled		shop	order-9	k9	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	consumer-failing	column "no_such_column" does not exist (42703)	queue:orders	\N	\N	\N	\N	\N
39937	2027-01-04 03:20:45.305296+00	2027-01-04 03:23:23.384604+00	\N	2027-01-04 03:20:45.368604+00	00adc7f4-3dbb-95b3-60c3-ed90fc7bb902	broken	0	0	47	t	scheduled		shop	order-4	k4	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	consumer-failing	column "no_such_column" does not exist (42703)	queue:orders	\N	\N	\N	\N	\N
41985	2027-01-04 03:20:45.33605+00	2027-01-04 03:22:53.95272+00	\N	2027-01-04 03:20:45.38772+00	c06071e4-a531-639b-6c03-f170a095af32	broken	0	0	62	t	scheduled		shop	order-10	k10	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	consumer-failing	column "no_such_column" does not exist (42703)	queue:orders	\N	\N	\N	\N	\N
44033	2027-01-04 03:20:45.3717+00	2027-01-04 03:23:31.209992+00	\N	2027-01-04 03:20:45.411992+00	4bcf324f-65c0-8af9-d453-48345bde3f20	broken	0	0	2	t	scheduled		shop	order-13	k13	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	consumer-failing	column "no_such_column" does not exist (42703)	queue:orders	\N	\N	\N	\N	\N
48129	2027-01-04 03:20:45.373002+00	\N	\N	\N	f2e49b01-5e8c-8e55-97c8-5cfebd64857a	broken	0	0	16	t	behind		shop	order-17	k2	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	\N	\N	queue:orders	\N	\N	\N	\N	\N
46081	2027-01-04 03:20:45.37532+00	2027-01-04 03:24:05.502067+00	\N	2027-01-04 03:20:45.415067+00	20f7de90-d502-3cbf-e16a-76ffb43f757d	broken	0	0	42	t	scheduled		shop	order-12	k12	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	consumer-failing	column "no_such_column" does not exist (42703)	queue:orders	\N	\N	\N	\N	\N
47105	2027-01-04 03:20:45.375064+00	2027-01-04 03:24:19.3379+00	\N	2027-01-04 03:20:45.4239+00	8a29522e-def3-acde-e754-cd366ffa81e0	broken	0	0	52	t	scheduled		shop	order-14	k14	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	consumer-failing	column "no_such_column" does not exist (42703)	queue:orders	\N	\N	\N	\N	\N
53249	2027-01-04 03:20:45.410192+00	\N	\N	\N	3a4d9133-f54e-2cb3-86de-500bd75b5207	broken	0	0	57	t	behind		shop	order-20	k5	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	\N	\N	queue:orders	\N	\N	\N	\N	\N
52225	2027-01-04 03:20:45.394133+00	\N	\N	\N	2356a3df-7e71-c758-6ad6-4e61cc154448	broken	0	0	47	t	behind		shop	order-19	k4	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	\N	\N	queue:orders	\N	\N	\N	\N	\N
50177	2027-01-04 03:20:45.417445+00	\N	\N	\N	295f68e0-ef6c-20cf-d1b7-96b3bd1d381c	broken	0	0	0	t	behind		shop	order-21	k6	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	\N	\N	queue:orders	\N	\N	\N	\N	\N
54273	2027-01-04 03:20:45.430999+00	\N	\N	\N	ff2829a7-4d96-a7a4-0652-c0799345784d	broken	0	0	61	t	behind		shop	order-24	k9	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	\N	\N	queue:orders	\N	\N	\N	\N	\N
56321	2027-01-04 03:20:45.429974+00	\N	\N	\N	af39232f-fa86-7372-a326-c2c718e3e7a2	broken	0	0	49	t	behind		shop	order-23	k8	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	\N	\N	queue:orders	\N	\N	\N	\N	\N
57345	2027-01-04 03:20:45.445461+00	\N	\N	\N	c38d82b0-5129-ff38-4c2c-dc8cecec754a	broken	0	0	52	t	behind		shop	order-29	k14	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	\N	\N	queue:orders	\N	\N	\N	\N	\N
58369	2027-01-04 03:20:45.443644+00	\N	\N	\N	ea67bb83-e317-2cb8-efed-fc51ce21926d	broken	0	0	2	t	behind		shop	order-28	k13	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	\N	\N	queue:orders	\N	\N	\N	\N	\N
59393	2027-01-04 03:20:46.297766+00	\N	\N	\N	45615360-587e-7712-3e89-0015399e19e7	tenants@tenant_9	0	0	45	f	ready	9	shop	9-first	k	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	\N	\N	queue:tenants	\N	\N	\N	\N	\N
59394	2027-01-04 03:20:46.297766+00	\N	\N	\N	0c3a2a0d-e54e-87ce-ccf1-a66fd86d53e8	tenants@tenant_9	0	0	45	f	ready	9	shop	9-second	k	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	\N	\N	queue:tenants	\N	\N	\N	\N	\N
60417	2027-01-04 03:20:46.400254+00	\N	\N	\N	d654c71f-4d6b-b276-9903-55ce618182bd	archive	0	0	22	f	ready		shop	h-1	\N	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	\N	\N		\N	\N	\N	\N	\N
61441	2027-01-04 03:20:46.401829+00	\N	\N	\N	6df569e7-a742-f8f6-3abb-ca5a3aba3f58	archive	0	0	45	f	ready		shop	h-2	\N	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	\N	\N		\N	\N	\N	\N	\N
62465	2027-01-04 03:20:46.620536+00	\N	\N	2027-01-04 03:20:46.626254+00	7ee37739-83cd-4cbe-5f6d-72ca8ba4566d	private	1	0	62	f	discarded		shop	erased	\N	\N	\N	\N	j	\\x36e96c62633613d6f8e98943830ed5c5	{}	\N	handler-rejected	\N	process	\N	\N	\N	\N	\N
63489	2027-01-04 03:20:46.689583+00	\N	\N	2027-01-04 03:20:46.749195+00	f36fa6e4-787d-2075-236a-770c72b698dc	>sms	0	0	51	f	ready		shop	sms-retried	\N	\N	2027-01-04T03:20:46.691Z	\N	\N	\N	{"content-type":"application/json"}	\\x7b22616d6f756e74223a357d	destination-refused	no such number		\N	\N	\N	\N	\N
64513	2027-01-04 03:20:46.692833+00	\N	\N	2027-01-04 03:20:46.749195+00	c6a1907a-25ee-6d90-9918-c6d4314b6951	>sms	1	0	6	f	discarded		shop	sms-discarded	\N	\N	2027-01-04T03:20:46.696Z	\N	\N	\N	{"content-type":"application/json"}	\\x7b22616d6f756e74223a357d	destination-refused	no such number		\N	\N	\N	\N	\N
65537	2027-01-04 03:20:46.857138+00	2027-01-04 03:20:47.920896+00	\N	2027-01-04 03:20:46.943896+00	fcd2ec68-e51b-0c30-6cf7-9981f4d75c48	>payouts	0	1	60	f	scheduled		shop	payout	\N	\N	2027-01-04T03:20:46.861Z	\N	\N	\N	{"content-type":"application/json"}	\\x35	destination-unclear	HTTP 504		\N	\N	\N	\N	\N
66561	2027-01-04 03:20:46.862981+00	2027-01-04 03:20:47.609541+00	\N	2027-01-04 03:20:46.963541+00	f473ec7c-9742-2b76-d44b-2896dd6fe5e7	>payouts	0	1	52	f	scheduled		refunds	payout	\N	\N	2027-01-04T03:20:46.864Z	\N	\N	\N	{"content-type":"application/json"}	\\x35	destination-unclear	HTTP 504		\N	\N	\N	\N	\N
70657	2027-01-04 03:20:52.438426+00	2027-04-04 03:20:52.448169+00	\N	\N	e7e9aa38-b3cc-f1ce-8551-541a74fea8fd	>instalments	0	0	39	f	scheduled		shop	in-90-days	\N	\N	2027-04-04T03:20:52.448Z	\N	\N	\N	{"content-type":"application/json"}	\\x35	\N	\N		\N	\N	\N	\N	\N
71682	2027-01-04 03:20:52.507248+00	\N	\N	\N	fcc345b5-7d07-d0aa-6a10-d7e9bcc91530	>reminders	0	0	45	f	ready		shop	behind-cancelled	k	\N	2027-01-04T03:20:52.509Z	\N	\N	\N	{"content-type":"application/json"}	\\x22666972737422	\N	\N		\N	\N	\N	\N	\N
71683	2027-01-04 03:20:52.507248+00	2027-01-04 03:20:52.560436+00	\N	\N	278556ca-59f7-7489-f50c-a0d385ece00b	>reminders	0	0	39	f	scheduled		shop	replaced	\N	\N	2027-01-04T03:20:52.560Z	\N	\N	\\x38e452b56a63d9b5f397354cbd207b0e	{"content-type":"application/json"}	\\x227365636f6e6422	\N	\N		\N	\N	\N	\N	\N
74753	2027-01-04 03:20:52.607774+00	2027-01-04 09:20:54.841116+00	\N	\N	73023af2-0818-3671-704b-b71bafd90394	>texts	0	0	51	f	scheduled	acme	shop	text-3	\N	\N	2027-01-04T03:20:52.618Z	\N	\N	\N	{"content-type":"application/json"}	\\x7b22616d6f756e74223a357d	\N	\N		\N	2027-01-04 09:20:54.841116+00	2027-01-04 09:20:54.841115+00	\N	\N
75777	2027-01-04 03:20:52.634762+00	2027-01-04 09:20:54.841117+00	\N	\N	a2e6006f-0756-906e-6cb3-f2a7e530dffe	>texts	0	0	34	f	scheduled	acme	shop	text-4	\N	\N	2027-01-04T03:20:52.639Z	\N	\N	\N	{"content-type":"application/json"}	\\x7b22616d6f756e74223a357d	\N	\N		\N	2027-01-04 09:20:54.841117+00	2027-01-04 09:20:54.841115+00	\N	\N
79873	2027-01-04 03:20:54.28911+00	\N	\N	2027-01-04 03:20:54.302371+00	6d77f8e6-007a-9e32-855f-9e1b37a4f7a5	ledger-view	1	0	45	f	quarantined		shop	typo	\N	\N	\N	\N	j	\\xca649eb7071139a4	{"inbox-needs-decision":"ledger-view",":origin":"history.ndjson@54"}	\\x7b226964223a227479706f222c22616d6f756e74223a3132303030307d	handler-rejected	This message was repaired for the original consumer, or was discarded there before its id could be read, or was repaired here under another id. Decide the same here, or retry it to apply it as it is.	ndjson:history.ndjson	\N	\N	\N	\N	\N
82945	2027-01-04 03:20:54.513568+00	\N	\N	2027-01-04 03:20:54.51536+00	\N	decoded	0	0	45	f	quarantined	\N	\N	\N	k	\N	\N	test	b	\\x797fdcb04211a6f17ec27ae99bc60277	sealed:AQlt+pXHUu4mZsQEDUkBdzfOU9uj5F8Fqw2M6IIJ1RukQyyHdA/OGGGrPxAwEYXbo7+1XfffZ61lz4V/eYiyl6OgQZLhyrl1qyFUpJuBOYR0FPKyqaNFIAMvCbdiiKwP+y5QYTEDkxH/fYOzzZ5sVG78ulWijjxjapXx9duiPrfbcEm0iMx1t7x4VNNp3L/to5fwwLaHnJTrJ8/5rp+4Gc6DElAzHLdf0mZMI4+UXwDpFg==	\\x01e9387e3f17fe605b8f56c0be84222619d39bdce4ecb782c88cc1870be8a5db88b669708dde31e6f3	malformed	sealed-text:test:AYpeKqP5yLNiOZCQNrpEVcHe6gjmCG97cWxUNL9u5CWDX8oXE6Kxy3E6GdLPlKwS0BUBWAtvJaR3rmo7f9hkylDoWdpAtjSMy66IbCeXNGUwEe0PcIcGIYpBrUW4kseN	orders	\N	\N	\N	\N	\N
94209	2027-01-04 03:20:56.103006+00	\N	\N	\N	80bacd2b-5353-25ff-f74c-8a962fe6395e	till	0	0	0	f	ready	echo	shop	payment	\N	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	\N	\N	payments	\N	\N	\N	\N	\N
95233	2027-01-04 03:20:56.148928+00	\N	\N	2027-01-04 03:20:56.153042+00	61ffd1c8-aa27-e0ff-a1a8-1eea4614ffee	deploys	1	0	33	f	quarantined		github|12	refused	\N	\N	\N	\N	j	\\x6a09e6673b67ae85	{"content-type":"text/plain;charset=UTF-8","x-github-delivery":"refused","x-github-hook-id":"12","inbox-request":"POST http://shop.test/webhooks/github?team=7 {\\"source\\":\\"github\\",\\"dropped\\":[],\\"keepsOrder\\":false}"}	\\x7b7d	handler-rejected	no such account	github	\N	\N	\N	\N	\N
83969	2027-01-04 03:20:54.528711+00	\N	\N	2027-01-04 03:20:54.531518+00	\N	decoded	0	0	45	f	quarantined	\N	\N	\N	k	\N	\N	test	b	\\x797fdcb04211a6f17ec27ae99bc60277	sealed:ARnvRduwklkNMiNla/NY170YcfI3fkxs7hqiYTCQmjTLI6fYY3rVohkTBG2uMm7rMP3sQ0V44VI85sQ+pch4V3Glp0M7r6ycyST15UhPNwJxLw3ITPaM2WrqoSYXjzRGIoWT5qD7fbpW6Jme94Y7sJ0lzUorSwRLi/ukb+R3Ea66mJGUY+pJnDVuYztVJFABgw41DtGZ7oi0wedE4W6tYILufinbVjQX4x/m/tvF8A==	\\x01b29ce690545b5e82e62fbb381d551aa1c3178bfd5b13b160d5e440d6ca78ee628bdad5a17abae619	malformed	sealed-text:test:AQZxXfKHn/d23rCeGMIuc7cdY5pljU0dkkgOAFo9vTBkbifT/MvvZvr10ciHBsXmUHJSK14aCaDIubwrcug2FUmA1KUeO60O9vLrnwirUwl5cBeDDok+w4Sz4/NmGxl7	orders	\N	\N	\N	\N	\N
84993	2027-01-04 03:20:54.608644+00	\N	\N	2027-01-04 03:20:54.61687+00	ea02591e-872e-5f44-69f7-391b83438229	builds	0	0	42	f	ready		github|12	failed	\N	\N	\N	\N	j	\\xdd7f094f716db8c9	{"content-type":"text/plain;charset=UTF-8","x-github-delivery":"failed","x-github-hook-id":"12","inbox-request":"POST http://shop.test/github?team=7 {\\"source\\":\\"http:github\\",\\"dropped\\":[],\\"keepsOrder\\":true,\\"isCopy\\":false}"}	\\x7b22616d6f756e74223a357d	handler-failed	not now	http:github	\N	\N	\N	\N	\N
87041	2027-01-04 03:20:55.637411+00	\N	\N	\N	574fbcf7-b16f-e890-dbbf-74133df68385	invoices	0	0	22	f	ready		stripe	evt_second	in_1	paid	\N	\N	j-/pending_webhooks	\\x1689f6a9edafaf87	{"content-type":"text/plain;charset=UTF-8","inbox-request":"POST http://shop.test/stripe?team=7 {\\"source\\":\\"stripe\\",\\"dropped\\":[],\\"keepsOrder\\":true,\\"isCopy\\":false}"}	\\x7b226964223a226576745f7365636f6e64222c226f626a656374223a226576656e74222c2274797065223a2270616964222c2264617461223a7b226f626a656374223a7b226964223a22696e5f31227d7d7d	\N	\N	stripe	\N	\N	\N	\N	\N
88065	2027-01-04 03:20:55.658685+00	\N	\N	\N	9452e8de-16bd-900b-e6e2-a84ecc2413de	invoices	0	0	22	f	ready		stripe	evt_third	in_1	paid	\N	\N	j-/pending_webhooks	\\x6bf9685870cf76e2	{"content-type":"text/plain;charset=UTF-8","inbox-request":"POST http://shop.test/stripe?team=7 {\\"source\\":\\"stripe\\",\\"dropped\\":[],\\"keepsOrder\\":true,\\"isCopy\\":false}"}	\\x7b226964223a226576745f7468697264222c226f626a656374223a226576656e74222c2274797065223a2270616964222c2264617461223a7b226f626a656374223a7b226964223a22696e5f31227d7d7d	\N	\N	stripe	\N	\N	\N	\N	\N
92161	2027-01-04 03:20:55.931326+00	\N	\N	2027-01-04 03:20:55.937743+00	e6ec5852-4a4b-d82d-9a2e-6888ac4eaf32	till	1	0	38	f	quarantined	cord	shop	bad-refund	\N	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	handler-rejected	no such account	refunds	\N	\N	\N	\N	\N
90113	2027-01-04 03:20:55.87683+00	2027-01-04 09:20:56.037489+00	\N	2027-01-04 03:20:56.037489+00	9aef7d5a-59d2-bc01-bd13-a13bbbf81c5b	>notices	1	0	26	f	scheduled	acme	till	notice	\N	\N	2027-01-04T03:20:55.886Z	\N	\N	\N	{"content-type":"application/json"}	\\x2261636d652d7061696422	destination-failed	slow down		\N	\N	\N	\N	\N
91137	2027-01-04 03:20:55.905098+00	2027-01-04 09:20:56.037489+00	\N	2027-01-04 03:20:56.037489+00	167d32a0-a5fd-6841-3b72-6ad4a8aaf044	>notices	1	0	22	f	scheduled	bolt	till	notice	\N	\N	2027-01-04T03:20:55.911Z	\N	\N	\N	{"content-type":"application/json"}	\\x22626f6c742d7061696422	destination-failed	slow down		\N	\N	\N	\N	\N
93185	2027-01-04 03:20:56.096282+00	\N	\N	\N	d52031ae-a386-2c19-8942-64633162e35d	till	0	0	21	f	ready	dune	shop	refund	\N	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	\N	\N	refunds	\N	\N	\N	\N	\N
96257	2027-01-04 03:20:56.263486+00	\N	\N	\N	92d1fc06-b5e0-9892-1f1c-621cd5ba809c	>letters	0	0	18	f	ready		kiosk	reminder	\N	\N	2027-01-04T03:20:56.267Z	\N	\N	\N	{"content-type":"application/json"}	\\x2270617922	\N	\N		\N	\N	\N	\N	\N
97281	2027-01-04 03:20:56.381898+00	\N	\N	2027-01-04 03:20:56.433733+00	51770285-68b8-e13d-4f73-b3cbc4a9e45b	kiosk	1	0	43	f	quarantined		kiosk.myshopify.com	order-refused	order-refused	orders/paid	\N	\N	j	\\x12030d03ce9b5c3a	{"content-type":"application/json","x-shopify-event-id":"order-refused","x-shopify-hmac-sha256":"/VXNEkv5UATiPF6cRmpWgUHlLiSb/rIRCLK0z6I41/s=","x-shopify-shop-domain":"kiosk.myshopify.com","x-shopify-topic":"orders/paid","x-shopify-webhook-id":"order-refused","inbox-request":"POST http://shop.test/webhooks/shopify {\\"source\\":\\"shopify\\",\\"dropped\\":[],\\"keepsOrder\\":false}"}	\\x7b226964223a226f726465722d72656675736564227d	handler-rejected	no such account	shopify	\N	\N	\N	\N	\N
98305	2027-01-04 03:20:56.465843+00	\N	\N	2027-01-04 03:20:56.477356+00	1dc2a39e-44cd-729b-a53c-d9c468548f8b	kiosk	1	0	29	f	quarantined		github	from-code	\N	push	\N	\N	j	\\x8c913222ddf603dc	{"inbox-request":"none"}	\\x7b22616d6f756e74223a352c226174223a317d	handler-rejected	no such account	pushes	\N	\N	\N	\N	\N
99329	2027-01-04 03:20:56.550507+00	2027-01-04 03:30:56.556957+00	\N	2027-01-04 03:20:56.556957+00	57c9d8e5-fd0c-d628-5091-bbe89317054a	kiosk	1	0	6	f	scheduled		stripe	evt_failed	evt_failed	invoice.paid	\N	\N	j-/pending_webhooks	\\x422bf96b72002cce	{"content-type":"application/json","stripe-signature":"t=1799032856,v1=9fefab4228a46e1200ada5efbf92e93e9d86a1e98feb50dc2c688972ba3d07e3","inbox-request":"POST http://shop.test/webhooks/stripe {\\"source\\":\\"stripe\\",\\"dropped\\":[],\\"keepsOrder\\":false,\\"isCopy\\":true}"}	\\x7b226964223a226576745f6661696c6564222c226f626a656374223a226576656e74222c2274797065223a22696e766f6963652e70616964222c2264617461223a7b226f626a656374223a7b226964223a226576745f6661696c6564227d7d7d	handler-failed	not now	stripe	\N	\N	\N	1	\N
100353	2027-01-04 03:20:56.582458+00	\N	\N	2027-01-04 03:20:56.58536+00	fe371e48-5c71-55fc-29a2-a55762b7326e	kiosk	0	0	62	f	ready		github	push-failed	\N	push	\N	\N	j	\\xec442c9dee1ab80d	{"content-type":"application/x-www-form-urlencoded","x-github-delivery":"push-failed","x-github-event":"push","x-hub-signature-256":"sha256=2e320c640cf37fec95f3dfa63f7e7db8f227659a07dbc361cc962fd27a93ccff","inbox-request":"POST http://shop.test/webhooks/github {\\"source\\":\\"pushes\\",\\"dropped\\":[],\\"keepsOrder\\":false,\\"isCopy\\":false}"}	\\x7b22726566223a226d61696e227d	handler-failed	not now	pushes	\N	\N	\N	\N	\N
101377	2027-01-04 03:20:56.596804+00	\N	\N	\N	08024759-8f94-73a9-891f-5c8292d98c89	>transfers	0	0	8	f	ready		bazaar	sale-kept	\N	\N	2027-01-04T03:20:56.602Z	test	\N	\N	sealed:AQcEnUjA566mzLvTTxCYL/r+cRBAlqnnq4S1E2lpvQvZK1cLm/9TEVUFwsJ92j8MmU5dZbF69NRPnxftv0JMXQ==	\\x01495bf51900eca92104c364bb12ed1a3c1601bfce4d76b578f56120ff86	\N	\N		\N	\N	\N	\N	\N
103425	2027-01-04 03:20:56.786766+00	2027-01-04 03:30:56.790805+00	\N	2027-01-04 03:20:56.790805+00	e4ca833c-8977-7fbd-594a-fd62fa76a919	bazaar	1	0	28	f	scheduled		stripe	evt_repeated	evt_repeated	invoice.paid	\N	test	j-/pending_webhooks	\\x66e633849c59fbb0	sealed:AcxfsHSiz3tp26ex0idFRxbWolj6f7DggoaVIHHt0tIDu5/t6cEdtl2C4fgIRW0po2jaV2D3ktgbeoKcpTz9WDbibUeK/KTcppd7GzXW2hvAMNHzOtUyF3uz4Rp50EdmCwF8nW86Qci2QDvIRojAPOAvorbLKO1s3W4JWv3pVywMwP2YccoBQmg6lJXSUjs15zeT28o0dv9Jt4WN1dN4FiFmQfrjMUBHlF6wIZ5zXIEZzpabDHIkofkScauKx2Vxku0oew3L6vek4aza2gyI0Gr1Ij12M1K+k0r3tmfi/Vv5VOjc7+ICmXD1XIfaWt1jtOMvcvy/BvKP9cWp2sjoR51+6kPbxrkJOh4lkwgqjKBtHbcO4DtnCOPf/NN8hl5WnLETssJouFDqTg==	\\x0104c621d5896c5e5fad5399fd1e3811e1249a20b0611997dda6e4c48567b4a21c3fa8b38fcd6c315e5ad3c89ebe7b858f760ba4db68f862615b21ceba857301cff3ec2b6ccaed7213d4ec9cd76f192d509f9c9ed9237b652b305ccb2e4c1e2080b32fec6339ffaa5337fd44bf6c6b577713e091e1138218f9ba21e23cc14411c7	handler-failed	sealed-text:test:ARDIjo5NjQickqu+cW2bNHMIOBQOetwU6HBglt6Is/K3BUjSQB9JBThiIsc5TINyl4IpZPytCE6Z+trx8El9TnzDtkePktMyXO4rehlyDa0t	stripe	\N	\N	\N	1	\N
111617	2027-01-04 03:20:57.813568+00	\N	\N	2027-01-04 03:20:57.821123+00	eab7a3ac-d885-42f1-7434-044627ff216a	stall	1	0	51	f	quarantined		stripe	exhausted-1	exhausted	invoice.paid	\N	\N	j-/pending_webhooks	\\xa3f014a57487d0b5	{"content-type":"application/json","stripe-signature":"t=1799032857,v1=53943deacff00c57147df0378e46304929335ecba64fea244e80267d45c28871","inbox-request":"POST http://shop.test/webhooks {\\"source\\":\\"exhausted\\",\\"dropped\\":[],\\"keepsOrder\\":false}"}	\\x7b226964223a226578686175737465642d31222c226f626a656374223a226576656e74222c2274797065223a22696e766f6963652e70616964222c2264617461223a7b226f626a656374223a7b226964223a22657868617573746564227d7d7d	attempts-exhausted	not now	exhausted	\N	\N	\N	\N	\N
18441	2027-01-04 03:20:44.267398+00	\N	\N	\N	8db4cba9-8283-a8d2-f05d-f97108fa7152	>parcels	0	0	43	f	ready		orders	6a1293280c0f48ebdabd2e010ce3acd0-8	order	\N	2027-01-04T03:20:44.267Z	\N	\N	\N	{"content-type":"application/json"}	\\x38	\N	\N		\N	\N	\N	\N	\N
118785	2027-01-04 03:21:11.134182+00	2027-01-04 03:21:12.144558+00	\N	2027-01-04 03:21:11.219558+00	393ed493-0613-9ee5-13d8-35dd5434663e	stall	0	1	24	f	scheduled		stripe	outage-2	outage	invoice.paid	\N	\N	j-/pending_webhooks	\\xcba8ccbad468ce70	{"content-type":"application/json","stripe-signature":"t=1799032871,v1=51e4d33e73f7d03989e6159c1391441eb3c28a7bbeac35d1beee68a2844e5b45","inbox-request":"POST http://shop.test/webhooks {\\"source\\":\\"outage\\",\\"dropped\\":[],\\"keepsOrder\\":false}"}	\\x7b226964223a226f75746167652d32222c226f626a656374223a226576656e74222c2274797065223a22696e766f6963652e70616964222c2264617461223a7b226f626a656374223a7b226964223a226f7574616765227d7d7d	handler-failed	connect ECONNREFUSED	outage	\N	\N	\N	\N	\N
104449	2027-01-04 03:20:56.828712+00	2027-01-04 03:30:56.83493+00	\N	2027-01-04 03:20:56.83493+00	e6f39fa5-aa9f-2de7-f32f-211b66ea0958	bazaar	1	0	16	f	scheduled		stripe	evt_given_up	evt_given_up	invoice.paid	\N	test	j-/pending_webhooks	\\x37f3a8d563e6b5d4	sealed:AewIJEgV+J1CVIwvqHMazRLWfb5J1JrAswCc7Gr7Bru7Ox0Ek8habzA3EvrnML/DCK2cqxoF87CvknyT4Wg7o7y89zls9epGQBAXQGeDL3CFt44GGIgGfqOWu+djSbikdil9JsS+n1MtE87pNW/dNGq3CTHx3YR9MlrQ7sg7RbDePPqivlokUpeN/DW58AZhs7bdAU/HD6tr9KjnnZZojB3VJRWKAtydV30ad44voljNcKZfGFUB8hSYAJkV7Rtbzg3zhjzpVt8ekx/5MAwMs1paDnqowin6sBGru4oudmIW6BGUENlG+pvPnia2O3xWmTQGGZUVHY/7pfa37HtspnWZpuRA/3GggSmNBXph6vIH8FgVopPt0dJ1RBvvKGqdGOHsw9LRhnyVmg==	\\x01c976408f0eace3b698133e92be216b437f3eef265a2b3c94309435fafc8e8a68a0e88b00d36a73a46fde86ba5bf3063d2e92d11c5ba407078517e1c60a43a9d8bd0f9a3a15728a3bf9da1a79ce42f406d02d595480ef4770e09df0aae80782d0cc5b973b9d589713be6ff1b76b3dab2f9b0125415b1a41be1b2b3d3befff6876	handler-failed	sealed-text:test:AagsvhztJgG9rq2TUVamy1p9m/kbLBSCXZHgpf+AdJcd88yEQJw/yUPVrBePgpZywIzaQnkqdzymvjQqooRlUMkX2ix4+FG9GnhUXWZv+M8k	stripe	\N	\N	\N	1	\N
105473	2027-01-04 03:20:57.085752+00	\N	\N	\N	d90b0adf-a698-ec96-f8e2-c90f721e1123	bazaar	0	0	35	f	ready		kiosk.myshopify.com	paused-1	paused-1	orders/paid	\N	test	j	\\xba5f3583c88c8430	sealed:AZe33PnkYytWKx1Zyj+5vV3yNMkYiEqi4lmBBDndeohedW6pcsxMLEvgzClNGrYLBgeo+wMyS5jmz0jQaO/MW7JmlOeV5bwSoAZD8rf6p4JmuYXoudfwJ1AQSTjzvQgnEvedcjex0TVcRiQJL2rhNx9Bls4VoE/4awn59lJoslQSvczVaQsQ5/2AgGdUbFPut7qe/cQ2BMLErJ6Spueq3mJ0BYKpNsH1yePVHckz3IrTNWVPERRkBsIRpT2qeY8/EY7msZYybAoCCaH6p54RYK0+OQKG5Ah/8tydN4yKp138Q3wmLc1oGCQFenE3kB3w7PpQHJ6Nrr8DUMnLwxsAdjbRS/EzYhRb/gl8gTRU7wafgy0Htxx60rROIGobPotDwsPtOO453fgdlBILmXotkBUgw2l0dtsJbfuUSXLMkJOyIO8Dta4t2s3PkbF5fVrbcDWYMvKQ2Xv5Ny9vp2lA4oBmRU5vZOI7Hf9m+FMI+jXgY7MREmgnUfs+azbvLGq/W9dbd7aqdXtDauPC8OOmnbgeXfelInvhRmFqyVj3	\\x0187ec69caf3a2186752a72688bd7090300731525d9a6fd12a6ad209683251ff42266987c35c58980c5fc2849ca0	\N	\N	shopify	\N	\N	\N	\N	\N
106497	2027-01-04 03:20:57.112387+00	\N	\N	\N	f8aaf2bd-d81b-783b-ce3c-185e772677c9	bazaar	0	0	1	f	ready		kiosk.myshopify.com	paused-2	paused-2	orders/paid	\N	test	j	\\x7889e84de63a29c0	sealed:AX9yhhWHwR3ELECeJZIguFYiywu9ri2RPR4qP4j13raCyAmHStmsbRrPwhEInV2NpuMUoZ3wxp4tvMQBeb7zGCbrzjPyy7CQAs3b0mXYMpJXzxITyvaZLIFKsvu+/0rRoqg2MJlwY6L+y3wg6dZQoLxiXfe8xQKmtj0XMeMERQeUMEUm81zNuZ/fXd6SriVJD5R3KLBQCiV1wC32nfus3+lE3cjTF3kq0T/X1xPAoR1v/sT5q/dPXl5Lk7BO936AMY0Pg+ZoB0BWdX++x/3zmVeMWrR+Wfdk/CuAfR2QfpFkoZq+wzQUqSs19FabNfRQfRWx/bVXppgLgDUyoMvQgqVksDnDEuF7KWWIhmwy5DUa457ACWuskKHUw6caa+vANa5qJwoLGw5mCMQ+3WylhdWjiWDyAhRrj7bvvtRlr0hA1wxA8hSoNKvtG2YirgxkoOOaLYohbgyeREHIYmvBoeWcrjz1yFN98cgmmZzWXagRTNW3pcFjv13ZO0xpkaS51qMQaz5kg8h8y8yBSBMdLDV6ZcTm7uvGunboZtUo	\\x010272b9ff599d02bee9de73704c3dac032e7226e37afdddb1ba5dfe3dc612a0d57a7c3e6152c7e61e42683e8e14	\N	\N	shopify	\N	\N	\N	\N	\N
107521	2027-01-04 03:20:57.554679+00	\N	\N	\N	a4ce75b7-f3aa-bb4a-f001-75d3133356de	stall	0	0	26	f	ready		stripe	paused-1	paused	invoice.paid	\N	\N	j-/pending_webhooks	\\xa3b33de2efde1479	{"content-type":"application/json","stripe-signature":"t=1799032857,v1=43c756b8392e6bb3f62982193b1a9286886b53a44b4163ba4659fcd9e24495f0","inbox-request":"POST http://shop.test/webhooks {\\"source\\":\\"paused\\",\\"dropped\\":[],\\"keepsOrder\\":false,\\"isCopy\\":false}"}	\\x7b226964223a227061757365642d31222c226f626a656374223a226576656e74222c2274797065223a22696e766f6963652e70616964222c2264617461223a7b226f626a656374223a7b226964223a22706175736564227d7d7d	\N	\N	paused	\N	\N	\N	\N	\N
108545	2027-01-04 03:20:57.623487+00	\N	\N	\N	df5b29df-e1be-4c91-2c2c-e32df9591d36	stall	0	0	26	f	ready		stripe	paused-2	paused	invoice.paid	\N	\N	j-/pending_webhooks	\\x61ddf0ac0d8bba09	{"content-type":"application/json","stripe-signature":"t=1799032857,v1=7df5f1b9655ea154dbe12c4c48890f8619c9048cd1ba4faa6ac0465804e709e5","inbox-request":"POST http://shop.test/webhooks {\\"source\\":\\"paused\\",\\"dropped\\":[],\\"keepsOrder\\":false,\\"isCopy\\":false}"}	\\x7b226964223a227061757365642d32222c226f626a656374223a226576656e74222c2274797065223a22696e766f6963652e70616964222c2264617461223a7b226f626a656374223a7b226964223a22706175736564227d7d7d	\N	\N	paused	\N	\N	\N	\N	\N
18433	2027-01-04 03:20:44.267398+00	\N	\N	\N	f3dc5d76-37de-b8bb-8e85-9873455fc3de	>parcels	0	0	43	f	ready		orders	6a1293280c0f48ebdabd2e010ce3acd0-0	order	\N	2027-01-04T03:20:44.267Z	\N	\N	\N	{"content-type":"application/json"}	\\x30	\N	\N		\N	\N	\N	\N	\N
18434	2027-01-04 03:20:44.267398+00	\N	\N	\N	fd161807-270d-b37c-438b-5a3ee8f6b998	>parcels	0	0	43	f	ready		orders	6a1293280c0f48ebdabd2e010ce3acd0-1	order	\N	2027-01-04T03:20:44.267Z	\N	\N	\N	{"content-type":"application/json"}	\\x31	\N	\N		\N	\N	\N	\N	\N
18435	2027-01-04 03:20:44.267398+00	\N	\N	\N	867f04f5-d9f8-f838-8ba1-426794d0e119	>parcels	0	0	43	f	ready		orders	6a1293280c0f48ebdabd2e010ce3acd0-2	order	\N	2027-01-04T03:20:44.267Z	\N	\N	\N	{"content-type":"application/json"}	\\x32	\N	\N		\N	\N	\N	\N	\N
18436	2027-01-04 03:20:44.267398+00	\N	\N	\N	578a2efe-a3d4-0431-97f4-686ee68fedbe	>parcels	0	0	43	f	ready		orders	6a1293280c0f48ebdabd2e010ce3acd0-3	order	\N	2027-01-04T03:20:44.267Z	\N	\N	\N	{"content-type":"application/json"}	\\x33	\N	\N		\N	\N	\N	\N	\N
18437	2027-01-04 03:20:44.267398+00	\N	\N	\N	6308f4f8-b555-e38a-c622-9104673d8c84	>parcels	0	0	43	f	ready		orders	6a1293280c0f48ebdabd2e010ce3acd0-4	order	\N	2027-01-04T03:20:44.267Z	\N	\N	\N	{"content-type":"application/json"}	\\x34	\N	\N		\N	\N	\N	\N	\N
18438	2027-01-04 03:20:44.267398+00	\N	\N	\N	d2f89340-f248-4334-153a-6597bf578725	>parcels	0	0	43	f	ready		orders	6a1293280c0f48ebdabd2e010ce3acd0-5	order	\N	2027-01-04T03:20:44.267Z	\N	\N	\N	{"content-type":"application/json"}	\\x35	\N	\N		\N	\N	\N	\N	\N
18439	2027-01-04 03:20:44.267398+00	\N	\N	\N	1332acf1-5388-492b-0eae-9902661dbf87	>parcels	0	0	43	f	ready		orders	6a1293280c0f48ebdabd2e010ce3acd0-6	order	\N	2027-01-04T03:20:44.267Z	\N	\N	\N	{"content-type":"application/json"}	\\x36	\N	\N		\N	\N	\N	\N	\N
18440	2027-01-04 03:20:44.267398+00	\N	\N	\N	288b5b88-4726-bb30-d0b5-12607e34a988	>parcels	0	0	43	f	ready		orders	6a1293280c0f48ebdabd2e010ce3acd0-7	order	\N	2027-01-04T03:20:44.267Z	\N	\N	\N	{"content-type":"application/json"}	\\x37	\N	\N		\N	\N	\N	\N	\N
115713	2027-01-04 03:20:57.906221+00	2027-01-04 03:21:40.864493+00	\N	2027-01-04 03:21:10.974493+00	1b47e9d3-b106-fc56-dc60-790ab42090e1	stall	0	6	33	f	scheduled		stripe	overtaken-1	overtaken	invoice.paid	\N	\N	j-/pending_webhooks	\\x97d66e610f8e54c9	{"content-type":"application/json","stripe-signature":"t=1799032857,v1=d0934a20060699eb236b4fd5e8738ff10c7a0477e91d04789394b991ba63afaa","inbox-request":"POST http://shop.test/webhooks {\\"source\\":\\"overtaken\\",\\"dropped\\":[],\\"keepsOrder\\":false,\\"isCopy\\":false}"}	\\x7b226964223a226f76657274616b656e2d31222c226f626a656374223a226576656e74222c2274797065223a22696e766f6963652e70616964222c2264617461223a7b226f626a656374223a7b226964223a226f76657274616b656e227d7d7d	webhook-failing	connect ECONNREFUSED	overtaken	\N	\N	\N	\N	isolated
109569	2027-01-04 03:20:57.721864+00	\N	\N	2027-01-04 03:21:11.094625+00	6f4b4f3e-7c35-d86e-9306-4431fcd68606	stall	1	0	4	f	quarantined		stripe	abandoned-1	abandoned	invoice.paid	\N	\N	j-/pending_webhooks	\\x67416d43fc4309b9	{"content-type":"application/json","stripe-signature":"t=1799032857,v1=f40166f596f50d9491aedd34f28e27bffcc818e8dafc6719e81a2233ea1a8937","inbox-request":"POST http://shop.test/webhooks {\\"source\\":\\"abandoned\\",\\"dropped\\":[],\\"keepsOrder\\":false,\\"isCopy\\":true}"}	\\x7b226964223a226162616e646f6e65642d31222c226f626a656374223a226576656e74222c2274797065223a22696e766f6963652e70616964222c2264617461223a7b226f626a656374223a7b226964223a226162616e646f6e6564227d7d7d	attempts-exhausted	not now	abandoned	\N	\N	\N	\N	\N
112641	2027-01-04 03:20:57.844707+00	2027-01-04 03:30:57.85281+00	\N	2027-01-04 03:20:57.85281+00	9cce80fb-5d4e-9efd-aff5-1280c8d79598	stall	1	0	13	f	scheduled		stripe	copied-1	copied	invoice.paid	\N	\N	j-/pending_webhooks	\\x02ae467a359fd389	{"content-type":"application/json","stripe-signature":"t=1799032857,v1=fb92c26331e5b8f814ca42856196e1201afed37ec8992d0fbd36e2e30588dfd8","inbox-request":"POST http://shop.test/webhooks {\\"source\\":\\"copied\\",\\"dropped\\":[],\\"keepsOrder\\":false,\\"isCopy\\":true}"}	\\x7b226964223a22636f706965642d31222c226f626a656374223a226576656e74222c2274797065223a22696e766f6963652e70616964222c2264617461223a7b226f626a656374223a7b226964223a22636f70696564227d7d7d	handler-failed	not now	copied	\N	\N	\N	1	\N
113665	2027-01-04 03:20:57.877993+00	2027-01-04 04:20:57.977599+00	\N	2027-01-04 03:20:57.977599+00	e32b603d-1e85-e68f-a489-e21a6d7935f6	stall	0	0	13	f	scheduled		stripe	deferred-1	deferred	invoice.paid	\N	\N	j-/pending_webhooks	\\xe02db8b1751c87e1	{"content-type":"application/json","stripe-signature":"t=1799032857,v1=e02a0ae849d8dd4fc4b90e554ec88e48230bcbd1a478d4828ed91f90b9b027b5","inbox-request":"POST http://shop.test/webhooks {\\"source\\":\\"deferred\\",\\"dropped\\":[],\\"keepsOrder\\":false,\\"isCopy\\":false}"}	\\x7b226964223a2264656665727265642d31222c226f626a656374223a226576656e74222c2274797065223a22696e766f6963652e70616964222c2264617461223a7b226f626a656374223a7b226964223a226465666572726564227d7d7d	handler-deferred	The handler asked to run again in 3600000 ms.	deferred	\N	\N	\N	\N	\N
114689	2027-01-04 03:20:57.891363+00	2027-01-04 03:21:24.520898+00	\N	2027-01-04 03:21:10.847898+00	a93866db-e3af-a7d0-756b-7e85c011456a	stall	5	0	52	f	scheduled		stripe	failing-1	failing	invoice.paid	\N	\N	j-/pending_webhooks	\\xa8ab49edec113763	{"content-type":"application/json","stripe-signature":"t=1799032857,v1=dce547d9ea3ffa5e8f9adb2a50c719f39625e146831714569efd2916fa3a4fe6","inbox-request":"POST http://shop.test/webhooks {\\"source\\":\\"failing\\",\\"dropped\\":[],\\"keepsOrder\\":false,\\"isCopy\\":false}"}	\\x7b226964223a226661696c696e672d31222c226f626a656374223a226576656e74222c2274797065223a22696e766f6963652e70616964222c2264617461223a7b226f626a656374223a7b226964223a226661696c696e67227d7d7d	webhook-failing	not now	failing	\N	\N	\N	\N	\N
117761	2027-01-04 03:21:11.125256+00	2027-01-04 03:21:13.143133+00	\N	2027-01-04 03:21:11.206133+00	1a0c95d9-6cbe-226f-854d-b6fac32a46f4	stall	0	2	24	f	scheduled		stripe	outage-1	outage	invoice.paid	\N	\N	j-/pending_webhooks	\\x0ea425355b7ab5c4	{"content-type":"application/json","stripe-signature":"t=1799032871,v1=54b7a4e76d098bf6c921dbf34bdb2f175686858a01bc0a379ed69be450f6df0b","inbox-request":"POST http://shop.test/webhooks {\\"source\\":\\"outage\\",\\"dropped\\":[],\\"keepsOrder\\":false,\\"isCopy\\":false}"}	\\x7b226964223a226f75746167652d31222c226f626a656374223a226576656e74222c2274797065223a22696e766f6963652e70616964222c2264617461223a7b226f626a656374223a7b226964223a226f7574616765227d7d7d	handler-failed	connect ECONNREFUSED	outage	\N	\N	\N	\N	\N
126977	2027-01-04 03:21:12.317642+00	\N	\N	\N	d2f5ca83-f3f6-9b8b-398b-3bb3113d07af	depot	0	0	18	f	ready		shop	waits	\N	\N	\N	new	j	\\x8c913222ddf603dc	sealed:AYhCsA5vm4eiBLhpE89JSyUEGom/JUYpK0MdUuOPx1WjuoRVgYYlIkfFLULo57M8KEovwz5gQGH9ESZ0DkxgB9thMDdFMPHXuarROvQ0wmtVLSNFvNqu	\\x01f7c3ba1e179224a98ab8165223fd7de08bd9b3ba7ac39aac76a372f71ca3752c566e43cb17bca0f8ebdfd9754817a1	\N	\N	parcels	\N	\N	\N	\N	\N
18442	2027-01-04 03:20:44.267398+00	\N	\N	\N	f93340a3-a2ce-96f9-1436-bebfa2ab6244	>parcels	0	0	43	f	ready		orders	6a1293280c0f48ebdabd2e010ce3acd0-9	order	\N	2027-01-04T03:20:44.267Z	\N	\N	\N	{"content-type":"application/json"}	\\x39	\N	\N		\N	\N	\N	\N	\N
18443	2027-01-04 03:20:44.267398+00	\N	\N	\N	8db551b8-c6ed-890e-0359-9db2c23dc31c	>parcels	0	0	43	f	ready		orders	6a1293280c0f48ebdabd2e010ce3acd0-10	order	\N	2027-01-04T03:20:44.267Z	\N	\N	\N	{"content-type":"application/json"}	\\x3130	\N	\N		\N	\N	\N	\N	\N
18444	2027-01-04 03:20:44.267398+00	\N	\N	\N	e347536e-0022-802b-e087-f87e19a0c3be	>parcels	0	0	43	f	ready		orders	6a1293280c0f48ebdabd2e010ce3acd0-11	order	\N	2027-01-04T03:20:44.267Z	\N	\N	\N	{"content-type":"application/json"}	\\x3131	\N	\N		\N	\N	\N	\N	\N
18445	2027-01-04 03:20:44.267398+00	\N	\N	\N	46867f3e-ae80-23e8-d8f8-7d200333e524	>parcels	0	0	43	f	ready		orders	6a1293280c0f48ebdabd2e010ce3acd0-12	order	\N	2027-01-04T03:20:44.267Z	\N	\N	\N	{"content-type":"application/json"}	\\x3132	\N	\N		\N	\N	\N	\N	\N
18446	2027-01-04 03:20:44.267398+00	\N	\N	\N	1e9e798e-26eb-61f9-fa2b-0cff3623a8a3	>parcels	0	0	43	f	ready		orders	6a1293280c0f48ebdabd2e010ce3acd0-13	order	\N	2027-01-04T03:20:44.267Z	\N	\N	\N	{"content-type":"application/json"}	\\x3133	\N	\N		\N	\N	\N	\N	\N
18447	2027-01-04 03:20:44.267398+00	\N	\N	\N	bbacd072-ff7f-27e1-c1a2-f4ca4837464c	>parcels	0	0	43	f	ready		orders	6a1293280c0f48ebdabd2e010ce3acd0-14	order	\N	2027-01-04T03:20:44.267Z	\N	\N	\N	{"content-type":"application/json"}	\\x3134	\N	\N		\N	\N	\N	\N	\N
18448	2027-01-04 03:20:44.267398+00	\N	\N	\N	c6bfdc9f-736a-620c-3596-ae2c234c8862	>parcels	0	0	43	f	ready		orders	6a1293280c0f48ebdabd2e010ce3acd0-15	order	\N	2027-01-04T03:20:44.267Z	\N	\N	\N	{"content-type":"application/json"}	\\x3135	\N	\N		\N	\N	\N	\N	\N
18449	2027-01-04 03:20:44.267398+00	\N	\N	\N	781b0796-5325-f56e-bc04-30e37885c426	>parcels	0	0	43	f	ready		orders	6a1293280c0f48ebdabd2e010ce3acd0-16	order	\N	2027-01-04T03:20:44.267Z	\N	\N	\N	{"content-type":"application/json"}	\\x3136	\N	\N		\N	\N	\N	\N	\N
18450	2027-01-04 03:20:44.267398+00	\N	\N	\N	9e6e9251-a4c5-04c6-c363-3b12ee16885d	>parcels	0	0	43	f	ready		orders	6a1293280c0f48ebdabd2e010ce3acd0-17	order	\N	2027-01-04T03:20:44.267Z	\N	\N	\N	{"content-type":"application/json"}	\\x3137	\N	\N		\N	\N	\N	\N	\N
18451	2027-01-04 03:20:44.267398+00	\N	\N	\N	7571ee88-0e06-c485-a3ae-5e57c5574ed5	>parcels	0	0	43	f	ready		orders	6a1293280c0f48ebdabd2e010ce3acd0-18	order	\N	2027-01-04T03:20:44.267Z	\N	\N	\N	{"content-type":"application/json"}	\\x3138	\N	\N		\N	\N	\N	\N	\N
18452	2027-01-04 03:20:44.267398+00	\N	\N	\N	501c588c-1ef1-70be-526e-4197eec2e8b9	>parcels	0	0	43	f	ready		orders	6a1293280c0f48ebdabd2e010ce3acd0-19	order	\N	2027-01-04T03:20:44.267Z	\N	\N	\N	{"content-type":"application/json"}	\\x3139	\N	\N		\N	\N	\N	\N	\N
110593	2027-01-04 03:20:57.773886+00	\N	\N	2027-01-04 03:21:11.099633+00	3b21a3e5-87a2-e443-0267-bc2b30ac16aa	stall	1	0	2	f	quarantined		stripe	abandoned-b-1	abandoned-b	invoice.paid	\N	\N	j-/pending_webhooks	\\x04a247f46a4bc71c	{"content-type":"application/json","stripe-signature":"t=1799032857,v1=f93260434e0e670ba756ca4cb25718595ad604957c14fbe126f99ac44ec972c8","inbox-request":"POST http://shop.test/webhooks {\\"source\\":\\"abandoned\\",\\"dropped\\":[],\\"keepsOrder\\":false,\\"isCopy\\":true}"}	\\x7b226964223a226162616e646f6e65642d622d31222c226f626a656374223a226576656e74222c2274797065223a22696e766f6963652e70616964222c2264617461223a7b226f626a656374223a7b226964223a226162616e646f6e65642d62227d7d7d	attempts-exhausted	not now	abandoned	\N	\N	\N	\N	\N
130049	2027-01-04 03:21:13.428832+00	2027-01-04 03:21:14.283418+00	\N	2027-01-04 03:21:13.480418+00	fb42971a-5fbb-75be-b186-2b969ade0b40	counter	0	1	49	f	scheduled		stripe	a-paid-2	a	paid	\N	\N	j-/pending_webhooks	\\xeb8056cb4d9d7f5c	{"content-type":"application/json","inbox-request":"POST http://shop.test/webhooks/sales {\\"source\\":\\"sales\\",\\"dropped\\":[],\\"keepsOrder\\":false}"}	\\x7b226964223a22612d706169642d32222c226f626a656374223a226576656e74222c2274797065223a2270616964222c2264617461223a7b226f626a656374223a7b226964223a2261227d7d7d	handler-failed	connect ECONNREFUSED	sales	\N	\N	\N	\N	\N
119809	2027-01-04 03:21:11.152871+00	2027-01-04 03:31:11.156419+00	\N	2027-01-04 03:21:11.156419+00	ee2405ff-a0ca-3a26-4be3-147102ec733a	stall	1	0	22	f	scheduled		stripe	broken-a-1	broken-a	invoice.paid	\N	\N	j-/pending_webhooks	\\x4bbf659265a243c3	{"content-type":"application/json","stripe-signature":"t=1799032871,v1=dab1f8cc6b6557799227a2ca0bf525a8e312991cf3661979f4b9ed832c6d5974","inbox-request":"POST http://shop.test/webhooks {\\"source\\":\\"broken\\",\\"dropped\\":[],\\"keepsOrder\\":false,\\"isCopy\\":true}"}	\\x7b226964223a2262726f6b656e2d612d31222c226f626a656374223a226576656e74222c2274797065223a22696e766f6963652e70616964222c2264617461223a7b226f626a656374223a7b226964223a2262726f6b656e2d61227d7d7d	handler-failed	column "missing" does not exist (42703)	broken	\N	\N	\N	1	\N
120833	2027-01-04 03:21:11.186321+00	2027-01-04 03:31:11.193535+00	\N	2027-01-04 03:21:11.193535+00	6e595beb-ffdc-2e8b-b715-9efe63c06e78	stall	1	0	2	f	scheduled		stripe	broken-b-1	broken-b	invoice.paid	\N	\N	j-/pending_webhooks	\\x535a406370886e0e	{"content-type":"application/json","stripe-signature":"t=1799032871,v1=8a842fa3cbc12c2b64c3c88e15e035dea1f0c64e24745387e78c4aa4ca3875b6","inbox-request":"POST http://shop.test/webhooks {\\"source\\":\\"broken\\",\\"dropped\\":[],\\"keepsOrder\\":false,\\"isCopy\\":true}"}	\\x7b226964223a2262726f6b656e2d622d31222c226f626a656374223a226576656e74222c2274797065223a22696e766f6963652e70616964222c2264617461223a7b226f626a656374223a7b226964223a2262726f6b656e2d62227d7d7d	handler-failed	column "missing" does not exist (42703)	broken	\N	\N	\N	1	\N
121857	2027-01-04 03:21:11.217078+00	2027-01-04 03:24:49.207197+00	\N	2027-01-04 03:21:11.219197+00	c5a7b390-a3ba-6889-f4c8-7f3698fe3204	stall	0	0	26	f	scheduled		stripe	broken-c-1	broken-c	invoice.paid	\N	\N	j-/pending_webhooks	\\xb33aa96846f067fe	{"content-type":"application/json","stripe-signature":"t=1799032871,v1=d575da06981e651e24feb4700bbe0d734443906322d1dc0445f46bf05a49c28c","inbox-request":"POST http://shop.test/webhooks {\\"source\\":\\"broken\\",\\"dropped\\":[],\\"keepsOrder\\":false,\\"isCopy\\":false}"}	\\x7b226964223a2262726f6b656e2d632d31222c226f626a656374223a226576656e74222c2274797065223a22696e766f6963652e70616964222c2264617461223a7b226f626a656374223a7b226964223a2262726f6b656e2d63227d7d7d	consumer-failing	column "missing" does not exist (42703)	broken	\N	\N	\N	\N	\N
122881	2027-01-04 03:21:11.241407+00	2027-01-04 03:23:45.431228+00	\N	2027-01-04 03:21:11.243228+00	dcae3d9d-9061-0285-ca6d-70f379df0945	stall	0	0	16	f	scheduled		stripe	broken-1	broken	invoice.paid	\N	\N	j-/pending_webhooks	\\x9eb758f2ceb780e2	{"content-type":"application/json","stripe-signature":"t=1799032871,v1=8f508fc6e98401c507eec230ee27698772b5524b4c07bc900a24197de804d31c","inbox-request":"POST http://shop.test/webhooks {\\"source\\":\\"broken\\",\\"dropped\\":[],\\"keepsOrder\\":false,\\"isCopy\\":false}"}	\\x7b226964223a2262726f6b656e2d31222c226f626a656374223a226576656e74222c2274797065223a22696e766f6963652e70616964222c2264617461223a7b226f626a656374223a7b226964223a2262726f6b656e227d7d7d	consumer-failing	column "missing" does not exist (42703)	broken	\N	\N	\N	\N	\N
123905	2027-01-04 03:21:11.251065+00	\N	\N	\N	a1181111-5536-6648-7be9-fc7016c31b56	stall	0	0	16	f	ready		stripe	broken-2	broken	invoice.paid	\N	\N	j-/pending_webhooks	\\xa30a1b583a4058c4	{"content-type":"application/json","stripe-signature":"t=1799032871,v1=6ce321cf9d83646af7afde8456a63f648cf898e9d9d6dac58144a2a14141ad3b","inbox-request":"POST http://shop.test/webhooks {\\"source\\":\\"broken\\",\\"dropped\\":[],\\"keepsOrder\\":false}"}	\\x7b226964223a2262726f6b656e2d32222c226f626a656374223a226576656e74222c2274797065223a22696e766f6963652e70616964222c2264617461223a7b226f626a656374223a7b226964223a2262726f6b656e227d7d7d	\N	\N	broken	\N	\N	\N	\N	\N
124929	2027-01-04 03:21:12.286718+00	\N	\N	\N	22cb2542-4bf3-7111-cb56-e34661b4300d	>labels	0	0	34	f	ready		depot	right	\N	\N	2027-01-04T03:21:12.295Z	new	\N	\N	sealed:AdnHPw8Z6cw7ZPp6MwJZlwD8L56leoJZL2GP4HTY39aDRZewy2X3uo2PWtlOE/JV7mtAIL7jRJhnn9/6jkSp9w==	\\x01d3944c2bcb715db9c0d2eac902a1908429d807f38522924c23d397c9a10d68ff17f2a9	\N	\N		\N	\N	\N	\N	\N
128001	2027-01-04 03:21:13.346698+00	\N	\N	2027-01-04 03:21:13.353966+00	e7ef92f3-a14e-9817-68e2-e4deda3ea621	places	1	0	39	f	quarantined		shop	thrown	\N	\N	\N	test	j	\\x8c913222ddf603dc	sealed:Ac5nXwqW31PtO0O/2DYziO0jZHo/3ANr1MuXkrALBQ==	\\x01a990a510bb15982ea9ba0a28ef96089649dd54079d07c0b132aa93eebb02e919ee0dda2a7bd174cd35d4330ec57eec	attempts-exhausted	sealed-text:test:ASxkmSUvWJioJnqBqh4LVc2u6VE3lGPV8Cagh43T/q5KuOGrviUuFcLZZB4sdd7l4mQEYO9dREq9/SV8Xf9k5iknAg1RHvXLmhY8lFCEECDu	process	\N	\N	\N	\N	\N
129025	2027-01-04 03:21:13.40754+00	2027-01-04 03:21:17.2456+00	\N	2027-01-04 03:21:13.5036+00	2b164f32-dbaa-408c-33c0-51f7d21f7a2b	counter	0	3	49	f	scheduled		stripe	a-paid-1	a	paid	\N	\N	j-/pending_webhooks	\\x1a4a8582f0970d2c	{"content-type":"application/json","inbox-request":"POST http://shop.test/webhooks/sales {\\"source\\":\\"sales\\",\\"dropped\\":[],\\"keepsOrder\\":false,\\"isCopy\\":false}"}	\\x7b226964223a22612d706169642d31222c226f626a656374223a226576656e74222c2274797065223a2270616964222c2264617461223a7b226f626a656374223a7b226964223a2261227d7d7d	webhook-failing	connect ECONNREFUSED	sales	\N	\N	\N	\N	overtaken
132097	2027-01-04 03:21:13.449924+00	2027-01-04 03:21:17.44181+00	\N	2027-01-04 03:21:13.51981+00	e12588a9-fa86-a22c-2664-7c7646516828	counter	0	3	32	f	scheduled		stripe	b-paid-1	b	paid	\N	\N	j-/pending_webhooks	\\x46719cb8b9978d6c	{"content-type":"application/json","inbox-request":"POST http://shop.test/webhooks/sales {\\"source\\":\\"sales\\",\\"dropped\\":[],\\"keepsOrder\\":false,\\"isCopy\\":false}"}	\\x7b226964223a22622d706169642d31222c226f626a656374223a226576656e74222c2274797065223a2270616964222c2264617461223a7b226f626a656374223a7b226964223a2262227d7d7d	webhook-failing	connect ECONNREFUSED	sales	\N	\N	\N	\N	isolated
137217	2027-01-04 03:21:13.590996+00	\N	\N	2027-01-04 03:21:13.793771+00	59fb66dc-7325-d304-b1d7-246b06fb9cdb	>couriers	1	0	25	f	discarded		courier	refused	\N	\N	2027-01-04T03:21:13.592Z	test	\N	\N	sealed:AYabaB41A8Nm5r+EgcS//Izn8lyUIj69pgUWINuPyXrgbCRBcIjAmY3tAHy+KGCFrCyQliN8C51zvUV6adx/uA==	\\x013e41b8bca455902ce5b99995963365bc5999e4c6624b774da90166b5a45568a13ba4a3df85f426c518b3e4ddcdc93556	destination-refused	sealed-text:test:ATJVfFcERiEcGg5YMyao7ZVDPDalJm7SZKip6Q/slEGXAkQ5Iivrh7LC85Q=		\N	\N	\N	\N	\N
138241	2027-01-04 03:21:13.594672+00	\N	\N	2027-01-04 03:21:13.793771+00	551b2757-645f-657b-2165-c3af7d0f4e90	>couriers	1	0	21	f	discarded		courier	unanswered	\N	\N	2027-01-04T03:21:13.603Z	test	\N	\N	sealed:AXtdv5w75H0G8eR9TWVrpfSwnTnOdaua+Oe7IGX0gWoCe9b1/3FNryPID8rgaR8kJ6sR0KIW88fJ5V+1X+WD+g==	\\x015e8c9d299808e5d23211a34f1259915ac27050705cea2540583c41bbf816e0dd39eaf15d52ae27f75f6bd7556548fabc328184	attempts-exhausted	sealed-text:test:AT6l8U3ryB5QRYSiT++HVaLebAOxc560+Qk6F+gvtBMaO436oANKUoKB7aKDwxc5jf93ktH6VLw314JYyrDwsgkhyBeS1cDdFQ==		\N	\N	\N	\N	\N
147457	2027-01-04 03:21:14.72068+00	\N	\N	\N	e4f4f6b2-9bef-da14-a329-b7acf3358655	>tracking	0	0	39	f	ready		courier	packed	parcel	parcel.packed	2027-01-04T03:21:14.441Z	test	\N	\\xf7664614749b89ee25c53f74ae38cde8	sealed:AQOI93zmqpoVrF0dpvpVj5JfBQrm6/e8u+JKHOLJlUspOqaa0LaU1TG+/kyt7NGkXPXD1XsDJf+cRFm3d1gXp2869TJgNs1pluMatD7uEeIL	\\x013daaf60e93d3fcc5cb4f8ff5546fde2f8112f29ef69c2fafdeffbf1bb467a1f8773240c1704cdd9d5434664486dde5	\N	\N	(resend)	\N	\N	\N	\N	\N
147458	2027-01-04 03:21:14.72068+00	\N	\N	\N	a4b3ee9a-bfe7-1ae0-799a-f51b713c4efd	>tracking	0	0	39	f	ready		courier	shipped	parcel	parcel.shipped	2027-01-04T03:21:14.452Z	test	\N	\\xc88fd6f96b93f9553e1698dc0aab65a5	sealed:ATKxexoZkF8yUmCSS1lhWagGwTjxSnfnywl6YLdk/n0pQH5b5boolFzbAl6MCskUf3Ri1wgpFdR/xOXOKZxE2y4JC4melIiVj5/sG+WA+gcm7Q==	\\x01b32a2ce34ab09ccd2910d7950a1d2867a3df1fc3b82e76d94e7577ca2b1fd6fb1d026a265dc0bebd2e99603bb5410277	\N	\N	(resend)	\N	\N	\N	\N	\N
\.


--
-- Data for Name: worker; Type: TABLE DATA; Schema: inbox; Owner: -
--

COPY inbox.worker (id, queue, source, started_at, lease_until, closed_at, caught_up_at, suspects, suspected, careful, report, release, failing, failures, failing_routes) FROM stdin;
2389d64a-86da-467c-8bed-1b50028666c0	meter		2027-01-04 03:20:43.167975+00	2027-01-04 03:20:53.167932+00	2027-01-04 03:20:43.309186+00	\N	{}	0	f	{"owns": ["log:meter"], "takes": ["log:meter", ""]}	0.10.0	f	0	\N
cb4d2f18-4961-465d-80df-108580fd2efa	queue		2027-01-04 03:20:43.379093+00	2027-01-04 03:20:53.379068+00	2027-01-04 03:20:43.604428+00	\N	{}	0	f	{"owns": [], "takes": "all"}	0.10.0	f	0	\N
6620eb5d-d8bc-4228-8c46-61d33852c4fd	>		2027-01-04 03:20:44.102896+00	2027-01-04 03:20:47.435875+00	2027-01-04 03:20:44.24824+00	\N	{}	0	f	\N	0.10.0	\N	\N	\N
6620eb5d-d8bc-4228-8c46-61d33852c4fd	>mail		2027-01-04 03:20:44.114023+00	2027-01-04 03:21:14.245296+00	2027-01-04 03:20:44.24824+00	\N	{}	0	f	{"sent": 1, "failed": 2, "inHand": 0, "lastError": "no such address", "lastSentMs": 69.30304500000057}	\N	\N	\N	\N
d9a2230e-8e42-4986-8938-455203c68b61	>		2027-01-04 03:20:44.35865+00	2027-01-04 03:20:47.691632+00	2027-01-04 03:20:44.498591+00	\N	{}	0	f	\N	0.10.0	\N	\N	\N
d9a2230e-8e42-4986-8938-455203c68b61	>bank		2027-01-04 03:20:44.363659+00	2027-01-04 03:21:14.497144+00	2027-01-04 03:20:44.498591+00	\N	{}	0	f	{"sent": 0, "failed": 2, "inHand": 0, "lastError": "it answered 504"}	\N	\N	\N	\N
159019af-e59d-40b5-a9df-84ea1377c52c	routed		2027-01-04 03:20:44.565315+00	2027-01-04 03:20:54.565279+00	2027-01-04 03:20:44.651462+00	\N	{}	0	f	{"owns": ["queue:payments"], "takes": ["queue:payments", ""]}	0.10.0	f	0	\N
028cf93d-66ff-437c-bd77-409d64de63fb	>		2027-01-04 03:20:46.878289+00	2027-01-04 03:20:50.211269+00	2027-01-04 03:20:46.969912+00	\N	{}	0	f	\N	0.10.0	\N	\N	\N
69d4a041-62f1-482e-9393-1ef24ef89b25	routed		2027-01-04 03:20:44.658038+00	2027-01-04 03:20:54.658021+00	2027-01-04 03:20:44.740334+00	\N	{}	0	f	{"owns": ["queue:refunds"], "takes": ["queue:refunds", ""]}	0.10.0	f	1	\N
028cf93d-66ff-437c-bd77-409d64de63fb	>payouts		2027-01-04 03:20:46.880863+00	2027-01-04 03:21:16.968916+00	2027-01-04 03:20:46.969912+00	\N	{}	0	f	{"sent": 0, "failed": 2, "inHand": 0, "lastError": "it answered 504"}	\N	\N	\N	\N
558ce070-9b43-4cd2-94fd-42cd261ead0c	routed		2027-01-04 03:20:44.752879+00	2027-01-04 03:20:54.752848+00	2027-01-04 03:20:44.821891+00	\N	{}	0	f	{"owns": ["queue:disputes"], "takes": ["queue:disputes"]}	0.10.0	f	2	\N
b7d55ab9-c59f-464a-8f91-c43ef3025b5a	routed		2027-01-04 03:20:44.850877+00	2027-01-04 03:20:54.850855+00	2027-01-04 03:20:44.874179+00	\N	{}	0	f	{"owns": ["vouchers"], "takes": ["vouchers"]}	0.10.0	t	3	\N
a2738bb0-3d2d-40fa-9ccd-09d62f152560	moved		2027-01-04 03:20:44.9054+00	2027-01-04 03:20:54.905379+00	2027-01-04 03:20:44.957099+00	\N	{}	0	f	{"owns": ["queue:v1"], "takes": ["queue:v1", ""]}	0.10.0	f	0	\N
06894db1-bec5-44e6-a7ec-383a863cdbb1	broken		2027-01-04 03:20:45.067909+00	2027-01-04 03:20:55.067867+00	2027-01-04 03:20:45.529381+00	\N	{}	0	f	{"owns": ["queue:orders"], "takes": ["queue:orders", ""]}	0.10.0	f	0	\N
2c8d2457-0955-4388-b518-154b6a5fb262	tenants		2027-01-04 03:20:46.247971+00	2027-01-04 03:20:56.247953+00	2027-01-04 03:20:46.398043+00	\N	{}	0	f	{"owns": ["queue:tenants"], "takes": ["queue:tenants", ""]}	0.10.0	\N	\N	\N
44718769-3ef1-4aae-9e7c-bf79c316f6cd	balances@2		2027-01-04 03:20:46.495154+00	2027-01-04 03:20:56.49513+00	2027-01-04 03:20:46.574122+00	\N	{}	0	f	{"owns": ["stored:archive"], "takes": ["stored:archive", ""]}	0.10.0	f	0	\N
9c095a23-e080-452f-b8aa-4241742caacd	>		2027-01-04 03:20:46.708108+00	2027-01-04 03:20:50.041088+00	2027-01-04 03:20:46.789317+00	\N	{}	0	f	\N	0.10.0	\N	\N	\N
9c095a23-e080-452f-b8aa-4241742caacd	>sms		2027-01-04 03:20:46.719913+00	2027-01-04 03:21:16.787915+00	2027-01-04 03:20:46.789317+00	\N	{}	0	f	{"sent": 0, "failed": 2, "inHand": 0, "lastError": "no such number"}	\N	\N	\N	\N
98be2384-958d-4994-b9be-924f7e867a5c	>		2027-01-04 03:20:46.988516+00	2027-01-04 03:20:54.773098+00	2027-01-04 03:20:52.437501+00	\N	{}	0	f	\N	0.10.0	\N	\N	\N
98be2384-958d-4994-b9be-924f7e867a5c	>cheques		2027-01-04 03:20:47.004998+00	2027-01-04 03:21:22.435831+00	2027-01-04 03:20:52.437501+00	\N	{}	0	f	{"sent": 0, "failed": 3, "inHand": 0, "lastError": "no answer"}	\N	\N	\N	\N
a5453885-695d-420f-8fe8-619b4b18fafd	>		2027-01-04 03:20:52.671208+00	2027-01-04 03:20:57.125979+00	2027-01-04 03:20:53.879627+00	\N	{}	0	f	\N	0.10.0	\N	\N	\N
a5453885-695d-420f-8fe8-619b4b18fafd	>texts		2027-01-04 03:20:52.679548+00	2027-01-04 03:21:23.875846+00	2027-01-04 03:20:53.879627+00	\N	{}	0	f	{"sent": 2, "failed": 0, "inHand": 0, "lastSentMs": 36.30171799999516, "rateLimited": "tenants"}	\N	\N	\N	\N
562591b8-6dd3-46aa-bec3-253c9132806a	ledger		2027-01-04 03:20:54.01147+00	2027-01-04 03:21:04.011451+00	2027-01-04 03:20:54.086188+00	\N	{}	0	f	{"owns": [], "takes": "all"}	0.10.0	f	0	\N
c7efd12e-e2ab-41fa-a078-2916ce4326c4	till		2027-01-04 03:20:55.96996+00	2027-01-04 03:21:05.969905+00	2027-01-04 03:20:56.089447+00	\N	{}	0	f	{"owns": ["refunds"], "takes": ["refunds"], "isBrief": false}	0.10.0	f	1	\N
a57bafd6-b7ed-49bf-b841-ed5df3127225	ledger-view		2027-01-04 03:20:54.205237+00	2027-01-04 03:21:04.205208+00	2027-01-04 03:20:54.337144+00	\N	{}	0	f	{"owns": ["ndjson:history.ndjson"], "takes": ["ndjson:history.ndjson", ""]}	0.10.0	f	0	\N
569d28c3-2701-409b-a306-5c0b57d0a7db	typos		2027-01-04 03:20:54.42498+00	2027-01-04 03:21:04.424961+00	2027-01-04 03:20:54.496931+00	\N	{}	0	f	{"owns": [], "takes": "all"}	0.10.0	f	0	\N
aad14db3-a147-48c2-a70c-20b986861f3a	till		2027-01-04 03:20:55.96572+00	2027-01-04 03:21:05.965699+00	2027-01-04 03:20:56.03721+00	\N	{}	0	f	{"owns": ["payments"], "takes": ["payments"], "isBrief": false}	0.10.0	f	0	\N
4c83cf93-f42e-4a39-a062-ffb296e624cc	invoices		2027-01-04 03:20:54.651057+00	2027-01-04 03:21:04.651018+00	2027-01-04 03:20:55.685382+00	\N	{}	0	f	{"owns": ["stripe"], "takes": ["stripe"]}	0.10.0	f	0	\N
cc42010e-c8e7-f4ed-274d-8ebeb2f24eb2	nightly	(schedule)	2027-01-04 03:20:55.761327+00	2027-01-04 03:20:55.761272+00	2027-01-04 03:20:55.761272+00	\N	{}	0	f	{"owns": [], "takes": "all", "everyMs": 21600000, "release": "0.10.0"}	\N	\N	\N	\N
fc8e4eac-d9e8-4dc5-bc3c-645fd42bde3a	nightly		2027-01-04 03:20:55.753548+00	2027-01-04 03:21:05.753522+00	2027-01-04 03:20:55.838009+00	\N	{}	0	f	{"owns": [], "takes": "all"}	0.10.0	f	0	\N
cc42010e-c8e7-f4ed-274d-8ebeb2f24eb2	>notices	(schedule)	2027-01-04 03:20:55.957748+00	2027-01-04 03:20:55.957702+00	2027-01-04 03:20:55.957702+00	\N	{}	0	f	{"owns": [], "takes": "all", "everyMs": 60000, "release": "0.10.0"}	\N	\N	\N	\N
dcef26f0-f595-a704-254e-c55e52a2c939	till	(schedule)	2027-01-04 03:20:55.981026+00	2027-01-04 03:20:55.980988+00	2027-01-04 03:20:55.980988+00	\N	{}	0	f	{"owns": ["payments"], "takes": ["payments"], "everyMs": 60000, "isBrief": false, "release": "0.10.0"}	\N	\N	\N	\N
183debb0-493f-77ee-9407-acfa0b2f2ad7	till	(schedule)	2027-01-04 03:20:55.981413+00	2027-01-04 03:20:55.981343+00	2027-01-04 03:20:55.981343+00	\N	{}	0	f	{"owns": ["refunds"], "takes": ["refunds"], "everyMs": 60000, "isBrief": false, "release": "0.10.0"}	\N	\N	\N	\N
18ada618-38fa-413f-9a96-913f86f66bac	>		2027-01-04 03:20:55.980033+00	2027-01-04 03:20:59.31301+00	2027-01-04 03:20:56.07271+00	\N	{}	0	f	\N	0.10.0	\N	\N	\N
18ada618-38fa-413f-9a96-913f86f66bac	>notices		2027-01-04 03:20:55.984635+00	2027-01-04 03:21:26.071575+00	2027-01-04 03:20:56.07271+00	\N	{}	0	f	{"sent": 0, "failed": 2, "inHand": 0, "lastError": "slow down", "pausedForMs": 21599955.416198}	\N	\N	\N	\N
cc42010e-c8e7-f4ed-274d-8ebeb2f24eb2	>transfers	(schedule)	2027-01-04 03:20:56.958956+00	2027-01-04 03:20:56.958914+00	2027-01-04 03:20:56.958914+00	\N	{}	0	f	{"owns": [], "takes": "all", "everyMs": 60000, "release": "0.10.0"}	\N	\N	\N	\N
4a5255e0-1d34-d22e-e446-cc307620a435	bazaar	(schedule)	2027-01-04 03:20:56.992154+00	2027-01-04 03:20:56.99211+00	2027-01-04 03:20:56.99211+00	\N	{}	0	f	{"owns": ["sales"], "takes": ["sales"], "everyMs": 60000, "isBrief": false, "release": "0.10.0"}	\N	\N	\N	\N
d72c3f67-3f70-47f4-a02e-381c199edb96	bazaar		2027-01-04 03:20:57.0045+00	2027-01-04 03:21:07.00448+00	2027-01-04 03:20:57.066674+00	\N	{}	0	f	{"owns": ["shopify"], "takes": ["shopify"], "isBrief": false}	0.10.0	f	0	\N
3ec43c01-e011-4690-b4ff-83173a2ed470	>		2027-01-04 03:20:56.986429+00	2027-01-04 03:21:00.319408+00	2027-01-04 03:20:57.025279+00	\N	{}	0	f	\N	0.10.0	\N	\N	\N
5ff865d5-d104-4f47-a818-531b5ae62fef	bazaar		2027-01-04 03:20:57.001418+00	2027-01-04 03:21:07.001398+00	2027-01-04 03:20:57.080821+00	\N	{}	0	f	{"owns": ["stripe"], "takes": ["stripe"], "isBrief": false}	0.10.0	f	0	\N
ce80fa0a-dcb8-9121-9f93-8ffea172ded0	bazaar	(schedule)	2027-01-04 03:20:57.013198+00	2027-01-04 03:20:57.013153+00	2027-01-04 03:20:57.013153+00	\N	{}	0	f	{"owns": ["stripe"], "takes": ["stripe"], "everyMs": 60000, "isBrief": false, "release": "0.10.0"}	\N	\N	\N	\N
be8ac02f-f78f-267c-0cec-5422d696366e	stall	(schedule)	2027-01-04 03:20:57.256112+00	2027-01-04 03:20:57.256055+00	2027-01-04 03:20:57.256055+00	\N	{}	0	f	{"owns": ["paused"], "takes": ["paused"], "everyMs": 60000, "isBrief": false, "release": "0.10.0"}	\N	\N	\N	\N
c92218a3-13f1-457a-b5a0-40040ace6b21	stall		2027-01-04 03:20:57.228689+00	2027-01-04 03:21:07.228665+00	2027-01-04 03:20:57.365092+00	\N	{}	0	f	{"owns": ["overtaken"], "takes": ["overtaken"], "isBrief": false}	0.10.0	f	0	\N
1f7f5cd8-3b7b-43a1-a5f5-cce27953f346	counter		2027-01-04 03:21:13.380576+00	2027-01-04 03:21:23.380556+00	2027-01-04 03:21:13.553624+00	\N	{}	0	f	{"owns": ["sales"], "takes": ["sales"], "isBrief": false}	0.10.0	f	0	\N
c4958f80-44ef-4577-960a-dbb8d739e633	>		2027-01-04 03:21:13.682856+00	2027-01-04 03:21:17.015827+00	2027-01-04 03:21:13.822001+00	\N	{}	0	f	\N	0.10.0	\N	\N	\N
c4958f80-44ef-4577-960a-dbb8d739e633	>addresses		2027-01-04 03:21:13.691928+00	2027-01-04 03:21:43.820937+00	2027-01-04 03:21:13.822001+00	\N	{}	0	f	{"sent": 0, "failed": 0, "inHand": 0}	\N	\N	\N	\N
c4958f80-44ef-4577-960a-dbb8d739e633	>couriers		2027-01-04 03:21:13.691876+00	2027-01-04 03:21:43.820834+00	2027-01-04 03:21:13.822001+00	\N	{}	0	f	{"sent": 2, "failed": 2, "inHand": 0, "lastSentMs": 74.83704600000056}	\N	\N	\N	\N
c4958f80-44ef-4577-960a-dbb8d739e633	>tracking		2027-01-04 03:21:13.691943+00	2027-01-04 03:21:43.82096+00	2027-01-04 03:21:13.822001+00	\N	{}	0	f	{"sent": 0, "failed": 0, "inHand": 0}	\N	\N	\N	\N
5fc7bfbf-2ea6-4381-95de-58c7b3a646dc	courier		2027-01-04 03:21:14.002817+00	2027-01-04 03:21:24.002785+00	2027-01-04 03:21:14.073987+00	\N	{}	0	f	{"owns": ["orders"], "takes": ["orders"], "isBrief": false}	0.10.0	f	0	\N
2c812f4a-cf28-42e7-afd8-0e8bf9ea604f	courier		2027-01-04 03:21:14.108078+00	2027-01-04 03:21:24.108035+00	2027-01-04 03:21:14.168695+00	\N	{}	0	f	{"owns": ["signups"], "takes": ["signups"], "isBrief": false}	0.10.0	f	0	\N
1c98e478-6be0-4334-8d19-7f16921664d7	>addresses		2027-01-04 03:21:14.481682+00	2027-01-04 03:21:44.583706+00	2027-01-04 03:21:14.584747+00	\N	{}	0	f	{"sent": 0, "failed": 0, "inHand": 0}	\N	\N	\N	\N
1c98e478-6be0-4334-8d19-7f16921664d7	>couriers		2027-01-04 03:21:14.481585+00	2027-01-04 03:21:44.583609+00	2027-01-04 03:21:14.584747+00	\N	{}	0	f	{"sent": 0, "failed": 0, "inHand": 0}	\N	\N	\N	\N
1c98e478-6be0-4334-8d19-7f16921664d7	>tracking		2027-01-04 03:21:14.481709+00	2027-01-04 03:21:44.583733+00	2027-01-04 03:21:14.584747+00	\N	{}	0	f	{"sent": 2, "failed": 0, "inHand": 0, "lastSentMs": 34.13129499999923}	\N	\N	\N	\N
3ec43c01-e011-4690-b4ff-83173a2ed470	>transfers		2027-01-04 03:20:56.995608+00	2027-01-04 03:21:27.018403+00	2027-01-04 03:20:57.025279+00	\N	{}	0	f	{"sent": 0, "failed": 0, "inHand": 0}	\N	\N	\N	\N
75215fe4-93a4-1535-7b9b-dd117214014f	bazaar	(schedule)	2027-01-04 03:20:57.028052+00	2027-01-04 03:20:57.027977+00	2027-01-04 03:20:57.027977+00	\N	{}	0	f	{"owns": ["shopify"], "takes": ["shopify"], "everyMs": 60000, "isBrief": false, "release": "0.10.0"}	\N	\N	\N	\N
d3d03b79-7517-49fe-8703-91b535f6fec5	stall		2027-01-04 03:20:57.232103+00	2027-01-04 03:21:07.232048+00	2027-01-04 03:20:57.360103+00	\N	{}	0	f	{"owns": ["paused"], "takes": ["paused"], "isBrief": false}	0.10.0	f	0	\N
d030b0cc-b8d7-4b73-bca0-ab5a5f483654	courier		2027-01-04 03:21:13.665704+00	2027-01-04 03:21:23.665685+00	2027-01-04 03:21:13.782279+00	\N	{}	0	f	{"owns": ["orders"], "takes": ["orders"], "isBrief": false}	0.10.0	f	0	\N
f829b01c-98c6-45d5-835c-9618dbebd782	courier		2027-01-04 03:21:13.839047+00	2027-01-04 03:21:23.839022+00	2027-01-04 03:21:13.891686+00	\N	{}	0	f	{"owns": ["withdrawals"], "takes": ["withdrawals"], "isBrief": false}	0.10.0	f	0	\N
e92c5903-2e1c-4580-9eb8-36a77517ae03	courier		2027-01-04 03:21:14.008531+00	2027-01-04 03:21:24.008509+00	2027-01-04 03:21:14.080465+00	\N	{}	0	f	{"owns": ["signups"], "takes": ["signups"], "isBrief": false}	0.10.0	f	0	\N
a645412b-f722-4b43-8abb-9247838cb82c	courier		2027-01-04 03:21:14.474969+00	2027-01-04 03:21:24.474952+00	2027-01-04 03:21:14.554242+00	\N	{}	0	f	{"owns": ["signups"], "takes": ["signups"], "isBrief": false}	0.10.0	f	0	\N
388d4d6f-8d09-429f-95e7-9d7fd6d2acc1	courier		2027-01-04 03:21:14.612995+00	2027-01-04 03:21:24.612963+00	2027-01-04 03:21:14.673009+00	\N	{}	0	f	{"owns": ["withdrawals"], "takes": ["withdrawals"], "isBrief": false}	0.10.0	f	0	\N
e34b1707-656d-4f7f-bebe-c6e4b7752c4a	bazaar		2027-01-04 03:20:56.97028+00	2027-01-04 03:21:06.970256+00	2027-01-04 03:20:57.040242+00	\N	{}	0	f	{"owns": ["sales"], "takes": ["sales"], "isBrief": false}	0.10.0	f	0	\N
cd2d562f-de37-24ab-8a27-33b1f239ba7b	stall	(schedule)	2027-01-04 03:20:57.256928+00	2027-01-04 03:20:57.256889+00	2027-01-04 03:20:57.256889+00	\N	{}	0	f	{"owns": ["exhausted"], "takes": ["exhausted"], "everyMs": 60000, "isBrief": false, "release": "0.10.0"}	\N	\N	\N	\N
2357c54c-e9b0-e89a-e5f0-15dc74ba6822	stall	(schedule)	2027-01-04 03:20:57.257537+00	2027-01-04 03:20:57.25749+00	2027-01-04 03:20:57.25749+00	\N	{}	0	f	{"owns": ["broken"], "takes": ["broken"], "everyMs": 60000, "isBrief": false, "release": "0.10.0"}	\N	\N	\N	\N
37f7bfed-f2f3-7400-87d1-bfff9238dd8e	stall	(schedule)	2027-01-04 03:20:57.261236+00	2027-01-04 03:20:57.261195+00	2027-01-04 03:20:57.261195+00	\N	{}	0	f	{"owns": ["abandoned"], "takes": ["abandoned"], "everyMs": 60000, "isBrief": false, "release": "0.10.0"}	\N	\N	\N	\N
f0b2602d-b366-ad52-bd40-a8faa37df5bb	stall	(schedule)	2027-01-04 03:20:57.264379+00	2027-01-04 03:20:57.264328+00	2027-01-04 03:20:57.264328+00	\N	{}	0	f	{"owns": ["deferred"], "takes": ["deferred"], "everyMs": 60000, "isBrief": false, "release": "0.10.0"}	\N	\N	\N	\N
0d423acd-a271-a0a0-dc5c-bb2493d704df	stall	(schedule)	2027-01-04 03:20:57.264831+00	2027-01-04 03:20:57.264797+00	2027-01-04 03:20:57.264797+00	\N	{}	0	f	{"owns": ["copied"], "takes": ["copied"], "everyMs": 60000, "isBrief": false, "release": "0.10.0"}	\N	\N	\N	\N
244e18b9-8fd1-f7bd-feb6-b04ffb35b227	stall	(schedule)	2027-01-04 03:20:57.272563+00	2027-01-04 03:20:57.272509+00	2027-01-04 03:20:57.272509+00	\N	{}	0	f	{"owns": ["outage"], "takes": ["outage"], "everyMs": 60000, "isBrief": false, "release": "0.10.0"}	\N	\N	\N	\N
b785fa46-5dc2-4de7-876b-8234a407efa1	stall		2027-01-04 03:20:57.238511+00	2027-01-04 03:21:07.238494+00	2027-01-04 03:20:57.346699+00	\N	{}	0	f	{"owns": ["abandoned"], "takes": ["abandoned"], "isBrief": false}	0.10.0	f	0	\N
fe3b62ef-c740-40c1-aa97-205023342d10	stall		2027-01-04 03:20:57.236858+00	2027-01-04 03:21:07.236834+00	2027-01-04 03:20:57.355511+00	\N	{}	0	f	{"owns": ["exhausted"], "takes": ["exhausted"], "isBrief": false}	0.10.0	f	0	\N
243f0769-6647-4f60-a25f-47efad11384c	stall		2027-01-04 03:20:57.23806+00	2027-01-04 03:21:07.238039+00	2027-01-04 03:20:57.362645+00	\N	{}	0	f	{"owns": ["broken"], "takes": ["broken"], "isBrief": false}	0.10.0	f	0	\N
bc963873-f3e7-4376-8b89-3838aa67f7c4	stall		2027-01-04 03:20:57.240842+00	2027-01-04 03:21:07.240824+00	2027-01-04 03:20:57.364762+00	\N	{}	0	f	{"owns": ["copied"], "takes": ["copied"], "isBrief": false}	0.10.0	f	0	\N
892dd93e-94af-44ab-9495-7b2ecb9ee868	stall		2027-01-04 03:20:57.239582+00	2027-01-04 03:21:07.239564+00	2027-01-04 03:20:57.364782+00	\N	{}	0	f	{"owns": ["deferred"], "takes": ["deferred"], "isBrief": false}	0.10.0	f	0	\N
3bbfd54f-9cb9-414c-9dc7-0bcd89c9d5ee	stall		2027-01-04 03:20:57.243147+00	2027-01-04 03:21:07.243128+00	2027-01-04 03:20:57.365801+00	\N	{}	0	f	{"owns": ["outage"], "takes": ["outage"], "isBrief": false}	0.10.0	f	0	\N
fdb4abbf-9517-4d33-838a-b8a3c40705b2	courier		2027-01-04 03:21:13.674352+00	2027-01-04 03:21:23.674323+00	2027-01-04 03:21:13.783468+00	\N	{}	0	f	{"owns": ["signups"], "takes": ["signups"], "isBrief": false}	0.10.0	f	0	\N
8c3e16fa-8aba-444f-bf53-d1c318139632	courier		2027-01-04 03:21:13.839818+00	2027-01-04 03:21:23.8398+00	2027-01-04 03:21:13.892201+00	\N	{}	0	f	{"owns": ["orders"], "takes": ["orders"], "isBrief": false}	0.10.0	f	0	\N
d9936d88-61d8-ed44-812b-7bb7a7d50f27	stall	(schedule)	2027-01-04 03:20:57.257011+00	2027-01-04 03:20:57.256973+00	2027-01-04 03:20:57.256973+00	\N	{}	0	f	{"owns": ["overtaken"], "takes": ["overtaken"], "everyMs": 60000, "isBrief": false, "release": "0.10.0"}	\N	\N	\N	\N
cc42010e-c8e7-f4ed-274d-8ebeb2f24eb2	>addresses	(schedule)	2027-01-04 03:21:13.656016+00	2027-01-04 03:21:14.461063+00	2027-01-04 03:21:14.461063+00	\N	{}	0	f	{"owns": [], "takes": "all", "everyMs": 60000, "release": "0.10.0"}	\N	\N	\N	\N
cc42010e-c8e7-f4ed-274d-8ebeb2f24eb2	>couriers	(schedule)	2027-01-04 03:21:13.656072+00	2027-01-04 03:21:14.461063+00	2027-01-04 03:21:14.461063+00	\N	{}	0	f	{"owns": [], "takes": "all", "everyMs": 60000, "release": "0.10.0"}	\N	\N	\N	\N
cc42010e-c8e7-f4ed-274d-8ebeb2f24eb2	>tracking	(schedule)	2027-01-04 03:21:13.656086+00	2027-01-04 03:21:14.461063+00	2027-01-04 03:21:14.461063+00	\N	{}	0	f	{"owns": [], "takes": "all", "everyMs": 60000, "release": "0.10.0"}	\N	\N	\N	\N
021e6fda-8f6a-c440-1dd7-1fa7f2bb2a85	courier	(schedule)	2027-01-04 03:21:13.693734+00	2027-01-04 03:21:14.623606+00	2027-01-04 03:21:14.623606+00	\N	{}	0	f	{"owns": ["signups"], "takes": ["signups"], "everyMs": 60000, "isBrief": false, "release": "0.10.0"}	\N	\N	\N	\N
6a745d2a-7281-b797-8d11-cebe8e2bb57e	stall	(schedule)	2027-01-04 03:20:57.261707+00	2027-01-04 03:20:57.261673+00	2027-01-04 03:20:57.261673+00	\N	{}	0	f	{"owns": ["unstored"], "takes": ["unstored"], "everyMs": 60000, "isBrief": false, "release": "0.10.0"}	\N	\N	\N	\N
dfcad1d2-957c-ccde-a6aa-6fd4e434c761	stall	(schedule)	2027-01-04 03:20:57.273808+00	2027-01-04 03:20:57.273768+00	2027-01-04 03:20:57.273768+00	\N	{}	0	f	{"owns": ["failing"], "takes": ["failing"], "everyMs": 60000, "isBrief": false, "release": "0.10.0"}	\N	\N	\N	\N
4e33af93-6536-44f0-a6ad-d6e03e8d8142	stall		2027-01-04 03:20:57.229748+00	2027-01-04 03:21:07.229726+00	2027-01-04 03:20:57.365556+00	\N	{}	0	f	{"owns": ["unstored"], "takes": ["unstored"], "isBrief": false}	0.10.0	f	0	\N
6c9a407e-bf4a-47d4-8cd2-00f79ea33edb	courier		2027-01-04 03:21:13.673208+00	2027-01-04 03:21:23.673188+00	2027-01-04 03:21:13.782801+00	\N	{}	0	f	{"owns": ["withdrawals"], "takes": ["withdrawals"], "isBrief": false}	0.10.0	f	0	\N
b00d5d10-df21-4a97-b494-762b92ef95ad	courier		2027-01-04 03:21:14.474049+00	2027-01-04 03:21:24.474032+00	2027-01-04 03:21:14.555207+00	\N	{}	0	f	{"owns": ["orders"], "takes": ["orders"], "isBrief": false}	0.10.0	f	0	\N
9e5be554-9a3d-0948-1305-5ab3122dc834	courier	(schedule)	2027-01-04 03:21:13.69236+00	2027-01-04 03:21:14.627977+00	2027-01-04 03:21:14.627977+00	\N	{}	0	f	{"owns": ["withdrawals"], "takes": ["withdrawals"], "everyMs": 60000, "isBrief": false, "release": "0.10.0"}	\N	\N	\N	\N
8575d375-6c15-46bf-a317-3ece0d77d28c	stall		2027-01-04 03:20:57.244257+00	2027-01-04 03:21:07.244235+00	2027-01-04 03:20:57.36739+00	\N	{}	0	f	{"owns": ["failing"], "takes": ["failing"], "isBrief": false}	0.10.0	f	0	\N
dd19fb83-56e3-4a95-8326-08b542f1e303	stall		2027-01-04 03:20:57.448605+00	2027-01-04 03:21:20.785845+00	2027-01-04 03:21:11.271458+00	\N	{}	0	f	{"owns": [], "takes": [], "isBrief": true}	0.10.0	t	13	{overtaken,failing}
d70327c0-7cea-43cd-a87a-b59960b2eedc	stall-view@1		2027-01-04 03:21:12.159569+00	2027-01-04 03:21:22.15955+00	\N	\N	{}	0	f	{"owns": ["ndjson:sales.ndjson"], "takes": ["ndjson:sales.ndjson", ""]}	0.10.0	f	0	\N
68d48aae-4e27-4d5d-a4d3-88471e16cdb4	courier		2027-01-04 03:21:13.839345+00	2027-01-04 03:21:23.839326+00	2027-01-04 03:21:13.902239+00	\N	{}	0	f	{"owns": ["signups"], "takes": ["signups"], "isBrief": false}	0.10.0	f	0	\N
8fe8b3be-277e-46fa-8acc-7b8d9b5c3270	courier		2027-01-04 03:21:14.004754+00	2027-01-04 03:21:24.004737+00	2027-01-04 03:21:14.074337+00	\N	{}	0	f	{"owns": ["withdrawals"], "takes": ["withdrawals"], "isBrief": false}	0.10.0	f	0	\N
63620613-51a0-4636-b1b5-6eaca8e025c1	>		2027-01-04 03:21:14.015586+00	2027-01-04 03:21:17.348568+00	2027-01-04 03:21:14.089499+00	\N	{}	0	f	\N	0.10.0	\N	\N	\N
63620613-51a0-4636-b1b5-6eaca8e025c1	>addresses		2027-01-04 03:21:14.017918+00	2027-01-04 03:21:44.088731+00	2027-01-04 03:21:14.089499+00	\N	{}	0	f	{"sent": 2, "failed": 0, "inHand": 0, "lastSentMs": 48.03670399999828}	\N	\N	\N	\N
63620613-51a0-4636-b1b5-6eaca8e025c1	>couriers		2027-01-04 03:21:14.017867+00	2027-01-04 03:21:44.088647+00	2027-01-04 03:21:14.089499+00	\N	{}	0	f	{"sent": 0, "failed": 0, "inHand": 0}	\N	\N	\N	\N
63620613-51a0-4636-b1b5-6eaca8e025c1	>tracking		2027-01-04 03:21:14.017933+00	2027-01-04 03:21:44.088756+00	2027-01-04 03:21:14.089499+00	\N	{}	0	f	{"sent": 0, "failed": 0, "inHand": 0}	\N	\N	\N	\N
472bbbee-ed9c-48af-9fb9-699bd983bb14	courier		2027-01-04 03:21:14.103934+00	2027-01-04 03:21:24.103916+00	2027-01-04 03:21:14.158028+00	\N	{}	0	f	{"owns": ["withdrawals"], "takes": ["withdrawals"], "isBrief": false}	0.10.0	f	0	\N
f35bf5d1-35ce-45a1-b0b3-56b43f13d883	courier		2027-01-04 03:21:14.103934+00	2027-01-04 03:21:24.103914+00	2027-01-04 03:21:14.168119+00	\N	{}	0	f	{"owns": ["orders"], "takes": ["orders"], "isBrief": false}	0.10.0	f	0	\N
54283d1d-30a6-4fee-b52c-4368382ed237	courier		2027-01-04 03:21:14.473717+00	2027-01-04 03:21:24.4737+00	2027-01-04 03:21:14.572636+00	\N	{}	0	f	{"owns": ["withdrawals"], "takes": ["withdrawals"], "isBrief": false}	0.10.0	f	0	\N
1c98e478-6be0-4334-8d19-7f16921664d7	>		2027-01-04 03:21:14.473437+00	2027-01-04 03:21:17.806418+00	2027-01-04 03:21:14.584747+00	\N	{}	0	f	\N	0.10.0	\N	\N	\N
2abf997f-b270-5bd9-deed-81057c2ac6c2	courier	(schedule)	2027-01-04 03:21:13.689802+00	2027-01-04 03:21:14.630204+00	2027-01-04 03:21:14.630204+00	\N	{}	0	f	{"owns": ["orders"], "takes": ["orders"], "everyMs": 60000, "isBrief": false, "release": "0.10.0"}	\N	\N	\N	\N
2cb3ac12-5e3e-4daf-a704-249e8bbd26eb	courier		2027-01-04 03:21:14.6117+00	2027-01-04 03:21:24.611675+00	2027-01-04 03:21:14.665458+00	\N	{}	0	f	{"owns": ["signups"], "takes": ["signups"], "isBrief": false}	0.10.0	f	0	\N
5f1f68e5-994d-45fe-96bf-c5291a8c2a33	courier		2027-01-04 03:21:14.613804+00	2027-01-04 03:21:24.61378+00	2027-01-04 03:21:14.666599+00	\N	{}	0	f	{"owns": ["orders"], "takes": ["orders"], "isBrief": false}	0.10.0	f	0	\N
\.


--
-- Data for Name: attempt; Type: TABLE DATA; Schema: tenant_7; Owner: -
--

COPY tenant_7.attempt (at, "position", digest, queue, status, took_ms, outcome, tenant, producer, message_id, handler_version, code, error, result, awaited, held_until, source) FROM stdin;
2027-01-04 03:20:46.359691+00	\N	00df4137-dd5f-faf1-e43f-2ac0deb8f2cc	tenants	\N	\N	failed	7	shop	7-waits	1	handler-failed	not now	\N	\N	\N	queue:tenants
\.


--
-- Data for Name: bookmark; Type: TABLE DATA; Schema: tenant_7; Owner: -
--

COPY tenant_7.bookmark (consumer, source, "position", updated_at) FROM stdin;
\.


--
-- Data for Name: breaker; Type: TABLE DATA; Schema: tenant_7; Owner: -
--

COPY tenant_7.breaker (queue, name, version, saved_at, paused_until, state) FROM stdin;
tenants	queue:tenants	1	2027-01-04 03:20:46.394987+00	\N	{"breaker": {"failed": ["2ac0deb8f2cc"], "inARow": ["2ac0deb8f2cc"], "window": [true], "followsSuccess": false}}
\.


--
-- Data for Name: cancellation; Type: TABLE DATA; Schema: tenant_7; Owner: -
--

COPY tenant_7.cancellation (id, "position", queue, slot, pending, tenant, message_key, cancelled_by) FROM stdin;
\.


--
-- Data for Name: decided_entry; Type: TABLE DATA; Schema: tenant_7; Owner: -
--

COPY tenant_7.decided_entry (id, decided_at, first_failed_at, "position", decision_id, digest, repaired_digest, queue, status, code, fingerprint, fingerprint_mode, repaired_fingerprint, repaired_mode, delivery_fingerprint) FROM stdin;
\.


--
-- Data for Name: decision; Type: TABLE DATA; Schema: tenant_7; Owner: -
--

COPY tenant_7.decision (id, kind, queue, decided_at, decided_by, reason, subject, matched, done, skipped, finished_at, keeps_decisions, knows_effect_history) FROM stdin;
\.


--
-- Data for Name: declared_route; Type: TABLE DATA; Schema: tenant_7; Owner: -
--

COPY tenant_7.declared_route (consumer, source, route, applied, history_ms, history_deleted_to, history_since, history_lacked_to, reported_at, turns_away, keeps_effects, producer) FROM stdin;
\.


--
-- Data for Name: effect; Type: TABLE DATA; Schema: tenant_7; Owner: -
--

COPY tenant_7.effect (digest, "position", requested_at, fingerprint, is_declared) FROM stdin;
\.


--
-- Data for Name: effect_bundle; Type: TABLE DATA; Schema: tenant_7; Owner: -
--

COPY tenant_7.effect_bundle ("position", requested_at, queue, size, tenants, producers, ids, keys, types, times, headers, payloads) FROM stdin;
\.


--
-- Data for Name: effect_key; Type: TABLE DATA; Schema: tenant_7; Owner: -
--

COPY tenant_7.effect_key (digest, family, reserves, shares_id) FROM stdin;
\.


--
-- Data for Name: entity; Type: TABLE DATA; Schema: tenant_7; Owner: -
--

COPY tenant_7.entity (version, consumer, tenant, entity) FROM stdin;
\.


--
-- Data for Name: former_name; Type: TABLE DATA; Schema: tenant_7; Owner: -
--

COPY tenant_7.former_name (consumer, former) FROM stdin;
\.


--
-- Data for Name: housekeeping; Type: TABLE DATA; Schema: tenant_7; Owner: -
--

COPY tenant_7.housekeeping (task, lease_token, worker_id, leased_until, ledger_file, started_at, finished_at, deleted, last_error, problems) FROM stdin;
messages	0	\N	-infinity	\N	\N	\N	0	\N	{}
effects	0	\N	-infinity	\N	\N	\N	0	\N	{}
alerts	0	\N	-infinity	\N	\N	\N	0	\N	{}
\.


--
-- Data for Name: inbox_history; Type: TABLE DATA; Schema: tenant_7; Owner: -
--

COPY tenant_7.inbox_history (digest, handled_at, outcome, consumer, source, tenant, producer, message_id, message_key, message_type, message_time, handler_version, fingerprint_mode, fingerprint, payload_key_id, headers, payload, expires_at, ended_by, may_have_arrived, shares_id) FROM stdin;
\.


--
-- Data for Name: ledger_stretch; Type: TABLE DATA; Schema: tenant_7; Owner: -
--

COPY tenant_7.ledger_stretch (first_page, consumer, oldest) FROM stdin;
\.


--
-- Data for Name: log; Type: TABLE DATA; Schema: tenant_7; Owner: -
--

COPY tenant_7.log (consumer, log, epoch, settled_offset, settled_digest, history, stamp, settled_range) FROM stdin;
\.


--
-- Data for Name: log_owner; Type: TABLE DATA; Schema: tenant_7; Owner: -
--

COPY tenant_7.log_owner (consumer, log, epoch, cluster, incarnation, applied, ends_at) FROM stdin;
\.


--
-- Data for Name: message; Type: TABLE DATA; Schema: tenant_7; Owner: -
--

COPY tenant_7.message (digest, processed_at, "position", stored_at, consumer, tenant, producer, message_id, fingerprint_mode, handler_version, fingerprint, origin) FROM stdin;
6ca33e60-2a90-e998-5fbe-ee075d1e0339	2027-01-04 03:20:46.342805+00	\N	\N	tenants	7	shop	7-applied	j	1	\\x8c913222ddf603dc	\N
00df4137-dd5f-faf1-e43f-2ac0deb8f2cc	\N	1	2027-01-04 03:20:46.359307+00	tenants	7	shop	7-waits	j	1	\\x8c913222ddf603dc	\N
\.


--
-- Data for Name: message_closed; Type: TABLE DATA; Schema: tenant_7; Owner: -
--

COPY tenant_7.message_closed (digest, processed_at, "position", stored_at, consumer, tenant, producer, message_id, fingerprint_mode, handler_version, fingerprint, origin) FROM stdin;
\.


--
-- Data for Name: migration; Type: TABLE DATA; Schema: tenant_7; Owner: -
--

COPY tenant_7.migration (version, name, oldest_release, applied_at) FROM stdin;
1	baseline	0.1.0	2027-01-04 03:20:45.935677+00
2	managed-servers	0.1.0	2027-01-04 03:20:45.938147+00
3	restores	0.1.0	2027-01-04 03:20:45.957284+00
4	delivery-count	0.1.0	2027-01-04 03:20:45.958535+00
5	repaired-bodies	0.1.0	2027-01-04 03:20:45.960008+00
6	routes	0.1.0	2027-01-04 03:20:45.988648+00
7	incidents	0.1.0	2027-01-04 03:20:45.993204+00
8	quick-claims	0.1.0	2027-01-04 03:20:45.994204+00
9	failing-rows	0.1.0	2027-01-04 03:20:45.995448+00
10	awaited-messages	0.1.0	2027-01-04 03:20:45.997399+00
11	effect-keys	0.1.0	2027-01-04 03:20:46.007454+00
12	one-worker	0.1.0	2027-01-04 03:20:46.011474+00
13	lasting-decisions	0.1.0	2027-01-04 03:20:46.035944+00
14	cancellations	0.1.0	2027-01-04 03:20:46.063212+00
15	rate-limits	0.1.0	2027-01-04 03:20:46.071423+00
16	reread	0.1.0	2027-01-04 03:20:46.076127+00
17	worker-health	0.1.0	2027-01-04 03:20:46.077426+00
18	shard-moves	0.1.0	2027-01-04 03:20:46.080374+00
19	no-jit	0.1.0	2027-01-04 03:20:46.093312+00
20	breakers	0.1.0	2027-01-04 03:20:46.096625+00
21	major-upgrades	0.1.0	2027-01-04 03:20:46.097985+00
22	passed-tenants	0.1.0	2027-01-04 03:20:46.102285+00
23	moving-rates	0.1.0	2027-01-04 03:20:46.106581+00
24	declared-routes	0.1.0	2027-01-04 03:20:46.110247+00
25	effects-without-tenant	0.1.0	2027-01-04 03:20:46.11159+00
26	cheap-effects	0.1.0	2027-01-04 03:20:46.115416+00
27	route-traffic	0.1.0	2027-01-04 03:20:46.119306+00
28	steady-plans	0.1.0	2027-01-04 03:20:46.139105+00
29	webhook-copies	0.1.0	2027-01-04 03:20:46.140962+00
30	history	0.1.0	2027-01-04 03:20:46.15308+00
31	part-pauses	0.1.0	2027-01-04 03:20:46.156183+00
32	open-transactions	0.1.0	2027-01-04 03:20:46.161089+00
33	turning-away	0.1.0	2027-01-04 03:20:46.162137+00
34	quarantined-copies	0.1.0	2027-01-04 03:20:46.163081+00
35	replay-command	0.1.0	2027-01-04 03:20:46.163985+00
36	rare-history	0.1.0	2027-01-04 03:20:46.166057+00
37	waiting-keys	0.1.0	2027-01-04 03:20:46.1674+00
38	functions-0.8.0	0.1.0	2027-01-04 03:20:46.176677+00
39	webhook-states	0.1.0	2027-01-04 03:20:46.177763+00
40	functions-0.9.0	0.1.0	2027-01-04 03:20:46.182767+00
41	effect-history	0.1.0	2027-01-04 03:20:46.187349+00
42	cancelled-by	0.1.0	2027-01-04 03:20:46.188042+00
43	resend-decisions	0.1.0	2027-01-04 03:20:46.19018+00
44	functions-0.10.0	0.1.0	2027-01-04 03:20:46.211544+00
\.


--
-- Data for Name: parked_key; Type: TABLE DATA; Schema: tenant_7; Owner: -
--

COPY tenant_7.parked_key (queue, tenant, message_key, slot, due_at) FROM stdin;
tenants	7	k	45	2027-01-04 03:23:42.741613+00
\.


--
-- Data for Name: quarantine; Type: TABLE DATA; Schema: tenant_7; Owner: -
--

COPY tenant_7.quarantine (id, "position", digest, status, first_failed_at, last_failed_at, attempts, deliveries, payload_bytes, queue, tenant, producer, message_id, message_key, message_type, raw_identity, fingerprint, fingerprint_mode, code, error, error_shape, error_group, handler_version, previous_id, decision_id, decided_at, repaired_digest, repaired_fingerprint, repaired_mode, original_headers, original_payload, original_key_id, repaired_headers, repaired_payload, repaired_key_id, delivery_fingerprint, reread_by, reread_as, failed_deliveries) FROM stdin;
\.


--
-- Data for Name: rate; Type: TABLE DATA; Schema: tenant_7; Owner: -
--

COPY tenant_7.rate (queue, tenant, times, counts, written) FROM stdin;
\.


--
-- Data for Name: replay; Type: TABLE DATA; Schema: tenant_7; Owner: -
--

COPY tenant_7.replay (id, policy, consumer, of_consumer, source, effects, handler_version, rate, resumes, decided_by, reason, started_at, seen_at, ended_at, ended, error, counts, command) FROM stdin;
\.


--
-- Data for Name: replay_memory; Type: TABLE DATA; Schema: tenant_7; Owner: -
--

COPY tenant_7.replay_memory (consumer, copied_at, was_running, forgotten_to) FROM stdin;
\.


--
-- Data for Name: replayed; Type: TABLE DATA; Schema: tenant_7; Owner: -
--

COPY tenant_7.replayed (digest, fingerprint, fingerprint_mode) FROM stdin;
\.


--
-- Data for Name: response; Type: TABLE DATA; Schema: tenant_7; Owner: -
--

COPY tenant_7.response (digest, consumer, status, payload_key_id, headers, body, answered_at) FROM stdin;
\.


--
-- Data for Name: retention; Type: TABLE DATA; Schema: tenant_7; Owner: -
--

COPY tenant_7.retention (consumer, producer, window_ms, wanted_at, deleted_to, horizon) FROM stdin;
tenants		2592000000	2027-01-04 03:20:46.388577+00	-infinity	-infinity
\.


--
-- Data for Name: retention_guard; Type: TABLE DATA; Schema: tenant_7; Owner: -
--

COPY tenant_7.retention_guard (only_row, mark, closed_at) FROM stdin;
t	0	\N
\.


--
-- Data for Name: route; Type: TABLE DATA; Schema: tenant_7; Owner: -
--

COPY tenant_7.route (consumer, source, bound, reserved) FROM stdin;
\.


--
-- Data for Name: route_tally; Type: TABLE DATA; Schema: tenant_7; Owner: -
--

COPY tenant_7.route_tally (consumer, source, hour, outcome, messages, last_at, latest) FROM stdin;
\.


--
-- Data for Name: schema_pattern; Type: TABLE DATA; Schema: tenant_7; Owner: -
--

COPY tenant_7.schema_pattern (consumer, pattern) FROM stdin;
\.


--
-- Data for Name: slot; Type: TABLE DATA; Schema: tenant_7; Owner: -
--

COPY tenant_7.slot (queue, slot, lease_token, leased_until, worker_id, taken_at, taken_to, suspect_to, ready_from, due_from, next_ready, next_due, next_at, next_xmax, whole_at, in_hand, lost) FROM stdin;
tenants	0	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	1	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	2	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	3	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	4	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	5	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	6	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	7	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	8	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	9	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	10	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	11	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	12	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	13	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	14	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	15	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	16	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	17	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	18	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	19	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	20	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	21	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	22	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	23	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	24	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	25	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	26	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	27	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	28	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	29	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	30	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	31	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	32	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	33	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	34	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	35	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	36	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	37	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	38	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	39	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	40	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	41	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	42	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	43	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	44	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	45	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	46	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	47	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	48	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	49	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	50	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	51	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	52	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	53	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	54	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	55	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	56	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	57	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	58	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	59	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	60	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	61	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	62	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
tenants	63	0	\N	\N	\N	\N	\N	0	-infinity	0	-infinity	\N	\N	\N	\N	\N
\.


--
-- Data for Name: source; Type: TABLE DATA; Schema: tenant_7; Owner: -
--

COPY tenant_7.source (consumer, source, since, caught_up_at, advanced_at, every_ms, kept_ms, stopped, history, history_at, lost, copy_name, usual_ids, route) FROM stdin;
tenants		2027-01-04 03:20:46.388577+00	2027-01-04 03:20:46.388577+00	2027-01-04 03:20:46.388577+00	324000000	\N	{}	7726786940952453191/1/21f61765-854c-435b-96b3-1251304ac2b5	2027-01-04 03:20:46.388577+00	\N	5/16917/1036	\N	\N
\.


--
-- Data for Name: tally; Type: TABLE DATA; Schema: tenant_7; Owner: -
--

COPY tenant_7.tally (minute, consumer, producer, outcome, messages, last_at) FROM stdin;
2027-01-04 03:20:00+00	tenants	shop	applied	1	2027-01-04 03:20:46.355587+00
2027-01-04 03:20:00+00	tenants	shop	failed	1	2027-01-04 03:20:46.376587+00
\.


--
-- Data for Name: timeline; Type: TABLE DATA; Schema: tenant_7; Owner: -
--

COPY tenant_7.timeline (server, name) FROM stdin;
7726786940952453191/1	21f61765-854c-435b-96b3-1251304ac2b5
\.


--
-- Data for Name: waiting; Type: TABLE DATA; Schema: tenant_7; Owner: -
--

COPY tenant_7.waiting ("position", stored_at, due_at, expires_at, last_failed_at, digest, queue, attempts, deferrals, slot, holds_key, state, tenant, producer, message_id, message_key, message_type, message_time, payload_key_id, fingerprint_mode, fingerprint, headers, payload, last_code, last_error, source, replaced_for, held_until, turn_from, failed_deliveries, overtaken_as) FROM stdin;
1	2027-01-04 03:20:46.359307+00	2027-01-04 03:23:42.741613+00	\N	2027-01-04 03:20:46.365613+00	00df4137-dd5f-faf1-e43f-2ac0deb8f2cc	tenants	1	0	45	t	scheduled	7	shop	7-waits	k	\N	\N	\N	j	\\x8c913222ddf603dc	{}	\\x7b22616d6f756e74223a352c226174223a317d	handler-failed	not now	queue:tenants	\N	\N	\N	\N	\N
\.


--
-- Data for Name: worker; Type: TABLE DATA; Schema: tenant_7; Owner: -
--

COPY tenant_7.worker (id, queue, source, started_at, lease_until, closed_at, caught_up_at, suspects, suspected, careful, report, release, failing, failures, failing_routes) FROM stdin;
\.


--
-- Name: booked_n_seq; Type: SEQUENCE SET; Schema: inbox; Owner: -
--

SELECT pg_catalog.setval('inbox.booked_n_seq', 66, true);


--
-- Name: decision_id_seq; Type: SEQUENCE SET; Schema: inbox; Owner: -
--

SELECT pg_catalog.setval('inbox.decision_id_seq', 32, true);


--
-- Name: generation; Type: SEQUENCE SET; Schema: inbox; Owner: -
--

SELECT pg_catalog.setval('inbox.generation', 1, true);


--
-- Name: horizon_mark; Type: SEQUENCE SET; Schema: inbox; Owner: -
--

SELECT pg_catalog.setval('inbox.horizon_mark', 1799032837798, true);


--
-- Name: lease; Type: SEQUENCE SET; Schema: inbox; Owner: -
--

SELECT pg_catalog.setval('inbox.lease', 33, true);


--
-- Name: position; Type: SEQUENCE SET; Schema: inbox; Owner: -
--

SELECT pg_catalog.setval('inbox."position"', 147457, true);


--
-- Name: quarantine_id_seq; Type: SEQUENCE SET; Schema: inbox; Owner: -
--

SELECT pg_catalog.setval('inbox.quarantine_id_seq', 29, true);


--
-- Name: replay_id_seq; Type: SEQUENCE SET; Schema: inbox; Owner: -
--

SELECT pg_catalog.setval('inbox.replay_id_seq', 3, true);


--
-- Name: decision_id_seq; Type: SEQUENCE SET; Schema: tenant_7; Owner: -
--

SELECT pg_catalog.setval('tenant_7.decision_id_seq', 1, false);


--
-- Name: generation; Type: SEQUENCE SET; Schema: tenant_7; Owner: -
--

SELECT pg_catalog.setval('tenant_7.generation', 1, false);


--
-- Name: horizon_mark; Type: SEQUENCE SET; Schema: tenant_7; Owner: -
--

SELECT pg_catalog.setval('tenant_7.horizon_mark', 0, false);


--
-- Name: lease; Type: SEQUENCE SET; Schema: tenant_7; Owner: -
--

SELECT pg_catalog.setval('tenant_7.lease', 1, false);


--
-- Name: position; Type: SEQUENCE SET; Schema: tenant_7; Owner: -
--

SELECT pg_catalog.setval('tenant_7."position"', 1, true);


--
-- Name: quarantine_id_seq; Type: SEQUENCE SET; Schema: tenant_7; Owner: -
--

SELECT pg_catalog.setval('tenant_7.quarantine_id_seq', 1, false);


--
-- Name: replay_id_seq; Type: SEQUENCE SET; Schema: tenant_7; Owner: -
--

SELECT pg_catalog.setval('tenant_7.replay_id_seq', 1, false);


--
-- Name: bookmark bookmark_pkey; Type: CONSTRAINT; Schema: inbox; Owner: -
--

ALTER TABLE ONLY inbox.bookmark
    ADD CONSTRAINT bookmark_pkey PRIMARY KEY (consumer, source);


--
-- Name: breaker breaker_pkey; Type: CONSTRAINT; Schema: inbox; Owner: -
--

ALTER TABLE ONLY inbox.breaker
    ADD CONSTRAINT breaker_pkey PRIMARY KEY (queue, name);


--
-- Name: cancellation cancellation_pkey; Type: CONSTRAINT; Schema: inbox; Owner: -
--

ALTER TABLE ONLY inbox.cancellation
    ADD CONSTRAINT cancellation_pkey PRIMARY KEY (queue, slot, id);


--
-- Name: decided_entry decided_entry_pkey; Type: CONSTRAINT; Schema: inbox; Owner: -
--

ALTER TABLE ONLY inbox.decided_entry
    ADD CONSTRAINT decided_entry_pkey PRIMARY KEY (id, decided_at);


--
-- Name: decision decision_pkey; Type: CONSTRAINT; Schema: inbox; Owner: -
--

ALTER TABLE ONLY inbox.decision
    ADD CONSTRAINT decision_pkey PRIMARY KEY (id);


--
-- Name: declared_route declared_route_pkey; Type: CONSTRAINT; Schema: inbox; Owner: -
--

ALTER TABLE ONLY inbox.declared_route
    ADD CONSTRAINT declared_route_pkey PRIMARY KEY (consumer, source);


--
-- Name: effect_bundle effect_bundle_pkey; Type: CONSTRAINT; Schema: inbox; Owner: -
--

ALTER TABLE ONLY inbox.effect_bundle
    ADD CONSTRAINT effect_bundle_pkey PRIMARY KEY (queue, "position");


--
-- Name: effect_key effect_key_pkey; Type: CONSTRAINT; Schema: inbox; Owner: -
--

ALTER TABLE ONLY inbox.effect_key
    ADD CONSTRAINT effect_key_pkey PRIMARY KEY (digest);


--
-- Name: effect_key effect_key_reserves; Type: CONSTRAINT; Schema: inbox; Owner: -
--

ALTER TABLE ONLY inbox.effect_key
    ADD CONSTRAINT effect_key_reserves UNIQUE (reserves);


--
-- Name: effect effect_pkey; Type: CONSTRAINT; Schema: inbox; Owner: -
--

ALTER TABLE ONLY inbox.effect
    ADD CONSTRAINT effect_pkey PRIMARY KEY (digest);


--
-- Name: entity entity_pkey; Type: CONSTRAINT; Schema: inbox; Owner: -
--

ALTER TABLE ONLY inbox.entity
    ADD CONSTRAINT entity_pkey PRIMARY KEY (consumer, tenant, entity);


--
-- Name: former_name former_name_pkey; Type: CONSTRAINT; Schema: inbox; Owner: -
--

ALTER TABLE ONLY inbox.former_name
    ADD CONSTRAINT former_name_pkey PRIMARY KEY (consumer, former);


--
-- Name: housekeeping housekeeping_pkey; Type: CONSTRAINT; Schema: inbox; Owner: -
--

ALTER TABLE ONLY inbox.housekeeping
    ADD CONSTRAINT housekeeping_pkey PRIMARY KEY (task);


--
-- Name: inbox_history inbox_history_outcome; Type: CHECK CONSTRAINT; Schema: inbox; Owner: -
--

ALTER TABLE inbox.inbox_history
    ADD CONSTRAINT inbox_history_outcome CHECK ((outcome = ANY (ARRAY['applied'::text, 'ignored'::text, 'sent'::text, 'cancelled'::text, 'discarded'::text, 'expired'::text]))) NOT VALID;


--
-- Name: inbox_history inbox_history_pkey; Type: CONSTRAINT; Schema: inbox; Owner: -
--

ALTER TABLE ONLY inbox.inbox_history
    ADD CONSTRAINT inbox_history_pkey PRIMARY KEY (digest, source, fingerprint);


--
-- Name: ledger_stretch ledger_stretch_pkey; Type: CONSTRAINT; Schema: inbox; Owner: -
--

ALTER TABLE ONLY inbox.ledger_stretch
    ADD CONSTRAINT ledger_stretch_pkey PRIMARY KEY (first_page, consumer);


--
-- Name: log_owner log_owner_pkey; Type: CONSTRAINT; Schema: inbox; Owner: -
--

ALTER TABLE ONLY inbox.log_owner
    ADD CONSTRAINT log_owner_pkey PRIMARY KEY (consumer, log);


--
-- Name: log log_pkey; Type: CONSTRAINT; Schema: inbox; Owner: -
--

ALTER TABLE ONLY inbox.log
    ADD CONSTRAINT log_pkey PRIMARY KEY (consumer, log);


--
-- Name: message message_closed_pkey; Type: CONSTRAINT; Schema: inbox; Owner: -
--

ALTER TABLE ONLY inbox.message
    ADD CONSTRAINT message_closed_pkey PRIMARY KEY (digest);


--
-- Name: message_closed message_pkey; Type: CONSTRAINT; Schema: inbox; Owner: -
--

ALTER TABLE ONLY inbox.message_closed
    ADD CONSTRAINT message_pkey PRIMARY KEY (digest);


--
-- Name: migration migration_pkey; Type: CONSTRAINT; Schema: inbox; Owner: -
--

ALTER TABLE ONLY inbox.migration
    ADD CONSTRAINT migration_pkey PRIMARY KEY (version);


--
-- Name: paid_out paid_out_pkey; Type: CONSTRAINT; Schema: inbox; Owner: -
--

ALTER TABLE ONLY inbox.paid_out
    ADD CONSTRAINT paid_out_pkey PRIMARY KEY (key);


--
-- Name: paid_twins paid_twins_pkey; Type: CONSTRAINT; Schema: inbox; Owner: -
--

ALTER TABLE ONLY inbox.paid_twins
    ADD CONSTRAINT paid_twins_pkey PRIMARY KEY (key);


--
-- Name: parked_key parked_key_pkey; Type: CONSTRAINT; Schema: inbox; Owner: -
--

ALTER TABLE ONLY inbox.parked_key
    ADD CONSTRAINT parked_key_pkey PRIMARY KEY (queue, tenant, message_key);


--
-- Name: quarantine quarantine_pkey; Type: CONSTRAINT; Schema: inbox; Owner: -
--

ALTER TABLE ONLY inbox.quarantine
    ADD CONSTRAINT quarantine_pkey PRIMARY KEY (id);


--
-- Name: rate rate_pkey; Type: CONSTRAINT; Schema: inbox; Owner: -
--

ALTER TABLE ONLY inbox.rate
    ADD CONSTRAINT rate_pkey PRIMARY KEY (queue, tenant, written);


--
-- Name: replay_memory replay_memory_pkey; Type: CONSTRAINT; Schema: inbox; Owner: -
--

ALTER TABLE ONLY inbox.replay_memory
    ADD CONSTRAINT replay_memory_pkey PRIMARY KEY (consumer);


--
-- Name: replay replay_pkey; Type: CONSTRAINT; Schema: inbox; Owner: -
--

ALTER TABLE ONLY inbox.replay
    ADD CONSTRAINT replay_pkey PRIMARY KEY (id);


--
-- Name: replayed replayed_pkey; Type: CONSTRAINT; Schema: inbox; Owner: -
--

ALTER TABLE ONLY inbox.replayed
    ADD CONSTRAINT replayed_pkey PRIMARY KEY (digest);


--
-- Name: response response_pkey; Type: CONSTRAINT; Schema: inbox; Owner: -
--

ALTER TABLE ONLY inbox.response
    ADD CONSTRAINT response_pkey PRIMARY KEY (digest);


--
-- Name: retention_guard retention_guard_pkey; Type: CONSTRAINT; Schema: inbox; Owner: -
--

ALTER TABLE ONLY inbox.retention_guard
    ADD CONSTRAINT retention_guard_pkey PRIMARY KEY (only_row);


--
-- Name: retention retention_pkey; Type: CONSTRAINT; Schema: inbox; Owner: -
--

ALTER TABLE ONLY inbox.retention
    ADD CONSTRAINT retention_pkey PRIMARY KEY (consumer, producer);


--
-- Name: route route_pkey; Type: CONSTRAINT; Schema: inbox; Owner: -
--

ALTER TABLE ONLY inbox.route
    ADD CONSTRAINT route_pkey PRIMARY KEY (consumer, source);


--
-- Name: route_tally route_tally_pkey; Type: CONSTRAINT; Schema: inbox; Owner: -
--

ALTER TABLE ONLY inbox.route_tally
    ADD CONSTRAINT route_tally_pkey PRIMARY KEY (consumer, source, hour, outcome);


--
-- Name: schema_pattern schema_pattern_pkey; Type: CONSTRAINT; Schema: inbox; Owner: -
--

ALTER TABLE ONLY inbox.schema_pattern
    ADD CONSTRAINT schema_pattern_pkey PRIMARY KEY (consumer, pattern);


--
-- Name: slot slot_pkey; Type: CONSTRAINT; Schema: inbox; Owner: -
--

ALTER TABLE ONLY inbox.slot
    ADD CONSTRAINT slot_pkey PRIMARY KEY (queue, slot);


--
-- Name: source source_pkey; Type: CONSTRAINT; Schema: inbox; Owner: -
--

ALTER TABLE ONLY inbox.source
    ADD CONSTRAINT source_pkey PRIMARY KEY (consumer, source);


--
-- Name: tally tally_pkey; Type: CONSTRAINT; Schema: inbox; Owner: -
--

ALTER TABLE ONLY inbox.tally
    ADD CONSTRAINT tally_pkey PRIMARY KEY (minute, consumer, producer, outcome);


--
-- Name: timeline timeline_pkey; Type: CONSTRAINT; Schema: inbox; Owner: -
--

ALTER TABLE ONLY inbox.timeline
    ADD CONSTRAINT timeline_pkey PRIMARY KEY (server);


--
-- Name: waiting waiting_pkey; Type: CONSTRAINT; Schema: inbox; Owner: -
--

ALTER TABLE ONLY inbox.waiting
    ADD CONSTRAINT waiting_pkey PRIMARY KEY ("position");


--
-- Name: worker worker_pkey; Type: CONSTRAINT; Schema: inbox; Owner: -
--

ALTER TABLE ONLY inbox.worker
    ADD CONSTRAINT worker_pkey PRIMARY KEY (id, queue, source);


--
-- Name: bookmark bookmark_pkey; Type: CONSTRAINT; Schema: tenant_7; Owner: -
--

ALTER TABLE ONLY tenant_7.bookmark
    ADD CONSTRAINT bookmark_pkey PRIMARY KEY (consumer, source);


--
-- Name: breaker breaker_pkey; Type: CONSTRAINT; Schema: tenant_7; Owner: -
--

ALTER TABLE ONLY tenant_7.breaker
    ADD CONSTRAINT breaker_pkey PRIMARY KEY (queue, name);


--
-- Name: cancellation cancellation_pkey; Type: CONSTRAINT; Schema: tenant_7; Owner: -
--

ALTER TABLE ONLY tenant_7.cancellation
    ADD CONSTRAINT cancellation_pkey PRIMARY KEY (queue, slot, id);


--
-- Name: decided_entry decided_entry_pkey; Type: CONSTRAINT; Schema: tenant_7; Owner: -
--

ALTER TABLE ONLY tenant_7.decided_entry
    ADD CONSTRAINT decided_entry_pkey PRIMARY KEY (id, decided_at);


--
-- Name: decision decision_pkey; Type: CONSTRAINT; Schema: tenant_7; Owner: -
--

ALTER TABLE ONLY tenant_7.decision
    ADD CONSTRAINT decision_pkey PRIMARY KEY (id);


--
-- Name: declared_route declared_route_pkey; Type: CONSTRAINT; Schema: tenant_7; Owner: -
--

ALTER TABLE ONLY tenant_7.declared_route
    ADD CONSTRAINT declared_route_pkey PRIMARY KEY (consumer, source);


--
-- Name: effect_bundle effect_bundle_pkey; Type: CONSTRAINT; Schema: tenant_7; Owner: -
--

ALTER TABLE ONLY tenant_7.effect_bundle
    ADD CONSTRAINT effect_bundle_pkey PRIMARY KEY (queue, "position");


--
-- Name: effect_key effect_key_pkey; Type: CONSTRAINT; Schema: tenant_7; Owner: -
--

ALTER TABLE ONLY tenant_7.effect_key
    ADD CONSTRAINT effect_key_pkey PRIMARY KEY (digest);


--
-- Name: effect_key effect_key_reserves; Type: CONSTRAINT; Schema: tenant_7; Owner: -
--

ALTER TABLE ONLY tenant_7.effect_key
    ADD CONSTRAINT effect_key_reserves UNIQUE (reserves);


--
-- Name: effect effect_pkey; Type: CONSTRAINT; Schema: tenant_7; Owner: -
--

ALTER TABLE ONLY tenant_7.effect
    ADD CONSTRAINT effect_pkey PRIMARY KEY (digest);


--
-- Name: entity entity_pkey; Type: CONSTRAINT; Schema: tenant_7; Owner: -
--

ALTER TABLE ONLY tenant_7.entity
    ADD CONSTRAINT entity_pkey PRIMARY KEY (consumer, tenant, entity);


--
-- Name: former_name former_name_pkey; Type: CONSTRAINT; Schema: tenant_7; Owner: -
--

ALTER TABLE ONLY tenant_7.former_name
    ADD CONSTRAINT former_name_pkey PRIMARY KEY (consumer, former);


--
-- Name: housekeeping housekeeping_pkey; Type: CONSTRAINT; Schema: tenant_7; Owner: -
--

ALTER TABLE ONLY tenant_7.housekeeping
    ADD CONSTRAINT housekeeping_pkey PRIMARY KEY (task);


--
-- Name: inbox_history inbox_history_outcome; Type: CHECK CONSTRAINT; Schema: tenant_7; Owner: -
--

ALTER TABLE tenant_7.inbox_history
    ADD CONSTRAINT inbox_history_outcome CHECK ((outcome = ANY (ARRAY['applied'::text, 'ignored'::text, 'sent'::text, 'cancelled'::text, 'discarded'::text, 'expired'::text]))) NOT VALID;


--
-- Name: inbox_history inbox_history_pkey; Type: CONSTRAINT; Schema: tenant_7; Owner: -
--

ALTER TABLE ONLY tenant_7.inbox_history
    ADD CONSTRAINT inbox_history_pkey PRIMARY KEY (digest, source, fingerprint);


--
-- Name: ledger_stretch ledger_stretch_pkey; Type: CONSTRAINT; Schema: tenant_7; Owner: -
--

ALTER TABLE ONLY tenant_7.ledger_stretch
    ADD CONSTRAINT ledger_stretch_pkey PRIMARY KEY (first_page, consumer);


--
-- Name: log_owner log_owner_pkey; Type: CONSTRAINT; Schema: tenant_7; Owner: -
--

ALTER TABLE ONLY tenant_7.log_owner
    ADD CONSTRAINT log_owner_pkey PRIMARY KEY (consumer, log);


--
-- Name: log log_pkey; Type: CONSTRAINT; Schema: tenant_7; Owner: -
--

ALTER TABLE ONLY tenant_7.log
    ADD CONSTRAINT log_pkey PRIMARY KEY (consumer, log);


--
-- Name: message_closed message_closed_pkey; Type: CONSTRAINT; Schema: tenant_7; Owner: -
--

ALTER TABLE ONLY tenant_7.message_closed
    ADD CONSTRAINT message_closed_pkey PRIMARY KEY (digest);


--
-- Name: message message_pkey; Type: CONSTRAINT; Schema: tenant_7; Owner: -
--

ALTER TABLE ONLY tenant_7.message
    ADD CONSTRAINT message_pkey PRIMARY KEY (digest);


--
-- Name: migration migration_pkey; Type: CONSTRAINT; Schema: tenant_7; Owner: -
--

ALTER TABLE ONLY tenant_7.migration
    ADD CONSTRAINT migration_pkey PRIMARY KEY (version);


--
-- Name: parked_key parked_key_pkey; Type: CONSTRAINT; Schema: tenant_7; Owner: -
--

ALTER TABLE ONLY tenant_7.parked_key
    ADD CONSTRAINT parked_key_pkey PRIMARY KEY (queue, tenant, message_key);


--
-- Name: quarantine quarantine_pkey; Type: CONSTRAINT; Schema: tenant_7; Owner: -
--

ALTER TABLE ONLY tenant_7.quarantine
    ADD CONSTRAINT quarantine_pkey PRIMARY KEY (id);


--
-- Name: rate rate_pkey; Type: CONSTRAINT; Schema: tenant_7; Owner: -
--

ALTER TABLE ONLY tenant_7.rate
    ADD CONSTRAINT rate_pkey PRIMARY KEY (queue, tenant, written);


--
-- Name: replay_memory replay_memory_pkey; Type: CONSTRAINT; Schema: tenant_7; Owner: -
--

ALTER TABLE ONLY tenant_7.replay_memory
    ADD CONSTRAINT replay_memory_pkey PRIMARY KEY (consumer);


--
-- Name: replay replay_pkey; Type: CONSTRAINT; Schema: tenant_7; Owner: -
--

ALTER TABLE ONLY tenant_7.replay
    ADD CONSTRAINT replay_pkey PRIMARY KEY (id);


--
-- Name: replayed replayed_pkey; Type: CONSTRAINT; Schema: tenant_7; Owner: -
--

ALTER TABLE ONLY tenant_7.replayed
    ADD CONSTRAINT replayed_pkey PRIMARY KEY (digest);


--
-- Name: response response_pkey; Type: CONSTRAINT; Schema: tenant_7; Owner: -
--

ALTER TABLE ONLY tenant_7.response
    ADD CONSTRAINT response_pkey PRIMARY KEY (digest);


--
-- Name: retention_guard retention_guard_pkey; Type: CONSTRAINT; Schema: tenant_7; Owner: -
--

ALTER TABLE ONLY tenant_7.retention_guard
    ADD CONSTRAINT retention_guard_pkey PRIMARY KEY (only_row);


--
-- Name: retention retention_pkey; Type: CONSTRAINT; Schema: tenant_7; Owner: -
--

ALTER TABLE ONLY tenant_7.retention
    ADD CONSTRAINT retention_pkey PRIMARY KEY (consumer, producer);


--
-- Name: route route_pkey; Type: CONSTRAINT; Schema: tenant_7; Owner: -
--

ALTER TABLE ONLY tenant_7.route
    ADD CONSTRAINT route_pkey PRIMARY KEY (consumer, source);


--
-- Name: route_tally route_tally_pkey; Type: CONSTRAINT; Schema: tenant_7; Owner: -
--

ALTER TABLE ONLY tenant_7.route_tally
    ADD CONSTRAINT route_tally_pkey PRIMARY KEY (consumer, source, hour, outcome);


--
-- Name: schema_pattern schema_pattern_pkey; Type: CONSTRAINT; Schema: tenant_7; Owner: -
--

ALTER TABLE ONLY tenant_7.schema_pattern
    ADD CONSTRAINT schema_pattern_pkey PRIMARY KEY (consumer, pattern);


--
-- Name: slot slot_pkey; Type: CONSTRAINT; Schema: tenant_7; Owner: -
--

ALTER TABLE ONLY tenant_7.slot
    ADD CONSTRAINT slot_pkey PRIMARY KEY (queue, slot);


--
-- Name: source source_pkey; Type: CONSTRAINT; Schema: tenant_7; Owner: -
--

ALTER TABLE ONLY tenant_7.source
    ADD CONSTRAINT source_pkey PRIMARY KEY (consumer, source);


--
-- Name: tally tally_pkey; Type: CONSTRAINT; Schema: tenant_7; Owner: -
--

ALTER TABLE ONLY tenant_7.tally
    ADD CONSTRAINT tally_pkey PRIMARY KEY (minute, consumer, producer, outcome);


--
-- Name: timeline timeline_pkey; Type: CONSTRAINT; Schema: tenant_7; Owner: -
--

ALTER TABLE ONLY tenant_7.timeline
    ADD CONSTRAINT timeline_pkey PRIMARY KEY (server);


--
-- Name: waiting waiting_pkey; Type: CONSTRAINT; Schema: tenant_7; Owner: -
--

ALTER TABLE ONLY tenant_7.waiting
    ADD CONSTRAINT waiting_pkey PRIMARY KEY ("position");


--
-- Name: worker worker_pkey; Type: CONSTRAINT; Schema: tenant_7; Owner: -
--

ALTER TABLE ONLY tenant_7.worker
    ADD CONSTRAINT worker_pkey PRIMARY KEY (id, queue, source);


--
-- Name: attempt_awaited; Type: INDEX; Schema: inbox; Owner: -
--

CREATE INDEX attempt_awaited ON inbox.attempt USING btree (queue, at) WHERE (awaited IS NOT NULL);


--
-- Name: attempt_digest; Type: INDEX; Schema: inbox; Owner: -
--

CREATE INDEX attempt_digest ON inbox.attempt USING btree (digest);


--
-- Name: decided_entry_digest; Type: INDEX; Schema: inbox; Owner: -
--

CREATE INDEX decided_entry_digest ON inbox.decided_entry USING btree (digest);


--
-- Name: decided_entry_repaired; Type: INDEX; Schema: inbox; Owner: -
--

CREATE INDEX decided_entry_repaired ON inbox.decided_entry USING btree (repaired_digest) WHERE (repaired_digest IS NOT NULL);


--
-- Name: decision_part_pause; Type: INDEX; Schema: inbox; Owner: -
--

CREATE INDEX decision_part_pause ON inbox.decision USING btree (queue, COALESCE((subject ->> 'route'::text), ''::text), id) WHERE (kind = ANY (ARRAY['pause-route'::text, 'resume-route'::text, 'pause-destination'::text, 'resume-destination'::text]));


--
-- Name: decision_pause; Type: INDEX; Schema: inbox; Owner: -
--

CREATE INDEX decision_pause ON inbox.decision USING btree (queue, id) WHERE (kind = ANY (ARRAY['pause'::text, 'resume'::text]));


--
-- Name: decision_retired; Type: INDEX; Schema: inbox; Owner: -
--

CREATE UNIQUE INDEX decision_retired ON inbox.decision USING btree (queue) WHERE (kind = 'retire'::text);


--
-- Name: decision_unfinished; Type: INDEX; Schema: inbox; Owner: -
--

CREATE INDEX decision_unfinished ON inbox.decision USING btree (id) WHERE (finished_at IS NULL);


--
-- Name: effect_requested; Type: INDEX; Schema: inbox; Owner: -
--

CREATE INDEX effect_requested ON inbox.effect USING brin (requested_at);


--
-- Name: inbox_history_erased; Type: INDEX; Schema: inbox; Owner: -
--

CREATE INDEX inbox_history_erased ON inbox.inbox_history USING btree (consumer, source, handled_at) WHERE (num_nulls(headers) = 1);


--
-- Name: inbox_history_ignored; Type: INDEX; Schema: inbox; Owner: -
--

CREATE INDEX inbox_history_ignored ON inbox.inbox_history USING btree (consumer, source, handled_at) WHERE (outcome ~~ 'ignored%'::text);


--
-- Name: inbox_history_key; Type: INDEX; Schema: inbox; Owner: -
--

CREATE INDEX inbox_history_key ON inbox.inbox_history USING btree (message_key, handled_at) WHERE (message_key IS NOT NULL);


--
-- Name: inbox_history_tenant; Type: INDEX; Schema: inbox; Owner: -
--

CREATE INDEX inbox_history_tenant ON inbox.inbox_history USING btree (tenant, handled_at) WHERE (tenant <> ''::text);


--
-- Name: inbox_history_time; Type: INDEX; Schema: inbox; Owner: -
--

CREATE INDEX inbox_history_time ON inbox.inbox_history USING btree (consumer, source, handled_at);


--
-- Name: inbox_history_type; Type: INDEX; Schema: inbox; Owner: -
--

CREATE INDEX inbox_history_type ON inbox.inbox_history USING btree (message_type, handled_at) WHERE (message_type IS NOT NULL);


--
-- Name: parked_key_due; Type: INDEX; Schema: inbox; Owner: -
--

CREATE INDEX parked_key_due ON inbox.parked_key USING btree (queue, slot, due_at) WHERE (due_at < 'infinity'::timestamp with time zone);


--
-- Name: quarantine_body; Type: INDEX; Schema: inbox; Owner: -
--

CREATE UNIQUE INDEX quarantine_body ON inbox.quarantine USING btree (digest, fingerprint) WHERE ((status = 'open'::text) AND (digest IS NOT NULL));


--
-- Name: quarantine_chosen; Type: INDEX; Schema: inbox; Owner: -
--

CREATE INDEX quarantine_chosen ON inbox.quarantine USING btree (decision_id, id) WHERE ((status = 'open'::text) AND (decision_id IS NOT NULL));


--
-- Name: quarantine_decided_at; Type: INDEX; Schema: inbox; Owner: -
--

CREATE INDEX quarantine_decided_at ON inbox.quarantine USING btree (decided_at) WHERE (status <> 'open'::text);


--
-- Name: quarantine_digest; Type: INDEX; Schema: inbox; Owner: -
--

CREATE INDEX quarantine_digest ON inbox.quarantine USING btree (digest, id) WHERE (digest IS NOT NULL);


--
-- Name: quarantine_group; Type: INDEX; Schema: inbox; Owner: -
--

CREATE INDEX quarantine_group ON inbox.quarantine USING btree (queue, code, error_group, id) WHERE (status = 'open'::text);


--
-- Name: quarantine_list; Type: INDEX; Schema: inbox; Owner: -
--

CREATE INDEX quarantine_list ON inbox.quarantine USING btree (queue, id) WHERE (status = 'open'::text);


--
-- Name: quarantine_next; Type: INDEX; Schema: inbox; Owner: -
--

CREATE INDEX quarantine_next ON inbox.quarantine USING btree (previous_id) WHERE (previous_id IS NOT NULL);


--
-- Name: quarantine_open; Type: INDEX; Schema: inbox; Owner: -
--

CREATE UNIQUE INDEX quarantine_open ON inbox.quarantine USING btree ("position") WHERE (status = 'open'::text);


--
-- Name: quarantine_original; Type: INDEX; Schema: inbox; Owner: -
--

CREATE INDEX quarantine_original ON inbox.quarantine USING btree ("position", id) WHERE (original_headers IS NOT NULL);


--
-- Name: quarantine_repaired; Type: INDEX; Schema: inbox; Owner: -
--

CREATE INDEX quarantine_repaired ON inbox.quarantine USING btree (repaired_digest, id) WHERE (repaired_digest IS NOT NULL);


--
-- Name: quarantine_reread; Type: INDEX; Schema: inbox; Owner: -
--

CREATE INDEX quarantine_reread ON inbox.quarantine USING btree (queue, id) WHERE ((status = 'open'::text) AND (reread_by IS NOT NULL));


--
-- Name: replay_consumer; Type: INDEX; Schema: inbox; Owner: -
--

CREATE INDEX replay_consumer ON inbox.replay USING btree (consumer, id);


--
-- Name: tally_applied; Type: INDEX; Schema: inbox; Owner: -
--

CREATE INDEX tally_applied ON inbox.tally USING btree (consumer, minute) WHERE (outcome = 'applied'::text);


--
-- Name: waiting_behind; Type: INDEX; Schema: inbox; Owner: -
--

CREATE INDEX waiting_behind ON inbox.waiting USING btree (queue, "position") WHERE (state = 'behind'::text);


--
-- Name: waiting_failing; Type: INDEX; Schema: inbox; Owner: -
--

CREATE INDEX waiting_failing ON inbox.waiting USING btree (queue, stored_at) WHERE ((state = 'scheduled'::text) AND (last_code <> 'handler-deferred'::text));


--
-- Name: waiting_held; Type: INDEX; Schema: inbox; Owner: -
--

CREATE INDEX waiting_held ON inbox.waiting USING btree (queue, tenant, "position") WHERE (due_at = held_until);


--
-- Name: waiting_key; Type: INDEX; Schema: inbox; Owner: -
--

CREATE INDEX waiting_key ON inbox.waiting USING btree (queue, message_key, tenant, (("position" + 0))) WHERE ((state = ANY (ARRAY['ready'::text, 'scheduled'::text])) AND (message_key IS NOT NULL) AND (NOT starts_with(queue, '>'::text)));


--
-- Name: waiting_line; Type: INDEX; Schema: inbox; Owner: -
--

CREATE INDEX waiting_line ON inbox.waiting USING btree (queue, message_key, tenant, "position") WHERE holds_key;


--
-- Name: waiting_ready; Type: INDEX; Schema: inbox; Owner: -
--

CREATE INDEX waiting_ready ON inbox.waiting USING btree (queue, slot, "position") WHERE (state = 'ready'::text);


--
-- Name: waiting_scheduled; Type: INDEX; Schema: inbox; Owner: -
--

CREATE INDEX waiting_scheduled ON inbox.waiting USING btree (queue, slot, due_at) WHERE (state = 'scheduled'::text);


--
-- Name: waiting_source; Type: INDEX; Schema: inbox; Owner: -
--

CREATE INDEX waiting_source ON inbox.waiting USING btree (queue, source, slot, due_at, "position") WHERE ((state = ANY (ARRAY['ready'::text, 'scheduled'::text])) AND (NOT starts_with(queue, '>'::text)));


--
-- Name: waiting_spared; Type: INDEX; Schema: inbox; Owner: -
--

CREATE INDEX waiting_spared ON inbox.waiting USING btree (queue, source, due_at) WHERE ((state = 'scheduled'::text) AND (last_code = 'consumer-failing'::text));


--
-- Name: waiting_tenant; Type: INDEX; Schema: inbox; Owner: -
--

CREATE INDEX waiting_tenant ON inbox.waiting USING btree (queue, slot, tenant, COALESCE(due_at, '-infinity'::timestamp with time zone), "position") WHERE ((state = ANY (ARRAY['ready'::text, 'scheduled'::text])) AND starts_with(queue, '>'::text));


--
-- Name: worker_open; Type: INDEX; Schema: inbox; Owner: -
--

CREATE INDEX worker_open ON inbox.worker USING btree (queue, lease_until) WHERE (closed_at IS NULL);


--
-- Name: attempt_awaited; Type: INDEX; Schema: tenant_7; Owner: -
--

CREATE INDEX attempt_awaited ON tenant_7.attempt USING btree (queue, at) WHERE (awaited IS NOT NULL);


--
-- Name: attempt_digest; Type: INDEX; Schema: tenant_7; Owner: -
--

CREATE INDEX attempt_digest ON tenant_7.attempt USING btree (digest);


--
-- Name: decided_entry_digest; Type: INDEX; Schema: tenant_7; Owner: -
--

CREATE INDEX decided_entry_digest ON tenant_7.decided_entry USING btree (digest);


--
-- Name: decided_entry_repaired; Type: INDEX; Schema: tenant_7; Owner: -
--

CREATE INDEX decided_entry_repaired ON tenant_7.decided_entry USING btree (repaired_digest) WHERE (repaired_digest IS NOT NULL);


--
-- Name: decision_part_pause; Type: INDEX; Schema: tenant_7; Owner: -
--

CREATE INDEX decision_part_pause ON tenant_7.decision USING btree (queue, COALESCE((subject ->> 'route'::text), ''::text), id) WHERE (kind = ANY (ARRAY['pause-route'::text, 'resume-route'::text, 'pause-destination'::text, 'resume-destination'::text]));


--
-- Name: decision_pause; Type: INDEX; Schema: tenant_7; Owner: -
--

CREATE INDEX decision_pause ON tenant_7.decision USING btree (queue, id) WHERE (kind = ANY (ARRAY['pause'::text, 'resume'::text]));


--
-- Name: decision_retired; Type: INDEX; Schema: tenant_7; Owner: -
--

CREATE UNIQUE INDEX decision_retired ON tenant_7.decision USING btree (queue) WHERE (kind = 'retire'::text);


--
-- Name: decision_unfinished; Type: INDEX; Schema: tenant_7; Owner: -
--

CREATE INDEX decision_unfinished ON tenant_7.decision USING btree (id) WHERE (finished_at IS NULL);


--
-- Name: effect_requested; Type: INDEX; Schema: tenant_7; Owner: -
--

CREATE INDEX effect_requested ON tenant_7.effect USING brin (requested_at);


--
-- Name: inbox_history_erased; Type: INDEX; Schema: tenant_7; Owner: -
--

CREATE INDEX inbox_history_erased ON tenant_7.inbox_history USING btree (consumer, source, handled_at) WHERE (num_nulls(headers) = 1);


--
-- Name: inbox_history_ignored; Type: INDEX; Schema: tenant_7; Owner: -
--

CREATE INDEX inbox_history_ignored ON tenant_7.inbox_history USING btree (consumer, source, handled_at) WHERE (outcome ~~ 'ignored%'::text);


--
-- Name: inbox_history_key; Type: INDEX; Schema: tenant_7; Owner: -
--

CREATE INDEX inbox_history_key ON tenant_7.inbox_history USING btree (message_key, handled_at) WHERE (message_key IS NOT NULL);


--
-- Name: inbox_history_tenant; Type: INDEX; Schema: tenant_7; Owner: -
--

CREATE INDEX inbox_history_tenant ON tenant_7.inbox_history USING btree (tenant, handled_at) WHERE (tenant <> ''::text);


--
-- Name: inbox_history_time; Type: INDEX; Schema: tenant_7; Owner: -
--

CREATE INDEX inbox_history_time ON tenant_7.inbox_history USING btree (consumer, source, handled_at);


--
-- Name: inbox_history_type; Type: INDEX; Schema: tenant_7; Owner: -
--

CREATE INDEX inbox_history_type ON tenant_7.inbox_history USING btree (message_type, handled_at) WHERE (message_type IS NOT NULL);


--
-- Name: parked_key_due; Type: INDEX; Schema: tenant_7; Owner: -
--

CREATE INDEX parked_key_due ON tenant_7.parked_key USING btree (queue, slot, due_at) WHERE (due_at < 'infinity'::timestamp with time zone);


--
-- Name: quarantine_body; Type: INDEX; Schema: tenant_7; Owner: -
--

CREATE UNIQUE INDEX quarantine_body ON tenant_7.quarantine USING btree (digest, fingerprint) WHERE ((status = 'open'::text) AND (digest IS NOT NULL));


--
-- Name: quarantine_chosen; Type: INDEX; Schema: tenant_7; Owner: -
--

CREATE INDEX quarantine_chosen ON tenant_7.quarantine USING btree (decision_id, id) WHERE ((status = 'open'::text) AND (decision_id IS NOT NULL));


--
-- Name: quarantine_decided_at; Type: INDEX; Schema: tenant_7; Owner: -
--

CREATE INDEX quarantine_decided_at ON tenant_7.quarantine USING btree (decided_at) WHERE (status <> 'open'::text);


--
-- Name: quarantine_digest; Type: INDEX; Schema: tenant_7; Owner: -
--

CREATE INDEX quarantine_digest ON tenant_7.quarantine USING btree (digest, id) WHERE (digest IS NOT NULL);


--
-- Name: quarantine_group; Type: INDEX; Schema: tenant_7; Owner: -
--

CREATE INDEX quarantine_group ON tenant_7.quarantine USING btree (queue, code, error_group, id) WHERE (status = 'open'::text);


--
-- Name: quarantine_list; Type: INDEX; Schema: tenant_7; Owner: -
--

CREATE INDEX quarantine_list ON tenant_7.quarantine USING btree (queue, id) WHERE (status = 'open'::text);


--
-- Name: quarantine_next; Type: INDEX; Schema: tenant_7; Owner: -
--

CREATE INDEX quarantine_next ON tenant_7.quarantine USING btree (previous_id) WHERE (previous_id IS NOT NULL);


--
-- Name: quarantine_open; Type: INDEX; Schema: tenant_7; Owner: -
--

CREATE UNIQUE INDEX quarantine_open ON tenant_7.quarantine USING btree ("position") WHERE (status = 'open'::text);


--
-- Name: quarantine_original; Type: INDEX; Schema: tenant_7; Owner: -
--

CREATE INDEX quarantine_original ON tenant_7.quarantine USING btree ("position", id) WHERE (original_headers IS NOT NULL);


--
-- Name: quarantine_repaired; Type: INDEX; Schema: tenant_7; Owner: -
--

CREATE INDEX quarantine_repaired ON tenant_7.quarantine USING btree (repaired_digest, id) WHERE (repaired_digest IS NOT NULL);


--
-- Name: quarantine_reread; Type: INDEX; Schema: tenant_7; Owner: -
--

CREATE INDEX quarantine_reread ON tenant_7.quarantine USING btree (queue, id) WHERE ((status = 'open'::text) AND (reread_by IS NOT NULL));


--
-- Name: replay_consumer; Type: INDEX; Schema: tenant_7; Owner: -
--

CREATE INDEX replay_consumer ON tenant_7.replay USING btree (consumer, id);


--
-- Name: tally_applied; Type: INDEX; Schema: tenant_7; Owner: -
--

CREATE INDEX tally_applied ON tenant_7.tally USING btree (consumer, minute) WHERE (outcome = 'applied'::text);


--
-- Name: waiting_behind; Type: INDEX; Schema: tenant_7; Owner: -
--

CREATE INDEX waiting_behind ON tenant_7.waiting USING btree (queue, "position") WHERE (state = 'behind'::text);


--
-- Name: waiting_failing; Type: INDEX; Schema: tenant_7; Owner: -
--

CREATE INDEX waiting_failing ON tenant_7.waiting USING btree (queue, stored_at) WHERE ((state = 'scheduled'::text) AND (last_code <> 'handler-deferred'::text));


--
-- Name: waiting_held; Type: INDEX; Schema: tenant_7; Owner: -
--

CREATE INDEX waiting_held ON tenant_7.waiting USING btree (queue, tenant, "position") WHERE (due_at = held_until);


--
-- Name: waiting_key; Type: INDEX; Schema: tenant_7; Owner: -
--

CREATE INDEX waiting_key ON tenant_7.waiting USING btree (queue, message_key, tenant, (("position" + 0))) WHERE ((state = ANY (ARRAY['ready'::text, 'scheduled'::text])) AND (message_key IS NOT NULL) AND (NOT starts_with(queue, '>'::text)));


--
-- Name: waiting_line; Type: INDEX; Schema: tenant_7; Owner: -
--

CREATE INDEX waiting_line ON tenant_7.waiting USING btree (queue, message_key, tenant, "position") WHERE holds_key;


--
-- Name: waiting_ready; Type: INDEX; Schema: tenant_7; Owner: -
--

CREATE INDEX waiting_ready ON tenant_7.waiting USING btree (queue, slot, "position") WHERE (state = 'ready'::text);


--
-- Name: waiting_scheduled; Type: INDEX; Schema: tenant_7; Owner: -
--

CREATE INDEX waiting_scheduled ON tenant_7.waiting USING btree (queue, slot, due_at) WHERE (state = 'scheduled'::text);


--
-- Name: waiting_source; Type: INDEX; Schema: tenant_7; Owner: -
--

CREATE INDEX waiting_source ON tenant_7.waiting USING btree (queue, source, slot, due_at, "position") WHERE ((state = ANY (ARRAY['ready'::text, 'scheduled'::text])) AND (NOT starts_with(queue, '>'::text)));


--
-- Name: waiting_spared; Type: INDEX; Schema: tenant_7; Owner: -
--

CREATE INDEX waiting_spared ON tenant_7.waiting USING btree (queue, source, due_at) WHERE ((state = 'scheduled'::text) AND (last_code = 'consumer-failing'::text));


--
-- Name: waiting_tenant; Type: INDEX; Schema: tenant_7; Owner: -
--

CREATE INDEX waiting_tenant ON tenant_7.waiting USING btree (queue, slot, tenant, COALESCE(due_at, '-infinity'::timestamp with time zone), "position") WHERE ((state = ANY (ARRAY['ready'::text, 'scheduled'::text])) AND starts_with(queue, '>'::text));


--
-- Name: worker_open; Type: INDEX; Schema: tenant_7; Owner: -
--

CREATE INDEX worker_open ON tenant_7.worker USING btree (queue, lease_until) WHERE (closed_at IS NULL);


--
-- Name: SEQUENCE generation; Type: ACL; Schema: inbox; Owner: -
--

GRANT SELECT ON SEQUENCE inbox.generation TO PUBLIC;


--
-- Name: SEQUENCE horizon_mark; Type: ACL; Schema: inbox; Owner: -
--

GRANT SELECT ON SEQUENCE inbox.horizon_mark TO PUBLIC;


--
-- Name: SEQUENCE generation; Type: ACL; Schema: tenant_7; Owner: -
--

GRANT SELECT ON SEQUENCE tenant_7.generation TO PUBLIC;


--
-- Name: SEQUENCE horizon_mark; Type: ACL; Schema: tenant_7; Owner: -
--

GRANT SELECT ON SEQUENCE tenant_7.horizon_mark TO PUBLIC;


--
-- PostgreSQL database dump complete
--


