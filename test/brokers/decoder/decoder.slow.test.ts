import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { createItemReader } from "../../../src/message/formats/read-items.ts";
import { createAdmin } from "../../../src/index.ts";
import { decodingSource } from "../../../src/inbox/run/decoding-source.ts";
import type { Delivery, Settlement, Source } from "../../../src/inbox/source.ts";
import { custom, decoded, firstOf, type Format } from "../../../src/message/formats/public.ts";
import { decodeAll } from "../../../src/message/formats/undecoded.ts";
import { isRejected } from "../../../src/message/message.ts";
import { chosenSource } from "../../../src/operate/replay/chosen-source.ts";
import { recall } from "../../../src/operate/replay/memory.ts";
import { replayTarget } from "../../../src/operate/replay/policy.ts";
import { consumerModule } from "../../cli/consumer-module.ts";
import { runHere } from "../../cli/in-process.ts";
import { runCase } from "../../cli/run-case.ts";
import { runInbox } from "../../cli/run-inbox.ts";
import { recordEffect, testInbox } from "../../inbox/support.ts";
import { testIntake } from "../../support/intake.ts";
import { until } from "../../support/wait.ts";
import { httpCase } from "../../webhooks/support.ts";
import { lambdaOf } from "../sqs/lambda-of.ts";
import { payments, testRegistry } from "./registry.ts";

/** The payloads of a body, or the codes of their rejections. */
const read = async (format: Format, body: string | Buffer): Promise<readonly unknown[]> =>
  (await decodeAll(createItemReader(format).read({ body }))).map((one) =>
    isRejected(one) ? one.rejected.code : one.text(),
  );

const unavailable = { code: "decoder-unavailable" };

test("a registry that is away or refuses us is waited for; unknown schemas and broken bytes are malformed", async (t) => {
  const registry = await testRegistry(t);
  const body = await registry.encode("a");
  for (const state of ["reset", 500, 503, 429, 401] as const) {
    registry.state = state;
    await assert.rejects(read(registry.identity, body), unavailable);
  }
  registry.state = "up";
  for (const broken of [body.subarray(0, 7), Buffer.of(0, 0, 0, 0, 99, 1), "connect ECONNREFUSED", ""])
    assert.deepEqual(await read(registry.identity, broken), ["malformed"]);
});

test("an unknown error is an outage if a body that was read before meets it too", async () => {
  let broken = false;
  const format = custom(async ({ body }) => {
    if (broken || body === "bad") throw new Error("no");
    return { producer: "shop", id: "1" };
  });
  assert.deepEqual(await read(format, "good"), ["good"]);
  assert.deepEqual(await read(format, "bad"), ["malformed"]);
  broken = true;
  await assert.rejects(read(format, "other"), unavailable);
});

test("decoded values lose nothing on their way to JSON", async () => {
  const value = { id: "a", big: 2n ** 63n, bytes: Buffer.of(255), rate: NaN, tags: new Map([["x", 1]]) };
  assert.deepEqual(
    await read(
      decoded(() => value, payments),
      "",
    ),
    ['{"id":"a","big":"9223372036854775808","bytes":"/w==","rate":"NaN","tags":{"x":1}}'],
  );
  assert.deepEqual(
    await read(
      decoded(() => undefined, payments),
      "",
    ),
    ["malformed"],
  );
});

test("firstOf goes on if an async format finds no id", async () => {
  const format = firstOf(
    custom(async () => ({})),
    payments,
  );
  assert.deepEqual(await read(format, '{"id":"a"}'), ['{"id":"a"}']);
});

/** Delivers a batch of CloudEvents for each list of ids, and ends. */
function batches(lists: readonly (readonly string[])[], settled: Settlement[] = []): Source {
  const items = createItemReader(decoded(async (body) => body, "cloudevents"));
  const headers = { "content-type": "application/cloudevents-batch+json" };
  const deliveries = lists
    .map((ids) => JSON.stringify(ids.map((id) => ({ specversion: "1.0", source: "shop", type: "paid", id }))))
    .map((body): Delivery => ({ received: items.read({ body, headers })[0]!, redelivered: false }));
  return {
    name: "batches",
    async start(intake) {
      void intake.deliver(deliveries);
      intake.end();
    },
    settle: async (all) => void settled.push(...all.map(([, settlement]) => settlement)),
    stop: async () => undefined,
    close: async () => undefined,
  };
}

