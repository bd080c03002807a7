import { readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import pg from "pg";
import type { TestDatabase } from "../support/postgres.ts";
import { releases, type Released } from "./releases.ts";

export type { Released };

/** A `timestamptz` as pg_dump prints it in UTC. */
const timesOfDump = /\d{4}-\d\d-\d\d [\d:.]+\+00/g;

/** Returns the SQL that restores what a release stored. Times move with the clock, so that retention never finds the ids old. */
export function dumpScript(release: Released, schema: string): string {
  const { afterDump } = releases.find(({ commit }) => commit === release)!;
  const passedMs = Date.now() - Date.parse(afterDump);
  return (
    gunzipSync(readFileSync(join(import.meta.dirname, release, "dump.sql.gz")))
      .toString()
      .replace("CREATE SCHEMA inbox;", "")
      .replace(/"inbox"\.|\b(?:inbox|public)\./g, `${schema}.`)
      .replace(timesOfDump, (time) => new Date(Date.parse(time) + passedMs).toISOString())
      // The counts of a rate limit have their times as numbers.
      .replace(/^COPY \S+\.rate [^]*?^\\\.$/gm, (table) =>
        table.replace(/\b\d{13}\b/g, (ms) => String(Number(ms) + passedMs)),
      )
      .replace(/^COPY (.*) FROM stdin;\n([^]*?)^\\\.$/gm, (_, table: string, rows: string) =>
        inserts(table, rows),
      )
  );
}

/** Restores what a release stored into a test's schema. */
export async function restoreDump(release: Released, { url, schema }: TestDatabase): Promise<void> {
  const client = new pg.Client(url);
  await client.connect();
  await client.query(dumpScript(release, schema)).finally(() => client.end());
}

/** Turns the rows of a COPY into statements, so that the tests need no psql. Both escape with backslashes in the same way. */
function inserts(table: string, rows: string): string {
  const literal = (value: string): string => (value === "\\N" ? "null" : `E'${value.replaceAll("'", "''")}'`);
  return rows
    .split("\n")
    .slice(0, -1)
    .map(
      (row) =>
        `insert into ${table} overriding system value values (${row.split("\t").map(literal).join()});`,
    )
    .join("\n");
}
