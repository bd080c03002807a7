import { hasCode, InboxError, invalidOption } from "../../errors.ts";
import { showValue } from "../../util/show-value.ts";

/**
 * Lets a role do everything in the schema but change it: consume, relay, decide and clean up. `docs/deploying.md` lists
 * what each kind of process needs, for roles that may do less.
 */
export const grantRights = (schema: string, role: string): string =>
  `grant usage on schema ${schema} to ${quoteRole(role)};
grant select, insert, update, delete on all tables in schema ${schema} to ${quoteRole(role)};
grant usage, select, update on all sequences in schema ${schema} to ${quoteRole(role)};
grant execute on all functions in schema ${schema} to ${quoteRole(role)};
`;

/** The server cuts longer names, and would take another role. */
function quoteRole(name: string): string {
  const bytes = typeof name === "string" ? Buffer.byteLength(name) : 0;
  if (bytes >= 1 && bytes <= 63 && !name.includes("\0") && name.isWellFormed())
    return `"${name.replaceAll('"', '""')}"`;
  throw invalidOption(`role must be a name of 1 to 63 bytes without NUL; got ${showValue(name)}.`);
}

/** An error of the server with advice, if it says that a right is missing. Any other error comes back as it was. */
export function explainRights(error: unknown, advice: string): unknown {
  if (!hasCode(error, "42501")) return error;
  return new InboxError("rights-missing", `PostgreSQL refused: ${(error as Error).message}. ${advice}`, {
    cause: error,
  });
}

/** Tables that every release has. A role with a right on all of them was given it for the whole schema. */
const lastingTables = [
  "message",
  "quarantine",
  "attempt",
  "worker",
  "retention",
  "decision",
  "replay",
  "migration",
];

/** Functions that every release has. A role that may call one of them needs the new ones too, because old functions call them. */
const lastingFunctions = ["claim", "send", "decide"];

/** Notes, until the commit, which tables and functions exist and who may use them. For `carryRights`. */
export const noteRights = (schema: string): string => `do $rights$
begin
perform set_config('transactional_inbox.rights', json_build_object(
  'known', (select json_agg(oid) from pg_class where relnamespace = '${schema}'::regnamespace),
  'functions', (select coalesce(json_agg(oid), '[]') from pg_proc where pronamespace = '${schema}'::regnamespace),
  'callers', (select coalesce(json_agg(distinct a.grantee), '[]')
                from pg_proc p, aclexplode(coalesce(p.proacl, acldefault('f', p.proowner))) a
               where p.pronamespace = '${schema}'::regnamespace and p.proname = any ('{${lastingFunctions.join()}}')),
  'grants', (select coalesce(json_agg(g), '[]')
               from (select a.grantee, a.privilege_type as privilege
                       from pg_class c, aclexplode(coalesce(c.relacl, acldefault('r', c.relowner))) a
                      where c.relnamespace = '${schema}'::regnamespace and c.relname = any ('{${lastingTables.join()}}')
                        and a.privilege_type in ('SELECT', 'INSERT', 'UPDATE', 'DELETE')
                      group by 1, 2 having count(distinct c.oid) = ${lastingTables.length}) g))::text, true);
end
$rights$`;

/** Gives these roles the same rights on the tables, sequences and functions that the migration has made, so that their processes go on. */
export const carryRights = (schema: string): string => `do $rights$
declare
  noted constant jsonb := current_setting('transactional_inbox.rights');
  command text;
begin
  for command in
    select format('grant %s on %s to %s', case when c.relkind = 'S' and g.privilege = 'INSERT' then 'usage' else g.privilege end,
                  c.oid::regclass, case when g.grantee = 0 then 'public' else g.grantee::regrole::text end)
      from pg_class c, jsonb_to_recordset(noted -> 'grants') as g (grantee oid, privilege text)
     where c.relnamespace = '${schema}'::regnamespace and not noted -> 'known' @> to_jsonb(c.oid) and g.grantee <> c.relowner
       -- Not a table that another session has made in the meantime.
       and c.oid in (select l.relation from pg_locks l where l.pid = pg_backend_pid())
       and (c.relkind in ('r', 'v') or c.relkind = 'S' and g.privilege <> 'DELETE')
    union all
    -- Whoever reads or writes the state of workers does the same with that of breakers, also with rights on only some tables.
    -- The same goes for the counts of consumers, and those of their routes, for waiting messages and the history, and for the cleanup's notes.
    select format('grant %s on %s to %s', a.privilege_type, c.oid::regclass,
                  case when a.grantee = 0 then 'public' else a.grantee::regrole::text end)
      from pg_class c join pg_class w on w.relnamespace = c.relnamespace and (c.relname, w.relname) in (('breaker', 'worker'), ('route_tally', 'tally'), ('inbox_history', 'waiting'), ('stretch', 'ledger_stretch'), ('stretch', 'effect'),
           ('producer_slots', 'effect'), ('producer_slots', 'slot'), ('unsorted_queue', 'effect'), ('unsorted_queue', 'slot'), ('confirmation', 'decision'), ('confirmation', 'waiting'),
           ('route_identity', 'message'), ('route_identity', 'declared_route'), ('result_route', 'effect'), ('result_route', 'waiting'), ('schedule', 'waiting'), ('timer', 'waiting'), ('timer', 'effect'),
           ('replacement', 'effect'), ('replacement', 'waiting')),
           aclexplode(w.relacl) a
     where c.relnamespace = '${schema}'::regnamespace and not noted -> 'known' @> to_jsonb(c.oid)
       and a.grantee <> c.relowner and a.privilege_type in ('SELECT', 'INSERT', 'UPDATE', 'DELETE')
    union all
    -- The inbox's functions run with the rights of their caller, so this opens no table to anyone.
    select format('grant execute on function %s to %s', p.oid::regprocedure,
                  case when g.grantee::oid = 0 then 'public' else g.grantee::oid::regrole::text end)
      from pg_proc p, jsonb_array_elements_text(noted -> 'callers') as g (grantee)
     where p.pronamespace = '${schema}'::regnamespace and not noted -> 'functions' @> to_jsonb(p.oid)
       and p.prokind = 'f' and not p.prosecdef and pg_get_userbyid(p.proowner) = current_user
       and not exists (select from aclexplode(coalesce(p.proacl, acldefault('f', p.proowner))) a where a.grantee = g.grantee::oid)
  loop
    execute command;
  end loop;
end
$rights$`;
