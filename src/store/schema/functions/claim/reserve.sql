-- Inserts one message whose body goes to waiting, and returns the place for the body: the one given, or a new one. known: the
-- message was there already. late: it was not, and it was sent before the horizon. Without an identity it only returns a place.
-- At read committed.
create or replace function inbox.reserve(
  consumer_name text, version text, identity uuid, tenant_name text, producer_name text, id text, print bytea, print_mode text,
  sent bigint, came_from text, inout place bigint, out outcome text
)
returns record
language plpgsql
set enable_seqscan = off
as $$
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
$$;
