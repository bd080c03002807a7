import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import pg from "pg";
import { inboxConsole } from "../../src/console.ts";
import { createAdmin, defineConsumer, postgres, quarantine } from "../../src/index.ts";
import { prometheus } from "../../src/prometheus.ts";
import { runHere } from "../cli/in-process.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { books, message, quietly, shop } from "./support.ts";
import { TestRoute } from "../support/route.ts";
import { resultOf } from "../support/failed-call.ts";

// The module must use the same copy of the package as the commands, which are bundled with this test.
Object.assign(globalThis, { routeNamesLibrary: { defineConsumer } });

const refuse = () => quarantine("no account 17");
const ann = { by: "ann", why: "mended" };

/** Two payments and a refund are in quarantine with one cause, and each route has a waiting message. */
async function troubled(t: TestContext) {
  const desk = await shop(t);
  const routes = { payments: { handler: refuse }, refunds: { handler: refuse, formerNames: ["returns"] } };
  const consumer = desk.closing(defineConsumer({ ...desk.options, routes }));
  for (const id of ["pay-1", "pay-2"]) await consumer.route("payments").process(message(id));
  await consumer.route("refunds").process(message("ref-1"));
  await consumer.route("payments").accept(message("pay-3"));
  await consumer.route("refunds").accept(message("ref-2"));
  // The console leaves out what has failed within the last second.
  await desk.pool.query("update inbox.quarantine set last_failed_at = now() - interval '1 minute'");
  const inbox = (...args: readonly string[]) => runHere(args, { env: { DATABASE_URL: desk.url } });
  const rows = async (...args: readonly string[]) =>
    (await inbox(...args, "--json")).stdout
      .split("\n")
      .filter(Boolean)
      .map((line) => JSON.parse(line) as Record<string, unknown>);
  return { ...desk, consumer, inbox, rows };
}

const idsAndRoutes = (rows: readonly Record<string, unknown>[]) =>
  rows.map(({ messageId, route }) => [messageId, route]);

test("commands show and filter routes without the module", async (t) => {
  const { inbox, rows } = await troubled(t);
  assert.deepEqual(idsAndRoutes(await rows("quarantine", "list")), [
    ["ref-1", "refunds"],
    ["pay-2", "payments"],
    ["pay-1", "payments"],
  ]);
  assert.deepEqual(idsAndRoutes(await rows("quarantine", "list", "--route", "refunds")), [
    ["ref-1", "refunds"],
  ]);
  assert.deepEqual(idsAndRoutes(await rows("waiting", "--route", "refunds")), [["ref-2", "refunds"]]);
  assert.deepEqual((await rows("quarantine", "list", "--groups"))[0]!["routes"], ["payments", "refunds"]);
  assert.match((await inbox("quarantine", "list")).stdout, /refunds.*ref-1/);
  assert.match((await inbox("waiting")).stdout, /payments.*pay-3/);
  assert.match((await inbox("quarantine", "show", "3")).stdout, /^route +refunds$/m);
  for (const id of ["ref-1", "ref-2"]) assert.match((await inbox("explain", id)).stdout, /^route +refunds$/m);
  assert.match((await inbox("status")).stdout, /^payments +shop +1 +0 +0 +\S+ +2$/m);
  const routes = (await rows("status")).at(-1)!["routes"] as readonly Record<string, unknown>[];
  assert.deepEqual(
    routes.map(({ route, ready, quarantined }) => [route, ready, quarantined]),
    [
      ["payments", 1, 2],
      ["refunds", 1, 1],
    ],
  );
  const typo = await inbox("quarantine", "list", "--route", "refund");
  assert.match(typo.stderr, /No route "refund" is known here.*"payments".*"refunds"/);
});

test("with very many entries, counts by route end early and say so", async (t) => {
  const { inbox, admin, pool } = await troubled(t);
  assert.deepEqual((await admin.routes())[0]!.atLeast, []);
  assert.ok(!("mayHaveOthers" in (await admin.groupQuarantine())[0]!));
  await pool.query(`
    insert into inbox.waiting (position, queue, slot, state, headers, source)
    select n, 'shop', 0, 'quarantined', '{}', 'payments' from generate_series(1000001, 1010001) n;
    insert into inbox.quarantine (position, first_failed_at, attempts, payload_bytes, queue, fingerprint, fingerprint_mode, code, error, error_shape, error_group)
    select n, first_failed_at, 1, 0, queue, fingerprint, fingerprint_mode, code, error, error_shape, error_group
      from inbox.quarantine, generate_series(1000001, 1010001) n where id = 1`);
  const { stdout } = await inbox("status");
  assert.match(stdout, /^payments +shop +1 +0 +0 +\S+ +10000\+$/m);
  assert.match(stdout, /^refunds +shop +1 +0 +0 +\S+ +1$/m);
  assert.equal((await admin.status())[0]!.quarantined, 10_004);
  assert.equal(await admin.countQuarantine({ route: "refunds" }), 1);
  assert.match((await inbox("quarantine", "list", "--groups")).stdout, /payments(, refunds)?, …/);
});

