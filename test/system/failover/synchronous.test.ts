import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import test, { type TestContext } from "node:test";
import postgresJs from "postgres";
import { postgres, statement } from "../../../src/index.ts";
import { drafts, finish } from "../conformance/case.ts";
import { openStage } from "../conformance/stage.ts";
import type { Subject } from "../conformance/subject.ts";
import { subject as kafka } from "../conformance/subjects/kafka-confluent.ts";
import { subject as nats } from "../conformance/subjects/nats.ts";
import { subject as rabbitmq } from "../conformance/subjects/rabbitmq-amqplib.ts";
import { subject as sqs } from "../conformance/subjects/sqs-standard.ts";
import { testInbox } from "../../inbox/support.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { pgbouncerPath, startPgbouncer } from "../../support/pgbouncer.ts";
import { testPool } from "../../support/postgres.ts";
import { startReplicas, type Replicas } from "../../support/replicas.ts";
import { requireOrSkip } from "../../support/require-or-skip.ts";

/** One failover for all. */
interface Failover {
  readonly replicas: Replicas;
  /** Call it under load. Resolves when the standby has taken over. */
  takeOver(): Promise<void>;
}

test(
  "a synchronous standby takes over under load: nothing is lost, doubled or said to be",
  { timeout: 300_000 },
  async (t) => {
    const replicas = await startReplicas("synchronous");
    onTestEnd(t, () => replicas.stop());
    const brokers = [kafka, nats, rabbitmq, sqs];
    const callers = [throughPgbouncer, withHosts];
    let awaited = brokers.length + callers.length;
    let begin: () => void = () => undefined;
    const over = new Promise<void>((resolve) => (begin = resolve)).then(() => replicas.failOver());
    const failover: Failover = {
      replicas,
      takeOver() {
        if (--awaited === 0) begin();
        return over;
      },
    };
    await Promise.all([
      ...brokers.map((subject) => consume(t, failover, subject)),
      ...callers.map((connect) => call(t, failover, connect)),
    ]);
  },
);

async function consume(t: TestContext, { replicas, takeOver }: Failover, subject: Subject): Promise<void> {
  const name = `failover-${randomBytes(4).toString("hex")}`;
  const stage = await openStage(t, subject, t, { name, databaseUrl: replicas.url });
  if (stage === undefined) return takeOver();
  await stage.publish(drafts("before", 100, 10));
  const consumer = await stage.start({ handlerMs: 1 });
  await consumer.acks(50);
  await takeOver();
  await stage.publish(drafts("after", 50, 10));
  await finish(stage, { mayRefuse: true });
  assert.equal((await stage.pool.query("select from source where lost is not null")).rowCount, 0);
}

/** Connects to the database; `undefined`: the test was skipped. */
type Connect = (t: TestContext, replicas: Replicas) => Promise<unknown>;

const throughPgbouncer: Connect = async (t, { url }) => {
  if (!requireOrSkip(t, pgbouncerPath() !== undefined, "pgbouncer is not installed")) return undefined;
  return testPool(t, { url: await startPgbouncer(t, url) });
};

/** As docs/operations/failover.md tells it: `postgres` itself looks for the server that can be written. */
const withHosts: Connect = async (t, { url, urls }) => {
  const hosts = urls.map((one) => new URL(one).host).join(",");
  const client = postgresJs(`${url.replace(new URL(url).host, hosts)}?target_session_attrs=read-write`, {
    max: 4,
    onnotice: () => undefined,
  });
  onTestEnd(t, () => client.end({ timeout: 1 }));
  return client;
};

/** Calls `process` as a webhook's receiver does, which gets a message again until it has acknowledged it. */
async function call(t: TestContext, { replicas, takeOver }: Failover, connect: Connect): Promise<void> {
  const { inboxWith, schema, pool, effects } = await testInbox(t, {}, { url: replicas.url });
  const client = await connect(t, replicas);
  if (client === undefined) return takeOver();
  const inbox = inboxWith({ store: postgres(client, { schema }) });
  const expected: Record<string, number> = {};
  let taken = false;
  for (let i = 0, more = 20; more > 0; i++) {
    const id = `m${i}`;
    expected[id] = 1;
    for (let settled = false; !settled;) {
      const { settle, retryAfterMs = 0 } = await inbox.process({ producer: "shop", id, payload: "{}" }, () =>
        statement(`insert into ${schema}.applied (message_id) values ($1)`, [id]),
      );
      settled = settle === "ack";
      if (!settled) await sleep(retryAfterMs);
    }
    if (i === 20) void takeOver().then(() => (taken = true));
    if (taken) more--;
  }
  assert.deepEqual(await effects(), expected);
  assert.equal((await pool.query("select from attempt")).rowCount, 0, "no attempt was used up");
  assert.equal((await pool.query("select from source where lost is not null")).rowCount, 0);
}
