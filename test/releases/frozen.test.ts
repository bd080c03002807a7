import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { test } from "node:test";
import { thisRelease } from "../../src/store/schema/release.ts";

/** The SHA-256 of each released step, in order. Append to it with each release. */
const released = ["a9c359ff0476ea576632e4c60dbf42f17e358c0f330fc5bd6ebaca3f69baf53b"];

test("released steps of the schema never change", () => {
  for (const [i, hash] of released.entries()) {
    const { name, sql } = thisRelease.steps[i]!;
    const now = createHash("sha256").update(sql('"inbox"')).digest("hex");
    assert.equal(
      now,
      hash,
      `Databases have the step "${name}" already. Add a step in src/store/schema/steps instead.`,
    );
  }
});

test("processes of 0.1.0 may run beside every step", () => {
  assert.deepEqual(
    thisRelease.steps.filter(({ oldestRelease }) => oldestRelease !== "0.1.0"),
    [],
  );
});
