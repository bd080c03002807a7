import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { entryPoints } from "../../scripts/entry-points.ts";
import { processIo } from "../../src/cli/io.ts";
import { createProgram } from "../../src/cli/program.ts";
import { redactFor } from "../../src/cli/output/redact.ts";
import { apiNames } from "./api-names.ts";
import { flagsOf } from "./flags-of.ts";
import { releases } from "./releases.ts";

type Names = ReadonlyMap<string, readonly string[]>;

/** Reads a file of lines such as `inbox migrate: --print --role`. */
function read(file: string): Names {
  const lines = readFileSync(join(import.meta.dirname, file), "utf8")
    .trim()
    .split("\n");
  return new Map(lines.map((line) => line.split(": ")).map(([owner, names]) => [owner!, names!.split(" ")]));
}

/** Both releases have these types, with other members. The types are those of 4b8679f. */
const changed = read("1416288/changed.txt");

const missing = (file: string, today: Names, excused?: Names): string[] =>
  [...read(file)].flatMap(([owner, names]) =>
    names
      .filter(
        (name) =>
          !today.get(owner)?.includes(name) && !excused?.get(owner)?.some((start) => name.startsWith(start)),
      )
      .map((name) => `${owner}: ${name}`),
  );

let api: Names | undefined;

for (const { commit: release } of releases) {
  test(`the exports, types and options of ${release} are still there`, () => {
    assert.deepEqual(
      missing(
        `${release}/api.txt`,
        (api ??= apiNames(entryPoints)),
        release === "1416288" ? changed : undefined,
      ),
      [],
    );
  });

  test(`the commands and flags of ${release} are still there`, () => {
    const program = createProgram(processIo(redactFor({})));
    assert.deepEqual(missing(`${release}/commands.txt`, new Map(flagsOf(program, "inbox"))), []);
  });
}
