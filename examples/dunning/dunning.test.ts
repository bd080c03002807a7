import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { after, beforeEach, test } from "node:test";
import { again, createAdmin, refused, sent } from "transactional-inbox";
import { createTestKit } from "transactional-inbox/testing";

// The kit signs each webhook with the secret of its route.
process.env.STRIPE_SECRET = "whsec_test";
const { default: consumer, mailRetry } = await import("./dunning.ts");

const answers = {
  up: () => sent(),
  down: () => again(new Error("The connection was refused.")),
  silent: () => again(new Error("The answer was lost."), { ambiguous: true }),
  refusing: () => refused(new Error("The address does not exist.")),
};
let mailService: keyof typeof answers;
let mails: string[];

const tables = readFileSync(new URL("tables.sql", import.meta.url), "utf8");
const kit = await createTestKit({ prepare: (db) => db.query(tables) });
const dunning = await kit.use(
  consumer.with({
    destinations: {
      email: {
        retry: mailRetry,
        deliver(effect) {
          if (mailService === "up") mails.push(effect.json().to);
          return answers[mailService]();
        },
      },
    },
  }),
);
beforeEach(async () => {
  mailService = "up";
  mails = [];
  await kit.reset();
});
after(kit.close);

const advance = (span: string) => kit.advance(span, { relay: dunning });
const invoice = async () => (await kit.pool.query("select fee_cents, note from invoice")).rows[0] as unknown;

function stripeSends(type: "invoice.payment_failed" | "invoice.paid") {
  const object = { id: "in_1", customer_email: "ann@example.com", amount_due: 700 };
  const created = Math.floor(kit.now().getTime() / 1_000);
  const json = { id: `evt_${crypto.randomUUID()}`, type, created, data: { object } };
  return kit.webhook(dunning.route("stripe"), { json });
}

test("a customer is reminded once, three days after a failed payment", async () => {
  await stripeSends("invoice.payment_failed");
  await advance("71h");
  assert.deepEqual(mails, []);
  await advance("2h");
  assert.deepEqual(mails, ["ann@example.com"]);
  assert.deepEqual(await invoice(), { fee_cents: 500, note: null });
  await stripeSends("invoice.payment_failed");
  await advance("4d");
  assert.equal(mails.length, 1);
});

test("a second failure moves the reminder", async () => {
  await stripeSends("invoice.payment_failed");
  await advance("2d");
  await stripeSends("invoice.payment_failed");
  await advance("2d");
  assert.deepEqual(mails, []);
  await advance("25h");
  assert.equal(mails.length, 1);
});

test("a payment that overtakes the failure prevents the reminder", async () => {
  await stripeSends("invoice.paid");
  await stripeSends("invoice.payment_failed");
  await advance("4d");
  assert.deepEqual(mails, []);
});

test("the reminder waits for a payment that fails and goes to quarantine", async () => {
  await stripeSends("invoice.payment_failed");
  await advance("71h");
  await kit.pool.query("alter table invoice add constraint broken check (not paid)");
  try {
    assert.equal((await stripeSends("invoice.paid")).status, 500);
    await advance("2h");
    // This skips the three days in which a stored webhook is retried.
    await kit.drain();
  } finally {
    await kit.pool.query("alter table invoice drop constraint broken");
  }
  const admin = createAdmin({ store: await dunning.store() });
  await admin.decideMany("retry", {}, { by: "ann", why: "the table is mended", expected: 1 });
  await advance("1h");
  assert.deepEqual(mails, []);
  assert.deepEqual((await kit.pool.query("select paid, fee_cents from invoice")).rows, [
    { paid: true, fee_cents: 0 },
  ]);
});

test("the email is retried until the mail service is back", async () => {
  mailService = "down";
  await stripeSends("invoice.payment_failed");
  await advance("73h");
  mailService = "up";
  await advance("7h");
  assert.equal(mails.length, 1);
  assert.deepEqual(await invoice(), { fee_cents: 500, note: null });
});

test("a payment cancels an email that still waits, and its fee", async () => {
  mailService = "down";
  await stripeSends("invoice.payment_failed");
  await advance("73h");
  await stripeSends("invoice.paid");
  mailService = "up";
  await advance("1d");
  assert.deepEqual(mails, []);
  assert.deepEqual(await invoice(), { fee_cents: 0, note: null });
});

test("the fee is taken back if the email expires unsent", async () => {
  mailService = "down";
  await stripeSends("invoice.payment_failed");
  await advance("5d");
  assert.deepEqual(await invoice(), { fee_cents: 0, note: "not reminded" });
});

test("the fee stays if the email may have arrived", async () => {
  mailService = "silent";
  await stripeSends("invoice.payment_failed");
  await advance("5d");
  assert.deepEqual(await invoice(), { fee_cents: 500, note: "check the reminder" });
});

test("the fee stays if an operator can still retry the email", async () => {
  mailService = "refusing";
  await stripeSends("invoice.payment_failed");
  await advance("73h");
  assert.deepEqual(await invoice(), { fee_cents: 500, note: "check the reminder" });
});

test("the nightly job runs once for each date", async () => {
  await advance("4d");
  const { rows } = await kit.pool.query<{ after: number }>(
    "select day - min(day) over () as after from unpaid_total order by day",
  );
  assert.deepEqual(
    rows.map(({ after }) => after),
    [0, 1, 2, 3],
  );
});
