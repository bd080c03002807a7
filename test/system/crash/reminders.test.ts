import assert from "node:assert/strict";
import { test } from "node:test";
import { createAdmin, migrate } from "../../../src/index.ts";
import { Permits } from "../../../src/util/permits.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { ownServer, testPool } from "../../support/postgres.ts";
import { until } from "../../support/wait.ts";
import { Clock } from "../simulation/world/clock.ts";
import { startFleet } from "./dunning-fleet.ts";
import type { Trap } from "./dunning-replica.ts";
import { dunning, fates, tables, type Event } from "./dunning.ts";

const hourMs = 3_600_000;
const ann = { by: "ann", why: "the bank has changed its format" };

/** In each hour, a fifth of the reminders fall due, and this kill hits their work. */
const kills: readonly Trap[] = [
  { victim: "process", event: "relay-answered", destination: "remind" },
  { victim: "server", event: "relay-taken", destination: "remind" },
  { victim: "process", event: "relay-settled", destination: "text" },
  { victim: "server", event: "relay-answered", destination: "text" },
  { victim: "process", event: "relay-answered", destination: "mail" },
];

const webhookRoutes = ["cards", "wallets"];
const payments = [
  ...(["none", "failing", "quarantined"] as const).flatMap((trouble) =>
    (["cards", "transfers"] as const).map((route) => ({ route, trouble })),
  ),
  ...(["wallets", "cheques"] as const).map((route) => ({ route, trouble: "paused" as const })),
];

/** Three of eleven customers never pay. The three cycles have no common divisor, so every combination occurs. */
const invoices = Array.from({ length: 1_000 }, (_, invoice) => ({
  invoice,
  hour: invoice % kills.length,
  text: fates[invoice % fates.length]!,
  payment: payments.at(invoice % 11),
}));

type Delivery = Event & { readonly route: (typeof payments)[number]["route"] };

const failures = invoices.map(({ invoice, hour, text }): Delivery => {
  const remind = { delayMs: (hour + 0.5) * hourMs, text };
  return { route: "cards", id: `failed/${invoice}`, key: `invoice/${invoice}`, invoice, remind };
});

const paymentsIn = (wanted: number): readonly Delivery[] =>
  invoices.flatMap(({ invoice, hour, payment }) =>
    payment && hour === wanted
      ? { ...payment, id: `paid/${invoice}`, key: `invoice/${invoice}`, invoice }
      : [],
  );

test("of 1,000 customers, only those who never pay get a reminder, once, while replicas and PostgreSQL are killed", async (t) => {
  const server = await ownServer(t);
  const pool = await testPool(t, { url: server.url, max: 2, pipeline: false });
  const rows = async <Row extends object>(text: string): Promise<Row[]> => (await pool.query<Row>(text)).rows;
  const untilNone = (text: string): Promise<unknown> =>
    until(
      () => rows(`${text} limit 5`).catch((error: unknown) => [error]),
      ({ length }) => length === 0,
    );
  // The database's clock stands for the time, so each payment is stored before its reminder is due, however slow the machine is.
  const clock = new Clock(pool);
  await clock.install();
  await migrate(pool);
  await pool.query(tables);
  const billing = dunning(server.url, () => Promise.reject(new Error("Only the replicas send.")));
  onTestEnd(t, () => billing.close());
  const admin = createAdmin({ store: await billing.store() });
  const paused = ["wallets", "cheques"].map((route) => ({ consumer: "billing", route }));
  for (const route of paused) await admin.pause(route, ann);
  const fleet = await startFleet(t, server);

  const senders = new Permits(16);
  const send = ({ route, ...json }: Delivery): Promise<unknown> =>
    webhookRoutes.includes(route)
      ? fleet.post(route, json)
      : billing
          .route(route)
          .accept({ producer: "bank", id: json.id, key: json.key, json })
          .catch(() => undefined);
  /** Repeats each delivery until it is applied or stored. */
  const deliver = (deliveries: readonly Delivery[]): Promise<unknown> =>
    until(async () => {
      const known = await rows<{ id: string }>("select message_id as id from inbox.message").catch(() => []);
      const ids = new Set(known.map(({ id }) => id));
      const missing = deliveries.filter(({ id }) => !ids.has(id));
      await Promise.all(missing.map((one) => senders.with(() => send(one))));
      return missing.length === 0;
    });

  await deliver(failures.slice(0, 500));
  await fleet.kill({ victim: "process", event: "handled" }, () => deliver(failures.slice(500)));
  await untilNone("select message_id from inbox.waiting where queue = 'billing'");
  for (const [hour, trap] of kills.entries()) {
    await deliver(paymentsIn(hour));
    // Only the work of this hour can spring its trap.
    await untilNone(
      "select message_id from inbox.waiting where queue like '>%' and (due_at < now() or state = 'ready')",
    );
    await fleet.kill(trap, () => clock.jump(hourMs));
  }

  // Every reminder has fallen due, and has had its chance to overtake a payment.
  await untilNone(`
    select queue, message_id, state from inbox.waiting
     where queue like '>%' and state <> 'quarantined' or producer like '>%' and state = 'ready'`);
  const open = await rows<{ id: string; trouble: string }>(`
    select message_id as id,
           case when state = 'quarantined' then state when last_error like '%is unknown.' then 'failing' else 'paused' end as trouble
      from inbox.waiting where message_id like 'paid/%'`);
  const troubleOf = new Map(open.map(({ id, trouble }) => [id, trouble]));
  const troubled = invoices.filter(({ payment }) => payment !== undefined && payment.trouble !== "none");
  assert.deepEqual(
    troubled.map(({ invoice }) => troubleOf.get(`paid/${invoice}`)),
    troubled.map(({ payment }) => payment!.trouble),
  );

  await fleet.kill({ victim: "server", event: "committed" }, async () => {
    await pool.query("insert into mended default values");
    await clock.jump(hourMs);
  });
  await untilNone("select where false");
  await fleet.kill({ victim: "process", event: "committed" }, async () => {
    for (const route of paused) await admin.resume(route, ann);
    const expected = await admin.countQuarantine({ consumer: "billing" });
    await admin.decideMany("retry", { consumer: "billing" }, { ...ann, expected });
  });
  await untilNone("select * from inbox.waiting where queue <> '>text' or state <> 'quarantined'");

  const unpaid = invoices.filter(({ payment }) => payment === undefined).map(({ invoice }) => invoice);
  assert.deepEqual(
    await rows("select * from reminder order by invoice"),
    unpaid.map((invoice) => ({ invoice, message_id: `invoice/${invoice}` })),
  );
  assert.deepEqual(
    new Map([...fleet.mails].map(([invoice, effectIds]) => [invoice, effectIds.size])),
    new Map(unpaid.map((invoice) => [invoice, 1])),
  );
  assert.deepEqual(
    await rows("select id as invoice from invoice where not is_paid order by id"),
    unpaid.map((invoice) => ({ invoice })),
  );
  assert.deepEqual(
    await rows("select id, outcome, was_paid from unsent order by substr(id, 9)::int"),
    invoices
      .filter(({ text }) => text !== "sent")
      .map(({ invoice, text, payment }) => ({
        id: `invoice/${invoice}`,
        outcome: text === "refused" ? "quarantined" : "expired",
        was_paid: payment !== undefined,
      })),
  );
});
