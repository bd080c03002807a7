import { hexArray, textArray } from "../array.ts";
import { inSchema } from "../in-schema.ts";
import type { LaneTransaction } from "../transaction/lane-transaction.ts";
import { InboxStatement } from "../transaction/own-role.ts";

type Handling = Pick<LaneTransaction, "query">;

/** In the order of the array, which is the same for all. */
const lockSql = `
select pg_advisory_xact_lock(hashtext($1::text), b.bucket::int)::text as locked from unnest($2::text::text[]) as b (bucket)`;

/** By `source_pkey`. "A" follows "@". */
const versionsSql = `
select s.consumer from inbox.source s where s.consumer > $1::text || '@' and s.consumer < $1::text || 'A' and s.source = ''`;

/** By `effect_pkey`. */
const requestedSql = `
select replace(e.digest::text, '-', '') as digest, e.is_declared is true as "isDeclared"
  from inbox.effect e where e.digest = any ($1::text::uuid[])`;

/**
 * Keeps other versions of a consumer from requesting these effects until the transaction ends. It takes at most 256 locks. Resolves with
 * the consumers whose names begin with `name@`.
 */
export async function lockAmongVersions(
  tx: Handling,
  { schema, name }: { readonly schema: string; readonly name: string },
  digests: readonly string[],
): Promise<readonly string[]> {
  const buckets = [
    ...new Set(digests.map((digest) => String(Number.parseInt(digest.slice(0, 2), 16)))),
  ].sort();
  const [, { rows }] = await Promise.all([
    tx.query(new InboxStatement(lockSql, [`${schema} effects of ${name}`, textArray(buckets)])),
    tx.query<{ consumer: string }>(new InboxStatement(inSchema(versionsSql, schema), [name])),
  ]);
  return rows.map(({ consumer }) => consumer);
}

/** Which of these effects have been requested, and whether by a declared consumer. */
export async function requestedOf(
  tx: Handling,
  schema: string,
  digests: readonly string[],
): Promise<ReadonlyMap<string, boolean>> {
  const statement = new InboxStatement(inSchema(requestedSql, schema), [hexArray(digests)]);
  const { rows } = await tx.query<{ digest: string; isDeclared: boolean }>(statement);
  return new Map(rows.map(({ digest, isDeclared }) => [digest, isDeclared]));
}
