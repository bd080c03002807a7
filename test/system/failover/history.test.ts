import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { chownSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test from "node:test";
import { promisify } from "node:util";
import pg from "pg";
import { migrate } from "../../../src/index.ts";
import { account, startServer } from "../../../src/testing/local-postgres/server.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { copyData } from "../../support/server.ts";

test("two standbys that take over from the same primary, one after the other, have different histories", async (t) => {
  const home = mkdtempSync(join(tmpdir(), "inbox-history-"));
  onTestEnd(t, () => rmSync(home, { recursive: true, force: true, maxRetries: 5 }));
  if (account !== undefined) chownSync(home, account.uid, account.gid);
  const use = async (name: string, work: (pool: pg.Pool) => Promise<unknown>): Promise<unknown> => {
    const server = await startServer({ directory: join(home, name), settings: { fsync: "off" } });
    const pool = new pg.Pool({ connectionString: server.url, max: 1 });
    // The server may stop before it has seen that a connection ended.
    pool.on("error", () => undefined);
    return work(pool).finally(async () => {
      await pool.end();
      await server.stop();
    });
  };
  mkdirSync(join(home, "primary"));
  await copyData(join(home, "primary"));
  await use("primary", (pool) => migrate(pool));

  const histories: string[] = [];
  for (const name of ["first", "second"]) {
    await promisify(execFile)("cp", ["-a", join(home, "primary"), join(home, name)]);
    writeFileSync(join(home, name, "data", "standby.signal"), "");
    await use(name, async (pool) => {
      await pool.query("select pg_promote()");
      const { rows } = await pool.query<{ history: string }>("select inbox.history()");
      histories.push(rows[0]!.history);
    });
  }
  const [first, second] = histories.map((history) => history.split("/"));
  assert.deepEqual(first!.slice(0, 2), second!.slice(0, 2), "the timelines have the same number");
  assert.notDeepEqual(first, second);
});
