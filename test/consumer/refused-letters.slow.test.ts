// While the database refuses a dead letter, its message gets no entry in quarantine. It waits, and both follow after the fault.
import assert from "node:assert/strict";
import { describe, test, type TestContext } from "node:test";
import { z } from "zod";
import { doctor } from "../../src/doctor/doctor.ts";
import {
  defineConsumer,
  formats,
  quarantine,
  sent,
  type Consumer,
  type ConsumerDefinition,
  type Delivery,
  type Message,
  type Source,
} from "../../src/index.ts";
import type { Effect } from "../../src/relay.ts";
import { tuning } from "../../src/util/tuning.ts";
import { memoryBroker } from "../inbox/many-schemas/support.ts";
import { resultOf } from "../support/failed-call.ts";
import { until } from "../support/wait.ts";
import { message, quietly, shop } from "./support.ts";

type Route = Partial<ConsumerDefinition["routes"][string]>;
const define = defineConsumer as (definition: ConsumerDefinition) => Consumer;

const post = (body: string) => new Request("http://localhost/", { method: "POST", body });
const hook = {
  format: formats.json({ producer: "shop", idPath: "/id", keyPath: "/key" }),
  webhook: { verify: false, keepFailed: true },
} as const;

/** Starts a consumer whose handler does `fail` for the message "bad", on a database that refuses effects until `mend`. */
async function refusingShop(
  t: TestContext,
  route: Route = {},
  fail: () => unknown = () => quarantine("no"),
  more = {},
) {
  const place = await shop(t);
  const { pool } = place;
  await pool.query("alter table inbox.effect add constraint no_letters check (false)");
  const [letters, runs]: [Effect[], string[]] = [[], []];
  const handler = ({ id }: Message) => (runs.push(id), id === "bad" ? fail() : undefined);
  const consumer = place.closing(
    define({
      ...place.options,
      retry: { maxAttempts: 1, delayMs: 20 },
      routes: { orders: { handler, deadLetters: "failed", ...route } },
      destinations: { failed: (letter: Effect) => (letters.push(letter), sent()) },
      ...more,
    }),
  );
  const count = async (table: string) => (await pool.query(`select from inbox.${table}`)).rowCount;
  return {
    ...place,
    consumer,
    orders: consumer.route("orders"),
    runs,
    count,
    /** Resolves when the letter of a stored message has been refused so many times. */
    refused: (times: number) => until(() => count(`waiting where deferrals >= ${times}`)),
    findings: async () => (await doctor(place.store, { stuckAfterMs: 0 })).map(({ code }) => code),
    /** Ends the fault, and resolves with the code of the only letter. */
    async mend() {
      assert.equal(await count("quarantine"), 0);
      await pool.query("alter table inbox.effect drop constraint no_letters");
      await until(() => letters.length > 0);
      assert.deepEqual([await count("quarantine"), await count("effect")], [1, 1]);
      return letters[0]!.headers["dead-letter-code"];
    },
  };
}

const failures = {
  "handler-rejected": () => quarantine("no"),
  "attempts-exhausted": () => Promise.reject(new Error("no")),
};

