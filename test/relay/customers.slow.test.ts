// Rule: a customer's webhooks arrive, and support can find and recover them.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import test, { type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { readStatus } from "../../src/brokers/http/read-status.ts";
import { createAdmin, defineConsumer, sent, subscribe, type EffectInput } from "../../src/index.ts";
import {
  httpDestination,
  webhookDestination,
  type Again,
  type Effect,
  type WebhookDestinationOptions,
} from "../../src/relay.ts";
import { effectOf } from "../../src/relay/effect.ts";
import { runHere } from "../cli/in-process.ts";
import { desk } from "../console/desk.ts";
import { shop } from "../consumer/support.ts";
import { inTransaction } from "../outbox/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { keepLog } from "../support/log.ts";
import { testRandom } from "../support/seed.ts";
import { gate } from "../support/wait.ts";
import { taken, until } from "./support.ts";

const secret = `whsec_${Buffer.alloc(24, 1).toString("base64")}`;
const ann = { by: "ann", why: "the customer is back" };
const webhooks = { destination: "webhooks" } as const;

type Respond = (response: ServerResponse, tenant: string) => unknown;

async function customers(t: TestContext, respond: Respond) {
  const got: { tenant: string; id: string; wireId: string; status: number }[] = [];
  const server = createServer((request, response) => {
    void json(request).then((body) => {
      const tenant = request.url!.slice(1);
      respond(response, tenant);
      got.push({
        tenant,
        id: (body as { id: string }).id,
        wireId: String(request.headers["webhook-id"]),
        status: response.statusCode,
      });
    });
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestEnd(t, () => server.close().closeAllConnections());
  const accepted = (tenant: string) =>
    got.filter((one) => one.tenant === tenant && one.status < 300).map(({ id }) => id);
  return { got, accepted, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
}

async function service(t: TestContext, respond: Respond, options: Partial<WebhookDestinationOptions> = {}) {
  const { url, ...seen } = await customers(t, respond);
  const place = await shop(t);
  const { logger, logged } = keepLog();
  const via = () =>
    webhookDestination({
      endpoint: ({ tenant }) => (tenant === "deleted" ? undefined : { url: `${url}/${tenant}`, secret }),
      allowPrivateAddresses: true,
      retry: { delayMs: 5, maxDelayMs: 20 },
      ...options,
    });
  const consumer = place.closing(
    defineConsumer({ ...place.options, logger, destinations: { webhooks: { history: "30d", via } } }),
  );
  const store = await consumer.store();
  await consumer.start({ port: false, signals: false });
  const admin = createAdmin({ store });
  async function send(tenant: string, id: string, more: Partial<EffectInput> = {}): Promise<void> {
    const effect = { ...more, ...webhooks, tenant, id, json: { id } };
    await inTransaction(place.pool, (tx) => consumer.outbox.send(tx, effect));
  }
  const explain = async (tenant: string, id: string) =>
    (await admin.explain({ ...webhooks, tenant, id }))[0]!;
  const untilState = (tenant: string, id: string, state: string) =>
    until(
      () => explain(tenant, id),
      (one) => one.state === state,
    );
  async function inbox(line: string): Promise<string> {
    const { stdout, stderr } = await runHere(line.split(" "), {
      env: { DATABASE_URL: place.url },
    });
    return stdout + stderr;
  }
  const { outbox } = consumer;
  return {
    ...seen,
    ...desk({ store }),
    pool: place.pool,
    outbox,
    admin,
    logged,
    send,
    explain,
    untilState,
    inbox,
  };
}

function endedEvents(t: TestContext) {
  const events: Record<string, unknown>[] = [];
  onTestEnd(
    t,
    subscribe("effect-ended", (event) => void events.push(event)),
  );
  return events;
}

test("every response but 2xx and 410 is retried beyond twenty attempts, and no redirect is followed", async (t) => {
  const left = new Map([301, 307, 400, 401, 404, 413, 422, 500].map((status) => [String(status), 22]));
  const { send, accepted, admin, logged } = await service(t, (response, tenant) => {
    left.set(tenant, left.get(tenant)! - 1);
    response.writeHead(left.get(tenant)! < 0 ? 204 : Number(tenant), { location: "/elsewhere" }).end();
  });
  for (const tenant of left.keys()) for (const id of "ab") await send(tenant, id, { key: "plan" });
  const tenants = [...left.keys()];
  await until(
    async () =>
      tenants.every((tenant) => accepted(tenant).join() === "a,b") || (await admin.countQuarantine({})) > 0,
  );
  assert.deepEqual([await admin.countQuarantine({}), left.has("elsewhere")], [0, false]);
  assert.match(logged.join("\n"), /"a" of the tenant "404": it answered 404/);
});

test("410 and a missing endpoint end an effect without holding its key, and say why", async (t) => {
  const events = endedEvents(t);
  const { send, untilState, admin, inbox } = await service(t, (response) => response.writeHead(410).end());
  for (const tenant of ["gone", "deleted"]) {
    for (const id of "ab") await send(tenant, id, { key: "plan" });
    await untilState(tenant, "b", "discarded");
  }
  await until(() => events.length === 4);
  assert.deepEqual(
    events.map(({ status }) => status),
    [410, 410, undefined, undefined],
  );
  assert.match(await inbox("explain a --tenant gone"), /endpoint-gone, status 410/);
  assert.match(
    await inbox("history list --destination webhooks --tenant deleted"),
    /discarded by the relay, because its/,
  );
  const { matched, unsent } = await admin.resend(webhooks, ann, { dryRun: true, renewForMs: 1_000 });
  assert.deepEqual([await admin.countQuarantine({}), matched, unsent?.discarded], [0, 0, 4]);
});

test("effect-ended has the last status of an effect that expires", async (t) => {
  const events = endedEvents(t);
  const { send } = await service(t, (response) => response.writeHead(404).end());
  await send("acme", "a", { lifetimeMs: 3_000 });
  const [event] = await until(
    () => events,
    ({ length }) => length > 0,
  );
  assert.deepEqual([event!["outcome"], event!["status"]], ["expired", 404]);
});

test("a 2xx whose body stays open is a success, unless there is a judge", async (t) => {
  const respond: Respond = (response) => response.writeHead(200).write("ok");
  const { send, untilState } = await service(t, respond, { timeoutMs: 2_000 });
  await send("acme", "a");
  await untilState("acme", "a", "sent");
  const judged = await service(t, respond, { timeoutMs: 500, judge: () => undefined });
  await judged.send("acme", "a");
  await until(() => judged.got.length > 1);
  assert.notEqual((await judged.explain("acme", "a")).state, "sent");
});

test("Retry-After is read in each form of a date, and holds for hours only if it holds up one customer", async (t) => {
  const { TZ } = process.env;
  process.env["TZ"] = "Europe/Berlin";
  onTestEnd(t, () => void (TZ === undefined ? delete process.env["TZ"] : (process.env["TZ"] = TZ)));
  for (const date of [
    "Wed, 06 Nov 2030 09:00:00 GMT",
    "Wednesday, 06-Nov-30 09:00:00 GMT",
    "Wed Nov  6 09:00:00 2030",
  ]) {
    const answer = readStatus(
      { status: 429, headers: { "retry-after": date }, body: "" },
      Date.UTC(2030, 10, 6, 8),
    );
    assert.equal((answer as Again).pauseMs, 3_600_000, date);
  }
  const { url } = await customers(t, (response) => response.writeHead(429, { "retry-after": "3600" }).end());
  const pauses = [];
  for (const [tenant, recipientOf] of [["acme"], ["", () => "acme"], [""]] as const) {
    const destination = httpDestination({ url: () => url, allowPrivateAddresses: true, recipientOf });
    const answer = await destination.deliver!(effectOf("there", taken({ tenant })), new AbortController());
    pauses.push((answer as Again).pauseMs);
  }
  assert.deepEqual(pauses, [3_600_000, 3_600_000, 300_000]);
});

test("--retry-now --tenant sends all that waits for that tenant, and for no other", async (t) => {
  let isDown = true;
  const { send, admin, accepted, got, inbox, post } = await service(t, (response) =>
    (isDown ? response.writeHead(503, { "retry-after": "3600" }) : response).end(),
  );
  const tenants = ["acme", "bolt", "cork", "other"];
  for (const id of "abc") {
    for (const tenant of tenants) await send(tenant, id);
    await until(async () =>
      (await admin.listWaiting({})).every(({ dueAt }) => Number(dueAt) - Date.now() > 60_000),
    );
  }
  await send("acme", "delayed", { delayMs: 3_600_000 });
  isDown = false;
  assert.match(await inbox("waiting --destination webhooks --tenant acme --retry-now"), /1 keeps the delay/);
  await inbox("waiting --tenant bolt --retry-now");
  assert.equal((await post("/try?destination=webhooks&tenant=cork", { why: "back" })).status, 303);
  await until(() => tenants.slice(0, 3).every((tenant) => accepted(tenant).sort().join() === "a,b,c"));
  await send("other", "d");
  await until(async () => (await admin.listWaiting({ tenant: "other", state: "scheduled" })).length === 4);
  assert.equal(got.filter(({ tenant }) => tenant === "other").length, 1);
});

test("the id that a customer quotes finds the effect, also after its id was deleted", async (t) => {
  const { send, untilState, got, inbox, get, pool, admin } = await service(t, (response) => response.end());
  for (const tenant of ["acme", "bolt"])
    await send(tenant, "invoice-17").then(() => untilState(tenant, "invoice-17", "sent"));
  const { wireId } = got[0]!;
  for (const tables of [[], ["effect", "attempt"]]) {
    for (const table of tables) await pool.query(`delete from inbox.${table}`);
    for (const line of [`explain ${wireId}`, `explain "${wireId}"`, `history list --text ${wireId}`]) {
      const text = await inbox(line);
      assert.deepEqual(
        [text.includes("invoice-17"), text.includes("acme"), text.includes("bolt")],
        [true, true, false],
        text,
      );
    }
    assert.ok(
      (await get((await get(`/search?q=${wireId}`)).location.replace("/ops/inbox", ""))).text.includes(
        wireId,
      ),
    );
  }
  assert.equal((await admin.resend({ ...webhooks, messageId: wireId }, ann, { dryRun: true })).matched, 1);
});

test("a renewal sends all that a customer has missed, once and in each key's order, and nothing that was cancelled", async (t) => {
  const random = testRandom();
  let isDown = true;
  const { send, admin, accepted, inbox, pool, get } = await service(
    t,
    (response) => response.writeHead(isDown || random.chance(0.1) ? 404 : 200).end(),
    { retry: { delayMs: 5, maxDelayMs: 20, maxElapsedMs: 600_000 } },
  );
  const ids: string[] = [];
  async function sendSome(more: Partial<EffectInput>): Promise<void> {
    for (let n = 0; n < 20; n++) {
      const key = `k${random.whole(1, 3)}`;
      await send("acme", ids[ids.push(`${key}-${100 + ids.length}`) - 1]!, { key, ...more });
    }
  }
  await send("bolt", "theirs", { lifetimeMs: 1 });
  await send("acme", "cancelled", { lifetimeMs: 600_000, delayMs: 60_000 });
  await admin.cancel({ ...webhooks, tenant: "acme", producer: "shop", id: "cancelled" }, ann);
  await sendSome({ lifetimeMs: 300 });
  await until(
    async () => (await admin.retryNow({ ...webhooks, tenant: "acme" }), await admin.countWaiting({})) === 0,
  );
  // These hold their keys, and are not taken for a while.
  await sendSome({ lifetimeMs: 600_000, delayMs: 6_000 });
  await sendSome({});
  await pool.query("update inbox.waiting set expires_at = now() where expires_at is not null");
  await pool.query("update inbox.attempt set at = at - interval '1 hour'");
  await sleep(5);
  assert.match(
    await inbox("history resend --destination webhooks --tenant acme --dry-run"),
    /left out: 40. They expired[^]*left out: 1. They were cancelled/,
  );
  assert.match((await get("/resend?destination=webhooks&tenant=acme")).text, /Send what expired/);
  assert.match(
    await inbox("history resend --destination webhooks --tenant acme --renew 1h --at-most 40 --why back"),
    /Queued 40 effects/,
  );
  assert.equal(
    (await admin.resend({ ...webhooks, tenant: "acme" }, ann, { renewForMs: 1_000, atMost: 0 })).queued,
    0,
  );
  isDown = false;
  await until(
    async () => (await admin.retryNow({ ...webhooks, tenant: "acme" }), await admin.countWaiting({})) === 0,
  );
  const byKey = (all: readonly string[]) =>
    all.toSorted((a, b) => a.slice(0, 2).localeCompare(b.slice(0, 2)));
  assert.deepEqual([byKey(accepted("acme")), accepted("bolt")], [byKey(ids), []]);
  assert.equal((await admin.listHistory({ ...webhooks, outcome: "sent" })).rows.length, 60);
});

test("a renewal leaves out what a program has cancelled or replaced after its expiry", async (t) => {
  const { send, untilState, admin, accepted, pool, outbox } = await service(t, (response) => response.end());
  for (const id of ["cancelled", "replaced", "forgotten", "undone", "missed"])
    await send("acme", id, { lifetimeMs: 0 }).then(() => untilState("acme", id, "expired"));
  await pool.query(
    "delete from inbox.effect where digest = inbox.digest_of('>webhooks', 'acme', 'shop', 'forgotten')",
  );
  const acme = { destination: "webhooks", tenant: "acme" } as const;
  const tx = await pool.connect();
  await tx.query("begin");
  const answers = [
    await outbox.cancel(tx, { ...acme, id: "cancelled" }),
    await outbox.replace(tx, { ...acme, id: "replaced", json: {} }),
    await outbox.cancel(tx, { ...acme, id: "forgotten" }),
  ];
  await tx.query("savepoint one");
  await outbox.cancel(tx, { ...acme, id: "undone" });
  await tx.query("rollback to one");
  await tx.query("commit").finally(() => tx.release());
  assert.deepEqual(answers, ["cancelled", "cancelled", "unknown"]);
  const { queued, unsent } = await admin.resend(acme, ann, { renewForMs: 600_000, atMost: 5 });
  assert.deepEqual([queued, unsent?.cancelled], [2, 3]);
  await until(() => accepted("acme").sort().join() === "missed,undone");
});

test("a cancellation that races a renewal is obeyed, or fails", async (t) => {
  const { send, untilState, admin, pool, outbox } = await service(t, (response) =>
    response.writeHead(404).end(),
  );
  const acme = { destination: "webhooks", tenant: "acme" } as const;
  await send("acme", "a", { lifetimeMs: 0 }).then(() => untilState("acme", "a", "expired"));
  const tx = await pool.connect();
  await tx.query("begin isolation level repeatable read; select");
  await admin.resend(acme, ann, { renewForMs: 600_000, atMost: 1 });
  const answer = await outbox.cancel(tx, { ...acme, id: "a" }).catch(({ code }: { code: string }) => code);
  await tx.query("rollback").finally(() => tx.release());
  assert.equal(answer, "40001");
});

test("what still waits does not expire behind the renewed effects, unless it is delayed or another tenant's", async (t) => {
  const { send, untilState, admin, pool } = await service(t, (response) => response.writeHead(404).end());
  await send("acme", "missed", { lifetimeMs: 0 }).then(() => untilState("acme", "missed", "expired"));
  const soon = { key: "plan", lifetimeMs: 600_000 };
  await send("acme", "ends-late", { key: "plan", lifetimeMs: 36_000_000 });
  await send("acme", "ends-soon", soon);
  await send("acme", "never-ends", { key: "plan" });
  await send("acme", "reminder", { lifetimeMs: 600_000, delayMs: 300_000 });
  await send("bolt", "theirs", soon);
  const acme = { ...webhooks, tenant: "acme" };
  const { queued, extended } = await admin.resend(acme, ann, { renewForMs: 7_200_000, atMost: 1 });
  assert.deepEqual({ queued, extended }, { queued: 1, extended: 1 });
  await send("acme", "older", { lifetimeMs: 0 }).then(() => untilState("acme", "older", "expired"));
  const withEnd = { ...acme, until: await sleep(5).then(() => new Date()) };
  await sleep(5);
  assert.equal((await admin.resend(withEnd, ann, { renewForMs: 18_000_000, atMost: 1 })).queued, 1);
  const { rows } = await pool.query<{ hours: number | null }>(
    "select round(extract(epoch from expires_at - now()) / 3600)::int as hours from inbox.waiting order by message_id",
  );
  assert.deepEqual(
    rows.map(({ hours }) => hours),
    [10, 2, 2, null, 5, 0, 0],
  );
});

test("a renewal in the console leaves what expires after its preview, and ends the tenant's backoff", async (t) => {
  let isDown = true;
  const { send, untilState, accepted, got, get, preview, pool, admin } = await service(t, (response) =>
    response.writeHead(isDown ? 503 : 200, isDown ? { "retry-after": "3600" } : {}).end(),
  );
  await send("acme", "before", { lifetimeMs: 0 }).then(() => untilState("acme", "before", "expired"));
  await send("acme", "waits", { lifetimeMs: 600_000 });
  await until(async () => (await admin.listWaiting({ state: "scheduled" })).length === 1 && got.length === 1);
  await send("acme", "runs-out", { lifetimeMs: 600_000 });
  const confirm = await preview("/resend?destination=webhooks&tenant=acme&renew=3d");
  assert.match(confirm.text, /Send 1 expired effect[^]*have not expired yet: 2\./);
  await send("acme", "unseen", { lifetimeMs: 0 });
  await pool.query("update inbox.waiting set expires_at = now() where message_id = 'runs-out'");
  isDown = false;
  assert.match(
    (await confirm({ confirm: "1", why: "back" })).text,
    /Queued 1 of 1[^]*also got the new lifetime: 1\.[^]*left out: 2\. They expired/,
  );
  const { subject } = (await admin.decisions()).find(({ kind }) => kind === "resend")!;
  assert.deepEqual([subject["queued"], subject["extended"]], [1, 1]);
  for (const id of ["unseen", "runs-out"]) await untilState("acme", id, "expired");
  await until(() => accepted("acme").sort().join() === "before,waits");
  for (const id of "abcdef")
    await send("acme", id, { lifetimeMs: 0 }).then(() => untilState("acme", id, "expired"));
  assert.match((await get("/tenant?tenant=acme")).text, /Last status<\/dt><dd>200/);
});

/** A destination without a relay, unless the test starts one. Each call waits for `mayAnswer`. */
test("a webhook without a tenant goes to quarantine if it has no endpoint, and holds no key", async (t) => {
  const { url, accepted } = await customers(t, (response) => response.end());
  const endpoint = ({ headers }: Effect) => (headers.to ? { url: `${url}/${headers.to}`, secret } : null);
  const { send, untilState, admin } = await service(t, () => undefined, { endpoint });
  await send("", "forgotten", { key: "plan" });
  await send("", "by-header", { key: "plan", headers: { to: "acme" } });
  await untilState("", "by-header", "sent");
  const [entry, ...others] = await admin.listQuarantine();
  assert.deepEqual([entry!.messageId, others, accepted("acme")], ["forgotten", [], ["by-header"]]);
  assert.match(entry!.error, /has no tenant/);

  const named = await service(t, () => undefined, { endpoint, recipientOf: ({ id }) => id });
  await named.send("", "deleted");
  await named.untilState("", "deleted", "discarded");
});

async function sharedDestination(t: TestContext) {
  const place = await shop(t);
  const calls: Effect[] = [];
  const mayAnswer = gate();
  const deliver = async (effect: Effect) => (calls.push(effect), await mayAnswer.opened, sent());
  async function declare(name: string, more: { history?: string; producer?: string }) {
    const { history, producer } = more;
    const consumer = place.closing(
      defineConsumer({
        ...place.options,
        name,
        logger: keepLog().logger,
        ...(producer && { outbox: { producer } }),
        destinations: { webhooks: { deliver, ...(history && { history }) } },
      }),
    );
    return {
      admin: createAdmin({ store: await consumer.store() }),
      start: () => consumer.start({ port: false, signals: false }),
      send: (id: string, lifetimeMs: number, rest = {}) =>
        inTransaction(place.pool, (tx) =>
          consumer.outbox.send(tx, { ...webhooks, id, json: {}, lifetimeMs, ...rest }),
        ),
      cancel: (id: string) =>
        inTransaction(place.pool, (tx) => consumer.outbox.cancel(tx, { ...webhooks, id })),
    };
  }
  return { declare, calls, mayAnswer, pool: place.pool };
}

const forAnHour = { renewForMs: 3_600_000, atMost: 10 };

test("an effect that a relay holds when its lifetime is extended is sent, before those of its key that no relay has taken", async (t) => {
  const { declare, calls, mayAnswer } = await sharedDestination(t);
  const { send, start, admin } = await declare("shop", { history: "1d" });
  await send("missed", 0);
  for (const id of ["slow", "held"]) await send(id, 3_000, { key: "plan" });
  await start();
  await until(() => calls.length === 1);
  await send("later", 600_000, { key: "plan" });
  assert.equal((await admin.resend(webhooks, ann, forAnHour)).extended, 3);
  await sleep(3_000);
  mayAnswer.open();
  await until(async () => (await admin.countWaiting({})) === 0);
  const ids = calls.map(({ id }) => id);
  assert.deepEqual([ids.length, ids.filter((id) => id !== "missed")], [4, ["slow", "held", "later"]]);
});

test("an effect that is cancelled in a relay's hand, and expires there, is not renewed", async (t) => {
  const { declare, calls, mayAnswer } = await sharedDestination(t);
  const { send, cancel, start, admin } = await declare("shop", { history: "1d" });
  for (const id of ["slow", "held"]) await send(id, 3_000, { key: "plan" });
  await start();
  await until(() => calls.length === 1);
  assert.equal(await cancel("held"), "may-have-been-sent");
  await sleep(3_000);
  mayAnswer.open();
  await until(async () => (await admin.countWaiting({})) === 0);
  // The relay may not have finished the cancellation yet.
  await admin.resend(webhooks, ann, forAnHour);
  await until(async () => (await admin.listHistory({ ...webhooks, outcome: "cancelled" })).rows.length === 1);
  assert.deepEqual([calls.length, (await admin.resend(webhooks, ann, forAnHour)).matched], [1, 0]);
});

test("of what still waits, a renewal takes only the effects that would enter its histories", async (t) => {
  const { declare, mayAnswer, pool } = await sharedDestination(t);
  mayAnswer.open();
  /** A consumer's choice is known once its relay has sent an effect. */
  async function afterFirstEffect(name: string, options: Parameters<typeof declare>[1]) {
    const { send, start, admin } = await declare(name, options);
    await send("first", 60_000);
    const running = await start();
    await until(async () => (await admin.countWaiting({})) === 0);
    await running.stop();
    return declare(name, options);
  }
  const all = {
    shop: await afterFirstEffect("shop", { history: "1d", producer: "store" }),
    login: await afterFirstEffect("login", {}),
    billing: await afterFirstEffect("billing", { history: "1d" }),
  };
  for (const [name, { send }] of Object.entries(all)) {
    await send(`${name} expired`, 0);
    await send(`${name} alive`, 60_000);
  }
  const renewed = async (filter: object) => {
    await all.shop.admin.resend({ ...webhooks, ...filter }, ann, forAnHour);
    const { rows } = await pool.query<{ id: string }>(
      "select message_id as id from inbox.waiting where expires_at > now() + interval '30 minutes' order by 1",
    );
    return rows.map(({ id }) => id);
  };
  assert.deepEqual(await renewed({ consumer: "shop" }), ["shop alive", "shop expired"]);
  assert.deepEqual(await renewed({}), ["billing alive", "billing expired", "shop alive", "shop expired"]);
});

test("the id that a customer quotes renews an effect that still waits", async (t) => {
  const { declare, pool } = await sharedDestination(t);
  const { send, admin } = await declare("shop", { history: "1d" });
  for (const id of ["quoted", "other"]) await send(id, 0, { tenant: "acme" });
  const { rows } = await pool.query<{ id: string }>(
    "select 'sha256-' || replace(digest::text, '-', '') as id from inbox.waiting where message_id = 'quoted'",
  );
  const { queued, warnings } = await admin.resend({ ...webhooks, messageId: rows[0]!.id }, ann, forAnHour);
  assert.equal(queued, 1);
  assert.match(warnings.join(), /may have arrived/);
});

test("a renewed effect keeps its idempotency key after the cleanup has deleted its id", async (t) => {
  const { declare, calls, mayAnswer, pool } = await sharedDestination(t);
  const { send, start, admin } = await declare("shop", { history: "1d" });
  await send("17", 0);
  await start();
  await until(async () => (await admin.listHistory(webhooks)).rows.length === 1);
  await pool.query(`update inbox.inbox_history set shares_id = true;
    delete from inbox.effect; delete from inbox.attempt; delete from inbox.effect_key`);
  await admin.resend(webhooks, ann, forAnHour);
  mayAnswer.open();
  const { rows } = await pool.query("select shares_id from inbox.effect_key");
  assert.deepEqual(rows, [{ shares_id: true }]);
  await until(() => calls.length === 1);
});

test("the console's lists link to a tenant's page, statuses are causes of their own, and a retry says that an effect has expired", async (t) => {
  const { send, get, untilState, admin, inbox, pool } = await service(
    t,
    (response, tenant) => response.writeHead(Number(tenant.slice(1))).end(),
    {
      judge: (response) => (response.status === 502 ? undefined : readStatus(response, 0)),
    },
  );
  for (const tenant of ["t502", "t410", "t413"]) await send(tenant, "a");
  for (const tenant of ["t410", "t413"]) await untilState(tenant, "a", "quarantined");
  assert.deepEqual((await admin.groupQuarantine()).map(({ error }) => error).sort(), [
    "HTTP 410",
    "HTTP 413",
  ]);
  assert.match((await get("/waiting?destination=webhooks")).text, /tenant\?tenant=t502/);
  assert.match((await get("/entries")).text, /tenant\?tenant=t413/);
  await until(
    () => get("/tenant?tenant=t502"),
    ({ text }) => /Last status<\/dt><dd>502[^]*Try now[^]*Resend/.test(text),
  );
  await pool.query("update inbox.waiting set expires_at = now()");
  const [entry] = await admin.listQuarantine({ tenant: "t413" });
  assert.match(await inbox(`quarantine retry ${entry!.id} --why repaired`), /lifetime has ended/);
  await until(
    () => get(`/entry/${entry!.id}`),
    ({ text }) => text.includes("Its lifetime had ended"),
  );
});

test("a body with a byte order mark is read as JSON", () => {
  assert.deepEqual(effectOf("there", taken({ payload: Buffer.from('\ufeff{"a":1}') })).json(), { a: 1 });
});
