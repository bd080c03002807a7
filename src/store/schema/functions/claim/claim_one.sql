-- The same as claim for one message, in less time: without arrays. What is not simply new goes to claim.
create or replace function inbox.claim_one(
  consumer_name text, version text, lock_timeout_ms int, identity uuid, tenant_name text, producer_name text, id text,
  print bytea, print_mode text, sent bigint, came_from text
)
returns text
language plpgsql
set lock_timeout = 100
set enable_seqscan = off
as $$
declare
  mark bigint := pg_catalog.pg_sequence_last_value('inbox.horizon_mark'::regclass);
begin
  -- PostgreSQL prepares each expression again in each transaction, so a new message passes as few as possible.
  if (lock_timeout_ms = 100 or pg_catalog.set_config('lock_timeout', lock_timeout_ms::text, true) is not null)
     and (mark is null or (mark > sent is not true and pg_catalog.pg_sequence_last_value('inbox.generation'::regclass) is null)) then
    insert into inbox.message
      (digest, processed_at, consumer, tenant, producer, message_id, fingerprint, fingerprint_mode, handler_version, origin)
    values (identity, pg_catalog.now(), consumer_name, tenant_name, producer_name, id, print, print_mode, version, came_from)
    on conflict (digest) do nothing;
    if found then
      perform from inbox.parked_key k where k.queue = consumer_name limit 1;
      if not found and pg_catalog.pg_sequence_last_value('inbox.horizon_mark'::regclass) is not distinct from mark then
        return null;
      end if;
      if pg_catalog.pg_sequence_last_value('inbox.horizon_mark'::regclass) is distinct from mark then
        perform inbox.refuse_moved(consumer_name, array[identity], array[producer_name], array[sent], array[identity], null);
      end if;
      return case when exists (select from inbox.parked_key k where k.queue = consumer_name) then 'parked' end;
    end if;
  end if;
  return inbox.claim(consumer_name, version, lock_timeout_ms, array[identity], array[tenant_name], array[producer_name], array[id],
                     array[print], array[print_mode], array[sent], array[came_from]);
end
$$;
