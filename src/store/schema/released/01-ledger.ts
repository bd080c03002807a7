/** Duplicates come by the thousand, so the previous generation is read only if there is one. */
const known = (table: "ledger" | "message"): string => `return (
      select json_agg(json_build_array(
               c.digest, m.tenant, m.producer, m.message_id,
               encode(coalesce(r.repaired_fingerprint, m.fingerprint), 'hex'), coalesce(r.repaired_mode, m.fingerprint_mode),
               m.processed_at is not null, m.digest is null and c.digest = any (late) is true))
        from unnest(digests, fingerprints, modes) as c (digest, fingerprint, mode)
        left join inbox.${table} m on m.digest = c.digest
        left join lateral (
          select q.repaired_fingerprint, q.repaired_mode from inbox.quarantine q
           where m.fingerprint <> c.fingerprint and q.repaired_digest = c.digest
             and q.repaired_fingerprint = c.fingerprint and q.repaired_mode = c.mode
           limit 1) r on true
       where claimed is null or c.digest <> all (claimed));`;

/** Which messages are applied or stored, and the functions that claim them. */
export const ledgerSchema = (): string => `
create table inbox.message (
  digest            uuid not null,
  processed_at      timestamptz,
  position          bigint,
  stored_at         timestamptz,
  consumer          text collate "C" not null,
  tenant            text collate "C" not null,
  producer          text collate "C" not null,
  message_id        text collate "C" not null,
  fingerprint_mode  text collate "C" not null,
  handler_version   text collate "C" not null,
  fingerprint       bytea not null,
  origin            text collate "C",
  constraint message_pkey primary key (digest)
) with (autovacuum_vacuum_scale_factor = 0.01, autovacuum_vacuum_threshold = 10000);
comment on table inbox.message is
  'One row for each message that a consumer has claimed. The insert is the claim, and it commits together with the handler''s work.';
comment on column inbox.message.digest is
  'The first 16 bytes of SHA-256 over consumer, tenant, producer and id, each preceded by its length.';
comment on column inbox.message.processed_at is
  'When the transaction that applied it began. Null: its body is in waiting, and it is not applied.';
comment on column inbox.message.position is 'Where its body is in waiting. Null once it is applied.';
comment on column inbox.message.stored_at is 'When it was stored to be applied later. Null: it was applied at once.';
comment on column inbox.message.handler_version is
  'The version of the handler that applied it, or that was running when it was stored. Empty: no handler ran, because a newer version of its entity was applied while it waited.';
comment on column inbox.message.origin is
  'The record that brought it, such as payments[3]@1234. Null: unknown, or not kept, to save space.';
comment on column inbox.message.fingerprint is
  'The first 16 bytes of SHA-256 of the payload, or 8 bytes if JSON was compared by what it means. Empty without a payload.';
comment on column inbox.message.fingerprint_mode is
  'b: payloads are compared by their bytes. j: JSON by what it means. j-/a,/b: JSON without these JSON pointers.';

create table inbox.message_closed (like inbox.message including all)
  with (autovacuum_vacuum_scale_factor = 0.01, autovacuum_vacuum_threshold = 10000);
comment on table inbox.message_closed is
  'The previous generation of message, with applied messages only. It is only read. A rotation empties it, and the two tables swap names.';
create sequence inbox.generation as bigint minvalue 1;
comment on sequence inbox.generation is
  'The number of the current generation. A sequence, because every snapshot sees its current value. Never called: there was no rotation yet.';

create table inbox.response (
  digest          uuid not null,
  consumer        text collate "C" not null,
  status          smallint not null,
  payload_key_id  text collate "C",
  headers         text not null,
  body            bytea not null,
  answered_at     timestamptz not null default clock_timestamp(),
  constraint response_pkey primary key (digest)
);
comment on table inbox.response is
  'What an HTTP caller got, or what a handler returned (keepResults), written in the transaction that applied the message. A duplicate gets it again.';
comment on column inbox.response.status is '0: the result of a handler, as JSON. Otherwise the status of an HTTP response.';
comment on column inbox.response.headers is
  'A JSON object. ":request" holds the method and target of the request if the key of the request belongs to them.';
comment on column inbox.response.payload_key_id is 'The key that encrypts headers and body. Null: they are not encrypted.';

create view inbox.ledger as select * from inbox.message union all select * from inbox.message_closed;
comment on view inbox.ledger is 'Both generations of message, for reading.';

create view inbox.seen as
  select consumer, tenant, producer, message_id, case when processed_at is null then 'stored' else 'processed' end as state,
         processed_at, handler_version, encode(fingerprint, 'hex') as fingerprint, fingerprint_mode
    from inbox.ledger;
comment on view inbox.seen is
  'What each consumer has seen, for people. Tables may change between releases. This view does not.';

create function inbox.digest_of(queue text, tenant text, producer text, id text) returns uuid
language sql stable parallel safe
return substr(encode(sha256(convert_to(
  octet_length(queue) || ':' || queue || octet_length(tenant) || ':' || tenant ||
  octet_length(producer) || ':' || producer || octet_length(id) || ':' || id, 'utf8')), 'hex'), 1, 32)::uuid;
comment on function inbox.digest_of is 'The unique key of a message or an effect. The same as identityDigest in the code.';

create function inbox.in_closed(digests uuid[]) returns uuid[]
language plpgsql
as $function$
begin
  -- The snapshot may be older than a rotation. Then this fails with 40001, and the next attempt gets a new snapshot.
  if pg_catalog.current_setting('transaction_isolation') not in ('read committed', 'read uncommitted') then
    perform from inbox.retention_guard for share;
  end if;
  -- "any (digests)" is planned again in each call, which takes 15 us: longer than the search.
  if cardinality(digests) = 1 then
    return (select array_agg(m.digest) from inbox.message_closed m where m.digest = digests[1]);
  end if;
  return (select array_agg(m.digest) from inbox.message_closed m where m.digest = any (digests));
end
$function$;
comment on function inbox.in_closed is 'Which of these messages are in the previous generation.';

create function inbox.before_horizon(consumer_name text, digests uuid[], producers text[], sent bigint[]) returns uuid[]
language plpgsql
as $function$
begin
  if pg_catalog.current_setting('transaction_isolation') not in ('read committed', 'read uncommitted') then
    perform from inbox.retention_guard for share;
  end if;
  return (
    select array_agg(c.digest)
      from unnest(digests, producers, sent) as c (digest, producer, sent)
      left join inbox.retention own on own.consumer = consumer_name and own.producer = c.producer
      left join inbox.retention whole on whole.consumer = consumer_name and whole.producer = ''
      left join inbox.retention everyone on everyone.consumer = '' and everyone.producer = ''
     where pg_catalog.to_timestamp(c.sent / 1000::double precision)
             < greatest(coalesce(own.horizon, whole.horizon), everyone.horizon));
end
$function$;
comment on function inbox.before_horizon is
  'Messages that were sent before the horizon. If they are not in the ledger, they are late: nobody can tell whether they were applied. Times in milliseconds since 1970, null if unknown.';

create function inbox.refuse_moved(
  consumer_name text, digests uuid[], producers text[], sent bigint[], claimed uuid[], generation bigint) returns void
language plpgsql
as $function$
begin
  if pg_catalog.pg_sequence_last_value('inbox.generation'::regclass) is distinct from generation
     or exists (select from unnest(inbox.before_horizon(consumer_name, digests, producers, sent)) as s (digest)
                 where s.digest = any (claimed)) then
    raise exception using errcode = 'serialization_failure',
      message = 'Old messages were deleted while this one was claimed. Roll back and try again.';
  end if;
end
$function$;
comment on function inbox.refuse_moved is
  'Fails with 40001 if messages were deleted while these were claimed, and one of these may have been among the deleted ones.';

create function inbox.not_new(
  digests uuid[], fingerprints bytea[], modes text[], claimed uuid[], late uuid[], closed boolean)
returns text
language plpgsql
as $function$
begin
  -- A function of its own: its statement has a newer snapshot, which sees what the insert waited for.
  if closed then
    ${known("ledger")}
  else
    ${known("message")}
  end if;
end
$function$;
comment on function inbox.not_new is
  'What the ledger holds for messages that could not be claimed, and whether they are late: a JSON array of rows.';

create function inbox.claim(
  consumer_name text, version text, lock_timeout_ms integer, digests uuid[], tenants text[], producers text[], ids text[],
  fingerprints bytea[], modes text[], sent bigint[], origins text[])
returns text
language plpgsql
set lock_timeout = 0
as $function$
declare
  mark bigint := pg_catalog.pg_sequence_last_value('inbox.horizon_mark'::regclass);
  generation bigint;
  late uuid[];
  aside uuid[];
  claimed uuid[];
  parked boolean;
begin
  -- The "set" clause above restores the caller's own lock_timeout when the function returns.
  perform pg_catalog.set_config('lock_timeout', lock_timeout_ms::text, true);
  if mark is not null then
    generation := pg_catalog.pg_sequence_last_value('inbox.generation'::regclass);
    -- First, because it waits for a rotation that has begun, and the rotation moves the horizon.
    if generation is not null then
      aside := inbox.in_closed(digests);
    end if;
    if mark > any (sent) then
      late := inbox.before_horizon(consumer_name, digests, producers, sent);
      aside := aside || late;
    end if;
  end if;
  with added as (
    insert into inbox.message as m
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
     and pg_catalog.pg_sequence_last_value('inbox.horizon_mark'::regclass) is distinct from mark then
    perform inbox.refuse_moved(consumer_name, digests, producers, sent, claimed, generation);
  end if;
  parked := exists (select from inbox.parked_key k where k.queue = consumer_name);
  if cardinality(claimed) = cardinality(digests) then
    return case when parked then 'parked' end;
  end if;
  return concat(case when parked then 'parked' end,
                inbox.not_new(digests, fingerprints, modes, claimed, late, generation is not null));
end
$function$;
comment on function inbox.claim is
  'Claims messages in the current transaction. Null: all of them are new. Otherwise a JSON array with what the ledger holds for the others, preceded by "parked" if the consumer has parked keys. 40001: the horizon moved in the meantime.';

create function inbox.claim_one(
  consumer_name text, version text, lock_timeout_ms integer, identity uuid, tenant_name text, producer_name text,
  id text, print bytea, print_mode text, sent bigint, came_from text)
returns text
language plpgsql
set lock_timeout = 0
as $function$
declare
  mark bigint := pg_catalog.pg_sequence_last_value('inbox.horizon_mark'::regclass);
  is_new boolean := false;
begin
  if mark is null or (mark > sent is not true and pg_catalog.pg_sequence_last_value('inbox.generation'::regclass) is null) then
    perform pg_catalog.set_config('lock_timeout', lock_timeout_ms::text, true);
    insert into inbox.message
      (digest, processed_at, consumer, tenant, producer, message_id, fingerprint, fingerprint_mode, handler_version, origin)
    values (identity, pg_catalog.now(), consumer_name, tenant_name, producer_name, id, print, print_mode, version, came_from)
    on conflict (digest) do nothing;
    is_new := found;
  end if;
  if not is_new then
    return inbox.claim(consumer_name, version, lock_timeout_ms, array[identity], array[tenant_name], array[producer_name], array[id],
                       array[print], array[print_mode], array[sent], array[came_from]);
  end if;
  if pg_catalog.pg_sequence_last_value('inbox.horizon_mark'::regclass) is distinct from mark then
    perform inbox.refuse_moved(consumer_name, array[identity], array[producer_name], array[sent], array[identity], null);
  end if;
  return case when exists (select from inbox.parked_key k where k.queue = consumer_name) then 'parked' end;
end
$function$;
comment on function inbox.claim_one is
  'The same as claim for one message, in less time: without arrays. What is not simply new goes to claim.';

create function inbox.reserve(
  consumer_name text, version text, identity uuid, tenant_name text, producer_name text, id text, print bytea,
  print_mode text, sent bigint, came_from text, inout place bigint, out outcome text)
language plpgsql
as $function$
declare
  rotated boolean;
begin
  place := coalesce(place, (inbox.new_positions(1))[1]);
  outcome := 'new';
  if identity is null then
    return;
  end if;
  insert into inbox.message as m
    (digest, position, stored_at, consumer, tenant, producer, message_id, fingerprint, fingerprint_mode, handler_version, origin)
  values (identity, place, pg_catalog.now(), consumer_name, tenant_name, producer_name, id, print, print_mode, version, came_from)
  on conflict (digest) do nothing;
  if not found then
    outcome := 'known';
    return;
  end if;
  -- After the insert, because a rotation waits for its lock.
  rotated := pg_catalog.pg_sequence_last_value('inbox.generation'::regclass) is not null;
  if rotated and exists (select from inbox.message_closed c where c.digest = identity) then
    delete from inbox.message m where m.digest = identity;
    outcome := 'known';
  elsif pg_catalog.pg_sequence_last_value('inbox.horizon_mark'::regclass) > sent
     and inbox.before_horizon(consumer_name, array[identity], array[producer_name], array[sent]) is not null then
    outcome := 'late';
  end if;
end
$function$;
comment on function inbox.reserve is
  'Inserts one message whose body goes to waiting, and returns the place for the body: the one given, or a new one. known: the message was there already. late: it was not, and it was sent before the horizon. Without an identity it only returns a place. At read committed.';
`;
