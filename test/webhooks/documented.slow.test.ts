import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { schemes } from "../../src/message/senders/older-names.ts";
import { exampleDatabase, examplesOf, runExample } from "../support/run-example.ts";

const flat = (text: string): string => text.replace(/\s+/g, " ");
const read = (page: string): string => readFileSync(join(import.meta.dirname, "../../docs", page), "utf8");
const document = read("http.md");
const tests = flat(
  ["frameworks.slow.test.ts", "support.ts"]
    .map((name) => readFileSync(join(import.meta.dirname, name), "utf8"))
    .join("\n"),
);

test("the lines that docs/http.md gives for each server are those the tests run", () => {
  const lines = [...document.matchAll(/^\| .* \| `(.*)` \|$/gm)].map(([, line = ""]) => line);
  assert.equal(lines.length, 4);
  for (const line of lines) assert.ok(tests.includes(flat(line).replace(/;$/, "")), line);
});

test("the guides name every scheme, and every code that a caller may be told", () => {
  for (const name of Object.keys(schemes)) assert.ok(document.includes(`\`${name}\``), name);
  for (const status of [400, 401, 405, 408, 409, 413, 415, 422, 500, 503]) {
    assert.ok(
      (read("sources/webhooks.md") + read("advanced/idempotent-api.md")).includes(String(status)),
      String(status),
    );
  }
});

const [stripe = "", ownCheck = ""] = examplesOf("docs/http.md");
const keyed = examplesOf("docs/advanced/idempotent-api.md")[0]!;

test("the first program of docs/http.md marks a paid invoice once, and no invoice whose payment failed", async (t) => {
  const database = await exampleDatabase(t);
  await database.pool.query(
    "create table invoice (id text primary key, paid boolean not null default false); create sequence updates",
  );
  await database.pool.query("insert into invoice (id) values ('in_1'), ('in_2')");
  await database.pool.query("alter table invoice add check (nextval('updates') > 0) not valid");
  const rest = `
    import { createHmac } from "node:crypto";
    const time = Math.floor(Date.now() / 1000);
    for (const [n, type, secret] of [[1, "paid", "s"], [1, "paid", "s"], [2, "paid", "wrong"], [2, "payment_failed", "s"]] as const) {
      const body = JSON.stringify({ id: "evt_" + n, type: "invoice." + type, data: { object: { id: "in_" + n } } });
      const signature = createHmac("sha256", secret).update(time + "." + body).digest("hex");
      const headers = { "stripe-signature": "t=" + time + ",v1=" + signature };
      console.log((await fetch("http://127.0.0.1:" + service.port, { method: "POST", headers, body })).status);
    }
    await service.stop();`;
  const env = { STRIPE_SECRET: "s", PORT: "0" };
  // A busy machine must not turn a 204 into a 202.
  const patient = stripe.replace("<Stripe.Event>({", "$& storeAfterMs: 600_000,");
  assert.notEqual(patient, stripe);
  assert.equal(await runExample(t, database, "http", patient + rest, env), "204\n204\n401\n204\n");
  const { rows } = await database.pool.query("select paid from invoice order by id");
  assert.deepEqual(rows, [{ paid: true }, { paid: false }]);
  assert.deepEqual((await database.pool.query("select last_value::int from updates")).rows, [
    { last_value: 1 },
  ]);
});

test("a route with the vendor's check of docs/http.md takes what that check lets in", async (t) => {
  const database = await exampleDatabase(t);
  await database.pool.query(
    "create table invoice (id text primary key, paid boolean not null default false)",
  );
  await database.pool.query("insert into invoice (id) values ('in_1')");
  const rest = `
    import pg from "pg";
    import { defineConsumer, sql } from "transactional-inbox";
    const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
    const handler = () => sql\`update invoice set paid = true\`.expecting(1);
    const routes = { paid: { webhook: { verify }, format: "standard-webhooks", handler } };
    const receiver = defineConsumer({ name: "billing", pool, routes }).route("paid").fetch;
    const webhook = new Webhook(process.env.WEBHOOK_SECRET);
    const body = JSON.stringify({ type: "invoice.paid", invoice: "in_1" });
    const now = new Date();
    for (const signature of [webhook.sign("w1", now, body), "v1,AAAA"]) {
      const time = String(Math.floor(now.getTime() / 1000));
      const headers = { "webhook-id": "w1", "webhook-timestamp": time, "webhook-signature": signature };
      console.log((await receiver(new Request("http://x/", { method: "POST", headers, body }))).status);
    }
    await pool.end();`;
  const env = { WEBHOOK_SECRET: `whsec_${Buffer.from("a secret of at least 24 bytes").toString("base64")}` };
  assert.equal(await runExample(t, database, "http", ownCheck + rest, env), "204\n401\n");
});

test("the API of docs/advanced/idempotent-api.md makes one payment for one key, and asks who is calling", async (t) => {
  const database = await exampleDatabase(t);
  await database.pool.query("create table payment (id serial primary key, amount int not null)");
  await database.pool.query("create table api_user (id text, organisation text, token text)");
  await database.pool.query("insert into api_user values ('ann', 'acme', 'secret')");
  const rest = `
    for (const token of ["secret", "secret", "other"]) {
      const headers = { authorization: "Bearer " + token, "idempotency-key": '"k1"' };
      const answer = await api.route("payments").fetch(new Request("http://x/payments", { method: "POST", headers, body: '{"amount":5}' }));
      console.log(answer.status, answer.ok ? await answer.text() : "");
    }
    await api.close();`;
  const output = await runExample(t, database, "http", keyed + rest, {});
  assert.equal(output, '201 {"id":1,"amount":5}\n201 {"id":1,"amount":5}\n401 \n');
});
