import type { Store } from "./store.ts";

const connectMs = 2_000;

const waitersSql = `
select count(distinct l.pid)::int as count from pg_locks l join pg_stat_activity a using (pid)
 where not l.granted and a.datname = current_database()`;

/** Counts the sessions of a store's database that wait for a lock, through a connection beside its pool. `Infinity` if it cannot ask. */
export async function countLockWaiters({ driver }: Store): Promise<number> {
  const beside = driver.beside?.();
  if (beside === undefined) return Infinity;
  try {
    const connection = await beside.driver.connect(connectMs);
    const { rows } = await connection
      .query<{ count: number }>(waitersSql)
      .finally(() => connection.release());
    return rows[0]!.count;
  } catch {
    return Infinity;
  } finally {
    beside.close();
  }
}
