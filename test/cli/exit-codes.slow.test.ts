import assert from "node:assert/strict";
import { appendFileSync } from "node:fs";
import test, { type TestContext } from "node:test";
import { byType, idempotent, sent } from "../../src/index.ts";
import { decider, order, releases } from "../history/using.ts";
import { project } from "./project.ts";

const books = "({ id }) => sql`insert into public.booking (entry) values (${id})`";
const format = 'format: formats.json({ producer: "shop", idPath: "/id" })';
const lineOf = (id: string, more: object = {}): string => `${JSON.stringify({ id, ...more })}\n`;

/** The consumer `shop`, and the command line of a correction that books each id. */
async function correcting(t: TestContext, route = "") {
  const place = await releases(t);
  const tools = project(t, place.url);
  const routes = `routes: { orders: { ${route} history: "30d", ${format}, handler() {} } }`;
  const shop = tools.module("shop", `defineConsumer({ name: "shop", pool, ${routes} })`);
  const correct = `replay run ${tools.module("fix", books)} --module ${shop} --compensate fix --why x`;
  return { ...place, ...tools, shop, correct };
}

test("a correction refuses a gap in the history and ends with 3 for an erased message, unless doubts are allowed", async (t) => {
  const { open, inbox, correct, bookings, admin } = await correcting(t);
  await open({ orders: { handler() {} } })
    .route("orders")
    .process(order("lost"));
  const route = open({ orders: { history: "30d", handler() {} } }).route("orders");
  await route.process(order("first"));
  assert.match(await inbox(1, `${correct} --history --at-most 9`), /"lost".*--allow-doubts/);
  assert.deepEqual(await bookings(), []);
  await inbox(0, `${correct} --history --at-most 9 --allow-doubts`);
  const since = `--history --at-most 9 --since ${new Date().toISOString()}`;
  for (const id of ["kept", "erased"]) await route.process(order(id));
  await admin.erase("shop", { tenant: "", producer: "shop", id: "erased" }, decider);
  assert.match(await inbox(3, `${correct} ${since} --applied-by 1`), /1 erased message.*1 message was not/s);
  await inbox(0, `${correct} ${since} --applied-by 1 --allow-doubts`);
  await inbox(0, `${correct} --history --at-most 9 --since ${new Date().toISOString()}`);
  assert.deepEqual(await bookings(), ["first", "kept"]);
});

test("a correction runs only what it has counted, and ends with 3 for what it has skipped or left", async (t) => {
  const { open, inbox, correct, bookings, file } = await correcting(t);
  const route = open({ orders: { history: "30d", handler() {} } }).route("orders");
  const apply = (id: string) => route.process(order(id, { payload: lineOf(id).trim() }));
  for (const id of ["a", "appended"]) await apply(id);
  const source = file("orders.ndjson", lineOf("applied-meanwhile") + lineOf("a"));
  async function beforeAnswer(): Promise<void> {
    await apply("applied-meanwhile");
    appendFileSync(source, lineOf("appended"));
  }
  const line = `${correct} --source ${source}`;
  assert.match(await inbox(3, line, { answers: ["1"], beforeAnswer }), /Left: 2 new since the count/);
  assert.deepEqual(await bookings(), ["a"]);
  for (const _ of [1, 2]) await inbox(0, `${line} --at-most 2`);
  await apply("twice");
  appendFileSync(source, lineOf("twice", { other: "payload" }) + lineOf("twice"));
  assert.match(await inbox(3, `${line} --at-most 1`), /1 message was not corrected/);
  assert.deepEqual((await bookings()).sort(), ["a", "appended", "applied-meanwhile", "twice"]);
});

test("a correction ends with 3 if a duplicate has moved a counted message of a route with idempotent()", async (t) => {
  const { open, inbox, correct, bookings } = await correcting(
    t,
    "protect: globalThis.inboxLibrary.idempotent(),",
  );
  const route = open({ orders: { history: "30d", protect: idempotent(), handler() {} } }).route("orders");
  for (const id of ["a", "b"]) await route.process(order(id));
  const beforeAnswer = async () => void (await route.process(order("a")));
  assert.match(
    await inbox(3, `${correct} --history`, { answers: ["2"], beforeAnswer }),
    /1 counted but not found/,
  );
  await inbox(0, `${correct} --history --at-most 1`);
  assert.deepEqual(await bookings(), ["b", "a"]);
});

