import { readFileSync } from "node:fs";
import type { Release } from "../../src/store/schema/release.ts";
import { hashesOf, hashesPath, neededVersion, recordedHashes } from "./hashes.ts";

/** Reads a file by its path from the project's root. */
export const readProjectFile = (path: string): string =>
  readFileSync(new URL(`../../${path}`, import.meta.url), "utf8");

/** Returns what each file that `npm run schema` writes must hold, by its path from the project's root. */
export function generatedFiles(release: Release): ReadonlyMap<string, string> {
  const schemaVersion = neededVersion(release, recordedHashes());
  return new Map([
    withText("src/store/schema/check-schema.ts", /(?<=\{ version, schemaVersion: )\d+/, schemaVersion),
    [hashesPath, `${JSON.stringify(hashesOf({ ...release, schemaVersion }), null, 2)}\n`],
    withText(
      "src/store/doctor/lost-definitions.ts",
      /(?<=^ {2}`)[\w\s]+(?=`\.split)/m,
      functionNames(release),
    ),
    withText("docs/operations/upgrading.md", /(?<=^\| )\d+(?= \| [\d.]+, this release)/m, schemaVersion),
  ]);
}

/** The names of the functions, eight on a line. */
const functionNames = ({ baseline, functions }: Release): string =>
  [...baseline, ...functions]
    .flatMap((statement) => /^create (?:or replace )?function inbox\.(\w+)/.exec(statement)?.[1] ?? [])
    .sort()
    .map((name, at) => (at === 0 ? name : `${at % 8 === 0 ? "\n  " : ""} ${name}`))
    .join("");

function withText(path: string, place: RegExp, value: string | number): readonly [string, string] {
  const text = readProjectFile(path);
  if (!place.test(text)) throw new Error(`${path} has nothing that matches ${String(place)}.`);
  return [path, text.replace(place, String(value))];
}
