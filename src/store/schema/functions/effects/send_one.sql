-- As send, for one effect.
create or replace function inbox.send_one(
  proof text, queue_name text, identity uuid, tenant_name text, producer_name text, id text, key_name text, type_name text,
  given_time text, header_text text, body bytea, key_id text, print bytea, delay bigint, lifetime bigint, strict bool
)
returns text
language plpgsql
as $$
declare
  -- As in new_positions, the transaction gets its number before its position.
  place constant bigint := case when pg_catalog.pg_current_xact_id() is not null then nextval('inbox.position') end;
  requested_time constant text := coalesce(given_time, inbox.iso_time(clock_timestamp()));
  first smallint;
begin
  if delay is null and lifetime is null and (proof <> transaction_timestamp()::text) is not true then
    insert into inbox.effect (digest, position, fingerprint) values (identity, place, print) on conflict (digest) do nothing;
    if found then
      first := inbox.first_slot(queue_name, producer_name);
      insert into inbox.waiting
        (position, queue, slot, digest, tenant, producer, message_id, message_key, message_type, message_time, headers, payload,
         payload_key_id)
      values (place, queue_name, first + inbox.slot_of(key_name, identity), identity, tenant_name, producer_name, id, key_name, type_name,
              requested_time, header_text, body, key_id);
      return null;
    end if;
  end if;
  return inbox.send(proof, array[queue_name], array[identity], array[tenant_name], array[producer_name], array[id], array[key_name],
                    array[type_name], array[given_time], array[header_text], array[body], array[key_id], array[print],
                    array[delay], array[lifetime], strict);
end
$$;
