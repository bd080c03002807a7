import { setTimeout as sleep } from "node:timers/promises";
import { numberArray, textArray } from "../array.ts";
import { onlyValue, query, type Connection, type StoreCore } from "../connection.ts";
import { unpackSql } from "../queue/list-waiting.ts";
import { storedColumns, type StoredRow } from "../queue/scan-waiting.ts";
import type { CancelAnswer } from "./cancel.ts";
import { safeText } from "../safe-text.ts";

/** An effect that a search has found. */
export type FoundEffect = readonly [position: string, digest: string, id: string, revision?: string | null];

/** By primary key. */
const bundledSql = `
select b.position <= $2::text::bigint from inbox.effect_bundle b where b.queue = $1::text order by b.position limit 1`;

/** Turns all bundles up to a position into rows. A cancellation by id would search the bundles again for each effect. */
export async function unpackUpTo(store: StoreCore, queue: string, position: string): Promise<void> {
  while (await onlyValue<boolean | undefined>(query(store, bundledSql, [queue, position])))
    // With 0, a relay is unpacking the rest.
    if ((await onlyValue<number>(query(store, unpackSql, [queue]))) === 0) await sleep(20);
}

/** By primary key. */
const lockSql = `select ${storedColumns} from inbox.waiting w where w.position = any ($1::text::bigint[]) for update`;
const lockFreeSql = `${lockSql} skip locked`;

/**
 * Locks effects, and returns them as they are now, by position. Only the call for a single effect waits for a lock, so that it cannot
 * deadlock with a relay or a handler that locks several.
 */
export async function lockEffects(
  tx: Connection,
  effects: readonly FoundEffect[],
): Promise<ReadonlyMap<string, StoredRow>> {
  const positions = numberArray(effects.map(([position]) => position));
  const rows = await tx.rows<StoredRow>(effects.length === 1 ? lockSql : lockFreeSql, [positions]);
  return new Map(rows.map((row) => [row.position, row]));
}

/** By primary key. */
const positionsSql = `
select replace(f.digest::text, '-', '') as digest, f.position::text as "position"
  from inbox.effect f where f.digest = any ($1::text::uuid[])`;

/** The function finds its rows by primary keys and attempt_digest. */
const cancelSql = `
select inbox.cancel_by(null, $1::text, e.digest, null, $3::text, true) as answer
  from unnest($2::text::uuid[]) with ordinality as e (digest, n) order by e.n`;

/** Otherwise PostgreSQL plans four statements of the function again for each effect, which takes about as long as all its other work. */
const keepPlansSql = "select set_config('plan_cache_mode', 'force_generic_plan', true)";

/** Cancels effects that are in no bundle. It leaves out a second request of an id, because the first request may have another payload. */
export async function cancelFound(
  tx: Connection,
  { queue, by }: { readonly queue: string; readonly by: string },
  effects: readonly FoundEffect[],
): Promise<readonly { readonly id: string; readonly answer: CancelAnswer }[]> {
  const digestsOf = (all: readonly FoundEffect[]): string => textArray(all.map(([, digest]) => digest));
  const known = await tx.rows<Record<"digest" | "position", string>>(positionsSql, [digestsOf(effects)]);
  const positions = new Map(known.map(({ digest, position }) => [digest, position]));
  const own = effects.filter(([position, digest]) => (positions.get(digest) ?? position) === position);
  await tx.rows(keepPlansSql, []);
  const rows = await tx.rows<{ readonly answer: CancelAnswer }>(cancelSql, [
    queue,
    digestsOf(own),
    safeText(by, 256),
  ]);
  return rows.map(({ answer }, at) => ({ id: own[at]![2], answer }));
}
