// Rule: the inbox is a guest in an application whose client is joined.
import assert from "node:assert/strict";
import test from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { drizzle } from "drizzle-orm/node-postgres";
import pg from "pg";
import {
  createAdmin,
  defineConsumer,
  sent,
  type Consumer,
  type ConsumerDefinition,
} from "../../../src/index.ts";
import { joined } from "../../../src/joined.ts";
import { github } from "../../../src/senders.ts";
import { onTestEnd, type Scope } from "../../support/cleanup.ts";
import { keepLog } from "../../support/log.ts";
import { inboxDatabase } from "../../support/postgres.ts";
import { gate, until } from "../../support/wait.ts";
import { clients, poolSize } from "./clients.ts";
import { messageOf, openScene, type Scene } from "./scene.ts";
import { resultOf } from "../../support/failed-call.ts";

function consumerIn(
  t: Scope,
  { pool, orm, schema }: Scene,
  definition: Pick<ConsumerDefinition, "routes" | "destinations">,
) {
  const consumer = (defineConsumer as (given: ConsumerDefinition) => Consumer)({
    name: "shop",
    pool,
    orm: () => orm,
    schema,
    logger: keepLog().logger,
    ...definition,
  });
  onTestEnd(t, () => consumer.close());
  return consumer;
}

const webhookOf = (id: string) =>
  new Request("http://127.0.0.1/webhooks/events", {
    method: "POST",
    body: "{}",
    headers: { "content-type": "application/json", "x-github-delivery": id, "x-github-event": "push" },
  });

for (const name of Object.keys(clients)) {
  test(`${name}: pages are answered while every webhook waits for a vendor`, async (t) => {
    const scene = await openScene(t, name, joined);
    const vendor = gate();
    let calls = 0;
    async function handler({ id }: { id: string }) {
      if (id !== "first") await (calls++, vendor.opened);
      await scene.write(id);
    }
    const { fetch } = consumerIn(t, scene, {
      routes: { events: { webhook: github({ verify: false }), keyless: "parallel", handler } },
    }).route("events");
    await fetch(webhookOf("first"));
    const responses = Promise.all(Array.from({ length: 2 * poolSize }, (_, n) => fetch(webhookOf(`w${n}`))));
    await until(() => calls >= poolSize - 1);
    for (let page = 0; page < 20 && calls < poolSize; page++) assert.equal(await scene.has("first"), true);
    const held = calls;
    vendor.open();
    await responses;
    assert.deepEqual([held, (await scene.takeRows()).length], [poolSize - 1, 2 * poolSize + 1]);
  });

  test(`${name}: an effect through the joined client commits with the handler, and elsewhere by itself`, async (t) => {
    const scene = await openScene(t, name, joined);
    const request = (id: string) => consumer.outbox.send(scene.orm, { destination: "jobs", id, json: {} });
    async function handler({ id }: { id: string }): Promise<void> {
      await Promise.all([request(id), scene.write(id), request(`${id} too`)]);
      if (id === "failed") throw new Error("no");
    }
    const consumer = consumerIn(t, scene, {
      routes: { events: { handler } },
      destinations: { jobs: { deliver: () => sent() } },
    });
    for (const id of ["applied", "failed"])
      await consumer.route("events").process(messageOf(id)).catch(resultOf);
    await request("of a page");
    const waiting = await createAdmin({ store: await consumer.store() }).listWaiting({ destination: "jobs" });
    assert.deepEqual(waiting.map(({ messageId }) => messageId).sort(), [
      "applied",
      "applied too",
      "of a page",
    ]);
  });
}

for (const name of ["Drizzle on pg", "Prisma 7"])
  test(`${name}: a route whose vendor is slow leaves a connection for another route, and one for pages`, async (t) => {
    const scene = await openScene(t, name, joined);
    const vendor = gate();
    const waiting: string[] = [];
    async function handler({ id }: { id: string }) {
      waiting.push(id);
      await vendor.opened;
    }
    const route = { webhook: github({ verify: false }), keyless: "parallel" as const, handler };
    const consumer = consumerIn(t, scene, { routes: { slow: route, other: route } });
    const responses = Array.from({ length: 2 * poolSize }, (_, n) =>
      consumer.route("slow").fetch(webhookOf(`w${n}`)),
    );
    await until(() => waiting.length >= poolSize - 2);
    await sleep(300);
    responses.push(consumer.route("other").fetch(webhookOf("other")));
    await until(() => waiting.includes("other")).finally(() => scene.has("none").finally(vendor.open));
    await Promise.all(responses);
  });

test("with a pool of two, a route whose vendor is slow stops no other route", async (t) => {
  const { url, schema } = await inboxDatabase(t);
  const pool = new pg.Pool({ connectionString: url, max: 2 });
  onTestEnd(t, () => pool.end());
  const vendor = gate();
  let begun = 0;
  const route = {
    webhook: github({ verify: false }),
    keyless: "parallel" as const,
    handler: () => (begun++, vendor.opened),
  };
  const scene = { pool, schema, orm: joined(drizzle(pool)) } as unknown as Scene;
  const consumer = consumerIn(t, scene, { routes: { slow: route, other: route } });
  const responses = ["slow", "other"].map((name) => consumer.route(name).fetch(webhookOf(name)));
  await until(() => begun === 2).finally(vendor.open);
  assert.deepEqual(
    (await Promise.all(responses)).map(({ status }) => status),
    [204, 204],
  );
});
