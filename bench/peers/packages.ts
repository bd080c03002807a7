import { execFileSync } from "node:child_process";
import { existsSync, readFileSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import { join, resolve } from "node:path";

/** What is compared. They are installed on the first run, so that nobody else has to. */
export const versions = {
  "pg-boss": "12.40.0",
  "graphile-worker": "0.18.0",
  "pg-transactional-outbox": "0.5.7",
} as const;

/** Where they are installed. */
export const directory = resolve(".cache", "peers");

export function installPeers(): void {
  const wanted = Object.entries(versions).map(([name, version]) => `${name}@${version}`);
  const isThere = Object.entries(versions).every(([name, version]) => {
    const file = join(directory, "node_modules", name, "package.json");
    return (
      existsSync(file) && (JSON.parse(readFileSync(file, "utf8")) as { version: string }).version === version
    );
  });
  if (isThere) return;
  process.stderr.write(`Installing ${wanted.join(", ")} in ${directory}\n`);
  rmSync(directory, { recursive: true, force: true });
  const install = ["install", "--prefix", directory, "--no-audit", "--no-fund", "--loglevel", "error"];
  execFileSync("npm", [...install, ...wanted], { stdio: ["ignore", "ignore", "inherit"] });
}

/** The module of a compared package. Its user says what type it has. */
export const loadPeer = (name: keyof typeof versions): unknown =>
  createRequire(join(directory, "package.json"))(name);