test("with very many waiting messages, the oldest wait of their route is shown as a lower bound", async (t) => {
  const { inbox, pool } = await troubled(t);
  await pool.query(`
    insert into inbox.waiting (position, queue, slot, state, headers, source)
    select n, 'shop', 0, 'ready', '{}', 'payments' from generate_series(1000001, 1010001) n`);
  const { stdout } = await inbox("status");
  assert.match(stdout, /^payments +shop +10000\+ +0\+ +0 +\S+\+ +2$/m);
  assert.match(stdout, /^refunds +shop +1 +0 +0 +[^\s+]+ +1$/m);
});

test("a decision about a route leaves the entries of other routes and consumers alone", async (t) => {
  const { inbox, admin, store, pool } = await troubled(t);
  // Its source has the name that the route refunds had before. Release 0.12.0 recorded no route for a program without routes.
  await new TestRoute({ store, consumer: "mail", route: "returns" }).process(message("mail-1"), refuse);
  await pool.query("delete from inbox.declared_route where consumer = 'mail'");
  assert.match(
    (await inbox("quarantine", "retry", "--all", "--why", "x")).stderr,
    /2 of the route payments, 1 of the route refunds/,
  );
  const { code } = await inbox(
    "quarantine",
    "discard",
    "--route",
    "refunds",
    "--expected",
    "1",
    "--why",
    "x",
  );
  assert.equal(code, 0);
  assert.deepEqual((await admin.decisions())[0]!.subject, { route: "refunds" });
  assert.equal((await admin.decideMany("retry", { route: "payments" }, { ...ann, expected: 2 })).done, 2);
  const [left, another] = await admin.listQuarantine();
  assert.deepEqual([left?.messageId, left?.source, another], ["mail-1", "returns", undefined]);
  assert.ok(!("route" in left!));
  assert.doesNotMatch((await inbox("quarantine", "list")).stdout, /route/);
});

test("with the module, a former name shows as the route that has it today", async (t) => {
  const { rows } = await troubled(t);
  const directory = mkdtempSync(join(tmpdir(), "route-names-"));
  onTestEnd(t, () => rmSync(directory, { recursive: true }));
  const module = join(directory, "shop.mjs");
  writeFileSync(
    module,
    `import pg from "${import.meta.resolve("pg")}";
     export default globalThis.routeNamesLibrary.defineConsumer({
       name: "shop",
       pool: (url) => new pg.Pool({ connectionString: url }),
       routes: { bank: { formerNames: ["payments"], handler() {} } },
     });`,
  );
  assert.deepEqual(idsAndRoutes(await rows("waiting", "--module", module)), [
    ["pay-3", "bank"],
    ["ref-2", undefined],
  ]);
  assert.equal((await rows("quarantine", "list", "--route", "bank", "--module", module)).length, 2);
  assert.equal((await rows("explain", "pay-1", "--module", module))[0]!["route"], "bank");
});

test("a failed message that only its sender has shows its route, also when it is stuck", async (t) => {
  const { options, closing, admin, logged } = await shop(t);
  const fails = () => Promise.reject(new Error("no account"));
  const consumer = closing(defineConsumer({ ...options, routes: { refunds: { handler: fails } } }));
  await consumer.route("refunds").process(message("ref-1")).catch(resultOf);
  assert.equal((await admin.explain({ id: "ref-1" }))[0]!.route, "refunds");
  assert.deepEqual((await admin.stuck({ afterMs: 0 }))[0]!.routes, ["refunds"]);
  assert.match(logged.join("\n"), /^warn: Consumer "shop" failed on message "ref-1": .*\[route refunds\]$/m);
  const service = await consumer.start(quietly);
  assert.equal((await service.health()).runs["refunds"]!.route, "refunds");
});

