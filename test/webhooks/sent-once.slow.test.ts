// Each sender delivers once, meets a trouble of ours, and never comes again.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import pg from "pg";
import { defineConsumer, retryIn, sql, type Message, type RouteDefinition } from "../../src/index.ts";
import { message, quietly, shop } from "../consumer/support.ts";
import { cases, genuine, type Case } from "../senders/support.ts";
import { gate, until } from "../support/wait.ts";
import { resultOf } from "../support/failed-call.ts";

const senders = Object.entries<Case>(cases);
const names = senders.map(([name]) => name);
const repeats = (name: string): boolean => !["github", "twilio", "slack"].includes(name);
const by = { by: "ann", why: "a trial" };

async function service(t: TestContext, host: "server" | "runDue") {
  const place = await shop(t);
  const state: { trouble?: (() => unknown) | undefined; begun: number } = { begun: 0 };
  const stall = gate();
  const handlerOf =
    (name: string) =>
    async ({ id }: Message) => {
      state.begun++;
      return (await state.trouble?.()) ?? sql`insert into public.booking (entry) values (${`${name} ${id}`})`;
    };
  const routes = Object.fromEntries(
    senders.map(([name, one]) => [
      name,
      { webhook: one.make({ secret: one.secret, storeAfterMs: 600_000 }), handler: handlerOf(name) },
    ]),
  ) as Record<string, RouteDefinition>;
  const consumer = place.closing(
    defineConsumer({
      ...place.options,
      pool: () => new pg.Pool({ connectionString: place.url, max: 12 }),
      connectTimeoutMs: 180_000,
      handlerTimeoutMs: 180_000,
      routes: {
        ...routes,
        neighbour: { handler: () => (state.begun++, stall.opened) },
        probe: { handler: () => [] },
      },
    }),
  );
  const runDue = () => consumer.runDue({ timeLimitMs: 120_000 });
  const open = () => (host === "server" ? consumer.start(quietly) : runDue());
  await open();
  let sent = 0;
  return {
    ...place,
    state,
    stall,
    consumer,
    open,
    /** Sends a new event of each sender. Resolves with the statuses. */
    async deliver() {
      const event = ++sent;
      const status = async ([name, one]: [string, Case]) =>
        (await consumer.route(name as never).fetch(genuine(one, event))).status;
      return Promise.all(senders.map(status));
    },
    /** Lets a quarter of an hour pass for what waits, until every event is booked once. */
    async allAreBooked() {
      state.trouble = undefined;
      await until(async () => {
        await place.pool.query(`
          with due as (update inbox.waiting set due_at = now() where due_at between now() and now() + interval '15 minutes' returning position)
          select inbox.look_again(array(select position from due))`);
        if (host === "runDue") await runDue();
        return (await place.bookings()).length >= sent * senders.length;
      });
      const bookings = await place.bookings();
      assert.deepEqual([bookings.length, new Set(bookings).size], [sent * 10, sent * 10]);
      assert.deepEqual([await place.admin.listWaiting({}), await place.admin.countQuarantine()], [[], 0]);
    },
  };
}

const stored = (name: string): number => ({ twilio: 204, paddle: 200, slack: 200, meta: 200 })[name] ?? 202;

for (const host of ["server", "runDue"] as const)
  test(`no webhook that is sent once is lost, with ${host === "server" ? "a server" : host}`, async (t) => {
    const { state, stall, consumer, admin, open, deliver, allAreBooked } = await service(t, host);
    /** A running worker takes over at once from a sender that does not repeat. */
    const failing = (status: number) =>
      names.map((name) => (host === "server" && !repeats(name) ? stored(name) : status));
    const fail = (): never => assert.fail("The handler fails.");

    for (const [name, status, trouble] of [
      ["an error", 500, fail],
      ["retryIn", 503, () => retryIn(1_000)],
      [
        "a service that is down",
        500,
        () => Promise.reject(Object.assign(new Error("connect ECONNREFUSED"), { code: "ECONNREFUSED" })),
      ],
    ] as const)
      await t.test(name, async () => {
        state.trouble = trouble;
        assert.deepEqual(await deliver(), failing(status));
        await allAreBooked();
      });

    await t.test("a broken handler", async () => {
      state.trouble = fail;
      for (let i = 0; i < 5; i++) await deliver();
      assert.deepEqual(await deliver(), names.map(stored));
      await allAreBooked();
    });

    await t.test("a pause", async () => {
      await admin.pause("shop", by);
      await until(
        () => consumer.route("probe").process(message("probe")).catch(resultOf),
        ({ outcome }) => outcome === "failed",
      );
      assert.deepEqual(await deliver(), names.map(stored));
      await admin.resume("shop", by);
      await allAreBooked();
    });

    await t.test("a stalled neighbour", async () => {
      state.begun = 0;
      const calls = Array.from({ length: 30 }, (_, n) =>
        consumer.route("neighbour").process(message(`n${n}`)),
      );
      await until(() => state.begun >= 9);
      assert.deepEqual(
        await deliver(),
        senders.map(([, one]) => one.status),
      );
      stall.open();
      await Promise.all(calls);
      await allAreBooked();
    });

    await t.test("a stop", async () => {
      const stopping = gate();
      state.begun = 0;
      state.trouble = () => stopping.opened.then(fail);
      const answers = deliver();
      await until(() => state.begun === senders.length);
      const closed = consumer.close();
      // The consumer would have ended its pool by now.
      await until(async () => (await admin.status()).every(({ workers }) => workers === 0));
      stopping.open();
      await Promise.all([answers, closed]);
      state.trouble = undefined;
      await open();
      await allAreBooked();
    });
  });