test("a delivery is settled once, and comes again if any message decoded from it must", async () => {
  const settled: Settlement[] = [];
  const parts: Delivery[] = [];
  const source = decodingSource(batches([[], ["a", "b"]], settled));
  await source.start(testIntake({ deliver: async (list) => void parts.push(...list), end() {}, warn() {} }));
  await until(async () => parts.length === 2);
  await source.settle([[parts[0]!, { kind: "retry", afterMs: 7 }]]);
  assert.deepEqual(settled, [{ kind: "ack" }]);
  await source.settle([[parts[1]!, { kind: "ack" }]]);
  assert.deepEqual(settled.slice(1), [{ kind: "retry", afterMs: 7 }]);
});

test("a correction decodes first, and leaves out what the consumer never applied", async (t) => {
  const { inbox, inboxWith, store, effects } = await testInbox(t);
  await inbox.run(batches([["a"]]), () => undefined).finished;
  const target = replayTarget({ kind: "compensate", of: inbox.consumer, migration: "fix" });
  const options = {
    choose: (await recall(store, target, { home: undefined })).choose,
    onChoice() {},
  };
  await inboxWith({ consumer: "fix" }).run(chosenSource(batches([["a", "b"]]), options), recordEffect)
    .finished;
  assert.deepEqual(await effects(), { a: 1 });
});

test("the receiver and Lambda have a message sent again while the registry is away", async (t) => {
  const registry = await testRegistry(t);
  const { send, inbox, effects, quarantined } = await httpCase(t, {
    identity: registry.identity,
    verify: false,
  });
  const identity = decoded((text) => registry.decode(Buffer.from(text.toString(), "base64")), payments);
  const lambda = lambdaOf(inbox, recordEffect, { identity });
  const body = await registry.encode("a");
  const record = {
    messageId: "1",
    eventSourceARN: "q",
    attributes: {},
    messageAttributes: {},
    body: (await registry.encode("b")).toString("base64"),
  };
  registry.state = "reset";
  assert.equal((await send({ body })).status, 503);
  await assert.rejects(lambda({ Records: [record] }), unavailable);
  registry.state = "up";
  assert.equal((await send({ body })).status, 204);
  assert.deepEqual(await lambda({ Records: [record] }), { batchItemFailures: [] });
  assert.deepEqual([await effects(), await quarantined()], [{ a: 1, b: 1 }, []]);
});

test("a repair applies a message whose schema was unknown, and its copy is a duplicate", async (t) => {
  const registry = await testRegistry(t);
  const { send, inbox, store, effects } = await httpCase(t, { identity: registry.identity, verify: false });
  const admin = createAdmin({ store });
  const body = await registry.encode("a");
  registry.state = 404;
  await send({ body });
  const [entry] = await admin.listQuarantine();
  assert.equal(entry?.code, "malformed");

  registry.state = "up";
  const stored = (await admin.entry(entry.id))!.body!.payload!;
  const payload = JSON.stringify(await registry.decode(Buffer.from(stored)));
  await admin.repair(
    entry.id,
    { producer: "shop", id: "a", key: "alice", payload },
    { by: "ann", why: "registered" },
  );
  await inbox.work(recordEffect, { untilDrained: true }).finished;
  assert.deepEqual(await effects(), { a: 1 });
  assert.equal((await send({ body })).status, 204);
  assert.deepEqual([await effects(), await admin.listQuarantine({ status: "open" })], [{ a: 1 }, []]);
});

test("identify decodes with --decoder, and run with the route's format", async (t) => {
  const { cwd, env, pool, schema } = await runCase(t);
  const [decoder, file] = [join(cwd, "decoder.mjs"), join(cwd, "records.ndjson")];
  writeFileSync(
    decoder,
    'export default async (body) => ({ specversion: "1.0", source: "shop", type: "paid", id: `p${body[0]}` });',
  );
  writeFileSync(file, '{"bodyBase64":"/w=="}\n'.repeat(2));
  const flags = ["--decoder", decoder, "--identity", "cloudevents"];
  const identified = await runHere(["identify", file, ...flags, "--json"], { env });
  assert.match(identified.stdout, /"id":"p255".*"is":"new".*\n.*"is":"duplicate"/, identified.stderr);
  const format = `formats.decoded((await import(${JSON.stringify(decoder)})).default, "cloudevents")`;
  const module = consumerModule(cwd, "record", { schema, format });
  const run = await runInbox(["run", module, "--source", file], { cwd, env });
  assert.equal(run.code, 0, run.stderr);
  assert.deepEqual((await pool.query("select message_id from applied")).rows, [{ message_id: "p255" }]);
  assert.match((await runHere(["identify", file, "--decoder", decoder], { env })).stderr, /--decoder needs/);
});