test("history apply runs only what it has counted, and ends with 3 for what it has left", async (t) => {
  const { open, url, pool, bookings } = await releases(t);
  const { inbox, module } = project(t, url);
  const route = open({
    orders: { history: "30d", handler: byType({ other() {} }, { others: "ignore" }) },
  }).route("orders");
  for (const id of ["a", "b"]) await route.process(order(id));
  await route.process(order("unwanted", { type: "viewed" }));
  const routes = `routes: { orders: { history: "30d", handler: byType({ paid: ${books} }, { others: "ignore" }) } }`;
  const apply = `history apply --module ${module("shop", `defineConsumer({ name: "shop", pool, ${routes} })`)} --why x`;
  async function beforeAnswer(): Promise<void> {
    await route.process(order("slow"));
    // Its transaction began before the count, and has committed since.
    await pool.query(
      "update inbox.inbox_history set handled_at = handled_at - interval '1 min' where message_id = 'slow'",
    );
    await route.process(order("b"));
  }
  assert.match(await inbox(3, apply, { answers: ["2"], beforeAnswer }), /Left: 1 new since the count/);
  assert.deepEqual(await bookings(), ["a", "b"]);
  for (const _ of [1, 2]) await inbox(0, `${apply} --at-most 1`);
  assert.match(await inbox(3, `${apply} --type viewed --at-most 1`), /1 still ignored/);
  assert.deepEqual(await bookings(), ["a", "b", "slow"]);
});

test("a correction ends with 3 if its file lacks an applied message, but not one of another version", async (t) => {
  const { open, inbox, correct, bookings, file } = await correcting(t);
  for (const [id, handlerVersion] of Object.entries({ a: "1", b: "1", c: "2" }))
    await open({ orders: { handlerVersion, handler() {} } })
      .route("orders")
      .process(order(id, { payload: lineOf(id).trim() }));
  const part = `${correct} --at-most 9 --source ${file("part.ndjson", lineOf("a"))}`;
  assert.match(
    await inbox(3, `${part} --applied-by 1`),
    /Not in the source: 1 .*\n1 message was not corrected/,
  );
  await inbox(0, `${part} --applied-by 1 --allow-doubts`);
  assert.match(await inbox(3, part), /2 messages were not corrected/);
  file("part.ndjson", lineOf("a") + lineOf("b"));
  await inbox(0, `${part} --applied-by 1`);
  assert.deepEqual(await bookings(), ["a", "b"]);
});

const bank = 'format: formats.json({ producer: "bank", idPath: "/id" }),';

for (const { other, history, refund, declares = "", ofAll = 0 } of [
  { other: "has a history", history: "refunds", refund: "shop" },
  { other: "lacks the history that this route has", history: "orders", refund: "shop" },
  { other: "names another producer", refund: "bank", declares: bank },
  { other: "may have applied the missing message", refund: "shop", ofAll: 3 },
])
  test(`a correction of one route ends with 3 for half of its messages, and with ${ofAll} for all, if the other route ${other}`, async (t) => {
    const { open, inbox, correct, shop, file, module, pool } = await correcting(t);
    const route = (name: string) => ({ ...(history === name && { history: "30d" }), handler() {} });
    const consumer = open({ orders: route("orders"), refunds: route("refunds") });
    await consumer.route("refunds").process(order("r", { producer: refund }));
    for (const id of ["a", "b"])
      await consumer.route("orders").process(order(id, { payload: lineOf(id).trim() }));
    await consumer.close();
    // A process may end before it has added to the tally.
    await pool.query("delete from inbox.route_tally");
    const routes = `routes: { orders: { ${format}, handler() {} }, refunds: { ${declares} handler() {} } }`;
    const several = module("several", `defineConsumer({ name: "shop", pool, ${routes} })`);
    const from = (...ids: string[]): string =>
      `${correct.replace(shop, several)} --route orders --applied-by 1 --at-most 9 --source ${file(`${ids.join("")}.ndjson`, ids.map((id) => lineOf(id)).join(""))}`;
    assert.match(await inbox(3, from("a")), ofAll === 0 ? /1 message was not/ : /2 messages were not/);
    await inbox(ofAll, from("a", "b"));
    await inbox(0, `${from("a", "b")} --allow-doubts`);
  });

