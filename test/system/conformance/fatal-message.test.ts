import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { describe, test } from "node:test";
import { drafts, finish } from "./case.ts";
import { openStage, type Stage } from "./stage.ts";
import { subject as confluent } from "./subjects/kafka-confluent.ts";
import { withCursor } from "./subjects/kafka-cursor.ts";
import { subject as kafkajs } from "./subjects/kafka-kafkajs.ts";
import { subject as nats } from "./subjects/nats.ts";
import { subject as pubsub } from "./subjects/pubsub-unordered.ts";
import { subject as rabbitmq } from "./subjects/rabbitmq-quorum.ts";
import { subject as sqsFifo } from "./subjects/sqs-fifo.ts";
import { subject as sqs } from "./subjects/sqs-standard.ts";

const mostDeaths = 8;
const defaultLeaseMs = 10_000;

describe(
  "a message that kills its process reaches quarantine within eight deaths",
  { concurrency: 4 },
  () => {
    for (const subject of [rabbitmq, kafkajs, confluent, withCursor(confluent), nats, sqs, sqsFifo, pubsub]) {
      for (const replicas of [1, 5]) {
        test(
          `${subject.name}, ${replicas} replicas that restart at once`,
          { timeout: 400_000 },
          async (t) => {
            const name = `fatal-${randomBytes(4).toString("hex")}`;
            const stage = await openStage(t, { ...subject, patienceMs: 300_000 }, t, { name });
            if (stage === undefined) return;
            const good = drafts("m", 200, 50);
            await stage.publish([...good.slice(0, 20), { id: "fatal", key: "fatal" }, ...good.slice(20)]);
            const deaths = await supervise(stage, replicas);
            t.diagnostic(`${deaths} deaths`);
            assert.ok(deaths <= mostDeaths, `${deaths} deaths`);
            const { applied } = await finish(stage, { quarantined: { crashed: ["fatal"] }, mayRefuse: true });
            assert.equal(applied, good.length);
          },
        );
      }
    }
  },
);

/** Keeps the replicas running until something is in quarantine, or too many have died. Resolves with the number of deaths. */
async function supervise({ start, consumers, pool }: Stage, replicas: number): Promise<number> {
  const plan = { fatalId: "fatal", handlerMs: 20, run: { workerLeaseMs: defaultLeaseMs } };
  const deaths = (): number => consumers.filter(({ gone }) => gone).length;
  while (deaths() <= mostDeaths) {
    while (consumers.length - deaths() < replicas) await start(plan);
    const { rows } = await pool.query<{ found: boolean }>(
      "select exists (select from quarantine) as found, pg_sleep(0.1)",
    );
    if (rows[0]!.found) break;
  }
  return deaths();
}
