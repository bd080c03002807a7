import assert from "node:assert/strict";
import test, { describe, type TestContext } from "node:test";
import type { KafkaClient } from "../../../src/kafka.ts";
import { backUp } from "../../system/failover/backup.ts";
import { recordEffect, testInbox } from "../../inbox/support.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { until } from "../../support/wait.ts";
import { clients, identity, quickKafka, testTopic } from "./support.ts";

describe("where reading starts", { concurrency: 6 }, () => {
  for (const [name, makeClient] of Object.entries(clients)) {
    async function open(t: TestContext, startsAt: KafkaClient["startsAt"] = "earliest") {
      const at = await testTopic(t);
      const client = at && (await makeClient(t, { ...at, startsAt }));
      if (at === undefined || client === undefined) return undefined;
      const given = await testInbox(t);
      let sent = 0;
      return {
        ...given,
        at,
        send: (length: number) => at.publish(Array.from({ length }, () => ({ id: `m${sent++}` }))),
        warnings: () => given.logged.filter((line) => /^warn: .*backup/.test(line)).join(),
        /** Runs a new process until nothing is left. Resolves with the number of effects. */
        async consume(): Promise<number> {
          const run = given
            .inboxWith({})
            .run(quickKafka({ client, topics: [at.topic], groupId: at.groupId, identity }), recordEffect);
          onTestEnd(t, async () => void (await run.stop()));
          await until(async () => (await run.health()).lag === 0);
          await run.stop();
          return (await given.pool.query("select from applied")).rows.length;
        },
      };
    }

    test(`${name}: an old dump is healed, and a complete one causes no warning`, async (t) => {
      const stage = await open(t);
      if (stage === undefined) return;
      await stage.send(10);
      await stage.consume();
      const restore = await backUp(stage);
      await restore();
      await stage.send(25);
      assert.deepEqual([await stage.consume(), stage.warnings()], [35, ""]);
      await restore();
      await stage.send(5);
      assert.equal(await stage.consume(), 40);
      assert.match(stage.warnings(), /read again: .* from offset 10/);
    });

    test(`${name}: offsets that the database has never seen cause a warning, and an operator can skip records`, async (t) => {
      const stage = await open(t);
      if (stage === undefined) return;
      await stage.send(10);
      await stage.at.setCommitted(8);
      assert.equal(await stage.consume(), 2);
      assert.match(stage.warnings(), /knows nothing .* up to offset 8/);
      await stage.send(10);
      await stage.at.setCommitted(19);
      assert.equal(await stage.consume(), 3);
    });

    test(`${name}: a group that began with new records only reads an added partition from its start`, async (t) => {
      const stage = await open(t, "latest");
      if (stage === undefined) return;
      const { admin, topic } = stage.at;
      await stage.send(3);
      assert.equal(await stage.consume(), 0);
      await admin.createPartitions({ topicPartitions: [{ topic, count: 2 }] });
      await until(
        async () => (await admin.fetchTopicMetadata({ topics: [topic] })).topics[0]?.partitions.length === 2,
      );
      // The first producer does not know the new partition.
      const producer = stage.at.client.producer();
      await producer.connect();
      onTestEnd(t, () => producer.disconnect());
      await producer.send({
        topic,
        messages: [{ value: "", partition: 1, headers: { "message-id": "added" } }],
      });
      assert.equal(await stage.consume(), 1);
    });
  }
});
