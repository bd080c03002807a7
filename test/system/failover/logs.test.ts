import { randomBytes } from "node:crypto";
import test from "node:test";
import { createFeed, drafts, finish } from "../conformance/case.ts";
import { openStage, type Stage } from "../conformance/stage.ts";
import { subject as confluent } from "../conformance/subjects/kafka-confluent.ts";
import { withCursor } from "../conformance/subjects/kafka-cursor.ts";
import { subject as kafkajs } from "../conformance/subjects/kafka-kafkajs.ts";
import { subject as nats } from "../conformance/subjects/nats.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { startReplicas } from "../../support/replicas.ts";
import { until } from "../../support/wait.ts";

// Enough for records in each of the six partitions.
const keys = 50;
const plan = { handlerMs: 1, limits: { progressEveryMs: 300 } };

test(
  "an asynchronous standby takes over: logs are read again, nothing is lost or doubled",
  { timeout: 300_000 },
  async (t) => {
    const replicas = await startReplicas("asynchronous");
    onTestEnd(t, () => replicas.stop());
    const open = async (subject: typeof nats): Promise<Stage | undefined> => {
      const name = `failover-${randomBytes(4).toString("hex")}`;
      return openStage(t, subject, t, { name, databaseUrl: replicas.url });
    };
    const subjects = [confluent, withCursor(kafkajs), nats];
    const stages = (await Promise.all(subjects.map(open))).flatMap((stage) => stage ?? []);
    const inAll = (work: (stage: Stage) => Promise<unknown>): Promise<unknown> =>
      Promise.all(stages.map(work));

    await inAll(async (stage) => {
      await stage.publish(drafts("before", 200, keys));
      await stage.start(plan);
      await stage.start(plan);
      await until(() => acked(stage).length >= 100);
      // The standby needs a note of each log, because one of the processes does not survive.
      const notes = "select from log where settled_offset is not null";
      const logs = stage.subject === nats ? 1 : 6;
      // A partition that moves to the other process without a note gets one with its next record.
      const feed = createFeed(stage, 10 * keys, (round) =>
        stage.publish(drafts(`more${round}-`, keys, keys)),
      );
      await feed.until(until(async () => (await stage.pool.query(notes)).rowCount === logs));
    });
    // The primary has the notes now, but the standby may lag.
    for (const { pool } of stages) {
      const { rows } = await pool.query<{ lsn: string }>("select pg_current_wal_flush_lsn() as lsn");
      const replayed = "select from pg_stat_replication where replay_lsn >= $1::pg_lsn";
      await until(async () => (await pool.query(replayed, [rows[0]!.lsn])).rowCount === 1);
    }

    replicas.cutReplication();
    await inAll(async (stage) => {
      await stage.publish(drafts("lost", 200, keys));
      await until(() => acked(stage).filter((id) => id?.startsWith("lost")).length >= 100);
      await stage.consumers[0]!.kill();
    });
    // These come while no server answers. So the processes look for what is missing before they go on.
    await Promise.all([replicas.failOver(), inAll((stage) => stage.publish(drafts("after", 100, keys)))]);

    await inAll(async (stage) => {
      await finish(stage, { inOrder: stage.subject.order === "always", mayRefuse: true });
    });
  },
);

const acked = ({ consumers }: Stage): readonly (string | undefined)[] =>
  consumers.flatMap((consumer) => consumer.acked);
