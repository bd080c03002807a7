// Giving up on messages while workers run, also those of the last release that lacks the command.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import * as core from "../../src/index.ts";
import * as presets from "../../src/senders.ts";
import { runHere } from "../cli/in-process.ts";
import { books, message, quietly, shop } from "../consumer/support.ts";
import { importReleased } from "../releases/build-release.ts";
import { until } from "../support/wait.ts";
import { fail, vendorShop } from "../webhooks/kept-support.ts";
import { lastRelease } from "../releases/releases.ts";

type Product = typeof core & typeof presets;
interface Sent {
  readonly id: string;
  readonly key: string;
  readonly type: string;
}

const ann = { by: "ann", why: "it never works" };
const products: Readonly<Record<string, () => Promise<Product>>> = {
  "this release": async () => ({ ...core, ...presets }),
  "the last release": () => importReleased(lastRelease, ["src/index.ts", "src/senders.ts"]),
};

/** A broker's queue in memory. It delivers each message once. */
function queueOf({ receiveMessage }: Product, waiting: Sent[]): core.Source {
  let isStopped = false;
  const deliveryOf = (sent: Sent) => ({
    received: receiveMessage({ producer: "shop", payload: "{}", ...sent }),
    redelivered: false,
  });
  async function read(intake: Parameters<core.Source["start"]>[0]): Promise<void> {
    while (!isStopped)
      await (waiting.length > 0 ? intake.deliver(waiting.splice(0).map(deliveryOf)) : sleep(20));
  }
  return {
    name: "queue",
    start: async (intake) => void read(intake),
    async settle() {},
    stop: async () => void (isStopped = true),
    async close() {},
  };
}

/** Starts a release whose route `events` has a handler for payments, and these others. */
async function deploy(
  place: Awaited<ReturnType<typeof shop>>,
  product: Product,
  { way, more }: { readonly way: string; readonly more: Readonly<Record<string, core.MessageHandler>> },
) {
  const waiting: Sent[] = [];
  const paid: core.MessageHandler = async ({ id }, { tx }) =>
    void (await tx.query("insert into public.booking (entry) values ($1)", [id]));
  const vendor = product.defineSender({
    name: "vendor",
    format: () =>
      product.formats.json({ producer: "shop", idPath: "/id", keyPath: "/key", typePath: "/type" }),
    verify: () => true,
    repeats: false,
    timeoutMs: 3_600_000,
  });
  const events = {
    ...(way === "webhook"
      ? { webhook: vendor({ secret: "s" }) }
      : { source: () => queueOf(product, waiting) }),
    handler: product.byType({ paid, ...more }, { others: "ignore" }),
  };
  const retry = { delayMs: 200, maxDelayMs: 400 };
  const consumer = place.closing(product.defineConsumer({ ...place.options, retry, routes: { events } }));
  async function send(sent: Sent): Promise<unknown> {
    if (way !== "webhook") return waiting.push(sent);
    const request = new Request("http://localhost/", { method: "POST", body: JSON.stringify(sent) });
    return consumer.route("events").fetch(request);
  }
  return { send, running: await consumer.start(quietly) };
}

/** Runs a dry run that the doctor has printed, and then the same command with the number that it has named. */
async function follow(url: string, command: string): Promise<void> {
  const words = command.slice(command.indexOf("inbox ") + 6).split(" ");
  const dry = await runHere(words, { env: { DATABASE_URL: url } });
  const confirmed = /--(?:at-most|expected) \d+/.exec(dry.stderr)![0].split(" ");
  const real = [...words.filter((word) => word !== "--dry-run"), ...confirmed, "--why", "a rollback"];
  const { code, stderr } = await runHere(real, { env: { DATABASE_URL: url } });
  assert.equal(code, 0, stderr);
}

const findingOf = async (store: core.Store, code: string) =>
  (await core.doctor(store, { stuckAfterMs: 0 })).find((one) => one.code === code);

