-- Adds messages to the history, in their order. replaced: the digest and the mode under which each may have been ignored, if it
-- has a second id now.
create or replace function inbox.keep_history(
  consumer_name text, source_name text, version text, how text, digests uuid[], tenants text[], producers text[], ids text[],
  prints bytea[], modes text[], keys text[], types text[], times text[], header_texts text[], payloads bytea[], key_ids text[],
  replaced text[]
)
returns void
language plpgsql
set enable_seqscan = off
as $$
declare
  began constant timestamptz := clock_timestamp();
  scope constant text := '/[(]scope[)][0-9a-f]+';
  m inbox.inbox_history;
  first_digests uuid[];
  erased_prints bytea[];
begin
  -- Row by row, because an insert that selects would be planned for each message. Citus has no generic plan for it.
  for n in 1 .. cardinality(digests) loop
    m := (digests[n], began + (n - 1) * interval '1 microsecond', how, consumer_name, source_name, tenants[n], producers[n], ids[n], keys[n],
          types[n], times[n], version, modes[n], prints[n], key_ids[n], header_texts[n], payloads[n]);
    if how = 'applied' then
      -- The row is there if the message was ignored before, or if the route keeps no ids. What was erased stays erased.
      insert into inbox.inbox_history as h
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
    elsif not exists (select from inbox.inbox_history h
                       where h.digest = m.digest and h.headers is null
                         and substring(h.fingerprint_mode, scope) is not distinct from substring(m.fingerprint_mode, scope)) then
      insert into inbox.inbox_history
      values (m.digest, m.handled_at, m.outcome, m.consumer, m.source, m.tenant, m.producer, m.message_id, m.message_key, m.message_type,
              m.message_time, m.handler_version, m.fingerprint_mode, m.fingerprint, m.payload_key_id, m.headers, m.payload)
      on conflict (digest, source, fingerprint) do nothing;
    end if;
  end loop;
  if how = 'applied' and cardinality(replaced) > 0 then
    first_digests := array(select left(r, 32)::uuid from unnest(replaced) r);
    with gone as (
      delete from inbox.inbox_history h
       where h.digest = any (first_digests) and h.source || '' = source_name and h.outcome = 'ignored'
         and replace(h.digest::text, '-', '') || h.fingerprint_mode = any (replaced)
      returning h.fingerprint, h.headers is null as is_erased
    )
    select array_agg(g.fingerprint) into erased_prints from gone g where g.is_erased;
    if erased_prints is not null then
      update inbox.inbox_history h
         set payload = null, headers = null, payload_key_id = null, message_key = null, message_type = null, message_time = null
       where h.digest = any (digests) and h.outcome = 'applied' and h.fingerprint = any (erased_prints);
    end if;
  end if;
end $$;
