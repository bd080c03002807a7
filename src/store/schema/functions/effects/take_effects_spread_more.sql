-- As take_spread_more, for a destination. With in_turn, free and leased slots take turns. Otherwise the free ones come first, because
-- take_effects_spread_in takes from them with fewer statements.
create or replace function inbox.take_effects_spread_more(
  queue_name text, worker uuid, lease_ms int, most_slots int, most_rows int, most_bytes bigint, done_slots smallint[],
  done_tokens bigint[], passed text[], slot_rows int, oldest_first bool, own_slots smallint[], own_tokens bigint[],
  take_number bigint, hand bigint[], busy_slots smallint[], busy_keys text[], in_turn bool
)
returns table (
  slot smallint, token text, suspect bool, expired bool, waited_ms float8, "position" text, digest text, attempts int,
  deferrals int, tenant text, producer text, message_id text, message_key text, message_type text, message_time text,
  headers text, payload_hex text, payload_key_id text, fingerprint text, fingerprint_mode text, source text, last_code text,
  may_have_deadline bool
)
language plpgsql
as $$
declare
  handed integer := 0;
begin
  if not in_turn then
    return query
      select * from inbox.take_effects_spread_in(queue_name, worker, lease_ms, most_slots, most_rows, most_bytes, done_slots, done_tokens,
                                                 passed, slot_rows, oldest_first, null);
    get diagnostics handed = row_count;
  end if;
  return query
    select t.*, true
      from inbox.take_spread_more(queue_name, worker, lease_ms, case when in_turn then most_slots else 0 end, most_rows - handed, most_bytes,
                                  done_slots, done_tokens, passed, slot_rows, oldest_first, own_slots, own_tokens, take_number, hand,
                                  busy_slots, busy_keys, null, null) t;
end
$$;
