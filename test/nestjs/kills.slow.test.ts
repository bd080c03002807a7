import assert from "node:assert/strict";
import test from "node:test";
import { testQueue } from "../brokers/rabbitmq/support.ts";
import { testSeed } from "../support/seed.ts";
import { playKills } from "./play-kills.ts";

test("examples/nestjs ends with exact sums after kills and a bad migration, without an operator", async (t) => {
  const queue = await testQueue(t);
  if (queue === undefined) return;
  const { faults } = await playKills(t, queue, {
    kills: 2,
    processes: 1,
    migrationMs: 1_000,
    seed: testSeed,
  });
  assert.deepEqual(faults, { lost: 0, doubled: 0, wrongBalances: 0, quarantined: 0 });
});
