import { hexArray } from "../array.ts";
import type { Connection } from "../connection.ts";

/** By the primary keys of both generations. */
const knownSql = `
select replace(m.digest::text, '-', '') as known from inbox.ledger m where m.digest = any ($1::text::uuid[])`;

/** Resolves with those of the digests that are in the ledger. */
export async function findKnown(
  connection: Pick<Connection, "rows">,
  digests: readonly string[],
): Promise<ReadonlySet<string>> {
  const rows = await connection.rows<{ readonly known: string }>(knownSql, [hexArray(digests)]);
  return new Set(rows.map(({ known }) => known));
}
