-- Gives one effect of a bundle its own rows. unpack then skips it, as it skips any copy.
create or replace function inbox.unbundle(queue_name text, identity uuid, effect_id text)
returns void
language plpgsql
set enable_seqscan = off
as $$
declare
  one record;
  requested_time text;
  first smallint;
begin
  select b.position + e.n - 1 as position, b.requested_at, e.tenant, e.producer, (b.keys::text[])[e.n] as key,
         (b.types::text[])[e.n] as type, (b.times::text[])[e.n] as time, (b.headers::text[])[e.n] as headers,
         decode((b.payloads::text[])[e.n], 'base64') as payload
    into one
    from inbox.effect_bundle b
   cross join unnest(b.tenants::text[], b.producers::text[], b.ids::text[]) with ordinality as e (tenant, producer, id, n)
   where b.queue = queue_name and e.id = effect_id and inbox.digest_of(b.queue, e.tenant, e.producer, e.id) = identity
   limit 1;
  if not found then
    return;
  end if;
  insert into inbox.effect (digest, position, requested_at, fingerprint)
  values (identity, one.position, one.requested_at, coalesce(substr(sha256(one.payload), 1, 16), ''))
  on conflict (digest) do nothing;
  if found then
    requested_time := coalesce(one.time, inbox.iso_time(one.requested_at));
    first := inbox.first_slot(queue_name, one.producer);
    insert into inbox.waiting
      (position, stored_at, digest, queue, slot, tenant, producer, message_id, message_key, message_type, message_time, headers, payload)
    values (one.position, one.requested_at, identity, queue_name, first + inbox.slot_of(one.key, identity), one.tenant, one.producer,
            effect_id, one.key, one.type, requested_time, one.headers, one.payload);
  end if;
end
$$;
