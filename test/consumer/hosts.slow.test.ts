import assert from "node:assert/strict";
import { suite, test, type TestContext } from "node:test";
import { z } from "zod";
import { defineConsumer, formats, quarantine, sql, type RouteHandler } from "../../src/index.ts";
import { again, refused, sent } from "../../src/relay.ts";
import { signedRequests } from "../../src/testing/signed-request.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { until } from "../support/wait.ts";
import { hosts } from "./hosts.ts";
import { secret, shop } from "./support.ts";

const Event = z.object({ kind: z.string(), invoice: z.string(), cents: z.int().default(0) });
type Event = z.input<typeof Event>;

const ann = { by: "ann", why: "a test" };
const numbers = (length: number): number[] => Array.from({ length }, (_, i) => i);

/** A billing service, the world around it, and what a scenario can do with both. */
async function billing(t: TestContext, startHost: (typeof hosts)[string]) {
  const { options, pool, admin } = await shop(t);
  await pool.query("create table invoice (id text primary key, paid int not null default 0)");
  const world = { isBroken: false, bank: "up" as "up" | "down" | "busy", failures: 0, calls: 0 };
  const charged = new Set<string>();

  const handler: RouteHandler<typeof Event, undefined, { bank: unknown }> = async ({ data }, { outbox }) => {
    const { kind, invoice, cents } = data;
    if (world.isBroken || kind === "poison") throw new Error(`Failure ${++world.failures}.`);
    if (kind === "created") return sql`insert into invoice (id) values (${invoice})`;
    if (kind === "paid")
      return sql`update invoice set paid = paid + ${cents} where id = ${invoice}`.expecting(1);
    if (kind === "void") return outbox.cancel({ destination: "bank", id: invoice });
    if (kind === "billing-run")
      return numbers(30).map((i) => outbox.send({ destination: "bank", id: `in-${i}`, json: cents }));
    if (kind !== "charge" && kind !== "later") return quarantine("Unknown kind.");
    return outbox.send({
      destination: "bank",
      id: invoice,
      json: cents,
      delayMs: kind === "later" ? 3_600_000 : 0,
    });
  };

  const host = await startHost(() =>
    defineConsumer({
      ...options,
      retry: { delayMs: 100, maxDelayMs: 400 },
      routes: {
        jobs: { validate: Event, handler },
        hooks: {
          webhook: { verify: { scheme: "standard-webhooks", secret }, keepFailed: true },
          format: formats.standardWebhooks({ producer: "psp", keyPath: "/invoice" }),
          validate: Event,
          handler,
        },
      },
      destinations: {
        bank: {
          retry: { maxAttempts: 5, delayMs: 100, maxDelayMs: 400 },
          deliver({ id }) {
            world.calls++;
            if (world.bank === "busy") return again("HTTP 429", { fault: "destination", pauseMs: 3_600_000 });
            if (world.bank === "down" || id === "always-fails") throw new Error("HTTP 500");
            return id === "closed-account" ? refused("HTTP 422") : sent(charged.add(id).size);
          },
        },
      },
    }),
  );
  onTestEnd(t, () => host.close());

  const workUntil = (holds: () => boolean | Promise<boolean>) => until(() => host.work().then(holds));
  return {
    world,
    admin,
    charged,
    workUntil,
    isPauseStored: async () =>
      (await pool.query("select from inbox.breaker where paused_until > now()")).rowCount !== 0,
    async workFor(turns: number) {
      for (let turn = 0; turn < turns; turn++) await host.work();
    },
    accept: (events: Readonly<Record<string, Event>>) =>
      host.step(async (consumer) => {
        for (const [id, json] of Object.entries(events)) {
          const { settle } = await consumer.route("jobs").accept({ producer: "shop", id, json });
          assert.equal(settle, "ack");
        }
      }),
    /** Repeats the request until it is answered with 2xx, as its sender would. */
    webhook: (id: string, json: Event) =>
      until(async () => {
        const request = signedRequests({ scheme: "standard-webhooks", secret, id, json })();
        const { ok } = await host.step((consumer) => consumer.route("hooks").fetch(request));
        if (!ok) await host.work();
        return ok;
      }),
    paid: async () =>
      (await pool.query<{ sum: number }>("select coalesce(sum(paid), 0)::int as sum from invoice")).rows[0]!
        .sum,
    inQuarantine: async () => (await admin.listQuarantine()).map(({ messageId }) => messageId).sort(),
  };
}

type Billing = Awaited<ReturnType<typeof billing>>;

const many = (kind: string, count: number, cents = 0): Record<string, Event> =>
  Object.fromEntries(numbers(count).map((i) => [`${kind}-${i}`, { kind, invoice: `in-${i}`, cents }]));