test("a correction from several files ends with 0 once it has applied all messages of --applied-by", async (t) => {
  const { open, inbox, correct, bookings, file } = await correcting(t);
  for (const [id, handlerVersion] of Object.entries({ a: "1", b: "1", c: "1", d: "2" }))
    await open({ orders: { handlerVersion, handler() {} } })
      .route("orders")
      .process(order(id, { payload: lineOf(id).trim() }));
  const from = (id: string, version = 1): string =>
    `${correct} --at-most 9 --applied-by ${version} --source ${file(`${id}.ndjson`, lineOf(id))}`;
  await inbox(0, from("d", 2));
  assert.match(await inbox(3, from("a")), /2 messages were not corrected/);
  assert.match(await inbox(3, from("b")), /1 message was not corrected/);
  for (const id of ["c", "a"]) await inbox(0, from(id));
  assert.deepEqual(await bookings(), ["d", "a", "b", "c"]);
});

test("a correction by version is refused only if the cleanup may have deleted messages of that version", async (t) => {
  const { open, inbox, correct, bookings, pool } = await correcting(t);
  const days = { a: 40, b: 35, c: 20, d: 10 };
  for (const [id, handlerVersion] of Object.entries({ a: "1", b: "2", c: "2", d: "3" }))
    await open({ orders: { history: "30d", handlerVersion, handler() {} } })
      .route("orders")
      .process(order(id));
  for (const [table, time] of Object.entries({ message: "processed_at", inbox_history: "handled_at" }))
    await pool.query(
      `update inbox.${table} set ${time} = ${time} - ($1::json ->> message_id)::int * interval '1 day'`,
      [days],
    );
  const forget = (age: string) =>
    pool.query("select inbox.forget_history('shop', 'orders', now() - $1::interval, 9)", [age]);
  const by = (version: number): string => `${correct} --history --at-most 9 --applied-by ${version}`;
  await forget("38 days");
  assert.match(await inbox(1, by(1)), /does not reach back/);
  await inbox(0, `${by(2)} --dry-run`);
  await forget("30 days");
  assert.match(await inbox(1, by(2)), /does not reach back/);
  await pool.query("delete from inbox.message where message_id in ('a', 'b')");
  await pool.query("update inbox.migration set applied_at = now() - interval '1 year'");
  await pool.query("update inbox.retention set deleted_to = now() - interval '30 days', horizon = now()");
  for (const line of [by(2), `${correct} --history --at-most 9`])
    assert.match(await inbox(1, line), /does not reach back/);
  await inbox(0, by(3));
  assert.deepEqual(await bookings(), ["d"]);
});

test("history apply ends with 3 after a cleanup, unless --since begins later or doubts are allowed", async (t) => {
  const { open, inbox, shop, pool, admin } = await correcting(t);
  const route = open({ orders: { history: "30d", ignore: () => true, handler() {} } }).route("orders");
  await route.process(order("old"));
  await pool.query("select pg_sleep(0.01), inbox.forget_history('shop', 'orders', now(), 9)");
  await route.processBatch([order("kept"), order("erased", { type: "viewed" })]);
  await admin.erase("shop", { tenant: "", producer: "shop", id: "erased" }, decider);
  const apply = `history apply --module ${shop} --type paid --at-most 9 --why x`;
  const begins = /The history begins at 20.*Ask the sender again/;
  assert.match(await inbox(3, `${apply} --dry-run`), begins);
  assert.match(await inbox(3, apply), /The history begins.*1 applied, 1 erased/s);
  assert.doesNotMatch(await inbox(0, `${apply} --since ${new Date().toISOString()}`), begins);
  await inbox(0, `${apply} --allow-doubts`);
  assert.match(await inbox(3, `${apply} --since 2020-01-01`), /does not reach back/);
});

test("history resend only reports an erased effect", async (t) => {
  const { open, inbox } = await correcting(t);
  const consumer = open(
    { orders: { handler: ({ id }, { outbox }) => void outbox.send({ destination: "email", json: { id } }) } },
    { destinations: { email: { history: "30d", deliver: async () => sent() } } },
  );
  for (const id of ["kept", "gone"]) await consumer.route("orders").process(order(id));
  await consumer.runDue({ timeLimitMs: 15_000 });
  await inbox(0, "erase --text gone --consumer shop --at-most 9 --why x");
  assert.match(await inbox(0, "history resend --destination email --at-most 1 --why x"), /erased.*Queued 1/s);
});

