const generations = ["message", "message_closed"];
const forEach = (sql: (table: string) => string): string => generations.map(sql).join("\n");

/** An index that is built at the end takes less time than one that grows in random order. */
export const dropIdIndexes = forEach((table) => `alter table inbox.${table} drop constraint ${table}_pkey;`);

export const indexIds = forEach(
  (table) => `alter table inbox.${table} add constraint ${table}_pkey primary key (digest);`,
);

const pageAt = (table: string, part: string): string =>
  `(select format('(%s,0)', pg_relation_size('inbox.v13_${table}') / current_setting('block_size')::int * ${part} / parts)::tid)`;

/** Creates the function that copies one of several ranges of pages, counted from 0. The last range has no end. */
export const createCopyIds = (): string => `
create function inbox.v13_copy_ids(part int, parts int) returns void language plpgsql as $function$
begin${forEach(
  (table) => `
  insert into inbox.${table} (digest, processed_at, consumer, tenant, producer, message_id, fingerprint_mode, handler_version, fingerprint)
  select digest, processed_at, consumer, tenant, producer, message_id, inbox.v13_mode(fingerprint_mode), handler_version,
         substr(fingerprint, 1, 16)
    from inbox.v13_${table}
   where ctid >= ${pageAt(table, "part")}
     and ctid < case when part + 1 < parts then ${pageAt(table, "(part + 1)")} else '(4294967295,0)' end;`,
)}
end
$function$;`;

/** Windows and horizons. It needs the ids in their new tables. */
export const copyRetention = `
analyze inbox.message, inbox.message_closed;
insert into inbox.retention (consumer, producer, window_ms, deleted_to, horizon)
select consumer, producer, window_ms, forgotten_to, horizon from inbox.v13_retention;

-- Without a window, ids were kept forever. These rows count as set by a person, so no process shortens them to its default.
insert into inbox.retention (consumer, producer)
select c.consumer, ''
  from (select distinct consumer from inbox.ledger
        union select consumer from inbox.v13_quarantine
        union select consumer from inbox.v13_pending_lane
        union select consumer from inbox.v13_source_clock
        union select consumer from inbox.v13_retention) c
on conflict do nothing;

do $names$
begin
  if exists (select from inbox.retention where starts_with(consumer, '>')) then
    raise object_not_in_prerequisite_state using message =
      'The name of a consumer begins with ">", which now marks destinations. This schema cannot be converted. Nothing was changed.';
  end if;
end
$names$;
insert into inbox.retention (consumer, producer) select '>', '' where exists (select from inbox.v13_outbox_id);

update inbox.retention_guard set mark = o.mark, closed_at = o.closed_at from inbox.v13_retention_guard o;
select setval('inbox.generation', last_value, is_called) from inbox.v13_generation;
select setval('inbox.horizon_mark', last_value, is_called) from inbox.v13_horizon_mark;

insert into inbox.source (consumer, source, since, caught_up_at, advanced_at, every_ms, stopped)
select c.consumer, c.source, c.since, c.caught_up_at, c.advanced_at, c.every_ms,
       coalesce((select range_agg(tstzrange(s.from_at, s.to_at)) from inbox.v13_source_stop s
                  where s.consumer = c.consumer and s.source = c.source), '{}')
  from inbox.v13_source_clock c;`;

/** How far logs and files were read. */
export const copyPositions = `
insert into inbox.log (consumer, log, epoch) select consumer, log, epoch from inbox.v13_log_taker;
-- Without an incarnation, a row only says which process read the log.
insert into inbox.log_owner (consumer, log, epoch, cluster, incarnation, applied, ends_at)
select consumer, log, epoch, cluster, incarnation, applied, ends_at from inbox.v13_log_owner where incarnation is not null;
insert into inbox.bookmark (consumer, source, position, updated_at)
select consumer, source, position, updated_at from inbox.v13_cursor;`;
