const words = (text: string): readonly string[] => text.trim().split(/\s+/);

// Listed by name, because the schema may also hold tables and functions of the application.
const tables = words(`
  message message_closed answer attempt cleanup closed_reach cursor decision decision_batch ledger_stretch log_owner log_taker
  migration outbox outbox_attempt outbox_bundle outbox_cleanup outbox_decision outbox_decision_batch outbox_id outbox_lane
  outbox_refusal outbox_relay parked_key pending pending_lane quarantine repair replay retention retention_decision
  retention_guard retired_consumer source_clock source_stop source_worker started worker`);
const sequences = words("arrival generation horizon_mark lease outbox_lease outbox_position");
const identities = words("decision_id_seq quarantine_id_seq replay_id_seq");
const functions = words(`
  accept advance_key claim finish hold in_closed lane_of lane_work look_again not_new note_reach outbox_advance
  outbox_bundle_up outbox_lane_look outbox_marks_move outbox_send outbox_settle outbox_take outbox_unpack outbox_with_work
  publish_horizon refuse_moved release_keys report_progress requeue reserve_identity rotate suspects take`);

const list = (names: readonly string[], prefix: string): string =>
  names.map((name) => `inbox.${prefix}${name}`).join(", ");

/** Refuses unless the old tables can be converted now, and locks them until the commit. */
export const lockOld = `
do $lock$
declare
  running text;
  seconds bigint;
begin
  if (select max(version) from inbox.migration) is distinct from 13 then
    raise object_not_in_prerequisite_state using message =
      'Only version 13 can be converted. Migrate with commit 1416288 first. Nothing was changed.';
  end if;
  set local lock_timeout = '3s';
  -- It looks before the locks, so that running processes are not held up, and again with them.
  for look in 1 .. 2 loop
    select string_agg(distinct r.name, ', '), ceil(extract(epoch from max(r.until) - clock_timestamp())) into running, seconds
      from (select case when consumer = 'outbox:relay' then 'a relay' else 'consumer ' || to_json(consumer) end as name, lease_until as until
              from inbox.worker where closed_at is null) r
     where r.until > clock_timestamp();
    if running is not null then
      raise object_not_in_prerequisite_state using message = format(
        'Processes of the old release are still running: %s. Stop them all, then migrate again. If they were killed, wait %s seconds. Nothing was changed.',
        running, seconds);
    end if;
    lock table ${list(tables, "")} in access exclusive mode;
  end loop;
exception when lock_not_available then
  raise object_not_in_prerequisite_state using message =
    'An open transaction uses the tables of the old release. Stop all of its processes, and let backups finish. Then migrate again. Nothing was changed.';
end
$lock$;`;

/** Frees the names that the baseline needs. Without its functions, an old process that was overlooked cannot claim or send anything. */
export const setAside = (): string => `
do $aside$
declare
  old record;
begin
  -- The function has the schema's name in its text, and a name such as "my-app" had to be changed first.
  execute regexp_replace(pg_get_functiondef('inbox.outbox_unpack'::regproc), '("[^"]*")+[.](?=outbox)', 'inbox.', 'g');
  perform inbox.outbox_unpack(b.destination, 2147483647) from (select distinct destination from inbox.outbox_bundle) b;
  execute (select 'drop function ' || string_agg(p.oid::regprocedure::text, ', ') from pg_proc p
            where p.pronamespace = (select relnamespace from pg_class where oid = 'inbox.message'::regclass)
              and p.proname = any ('{${functions.join()}}'));
  for old in select indexrelid as id from pg_index
              where indrelid = any (array[${tables.map((name) => `'inbox.${name}'`).join(", ")}]::regclass[]) loop
    execute format('alter index %s rename to %I', old.id::regclass, 'v13_index_' || old.id);
  end loop;
  for old in select unnest('{${[...tables, ...sequences, ...identities, "ledger", "seen"].join()}}'::text[]) as name loop
    execute format('alter table inbox.%I rename to %I', old.name, 'v13_' || old.name);
  end loop;
end
$aside$;`;

/** What the copying needs. Today's functions are installed only afterwards. */
export const helpers = `
insert into inbox.migration (version, name, oldest_release) values (1, 'conversion', '0.12.0');

create function inbox.v13_digest(queue text, tenant text, producer text, id text) returns uuid language sql stable parallel safe
return substr(encode(sha256(convert_to(
  octet_length(queue) || ':' || queue || octet_length(tenant) || ':' || tenant ||
  octet_length(producer) || ':' || producer || octet_length(id) || ':' || id, 'utf8')), 'hex'), 1, 32)::uuid;

create function inbox.v13_slot(message_key text, digest uuid) returns smallint language sql immutable parallel safe
return (case when message_key is null then get_byte(uuid_send(digest), 0)
             else hashtextextended(message_key collate "C", 0) end & 63)::smallint;

-- The JSON mode was another hash, which is called j1 now.
create function inbox.v13_mode(mode text) returns text language sql immutable
return case when mode = 'b' then mode else 'j1' || substr(mode, 2) end;

-- Positions, entries and decisions of effects were numbered apart. They come after those of messages now.
create table inbox.v13_shift as
select (select last_value from inbox.v13_arrival) as positions, (select last_value from inbox.v13_quarantine_id_seq) as entries,
       (select last_value from inbox.v13_decision_id_seq) as decisions;
analyze inbox.v13_shift;

-- A text may be cut, or hold an escape that jsonb refuses.
create function inbox.v13_subject(subject text) returns jsonb language plpgsql as $function$
begin
  return coalesce(subject, '{}')::jsonb;
exception when data_exception then
  return jsonb_build_object('text', subject);
end
$function$;`;

/** The view `seen` stays the same object, with its grants and the views that people have built on it. */
export const keepSeen = `
do $seen$
begin
  execute 'create or replace view inbox.v13_seen as ' || pg_get_viewdef('inbox.seen'::regclass);
end
$seen$;
drop view inbox.seen;
alter view inbox.v13_seen rename to seen;`;

/** Never with `cascade`: that would drop views and foreign keys of the application. */
export const dropOld = `
do $drop$
declare
  dependents text;
begin
  drop view inbox.v13_ledger;
  drop table ${list([...tables, "shift", "effect_digest"], "v13_")};
  drop sequence ${list(sequences, "v13_")};
  drop function inbox.v13_digest, inbox.v13_slot, inbox.v13_mode, inbox.v13_subject, inbox.v13_copy_ids;
exception when dependent_objects_still_exist then
  get stacked diagnostics dependents = pg_exception_detail;
  raise object_not_in_prerequisite_state using message = format(
    'The old tables cannot be replaced: %s. Drop that, or build it on the view seen. Then migrate again. Nothing was changed.',
    replace(replace(dependents, 'v13_', ''), chr(10), '; '));
end
$drop$;`;