describe("a refused dead letter", { concurrency: 4 }, () => {
  for (const way of ["accept", "broker", "batch", "webhook"] as const)
    for (const [code, fail] of Object.entries(failures))
      test(`with ${way} and ${code}, the message backs off and is reported, and other keys go on`, async (t) => {
        const broker = memoryBroker();
        const seen: string[] = [];
        const handleBatch = (all: readonly Message[]) => {
          seen.push(...all.map(({ id }) => id));
          return all.some(({ id }) => id === "bad") ? fail() : [];
        };
        const route = {
          accept: {},
          broker: { source: () => broker.source },
          batch: { handler: { handleBatch } },
          webhook: hook,
        }[way];
        const place = await refusingShop(t, route, fail);
        const { consumer, orders, refused, findings, logged, mend } = place;
        const runs = way === "batch" ? seen : place.runs;
        await consumer.start(quietly);
        const deliver = async (id: string) => {
          if (way === "broker") broker.send([message(id, id)]);
          else if (way === "webhook") await orders.fetch(post(JSON.stringify({ id, key: id })));
          else await orders.accept(message(id, id));
        };
        const began = performance.now();
        await deliver("bad");
        await refused(6);
        // The first five waits are 20 to 320 ms, less up to half of that.
        assert.ok(performance.now() - began >= 310);
        const { rows } = await place.pool.query<{ deferrals: number }>("select deferrals from inbox.waiting");
        assert.ok(runs.length <= rows[0]!.deferrals + 2, runs.join());
        await deliver("good");
        await until(() => runs.includes("good"));
        await until(findings, (codes) => codes.includes("keeps-failing"));
        assert.match(logged.join("\n"), /^error: .*refused a dead letter.*no_letters/m);
        assert.equal(await mend(), code);
      });

  test("a later message does not pass an invalid one with its key", async (t) => {
    const broker = memoryBroker();
    const route = { source: () => broker.source, validate: z.object({ a: z.number() }) };
    const { consumer, refused, runs, mend } = await refusingShop(t, route);
    await consumer.start(quietly);
    broker.send([message("invalid", "k"), { ...message("later", "k"), payload: '{"a":1}' }]);
    await refused(3);
    assert.deepEqual([await mend(), runs], ["invalid-payload", []]);
  });

  test("the message outlasts the limit for outages", async (t) => {
    const limits = { [tuning]: { maxUncountedFailures: 2, maxUncountedDelayMs: 50 } };
    const { consumer, orders, refused, mend } = await refusingShop(t, {}, undefined, limits);
    await consumer.start(quietly);
    await orders.accept(message("bad"));
    await refused(5);
    assert.equal(await mend(), "handler-rejected");
  });

  test("a caller must deliver the message again, and the doctor says so", async (t) => {
    const { orders, findings, count } = await refusingShop(t);
    assert.equal((await orders.process(message("bad")).catch(resultOf)).settle, "retry");
    assert.deepEqual([await count("quarantine"), await count("waiting")], [0, 0]);
    assert.ok((await findings()).includes("sender-must-retry"));
  });

  test("a handler's refusal of a webhook stays its answer", async (t) => {
    const refuse = () => new Response(null, { status: 403 });
    const { consumer, orders, refused, mend } = await refusingShop(t, hook, refuse);
    await consumer.start(quietly);
    assert.equal((await orders.fetch(post('{"id":"bad","key":"k"}'))).status, 403);
    await refused(2);
    assert.equal(await mend(), "attempts-exhausted");
  });

  test("a webhook without an id gets an error, and is stored after the fault without a repeat", async (t) => {
    const { consumer, orders, mend } = await refusingShop(t, hook);
    await consumer.start(quietly);
    assert.ok((await orders.fetch(post("{}"))).status >= 500);
    assert.equal(await mend(), "no-identity");
  });

  test("a broker's message in conflict is not acknowledged", async (t) => {
    const broker = memoryBroker();
    const deadLetters = { destination: "failed", codes: ["payload-conflict"] } as const;
    const { consumer, logged, runs, mend } = await refusingShop(t, {
      source: () => broker.source,
      deadLetters,
    });
    await consumer.start(quietly);
    broker.send([message("o1")]);
    await until(() => runs.length > 0 && broker.left() === 0);
    broker.send([{ ...message("o1"), payload: "1" }]);
    await until(() => logged.join().includes("no_letters"));
    assert.deepEqual([broker.left(), await mend()], [1, "payload-conflict"]);
  });

  test("a message that has killed its process does not run again, unless an operator retries it", async (t) => {
    const broker = memoryBroker();
    const again = (one: Delivery): Delivery => ({ ...one, redelivered: true });
    const start: Source["start"] = (intake) =>
      broker.source.start({ ...intake, deliver: (all) => intake.deliver(all.map(again)) });
    const route = { source: () => ({ ...broker.source, start }) };
    const { consumer, pool, refused, runs, mend, retryAll } = await refusingShop(t, route);
    await pool.query(`
      insert into inbox.worker (id, queue, lease_until, suspects, suspected)
      select gen_random_uuid(), 'shop', now() - interval '1 minute', array[inbox.digest_of('shop', '', 'shop', 'deadly')], 1
        from generate_series(1, 3)`);
    await consumer.start(quietly);
    broker.send([message("deadly", "k")]);
    await refused(4);
    assert.deepEqual([await mend(), runs], ["crashed", []]);
    await retryAll();
    await until(() => runs.length > 0);
  });
});
