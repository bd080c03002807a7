import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestEnd, type Scope } from "../support/cleanup.ts";
import { moduleHead } from "./consumer-module.ts";
import { runHere, type InProcessOptions } from "./in-process.ts";

/** A directory for modules and lists, and a way to run command lines against a database. */
export function project(t: Scope, url: string) {
  const directory = mkdtempSync(join(tmpdir(), "inbox-project-"));
  onTestEnd(t, () => rmSync(directory, { recursive: true, force: true }));
  function file(name: string, text: string): string {
    writeFileSync(join(directory, name), text);
    return join(directory, name);
  }
  return {
    file,
    /** Writes a module with this default export. */
    module: (name: string, code: string): string =>
      file(`${name}.mjs`, `${moduleHead}export default ${code};`),
    /** Runs a line whose words have no spaces, checks its exit code, and resolves with all its output. */
    async inbox(exitCode: number, line: string, more: Omit<InProcessOptions, "env"> = {}): Promise<string> {
      const { code, stdout, stderr } = await runHere(line.split(" "), {
        ...more,
        env: { DATABASE_URL: url },
      });
      assert.equal(code, exitCode, `${line}\n${stdout}${stderr}`);
      return stdout + stderr;
    },
  };
}