interface Scenario {
  readonly play: (billing: Billing) => Promise<void>;
  readonly ends: {
    readonly paid: number;
    readonly charged: number;
    readonly inQuarantine: readonly string[];
  };
}

const scenarios: Readonly<Record<string, Scenario>> = {
  "copies are applied once, and only bad messages go to quarantine": {
    async play({ accept, webhook }) {
      await webhook("c", { kind: "created", invoice: "a" });
      for (const cents of [5, 5, 6]) await webhook("p", { kind: "paid", invoice: "a", cents });
      await accept({
        bad: { kind: "poison", invoice: "a" },
        odd: { kind: "odd", invoice: "a" },
        good: { kind: "paid", invoice: "a", cents: 7 },
      });
    },
    ends: { paid: 12, charged: 0, inQuarantine: ["bad", "odd", "p"] },
  },

  "a stored payment waits for its invoice, and does not block it": {
    async play({ webhook, workFor }) {
      await workFor(1);
      await webhook("p", { kind: "paid", invoice: "a", cents: 500 });
      await workFor(12);
      await webhook("c", { kind: "created", invoice: "a" });
    },
    ends: { paid: 500, charged: 0, inQuarantine: [] },
  },

  "a bad release sends nothing to quarantine": {
    async play({ accept, world, admin, workUntil, workFor }) {
      await accept(many("created", 20));
      await workUntil(async () => (await admin.countWaiting()) === 0);
      await admin.pause("shop", ann);
      world.isBroken = true;
      await accept(many("paid", 20, 3));
      await admin.resume("shop", ann);
      await workUntil(() => world.failures >= 20);
      await workFor(12);
      world.isBroken = false;
    },
    ends: { paid: 60, charged: 0, inQuarantine: [] },
  },

  "seven failures in a row send nothing to quarantine, however old the process is": {
    async play({ accept, world, admin, workUntil, workFor }) {
      await accept(many("created", 7));
      await workUntil(async () => (await admin.countWaiting()) === 0);
      await admin.pause("shop", ann);
      world.isBroken = true;
      await accept(many("paid", 7, 3));
      await admin.resume("shop", ann);
      await workUntil(() => world.failures >= 7);
      await workFor(12);
      world.isBroken = false;
    },
    ends: { paid: 21, charged: 0, inQuarantine: [] },
  },

  "an outage of a destination sends nothing to quarantine": {
    async play({ accept, world, workUntil, workFor }) {
      world.bank = "down";
      // One transaction stores all charges. Fewer than five that fail alone are no evidence of an outage.
      await accept({ run: { kind: "billing-run", invoice: "all", cents: 1 } });
      await workUntil(() => world.calls >= 10);
      await workFor(12);
      world.bank = "up";
    },
    ends: { paid: 0, charged: 30, inQuarantine: [] },
  },

  "bad effects go to quarantine, and a cancelled effect is not sent": {
    async play({ accept, admin, workUntil }) {
      await accept({ later: { kind: "later", invoice: "reminder" }, ...many("charge", 3) });
      await workUntil(async () => (await admin.countWaiting({ consumer: "shop" })) === 0);
      await accept({
        void: { kind: "void", invoice: "reminder" },
        closed: { kind: "charge", invoice: "closed-account" },
        failing: { kind: "charge", invoice: "always-fails" },
      });
    },
    ends: { paid: 0, charged: 3, inQuarantine: ["always-fails", "closed-account"] },
  },

  "a pause that a destination asks for holds until an operator ends it": {
    async play({ accept, world, admin, workUntil, workFor, isPauseStored }) {
      world.bank = "busy";
      await accept({ first: { kind: "charge", invoice: "first" } });
      await workUntil(() => world.calls > 0);
      await workUntil(isPauseStored);
      // The effect's own wait is stored apart from the pause, and `retryNow` can only end it afterwards.
      await workUntil(
        async () => (await admin.countWaiting({ destination: "bank", state: "scheduled" })) === 1,
      );
      await accept(many("charge", 5));
      await workUntil(async () => (await admin.countWaiting({ consumer: "shop" })) === 0);
      await workFor(4);
      assert.equal(world.calls, 1);
      world.bank = "up";
      await admin.retryNow({ destination: "bank" }, ann);
    },
    ends: { paid: 0, charged: 6, inQuarantine: [] },
  },
};

for (const [name, { play, ends }] of Object.entries(scenarios))
  suite(name, { concurrency: true }, () => {
    for (const [host, startHost] of Object.entries(hosts))
      test(`on ${host}`, async (t) => {
        const one = await billing(t, startHost);
        await play(one);
        await one.workUntil(async () => (await one.admin.countWaiting()) === 0);
        const reached = {
          paid: await one.paid(),
          charged: one.charged.size,
          inQuarantine: await one.inQuarantine(),
        };
        assert.deepEqual(reached, ends);
      });
  });
