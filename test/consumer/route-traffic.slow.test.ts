import assert from "node:assert/strict";
import { createHmac, randomBytes, randomUUID } from "node:crypto";
import { test, type TestContext } from "node:test";
import { OAuth2Client } from "google-auth-library";
import pg from "pg";
import { pubsubPush } from "../../src/brokers/pubsub/push.ts";
import { inboxConsole } from "../../src/console.ts";
import {
  createAdmin,
  defineConsumer,
  doctor,
  formats,
  postgres,
  type Finding,
  type RouteDefinition,
} from "../../src/index.ts";
import { createCleanup } from "../../src/inbox/maintenance/cleanup.ts";
import { subscribe } from "../../src/observe/events.ts";
import { createLog } from "../../src/observe/log.ts";
import { github, stripe } from "../../src/senders.ts";
import { prometheus } from "../../src/prometheus.ts";
import { tuning } from "../../src/util/tuning.ts";
import { as4 } from "../../src/edi.ts";
import { runHere } from "../cli/in-process.ts";
import { listSource } from "../inbox/waiting/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { until } from "../support/wait.ts";
import { books, message, quietly, secret, shop } from "./support.ts";
import { resultOf } from "../support/failed-call.ts";

const handler = books("hook");
const hex = (key: string, text: string) => createHmac("sha256", key).update(text).digest("hex");
const post = (route: string, body: string, headers: Record<string, string> = {}) =>
  new Request(`http://localhost/webhooks/${route}`, { method: "POST", body, headers });

function push(key: string, route = "github"): Request {
  const id = randomUUID();
  const body = JSON.stringify({ repository: { id } });
  return post(route, body, { "x-github-delivery": id, "x-hub-signature-256": `sha256=${hex(key, body)}` });
}

async function hooks(t: TestContext, tenants: readonly string[] = []) {
  const desk = await shop(t, tenants);
  const routes: Record<string, RouteDefinition> = {
    github: { webhook: github({ secret }), handler },
    payments: { handler },
  };
  const open = (more: object = {}) => desk.closing(defineConsumer({ ...desk.options, routes, ...more }));
  return {
    ...desk,
    open,
    /** Sends the requests to a process without a service, which then closes. */
    async call(requests: readonly Request[], more?: object) {
      const consumer = open(more);
      for (const request of requests) await consumer.route("github").fetch(request);
      await consumer.close();
    },
    passes: (time: string) =>
      desk.pool.query(
        `update inbox.route_tally set hour = hour - $1::interval, last_at = last_at - $1::interval,
                latest = array(select at - $1::interval from unnest(latest) at)`,
        [time],
      ),
    refusing: async () => (await desk.admin.routes())[0]!.refusing,
    inbox: (...args: readonly string[]) => runHere(args, { env: { DATABASE_URL: desk.url } }),
    async page(path: string) {
      const pages = inboxConsole({ store: postgres(desk.pool), who: () => ({ name: "ann", may: "read" }) });
      return (await pages(new Request(`http://localhost${path}`))).text();
    },
  };
}

const times = (count: number, make: () => Request) => Array.from({ length: count }, make);
const wrong = (count: number) => times(count, () => push("another secret"));

