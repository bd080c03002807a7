// What the README and docs/http.md promise after a failure, on the README's own route.
import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { importModule } from "../../src/cli/loader/import-module.ts";
import type { Consumer } from "../../src/index.ts";
import { signedRequests } from "../../src/testing/signed-request.ts";
import { quietly, shop } from "../consumer/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { examplesOf } from "../support/run-example.ts";
import { until } from "../support/wait.ts";

const decider = { by: "ann", why: "a test" };
const bug = new TypeError("a bug");
const outage = Object.assign(new Error("connect ECONNREFUSED"), { code: "ECONNREFUSED", syscall: "connect" });

/** Starts the README's service. Event `n` pays `n` cents of one invoice, and retries wait until the test asks for them. */
async function billing(t: TestContext, { keepFailed = false, isPaused = false } = {}) {
  const at = await shop(t);
  await at.pool.query(`
    create table account as select 'a' as id, 0 as balance;
    create function book() returns trigger language plpgsql as
      'begin insert into booking (entry) values (new.balance - old.balance); return new; end';
    create trigger book after update on account for each row execute function book()`);
  const directory = mkdtempSync(join(tmpdir(), "inbox-readme-"));
  onTestEnd(t, () => rmSync(directory, { recursive: true, force: true }));
  const file = join(directory, "billing.ts");
  const module = examplesOf("README.md")[0]!
    .replace('"pg"', JSON.stringify(import.meta.resolve("pg")))
    // A busy machine must not store a webhook because it is slow.
    .replace(
      "process.env.STRIPE_SECRET!",
      `"s", storeAfterMs: 9_000, ${keepFailed ? "keepFailed: true" : ""}`,
    )
    .replace("const { customer", "if (trouble.error) throw trouble.error; $&");
  writeFileSync(file, `${module} export const trouble = {};`);
  const { default: declared, trouble } = (await importModule(file)) as {
    default: Consumer;
    trouble: { error: Error | undefined };
  };
  const consumer = at.closing(
    declared.with({ url: at.url, logger: at.options.logger, retry: { delayMs: 300_000 } }),
  );
  if (isPaused) {
    // A running service takes a moment to see a pause, so an earlier one makes the consumer known.
    await (await consumer.with({}).start(quietly)).stop();
    await at.admin.pause("billing", decider);
  }
  await consumer.start(quietly);

  async function send(...events: readonly number[]): Promise<number[]> {
    const statuses: number[] = [];
    for (const n of events) {
      const object = { id: "in_1", customer: "a", amount_paid: n };
      const json = { id: `evt_${n}`, type: "invoice.paid", data: { object } };
      const request = signedRequests({ scheme: "stripe", secret: "s", json })();
      statuses.push((await consumer.route("stripe").fetch(request)).status);
    }
    return statuses;
  }
  const retryUntil = (isDone: () => Promise<boolean>) =>
    until(async () => {
      await at.admin.retryNow({ consumer: "billing" }, decider);
      return isDone();
    });
  return { ...at, trouble, send, retryUntil };
}

test("an event is in quarantine after five failed deliveries, and a retry from there applies it", async (t) => {
  const { trouble, send, admin, retryAll, booked } = await billing(t);
  trouble.error = bug;
  assert.deepEqual(await send(1, 1, 1, 1, 1), [500, 500, 500, 500, 202]);
  assert.equal(await admin.countQuarantine(), 1);
  trouble.error = undefined;
  await retryAll();
  assert.deepEqual(await booked(1), ["1"]);
});

test("an event that Stripe never redelivers is retried, and is in quarantine after three days", async (t) => {
  const { trouble, send, admin, pool, retryUntil } = await billing(t);
  trouble.error = bug;
  await send(1);
  await retryUntil(async () => (await pool.query("select from inbox.attempt")).rows.length > 6);
  assert.equal(await admin.countQuarantine(), 0);
  await pool.query("update inbox.attempt set at = at - interval '3 days'");
  await retryUntil(async () => (await admin.countQuarantine()) === 1);
});

test("events from a pause keep their order, and a new event waits its turn", async (t) => {
  const { send, admin, booked } = await billing(t, { isPaused: true });
  assert.deepEqual(await send(1, 2, 3), [202, 202, 202]);
  await admin.resume("billing", decider);
  await send(4);
  assert.deepEqual(await booked(4), ["1", "2", "3", "4"]);
});

test("redeliveries in another order do not change the order of events", async (t) => {
  const { trouble, send, booked } = await billing(t);
  trouble.error = outage;
  await send(1, 2, 3);
  trouble.error = undefined;
  await send(3, 1, 2);
  assert.deepEqual(await booked(3), ["1", "2", "3"]);
});

for (const [cause, error, order] of [
  ["A service that the handler calls was down", outage, "1, 2, 3, 4"],
  ["The handler had a bug", bug, "4, 1, 2, 3"],
] as const)
  for (const keepFailed of [false, true])
    test(`${cause}: the order ${keepFailed ? "with keepFailed" : "with Stripe's preset"} is that of docs/http.md`, async (t) => {
      const { trouble, send, admin, bookings, retryUntil } = await billing(t, { keepFailed });
      trouble.error = error;
      await send(1, 2, 3);
      // With keepFailed, the worker makes its first tries at once. They must meet the failure too.
      await until(async () => (await admin.countWaiting({ state: "ready" })) === 0);
      trouble.error = undefined;
      await send(4);
      await retryUntil(async () => (await bookings()).length === 4);
      assert.equal((await bookings()).join(", "), order);
    });
