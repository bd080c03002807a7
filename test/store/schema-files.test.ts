import assert from "node:assert/strict";
import { test } from "node:test";
import { generatedFiles, readProjectFile } from "../../scripts/schema/generated-files.ts";
import { hashesOf, neededVersion } from "../../scripts/schema/hashes.ts";
import { printMigrations } from "../../src/index.ts";
import { tablesAt } from "../../src/store/schema/lost-tables.ts";
import { thisRelease } from "../../src/store/schema/release.ts";
import { sqlFiles } from "../../src/store/schema/sql-files.ts";
import { sqlStatements } from "../../src/util/sql-text/lexer.ts";
import { rollingReleases } from "../releases/releases.ts";
import { laterRelease } from "./later-release.ts";

const release = thisRelease();

test("the version of the schema has risen with each change of its SQL", () => {
  for (const [path, text] of generatedFiles(release))
    assert.ok(
      readProjectFile(path) === text,
      `The schema's SQL has changed, but ${path} has not. Run: npm run schema`,
    );
});

test("a changed function, a changed table and a new upgrade each need the next version", () => {
  const [recorded, next] = [hashesOf(release), release.schemaVersion + 1];
  const edited = (statements: readonly string[]) => statements.with(0, `${statements[0]} `);
  assert.equal(neededVersion(release, recorded), release.schemaVersion);
  assert.equal(neededVersion({ ...release, functions: edited(release.functions) }, recorded), next);
  assert.equal(neededVersion({ ...release, baseline: edited(release.baseline) }, recorded), next);
  assert.equal(neededVersion(laterRelease({ note: ["select 1"] }), recorded), next);
});

test("an upgrade that databases may have cannot change, and a new one cannot take an old version", () => {
  const recorded = hashesOf(release);
  const [first, ...others] = release.upgrades;
  const withUpgrades =
    (...upgrades: typeof others) =>
    () =>
      neededVersion({ ...release, upgrades }, recorded);
  assert.throws(withUpgrades({ ...first!, statements: ["select 1"] }, ...others), /Leave it as it was/);
  assert.throws(withUpgrades(...others), /Leave it as it was/);
  assert.throws(withUpgrades(first!, ...others, { ...first!, name: "late" }), /Put 2-late into one file/);
});

test("the previous release is the last one that the tests know", () => {
  const { version, schemaVersion } = rollingReleases.at(-1)!;
  assert.deepEqual(release.previous, { version, schemaVersion });
});

test("the file of a function holds that function, and nothing else", () => {
  const files = Object.entries(sqlFiles()).filter(([path]) => path.startsWith("functions/"));
  assert.equal(release.functions.length, files.length, "Two files have the same name.");
  for (const [path, text] of files) {
    assert.ok(text.startsWith(`create or replace function inbox.${/(\w+)\.sql$/.exec(path)![1]}(`), path);
    assert.equal(sqlStatements(text).length, 1, path);
  }
});

test("an upgrade creates no table, and lost-tables.ts lists those of tables.sql", () => {
  const created = (statements: readonly string[]) =>
    statements.flatMap((one) => /^create table (?:inbox\.)?(\w+)/.exec(one)?.[1] ?? []);
  assert.deepEqual(created(release.upgrades.flatMap(({ statements }) => statements)), []);
  assert.deepEqual(tablesAt(release.schemaVersion).toSorted(), created(release.baseline).toSorted());
});

test("the printed script has the tables first, and each function once", async () => {
  const script = await printMigrations();
  const names = [...script.matchAll(/^\$step\$create or replace function "inbox"\.(\w+)/gm)].map(
    ([, name]) => name,
  );
  assert.equal(new Set(names).size, release.functions.length);
  assert.equal(names.length, release.functions.length);
  assert.ok(
    script.lastIndexOf("create table if not exists") < script.search(/create (or replace )?function/),
  );
  assert.ok(script.split("\n").length <= 5_200, `It has ${script.split("\n").length} lines.`);
});
