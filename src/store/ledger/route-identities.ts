import { textArray } from "../array.ts";
import { onlyValue, type Connection } from "../connection.ts";
import { ignoredVersion } from "./ignored.ts";

/** What the database has recorded for a name or a path of a route. The identities are JSON. */
export interface RecordedIdentity {
  readonly name: string;
  readonly identity: string;
  /** The identity that it has replaced, while a rollback may return to that. */
  readonly former?: string | undefined;
}

/** What a role may do. A statement that it may not run would abort the transaction of a caller. */
export interface IdentityRights {
  readonly mayRead: boolean;
  readonly mayRecord: boolean;
  /** Whether it may read `route_tally`. */
  readonly seesRoutes: boolean;
  /** The statement that lets it read and record identities. */
  readonly grant: string;
}

const rightsSql = `
select has_table_privilege('inbox.route_identity'::regclass, 'select') as "mayRead",
       has_table_privilege('inbox.route_identity'::regclass, 'insert')
       and has_table_privilege('inbox.route_identity'::regclass, 'update') as "mayRecord",
       has_table_privilege('inbox.route_tally'::regclass, 'select') as "seesRoutes",
       'grant select, insert, update on inbox.route_identity to ' || quote_ident(current_user) as "grant"`;

/** Asks for the rights of the connection's role. */
export const identityRights = async (connection: Connection): Promise<IdentityRights> =>
  (await connection.rows<IdentityRights>(rightsSql))[0]!;

/** By primary key. After a week, a return to the former identity is a new change, and not a rollback. */
const readSql = `
select name, identity, case when changed_at > statement_timestamp() - interval '7 days' then former end as former
  from inbox.route_identity where consumer = $1::text order by changed_at desc`;

/** Reads the identities of a consumer's routes, the newest first. */
export const readIdentities = (connection: Connection, consumer: string): Promise<RecordedIdentity[]> =>
  connection.rows(readSql, [consumer]);

/** By primary key, in one order for all. */
const recordSql = `
insert into inbox.route_identity (consumer, name, identity, former, changed_at)
select $1::text, r.name, r.identity, nullif(r.former, ''), statement_timestamp()
  from unnest($2::text::text[], $3::text::text[], $4::text::text[]) as r (name, identity, former)
 order by r.name
on conflict (consumer, name) do update
   set identity = excluded.identity, former = excluded.former, changed_at = excluded.changed_at`;

/** Adds or replaces identities. */
export const recordIdentities = (
  connection: Connection,
  consumer: string,
  rows: readonly RecordedIdentity[],
): Promise<unknown> =>
  connection.rows(recordSql, [
    consumer,
    textArray(rows.map(({ name }) => name)),
    textArray(rows.map(({ identity }) => identity)),
    textArray(rows.map(({ former }) => former ?? "")),
  ]);

/** Whose ids are meant. A part that is left out may have any value. */
export interface IdOwner {
  readonly producer?: string | undefined;
  readonly tenant?: string | undefined;
}

/** Scans the ledger up to the first such row. It runs only if a route seems to have changed. */
const hasIdsSql = `
select exists (select from inbox.ledger m
                where m.consumer = $1::text and m.producer = coalesce($2::text, m.producer) and m.tenant = coalesce($3::text, m.tenant)
                  and m.producer is distinct from $4::text and m.handler_version <> '${ignoredVersion}')`;

/** Whether a consumer still has the id of a message that it has applied or stored. The producer `otherThan` does not count. */
export const hasIds = (
  connection: Connection,
  consumer: string,
  { producer, tenant, otherThan }: IdOwner & { readonly otherThan?: string | undefined },
): Promise<boolean> => onlyValue(connection.rows(hasIdsSql, [consumer, producer, tenant, otherThan]));

/** By the primary keys. */
const hasPositionsSql = `
select case $2::text when 'versions' then exists (select from inbox.entity e where e.consumer = $1::text)
                     when 'offsets' then exists (select from inbox.log_owner o where o.consumer = $1::text and o.applied is not null)
                     else false end`;

/** Whether a consumer still has what a protection without ids has stored. */
export const hasPositions = (
  connection: Connection,
  consumer: string,
  protection: string,
): Promise<boolean> => onlyValue(connection.rows(hasPositionsSql, [consumer, protection]));

/** Digests are random, so the first rows of each primary key are a fair sample. */
const ownersSql = `
select m.producer, m.tenant
  from ((select consumer, producer, tenant, handler_version from inbox.message order by digest limit 1000)
        union all
        (select consumer, producer, tenant, handler_version from inbox.message_closed order by digest limit 1000)) m
 where m.consumer = $1::text and m.handler_version <> '${ignoredVersion}'
 group by m.producer, m.tenant order by count(*) desc, m.producer, m.tenant`;

/** Returns the producers and tenants in a sample of a consumer's ids, the most frequent first. */
export const sampleOwners = (connection: Connection, consumer: string): Promise<Required<IdOwner>[]> =>
  connection.rows(ownersSql, [consumer]);

/** By primary key. An ignored message also counts as applied. */
const appliedSql = `
select source from inbox.route_tally where consumer = $1::text group by source
having sum(case outcome when 'applied' then messages when 'ignored' then -messages else 0 end) > 0`;

/** Returns the names of the routes whose handlers have applied a message in the last eight days. */
export const routesThatApplied = async (
  connection: Connection,
  consumer: string,
): Promise<readonly string[]> =>
  (await connection.rows<{ readonly source: string }>(appliedSql, [consumer])).map(({ source }) => source);
