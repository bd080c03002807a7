// Writes dump.sql.gz of the last release in releases.ts, with that release's own code. See RELEASING.md.
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { lastRelease } from "./releases.ts";
import { dumpOf } from "./writer/dump-of.ts";

/** Every lease in the dump ends within this time. */
const leasesMs = 120_000;

const pathOf = (file: string): string => join(import.meta.dirname, lastRelease, file);

if (existsSync(pathOf("dump.sql.gz"))) {
  console.error(
    `${lastRelease} has a dump already. Add the new release to releases.ts, or delete that dump.`,
  );
  process.exit(1);
}
writeFileSync(pathOf("dump.sql.gz"), gzipSync(await dumpOf(lastRelease), { level: 9 }));
const afterDump = new Date(Date.now() + leasesMs).toISOString().replace(/\.\d+/, "");
// The release logs its last warnings at the end of the process, and this line must come after them.
process.once("exit", () =>
  console.log(`Put this in the row of ${lastRelease} in releases.ts: afterDump: "${afterDump}"`),
);
