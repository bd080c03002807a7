import { readdirSync, readFileSync } from "node:fs";
import { join, sep } from "node:path";

/** The texts of `.sql` files, by their paths in a folder, such as `functions/claim/claim.sql`. */
export type SqlFiles = Readonly<Record<string, string>>;

/** Reads all `.sql` files below a folder, in the order of their paths. Leaves out empty lines, and lines with only a comment. */
export function readSqlIn(folder: string): SqlFiles {
  const paths = readdirSync(folder, { recursive: true, encoding: "utf8" }).filter((path) =>
    path.endsWith(".sql"),
  );
  const codeOf = (path: string): string =>
    readFileSync(join(folder, path), "utf8")
      .split(/\r?\n/)
      .filter((line) => !/^\s*(--|$)/.test(line))
      .join("\n");
  return Object.fromEntries(
    paths
      .map((path) => path.replaceAll(sep, "/"))
      .sort()
      .map((path) => [path, codeOf(path)]),
  );
}
