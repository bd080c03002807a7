import assert from "node:assert/strict";
import { test } from "node:test";
import { postgres, quarantine } from "../../../src/index.ts";
import { inboxConsole } from "../../../src/console.ts";
import { sent, type Effect } from "../../../src/relay.ts";
import { createRelay } from "../../../src/relay/create-relay.ts";
import { runHere } from "../../cli/in-process.ts";
import { keepLog } from "../../support/log.ts";
import { until } from "../../support/wait.ts";
import { addTenant, payment, tenantDatabase } from "./support.ts";
import { TestRoute } from "../../support/route.ts";

test("one relay sends the effects of all schemas, also of those that are new", async (t) => {
  const { pool } = await tenantDatabase(t, ["a", "b"]);
  const { logger } = keepLog();
  const store = postgres(pool, { schema: ({ tenant }) => `tenant_${tenant}` });
  const inbox = new TestRoute({ store, consumer: "accounting", logger });
  const ask = async (tenant: string, id: string): Promise<void> => {
    const { outcome } = await inbox.process(payment(tenant, id), (_, { outbox }) => {
      outbox.send({ destination: "mail", payload: `${tenant} ${id}` });
    });
    assert.equal(outcome, "applied");
  };
  const arrived: string[] = [];
  let [opened, running, most] = [0, 0, 0];
  const relay = createRelay({
    producer: "accounting",
    store,
    logger,
    destinations: {
      mail: {
        concurrency: 1,
        open: async () => void opened++,
        async deliver(effect: Effect) {
          most = Math.max(most, ++running);
          await new Promise((resolve) => setTimeout(resolve, 5));
          running--;
          arrived.push(effect.text() ?? "");
          return sent();
        },
      },
    },
  });
  await relay.start();
  t.after(() => relay.stop());
  for (const id of ["1", "2", "3"]) await Promise.all([ask("a", id), ask("b", id)]);
  await until(() => arrived.length === 6);
  await addTenant(pool, "c");
  // Schemas are looked for once a second at most.
  await until(() =>
    ask("c", "1").then(
      () => true,
      () => false,
    ),
  );
  await until(() => arrived.length === 7);
  assert.deepEqual(new Set(arrived).size, 7);
  assert.deepEqual([opened, most], [1, 1]);
  assert.equal(relay.health()["mail"]?.sent, 7);
});

test("a command runs for each schema, goes on after a failure, and sums up", async (t) => {
  const { url, pool } = await tenantDatabase(t, ["a", "b"]);
  const inbox = async (...args: string[]) => runHere(args, { env: { DATABASE_URL: url } });
  const store = postgres(pool, { schema: ({ tenant }) => `tenant_${tenant}` });
  const { logger } = keepLog();
  const own = new TestRoute({ store, consumer: "accounting", logger });
  await own.process(payment("b", "m1"), () => quarantine("no such account"));

  const status = await inbox("status", "--schema", "tenant_*", "--json");
  assert.equal(status.code, 3);
  assert.match(status.stderr, /2 schemas, 1 need attention \(tenant_b\)\.\n$/);
  const rows = status.stdout
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line) as { schema: string; quarantined?: number });
  assert.deepEqual(
    rows.filter(({ quarantined = 0 }) => quarantined > 0).map(({ schema }) => schema),
    ["tenant_b"],
  );
  assert.match((await inbox("quarantine", "list", "--schema=tenant_*")).stdout, /^-- tenant_b\n/m);

  // Each schema has another entry 1.
  for (const args of [
    ["show", "1"],
    ["retry", "1", "--why", "x"],
  ])
    assert.equal((await inbox("quarantine", ...args, "--schema", "tenant_*")).code, 2);

  await pool.query(
    "insert into tenant_a.migration (version, name, oldest_release) values (1000, 'later', '9.0.0')",
  );
  const migrated = await inbox("migrate", "--schema", "tenant_a,tenant_b,tenant_new", "--json");
  assert.equal(migrated.code, 1);
  assert.match(migrated.stderr, /tenant_a.* is at version 1000[^]*3 schemas, 1 failed \(tenant_a\)\.\n$/);
  assert.match(migrated.stdout, /"schema":"tenant_new","from":0/);
  assert.equal((await inbox("status", "--schema", "nothing_*")).code, 2);
  assert.equal((await inbox("status", "--schema", 'a"*')).code, 2);
});

test("the console lists the schemas, those that need attention first, and shows the pages of each", async (t) => {
  const { pool } = await tenantDatabase(t, ["a", "b"]);
  const { logger } = keepLog();
  const store = postgres(pool, { schema: ({ tenant }) => `tenant_${tenant}` });
  const inbox = new TestRoute({ store, consumer: "accounting", logger });
  await inbox.process(payment("b", "m1"), () => quarantine("no such account"));
  const answer = inboxConsole({
    store,
    basePath: "/ops",
    logger,
    who: ({ headers }) => headers.has("x-me") && { name: "ann" },
  });
  const get = async (path: string, headers = { "x-me": "1" } as Record<string, string>) => {
    const response = await answer(new Request(`http://localhost/ops${path}`, { headers }));
    return { status: response.status, text: await response.text() };
  };
  const { text } = await get("/");
  assert.match(text, /1 schema needs attention/);
  assert.ok(text.indexOf("schema/tenant_b/") < text.indexOf("schema/tenant_a/"));
  assert.match((await get("/schema/tenant_b/problems")).text, /no such account/);
  assert.match((await get("/schema/tenant_b/")).text, /href="\/ops\/schema\/tenant_b\/waiting"/);
  assert.equal((await get("/schema/tenant_x/")).status, 404);
  assert.equal((await get("/schema/tenant_b/", {})).status, 401);
});
