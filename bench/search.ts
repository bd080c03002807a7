import { pathToFileURL } from "node:url";
import * as current from "../src/index.ts";
import { fillSql } from "./history-list.ts";
import { admin as runAsAdmin, benchPool, benchServer, freshSchema, median } from "./setup.ts";
import { libraryAt } from "./workloads/library.ts";

// What a search for a text costs: against a release that did not read Base64, and for each size of nested encodings.

/** Release 0.7.0. */
const release = "e3030e72";
const leastRate = 0.5;
/** For ten times the size. */
const mostGrowth = 15;
const rounds = 5;

/** A mail with references in quoted-printable HTML, in Base64, in JSON in a string of JSON. */
function nested(bytes: number): string {
  const line = '<p class=3D"a">Gr&uuml;=C3=9Fe an o&apos;neil%40example.com, Auftrag 4711 =\r\n';
  const content = Buffer.from(line.repeat((0.75 * bytes) / line.length)).toString("base64");
  return JSON.stringify({ Message: JSON.stringify({ content }) });
}

/** Measures both by turns, with a text that no message has. Exits with 3 if a figure is missed. */
export async function benchSearch({ rows }: { readonly rows: number }): Promise<void> {
  const released = (await import(pathToFileURL(await libraryAt(release)).href)) as typeof current;
  const server = await benchServer();
  const { schema, drop } = await freshSchema(server.url, 1);
  const pool = benchPool(server.url, schema, 4, true);
  async function searchMs(library: typeof current, count: number, filter: object = {}): Promise<number> {
    const admin = library.createAdmin({ store: library.postgres(pool, { schema }) });
    const started = performance.now();
    const { searched } = await admin.listHistory({ ...filter, text: "jane@example.com", withinMs: Infinity });
    if (searched !== count) throw new Error(`${searched} of ${count} messages were searched.`);
    return performance.now() - started;
  }
  async function ratio(one: () => Promise<number>, other: () => Promise<number>): Promise<number[]> {
    const pairs: (readonly [number, number])[] = [];
    for (let round = 0; round < rounds; round++) pairs.push([await one(), await other()]);
    return [pairs.map(([a, b]) => a / b), pairs.map(([a]) => a), pairs.map(([, b]) => b)].map(median);
  }
  try {
    await current.migrate(pool, { schema });
    await runAsAdmin(server.url, [fillSql(schema, rows), `vacuum analyze ${schema}.inbox_history`]);
    const [rate = 0, beforeMs = 0, nowMs = 0] = await ratio(
      () => searchMs(released, rows),
      () => searchMs(current, rows),
    );
    const perSecond = (ms: number): number => Math.round((1_000 * rows) / ms);
    console.log(
      `ordinary JSON: ${rate.toFixed(2)} of the rate of ${release} (${perSecond(nowMs)} and ${perSecond(beforeMs)} messages a second)`,
    );

    // Ten rows have each key.
    const fill = `update ${schema}.inbox_history set payload = $1 where message_key = $2`;
    await pool.query(fill, [Buffer.from(nested(1_000_000)), "ch_1"]);
    await pool.query(fill, [Buffer.from(nested(100_000)), "ch_2"]);
    const [growth = 0, largeMs = 0, smallMs = 0] = await ratio(
      () => searchMs(current, 10, { key: "ch_1" }),
      () => searchMs(current, 10, { key: "ch_2" }),
    );
    console.log(
      `nested encodings: 1 MB takes ${growth.toFixed(1)} times as long as 100 KB (${(largeMs / 10).toFixed(1)} and ${(smallMs / 10).toFixed(1)} ms)`,
    );
    if (rate < leastRate || growth > mostGrowth) process.exitCode = 3;
  } finally {
    await pool.end();
    await drop();
    await server.stop();
  }
}