test("a role that cannot read the routes still lists the messages", async (t) => {
  const { pool, url } = await troubled(t);
  // Roles belong to the server, and other tests share it.
  const role = `reader_${randomBytes(6).toString("hex")}`;
  await pool.query(`create role ${role}; grant usage on schema inbox to ${role};
    grant select on all tables in schema inbox to ${role}; grant all on all sequences in schema inbox to ${role};
    revoke select on inbox.declared_route from ${role}`);
  const limited = new pg.Pool({ connectionString: url, options: `-c role=${role}` });
  onTestEnd(t, async () => {
    await limited.end();
    await pool.query(`drop owned by ${role}; drop role ${role}`);
  });
  const entries = await createAdmin({ store: postgres(limited) }).listQuarantine();
  assert.deepEqual(
    entries.map(({ source, route }) => [source, route]),
    [
      ["returns", undefined],
      ["payments", undefined],
      ["payments", undefined],
    ],
  );
});

test("the console says which handlers Retry runs, and retries one route", async (t) => {
  const { store, admin } = await troubled(t);
  const pages = inboxConsole({ store, who: () => ({ name: "ann", may: "decide" }) });
  const page = async (path: string) => (await pages(new Request(`http://localhost${path}`))).text();
  assert.match(await page("/entry/3"), /value="retry">Retry in refunds</);
  const problems = await page("/problems");
  assert.match(problems, /<b>payments<\/b>: 2 messages.*<b>refunds<\/b>: 1 message /s);
  assert.match(problems, />Retry all 3</);
  assert.match(await page("/consumer?consumer=shop"), /entries\?consumer=shop&#38;route=payments">2</);
  const waiting = await page("/waiting?consumer=shop&route=refunds");
  assert.ok(waiting.includes("ref-2") && !waiting.includes("pay-3"));

  const payments = await page("/entries?route=payments");
  assert.match(payments, />Retry all 2 in payments</);
  const form = payments.slice(payments.indexOf('id="decide"'));
  const hidden = [...form.matchAll(/type="hidden" name="([^"]+)" value="([^"]*)"/g)];
  const body = new URLSearchParams([
    ...hidden.map(([, name, value]): [string, string] => [name!, value!]),
    ["do", "retry"],
    ["why", "mended"],
  ]);
  const action = /action="([^"]+)"/.exec(form)![1]!;
  const headers = { "sec-fetch-site": "same-origin" };
  assert.equal(
    (await pages(new Request(`http://localhost${action}`, { method: "POST", body, headers }))).status,
    303,
  );
  assert.deepEqual(
    (await admin.listQuarantine()).map(({ messageId }) => messageId),
    ["ref-1"],
  );
});

test("routes have metrics of their own, and the metrics of the consumer keep their labels", async (t) => {
  const counted = prometheus();
  onTestEnd(t, () => counted.stop());
  const { store, options, closing } = await troubled(t);
  const stored = prometheus({ store });
  onTestEnd(t, () => stored.stop());
  const good = closing(defineConsumer({ ...options, routes: { refunds: { handler: books("refunds") } } }));
  await good.route("refunds").process(message("ref-3"));
  const lines = `${await counted.page()}${await stored.page()}`.split("\n");
  const [consumer, route] = ['inbox_consumer_name="shop"', "inbox_route_name="];
  for (const line of [
    `inbox_messages_total{${consumer},inbox_producer_name="shop",inbox_outcome="rejected"} 3`,
    `inbox_quarantine_open{${consumer}} 3`,
    `inbox_waiting_messages{${consumer},inbox_state="ready"} 2`,
    `inbox_route_messages_total{${consumer},${route}"payments",inbox_outcome="rejected"} 2`,
    `inbox_route_handler_failures_total{${consumer},${route}"refunds",error_type="handler-rejected"} 1`,
    `inbox_route_handler_duration_seconds_count{${consumer},${route}"refunds"} 1`,
    `inbox_route_quarantine_open{${consumer},${route}"payments"} 2`,
    `inbox_route_waiting_messages{${consumer},${route}"refunds",inbox_state="ready"} 1`,
  ])
    assert.ok(
      lines.includes(line),
      `${line} is not among:\n${lines.filter((one) => one.includes(route)).join("\n")}`,
    );
  assert.deepEqual(
    lines.filter((line) => line.includes(route) && !line.startsWith("inbox_route_")),
    [],
  );
});
