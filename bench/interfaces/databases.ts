import pg from "pg";
import { migrate } from "../../src/index.ts";
import { admin } from "../setup.ts";
import { fill } from "./fill.ts";
import { sizeAt } from "./sizes.ts";

/** A database that is dropped when it is disposed of. */
export interface Database extends AsyncDisposable {
  readonly url: string;
}

/** The rows have times, so an older fill has other problems to show, and its retries fall due. */
const usableMs = 86_400_000;

const urlOf = (serverUrl: string, name: string): string =>
  Object.assign(new URL(serverUrl), { pathname: `/${name}` }).href;
const dropSql = (name: string): string => `drop database if exists ${name} with (force)`;

/** Creates a database, or replaces what an interrupted run has left. */
export async function createDatabase(serverUrl: string, name: string, clauses = ""): Promise<Database> {
  await admin(serverUrl, [dropSql(name), `create database ${name} ${clauses}`]);
  return { url: urlOf(serverUrl, name), [Symbol.asyncDispose]: () => admin(serverUrl, [dropSql(name)]) };
}

/** Returns a filled database that a run may change. With `keep`, it is a copy of a fill that stays for later runs. */
export async function filledDatabase(
  serverUrl: string,
  name: string,
  { scale, keep }: { readonly scale: number; readonly keep: boolean },
): Promise<Database> {
  const size = sizeAt(scale);
  const kept = `bench_interfaces_${size.ids}`;
  if (!(await isUsable(serverUrl, kept))) {
    const began = performance.now();
    console.error(`Filling a database with ${size.ids.toLocaleString("en")} ids.`);
    await fill((await createDatabase(serverUrl, kept)).url, size);
    await admin(serverUrl, [`comment on database ${kept} is '${Date.now()}'`]);
    console.error(`That took ${Math.round((performance.now() - began) / 1_000)} s.`);
  }
  // A kept fill may have an earlier version of the schema.
  const pool = new pg.Pool({ connectionString: urlOf(serverUrl, kept) });
  await migrate(pool).finally(() => pool.end());
  if (keep) return createDatabase(serverUrl, name, `template ${kept} strategy file_copy`);
  await admin(serverUrl, [dropSql(name), `alter database ${kept} rename to ${name}`]);
  return { url: urlOf(serverUrl, name), [Symbol.asyncDispose]: () => admin(serverUrl, [dropSql(name)]) };
}

/** A finished fill has its time as the comment of its database. */
async function isUsable(serverUrl: string, name: string): Promise<boolean> {
  const pool = new pg.Pool({ connectionString: serverUrl });
  const { rows } = await pool
    .query<{ at: string | null }>(
      "select shobj_description(oid, 'pg_database') as at from pg_database where datname = $1",
      [name],
    )
    .finally(() => pool.end());
  return Date.now() - Number(rows[0]?.at) < usableMs;
}
