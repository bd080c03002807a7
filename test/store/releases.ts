import { execFileSync } from "node:child_process";
import { appendFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, relative, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { build } from "esbuild";
import { forNode } from "../../scripts/bundle.ts";
import { buildReleased } from "../releases/build-release.ts";
import type { Released } from "../releases/restore-dump.ts";

const root = resolve(import.meta.dirname, "../..");

/** The same program, built with three releases of this package. */
export interface Releases {
  /** An earlier release, as it was built from its own commit. */
  readonly now: string;
  /** The last commit, with one more step that adds a column to the busiest tables. `now` can work with them. */
  readonly next: string;
  /** `now` and `next` refuse to start after its migration. */
  readonly breaking: string;
  remove(): void;
}

/** Every claim uses them. The steps of this release alter other tables. */
const alters = ["message", "message_closed"];

/** Appends a release to the end of release.ts, as if someone had written it there and in check-schema.ts. */
const nextRelease = (version: string, column: string, oldestRelease: string): string => `
import { thisVersion as ${column}Version } from "./check-schema.ts";
Object.assign(thisRelease, {
  version: "${version}",
  steps: [...thisRelease.steps, {
    name: "${column}",
    oldestRelease: "${oldestRelease}",
    alters: ${JSON.stringify(alters)},
    sql: (schema) => \`${alters.map((table) => `alter table \${schema}.${table} add column ${column} text;`).join(" ")}\`,
  }],
});
Object.assign(${column}Version, thisRelease);
`;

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
    const text = nextRelease(version, column, oldestRelease);
    appendFileSync(join(clone, "src/store/schema/release.ts"), text);
    return bundle(version);
  };
  try {
    return {
      now: await buildReleased(commit, [relative(root, program)]),
      next: await release("98.0.0", "note", "0.1.0"),
      breaking: await release("99.0.0", "remark", "99.0.0"),
      remove: () => rmSync(bundles, { recursive: true, force: true }),
    };
  } finally {
    rmSync(clone, { recursive: true, force: true });
  }
}
