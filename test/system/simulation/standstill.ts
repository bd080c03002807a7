import { mkdirSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import pg from "pg";

const directory = resolve(import.meta.dirname, "../../../.cache/standstills");

/**
 * Saves the server's sessions, their locks and every table of the schemas as JSON, and returns the file's path. In place of a part that
 * cannot be read, such as a locked table, the file has the error.
 */
export async function saveStandstill(name: string, url: string, schemas: readonly string[]): Promise<string> {
  // The history's own pool may have no free connection.
  const pool = new pg.Pool({
    connectionString: url,
    max: 1,
    options: "-c lock_timeout=500",
    connectionTimeoutMillis: 20_000,
    query_timeout: 20_000,
  });
  pool.on("error", () => undefined);
  const saved: Record<string, unknown> = {};

  async function save<Row>(part: string, query: string, values: unknown[] = []): Promise<Row[]> {
    try {
      const { rows } = await pool.query<{ json: Row }>(
        `select to_json(r.*) as json from (${query}) r`,
        values,
      );
      return (saved[part] = rows.map(({ json }) => json));
    } catch (error) {
      saved[part] = String(error);
      return [];
    }
  }

  await save("clock", "select clock_timestamp(), pg_current_snapshot()");
  await save("sessions", "select pg_blocking_pids(pid) as blocked_by, * from pg_stat_activity");
  await save("locks", "select relation::regclass::text as name, * from pg_locks order by pid");
  const tables = await save<{ name: string }>(
    "tables",
    "select format('%I.%I', schemaname, tablename) as name from pg_tables where schemaname = any ($1) order by 1",
    [schemas],
  );
  // Row locks are not in pg_locks. The xmax of a row names the transaction that has locked it.
  for (const table of tables) await save(table.name, `select xmin, xmax, * from ${table.name}`);
  await pool.end();

  const path = join(directory, `${name}.json`);
  mkdirSync(directory, { recursive: true });
  writeFileSync(path, JSON.stringify(saved, null, 2));
  return path;
}
