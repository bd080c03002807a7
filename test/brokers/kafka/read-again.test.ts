import assert from "node:assert/strict";
import test, { type TestContext } from "node:test";
import { setImmediate as turn } from "node:timers/promises";
import { Assignments } from "../../../src/brokers/kafka/assignments.ts";
import { CursorPartitions } from "../../../src/brokers/kafka/cursor-partitions.ts";
import { createCursorReader } from "../../../src/brokers/kafka/cursor-reader.ts";
import type { ClientEvents, KafkaSession, Position } from "../../../src/brokers/kafka/kafka-client.ts";
import { kafkaSettings } from "../../../src/brokers/kafka/kafka-options.ts";
import { PartitionTaker } from "../../../src/brokers/kafka/partition-taker.ts";
import type { Delivery } from "../../../src/inbox/source.ts";
import { offsets } from "../../../src/index.ts";
import { testIntake } from "../../support/intake.ts";
import { gate } from "../../support/wait.ts";
import { recordAt } from "./record-at.ts";
import { identity, quickKafka } from "./support.ts";

// After a failover, partitions are taken again. These tests put a rebalance into each wait of that.

const [first, second] = [0, 1].map((partition) => ({ topic: "t", partition, start: 10n }));
const both = [first!, second!];
const nothing = (): Promise<void> => Promise.resolve();

/** Two partitions with cursors, each with a message in hand. */
async function scene(t: TestContext) {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const epochs = new Map<string, number>();
  const seeks: Position[] = [];
  const broker = { answers: (_partition: number) => Promise.resolve() };
  const intake = testIntake({
    deliver: () => Promise.resolve(),
    warn: () => undefined,
    end: (error) => assert.fail(error),
    takeCursor(log) {
      epochs.set(log, (epochs.get(log) ?? 0) + 1);
      const position = { log, epoch: String(epochs.get(log)) };
      return Promise.resolve({ kind: "taken", position, incarnation: "t1", applied: 9n });
    },
    markEnd: () => Promise.resolve({ accept: undefined }),
  });
  const session = {
    identify: () => Promise.resolve({ clusterId: undefined, topicId: "t1" }),
    watermarks: ({ partition }: Position) => broker.answers(partition).then(() => ({ low: 0n, high: 100n })),
    seek: (position: Position) => Promise.resolve(void seeks.push(position)),
  } as unknown as KafkaSession;
  const client = { name: "some-client", rebalanceTimeoutMs: 1_000, open: () => Promise.resolve(session) };
  const settings = kafkaSettings({ client, topics: ["t"], groupId: "g" });
  const cursors = new CursorPartitions(createCursorReader(offsets(), settings, intake), intake);
  t.after(() => cursors.stop());
  await cursors.start(session);
  const run = { settings, intake, session, stopped: false };
  const assignments = new Assignments({
    ...{ run, cursors, taker: new PartitionTaker(run) },
    commit: () => Promise.resolve(),
    drop: () => undefined,
  });
  await assignments.assigned(both);
  const before = assignments.all();
  for (const partition of before) partition.inHand = 1;
  return {
    ...{ assignments, broker, seeks },
    async settle() {
      for (const partition of before) {
        partition.inHand = 0;
        partition.onDrained();
      }
      await turn();
    },
    async passTimeLimit() {
      t.mock.timers.tick(settings.revokeTimeoutMs);
      await turn();
    },
    /** How often the cursor of each partition was taken. */
    takings: () => [...epochs.values()],
    /** Each partition that this process has, and whether the database would let it apply a record. */
    owned: () =>
      assignments.all().map(({ partition, state, cursor }) => {
        const { log, epoch } = cursor!.position;
        return `${partition} ${state}${epoch === String(epochs.get(log)) ? "" : ", locked out"}`;
      }),
  };
}

test("partitions that come back while their messages were awaited keep their new cursors", async (t) => {
  const { assignments, settle, passTimeLimit, owned } = await scene(t);
  assignments.readAgain("after");
  await Promise.all([assignments.revoked(both), settle()]);
  await assignments.assigned(both);
  await passTimeLimit();
  assert.deepEqual(owned(), ["0 open", "1 open"]);
});

test("partitions that are being assigned again are not left out", async (t) => {
  const { assignments, broker, settle, owned } = await scene(t);
  assignments.readAgain("after");
  assignments.lost(both);
  const answer = gate();
  broker.answers = () => answer.opened;
  const assigning = assignments.assigned(both);
  await settle();
  answer.open();
  assert.deepEqual(await assigning, both);
  await turn();
  assert.deepEqual(owned(), ["0 open", "1 open"]);
});

for (const how of ["revoked", "lost"] as const) {
  test(`the cursor of a partition that was ${how} meanwhile is left to its next owner, and the other is read again`, async (t) => {
    const { assignments, settle, passTimeLimit, takings, owned, seeks } = await scene(t);
    assignments.readAgain("after");
    await Promise.all([assignments[how]([first!]), settle()]);
    await passTimeLimit();
    assert.deepEqual(takings(), [1, 2]);
    assert.deepEqual(owned(), ["1 open"]);
    assert.deepEqual(seeks, [{ topic: "t", partition: 1, offset: 10n }]);
  });
}

test("a cursor from before a rebalance does not replace one that is taken after it", async (t) => {
  const { assignments, broker, settle, owned } = await scene(t);
  const [early, late] = [gate(), gate()];
  // The first partition has its cursor, and waits for the second.
  broker.answers = (partition) => (partition === 1 ? early.opened : Promise.resolve());
  assignments.readAgain("after");
  await settle();
  await assignments.revoked(both);
  await assignments.assigned([first!]);
  broker.answers = () => late.opened;
  assignments.readAgain("later");
  for (const { open } of [early, late]) {
    await turn();
    open();
  }
  await turn();
  assert.deepEqual(owned(), ["0 open"]);
});

for (const how of ["revoked", "lost"] as const) {
  test(`messages of a partition that was ${how} during a failover do not begin on the new server`, async (t) => {
    const session = {
      watermarks: async () => ({ low: 0n, high: 100n }),
      commit: nothing,
      stop: nothing,
      close: nothing,
    };
    let events!: ClientEvents;
    const source = quickKafka({
      ...{ topics: ["t"], groupId: "g", identity },
      client: {
        ...{ name: "some-client", rebalanceTimeoutMs: 60_000 },
        open: async (_, given) => ((events = given), session as unknown as KafkaSession),
      },
    });
    t.after(() => source.close());
    const inHand: Delivery[] = [];
    await source.start(
      testIntake({
        deliver: async (list) => void inHand.push(...list),
        end: (error) => assert.fail(error),
        warn: () => undefined,
        knownLogs: async () => ({ history: "before", notes: new Map() }),
      }),
    );
    await events.assigned([first!]);
    await events.records([{ ...recordAt(10n), headers: { "message-id": "m" } }]);
    assert.equal(inHand.length, 1);
    const leaving = events[how]([first!]);
    const withdrawn = ["before", "after"].map((history) => source.readAgain?.(history));
    await source.settle([[inHand[0]!, { kind: "release" }]]);
    await leaving;
    assert.deepEqual(withdrawn, [[], inHand]);
  });
}
