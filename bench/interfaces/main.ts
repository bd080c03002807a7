// Times every interface of the built package, on a small and on a large database.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { parseArgs } from "node:util";
import pg from "pg";
import { migrate } from "../../src/index.ts";
import { admin, benchServer } from "../setup.ts";
import { createDatabase, filledDatabase } from "./databases.ts";
import { interfaces } from "./list.ts";
import type { Job } from "./programs/measure.ts";
import { createProject } from "./project.ts";
import { sizeAt, smallScale } from "./sizes.ts";
import { compareStarts } from "./starts.ts";

/** The name by which `--only` chooses the comparison with pg-boss. */
const starts = "import and start";

/** No figure includes the wait for a commit, so the server saves what writes it can. That shortens the fill. */
const settings = {
  shared_preload_libraries: "pg_stat_statements",
  "pg_stat_statements.track_planning": "on",
  shared_buffers: "1GB",
  fsync: "off",
  full_page_writes: "off",
  wal_level: "minimal",
  max_wal_senders: 0,
};

/** `npm run bench -- interfaces [--only REGEXP] [--scale N] [--keep] [--quick]` */
export async function benchInterfaces(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({
    args,
    options: {
      only: { type: "string", default: "" },
      scale: { type: "string" },
      keep: { type: "boolean", default: false },
      quick: { type: "boolean", default: false },
    },
  });
  const { only, keep, quick } = values;
  const scale = Number(values.scale ?? (quick ? 2 * smallScale : 1));
  if (!(scale > smallScale && scale <= 10))
    throw new Error(`--scale must be above ${smallScale}, and at most 10.`);
  const chosen = new RegExp(only);
  const needsRows = interfaces.some(({ name }) => chosen.test(name));
  if (!needsRows && !chosen.test(starts)) throw new Error(`No interface matches --only ${only}.`);

  const project = await createProject();
  const server = await benchServer(settings);
  try {
    if (chosen.test(starts)) {
      await using empty = await createDatabase(server.url, "bench_interfaces_empty");
      const pool = new pg.Pool({ connectionString: empty.url });
      await migrate(pool).finally(() => pool.end());
      console.log(`${await compareStarts({ project, url: empty.url }, quick ? 1 : 15)}\n`);
    }
    if (!needsRows) return;
    await admin(server.url, ["create extension if not exists pg_stat_statements"]);
    await using small = await filledDatabase(server.url, "bench_interfaces_small", {
      scale: smallScale,
      keep,
    });
    await using large = await filledDatabase(server.url, "bench_interfaces_large", { scale, keep });
    console.log(
      `The large database has ${sizeAt(scale).ids.toLocaleString("en")} ids. Each cell has Node's CPU time in ms / PostgreSQL's time in ms / blocks.\n`,
    );
    const job: Job = {
      serverUrl: server.url,
      smallUrl: small.url,
      largeUrl: large.url,
      only,
      rounds: quick ? 1 : 3,
    };
    const child = spawn(process.execPath, [join(project, "measure.mjs")], {
      env: { ...process.env, JOB: JSON.stringify(job) },
      stdio: "inherit",
    });
    await once(child, "exit");
    process.exitCode = child.exitCode ?? 1;
  } finally {
    await server.stop();
  }
}
