import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { join } from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";
import { bundle } from "../../../scripts/bundle.ts";

const run = promisify(execFile);

// Time or memory that grew with the square of the size would pass these limits by far. The time is processor time, so
// that a busy machine does not matter.
const mostMs = 5_000;
test(
  "hostile deliveries of half a megabyte take every format neither long nor much memory",
  { timeout: 600_000 },
  async () => {
    const program = await bundle(join(import.meta.dirname, "hostile-inputs.ts"));
    const { stdout } = await run(process.execPath, ["--max-old-space-size=700", program], {
      timeout: 590_000,
    });
    const results = stdout.trim().split("\n");
    assert.ok(results.length > 200);
    for (const line of results) {
      const [, ms] = /^[a-z0-9-]+ [a-z ]+: (?:message|ignored|rejected) (\d+)$/.exec(line) ?? [];
      assert.ok(Number(ms) < mostMs, line);
    }
  },
);