test("a changed secret shows everywhere but in /health, until the route takes a request again", async (t) => {
  const { open, store, admin, logged, inbox, page, passes, refusing } = await hooks(t);
  const metrics = prometheus({ store });
  onTestEnd(t, () => metrics.stop());
  const fast = { [tuning]: { tallyEveryMs: 20, progressEveryMs: 50 } };
  const replicas = [await open(fast).start(quietly), await open(fast).start(quietly)];
  for (let i = 0; i < 5; i++) assert.equal((await replicas[0]!.fetch(push(secret))).status, 204);
  // A slow write would date these requests later than the refusals.
  await until(
    () => admin.routes(),
    ([route]) => route?.taken === 5,
  );
  for (const [i, request] of wrong(12).entries())
    assert.equal((await replicas[i % 2]!.fetch(request)).status, 401);
  await until(
    () => admin.routes(),
    ([route]) => route?.taken === 5 && route.refused["signature-invalid"] === 12,
  );
  assert.equal(await refusing(), undefined, "it took a request a moment ago");
  await passes("61 seconds");

  const [finding, another] = (await doctor(store)).filter(({ code }) => code.startsWith("route"));
  assert.equal(another, undefined);
  assert.match(finding!.problem, /the route github of "shop" \(12 in 24 hours.*different secrets/);
  const status = await inbox("status");
  assert.equal(status.code, 3);
  assert.match(status.stdout, /^github +shop +refusing +\S+ ago +5 +12 +12 signature-invalid$/m);
  assert.match(status.stdout, /^payments +shop +- +- +0 +0 +-$/m);
  assert.ok(status.stderr.includes(finding!.problem));
  assert.match(await page("/"), /The route github of shop refuses every request[^]*Refusing: github/);
  assert.match(await page("/consumer?consumer=shop"), />5<[^]*12 signature-invalid[^]*Refusing/);
  const lines = (await metrics.page()).split("\n");
  const labels = 'inbox_consumer_name="shop",inbox_route_name="github"';
  for (const line of [
    `inbox_route_refusals_total{${labels},error_type="signature-invalid"} 12`,
    `inbox_route_day_refused{${labels},error_type="signature-invalid"} 12`,
    `inbox_route_day_taken{${labels}} 5`,
    `inbox_route_refusing{${labels}} 1`,
  ])
    assert.ok(lines.includes(line), line);
  const said = async () => (await replicas[1]!.health()).runs["/webhooks/github"]!.refusing;
  await until(said, (reason) => reason === "signature-invalid");
  const health = await replicas[1]!.fetch(new Request("http://localhost/health"));
  assert.deepEqual([health.status, await health.json()], [200, { status: "ok" }]);
  assert.match(logged.join("\n"), /^warn: A request was refused with 401: .*\[route github\]$/m);

  await replicas[0]!.fetch(push(secret));
  await until(said, (reason) => reason === undefined);
  await passes("61 seconds");
  assert.equal(await refusing(), undefined);
  assert.equal((await inbox("status")).code, 0);
});

test("each kind of refusal counts under its reason, whatever receiver the route has", async (t) => {
  const { options, closing, admin } = await shop(t);
  const format = formats.json({ producer: "shop", idPath: "/id" });
  const fails = () => Promise.reject(new Error("no keys"));
  const routes: Record<string, RouteDefinition> = {
    stripe: { webhook: stripe({ secret, maxBodyBytes: 100 }), handler },
    api: {
      format: "idempotency-key",
      webhook: { principal: ({ headers }) => (headers.has("key") ? { tenant: "a" } : undefined) },
      handler,
    },
    open: { format, webhook: { keepFailed: true, verify: fails }, handler },
    as4: { format: as4(), webhook: { verify: false }, handler },
    pubsub: {
      format,
      webhook: {
        receiver: (route) =>
          pubsubPush({
            ...route,
            verify: { audience: "a", client: new OAuth2Client(), serviceAccount: "a@example.com" },
          }),
      },
      handler,
    },
    wrapped: {
      format,
      webhook: {
        receiver(route) {
          const inner = pubsubPush({ ...route, verify: false });
          const outer = async (request: Request) =>
            request.headers.has("key") ? inner(request) : new Response(null, { status: 403 });
          return Object.assign(outer, inner);
        },
      },
      handler,
    },
  };
  const service = await closing(defineConsumer({ ...options, routes })).start(quietly);
  const signed = (seconds: number, key: string) => ({
    "stripe-signature": `t=${seconds},v1=${hex(key, `${seconds}.{}`)}`,
  });
  const now = Math.floor(Date.now() / 1_000);
  const put = (route: string) =>
    new Request(`http://localhost/webhooks/${route}`, { method: "PUT", headers: { key: "1" } });
  const cases = [
    ["stripe signature-invalid", post("stripe", "{}", signed(now, "another"))],
    ["stripe timestamp-stale", post("stripe", "{}", signed(now - 3_600, secret))],
    ["stripe signature-missing", post("stripe", "{}")],
    ["stripe too-large", post("stripe", "x".repeat(101))],
    ["stripe method-not-allowed", put("stripe")],
    ["stripe encoding-not-supported", post("stripe", "{}", { "content-encoding": "gzip" })],
    ["stripe header-repeated", post("stripe", "{}", { "stripe-signature": "t=1, t=2" })],
    ["api not-authenticated", post("api", "{}")],
    ["api idempotency-key", post("api", "{}", { key: "1" })],
    ["open receiver-error", post("open", "{}")],
    ["as4 unreadable", post("as4", "{}")],
    ["pubsub signature-invalid", post("pubsub", "{}")],
    ["wrapped not-authenticated", post("wrapped", "{}")],
    ["wrapped method-not-allowed", put("wrapped")],
  ] as const;
  const events: string[] = [];
  onTestEnd(
    t,
    subscribe("refused", ({ route, reason }) => events.push(`${route} ${reason}`)),
  );
  for (const [, request] of cases) assert.ok((await service.fetch(request)).status >= 400);
  await service.stop();
  const expected = cases.map(([name]) => name);
  assert.deepEqual(events, expected);
  const counted = (await admin.routes()).flatMap(({ route, refused }) =>
    Object.entries(refused).map(([reason, count]) => `${route} ${reason} ${count}`),
  );
  assert.deepEqual(counted.sort(), expected.map((name) => `${name} 1`).sort());
});

test("a scanner's few requests are no alarm on a quiet route, but a sender's few in a week are", async (t) => {
  const { call, passes, refusing } = await hooks(t);
  const unsigned = (count: number) => times(count, () => post("github", "x"));
  await call([...unsigned(12), ...wrong(5)]);
  assert.equal(await refusing(), undefined);
  await passes("3 days");
  await call(unsigned(12));
  assert.equal(await refusing(), undefined);
  await call(wrong(5));
  assert.equal(await refusing(), "signature-invalid");
  await passes("25 hours");
  assert.equal(await refusing(), undefined, "nothing has come for a day");
  await call(unsigned(20));
  assert.equal(await refusing(), "signature-missing");
});

test("only the refusals after the last request that passed count, also if its handler failed", async (t) => {
  const { call, passes, refusing } = await hooks(t);
  const routes = {
    github: { webhook: github({ secret, keepFailed: false }), handler: () => assert.fail("no") },
  };
  await call([...wrong(30), push(secret), ...wrong(9)], { routes });
  await passes("61 seconds");
  assert.equal(await refusing(), undefined);
  await call(wrong(1));
  assert.equal(await refusing(), "signature-invalid");
});

test("without a service, refusals share their writes, and a scheduled call alerts", async (t) => {
  const { open, pool, admin } = await hooks(t);
  await pool.query(`create table writes (n int);
    create function note() returns trigger language plpgsql as 'begin insert into public.writes values (1); return null; end';
    create trigger noted after insert on inbox.route_tally for each statement execute function note()`);
  const consumer = open({ [tuning]: { tallyEveryMs: 3_600_000 } });
  for (const request of wrong(200)) await consumer.route("github").fetch(request);
  await consumer.close();
  assert.equal((await pool.query("select from writes")).rowCount, 2);
  assert.deepEqual((await admin.routes())[0]!.refused, { "signature-invalid": 200 });

  const alerts: Finding[] = [];
  await open({ onProblem: (finding: Finding) => alerts.push(finding) }).runDue({ timeLimitMs: 60_000 });
  assert.match(
    alerts.find(({ code }) => code === "route-refusing")!.problem,
    /route github.*different secrets/,
  );
});

test("without a service, the last refusals are written although no further request comes", async (t) => {
  const { open, admin } = await hooks(t);
  const consumer = open({ [tuning]: { tallyEveryMs: 200 } });
  for (const request of wrong(3)) await consumer.route("github").fetch(request);
  await until(
    () => admin.routes(),
    ([route]) => route?.refused["signature-invalid"] === 3,
  );
});

test("a broker's message counts once when it comes, and the last time outlives the counts", async (t) => {
  const { open, admin, store, pool, passes } = await hooks(t);
  let failures = 0;
  const flaky = () => (failures++ < 2 ? assert.fail("not yet") : undefined);
  const consumer = open({ routes: { payments: { handler: flaky, retry: { delayMs: 1 } } } });
  const all = ["1", "2", "3"].map((id) => message(id));
  await (
    await consumer.route("payments").run(() => listSource(all))
  ).finished;
  assert.equal((await admin.routes())[0]!.taken, 3);
  await passes("30 days");
  await createCleanup({ store, log: createLog() }).once();
  assert.deepEqual((await pool.query("select outcome from inbox.route_tally")).rows, [{ outcome: "taken" }]);
  const [{ taken, lastTakenMs } = assert.fail()] = await admin.routes();
  assert.deepEqual([taken, Math.floor(lastTakenMs! / 86_400_000)], [0, 30]);
});

test("with many schemas, home has all the traffic, and a tenant's schema has what it took", async (t) => {
  const { open, call, admin, pool, passes, refusing } = await hooks(t, ["a"]);
  const schema = () => "tenant_a";
  const service = await open({ schema }).start(quietly);
  for (const request of [push(secret), ...wrong(10)]) await service.fetch(request);
  await service.stop();
  await passes("61 seconds");
  assert.equal(await refusing(), "signature-invalid");
  await call([push(secret)], { schema });
  assert.equal(await refusing(), undefined);
  const [home] = await admin.routes();
  const [own] = await createAdmin({ store: postgres(pool, { schema: "tenant_a" }) }).routes();
  assert.deepEqual(
    [home!.taken, home!.refused, own!.taken, own!.refused],
    [2, { "signature-invalid": 10 }, 2, {}],
  );
});

test("status, the doctor and the console call a route failing, and not its whole consumer", async (t) => {
  const { open, admin, store, inbox, page } = await hooks(t);
  const broken = { handler: () => assert.fail("no rate"), retry: { maxAttempts: 1 } };
  const routes = { payments: broken, refunds: { handler } };
  const failing = async () => (await admin.consumers())[0]?.failingRoutes;

  const called = open({ routes, [tuning]: { tallyEveryMs: 0 } });
  for (let i = 0; i < 12; i++)
    await called
      .route("payments")
      .process(message(`called-${i}`))
      .catch(resultOf);
  assert.deepEqual(await failing(), ["payments"]);
  assert.match((await inbox("status")).stdout, /^shop +receiving /m);
  await called.close();

  const consumer = open({ routes, workerLeaseMs: 3_000 });
  const service = await consumer.start(quietly);
  await consumer.route("refunds").process(message("refund"));
  for (let i = 0; i < 3; i++)
    await consumer
      .route("payments")
      .process(message(`served-${i}`))
      .catch(resultOf);
  assert.equal((await service.health()).runs["payments"]!.status, "failing");
  await until(failing, (names) => names?.join() === "payments");
  assert.equal((await admin.consumers())[0]!.state, "failing");
  const { code, stdout, stderr } = await inbox("status");
  assert.equal(code, 3);
  assert.match(stdout, /^shop +running [^]*^payments +shop +failing [^]*^refunds +shop +(?!failing)\S/m);
  assert.match(stderr, /The handler of the route payments of shop keeps failing/);
  const finding = (await doctor(store)).find(({ code }) => code === "consumer-failing");
  assert.match(finding!.problem, /"shop" \(route payments\)/);
  assert.match(await page("/"), /Failing: payments/);
});

test("a role without rights on the counts of routes keeps working, and says so once", async (t) => {
  const { open, pool, url, logged } = await hooks(t);
  // Roles belong to the server, and other tests share it.
  const role = `app_${randomBytes(6).toString("hex")}`;
  await pool.query(`create role ${role}; grant usage on schema inbox to ${role};
    grant all on all tables in schema inbox, public to ${role}; grant all on all sequences in schema inbox, public to ${role};
    revoke all on inbox.route_tally from ${role}`);
  const limited = new pg.Pool({ connectionString: url, options: `-c role=${role}` });
  onTestEnd(t, async () => {
    await limited.end();
    await pool.query(`drop owned by ${role}; drop role ${role}`);
  });
  const consumer = open({ pool: limited, [tuning]: { tallyEveryMs: 0 } });
  for (const request of [push(secret), ...wrong(2), push(secret)])
    await consumer.route("github").fetch(request);
  await consumer.close();
  const store = postgres(limited);
  const admin = createAdmin({ store });
  assert.equal((await pool.query("select from inbox.tally having sum(messages) = 2")).rowCount, 1);
  assert.deepEqual(
    (await admin.routes()).map(({ taken }) => taken),
    [0, 0],
  );
  assert.equal(logged.filter((line) => /take and refuse is missing.*route_tally/.test(line)).length, 1);
  await assert.doesNotReject(createCleanup({ store, log: createLog() }).once());
});
