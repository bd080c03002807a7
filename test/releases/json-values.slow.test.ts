import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test, type TestContext } from "node:test";
import * as current from "../../src/index.ts";
import { shop } from "../consumer/support.ts";
import { until } from "../support/wait.ts";
import { importReleased } from "./build-release.ts";
import { lastRelease } from "./releases.ts";

const released = (await importReleased(lastRelease, ["src/index.ts"])) as typeof current;

const encodings: Record<string, (text: string) => string> = {
  "plain values": String,
  "values in quotes": JSON.stringify,
  "values with a schema": (payload) =>
    JSON.stringify({ schema: { type: "string", optional: false }, payload }),
};

const formatsOf = ({ formats }: typeof current) => ({
  debezium: formats.debeziumOutbox({ producer: "orders" }),
  spring: formats.header({
    producer: "spring",
    idHeader: "id",
    typeHeader: "eventType",
    tenantHeader: "tenant",
  }),
});

async function stage(t: TestContext, encode: (text: string) => string) {
  const place = await shop(t);
  /** Returns a function that gives an event to a route of a release. */
  function open(release: typeof current, route: current.RouteDefinition, name = "shop") {
    const consumer = place.closing(
      release.defineConsumer({ ...place.options, name, routes: { orders: route } }),
    );
    return async (id: string | current.Message, format: "debezium" | "spring" = "debezium") => {
      if (typeof id !== "string") return (await consumer.route("orders").process(id)).outcome;
      const headers = { id: encode(id), eventType: encode("OrderPaid"), tenant: encode("north") };
      const [item] = formatsOf(release)[format].read({
        body: encode('{"cents":5}'),
        key: encode("order-1"),
        headers,
      });
      assert.ok(item?.kind === "message");
      return (await consumer.route("orders").process(item.received)).outcome;
    };
  }
  return { ...place, open };
}

for (const [shape, encode] of Object.entries(encodings)) {
  test(`with ${shape}, the last release and this one recognize each other's events`, async (t) => {
    const { open, admin } = await stage(t, encode);
    let runs = 0;
    const handler = () => (runs++, []);
    const older = open(released, { handler });
    for (const newer of [open(current, { handler }), open(current, { handler, decodeJsonValues: true })])
      for (const format of ["debezium", "spring"] as const)
        for (const [first, second] of [
          [older, newer],
          [newer, older],
        ] as const) {
          const id = randomUUID();
          assert.deepEqual([await first(id, format), await second(id, format)], ["applied", "duplicate"]);
        }
    assert.deepEqual([runs, await admin.countQuarantine()], [8, 0]);
  });

  test(`with ${shape}, a decoding route waits for a key that the last release holds`, async (t) => {
    const { open, pool } = await stage(t, encode);
    const steps: string[] = [];
    const newer = open(current, {
      decodeJsonValues: true,
      handler: ({ key }) => (steps.push(`new ${key}`), []),
    });
    const waits =
      "select from pg_stat_activity where datname = current_database() and wait_event = 'advisory'";
    let release = (): void => undefined;
    const first = open(released, {
      handler: () => new Promise<void>((resolve) => (steps.push("old"), (release = resolve))),
    })("1");
    await until(async () => steps.length === 1);
    const second = newer("2");
    await until(async () => steps.length > 1 || (await pool.query(waits)).rowCount! > 0);
    steps.push("old ends");
    release();
    await Promise.all([first, second]);
    assert.deepEqual(steps, ["old", "old ends", "new order-1"]);
  });

  test(`with ${shape}, handlers get what their route asks for`, async (t) => {
    const { open, logged } = await stage(t, encode);
    let seen: unknown;
    const note = ({ id, key, type, headers }: current.Message) => (
      (seen = [id, key, type, headers["tenant"]]),
      []
    );
    const plain = (id: string) => [id, "order-1", "OrderPaid", "north"];
    const warnings = () => logged.filter((line) => line.includes("decodeJsonValues")).length;

    await open(current, {
      decodeJsonValues: true,
      ignore: ({ type }) => type !== "OrderPaid",
      handler: note,
    })("1");
    assert.deepEqual(seen, plain("1"));
    const workaround = current.byType(
      { OrderPaid: () => [], [encode("OrderPaid")]: note },
      { others: "ignore" },
    );
    await open(current, { decodeJsonValues: false, handler: workaround })("2");
    assert.deepEqual([seen, warnings()], [plain("2").map((text) => encode(text)), 0]);

    const usual = open(current, { handler: current.byType({ OrderPaid: note }, { others: "ignore" }) });
    for (const id of ["3", "4"]) await usual(id);
    assert.deepEqual(seen, [encode("4"), encode("order-1"), "OrderPaid", encode("north")]);
    assert.equal(warnings(), encode === String ? 0 : 1);
  });

  test(`with ${shape}, a decoded message that a handler passes on keeps its identity`, async (t) => {
    const { open } = await stage(t, encode);
    const former = open(current, { handler: () => [] }, "former");
    await former("1");
    let outcome;
    await open(current, {
      decodeJsonValues: true,
      handler: async (message) => void (outcome = await former(message)),
    })("1");
    assert.equal(outcome, "duplicate");
  });

  test(`with ${shape}, a UUID and a time are read`, () => {
    const [id, time] = [randomUUID(), new Date()];
    const attributes = { ce_specversion: encode("1.0"), ce_id: id, ce_source: "/shop", ce_type: "paid" };
    const headers = { ...attributes, id: encode(id), ce_time: encode(time.toISOString()) };
    const { cloudevents, debeziumOutbox } = current.formats;
    for (const format of [
      cloudevents(),
      debeziumOutbox({ producer: "shop", idRule: "uuid", timeHeader: "ce_time" }),
    ]) {
      const [item] = format.read({ body: "{}", headers });
      assert.ok(item?.kind === "message" && !current.isRejected(item.received));
      assert.deepEqual([item.received.id, item.received.time], [id, time]);
    }
  });
}

test("a program that handles the encoded type itself runs once, as in the last release", async (t) => {
  const { open } = await stage(t, JSON.stringify);
  let runs = 0;
  const paid = () => (runs++, []);
  for (const release of [released, current]) {
    const plain = release.byType({ OrderPaid: paid }, { others: "ignore" });
    await open(release, {
      handler: (message, context) => (
        message.type === '"OrderPaid"' && paid(),
        plain(message, context) as unknown
      ),
    })(randomUUID());
  }
  const quoted = current.byType({ '"OrderPaid"': paid }, { others: "ignore" });
  assert.equal(runs, 2);
  await open(current, { handler: quoted, decodeJsonValues: true })("1");
  assert.equal(runs, 3);
});
