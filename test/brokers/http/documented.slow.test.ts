import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { createAdmin, postgres } from "../../../src/index.ts";
import { schemes } from "../../../src/brokers/http/signature-schemes.ts";
import { exampleDatabase, examplesOf, runExample } from "../../support/run-example.ts";

const flat = (text: string): string => text.replace(/\s+/g, " ");
const document = readFileSync(join(import.meta.dirname, "../../../docs/http.md"), "utf8");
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

test("docs/http.md names every scheme, and every code that a caller may be told", () => {
  for (const name of Object.keys(schemes)) assert.ok(document.includes(`\`${name}\``), name);
  for (const status of [400, 401, 405, 408, 409, 413, 415, 422, 500, 503]) {
    assert.ok(document.includes(String(status)), String(status));
  }
});

const [stripe = "", ownCheck = "", keyed = ""] = examplesOf("docs/http.md");

test("the first program of docs/http.md requests one receipt for a paid invoice, and none if its payment failed", async (t) => {
  const database = await exampleDatabase(t);
  await database.pool.query(
    "create table invoice (id text primary key, paid boolean not null default false)",
  );
  await database.pool.query("insert into invoice (id) values ('in_1'), ('in_2')");
  const rest = `
    import { once } from "node:events";
    import { createHmac } from "node:crypto";
    await once(server, "listening");
    const time = Math.floor(Date.now() / 1000);
    for (const [n, type, secret] of [[1, "paid", "s"], [1, "paid", "s"], [2, "paid", "wrong"], [2, "payment_failed", "s"]] as const) {
      const body = JSON.stringify({ id: "evt_" + n, type: "invoice." + type, data: { object: { id: "in_" + n } } });
      const signature = createHmac("sha256", secret).update(time + "." + body).digest("hex");
      const headers = { "stripe-signature": "t=" + time + ",v1=" + signature };
      const { port } = server.address() as { port: number };
      console.log((await fetch("http://127.0.0.1:" + port, { method: "POST", headers, body })).status);
    }
    server.close();
    server.closeAllConnections();
    await work.stop();
    await pool.end();`;
  const env = { STRIPE_SECRET: "s", PORT: "0" };
  assert.equal(await runExample(t, database, "http", stripe + rest, env), "204\n204\n401\n204\n");
  const { rows } = await database.pool.query("select paid from invoice order by id");
  assert.deepEqual(rows, [{ paid: true }, { paid: false }]);
  const admin = createAdmin({ store: postgres(database.pool, { schema: database.schema }) });
  assert.equal(await admin.countWaiting({ destination: "receipts" }), 1);
});

test("the receiver of docs/http.md with a vendor's own check takes what that check lets in", async (t) => {
  const database = await exampleDatabase(t);
  await database.pool.query(
    "create table invoice (id text primary key, paid boolean not null default false)",
  );
  await database.pool.query("insert into invoice (id) values ('in_1')");
  const rest = `
    import pg from "pg";
    import { createInbox, postgres, sql } from "transactional-inbox";
    import { httpReceiver } from "transactional-inbox/http";
    const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
    const inbox = createInbox({ store: postgres(pool), consumer: "billing" });
    const handler = () => sql\`update invoice set paid = true\`.expecting(1);
    const receiver = httpReceiver({ inbox, identity: "standard-webhooks", verify, handler });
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

test("the API of docs/http.md makes one payment for one key, and asks who is calling", async (t) => {
  const database = await exampleDatabase(t);
  await database.pool.query("create table payment (id serial primary key, amount int not null)");
  await database.pool.query("create table api_user (id text, organisation text, token text)");
  await database.pool.query("insert into api_user values ('ann', 'acme', 'secret')");
  const rest = `
    for (const token of ["secret", "secret", "other"]) {
      const headers = { authorization: "Bearer " + token, "idempotency-key": '"k1"' };
      const answer = await receiver(new Request("http://x/payments", { method: "POST", headers, body: '{"amount":5}' }));
      console.log(answer.status, answer.ok ? await answer.text() : "");
    }
    await pool.end();`;
  const output = await runExample(t, database, "http", keyed + rest, {});
  assert.equal(output, '201 {"id":1,"amount":5}\n201 {"id":1,"amount":5}\n401 \n');
});
