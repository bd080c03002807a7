// import-fill.ts builds this file, so each import of src below it is the code of the release.
import assert from "node:assert/strict";
import pg from "pg";
import { migrate } from "../../../src/index.ts";
import { version } from "../../../src/store/version.ts";
import { releases, releasesFrom, type Released } from "../releases.ts";
import { storedFill } from "../stored-fill.ts";
import { openFilling, type Fill, type Workplace } from "./filling.ts";

const tablesOfShop = `
create table booked (n serial, consumer text, id text);
create table paid_out (key text primary key, producer text);
create table paid_twins (key text primary key, producer text)`;

/** Stores what the cases of a release, and of all releases before it, look for. */
export async function fillDatabase(commit: Released, workplace: Workplace): Promise<void> {
  const release = releases.find((row) => row.commit === commit)!;
  const pool = new pg.Pool({ connectionString: workplace.url, options: "-c search_path=inbox" });
  try {
    const { to } = await migrate(pool);
    assert.deepEqual(
      [version, to],
      [release.version, release.schemaVersion],
      "Correct the row in releases.ts.",
    );
    await pool.query(tablesOfShop);
    const filling = openFilling(pool, workplace);
    const fills = [storedFill, ...(await Promise.all(releasesFrom("4b8679f", commit).map(fillAddedBy)))];
    for (const [name, store] of fills.flatMap((fill) => Object.entries(fill))) {
      console.error(`Storing ${name}`);
      await store(filling);
    }
  } finally {
    await pool.end();
  }
}

async function fillAddedBy(commit: Released): Promise<Fill> {
  return ((await import(`../${commit}/fill.ts`)) as { readonly fill: Fill }).fill;
}
