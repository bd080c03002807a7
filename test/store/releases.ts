import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, relative, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { build } from "esbuild";
import { forNode } from "../../scripts/bundle.ts";
import { thisRelease } from "../../src/store/schema/release.ts";
import { buildReleased } from "../releases/build-release.ts";
import type { Released } from "../releases/restore-dump.ts";

const root = resolve(import.meta.dirname, "../..");

/** The same program, built with three releases of this package. */
export interface Releases {
  /** An earlier release, as it was built from its own commit. */
  readonly now: string;
  /** The last commit, with one more upgrade that adds a column to the busiest tables. `now` can work with them. */
  readonly next: string;
  /** `now` and `next` refuse to start after its migration. */
  readonly breaking: string;
  remove(): void;
}

/** Every claim uses them. The upgrades of this release alter other tables. */
const alters = ["message", "message_closed"];

/** Turns a clone into a later release, with an upgrade that adds a column. Processes older than `oldest` refuse its schema. */
function writeRelease(clone: string, version: string, column: string, oldest: string): void {
  const edit = (path: string, change: (text: string) => string): void =>
    writeFileSync(join(clone, path), change(readFileSync(join(clone, path), "utf8")));
  const folder = "src/store/schema";
  edit("package.json", (text) => JSON.stringify({ ...(JSON.parse(text) as object), version }));
  edit(`${folder}/release.ts`, (text) => text.replace(/(?<=previous: \{ version: ")[\d.]+/, oldest));
  edit(`${folder}/check-schema.ts`, (text) =>
    text.replace(/(?<=\{ version, schemaVersion: )\d+/, (last) => {
      const upgrade = alters
        .map((table) => `alter table inbox.${table} add column ${column} text;`)
        .join("\n");
      writeFileSync(join(clone, folder, `upgrades/${Number(last) + 1}-${column}.sql`), upgrade);
      return String(Number(last) + 1);
    }),
  );
}

/** Builds a program of this repository from a released commit, and from two that might follow the last commit. */
export async function buildReleases(commit: Released, program: string): Promise<Releases> {
  const clone = mkdtempSync(join(tmpdir(), "inbox-releases-"));
  const bundles = join(root, ".cache/releases", clone.slice(-6));
  mkdirSync(bundles, { recursive: true });
  execFileSync("git", ["clone", "--quiet", "--depth", "1", pathToFileURL(root).href, clone]);
  const bundle = async (version: string): Promise<string> => {
    const outfile = join(bundles, `${version}.mjs`);
    const contents = readFileSync(program, "utf8");
    const resolveDir = join(clone, relative(root, dirname(program)));
    await build({ ...forNode, stdin: { contents, loader: "ts", resolveDir }, outfile, logLevel: "silent" });
    return outfile;
  };
  const release = (version: string, column: string, oldestRelease: string): Promise<string> => {
    writeRelease(clone, version, column, oldestRelease);
    return bundle(version);
  };
  try {
    return {
      now: await buildReleased(commit, [relative(root, program)]),
      next: await release("98.0.0", "note", thisRelease().previous.version),
      breaking: await release("99.0.0", "remark", "99.0.0"),
      remove: () => rmSync(bundles, { recursive: true, force: true }),
    };
  } finally {
    rmSync(clone, { recursive: true, force: true });
  }
}
