import { execFile } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { promisify } from "node:util";

/** Installs packages that are too large to be development dependencies, once, in a folder under .cache. Resolves with that folder. */
export async function installPackages(
  name: string,
  dependencies: Readonly<Record<string, string>>,
  flags: readonly string[] = [],
): Promise<string> {
  const directory = resolve(import.meta.dirname, "../../.cache", name);
  const manifest = JSON.stringify({ private: true, type: "module", dependencies });
  const mark = join(directory, "installed");
  const isInstalled = (): boolean => existsSync(mark) && readFileSync(mark, "utf8") === manifest;
  if (isInstalled()) return directory;
  rmSync(directory, { recursive: true, force: true });
  // Several test files may install at the same time.
  const draft = `${directory}.${process.pid}`;
  mkdirSync(draft, { recursive: true });
  writeFileSync(join(draft, "package.json"), manifest);
  const args = ["install", "--prefix", draft, "--no-audit", "--no-fund", ...flags];
  await promisify(execFile)("npm", args, { cwd: draft, timeout: 300_000 });
  writeFileSync(join(draft, "installed"), manifest);
  try {
    renameSync(draft, directory);
  } catch (error) {
    if (!isInstalled()) throw error;
    rmSync(draft, { recursive: true });
  }
  return directory;
}
