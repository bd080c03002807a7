import assert from "node:assert/strict";
import test, { describe, type TestContext } from "node:test";
import type { KafkaSource } from "../../../src/kafka.ts";
import type { Intake, SettledNote } from "../../../src/inbox/source.ts";
import type { Logger } from "../../../src/observe/log.ts";
import { recordEffect, testInbox } from "../../inbox/support.ts";
import {
  assertCommitted,
  clients,
  drive,
  eventually,
  identity,
  idOf,
  quickKafka,
  recreate,
  testTopic,
  type TestTopic,
} from "./support.ts";

// The broker forgets the offsets of a group that was away for a week, or somebody deletes them.

const ids = (from: number, count: number): string[] =>
  Array.from({ length: count }, (_, i) => `m${from + i}`);
const publish = (at: TestTopic, list: readonly string[]): Promise<void> =>
  at.publish(list.map((id) => ({ id })));

function warnTo(warnings: string[]): Logger {
  const silent = (): void => undefined;
  return { debug: silent, info: silent, error: silent, warn: (text) => void warnings.push(text) };
}

/** Its last member may have left a moment ago. */
async function deleteOffsets(at: TestTopic): Promise<void> {
  const deleted = (): Promise<boolean> =>
    at.admin.deleteGroups([at.groupId]).then(
      () => true,
      () => false,
    );
  assert.ok(await eventually(deleted, Boolean), "the group was deleted");
}

/** A source that meets a database whose history is "1", and what that knows about each log. */
const withNote = (source: KafkaSource, note: Pick<SettledNote, "offset" | "history">): KafkaSource => ({
  ...source,
  start: (intake) =>
    source.start({
      ...intake,
      knownLogs: async (logs) => ({
        history: "1",
        notes: new Map(logs.map((log) => [log, { ...note, log, digest: "of another record" }])),
      }),
    }),
});

describe("lost offsets", { concurrency: 4 }, () => {
  for (const [name, makeClient] of Object.entries(clients)) {
    const open = async (t: TestContext, at: TestTopic, maxAhead = 100_000) => {
      const client = await makeClient(t, at);
      if (client === undefined) return undefined;
      return (): KafkaSource =>
        quickKafka({ client, topics: [at.topic], groupId: at.groupId, identity }, { maxAhead });
    };

    test(`${name}: a group that has lost its offsets goes on behind what was settled, and says so`, async (t) => {
      const at = await testTopic(t);
      const make = at && (await open(t, at));
      if (at === undefined || make === undefined) return;
      const warnings: string[] = [];
      const { inbox, effects } = await testInbox(t, { logger: warnTo(warnings) });
      await publish(at, ids(0, 20));
      const before = inbox.run(make(), recordEffect);
      await assertCommitted(at, 20);
      await before.stop();
      await deleteOffsets(at);
      await publish(at, ids(20, 5));
      const after = inbox.run(make(), recordEffect);
      await assertCommitted(at, 25);
      const { deliveries, outcomes } = await after.stop();
      assert.equal(outcomes.applied, 5);
      assert.ok(deliveries < 25, `${deliveries} deliveries`);
      assert.equal(Object.keys(await effects()).length, 25);
      const [said = ""] = warnings.filter((text) => text.includes("lost its offset"));
      assert.match(said, /continues after offset \d+/);
    });

    test(`${name}: a topic that was created again is read from its first record, though its records have the same time`, async (t) => {
      const at = await testTopic(t);
      const make = at && (await open(t, at));
      if (at === undefined || make === undefined) return;
      const warnings: string[] = [];
      const { inbox, effects } = await testInbox(t, { logger: warnTo(warnings) });
      // Not older: after a week, the broker may delete them at any moment.
      const businessDay = String(Date.now() - 3_600_000);
      const load = (list: readonly string[]): Promise<void> =>
        at.publish(list.map((id) => ({ id, timestamp: businessDay })));
      await load(ids(0, 10));
      const before = inbox.run(make(), recordEffect);
      await assertCommitted(at, 10);
      await before.stop();
      await deleteOffsets(at);
      await recreate(at);
      await load(ids(100, 25));
      const after = inbox.run(make(), recordEffect);
      await assertCommitted(at, 25);
      const { outcomes } = await after.stop();
      assert.equal(outcomes.applied, 25);
      assert.equal(Object.keys(await effects()).length, 35);
      assert.match(warnings.join("\n"), /read from its first record/);
    });

    test(`${name}: where the record that was settled last is another one, all records are read, in their order`, async (t) => {
      const at = await testTopic(t);
      const make = at && (await open(t, at, 5));
      if (at === undefined || make === undefined) return;
      await publish(at, ids(0, 10));
      const source = (): KafkaSource => withNote(make(), { offset: 7n, history: "1" });
      const lost = await drive(t, source());
      lost.ackAll();
      assert.deepEqual((await lost.take(10)).map(idOf), ids(0, 10));
      await lost.source.close();
      await at.setCommitted(0);
      const setBack = await drive(t, source());
      await setBack.until("a warning", () =>
        setBack.warnings.some((text) => /read again from offset 0/.test(text)),
      );
    });

    test(`${name}: after a failover, a partition without new records gets a new note`, async (t) => {
      const at = await testTopic(t);
      const make = at && (await open(t, at));
      if (at === undefined || make === undefined) return;
      await publish(at, ids(0, 10));
      await at.setCommitted(10);
      const { source, warnings } = await drive(t, withNote(make(), { offset: 9n, history: "before" }));
      const notes = await eventually(
        async () => (await source.settledRecords?.()) ?? [],
        (list) => list.length > 0,
      );
      assert.deepEqual(
        notes.map(({ offset, history }) => [offset, history]),
        [[9n, "1"]],
      );
      assert.deepEqual(warnings, [], "nothing is missing");
    });

    test(`${name}: a new partition is noted before it is read, so that its first records are read again after a failover`, async (t) => {
      const at = await testTopic(t);
      const make = at && (await open(t, at));
      if (at === undefined || make === undefined) return;
      const noted: bigint[] = [];
      const knownLogs: Intake["knownLogs"] = async (_logs, begins) => {
        noted.push(...(begins?.values() ?? []));
        return { history: "before", notes: new Map() };
      };
      const source = make();
      const first = await drive(t, { ...source, start: (intake) => source.start({ ...intake, knownLogs }) });
      await eventually(
        async () => noted.length,
        (count) => count > 0,
      );
      assert.deepEqual(noted, [0n]);
      await first.source.close();
      await publish(at, ids(0, 10));
      await at.setCommitted(10);
      const after = await drive(t, withNote(make(), { offset: noted[0]! - 1n, history: "before" }));
      assert.deepEqual((await after.take(10)).map(idOf), ids(0, 10));
    });

    test(`${name}: a topic that was created again before a failover is read from its first record`, async (t) => {
      const at = await testTopic(t);
      const make = at && (await open(t, at));
      if (at === undefined || make === undefined) return;
      await publish(at, ids(0, 10));
      await at.setCommitted(5);
      const driven = await drive(t, withNote(make(), { offset: 50n, history: "before" }));
      assert.deepEqual((await driven.take(10)).map(idOf), ids(0, 10));
    });
  }
});
