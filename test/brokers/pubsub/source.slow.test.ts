import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { createServer, type AddressInfo } from "node:net";
import test from "node:test";
import { pubsub, pubsubMessageId } from "../../../src/pubsub.ts";
import { formats } from "../../../src/index.ts";
import { askPubsub } from "../../../src/retention.ts";
import { consumerModule } from "../../cli/consumer-module.ts";
import { summaryIn } from "../../cli/run-case.ts";
import { finished, runInbox, spawnInbox } from "../../cli/run-inbox.ts";
import { testInbox } from "../../inbox/support.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { compileErrors } from "../../support/compile-examples.ts";
import { testDatabase } from "../../support/postgres.ts";
import { localPubsub } from "../../support/pubsub-client.ts";
import {
  exampleDatabase,
  examplesOf,
  followedBy,
  runExample,
  stoppedAfter,
} from "../../support/run-example.ts";
import { ownDirectory } from "../files/harness.ts";
import { brokerService, consumerWith, exampleFile } from "../documented-programs.ts";
import { until } from "../../support/wait.ts";
import { byAttribute, payment, testTopic } from "./support.ts";

const day = 86_400_000;

test("a bad option is refused, and says what is expected", () => {
  const good = { client: localPubsub("127.0.0.1:1"), subscription: "orders", identity: byAttribute };
  for (const [bad, message] of [
    [{ client: { credentials: "secret" } }, /^client must be new PubSub\(\) of @google-cloud\/pubsub\.$/],
    [{ subscription: "" }, /subscription must be a name/],
    [{ subscription: "projects/shop/topics/orders" }, /subscription must be a name/],
    [{ identity: undefined }, /identity must be the route's format/],
  ] as const)
    assert.throws(() => pubsub({ ...good, ...bad } as never), { code: "invalid-option", message });
  assert.throws(() => pubsubMessageId(undefined as never), { code: "invalid-option" });
});

for (const [what, prefix, change, message] of [
  [
    "a missing subscription",
    "test",
    { subscription: "missing" },
    /subscriptions\/missing: it does not exist/,
  ],
  [
    "a refused permission",
    "deny-Pull",
    {},
    /permission is denied. Give this account pubsub.subscriptions.consume/,
  ],
] as const)
  test(`${what} ends the run with a clear error, and the messages stay`, async (t) => {
    const topic = await testTopic(t, {}, prefix);
    if (topic === undefined) return;
    await topic.publish([payment("p1")]);
    const { inbox } = await testInbox(t);
    const source = pubsub({
      client: topic.client,
      subscription: topic.name,
      identity: byAttribute,
      ...change,
    });
    await assert.rejects(inbox.run(source, () => assert.fail()).finished, { code: "source-failed", message });
    assert.equal(await topic.unacknowledged(), 1);
  });

test("a server that cannot be reached at startup ends the run with a clear error", async (t) => {
  const { inbox } = await testInbox(t);
  const server = createServer((socket) => socket.destroy()).listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestEnd(t, () => void server.close());
  const client = localPubsub(`127.0.0.1:${(server.address() as AddressInfo).port}`);
  const source = pubsub({ client, subscription: "orders", identity: byAttribute });
  await assert.rejects(inbox.run(source, () => assert.fail()).finished, {
    code: "source-failed",
    message: /did not answer within 10 seconds/,
  });
});

test("the recipe for Cloud Storage applies each event once, whatever its message id", async (t) => {
  const topic = await testTopic(t);
  if (topic === undefined) return;
  const database = await exampleDatabase(t);
  const event = (eventType: string, metageneration: string) => ({
    data: Buffer.from(JSON.stringify({ id: "scans/a.pdf/7", metageneration })),
    attributes: { bucketId: "scans", objectId: "a.pdf", objectGeneration: "7", eventType },
    orderingKey: "",
  });
  const events = [
    event("OBJECT_FINALIZE", "1"),
    event("OBJECT_METADATA_UPDATE", "2"),
    event("OBJECT_METADATA_UPDATE", "3"),
    event("OBJECT_DELETE", "3"),
  ];
  await topic.publish([...events, ...events]);
  const recipe = exampleFile("recipes/cloud-storage.ts");
  const program = `
    const { default: pg } = await import("pg");
    const { PubSub } = await import("@google-cloud/pubsub");
    const { defineConsumer, sql, subscribe } = await import("transactional-inbox");
    const { pubsub } = await import("transactional-inbox/pubsub");
    let settled = 0;
    subscribe("outcome", () => settled++);
    const service = await defineConsumer({
      name: "scans",
      pool: (connectionString) => new pg.Pool({ connectionString }),
      routes: {
        files: {
          source: (route) => pubsub({ ...route, client: new PubSub(), subscription: process.env.SUBSCRIPTION }),
          format: cloudStorage,
          keyless: "parallel",
          handler: () => sql\`update account set balance = balance + 1\`,
        },
      },
    }).start({ port: false });
    while (settled < 8) await new Promise((resolve) => setTimeout(resolve, 20));
    await service.stop();`;
  await runExample(t, database, "storage", followedBy(recipe, program), {
    ...topic.env,
    SUBSCRIPTION: topic.name,
  });
  const { rows } = await database.pool.query("select balance::int from account");
  assert.deepEqual(rows, [{ balance: 4 }]);
});

test("a push subscription is refused", async (t) => {
  const topic = await testTopic(t, { pushConfig: { pushEndpoint: "http://127.0.0.1:1/" } });
  if (topic === undefined) return;
  const { inbox } = await testInbox(t);
  const source = pubsub({ client: topic.client, subscription: topic.subscription, identity: byAttribute });
  await assert.rejects(inbox.run(source, () => undefined).finished, { message: /pubsubPush/ });
});

for (const [prefix, warning] of [
  ["deny-GetSubscription", /lacks pubsub.subscriptions.get/],
  ["deny-Acknowledge", /could not be acknowledged.*PERMISSION_DENIED/],
  ["unordered", /does not deliver them in order/],
] as const)
  test(`with a subscription that is ${prefix}, the run warns and applies its messages`, async (t) => {
    const topic = await testTopic(t, {}, prefix);
    if (topic === undefined) return;
    await topic.publish([payment("p1", "k")]);
    const { inbox, logged } = await testInbox(t);
    const run = inbox.run(
      pubsub({ client: topic.client, subscription: topic.name, identity: byAttribute }),
      () => undefined,
    );
    onTestEnd(t, async () => void (await run.stop()));
    await until(() => run.stats().outcomes.applied === 1 && warning.test(logged.join("\n")));
  });

for (const [name, identity, expected] of [
  ["the attribute id", { identity: byAttribute }, /^p1 k$/],
  [
    "the body",
    { identity: formats.json({ idPath: "/account", keyPath: "/amount", producer: "shop" }) },
    /^a k$/,
  ],
  ["Pub/Sub's own id", { identity: pubsubMessageId({ producer: "shop" }) }, /^m\d+ k,m\d+ k$/],
] as const)
  test(`a message that is published twice is known by ${name}, and its ordering key is the key`, async (t) => {
    const topic = await testTopic(t, { enableMessageOrdering: true });
    if (topic === undefined) return;
    await topic.publish([payment("p1", "k"), payment("p1", "k")]);
    const { inbox } = await testInbox(t);
    const seen: string[] = [];
    const run = inbox.run(
      pubsub({ client: topic.client, subscription: topic.name, ...identity }),
      ({ id, key }) => {
        seen.push(`${id} ${key}`);
      },
    );
    onTestEnd(t, async () => void (await run.stop()));
    await until(topic.unacknowledged, (count) => count === 0);
    assert.match(seen.join(), expected);
  });

test("the retention of a subscription and of its dead letters is asked for, and a low limit of deliveries is a warning", async (t) => {
  const dead = await testTopic(t, { messageRetentionDuration: { seconds: 5 * 86_400 } });
  if (dead === undefined) return;
  const topic = (await testTopic(t, {
    messageRetentionDuration: { seconds: 2 * 86_400 },
    retainAckedMessages: true,
    deadLetterPolicy: { deadLetterTopic: dead.topic, maxDeliveryAttempts: 5 },
  }))!;
  assert.deepEqual(await askPubsub(topic.client, topic.name), {
    ...{ name: `pubsub:${topic.name}`, kind: "log", retentionMs: 2 * day, redeliverAfterMs: 10_000 },
    deadLetter: { name: `pubsub:${dead.name}`, retentionMs: 5 * day, startsAnew: true },
  });
  assert.equal((await askPubsub(dead.client, dead.name)).kind, "queue");
  await assert.rejects(askPubsub(topic.client, `no-${randomUUID()}`), { message: /does not exist/ });
  const plan = await runInbox(["retention", "plan", "--no-measure", "--pubsub", topic.subscription], topic);
  assert.match(plan.stdout, new RegExp(`pubsub:${dead.name}`), plan.stderr);

  const { inbox, logged } = await testInbox(t);
  const run = inbox.run(
    pubsub({ client: topic.client, subscription: topic.name, identity: byAttribute }),
    () => undefined,
  );
  onTestEnd(t, async () => void (await run.stop()));
  await until(() => /dead-letter topic after 5 deliveries/.test(logged.join("\n")));
});

test("inbox run reads a subscription until it is stopped", async (t) => {
  const topic = await testTopic(t);
  if (topic === undefined) return;
  await topic.publish([payment("p1"), payment("p2"), payment("p1")]);
  const { url, schema } = await testDatabase(t);
  const env = { ...topic.env, DATABASE_URL: url, PGOPTIONS: `-c search_path=${schema}` };
  const format = 'formats.header({ idHeader: "id", producer: "shop", keyPath: "/account" })';
  const module = consumerModule(ownDirectory(t), "record", { schema, format });
  const child = spawnInbox(["run", module, "--json", "--source", `pubsub:${topic.subscription}`], { env });
  onTestEnd(t, () => void child.kill("SIGKILL"));
  const result = finished(child);
  await until(async () => child.exitCode !== null || (await topic.unacknowledged()) === 0);
  child.kill("SIGTERM");
  const { stdout, stderr } = await result;
  assert.match(stderr, /Stopped/);
  const { applied, duplicates } = summaryIn(stdout);
  assert.deepEqual({ applied, duplicates }, { applied: 2, duplicates: 1 });
});

test("the examples of docs/sources/pubsub.md compile, and the first applies a payment once", async (t) => {
  const [, push = "", publish = ""] = examplesOf("docs/sources/pubsub.md");
  const storage = exampleFile("recipes/cloud-storage.ts");
  const examples = [brokerService("pubsub"), storage, consumerWith(push), publish];
  assert.deepEqual(compileErrors(examples), []);
  const topic = await testTopic(t);
  if (topic === undefined) return;
  const database = await exampleDatabase(t);
  await topic.publish([payment("p1"), payment("p1")]);
  const env = { ...topic.env, SUBSCRIPTION: topic.name };
  assert.equal(
    await runExample(t, database, "pubsub", stoppedAfter(2, examples[0]!), env),
    "applied duplicate\n",
  );
  const { rows } = await database.pool.query("select balance::int from account");
  assert.deepEqual(rows, [{ balance: 5 }]);
  assert.equal(await topic.unacknowledged(), 0);
});
