-- Gives slots back, leases free ones that have work, and returns what can be handled in them, in order within each slot. A row of
-- nulls: there is more to look through.
create or replace function inbox.take(
  queue_name text, worker uuid, lease_ms int, most_slots int, most_rows int, most_bytes bigint, done_slots smallint[],
  done_tokens bigint[]
)
returns table (
  slot smallint, token text, suspect bool, expired bool, waited_ms float8, "position" text, digest text, attempts int,
  deferrals int, tenant text, producer text, message_id text, message_key text, message_type text, message_time text,
  headers text, payload_hex text, payload_key_id text, fingerprint text, fingerprint_mode text
)
language sql
as $$
  select t.slot, t.token, t.suspect, t.expired, t.waited_ms, t."position", t.digest, t.attempts, t.deferrals, t.tenant,
         t.producer, t.message_id, t.message_key, t.message_type, t.message_time, t.headers, t.payload_hex, t.payload_key_id,
         t.fingerprint, t.fingerprint_mode
    from inbox.take_from(queue_name, worker, lease_ms, most_slots, most_rows, most_bytes, done_slots, done_tokens, null) t
$$;
