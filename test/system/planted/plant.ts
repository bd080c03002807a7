import { execFileSync } from "node:child_process";
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync } from "node:fs";
import { join, resolve } from "node:path";
import { transform } from "esbuild";
import type { Bug } from "./bugs.ts";

export const root: string = resolve(import.meta.dirname, "../../..");

/** Returns the bug's file with the bug in it. Throws if the bug is out of date, or if the result does not build. */
export async function withBug({ file, right, wrong }: Bug, directory: string): Promise<string> {
  const parts = readFileSync(join(directory, file), "utf8").split(right);
  if (parts.length !== 2)
    throw new Error(`${file} has this text ${parts.length - 1} times, not once: ${right}`);
  const code = parts.join(wrong);
  if (file.endsWith(".ts")) await transform(code, { loader: "ts", sourcefile: file });
  return code;
}

/** Copies the working tree, with changes that are not committed. The history and what is installed are only linked. */
export function copyWorkingTree(copy: string): void {
  const listed = execFileSync("git", ["ls-files", "-z", "--cached", "--others", "--exclude-standard"], {
    cwd: root,
    encoding: "utf8",
  });
  for (const file of listed.split("\0"))
    if (file !== "" && file !== "node_modules" && existsSync(join(root, file)))
      cpSync(join(root, file), join(copy, file));
  for (const directory of [root, copy]) mkdirSync(join(directory, ".cache"), { recursive: true });
  const cached = readdirSync(join(root, ".cache")).map((name) => join(".cache", name));
  for (const path of [".git", "node_modules", ...cached]) symlinkSync(join(root, path), join(copy, path));
}
