/** Keeps the messages that a route has applied or ignored. The schema may hold a user's tables too, and one of them may be named `history`. */
export const history: string = `
create table inbox.inbox_history (
  digest           uuid not null,
  handled_at       timestamptz not null,
  outcome          text collate "C" not null,
  consumer         text collate "C" not null,
  source           text collate "C" not null,
  tenant           text collate "C" not null,
  producer         text collate "C" not null,
  message_id       text collate "C" not null,
  message_key      text collate "C",
  message_type     text collate "C",
  message_time     text collate "C",
  handler_version  text collate "C" not null,
  fingerprint_mode text collate "C" not null,
  fingerprint      bytea not null,
  payload_key_id   text collate "C",
  headers          text,
  payload          bytea,
  constraint inbox_history_pkey primary key (digest, source, fingerprint),
  constraint inbox_history_outcome check (outcome in ('applied', 'ignored'))
) with (autovacuum_vacuum_scale_factor = 0.02);
create index inbox_history_time on inbox.inbox_history (consumer, source, handled_at);
create index inbox_history_key on inbox.inbox_history (message_key, handled_at) where message_key is not null;
create index inbox_history_type on inbox.inbox_history (message_type, handled_at) where message_type is not null;
create index inbox_history_tenant on inbox.inbox_history (tenant, handled_at) where tenant <> '';
comment on table inbox.inbox_history is
  'The messages that routes with the option history have applied or ignored. Each row commits together with what its handler did.';
comment on column inbox.inbox_history.digest is 'As in message.';
comment on column inbox.inbox_history.handled_at is
  'When its handler had run. The key was still locked then, so this gives the order of the messages of a key.';
comment on column inbox.inbox_history.source is 'The name under which the route stores its messages, as in declared_route.';
comment on column inbox.inbox_history.headers is 'As in waiting. Null: the message was erased. Its row stays, so that a repeat does not bring it back.';

alter table inbox.declared_route add column history_ms bigint, add column history_deleted_to timestamptz,
  add column history_since timestamptz, add column history_lacked_to timestamptz, add column reported_at timestamptz;
comment on column inbox.declared_route.history_ms is 'How long its history is kept. It stays if the option is removed, so that the rows still expire.';
comment on column inbox.declared_route.history_deleted_to is 'The time of the newest row that the cleanup has deleted from its history.';
comment on column inbox.declared_route.history_since is 'When the first process began that could have kept a history for it.';
comment on column inbox.declared_route.history_lacked_to is
  'When the report came that followed the last one without a history. A report with a history pads applied to 1,201 characters.';
comment on column inbox.declared_route.reported_at is 'When a process of release 0.7.0 or later last reported it.';

create function inbox.keep_history(
  consumer_name text, source_name text, version text, how text, digests uuid[], tenants text[], producers text[], ids text[], prints bytea[],
  modes text[], keys text[], types text[], times text[], header_texts text[], payloads bytea[], key_ids text[], replaced text[]
) returns void language plpgsql set jit = off set enable_seqscan = off set enable_bitmapscan = off as $$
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
comment on function inbox.keep_history(text, text, text, text, uuid[], text[], text[], text[], bytea[], text[], text[], text[], text[], text[], bytea[], text[], text[]) is
  'Adds messages to the history, in their order. replaced: the digest and the mode under which each may have been ignored, if it has a second id now.';

create function inbox.history_routes() returns table (consumer text, source text) language plpgsql stable
set jit = off set enable_seqscan = off set enable_bitmapscan = off as $$
declare
  last_consumer text := '';
  last_source text := '';
begin
  loop
    select h.consumer, h.source into last_consumer, last_source from inbox.inbox_history h
     where (h.consumer, h.source) > (last_consumer, last_source) order by h.consumer, h.source limit 1;
    exit when not found;
    return query select last_consumer, last_source;
  end loop;
end $$;
comment on function inbox.history_routes() is 'The routes that have rows in the history. It reads one row of each.';

create function inbox.old_history() returns table (consumer text, source text, before timestamptz, messages bigint) language plpgsql
set jit = off set enable_seqscan = off set enable_bitmapscan = off set enable_sort = off as $$
declare
  route record;
  window_ms bigint;
  cut timestamptz;
begin
  -- A role with rights on only some tables cleans up the rest.
  if not pg_catalog.has_table_privilege('inbox.inbox_history', 'select') then
    return;
  end if;
  for route in select * from inbox.history_routes() loop
    -- A process may have died before it reported its routes.
    select coalesce((select d.history_ms from inbox.declared_route d where d.consumer = route.consumer and d.source = route.source),
                    (select r.window_ms from inbox.retention r where r.consumer = route.consumer and r.producer = ''))
      into window_ms;
    cut := clock_timestamp() - window_ms * interval '1 millisecond';
    select route.consumer, route.source, cut into consumer, source, before;
    select count(*) into messages
      from (select from inbox.inbox_history h
             where h.consumer = route.consumer and h.source = route.source and h.handled_at < cut order by h.handled_at offset 0) o;
    if messages > 0 then
      return next;
    end if;
  end loop;
end $$;
comment on function inbox.old_history() is 'How many rows of the history of each route are older than its window.';

create function inbox.forget_history(consumer_name text, source_name text, cut timestamptz, most integer) returns void language plpgsql
set jit = off set enable_seqscan = off set enable_bitmapscan = off set enable_sort = off as $$
declare
  oldest uuid[];
  newest timestamptz;
begin
  select array_agg(o.digest), max(o.handled_at) into oldest, newest
    from (select h.digest, h.handled_at from inbox.inbox_history h
           where h.consumer = consumer_name and h.source = source_name and h.handled_at < cut order by h.handled_at limit most) o;
  if newest is not null then
    delete from inbox.inbox_history h where h.digest = any (oldest) and h.source || '' = source_name and (h.handled_at <= newest) is true;
    update inbox.declared_route d set history_deleted_to = greatest(d.history_deleted_to, newest)
     where d.consumer = consumer_name and d.source = source_name;
  end if;
end $$;
comment on function inbox.forget_history(text, text, timestamptz, integer) is 'Deletes some of the oldest rows of the history of a route.';
`;
