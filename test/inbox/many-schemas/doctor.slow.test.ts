import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { test } from "node:test";
import type { Pool } from "pg";
import { inspect } from "node:util";
import pg from "pg";
import postgresJs from "postgres";
import { withStore } from "../../../src/cli/command.ts";
import { openDatabase } from "../../../src/cli/database/database.ts";
import { processIo } from "../../../src/cli/io.ts";
import { DeclaredModule } from "../../../src/cli/loader/load-consumer.ts";
import { query } from "../../../src/store/connection.ts";
import { stuckChecks } from "../../../src/doctor/stuck-checks.ts";
import { detourName } from "../../../src/store/many-schemas/detour-name.ts";
import { defineConsumer, postgres, quarantine } from "../../../src/index.ts";
import { runHere } from "../../cli/in-process.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { keepLog } from "../../support/log.ts";
import { testUrl } from "../../support/postgres.ts";
import { lockTenant, payment, tenantDatabase } from "./support.ts";
import { TestRoute } from "../../support/route.ts";

test("doctor and status report a locked schema, and go on with the others", async (t) => {
  const { url, pool } = await tenantDatabase(t, ["a", "b"]);
  const store = postgres(pool, { schema: "tenant_b" });
  const inbox = new TestRoute({ store, consumer: "accounting", logger: keepLog().logger });
  await inbox.process(payment("b", "m1"), () => quarantine("no such account"));
  const alerts: string[] = [];
  const webhook = createServer((request, response) => {
    void text(request).then((body) => {
      alerts.push(body);
      response.end();
    });
  }).listen(0, "127.0.0.1");
  t.after(() => void webhook.close());
  await once(webhook, "listening");
  const env = {
    DATABASE_URL: url,
    INBOX_ALERT: `http://127.0.0.1:${(webhook.address() as AddressInfo).port}`,
  };
  const unlock = await lockTenant(t, pool, "a");
  // Building an index does not keep anything from reading.
  const indexing = await pool.connect();
  await indexing.query("begin; lock table tenant_b.account in share mode");
  onTestEnd(t, () => indexing.query("rollback").then(() => indexing.release()));

  const results = await Promise.all(
    ["doctor", "status"].map((command) => runHere([command, "--schema", "tenant_*"], { env })),
  );
  for (const { code, stderr } of results) {
    assert.equal(code, 1);
    assert.match(stderr, /Schema "tenant_a" was skipped: its table message is locked by server process \d+/);
    assert.match(stderr, /2 schemas, 1 need attention \(tenant_b\), 1 failed \(tenant_a\)\.\n$/);
  }
  assert.match(alerts[0]!, /inbox doctor --schema tenant_a.* could not look for problems: store-unavailable/);
  assert.match(alerts.join("\n"), /in quarantine.*--schema tenant_b/);
  await unlock();
});

test("a command's database gives up a statement that takes too long, and closes", async () => {
  const io = { ...processIo((line) => line), env: { DATABASE_URL: await testUrl() } };
  const { pool, close } = await openDatabase(io, { local: "existing", maxConnections: 1, answerMs: 50 });
  const holder = await openDatabase(io, { local: "existing", maxConnections: 1 });
  const client = await (holder.pool as Pool).connect();
  const lock = `select pg_advisory_xact_lock(37, ${process.pid})`;
  try {
    await client.query(`begin; ${lock}`);
    await assert.rejects(
      postgres(pool)
        .driver.connect(60_000)
        .then((connection) => connection.query(lock).finally(() => connection.discard())),
    );
    await close();
  } finally {
    client.release(true);
    await holder.close();
  }
});

for (const [name, makePool] of Object.entries({
  pg: (url: string) => new pg.Pool({ connectionString: url }),
  "postgres.js": (url: string) => postgresJs(url),
}))
  test(`a command gives up such a statement on a module's pool of ${name} too, and closes`, async (t) => {
    const { url, pool } = await tenantDatabase(t, []);
    const client = await pool.connect();
    const lock = "select pg_advisory_xact_lock(38)";
    const consumer = defineConsumer({ name: "shop", pool: makePool, routes: { one: { handler: () => [] } } });
    const declared = new DeclaredModule("consumer.ts", {}, consumer);
    const io = { ...processIo((line) => line), env: { DATABASE_URL: url }, declared };
    try {
      await client.query(`begin; ${lock}`);
      const waiting = withStore(io, { schema: "inbox", answerMs: 50 }, ({ store }) => query(store, lock));
      await assert.rejects(waiting, (error: Error) => /no answer came in 50 ms/.test(inspect(error)));
      await declared.close();
    } finally {
      client.release(true);
    }
  });

test("the doctor names the schema as a cause if messages are kept for it", () => {
  const consumer = detourName("rent", "tenant_b");
  const found = stuckChecks["consumer-stopped"]({
    stuck: [
      { consumer, destination: undefined, waitsFor: "turn", count: 2, forMs: 300_000, cause: "no-process" },
    ],
    consumers: [],
  });
  assert.equal(found?.problem, 'No process takes the messages of "rent@tenant_b" (2 messages, for 5m).');
  assert.match(found.fix, /^Unlock or migrate that schema\. If it is fine, the consumer is stopped\./);
});
