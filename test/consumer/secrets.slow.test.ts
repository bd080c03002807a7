import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type IncomingHttpHeaders, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { inspect } from "node:util";
import { inboxConsole } from "../../src/console.ts";
import {
  createAdmin,
  defineConsumer,
  sent,
  doctor,
  formats,
  PermanentError,
  postgres,
  quarantine,
  sql,
  subscribe,
  type MessageHandler,
} from "../../src/index.ts";
import {
  httpDestination,
  inboxDestination,
  webhookDestination,
  type HttpDestinationOptions,
} from "../../src/relay.ts";
import { runHere } from "../cli/in-process.ts";
import { ann, partner, payloadKeys, sendingShop } from "../history/sending.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { resultOf } from "../support/failed-call.ts";
import { until } from "../support/wait.ts";
import { books, quietly, shop } from "./support.ts";

const iban = "DE02120300000000202051";
const due = { timeLimitMs: 60_000 };

/** All that the tables hold about failures. */
async function storedErrors({ pool }: Awaited<ReturnType<typeof shop>>): Promise<string> {
  const { rows } = await pool.query(
    `select error from inbox.attempt union all select last_error from inbox.waiting
     union all select error || error_shape from inbox.quarantine`,
  );
  return JSON.stringify(rows);
}

/** Writes the module of a consumer with these lines, and returns a function that runs commands with it. */
function commandsWith(t: TestContext, url: string, options: string, exported = "", ofRoute = "") {
  const directory = mkdtempSync(join(tmpdir(), "inbox-secrets-"));
  onTestEnd(t, () => rmSync(directory, { recursive: true }));
  const path = join(directory, "shop.mjs");
  writeFileSync(
    path,
    `import pg from ${JSON.stringify(import.meta.resolve("pg"))};
     import { defineConsumer, sql } from ${JSON.stringify(`${import.meta.dirname}/../../src/index.ts`)};
     ${exported}
     export default defineConsumer({ name: "shop", pool: (url) => new pg.Pool({ connectionString: url }), ${options}
       routes: { orders: { ${ofRoute} handler: (message) => sql\`select \${message.json().iban}::bigint\` } } });`,
  );
  const fix = join(directory, "fix.mjs");
  writeFileSync(fix, 'export { fix as default } from "./shop.mjs";');
  return async (line: string) => {
    const ran = await runHere(line.replace("MODULE", path).replace("FIX", fix).split(" "), {
      env: { DATABASE_URL: url },
    });
    return { code: ran.code, all: ran.stdout + ran.stderr };
  };
}

