import assert from "node:assert/strict";
import test from "node:test";
import { beginningOf } from "../../src/cli/input/file-identity.ts";

test("a first line of several MiB belongs to the beginning of a file", () => {
  const file = Buffer.from(`{"pad":"${"x".repeat(3_000_000)}"}\n{}`);
  assert.equal(beginningOf(file).length, file.length);
  assert.ok(beginningOf(Buffer.from("{}\n".repeat(1_000_000))).length < 2_000_000);
});
