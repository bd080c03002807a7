import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import pg from "pg";
import postgresJs from "postgres";
import {
  defineConsumer,
  formats,
  idempotent,
  versions,
  type Consumer,
  type RouteDefinition,
} from "../../../src/index.ts";
import { stripe } from "../../../src/senders.ts";
import { listSource } from "../../inbox/waiting/support.ts";
import { books, quietly, secret, shop } from "../support.ts";

type Changes = Partial<RouteDefinition>;

const json = (options: object = {}) =>
  formats.json({ producer: "payments", idPath: "/id", keyPath: "/id", ...options });
const event = (producer = "payments", id = "1") => ({ producer, id, json: { id } });
const refused = { code: "identity-changed" };
const renamed = { format: json({ producer: "checkout" }) };
const accepted = { ...renamed, acceptChangeFrom: { producer: "payments" } };

/** A database in which the first release has applied one event. Each `release` stands for a process of its own. */
async function afterFirstRelease(t: TestContext, first: Changes = {}) {
  const desk = await shop(t);
  const release = (changes: Changes = {}, name = "pay", more: object = {}): Consumer =>
    desk.closing(
      defineConsumer({
        ...desk.options,
        routes: { [name]: { format: json(), handler: books("pay"), ...changes } },
        ...more,
      }),
    );
  const old = release(first);
  await old.route("pay").process(event());
  await old.close();
  const starts = async (changes?: Changes, name?: string) =>
    void (await (await release(changes, name).start(quietly)).stop());
  return { ...desk, release, starts };
}

test("a new producer is refused with the old value, and the line that accepts it", async (t) => {
  const { starts } = await afterFirstRelease(t);
  await assert.rejects(starts(renamed), {
    ...refused,
    message:
      /^routes\.pay: The route had producer: "payments", and now has producer: "checkout"\..* acceptChangeFrom: \{ producer: "payments" \}$/,
  });
  await assert.rejects(starts({ ...renamed, acceptChangeFrom: { producer: "other" } }), refused);
  await starts();
  await starts(accepted);
  await starts(renamed);
});

