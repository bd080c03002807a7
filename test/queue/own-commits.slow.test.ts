import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import pg from "pg";
import { createAdmin, defineConsumer, PermanentError, sent, type Message } from "../../src/index.ts";
import { message, quietly, shop } from "../consumer/support.ts";
import { gate, until } from "../support/wait.ts";

const inOneSlot =
  "select 'k' || n as key from generate_series(1, 999) n where inbox.slot_of('k' || n, null) = 0";

/** Starts a service with two routes and a destination, and notes the statements that it sends. */
async function startShop(t: TestContext, onMessage: (id: string) => Promise<unknown> | void = () => {}) {
  const { url, options, closing, pool: direct } = await shop(t);
  const statements: string[] = [];
  class Client extends pg.Client {
    override query(...given: unknown[]): never {
      statements.push(
        JSON.stringify(given[0], (_, value: unknown) => (value === this ? undefined : value)) ?? "",
      );
      return (super.query as (...all: unknown[]) => never)(...given);
    }
  }
  const arrived: string[] = [];
  const consumer = closing(
    defineConsumer({
      ...options,
      pool: () => new pg.Pool({ connectionString: url, Client }),
      routes: {
        orders: {
          async handler({ id, key }, { outbox }) {
            await onMessage(id);
            outbox.send({ destination: "receipts", id: `receipt-${id}`, key, json: {} });
          },
        },
        refunds: { handler: ({ id }) => void arrived.push(id) },
      },
      destinations: { receipts: ({ id }) => (arrived.push(id), sent()) },
    }),
  );
  await consumer.start(quietly);
  const count = (word: string): number => statements.filter((text) => text.includes(word)).length;
  const isAtRest = async () =>
    (await direct.query("select from inbox.slot where leased_until is not null")).rowCount === 0;
  // The searches of the start end before the second poll.
  await until(() => count("hasUnread") >= 2);
  statements.length = 0;
  return { consumer, arrived, count, isAtRest, direct };
}

test("a stored message and its effect need no search and no notification", async (t) => {
  const { consumer, arrived, count, isAtRest } = await startShop(t);
  const messages = 40;
  let busyMs = 0;
  for (let n = 1; n <= messages; n++) {
    const [beganAt, hintsBefore] = [performance.now(), count("pg_notify")];
    await consumer.route("orders").accept(message(`m${n}`, `k${n}`));
    await until(async () => arrived.length === n && (await isAtRest()));
    busyMs += performance.now() - beganAt;
    // A notification starts polls of its own, which would meet the next row.
    if (count("pg_notify") > hintsBefore) await sleep(200);
  }
  // A poll that meets a row before its take starts a search. There are two polls a second.
  const polls = Math.ceil(busyMs / 450) + 1;
  const [takes, ofRelay, hints] = ["take_spread_more", "take_effects_spread", "pg_notify"].map(count);
  assert.ok(takes! <= 2 * messages + 4 * polls, `${takes} takes in ${polls} polls`);
  assert.ok(ofRelay! <= messages + 3 * polls, `${ofRelay} takes of the relay in ${polls} polls`);
  assert.ok(hints! <= polls, `${hints} notifications in ${polls} polls`);
});

for (const route of ["orders", "refunds"] as const)
  test(`a message for ${route} that is stored while its key is in hand follows in order`, async (t) => {
    let release = (): void => {};
    let hasBegun = false;
    const { consumer, arrived } = await startShop(t, (id) =>
      id === "first" ? new Promise<void>((resolve) => ((release = resolve), (hasBegun = true))) : undefined,
    );
    await consumer.route("orders").accept(message("first", "k"));
    await until(() => hasBegun);
    await consumer.route(route).accept(message("second", "k"));
    assert.deepEqual(arrived, []);
    release();
    await until(() => arrived.length === 2);
    if (route === "orders") assert.deepEqual(arrived, ["receipt-first", "receipt-second"]);
  });

test("a take of one slot leaves it alone if the clock went back, and the search follows the clock", async (t) => {
  const { consumer, arrived, direct } = await startShop(t);
  const ahead = "select from inbox.slot where queue = $1 and taken_at > now() + interval '1 minute'";
  await direct.query("update inbox.slot set taken_at = now() + interval '1 hour' where queue not like '>%'");
  await consumer.route("orders").accept(message("m", "k"));
  await until(() => arrived.length === 1);
  assert.equal((await direct.query(ahead, [consumer.name])).rowCount, 0);
});

test("a message that is retried from quarantine does not wait for a slow handler in its slot", async (t) => {
  const { options, closing, pool } = await shop(t);
  const slow = gate();
  let [isMended, isApplied] = [false, false];
  async function handler({ id }: Message): Promise<void> {
    if (id === "slow") return slow.opened;
    if (!isMended) throw new PermanentError("no account");
    isApplied = true;
  }
  const routes = { orders: { order: "skip", handlerTimeoutMs: 600_000, handler } } as const;
  const consumer = closing(defineConsumer({ ...options, routes }));
  const { rows } = await pool.query<{ key: string }>(inOneSlot);
  await consumer.route("orders").accept(message("bad", rows[0]!.key));
  await consumer.route("orders").accept(message("slow", rows[1]!.key));
  await consumer.start(quietly);
  await until(async () => (await pool.query("select from inbox.quarantine")).rowCount === 1);
  // The worker's own searches after the failure must be over, so that only its poll can find the retry.
  await sleep(3_000);
  isMended = true;
  const admin = createAdmin({ store: await consumer.store() });
  await admin.decideMany("retry", {}, { by: "ann", why: "the account was opened", expected: 1 });
  await until(() => isApplied).finally(slow.open);
});

for (const route of [undefined, "orders"])
  test(`a message that a pause of the ${route ? "route" : "consumer"} gave back does not wait for a slow handler in its slot`, async (t) => {
    const { options, closing, pool } = await shop(t);
    const [first, slow] = [gate(), gate()];
    const begun: string[] = [];
    async function handler({ id }: Message): Promise<void> {
      begun.push(id);
      if (id === "first") await first.opened;
      if (id === "slow") await slow.opened;
    }
    const patient = { handlerTimeoutMs: 600_000, handler };
    const consumer = closing(defineConsumer({ ...options, routes: { orders: patient, reports: patient } }));
    const { rows } = await pool.query<{ key: string }>(inOneSlot);
    await consumer.route("orders").accept(message("first", rows[0]!.key));
    await consumer.route("orders").accept(message("second", rows[0]!.key));
    await consumer.route(route ? "reports" : "orders").accept(message("slow", rows[1]!.key));
    await consumer.start(quietly);
    await until(() => begun.length === 2);
    const admin = createAdmin({ store: await consumer.store() });
    const paused = route ? { consumer: consumer.name, route } : consumer.name;
    await admin.pause(paused, { by: "ann", why: "a repair" });
    // The worker must know of the pause before its next message, and its own searches must be over before the pause ends.
    await sleep(2_500);
    first.open();
    await sleep(3_000);
    const begunInPause = begun.length;
    await admin.resume(paused, { by: "ann", why: "it is repaired" });
    await until(() => begun.includes("second")).finally(slow.open);
    assert.equal(begunInPause, 2);
  });
