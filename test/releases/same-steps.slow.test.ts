import assert from "node:assert/strict";
import { test } from "node:test";
import { releasedSteps } from "../../src/store/schema/released/steps.ts";
import type { Step } from "../../src/store/schema/step.ts";
import { importReleased } from "./build-release.ts";
import { lastRelease } from "./releases.ts";

const withText = (step: Step): object => ({ ...step, sql: step.sql('"other"') });

test("each step that the last release runs is frozen, byte for byte", async () => {
  const release = (await importReleased(lastRelease, ["src/store/schema/release.ts"])) as {
    thisRelease: { steps: readonly Step[] };
  };
  const { steps } = release.thisRelease;
  assert.deepEqual(releasedSteps().slice(0, steps.length).map(withText), steps.map(withText));
});
