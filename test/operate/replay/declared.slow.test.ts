import assert from "node:assert/strict";
import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import { defineConsumer, formats, ndjson, quarantine, sent, sql } from "../../../src/index.ts";
import { planReplay, replay, replayFile, type RouteReplayOptions } from "../../../src/replay.ts";
import { runHere } from "../../cli/in-process.ts";
import { books, message, shop } from "../../consumer/support.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { why } from "./support.ts";
import { TestRoute } from "../../support/route.ts";

const format = formats.json({ idPath: "/id", producer: "shop", tenantFrom: { path: "/tenant" } });
const policy = { kind: "rebuild", of: "shop", consumer: "view" } as const;

function write(t: TestContext, name: string, text: string): string {
  const directory = mkdtempSync(join(tmpdir(), "inbox-replay-"));
  onTestEnd(t, () => rmSync(directory, { recursive: true }));
  writeFileSync(join(directory, name), text);
  return join(directory, name);
}

const fileOf = (t: TestContext, ...lines: readonly object[]): string =>
  write(t, "lines.ndjson", lines.map((line) => `${JSON.stringify(line)}\n`).join(""));

const reading =
  (from: string): RouteReplayOptions["source"] =>
  (route) =>
    replayFile({ ...route, from });

test("a correction keeps the route's tenant and effects, and refuses a source with another format", async (t) => {
  const { options, closing, pool } = await shop(t);
  const consumer = closing(
    defineConsumer({
      ...options,
      routes: {
        payments: {
          format,
          handler: ({ id }, { outbox }) => void outbox.send({ destination: "mail", id, json: {} }),
        },
      },
      destinations: { mail: { deliver: () => sent() } },
    }),
  );
  const from = fileOf(t, { id: "p", tenant: "a" });
  const run = await consumer.route("payments").run((route) => ndjson({ ...route, from }));
  await run.finished;
  const correction = { kind: "compensate", of: "shop", migration: "fix", effects: "send" } as const;
  const given = { consumer, route: "payments", policy: correction, allowSameHandler: true, ...why } as const;
  await assert.rejects(replay({ ...given, allowSameHandler: false, source: reading(from) }).finished, {
    code: "replay-refused",
    message: /a second time.*allowSameHandler/,
  });
  const other = replay({ ...given, source: () => replayFile({ from, identity: "cloudevents" }) });
  await assert.rejects(other.finished, /must have the route's format/);
  const { counts } = await replay({ ...given, source: reading(from) }).finished;
  const { rowCount } = await pool.query("select from inbox.effect");
  assert.deepEqual([counts.applied, rowCount], [1, 1]);
  const elsewhere = { kind: "rebuild", of: "billing", consumer: "view" } as const;
  await assert.rejects(
    replay({ ...given, policy: elsewhere, source: reading(from) }).finished,
    /neither the original/,
  );
});

test("stored messages reach only their own route's handler, and a name without a route is refused", async (t) => {
  const { options, closing, store, bookings, logged, retryAll } = await shop(t);
  let isMended = false;
  const consumer = closing(
    defineConsumer({
      ...options,
      name: "view",
      routes: {
        payments: {
          handler: (one, context) => (isMended ? books("payment")(one, context) : quarantine("broken")),
        },
        refunds: { handler: books("refund") },
      },
    }),
  );
  await new TestRoute({ store, consumer: "archive", route: "payments" }).accept(message("p"));
  await new TestRoute({ store, consumer: "archive", route: "refunds" }).accept(message("r"));
  const run = (route: "payments" | "refunds") =>
    replay({ consumer, route, policy, source: { stored: "archive" }, ...why }).finished;
  await run("payments");
  assert.match(JSON.stringify(logged), /also has messages of the route refunds/);
  isMended = true;
  await retryAll();
  await run("refunds");
  assert.deepEqual(await bookings(), ["refund: r"]);
  await run("payments");
  assert.deepEqual(await bookings(), ["refund: r", "payment: p"]);
  await new TestRoute({ store, consumer: "archive", formerNames: ["sqs:other"] }).accept(message("x"));
  await assert.rejects(run("payments"), {
    code: "replay-refused",
    message: /"sqs:other", which no route has/,
  });
});

test("a replay that may miss a decision lists the cases, and goes on only when it is told to", async (t) => {
  const { options, closing, admin, bookings } = await shop(t);
  const consumer = closing(
    defineConsumer({ ...options, routes: { payments: { format, handler: () => undefined } } }),
  );
  const known = { id: "known", tenant: "a" };
  const from = fileOf(t, known, { tenant: "a" });
  const run = await consumer.route("payments").run((route) => ndjson({ ...route, from }));
  await run.finished;
  await admin.decide("discard", "1", why);
  const given = { consumer, route: "payments", policy } as const;
  assert.equal((await planReplay({ ...given, source: reading(fileOf(t, known)) })).wouldRun, 1);
  const source = reading(fileOf(t, known, { id: "new", tenant: "a" }));
  const doubtful = { ...given, source, handler: books("view"), ...why };
  await assert.rejects(replay(doubtful).finished, {
    code: "replay-refused",
    message: /entry 1 .*\(discarded\).*"new".*--allow-doubts/,
  });
  assert.deepEqual(await bookings(), []);
  await replay({ ...doubtful, allowDoubts: true }).finished;
  assert.equal((await bookings()).length, 2);
});

test("the command rebuilds each of many schemas from one file, by the module's function", async (t) => {
  const { url, pool, options, closing } = await shop(t, ["one", "two"]);
  const schema = ({ tenant }: { readonly tenant: string }): string =>
    tenant === "a" ? "tenant_two" : "tenant_one";
  const original = closing(
    defineConsumer({
      ...options,
      schema,
      routes: {
        payments: { format, handler: ({ id }) => (id === "fraud" ? quarantine("fraud") : sql`select`) },
      },
    }),
  );
  const from = fileOf(
    t,
    { id: "p", tenant: "a" },
    { id: "fraud", tenant: "a" },
    { id: "p", tenant: "b" },
    { id: "q", tenant: "b" },
  );
  const run = await original.route("payments").run((route) => ndjson({ ...route, from }));
  await run.finished;
  const inbox = (...args: string[]) => runHere([...args, "--why", "a test"], { env: { DATABASE_URL: url } });
  assert.equal((await inbox("quarantine", "discard", "1", "--schema", "tenant_two")).code, 0);
  const module = write(
    t,
    "view.ts",
    `import pg from ${JSON.stringify(import.meta.resolve("pg"))};
     import { defineConsumer, formats, sql } from "transactional-inbox";
     export default defineConsumer({
       name: "view",
       pool: (url) => new pg.Pool({ connectionString: url }),
       schema: ({ tenant }) => ({ a: "tenant_two", b: "tenant_one" })[tenant] ?? "tenant_new",
       routes: { payments: {
         format: formats.json({ idPath: "/id", producer: "shop", tenantFrom: { path: "/tenant" } }),
         handler: () => sql\`update account set balance = balance + 1 where id = 'a0'\`,
       } },
     });`,
  );
  const rebuild = (...args: string[]) =>
    inbox("replay", "run", module, "--of", "shop", "--source", from, "--at-most", "2", ...args);
  assert.match((await rebuild("--rebuild-as", "view", "--tenant", "a")).stderr, /--tenant a contradicts/);
  appendFileSync(from, '{"id":"r","tenant":"c"}\n');
  const refused = await rebuild("--rebuild-as", "view");
  assert.equal(refused.code, 1, refused.stderr);
  assert.match(refused.stderr, /No schema would get 1 .*"r" \("tenant_new" holds no inbox\)/);
  assert.doesNotMatch(refused.stderr, /Done/);
  const planned = await rebuild("--rebuild-as", "view", "--allow-missing-schema", "--dry-run");
  assert.doesNotMatch(planned.stdout, /never took/);
  const { code, stderr } = await rebuild("--rebuild-as", "view", "--allow-missing-schema");
  assert.equal(code, 0, stderr);
  assert.match(stderr, /tenant_one: Done: 2 messages, 2 applied\./);
  assert.match(stderr, /tenant_two: Done: 1 message, 1 applied, left out: 1 discarded\./);
  const { rows } = await pool.query(
    "select (select sum(balance)::int from tenant_one.account) as one, (select sum(balance)::int from tenant_two.account) as two",
  );
  assert.deepEqual(rows, [{ one: 2, two: 1 }]);
});

test("a replay of stored messages refuses those without a schema, until it is told to leave them out", async (t) => {
  const { options, closing, store, bookings } = await shop(t, ["a"]);
  const routes = { payments: { handler: books("view") } };
  const consumer = closing(
    defineConsumer({ ...options, name: "view", schema: ({ tenant }) => `tenant_${tenant}`, routes }),
  );
  const archive = new TestRoute({ store, consumer: "archive", route: "payments" });
  for (const tenant of ["a", "b"]) await archive.accept({ ...message(tenant), tenant });
  const given = {
    consumer,
    route: "payments",
    schema: "tenant_a",
    policy,
    source: { stored: "archive" },
    ...why,
  } as const;
  await assert.rejects(replay(given).finished, {
    code: "replay-refused",
    message: /"tenant_b" holds no inbox/,
  });
  await replay({ ...given, allowMissingSchema: true }).finished;
  assert.deepEqual(await bookings(), ["view: a"]);
});
