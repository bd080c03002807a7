import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Socket } from "node:net";
import { describe, test, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import pg from "pg";
import postgresJs from "postgres";
import postgresJs4 from "postgres-4";
import { defineConsumer, migrate } from "../../src/index.ts";
import { runInbox } from "../cli/run-inbox.ts";
import { books, message, quietly, shop } from "../consumer/support.ts";
import { onTestEnd } from "../support/cleanup.ts";

/** Resolves with the URL of a database that the first connection wakes. Until then, `meanwhile` gets each connection. */
async function asleep(
  t: TestContext,
  url: string,
  wakeMs: number,
  meanwhile?: (client: Socket) => void,
): Promise<string> {
  const { hostname, port } = new URL(url);
  let waking: Promise<unknown> | undefined;
  let isAwake = false;
  const proxy = createServer((client) => {
    client.on("error", () => undefined);
    waking ??= sleep(wakeMs).then(() => (isAwake = true));
    if (!isAwake && meanwhile !== undefined) return meanwhile(client);
    void waking.then(() => {
      const server = connect(Number(port), hostname).on("error", () => undefined);
      client.pipe(server).pipe(client);
      client.on("close", () => server.destroy());
    });
  }).listen(0, "127.0.0.1");
  await once(proxy, "listening");
  onTestEnd(t, () => void proxy.close());
  return Object.assign(new URL(url), { host: `127.0.0.1:${(proxy.address() as AddressInfo).port}` }).href;
}

const refuseWith =
  (code: string) =>
  (client: Socket): void => {
    const answer = Buffer.from(`E....SFATAL\0C${code}\0Mrefused\0\0`);
    answer.writeInt32BE(answer.length - 1, 1);
    client.once("data", () => client.end(answer));
  };

function pgPool(t: TestContext, url: string, options: pg.PoolConfig = {}): pg.Pool {
  const pool = new pg.Pool({ connectionString: url, max: 1, ...options });
  onTestEnd(t, () => pool.end());
  return pool;
}

describe("a database that is waking up", { concurrency: true }, () => {
  for (const args of [["migrate"], ["status"], ["quarantine", "list", "--schema", "inb*"]])
    test(`inbox ${args.join(" ")} waits for it`, async (t) => {
      const env = { DATABASE_URL: await asleep(t, (await shop(t)).url, 12_000) };
      const { code, stderr } = await runInbox(args, { env });
      assert.equal(code, 0, stderr);
      assert.match(stderr, /Waiting up to a minute/);
    });

  const pools = {
    pg: (url: string) => new pg.Pool({ connectionString: url }),
    "pg with a short timeout": (url: string) =>
      new pg.Pool({ connectionString: url, connectionTimeoutMillis: 4_000 }),
    "postgres.js 3": (url: string) => postgresJs(url, { connect_timeout: 4 }),
    "postgres.js 4": (url: string) => postgresJs4(url, { connect_timeout: 4 }),
  };
  for (const [name, makePool] of Object.entries(pools))
    test(`start() waits for it, with ${name}`, async (t) => {
      const { url, options, closing } = await shop(t);
      const sleeping = await asleep(t, url, 7_000);
      const routes = { orders: { handler: books("orders") } };
      const consumer = closing(defineConsumer({ ...options, pool: () => makePool(sleeping), routes }));
      await consumer.start(quietly);
      assert.equal((await consumer.route("orders").process(message("a"))).outcome, "applied");
    });

  test("migrate() waits while it says that it is starting up", async (t) => {
    const url = await asleep(t, (await shop(t)).url, 1_000, refuseWith("57P03"));
    assert.deepEqual((await migrate(pgPool(t, url))).applied, []);
  });

  test("a command gives up after that minute, and does not wait again", async (t) => {
    const env = { DATABASE_URL: await asleep(t, (await shop(t)).url, 61_500, refuseWith("57P03")) };
    const { code, stderr } = await runInbox(["status"], { env });
    assert.equal(code, 1);
    assert.match(stderr, /not ready within 60000 ms/);
  });

  test("a wrong password is not tried again", async (t) => {
    const url = await asleep(t, (await shop(t)).url, 1_000, refuseWith("28P01"));
    await assert.rejects(migrate(pgPool(t, url)), /Could not connect/);
  });

  test("a wait that runs out does not blame the pool", async (t) => {
    const url = await asleep(t, (await shop(t)).url, 3_000);
    await assert.rejects(migrate(pgPool(t, url), { connectTimeoutMs: 200 }), {
      message: /within 200 ms, because the server has not answered a new connection\.$/,
    });
  });
});
