import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { bundle } from "../../scripts/bundle.ts";
import type { Released } from "./restore-dump.ts";

const root = resolve(import.meta.dirname, "../..");

/** Returns a folder with the files of a released commit. It needs the history, so a shallow clone will not do. */
export function releasedPackage(commit: Released): string {
  const folder = join(root, ".cache/released", commit);
  if (existsSync(folder)) return folder;
  mkdirSync(dirname(folder), { recursive: true });
  const input = execFileSync("git", ["archive", commit], { cwd: root, maxBuffer: 2 ** 28 });
  const partial = mkdtempSync(`${folder}-`);
  execFileSync("tar", ["-x", "-f", "-", "-C", partial], { input });
  try {
    renameSync(partial, folder);
  } catch (error) {
    // Another test may have been faster.
    rmSync(partial, { recursive: true });
    if (!existsSync(folder)) throw error;
  }
  return folder;
}

/** Builds a program as a release had it, and returns its path. `program` is relative to the repository. */
export const releasedProgram = (commit: Released, program: string): Promise<string> =>
  bundle(join(releasedPackage(commit), program));

/** Loads the exports of these files of a release into this process. Their types are not those of today. */
export async function importReleased(commit: Released, files: readonly string[]): Promise<any> {
  const code = files.map((file) => `export * from "./${file}";`).join("\n");
  const program = await bundle({ name: commit, directory: releasedPackage(commit), code });
  return import(pathToFileURL(program).href);
}
