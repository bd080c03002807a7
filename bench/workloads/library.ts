import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { bundle } from "../../scripts/bundle.ts";

/** Makes one file of the package, or of a benchmark's program, as it was at a commit, and returns its path. */
export async function libraryAt(commit: string, entry = "src/index.ts"): Promise<string> {
  const cwd = resolve(import.meta.dirname, "../..");
  const input = execFileSync("git", ["archive", commit, "src", "bench", "package.json"], {
    cwd,
    maxBuffer: 2 ** 28,
  });
  // Not in .cache, whose files `bundle` leaves out.
  const directory = mkdtempSync(join(tmpdir(), "inbox-bench-"));
  try {
    execFileSync("tar", ["-x", "-C", directory], { input });
    return await bundle(join(directory, entry));
  } finally {
    rmSync(directory, { recursive: true });
  }
}
