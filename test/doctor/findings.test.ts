import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { findingsDocument } from "../../scripts/findings-doc.ts";
import { checks } from "../../src/doctor/all-checks.ts";

const read = (path: string): string => readFileSync(join(import.meta.dirname, "../..", path), "utf8");
const namesIn = (text: string, pattern: RegExp) => [...text.matchAll(pattern)].map(([, name]) => name);

test("docs/operations/findings.md lists everything that the doctor can find", () => {
  const [, section = ""] = read("docs/operations/findings.md").split("## Findings");
  assert.deepEqual(namesIn(section.split("\n## ")[0]!, /^\| `([a-z-]+)` \| /gm), Object.keys(checks));
});

test("docs/operations/findings.md says what the comment of each check says", () => {
  assert.equal(read("docs/operations/findings.md"), findingsDocument(), "Run npm run docs.");
});

// It reads the text, because importing that file would run its slow tests.
test("test/doctor/doctor.slow.test.ts plants a fault for every finding", () => {
  const [, faults = ""] =
    /^const faults\b.*\n([^]*?)^};/m.exec(read("test/doctor/doctor.slow.test.ts")) ?? [];
  assert.deepEqual(namesIn(faults, /^ {2}(?:async )?"?([a-z-]+)"?[:(]/gm), Object.keys(checks));
});
