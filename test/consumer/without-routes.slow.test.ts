import "reflect-metadata";
import assert from "node:assert/strict";
import { test } from "node:test";
import pg from "pg";
import { defineConsumer, sent, type Consumer } from "../../src/index.ts";
import { ConsumerService } from "../../src/integrations/nestjs/consumer-service.ts";
import { createTestKit } from "../../src/testing.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { testUrl } from "../support/postgres.ts";
import { until } from "../support/wait.ts";
import { shop } from "./support.ts";

const sendingTo = (arrived: string[]) =>
  defineConsumer({
    name: "shop",
    pool: (url) => new pg.Pool({ connectionString: url }),
    destinations: { email: { deliver: ({ id }) => sent(String(arrived.push(id))) } },
  });

async function request({ outbox }: Consumer, pool: pg.Pool): Promise<void> {
  const tx = await pool.connect();
  try {
    await tx.query("begin");
    await outbox.send(tx, { destination: "email", id: "a", json: {} });
    await tx.query("commit");
  } finally {
    tx.release();
  }
}

test("the test kit shows and sends the effects of a consumer without routes", async (t) => {
  const kit = await createTestKit({ url: await testUrl() });
  onTestEnd(t, () => kit.close());
  const arrived: string[] = [];
  const api = await kit.use(sendingTo(arrived));
  await request(api, kit.pool);
  assert.equal((await kit.effects()).length, 1);
  await kit.drain({ relay: api });
  assert.deepEqual(arrived, ["a"]);
});

test("the service of NestJS runs a consumer without routes", async (t) => {
  const { url, pool, options } = await shop(t);
  const arrived: string[] = [];
  const given = { consumer: sendingTo(arrived), url, logger: options.logger };
  const service = new ConsumerService(given, { get: () => assert.fail() }, () => undefined);
  onTestEnd(t, () => service.onModuleDestroy());
  service.onModuleInit();
  await service.onApplicationBootstrap();
  await request(service.consumer, pool);
  await until(
    () => Promise.resolve(arrived),
    ({ length }) => length === 1,
  );
  assert.deepEqual(await service.health(), { shop: { status: "up", routes: {} } });
});
