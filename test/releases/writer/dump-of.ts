import { execFileSync } from "node:child_process";
import { mkdtempSync, realpathSync, rmSync } from "node:fs";
import { hostname, tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { debianHome, startTestServer } from "../../support/server.ts";
import { buildReleased } from "../build-release.ts";
import type { Released } from "../releases.ts";
import { importFill } from "./import-fill.ts";

/** Debian 12 has this version with its pg_dump. Its dumps restore on every supported version. */
const major = "15";

/** Matches the path of a folder that the shop has made for its files. */
const temporaryFolders = new RegExp(`${realpathSync(tmpdir())}/inbox-release-\\w+/`, "g");

/** Matches the host in the name of a worker's process, before its pid and its random part. */
const workerHosts = new RegExp(`(?<=\\t)${RegExp.escape(hostname())}(?= \\d+ [\\da-f-]{36})`, "g");

/** Lets a release fill a new database, and returns the dump. */
export async function dumpOf(commit: Released): Promise<string> {
  const { fillDatabase } = await importFill(commit);
  const program = await buildReleased(commit, [
    "src/index.ts",
    "src/cli/program.ts",
    "src/cli/io.ts",
    "src/cli/output/redact.ts",
  ]);
  const server = await startTestServer({ timezone: "UTC" }, "trust", major);
  const folder = mkdtempSync(join(tmpdir(), "inbox-release-"));
  try {
    await fillDatabase(commit, { url: server.url, folder, program });
    const pgDump = join(debianHome(major), "bin/pg_dump");
    const dump = execFileSync(pgDump, ["--no-owner", server.url], { encoding: "utf8", maxBuffer: 2 ** 26 });
    // Only psql knows \restrict. A replay stores the full path of its file, and a worker its host.
    const portable = dump
      .replace(/^\\(un)?restrict .*\n/gm, "")
      .replace(temporaryFolders, "")
      .replace(workerHosts, "shop");
    refuseMachineNames(portable);
    return portable;
  } finally {
    rmSync(folder, { recursive: true });
    await server.stop();
  }
}

/** Looks only at the rows, because a host may be named like a word in the schema's comments. */
function refuseMachineNames(dump: string): void {
  const rows = dump.match(/(?<=^COPY .*\n)[^]*?^\\\.$/gm)!.join("\n");
  const paths = [resolve(import.meta.dirname, "../../.."), `${tmpdir()}/`];
  const found = paths.filter((path) => rows.includes(path));
  if (rows.split(/[\s"':@]/).includes(hostname())) found.push(hostname());
  if (found.length > 0) throw new Error(`The dump names this machine: ${found.join(", ")}`);
}
