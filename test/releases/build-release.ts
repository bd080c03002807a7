import { execFileSync } from "node:child_process";
import { hash, randomUUID } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { build } from "esbuild";
import { forNode } from "../../scripts/bundle.ts";
import type { Released } from "./releases.ts";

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

/** Returns the version of the working tree or the release in this folder. */
export const versionIn = (folder: string): string =>
  (JSON.parse(readFileSync(join(folder, "package.json"), "utf8")) as { readonly version: string }).version;

/** Builds these files of a release into one module, and returns its path. They are relative to the repository. */
export async function buildReleased(commit: Released, files: readonly string[]): Promise<string> {
  const resolveDir = releasedPackage(commit);
  const contents = files.map((file) => `export * from "./${file}";`).join("\n");
  const path = join(resolveDir, `${hash("sha256", contents).slice(0, 16)}.mjs`);
  if (existsSync(path)) return path;
  const outfile = `${path}.${randomUUID()}`;
  await build({ ...forNode, stdin: { contents, resolveDir }, outfile, logLevel: "silent" });
  renameSync(outfile, path);
  return path;
}

/** Loads the exports of these files of a release into this process. Their types are not those of today. */
export const importReleased = async (commit: Released, files: readonly string[]): Promise<any> =>
  import(pathToFileURL(await buildReleased(commit, files)).href);
