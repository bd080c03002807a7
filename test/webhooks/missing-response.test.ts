// A handler's 4xx commits with an Idempotency-Key. So a repeat whose response is missing must not get a 2xx.
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import test, { type TestContext } from "node:test";
import {
  createAdmin,
  defineConsumer,
  quarantine,
  type Consumer,
  type ConsumerDefinition,
  type MessageHandler,
} from "../../src/index.ts";
import { shop } from "../consumer/support.ts";

const by = { by: "ann", why: "a trial" };
const caller = { tenant: "a", producer: "ann" };

/** Answers with the status that the request asks for. */
const asAsked: MessageHandler = (message) => {
  const { status } = message.json() as { status: number };
  return status === 204 ? undefined : new Response("Jane Doe", { status });
};

async function payoutApi(t: TestContext) {
  const place = await shop(t);
  function open(handler: MessageHandler, more: Partial<ConsumerDefinition> = {}, webhook = {}) {
    const api = { format: "idempotency-key", webhook: { principal: () => caller, ...webhook }, handler };
    const routes = { api, renamed: { handler, sharesEvents: false } };
    const consumer: Consumer = place.closing(defineConsumer({ ...place.options, routes, ...more } as never));
    const send = (key: string, status = Number(key)) =>
      consumer.route("api").fetch(
        new Request("http://localhost/", {
          method: "POST",
          body: JSON.stringify({ status }),
          headers: { "idempotency-key": key },
        }),
      );
    const statuses = (...keys: string[]) => Array.fromAsync(keys, async (key) => (await send(key)).status);
    const process = (id: string) =>
      consumer.route("api").process({ ...caller, id, json: { status: Number(id) } });
    return { consumer, send, statuses, process };
  }
  return { ...place, open };
}

test("after an erasure, a repeat gets 410, and its handler does not run again", async (t) => {
  let runs = 0;
  const { consumer, send, statuses } = (await payoutApi(t)).open((...given) => (runs++, asAsked(...given)));
  assert.deepEqual(await statuses("402", "201", "204"), [402, 201, 204]);
  const admin = createAdmin({ store: await consumer.store() });
  for (const id of ["402", "201"]) await admin.erase("shop", { ...caller, id }, by);
  assert.deepEqual([await statuses("402", "201", "204"), runs], [[410, 410, 204], 3]);
  assert.equal(((await (await send("402")).json()) as { code: string }).code, "response-gone");
});

test("after a rename, a repeat gets the response of the former name", async (t) => {
  const { open } = await payoutApi(t);
  const old = open(asAsked);
  assert.deepEqual(await old.statuses("402", "201", "204"), [402, 201, 204]);
  const withOldConsumer: MessageHandler = async (message, context) => {
    const route = old.consumer.route("renamed");
    const { outcome } = await route.processInTransaction(context.tx, message, () => undefined);
    if (outcome === "applied") return asAsked(message, context);
  };
  const renamed = open(withOldConsumer, { name: "billing", formerConsumer: "shop" });
  assert.deepEqual(await renamed.statuses("402", "201", "204", "402"), [402, 201, 204, 402]);
  assert.equal(await (await renamed.send("201")).text(), "Jane Doe");
  assert.equal((await renamed.send("201", 200)).status, 422, "another body");
  assert.deepEqual(
    [await renamed.statuses("403", "403"), (await renamed.send("new", 204)).status],
    [[403, 403], 204],
  );
  assert.deepEqual(await old.statuses("403"), [410], "a process that the rollout has not replaced yet");
});

test("a message that your code has processed has no response", async (t) => {
  const { process, statuses } = (await payoutApi(t)).open(asAsked);
  await process("402");
  assert.deepEqual(await statuses("402"), [410]);
});

test("an operator's retry stores its 204, but not a response that is too large", async (t) => {
  let handler: MessageHandler = () => quarantine("no");
  const { open } = await payoutApi(t);
  const { consumer, process, statuses } = open((...given) => handler(...given), {}, { maxAnswerBytes: 4 });
  for (const id of ["402", "204"]) await process(id);
  handler = asAsked;
  const admin = createAdmin({ store: await consumer.store() });
  for (const { id } of await admin.listQuarantine()) await admin.decide("retry", id, by);
  await consumer.runDue({ timeLimitMs: 60_000 });
  assert.deepEqual(await statuses("402", "204"), [410, 204]);
  assert.deepEqual(await statuses("403", "403"), [500, 500], "a request commits nothing then");
});

test("while its key is missing, an encrypted response gives a 5xx", async (t) => {
  const { open } = await payoutApi(t);
  const key = { id: "k1", key: randomBytes(32) };
  const withKey = open(asAsked, { payloadKeys: { current: () => key, byId: () => key } });
  assert.deepEqual(await withKey.statuses("402"), [402]);
  const other = { id: "k2", key: randomBytes(32) };
  const without = open(asAsked, { payloadKeys: { current: () => other, byId: () => undefined } });
  assert.deepEqual([await without.statuses("402"), await withKey.statuses("402")], [[503], [402]]);
});
