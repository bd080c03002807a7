import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";

const root = join(import.meta.dirname, "..");

const linesWith = (pattern: RegExp): readonly string[] =>
  ["src", "docs", "examples"]
    .flatMap((folder) => readdirSync(join(root, folder), { recursive: true, withFileTypes: true }))
    .filter((file) => file.isFile() && /\.(ts|md)$/.test(file.name))
    .filter((file) => !file.parentPath.slice(root.length).includes("node_modules"))
    .map((file) => join(file.parentPath, file.name))
    .concat(join(root, "README.md"))
    .flatMap((path) => readFileSync(path, "utf8").split("\n"))
    .filter((line) => pattern.test(line));

test("no printed command lets a package manager fetch inbox or transactional-inbox by name", () => {
  assert.deepEqual(linesWith(/\b(npx|bunx|dlx|npm exec)( -y| --yes)? (transactional-)?inbox\b/), []);
  assert.deepEqual(linesWith(/\b(npm (i|install)|pnpm add|yarn add)( \S+)* transactional-inbox(\s|$|`)/), []);
});
