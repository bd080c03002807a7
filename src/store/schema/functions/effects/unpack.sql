-- Turns bundles into waiting effects, until there are at least so many. An effect that was requested before with another payload
-- is quarantined. Returns how many.
create or replace function inbox.unpack(queue_name text, most int)
returns int
language plpgsql
set enable_seqscan = off
set plan_cache_mode = auto
as $$
declare
  bundle record;
  digests uuid[];
  added uuid[];
  conflicts uuid[];
  in_conflict bigint[];
  first smallint;
  unpacked integer := 0;
begin
  while unpacked < most loop
    -- Two relays may unpack at once. Nothing behind a bundle that is still there is handed out: see look.
    delete from inbox.effect_bundle b
     where b.queue = queue_name
       and b.position = (select f.position from inbox.effect_bundle f
                          where f.queue = queue_name order by f.position limit 1 for update skip locked)
    returning b.* into bundle;
    exit when not found;
    unpacked := unpacked + bundle.size;
    digests := array(
      select inbox.digest_of(queue_name, e.tenant, e.producer, e.id)
        from unnest(bundle.tenants::text[], bundle.producers::text[], bundle.ids::text[])
             with ordinality as e (tenant, producer, id, n)
       order by e.n);
    with new as (
      insert into inbox.effect as f (digest, position, requested_at, fingerprint)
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
         cross join lateral (select f.fingerprint from inbox.effect f where f.digest = e.digest offset 0) f
         where not inbox.same_payload(f.fingerprint, coalesce(substr(sha256(decode(e.payload, 'base64')), 1, 16), '')));
    end if;
    -- All effects of a bundle have one producer.
    first := inbox.first_slot(queue_name, (bundle.producers::text[])[1]);
    insert into inbox.waiting
      (position, stored_at, digest, queue, slot, tenant, producer, message_id, message_key, message_type, message_time,
       headers, payload)
    select bundle.position + e.n - 1, bundle.requested_at, e.digest, queue_name, first + inbox.slot_of(e.key, e.digest), e.tenant,
           e.producer, e.id, e.key, e.type, coalesce(e.time, inbox.iso_time(bundle.requested_at)), e.headers,
           decode(e.payload, 'base64')
      from unnest(digests, bundle.tenants::text[], bundle.producers::text[], bundle.ids::text[], bundle.keys::text[],
                  bundle.types::text[], bundle.times::text[], bundle.headers::text[], bundle.payloads::text[])
             with ordinality as e (digest, tenant, producer, id, key, type, time, headers, payload, n)
     where cardinality(added) = bundle.size or e.digest = any (added) or e.digest = any (conflicts);
    if cardinality(conflicts) > 0 then
      in_conflict := array(
        select w.position from inbox.waiting w
         where w.position between bundle.position and bundle.position + bundle.size - 1 and w.digest = any (conflicts));
      perform inbox.quarantine_conflicts(in_conflict);
    end if;
  end loop;
  return unpacked;
end
$$;
