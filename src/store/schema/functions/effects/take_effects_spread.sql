-- As take_effects_spread_in, in all slots.
create or replace function inbox.take_effects_spread(
  queue_name text, worker uuid, lease_ms int, most_slots int, most_rows int, most_bytes bigint, done_slots smallint[],
  done_tokens bigint[], passed text[], slot_rows int, oldest_first bool
)
returns table (
  slot smallint, token text, suspect bool, expired bool, waited_ms float8, "position" text, digest text, attempts int,
  deferrals int, tenant text, producer text, message_id text, message_key text, message_type text, message_time text,
  headers text, payload_hex text, payload_key_id text, fingerprint text, fingerprint_mode text, source text, last_code text,
  may_have_deadline bool
)
language plpgsql
set jit = off
as $$
begin
  return query
    select * from inbox.take_effects_spread_in(queue_name, worker, lease_ms, most_slots, most_rows, most_bytes, done_slots, done_tokens,
                                               passed, slot_rows, oldest_first, null);
end
$$;