for (const tenants of [[], ["a", "b"]])
  test(`a type is refused unless a history or byType has it, with ${tenants.length} tenants`, async (t) => {
    const { open, url } = await releases(t, tenants);
    const { inbox, module } = project(t, url);
    const [tenant, quiet] = [tenants[1], tenants[0]];
    const many = { schema: () => `tenant_${tenant}`, schemas: "tenant_*" };
    await open({ orders: { history: "30d", handler() {} } }, tenant ? many : {})
      .route("orders")
      .process(order("a", { tenant }));
    const schema = tenant ? "schema: ({ tenant }) => `tenant_${tenant}`, schemas: 'tenant_*'," : "";
    const routes = `routes: { orders: { history: "30d", handler: byType({ refund() {} }, { others() {} }) } }`;
    const shop = module("shop", `defineConsumer({ name: "shop", pool, ${schema} ${routes} })`);
    const rest = `--module ${shop} --at-most 9 --why x${quiet ? ` --schema tenant_${quiet}` : ""}`;
    for (const command of [
      "history apply",
      `replay run ${module("fix", books)} --compensate fix --history`,
    ]) {
      for (const type of ["payd", "Refund"])
        assert.match(await inbox(2, `${command} ${rest} --type ${type}`), /no message of the type/);
      for (const type of ["paid", "refund"]) await inbox(0, `${command} ${rest} --type ${type}`);
    }
  });

test("relay --once ends with 3 if an effect has failed, and with 0 if effects only wait for their delay", async (t) => {
  const { open, url, pool } = await releases(t);
  const { inbox, module } = project(t, url);
  const destinations =
    'destinations: { email: { deliver: async ({ id }) => id === "fails" ? again("busy", { afterMs: 60_000 }) : sent() } }';
  const relay = `relay --once --module ${module("shop", `defineConsumer({ name: "shop", pool, routes: {}, ${destinations} })`)}`;
  const { outbox } = open({}, { destinations: { email: { deliver: () => assert.fail() } } });
  for (const [exitCode, effect] of [
    [0, { id: "later", delayMs: 60_000 }],
    [3, { id: "fails" }],
  ] as const) {
    const tx = await pool.connect();
    await tx.query("begin");
    await outbox.send(tx, { destination: "email", json: {}, ...effect });
    await tx.query("commit").finally(() => tx.release());
    await inbox(exitCode, relay);
  }
});

test("reconcile calls a message missing only where the consumer would have its id", async (t) => {
  const { open, url, pool } = await releases(t);
  const { inbox, module, file } = project(t, url);
  await open({ orders: { handler() {} } }, { name: "store" })
    .route("orders")
    .process(order("before-rename"));
  await open({ orders: { handler() {} } }, { formerConsumer: "store" })
    .route("orders")
    .process(order("a"));
  await pool.query("update inbox.retention set deleted_to = '2020-02-01', horizon = '2020-02-01'");
  async function kinds(rows: Readonly<Record<string, string | undefined>>, more: string): Promise<string[]> {
    const list = file(
      "sent.ndjson",
      Object.entries(rows)
        .map(([id, time]) => lineOf(id, { time }))
        .join(""),
    );
    const text = await inbox(3, `reconcile --producer shop --file ${list} --json ${more}`);
    return [...text.matchAll(/"kind":"(\w+)"[^\n]*?"id":"([\w-]+)"/g)].map(([, kind, id]) => `${id} ${kind}`);
  }
  const [january, march] = ["2020-01-15T00:00:00Z", "2020-03-15T00:00:00Z"];
  assert.deepEqual(await kinds({ old: january, lost: march, "before-rename": march }, "--consumer shop"), [
    "old unchecked",
    "lost missing",
  ]);
  assert.deepEqual(await kinds({ x: undefined }, "--consumer shop"), ["x unchecked"]);
  assert.deepEqual(await kinds({ x: undefined }, "--consumer shop --since 2020-03-01"), ["x missing"]);
  const routes =
    "routes: { orders: { handler() {} }, views: { protect: globalThis.inboxLibrary.idempotent(), handler() {} } }";
  const mixed = `--module ${module("shop", `defineConsumer({ name: "shop", pool, ${routes} })`)}`;
  assert.deepEqual(await kinds({ x: march }, mixed), ["x unchecked"]);
  assert.deepEqual(await kinds({ x: march }, `${mixed} --route views`), ["x unchecked"]);
  assert.deepEqual(await kinds({ x: march }, `${mixed} --route orders`), ["x missing"]);
});
