import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { createServer } from "node:http";
import { resolve } from "node:path";
import { json as readJson } from "node:stream/consumers";
import test, { type TestContext } from "node:test";
import { promisify } from "node:util";
import { signedRequests } from "../../src/testing/signed-request.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { testDatabase, testUrl } from "../support/postgres.ts";
import { runExample } from "../support/run-example.ts";
import { freePorts } from "../support/services/ports.ts";
import { until } from "../support/wait.ts";
import { guidePrograms } from "./guide-programs.ts";
import { startExample } from "./support.ts";

const root = resolve(import.meta.dirname, "../..");
const secret = "whsec_test";

test("the tests of examples/dunning pass", async () => {
  const env = { ...process.env, DATABASE_URL: await testUrl(), NODE_TEST_CONTEXT: "" };
  const { stdout } = await promisify(execFile)(
    process.execPath,
    ["--import", "tsx", "examples/dunning/dunning.test.ts"],
    { cwd: root, env },
  );
  assert.match(stdout, /pass 10\b/);
});

test("examples/dunning mails a reminder that is due, declares its schedule, and ends on SIGTERM", async (t) => {
  const { port = 0, mailPort = 0 } = await freePorts(["port", "mailPort"]);
  const mails: unknown[] = [];
  const server = createServer((request, response) => {
    void readJson(request).then((mail) => response.end(String(mails.push(mail))));
  }).listen(mailPort, "127.0.0.1");
  onTestEnd(t, () => server[Symbol.asyncDispose]());
  const { pool, stop } = await startExample(t, "dunning/main.ts", {
    PORT: String(port),
    STRIPE_SECRET: secret,
    MAIL_URL: `http://127.0.0.1:${mailPort}`,
  });
  const url = `http://127.0.0.1:${port}`;
  await until(() =>
    fetch(`${url}/health`).then(
      ({ ok }) => ok,
      () => false,
    ),
  );

  const object = { id: "in_1", customer_email: "ann@example.com", amount_due: 700 };
  const created = Math.floor(Date.now() / 1_000) - 4 * 86_400;
  const json = { id: "evt_1", type: "invoice.payment_failed", created, data: { object } };
  const request = signedRequests({ url: `${url}/webhooks/stripe`, scheme: "stripe", secret, json });
  for (let copy = 0; copy < 2; copy++) assert.equal((await fetch(request())).status, 204);
  await until(() => mails.length > 0);
  const nextNight = "select from inbox.schedule where route = 'nightly' and next_at > now()";
  await until(async () => (await pool.query(nextNight)).rowCount === 1);
  await stop();

  const subject = "Invoice in_1 is overdue, and has a late fee of $5";
  assert.deepEqual(mails, [{ to: "ann@example.com", subject }]);
});

const programs = guidePrograms(root);
const programsOf = (page: string) =>
  programs.filter(({ place }) => place.startsWith(`docs/advanced/${page}`));
const [reminding, compensating] = programsOf("later.md");
const [nightly] = programsOf("schedules.md");

/** Runs a program of the guide, and then `steps` with a kit. Returns what the statement `result` finds, as JSON. */
async function runGuide(t: TestContext, program: string, steps: string, result: string): Promise<string> {
  const code = `${program}
    import assert from "node:assert/strict";
    import { again, sent } from "transactional-inbox";
    import { createTestKit } from "transactional-inbox/testing";
    const kit = await createTestKit({
      url: ${JSON.stringify(await testUrl())},
      prepare: (db) => db.query(\`
        create table invoice (id text, paid boolean, fee integer, failed_at timestamptz);
        create table unpaid (day date primary key, count integer);
        insert into invoice values ('in_1', false, null)\`),
    });
    const mails = [];
    ${steps}
    console.log(JSON.stringify((await kit.pool.query(${JSON.stringify(result)})).rows));
    await kit.close();`;
  const env = { STRIPE_SECRET: secret, MAIL_URL: "http://127.0.0.1/" };
  return (await runExample(t, await testDatabase(t), "later", code, env)).trim();
}

test("the reminder of docs/advanced/later.md goes out after three days", async (t) => {
  const steps = `
    const email = (effect) => sent(mails.push(effect.json()));
    const relay = await kit.use(billing.with({ destinations: { email } }));
    const created = Math.floor(kit.now().getTime() / 1000);
    const json = { id: "evt_1", type: "invoice.payment_failed", created, data: { object: { id: "in_1" } } };
    await kit.webhook(relay.route("stripe"), { json });
    await kit.advance("2d", { relay });
    assert.deepEqual(mails, []);
    await kit.advance("2d", { relay });
    assert.deepEqual(mails, [{ invoice: "in_1" }]);`;
  assert.equal(await runGuide(t, reminding!.code, steps, "select fee from invoice"), '[{"fee":5}]');
});

test("the failure route of docs/advanced/later.md takes the fee back when the email expires", async (t) => {
  const steps = `
    const email = { retry: { delayMs: 3_600_000, maxDelayMs: 21_600_000, idempotencyWindowMs: 82_800_000 }, deliver: () => again(new Error("down")) };
    const relay = await kit.use(billing.with({ destinations: { email } }));
    await relay.route("remind").process({ producer: "test", id: "1", key: "in_1", json: { invoice: "in_1" } });
    await kit.advance("2d", { relay });`;
  assert.equal(await runGuide(t, compensating!.code, steps, "select fee from invoice"), '[{"fee":0}]');
});

test("the nightly job of docs/advanced/schedules.md runs once for each date", async (t) => {
  const steps = `
    await kit.use(reports);
    await kit.advance("4d");`;
  assert.equal(await runGuide(t, nightly!.code, steps, "select count(*)::int from unpaid"), '[{"count":4}]');
});
