import assert from "node:assert/strict";
import test, { type TestContext } from "node:test";
import { defineConsumer } from "../../src/index.ts";
import { slack } from "../../src/senders.ts";
import { books, message, shop } from "../consumer/support.ts";
import { ann, leftIn } from "./erase-support.ts";

/** Slack gives one id to the copies of an event for several apps. */
async function apps(t: TestContext, more = {}) {
  const given = await shop(t);
  let ignores = true;
  const chat = {
    webhook: slack({ verify: false }),
    history: "7d",
    ignore: () => ignores,
    handler: books("chat"),
  };
  const route = given.closing(defineConsumer({ ...given.options, ...more, routes: { chat } })).route("chat");
  const rowsSql =
    "select message_id || ' ' || outcome || case when headers is null then ' erased' else '' end as row from inbox.inbox_history order by handled_at";
  return {
    ...given,
    take: (all = true) => void (ignores = !all),
    rows: async () => (await given.pool.query<{ row: string }>(rowsSql)).rows.map(({ row }) => row),
    async send(app: string, text: string) {
      const event = { type: "message", text };
      const body = JSON.stringify({
        type: "event_callback",
        event_id: "Ev1",
        team_id: "T1",
        api_app_id: app,
        event,
      });
      const headers = { "content-type": "application/json", "x-slack-signature": "v0=5ec2e7" };
      const response = await route.fetch(
        new Request("http://127.0.0.1/webhooks/chat", { method: "POST", body, headers }),
      );
      assert.equal(response.status, 200);
    },
  };
}

test("an ignored event that is applied under its second id leaves no row under the first", async (t) => {
  const { send, take, rows, admin } = await apps(t);
  for (const app of ["A1", "A2", "A3"]) await send(app, app);
  take();
  for (const app of ["A1", "A2"]) await send(app, app);
  assert.deepEqual(await rows(), ["Ev1 ignored", "Ev1 applied", "Ev1:A2 applied"]);
  const [found] = await admin.explain({ id: "Ev1:A2" });
  assert.equal(found?.history?.[0]?.body?.headers["inbox-request"], "***");
  assert.ok(!("x-slack-signature" in found.history[0].body.headers));
});

test("erasing one of the events that share an id leaves the others, and keeps later ones", async (t) => {
  const { send, take, rows, admin, pool } = await apps(t);
  const erase = (text: string) => admin.eraseMatching("shop", { text }, ann, { atMost: 1 });
  await send("A1", "bob@example.com");
  await send("A2", "eve@example.com");
  await erase("bob@example.com");
  await send("A1", "bob@example.com");
  await send("A3", "joe@example.com");
  take();
  await send("A4", "kim@example.com");
  await erase("joe@example.com");
  assert.deepEqual(await rows(), ["Ev1 ignored erased", "Ev1 ignored", "Ev1 ignored erased", "Ev1 applied"]);
  await erase("kim@example.com");
  assert.deepEqual(await rows(), [
    "Ev1 ignored erased",
    "Ev1 ignored",
    "Ev1 ignored erased",
    "Ev1 applied erased",
  ]);
  assert.deepEqual(await leftIn(pool, "bob@example.com"), []);
});

test("an erased event stays erased when its repeat is applied under a second id", async (t) => {
  const { send, take, rows, admin, pool } = await apps(t);
  await send("A1", "bob@example.com");
  await send("A2", "eve@example.com");
  await admin.eraseMatching("shop", { text: "eve@example.com" }, ann, { atMost: 1 });
  take();
  await send("A1", "bob@example.com");
  await send("A2", "eve@example.com");
  assert.deepEqual(await rows(), ["Ev1 applied", "Ev1:A2 applied erased"]);
  assert.deepEqual(await leftIn(pool, "eve@example.com"), []);
});

test("with a fingerprint by bytes, erasing an ignored event leaves the applied one that has its id", async (t) => {
  const { send, take, rows, admin } = await apps(t, { fingerprint: { by: "bytes" } });
  take();
  await send("A1", "bob@example.com");
  take(false);
  await send("A2", "eve@example.com");
  await admin.eraseMatching("shop", { text: "eve@example.com" }, ann, { atMost: 1, discard: true });
  assert.deepEqual(await rows(), ["Ev1 applied", "Ev1 ignored erased"]);
});

test("an ignored message stays erased after the fields of its fingerprint have changed", async (t) => {
  const { options, closing, admin, pool } = await shop(t);
  const routes = { orders: { history: "7d", ignore: () => true, handler: books("order") } };
  const send = (except: readonly string[]) =>
    closing(defineConsumer({ ...options, fingerprint: { by: "json", except }, routes }))
      .route("orders")
      .process({ ...message("a"), payload: '{"to":"bob@example.com","attempt":1}' });
  await send([]);
  assert.equal((await admin.eraseMatching("shop", { text: "bob@" }, ann, { atMost: 1 })).matched, 1);
  await send(["/attempt"]);
  assert.deepEqual(await leftIn(pool, "bob@example.com"), []);
});

test("a conflict is erased only if it matches by itself, and does not erase the message whose id it has", async (t) => {
  const { options, closing, admin, pool } = await shop(t);
  const routes = { orders: { history: "7d", handler: books("order") } };
  const orders = closing(defineConsumer({ ...options, routes })).route("orders");
  const erase = (text: string, discard: boolean) =>
    admin.eraseMatching("shop", { text }, ann, { atMost: 1, discard });
  for (const name of ["bob", "eve", "joe"])
    await orders.process({ ...message("a"), payload: `"${name}@example.com"` });

  assert.deepEqual((await erase("eve@example.com", false)).left, [
    { reason: "unprocessed", schema: "inbox", id: "a" },
  ]);
  assert.equal((await erase("eve@example.com", true)).isComplete, true);
  assert.deepEqual(await leftIn(pool, "eve@example.com"), []);
  assert.deepEqual(await leftIn(pool, "bob@example.com"), ["inbox.inbox_history"]);

  assert.equal((await erase("bob@example.com", true)).isComplete, true);
  assert.deepEqual(await leftIn(pool, "bob@example.com"), []);
  assert.deepEqual(await leftIn(pool, "joe@example.com"), ["inbox.waiting"]);
  assert.equal(await admin.countQuarantine(), 1);
});
