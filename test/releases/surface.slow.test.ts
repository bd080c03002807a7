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
import { lastRelease } from "./releases.ts";
import { apiOf, commandsOf, type Names } from "./surface-of.ts";

/** By export or command: the names that were removed on purpose, or `*` for all of them. */
const removed: Names = new Map(
  readFileSync(join(import.meta.dirname, "removed.txt"), "utf8")
    .split("\n")
    .filter((line) => line !== "" && !line.startsWith("#"))
    .map((line) => line.split(": "))
    .map(([owner, names]) => [owner!, names!.split(" ")]),
);

/** A removed member takes its own members, options and texts with it. */
const covers = (listed: string, name: string): boolean =>
  listed === "*" || name === listed || (name.startsWith(listed) && /[.()=]/.test(name[listed.length]!));

/** Returns what is gone and not listed as removed, as lines for removed.txt. */
function missing(released: Names, today: Names): string[] {
  return [...released].flatMap(([owner, names]) => {
    const gone = names.filter(
      (name) => !today.get(owner)?.includes(name) && !removed.get(owner)?.some((one) => covers(one, name)),
    );
    const outermost = gone.filter((name) => !gone.some((other) => other !== name && covers(other, name)));
    return gone.length === 0 ? [] : [`${owner}: ${today.has(owner) ? outermost.join(" ") : "*"}`];
  });
}

test("the exports, types and options of the last release are still there, except those in removed.txt", async () => {
  assert.deepEqual(missing(await apiOf(lastRelease), apiNames(entryPoints)), []);
});

test("the commands and flags of the last release are still there, except those in removed.txt", async () => {
  const program = createProgram(processIo(redactFor({})));
  assert.deepEqual(missing(await commandsOf(lastRelease), new Map(flagsOf(program, "inbox"))), []);
});