test("each part is compared, and the printed line accepts its change", async (t) => {
  const changes: Changes[] = [
    { format: json({ idPath: "/eventId" }) },
    { format: formats.header({ producer: "payments", idHeader: "id" }) },
    { format: json({ producer: undefined, producerPath: "/from" }) },
    { format: json({ producer: (topic: string) => topic }) },
    { format: json({ tenantFrom: { header: "shop" } }) },
    { format: "cloudevents" },
    { tenant: "acme" },
    { protect: idempotent() },
    { protect: versions({ entity: ({ id }) => id, version: () => 1 }) },
  ];
  const { starts, pool } = await afterFirstRelease(t);
  const { rows } = await pool.query<{ identity: string }>("select identity from inbox.route_identity");
  for (const change of changes) {
    const error = await starts(change).then(
      () => assert.fail("It has started."),
      (error: Error) => error,
    );
    const line = /acceptChangeFrom: (.*)$/.exec(error.message)![1]!;
    await starts({
      ...change,
      acceptChangeFrom: JSON.parse(line.replace(/(?<=[{,] )(\w+):/g, '"$1":')) as object,
    });
    await pool.query("update inbox.route_identity set identity = $1, former = null", [rows[0]!.identity]);
  }
});

test("changes that decide nothing pass", async (t) => {
  const { starts } = await afterFirstRelease(t);
  for (const change of [
    { format: json({ keyPath: "/account", typePath: "/type", timePath: "/at" }) },
    { format: undefined, webhook: stripe({ secret, producer: "payments" }) },
    { format: undefined, webhook: stripe({ secret: "whsec_another", producer: "payments" }) },
    { format: formats.decoded((body) => body, json()) },
    { format: formats.sqs({ producer: "payments", idPath: "/id" }) },
    { format: formats.firstOf(json(), formats.rabbitmq({ producer: "legacy" })) },
  ])
    await starts(change);
});

test("a function may change its text", async (t) => {
  const { starts } = await afterFirstRelease(t, {
    format: formats.custom(() => ({ producer: "payments", id: "1" })),
  });
  await starts({ format: formats.custom((d) => ({ id: String(d.key), producer: "payments" }), "minified") });
});

test("a name may replace the function that has always returned it", async (t) => {
  const { starts } = await afterFirstRelease(t, { format: json({ producer: () => "payments" }) });
  await assert.rejects(starts(renamed), { ...refused, message: /had producer: "\(a function\)"/ });
  await starts();
});

test("a route without a format may get one, but neither a tenant nor another producer", async (t) => {
  const { starts } = await afterFirstRelease(t, { format: undefined });
  await assert.rejects(starts({ format: undefined, tenant: "acme" }), refused);
  await assert.rejects(starts(renamed), refused);
  await starts();
});

test("every way in is refused, and applies nothing", async (t) => {
  const { release, bookings, logged, pool } = await afterFirstRelease(t);
  const route = () => release(renamed).route("pay");
  const repeat = event("checkout");
  await assert.rejects(route().process(repeat), refused);
  await assert.rejects(route().accept(repeat), refused);
  await assert.rejects(release(renamed).runDue({ timeLimitMs: 20_000 }), refused);
  await assert.rejects(
    async () =>
      (
        await route().run(({ identity }) => ({
          ...listSource([{ ...repeat, payload: "{}" }]),
          format: identity,
        }))
      ).finished,
    refused,
  );
  const tx = await pool.connect();
  try {
    await tx.query("begin");
    await assert.rejects(
      route().processInTransaction(tx, repeat, () => assert.fail()),
      refused,
    );
    await assert.rejects(route().acceptInTransaction(tx, repeat), refused);
    await tx.query("commit");
  } finally {
    tx.release();
  }
  const { fetch } = release({ ...renamed, webhook: { verify: false, keepFailed: true } }).route("pay");
  const response = await fetch(new Request("http://localhost/", { method: "POST", body: '{"id":"1"}' }));
  assert.equal(response.status, 503);
  assert.match(logged.at(-1)!, /acceptChangeFrom: \{ producer: "payments" \}/);
  assert.deepEqual(await bookings(), ["pay: 1"]);
  assert.equal((await pool.query("select from inbox.waiting")).rowCount, 0);
});

test("both definitions start during a rollout and a rollback, but not a week later", async (t) => {
  const { starts, release, pool } = await afterFirstRelease(t);
  await release(accepted).route("pay").process(event("checkout", "2"));
  await Promise.all([starts(), starts(accepted), starts(), starts(accepted)]);
  await starts();
  await starts(renamed);
  await pool.query("update inbox.route_identity set changed_at = changed_at - interval '8 days'");
  await starts(renamed);
  await assert.rejects(starts(), { ...refused, message: /had producer: "checkout"/ });
});

test("a change passes once the old ids are gone", async (t) => {
  const { starts, release, pool } = await afterFirstRelease(t);
  await pool.query("delete from inbox.message");
  await release(renamed).route("pay").process(event("checkout"));
  await assert.rejects(starts(), refused);
});

test("a renamed route is found by its former name, or by its path", async (t) => {
  const webhook = { verify: false, keepFailed: true, path: "/pay" } as const;
  const { starts, pool } = await afterFirstRelease(t, { webhook });
  // A path may be a secret.
  assert.deepEqual(
    (await pool.query("select from inbox.route_identity r where r::text like '%/pay%'")).rows,
    [],
  );
  await assert.rejects(starts({ ...renamed, formerNames: ["pay"] }, "bank"), refused);
  await assert.rejects(starts({ ...renamed, webhook }, "bank"), refused);
  await starts(renamed, "bank");
});

test("without a record, as after 0.13.0, the ids show another producer or tenant", async (t) => {
  const webhook = { verify: false, keepFailed: true } as const;
  const { starts, release, pool } = await afterFirstRelease(t);
  await pool.query("delete from inbox.route_identity");
  await assert.rejects(starts(renamed), {
    ...refused,
    message: /acceptChangeFrom: \{ producer: "payments" \}/,
  });
  await assert.rejects(starts({ webhook, tenant: "acme" }), {
    ...refused,
    message: /acceptChangeFrom: \{ tenant: "" \}/,
  });
  const routes = { pay: { handler: books("pay") }, idle: { ...renamed, handler: books("idle") } };
  await (await release({}, "pay", { routes }).start(quietly)).stop();
  await assert.rejects(starts(renamed), refused);
  await starts();
});

test("the first call needs no second connection, and a rolled-back caller loses no record", async (t) => {
  const { url, options, closing, bookings } = await shop(t);
  const pool = new pg.Pool({ connectionString: url, max: 1 });
  const define = (changes: Changes, given: object) =>
    closing(
      defineConsumer({
        ...options,
        ...given,
        routes: { pay: { format: json(), handler: books("pay"), ...changes } },
      }),
    );
  const first = define({}, { pool: () => pool });
  const tx = await pool.connect();
  await tx.query("begin");
  assert.equal((await first.route("pay").processInTransaction(tx, event(), () => 1)).outcome, "applied");
  await tx.query("rollback");
  tx.release();
  await first.route("pay").process(event());
  const onPostgresJs = { pool: () => postgresJs(url, { max: 1 }) };
  await assert.rejects(define(renamed, onPostgresJs).route("pay").process(event("checkout")), refused);
  await define(accepted, onPostgresJs).route("pay").process(event("checkout", "2"));
  await define(renamed, {}).route("pay").process(event("checkout", "3"));
  assert.deepEqual(await bookings(), ["pay: 1", "pay: 2", "pay: 3"]);
});

test("a consumer with many schemas is compared too", async (t) => {
  const { options, closing, bookings } = await shop(t, ["a"]);
  const route = (changes: Changes) =>
    closing(
      defineConsumer({
        ...options,
        schema: ({ tenant }) => `tenant_${tenant}`,
        routes: { pay: { format: json(), tenant: "a", handler: books("pay"), ...changes } },
      }),
    ).route("pay");
  await route({}).process(event());
  await assert.rejects(route(renamed).process(event("checkout")), refused);
  await assert.rejects(route(renamed).accept(event("checkout")), refused);
  assert.deepEqual(await bookings(), ["pay: 1"]);
});