/** A server that refuses every token but `Bearer good`, and quotes it. */
async function guardedServer(t: TestContext) {
  const seen: IncomingHttpHeaders[] = [];
  const server = createServer(({ headers }, response) => {
    seen.push(headers);
    const isGood = headers.authorization === "Bearer good";
    response.writeHead(isGood ? 200 : 400).end(isGood ? "" : `unknown ${headers.authorization}`);
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestEnd(t, () => server.close().closeAllConnections());
  return { seen, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
}

test("lists outside defineConsumer are refused with the line to write, unless the consumer has them too", async (t) => {
  const { url, store, options } = await shop(t);
  const line = /into defineConsumer:\s+redact: \["\/iban"\],/;
  const lists = { redact: ["/iban"] };
  assert.throws(() => createAdmin({ store, ...lists }), line);
  assert.throws(() => inboxConsole({ store, who: () => undefined, ...lists }), line);
  const routes = { orders: { handler: books("") } };
  assert.throws(() => defineConsumer({ ...options, routes, redact: ["iban"] }), /redact\[0\]/);
  assert.throws(() => defineConsumer({ ...options, routes, redactHeaders: "pin" as never }), /list of texts/);
  const exported = 'export const redact = ["/iban"];';
  const old = commandsWith(t, url, "", exported);
  for (const command of ["run MODULE", "quarantine list --module MODULE", "status --config MODULE"]) {
    const { code, all } = await old(command);
    assert.equal(code, 2, all);
    assert.match(all, line);
  }
  for (const correct of [
    commandsWith(t, url, "redact,", exported),
    commandsWith(t, url, "", "export const redact = (text) => text;"),
  ])
    assert.equal((await correct("quarantine list --module MODULE")).code, 0);
});

const ibanOf = (message: { json(): unknown }) => (message.json() as { iban: string }).iban;
const failing: Record<string, MessageHandler> = {
  "PostgreSQL's error": (message) => sql`select ${ibanOf(message)}::bigint`,
  "a reason for quarantine": (message) => quarantine(`no account ${ibanOf(message)}`),
  "a cause, after the handler has changed its JSON"(message) {
    const cause = new Error(`no account ${ibanOf(message)}`);
    Object.assign(message.json() as object, { iban: "" });
    throw new Error("not booked", { cause });
  },
};

for (const [name, handler] of Object.entries(failing))
  test(`a hidden value in ${name} reaches no table, log, event or caller, and splits no group`, async (t) => {
    const place = await shop(t);
    const retry = { maxAttempts: 2, delayMs: 1 };
    const consumer = place.closing(
      defineConsumer({ ...place.options, redact: ["/iban"], retry, routes: { orders: { handler } } }),
    );
    const told: unknown[] = [];
    for (const event of ["failed", "outcome"] as const)
      onTestEnd(
        t,
        subscribe(event, ({ error }) => void told.push(inspect(error))),
      );
    const order = (id: string) => ({ producer: "web", id, json: { iban: `${iban}-${id}` } });
    told.push(inspect((await consumer.route("orders").process(order("called")).catch(resultOf)).error));
    for (const id of ["a", "b"]) await consumer.route("orders").accept(order(id));
    await consumer.start(quietly);
    await until(
      () => place.admin.countQuarantine(),
      (count) => count >= 2,
    );
    for (const text of [await storedErrors(place), place.logged.join(), told.join()]) {
      assert.match(text, /\*\*\*/);
      assert.doesNotMatch(text, /DE0212/);
    }
    assert.equal((await place.admin.groupQuarantine()).length, 1);
  });

test("the error of a format has no hidden value, neither in quarantine nor in the response", async (t) => {
  const place = await shop(t);
  const decode = () => Promise.reject(new PermanentError(`no bank for ${iban}`));
  const webhook = { verify: false, keepFailed: true } as const;
  const orders = { format: formats.decoded(decode, "cloudevents"), webhook, handler: books("") };
  const consumer = place.closing(defineConsumer({ ...place.options, redact: ["/iban"], routes: { orders } }));
  const request = { method: "POST", body: JSON.stringify({ id: "a", iban }) };
  const response = await consumer.route("orders").fetch(new Request("http://localhost/", request));
  assert.match(await storedErrors(place), /no bank for \*\*\*/);
  assert.doesNotMatch((await storedErrors(place)) + (await response.text()) + place.logged.join(), /DE0212/);
});

test("a dry run masks hidden values, and an export has no secret header", async (t) => {
  const { url, options, closing } = await shop(t);
  const consumer = closing(
    defineConsumer({ ...options, routes: { orders: { handler: () => quarantine("no") } } }),
  );
  const secrets = { authorization: "HUSH", "x-pin": "HUSH", "x-hub-signature": "HUSH" };
  const headers = { ...secrets, "inbox-request": "POST https://shop.test/HUSH", "x-shop": "north" };
  await consumer.route("orders").process({ producer: "web", id: "a", headers, json: { iban } });
  const inbox = commandsWith(t, url, 'redact: ["/iban"], redactHeaders: ["X-Pin"],');
  for (const [command, shown] of [
    ["try 1", /bigint: "\*\*\*"/],
    ["show 1", /north/],
    ["list --bodies", /north/],
  ] as const) {
    const { all } = await inbox(`quarantine ${command} --module MODULE`);
    assert.match(all, shown);
    assert.doesNotMatch(all, /HUSH|DE0212/);
  }
});

test("the errors of destinations have neither hidden values nor credentials", async (t) => {
  const place = await sendingShop(t, { redact: ["/iban"] });
  const { url } = await guardedServer(t);
  const retry = { maxAttempts: 1 };
  const fail = (): never => assert.fail(`no account ${iban} for HUSH-own`);
  for (const [id, destination] of Object.entries({
    one: { deliver: fail, retry },
    batch: { deliver: undefined, via: () => ({ deliverBatch: fail, retry }) },
    http: {
      deliver: undefined,
      via: () => httpDestination({ url, headers: { authorization: "HUSH-option" } }),
    },
  })) {
    const { ask, relay } = place.open({}, destination);
    await ask({ id, json: { iban }, headers: { "x-auth-token": "HUSH-own" } });
    await relay();
  }
  const errors = (await place.admin.listQuarantine()).map(({ error }) =>
    /(no account|unknown) .*/.exec(error)?.[0].slice(0, 22),
  );
  assert.deepEqual(errors, ["unknown ***", "no account *** for ***", "no account *** for ***"]);
  assert.doesNotMatch((await storedErrors(place)) + place.logged.join(), /HUSH|DE0212/);
});

const plainHeaders = { "x-note": 'a,"token":"b\\', "x-author": "ann", "content-type": "text/plain" };
const secretHeaders = { Authorization: "Bearer good", "x-gitlab-token": 'a"b\\', "X.Pin": "7788" };
const scrubbed = {
  ...plainHeaders,
  Authorization: "(not kept)",
  "x-gitlab-token": "(not kept)",
  "X.Pin": "(not kept)",
};

async function keptHeaders({ pool }: Pick<Awaited<ReturnType<typeof shop>>, "pool">) {
  const { rows } = await pool.query<{ headers: unknown }>("select headers::json from inbox.inbox_history");
  return rows.map(({ headers }) => headers);
}

test("an effect is sent with its credentials, and enters the history without them", async (t) => {
  const place = await sendingShop(t, { redactHeaders: ["x.pin"] });
  const headers = { ...plainHeaders, ...secretHeaders };
  await place.ask({ id: "sent", headers }, { id: "cancelled", headers });
  await place.admin.cancel({ ...partner, producer: "shop", id: "cancelled" }, ann);
  await place.relay();
  assert.deepEqual((JSON.parse(place.arrived[0]!.whole) as unknown[])[4], headers);
  assert.deepEqual(await keptHeaders(place), [scrubbed, scrubbed]);

  await place.resend();
  await place.relay();
  const [entry] = await place.admin.listQuarantine();
  assert.match(entry!.error, /does not keep the secret header "Authorization"/);
  assert.equal(place.arrived.length, 1);
  await place.admin.repair(entry!.id, { headers, notArrived: true }, ann);
  await place.relay();
  assert.equal(place.arrived[1]?.whole, place.arrived[0]!.whole);
});

test("a resend over HTTP goes out once the destination supplies the credential", async (t) => {
  const place = await sendingShop(t);
  const { url, seen } = await guardedServer(t);
  const open = (headers = {}) =>
    place.open({}, { deliver: undefined, via: () => httpDestination({ url, headers }) });
  await place.ask({ id: "a", headers: { Authorization: "Bearer good" } });
  await open().relay();
  await place.resend();
  await open().relay();
  assert.deepEqual([seen.length, await place.admin.countQuarantine()], [1, 1]);
  await place.retryAll();
  await open({ authorization: "Bearer good" }).relay();
  assert.deepEqual(
    seen.map(({ authorization }) => authorization),
    ["Bearer good", "Bearer good"],
  );
});

test("the cleanup takes credentials out of an older history once, and changes nothing else", async (t) => {
  const place = await sendingShop(t, { redactHeaders: ["x.pin"] });
  const { pool } = place;
  // As before the upgrade. The first connection records the pattern.
  await place.admin.countQuarantine();
  await pool.query("update inbox.declared_route set secret_headers = null");
  const headers = { ...plainHeaders, ...secretHeaders };
  await place.ask(...Array.from({ length: 900 }, (_, n) => ({ id: `old-${n}`, headers })));
  await place.ask({ id: "waits", headers, delayMs: 3_600_000 });
  await place.relay();
  assert.deepEqual(await keptHeaders(place), Array<unknown>(900).fill(headers));
  const rest = async () =>
    (
      await pool.query<object>(`select to_jsonb(h) - 'headers' as row from inbox.inbox_history h union all
      select to_jsonb(w.headers) from inbox.waiting w order by 1`)
    ).rows;
  const before = await rest();
  await pool.query("update inbox.housekeeping set finished_at = null");
  await place.open().relay();
  assert.deepEqual(await keptHeaders(place), Array<unknown>(900).fill(scrubbed));
  assert.deepEqual(await rest(), before);
  const { rows } = await pool.query(
    "select from inbox.declared_route where scrubbed_headers = secret_headers",
  );
  assert.equal(rows.length, 1);
});

test("the history of a route has no credential of a broker's message", async (t) => {
  const place = await shop(t);
  const routes = { orders: { history: "30d", handler: books("") } };
  const consumer = place.closing(defineConsumer({ ...place.options, routes }));
  const headers = { "x-auth-token": "HUSH", Cookie: "HUSH", "x-shop": "north" };
  await consumer.route("orders").process({ producer: "web", id: "a", headers, json: {} });
  assert.deepEqual(await keptHeaders(place), [
    { "x-auth-token": "(not kept)", Cookie: "(not kept)", "x-shop": "north" },
  ]);
});

for (const [reads, notSecret, seen] of [
  ['message.headers["X-Token-Symbol"]', [], []],
  ['{ ...message.headers }["X-Token-Symbol"]', [], []],
  ['message.headers["X-Token-Symbol"]', ["x-TOKEN-symbol"], ["USDC"]],
  ['message.headers["x-shop"] + (message.headers["x-other-token"] ?? "")', [], ["north"]],
] as const)
  test(`a correction that reads ${reads} with notSecret: [${notSecret.join()}] gets the value or fails`, async (t) => {
    const place = await shop(t);
    await place.pool.query("create table seen (value text)");
    const routes = { orders: { history: "30d", notSecret, handler: books("") } };
    const consumer = place.closing(defineConsumer({ ...place.options, routes }));
    const headers = { "X-Token-Symbol": "USDC", "x-auth-token": "HUSH", "x-shop": "north" };
    await consumer.route("orders").process({ producer: "web", id: "a", headers, json: {} });
    const fix = `export const fix = (message) => sql\`insert into seen values (\${${reads}})\`;`;
    const inbox = commandsWith(t, place.url, "", fix, 'history: "30d",');
    const { code, all } = await inbox(
      "replay run FIX --module MODULE --compensate fix --history --effects drop --allow-doubts --at-most 1 --why x",
    );
    const { rows } = await place.pool.query<{ value: string }>("select value from seen");
    assert.deepEqual(
      rows.map(({ value }) => value),
      seen,
      all,
    );
    assert.equal(code === 0, seen.length > 0, all);
    if (seen.length === 0) assert.match(all + (await storedErrors(place)), /notSecret: \[\\?"X-Token-Symbol/);
    assert.doesNotMatch(JSON.stringify(await keptHeaders(place)), /HUSH/);
  });

for (const way of ["deliver", "http"])
  for (const renewForMs of [undefined, 3_600_000])
    test(`a ${renewForMs ? "renewal" : "resend"} by ${way} that lacks a header holds up ${renewForMs ? "its" : "no"} key`, async (t) => {
      const place = await sendingShop(t);
      const { url, seen } = await guardedServer(t);
      const { ask, relay } = place.open(
        {},
        way === "http" ? { deliver: undefined, via: () => httpDestination({ url }) } : {},
      );
      const effect = { key: "k", headers: { authorization: "Bearer good" } };
      await ask({ ...effect, id: "old", ...(renewForMs && { lifetimeMs: 1 }) });
      await place.pool.query("select pg_sleep(0.01)");
      await relay();
      assert.equal((await place.admin.resend(partner, ann, { atMost: 1, renewForMs })).queued, 1);
      await ask({ ...effect, id: "live" });
      await relay();
      const ids = [...place.arrived.map(({ id }) => id), ...seen.map((one) => one["ce-id"])];
      assert.deepEqual(ids, renewForMs ? [] : ["old", "live"]);
      assert.equal(await place.admin.countQuarantine(), 1);
    });

/** Sends one effect to `path` of a server that answers with `reply`. Resolves with all that is stored and logged of the response. */
async function echoed(
  t: TestContext,
  {
    status,
    path,
    isWebhook = false,
    judge,
  }: { status: number; path: string; isWebhook?: boolean; judge?: HttpDestinationOptions["judge"] },
  reply: (request: IncomingMessage) => string | undefined,
) {
  const place = await sendingShop(t, { redactHeaders: ["X-Pin"] });
  const server = createServer((request, response) => {
    const body = reply(request);
    if (body === undefined) request.socket.end(`${request.url}\r\n\r\n`);
    else response.writeHead(status).end(body);
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestEnd(t, () => server.close().closeAllConnections());
  const url = `http://ann:HUSH%20word@127.0.0.1:${(server.address() as AddressInfo).port}${path}`;
  const options = { headers: { "x-pin": "HUSH", "x-api-key": "HUSH/key/1" }, retry: { maxAttempts: 1 } };
  const endpoint = () => ({ url, secret: `whsec_${"A".repeat(44)}` });
  const via = () =>
    isWebhook
      ? webhookDestination({ ...options, endpoint, allowPrivateAddresses: true })
      : httpDestination({ ...options, url, judge });
  const { ask, consumer } = place.open({}, { deliver: undefined, via });
  await ask({ id: "order-2030-17", headers: { "x-token-symbol": "USDC", "x-token-count": "12345678" } });
  await consumer.start(quietly);
  const { rows } = await until(
    () => place.pool.query<{ result: string | null }>("select result from inbox.attempt"),
    ({ rowCount }) => rowCount !== 0,
  );
  return {
    result: rows[0]!.result,
    all: JSON.stringify(rows) + (await storedErrors(place)) + place.logged.join(),
  };
}

const withTokens = "/hooks/HUSHq7Lm2Xv9Rk4?api_key=HUSH-query&sig=HUSH9x8y7z%2B6&page=2";

for (const isWebhook of [false, true])
  for (const status of [200, 404, 500])
    test(`a ${status} to ${isWebhook ? "a webhook" : "a request"} is stored without the secrets that it quotes`, async (t) => {
      const path = status === 200 ? withTokens.replace("HUSHq7Lm2Xv9Rk4", "orders") : withTokens;
      const { all } = await echoed(t, { status, path, isWebhook }, ({ url, headers }) => {
        const login = headers.authorization!.slice("Basic ".length);
        const key = String(headers["x-api-key"]).replaceAll("/", "\\/");
        return `Cannot POST ${url} with ${String(headers["x-pin"])}, ${key}, ${login} and ${atob(login)}`;
      });
      assert.match(all, /POST \/hooks\/(\*{3}|orders)\?api_key=\*{3}&sig=\*{3}&page=2 /);
      assert.doesNotMatch(all, /HUSH|YW5u/);
    });

test("a judge reads the response as it came, and its verdict is stored without the secrets", async (t) => {
  const path = "/orders/5678901234567/refunds";
  const { result } = await echoed(
    t,
    { status: 422, path, judge: ({ body }) => sent(JSON.parse(body)) },
    ({ headers }) => JSON.stringify({ order: 5678901234567, key: headers["x-api-key"] }),
  );
  assert.equal(result, '{"order":5678901234567,"key":"***"}');
});

test("what a judge throws is stored and logged without the secrets", async (t) => {
  const judge = ({ body }: { body: string }) => assert.fail(new Error(`The partner said: ${body}`));
  const { all } = await echoed(t, { status: 400, path: withTokens, judge }, ({ url, headers }) =>
    [url, headers["x-api-key"]].join(" "),
  );
  assert.match(all, /The partner said: .*api_key=\*{3}/);
  assert.doesNotMatch(all, /HUSH/);
});

test("the error of a broken connection has no secret of the URL", async (t) => {
  const { all } = await echoed(t, { status: 0, path: withTokens }, () => undefined);
  assert.match(all, /Parse Error/);
  assert.doesNotMatch(all, /HUSH/);
});

test("an error keeps a path of words, versions, dates and the effect's id", async (t) => {
  const path = "/v1/orders/2030-01-02/order-2030-17/createPaymentIntent?expand=line_items";
  const { all } = await echoed(t, { status: 404, path }, ({ url }) => `Cannot POST ${url}`);
  assert.ok(all.includes(`Cannot POST ${path}`), all);
});

test("a result keeps an id of the URL, links to it, and values whose headers only look secret", async (t) => {
  const path = "/accounts/acct_1Hx9Zk2Lm4/charges";
  const body = JSON.stringify({
    account: "acct_1Hx9Zk2Lm4",
    self: path,
    pdf: `${path}.pdf`,
    symbol: "USDC",
    count: 12345678,
  });
  assert.equal((await echoed(t, { status: 201, path }, () => body)).result, body);
});

/** A shop that sends to the consumer `ledger` of another database. */
async function shopAndLedger(t: TestContext) {
  const [here, there] = [await sendingShop(t), await shop(t)];
  const to = { consumer: "ledger", route: "orders", retry: { delayMs: 1, maxDelayMs: 5 } };
  return {
    here,
    there,
    sender: (keys = {}) =>
      here.open(
        {},
        { deliver: undefined, via: () => inboxDestination({ ...to, store: postgres(there.pool, keys) }) },
      ),
    ledger: (keys = {}) =>
      there.closing(
        defineConsumer({
          ...there.options,
          ...keys,
          name: "ledger",
          routes: { orders: { handler: books("ledger") } },
        }),
      ),
    keyIds: async () =>
      (await there.pool.query<{ id: unknown }>("select payload_key_id as id from inbox.waiting")).rows.map(
        ({ id }) => id,
      ),
  };
}

test("effects for a consumer that encrypts wait until their sender has the keys", async (t) => {
  const { here, sender, ledger, keyIds } = await shopAndLedger(t);
  await (await ledger({ payloadKeys }).start(quietly)).stop();
  await here.ask({ id: "a", json: { iban } });
  await sender().consumer.runDue({ timeLimitMs: 3_000 });
  assert.deepEqual([await keyIds(), await here.admin.countQuarantine()], [[], 0]);
  assert.match(await storedErrors(here), /receiving consumer encrypts.*postgres\(pool, \{ payloadKeys \}\)/);
  assert.match(JSON.stringify(await doctor(here.store)), /payload-key-missing.*inboxDestination/);
  await sender({ payloadKeys }).consumer.start(quietly);
  assert.deepEqual(await until(keyIds, ({ length }) => length > 0), ["first"]);
});

test("a consumer that has stopped encrypting gets effects from a sender without keys", async (t) => {
  const { here, sender, ledger, keyIds } = await shopAndLedger(t);
  for (const keys of [{ payloadKeys }, {}]) await ledger(keys).runDue(due);
  await here.ask({ id: "a" });
  await sender().relay();
  assert.deepEqual(await keyIds(), [null]);
});

test("effects for a consumer that has never run are stored, and its doctor reports their queue", async (t) => {
  const { here, there, sender, keyIds } = await shopAndLedger(t);
  await here.ask({ id: "a" });
  await sender().relay();
  assert.deepEqual(await keyIds(), [null]);
  await there.pool.query("update inbox.waiting set stored_at = stored_at - interval '1 hour'");
  assert.match(JSON.stringify(await doctor(there.store)), /ledger/);
});
