// Rule: through every client, a message commits whole or not at all. TEST_SEED chooses other programs.
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { testUrl } from "../../support/postgres.ts";
import { testSeed } from "../../support/seed.ts";
import { clientNames } from "./clients.ts";
import { describeFault, runJob, seedsFrom } from "./job.ts";

const count = 60;

describe("generated handlers commit whole or not at all", { concurrency: 2 }, () => {
  for (const clientName of clientNames)
    it(clientName, async () => {
      const programs = seedsFrom((testSeed - 1) * count + 1, count);
      const verdicts = await runJob({
        serverUrl: await testUrl(),
        clientName,
        programs,
        patienceMs: 20_000,
        shrinks: 1,
      });
      const wrong = verdicts.filter(({ faults }) => faults.length > 0);
      assert.deepEqual(
        wrong.map((verdict) => describeFault(clientName, verdict)),
        [],
      );
      assert.ok(
        verdicts.filter(({ isApplied }) => isApplied).length > count / 3,
        "Too few programs were applied.",
      );
    });
});