for (const [release, load] of Object.entries(products)) {
  for (const way of ["broker", "webhook"])
    test(`after a rollback, the doctor's commands free the keys of a ${way}'s route: ${release}`, async (t) => {
      const [place, product] = [await shop(t), await load()];
      const { admin, store, url } = place;
      const unreachable = () => Promise.reject(Object.assign(new Error("refused"), { code: "ECONNREFUSED" }));
      const bad = await deploy(place, product, { way, more: { updated: unreachable } });
      for (const key of ["a", "b"]) await bad.send({ id: `updated ${key}`, key, type: "updated" });
      await until(async () => (await admin.countWaiting({})) === 2);
      await bad.running.stop();
      const { send } = await deploy(place, product, { way, more: {} });
      for (const key of ["a", "b"]) await send({ id: `paid ${key}`, key, type: "paid" });
      await until(
        () => admin.listWaiting({ type: "updated" }),
        (rows) => rows.every(({ error }) => error?.includes("No handler")),
      );
      // Later webhooks pass by themselves, and the failed ones then lose their code.
      if (way === "webhook")
        await until(async () => (await admin.countWaiting({ code: "webhook-failing" })) === 2);
      else assert.deepEqual(await place.bookings(), []);

      const { fix, commands } = (await until(() => findingOf(store, "handler-missing")))!;
      assert.match(fix, /route's ignore.*give up.*Only a decision frees a quarantined key/);
      for (const command of commands) await follow(url, command);
      assert.deepEqual((await place.booked(2)).sort(), ["paid a", "paid b"]);
      await until(async () => (await admin.countWaiting({})) === 0);
      assert.equal(await admin.countQuarantine(), 0);
      assert.equal(await findingOf(store, "handler-missing"), undefined);
    });

  test(`a message that fails while someone gives up is applied once, and in order: ${release}`, async (t) => {
    const [place, product] = [await shop(t), await load()];
    const { admin } = place;
    const runs = new Map<string, number>();
    const handler: core.MessageHandler = async ({ id }, { tx }) => {
      runs.set(id, (runs.get(id) ?? 0) + 1);
      await tx.query("insert into public.booking (entry) values ($1)", [id]);
      if (id.endsWith("0") && runs.get(id)! < 8)
        throw Object.assign(new Error("refused"), { code: "ECONNREFUSED" });
    };
    const options = { ...place.options, retry: { delayMs: 10, maxDelayMs: 20 } };
    const consumer = place.closing(
      product.defineConsumer({ ...options, routes: { events: { handler, transactions: "shared" } } }),
    );
    const keys = [..."abcdefgh"];
    for (const n of [0, 1, 2])
      for (const key of keys) await consumer.route("events").accept(message(key + n, key));
    await consumer.start(quietly);
    let quarantined = 0;
    await until(async () => {
      quarantined += (await admin.giveUp({}, ann, { atMost: 8 })).quarantined;
      await place.retryAll();
      return (await place.bookings()).length >= 24;
    });
    const booked = await place.bookings();
    for (const key of keys)
      assert.deepEqual(
        booked.filter((id) => id.startsWith(key)),
        [0, 1, 2].map((n) => key + n),
      );
    assert.ok(quarantined > 0);
    assert.equal(await admin.countQuarantine({ status: "all" }), quarantined);
  });

  test(`a message whose handler is running is left to its worker: ${release}`, async (t) => {
    const [place, product] = [await shop(t), await load()];
    const gate = { runs: 0, open: (): void => undefined };
    const handler: core.MessageHandler = async ({ id }, { tx }) => {
      if (++gate.runs === 1) fail();
      await new Promise<void>((resolve) => (gate.open = resolve));
      await tx.query("insert into public.booking (entry) values ($1)", [id]);
    };
    const routes = { events: { handler } };
    const options = { ...place.options, retry: { delayMs: 10 }, handlerTimeoutMs: 600_000, routes };
    const consumer = place.closing(product.defineConsumer(options));
    await consumer.route("events").accept(message("m", "k"));
    await consumer.start(quietly);
    await until(() => gate.runs === 2);
    const { matched, quarantined, running } = await place.admin.giveUp({}, ann, { atMost: 1 });
    gate.open();
    assert.deepEqual([matched, quarantined, running], [1, 0, 1]);
    assert.deepEqual([await place.booked(1), await place.admin.countQuarantine()], [["m"], 0]);
  });
}

test("a message stays while a worker may have taken it together with the next one of its key", async (t) => {
  const { options, closing, admin, pool } = await shop(t);
  const retry = { delayMs: 3_600_000, maxDelayMs: 3_600_000 };
  const consumer = closing(core.defineConsumer({ ...options, retry, routes: { events: { handler: fail } } }));
  await consumer.route("events").accept(message("first", "k"));
  await consumer.runDue({ timeLimitMs: 120_000 });
  await consumer.route("events").accept(message("next", "k"));
  await pool.query(`update inbox.waiting set state = 'ready', due_at = null;
                    update inbox.slot set leased_until = now() + interval '1 hour'`);
  assert.equal((await admin.giveUp({}, ann, { atMost: 1 })).running, 1);
  await pool.query("update inbox.slot set leased_until = null");
  assert.equal((await admin.giveUp({}, ann, { atMost: 1 })).quarantined, 1);
});

async function lastingFailure(t: TestContext, error: Error): Promise<void> {
  const { options, closing, admin, store, url, booked } = await shop(t);
  const handler: core.MessageHandler = (one, context) =>
    one.id === "bad" ? Promise.reject(error) : books("a")(one, context);
  const consumer = closing(core.defineConsumer({ ...options, routes: { events: { handler } } }));
  for (const id of ["bad", "next"]) await consumer.route("events").accept(message(id, "k"));
  await consumer.start(quietly);
  const { fix, commands } = (await until(() => findingOf(store, "keeps-failing")))!;
  assert.match(fix, /times out or gets 429, inbox waiting --give-up/);
  await follow(
    url,
    commands.find((command) => command.includes("--give-up"))!,
  );
  await admin.decideMany("discard", {}, { ...ann, expected: 1 });
  assert.deepEqual(await booked(1), ["a: next"]);
}

test("the doctor's command ends a lasting timeout", (t) =>
  lastingFailure(t, new DOMException("The call timed out.", "TimeoutError")));

test("the doctor's command ends a lasting 429", (t) =>
  lastingFailure(t, Object.assign(new Error("Too many requests"), { status: 429 })));

test("a sender's repeat takes its copy back from quarantine", async (t) => {
  const { replica, state, admin, bookings } = await vendorShop(t);
  const one = replica();
  state.trouble = fail;
  assert.equal(await one.status(1), 500);
  assert.equal((await admin.giveUp({ route: "a" }, ann, { atMost: 1 })).quarantined, 1);
  state.trouble = undefined;
  await until(async () => (await one.status(1)) < 300);
  assert.deepEqual([await bookings(), await admin.countQuarantine()], [["a1"], 0]);
});
