import assert from "node:assert/strict";
import { appendFileSync } from "node:fs";
import test, { type TestContext } from "node:test";
import { byType, idempotent } from "../../src/index.ts";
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

test("a correction refuses a gap in the history, and ends with 3 for an erased message, unless doubts are allowed", async (t) => {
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
  assert.match(await inbox(3, `${correct} ${since}`), /1 message was skipped/);
  await inbox(0, `${correct} ${since} --allow-doubts`);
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
  assert.match(await inbox(3, `${line} --at-most 1`), /1 message was skipped/);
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
