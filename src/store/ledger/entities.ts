import { numberArray, textArray } from "../array.ts";
import type { Connection } from "../connection.ts";
import { startInSeconds } from "../transaction/check-transaction.ts";

/** What versions belong to: a product, an order. Two tenants may use the same name. */
export interface Entity {
  readonly tenant: string;
  readonly entity: string;
}

/** By `entity_pkey`. A function, because it needs two statements, and the lock timeout ends with it. */
const lockSql = `
select inbox.lock_entities($1::text, $2::int, $3::text::text[], $4::text::text[]) as versions`;

/** By `entity_pkey`, under the locks of `lockEntities`. The rows are there: "on conflict" finds them by the index in any case. */
const moveSql = `
insert into inbox.entity as e (consumer, tenant, entity, version)
select $1::text, given.tenant, given.entity, given.version
  from unnest($2::text::text[], $3::text::text[], $4::text::bigint[]) as given (tenant, entity, version)
 where $5::text is null or ${startInSeconds} = $5::text
on conflict (consumer, tenant, entity) do update set version = excluded.version
   where e.version is null or e.version < excluded.version
returning 1`;

/** Locks entities, no two alike. Resolves with the version of each that is applied, `undefined` if none is. */
export async function lockEntities(
  connection: Connection,
  consumer: string,
  lockTimeoutMs: number,
  entities: readonly Entity[],
): Promise<readonly (bigint | undefined)[]> {
  const [row] = await connection.rows<{ readonly versions: string }>(lockSql, [
    consumer,
    lockTimeoutMs,
    ...arraysOf(entities),
  ]);
  const versions = JSON.parse(row?.versions ?? "[]") as (string | null)[];
  if (versions.length !== entities.length) throw new Error("An entity was deleted while it was locked.");
  return versions.map((version) => (version === null ? undefined : BigInt(version)));
}

/**
 * Moves the versions of locked entities forward, no two alike, and resolves with a row for each that moved. Need not be awaited: if it
 * fails, nothing commits. With a `proof`, nothing moves outside its transaction.
 */
export const moveEntities = (
  connection: Connection,
  consumer: string,
  moves: readonly (Entity & { readonly version: bigint })[],
  proof?: string,
): Promise<readonly unknown[]> =>
  connection.rows(moveSql, [
    consumer,
    ...arraysOf(moves),
    numberArray(moves.map(({ version }) => String(version))),
    proof ?? null,
  ]);

const arraysOf = (entities: readonly Entity[]): readonly string[] => [
  textArray(entities.map(({ tenant }) => tenant)),
  textArray(entities.map(({ entity }) => entity)),
];
