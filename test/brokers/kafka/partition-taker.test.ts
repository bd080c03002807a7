import assert from "node:assert/strict";
import test from "node:test";
import { PartitionTaker } from "../../../src/brokers/kafka/partition-taker.ts";
import { until } from "../../support/wait.ts";

/** The first warning when a group is at offset 1 of a log that starts at 3, and the broker fails so many times. */
const warningAfter = (failures: number) =>
  new Promise<string>((warn) => {
    const watermarks = () =>
      failures-- > 0 ? Promise.reject(new Error("no leader")) : Promise.resolve({ low: 3n, high: 4n });
    const run = { settings: { groupId: "g" }, intake: { warn, facts: {} }, session: { watermarks } };
    void new PartitionTaker(run as never).take([{ topic: "payments", partition: 0, start: 1n }]);
  });

test("deleted records are reported although the broker fails at first", async () => {
  assert.match(await warningAfter(1), /starts at offset 3, and the group was at 1/);
});

test("an offset that cannot be checked is reported", async () => {
  assert.match(await warningAfter(Infinity), /could not check that offset 1 still exists: .*no leader/);
});

test("only records that wait when a partition is taken count as redelivered", async () => {
  const session = { watermarks: () => Promise.resolve({ low: 0n, high: 8n }) };
  const intake = { warn: assert.fail, facts: { maxInHand: 9_000 } };
  const taker = new PartitionTaker({ settings: { groupId: "g" }, intake, session } as never);
  const taken = await taker.take(
    [5n, 8n].map((start, partition) => ({ topic: "payments", partition, start })),
  );
  await until(() => taken.every(({ suspects }) => suspects < 9_000));
  assert.deepEqual(
    taken.map(({ suspects }) => suspects),
    [3, 0],
  );
});
