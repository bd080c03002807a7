import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { test } from "node:test";
import { testUrl } from "../support/postgres.ts";

// The runner bundles each test with the package, but the kit tells their timers apart by file.
test("each call of the kit works under fake timers, with each driver", async () => {
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    ["--import", "tsx", "test/testing/under-fake-timers.ts"],
    {
      env: { ...process.env, NODE_TEST_CONTEXT: undefined, DATABASE_URL: await testUrl() },
      encoding: "utf8",
      timeout: 120_000,
    },
  );
  assert.equal(status, 0, stdout + stderr);
});
