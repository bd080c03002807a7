import { hash } from "node:crypto";
import { readFileSync } from "node:fs";
import type { Release } from "../../src/store/schema/release.ts";

/** What databases may have already. Comments and empty lines do not count. */
export interface Hashes {
  readonly schemaVersion: number;
  /** Of the tables and the functions at that version. */
  readonly schema: string;
  /** Of each upgrade, by its version and its name. */
  readonly upgrades: Readonly<Record<string, string>>;
}

/** Where `npm run schema` records them, from the project's root. */
export const hashesPath = "src/store/schema/hashes.json";

const hashOf = (statements: readonly string[]): string => hash("sha256", statements.join(";\n"));

/** Computes the hashes of a release's SQL. */
export const hashesOf = ({ schemaVersion, baseline, functions, upgrades }: Release): Hashes => ({
  schemaVersion,
  schema: hashOf([...baseline, ...functions]),
  upgrades: Object.fromEntries(
    upgrades.map(({ version, name, statements }) => [`${version}-${name}`, hashOf(statements)]),
  ),
});

/** Reads the hashes that were last recorded. */
export const recordedHashes = (): Hashes =>
  JSON.parse(readFileSync(new URL(`../../${hashesPath}`, import.meta.url), "utf8")) as Hashes;

/** Returns the version that a release's SQL needs. Throws if a recorded upgrade has changed, or if a new one has another version. */
export function neededVersion(release: Release, recorded: Hashes): number {
  const { schema, upgrades } = hashesOf(release);
  const next = recorded.schemaVersion + 1;
  const changed = Object.keys(recorded.upgrades).find((name) => upgrades[name] !== recorded.upgrades[name]);
  if (changed !== undefined)
    throw new Error(
      `Databases may have the upgrade ${changed} already. Leave it as it was, and add upgrades/${next}-NAME.sql. If you have not committed it, first restore the files that this command has written.`,
    );
  const added = Object.keys(upgrades).filter((name) => !(name in recorded.upgrades));
  if (added.length > 1 || added.some((name) => !name.startsWith(`${next}-`)))
    throw new Error(`Put ${added.join(" and ")} into one file, upgrades/${next}-NAME.sql.`);
  return added.length > 0 || schema !== recorded.schema ? next : recorded.schemaVersion;
}
