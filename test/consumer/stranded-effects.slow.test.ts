import assert from "node:assert/strict";
import test, { type TestContext } from "node:test";
import {
  defineConsumer,
  doctor,
  postgres,
  refused,
  sent,
  type Consumer,
  type MessageHandler,
  type Store,
} from "../../src/index.ts";
import { project } from "../cli/project.ts";
import { manySchemas } from "../history/erase-support.ts";
import { until } from "../support/wait.ts";
import { books, quietly, shop } from "./support.ts";

const once = { timeLimitMs: 120_000 };
const line = /Add "release": \{ route: "releaseHold" \} to the destinations of "shop"/;
const holds: MessageHandler = ({ id }, { outbox }) =>
  void outbox.send({ destination: "release", id, json: {}, delayMs: 7 * 86_400_000 });

/** Two releases of a consumer. The second renames the route and the destination of a timer. */
async function releases(t: TestContext, tenants: readonly string[] = []) {
  const given = await shop(t, tenants);
  const { options, closing, logged, store } = given;
  const common = { ...options, ...(tenants.length > 0 && manySchemas) };
  const declare = (definition: object): Consumer =>
    closing(defineConsumer({ ...common, routes: {}, ...definition }));
  const release = { handler: books("released") };
  return {
    ...given,
    before: (more: object = {}) =>
      declare({
        routes: { orders: { handler: holds }, release },
        destinations: { release: { route: "release" } },
        ...more,
      }),
    after: (destinations: object = { releaseHold: { route: "releaseHold" } }, more: object = {}) =>
      declare({ routes: { releaseHold: { ...release, formerNames: ["release"] } }, destinations, ...more }),
    order: (consumer: Consumer) =>
      consumer.route("orders").process({ tenant: tenants[0] ?? "", producer: "web", id: "1", json: {} }),
    said: () => logged.filter((text) => /no longer declared|without a destination/.test(text)),
    finding: async (from: Store = store) =>
      (await doctor(from)).find(({ code }) => code === "destination-missing"),
  };
}

test("the start and the doctor report a timer whose destination is gone, and their line lets it run", async (t) => {
  const { before, after, order, said, finding, pool, url, bookings } = await releases(t);
  await order(before());
  assert.match((await finding(await after().store()))!.fix, line);
  await (await after().start(quietly)).stop();
  assert.match(said().join(), line);
  const { fix, commands } = (await finding())!;
  assert.match(fix, line);
  assert.match(await project(t, url).inbox(0, commands[0]!.replace(/^.*inbox /, "")), /scheduled/);

  const mended = after({ release: { route: "releaseHold" } });
  await (await mended.start(quietly)).stop();
  assert.deepEqual([said().length, await finding()], [1, undefined]);
  await pool.query("update inbox.waiting set due_at = now()");
  await mended.runDue(once);
  assert.deepEqual(await bookings(), ["released: 1"]);
});

test("a scheduled call without any destination reports it, although the previous release has just been called", async (t) => {
  const { before, after, order, said, finding } = await releases(t);
  await order(before());
  await before().runDue(once);
  await after({}).runDue(once);
  assert.match((await until(said, ({ length }) => length > 0)).join(), line);
  assert.ok(await finding());
});

test("effects in a bundle or in quarantine are reported", async (t) => {
  const { before, after, order, finding, pool } = await releases(t);
  const sends = (destination: string, length: number) => ({
    routes: {
      orders: {
        handler: ((_, { outbox }) =>
          void Array.from({ length }, () => outbox.send({ destination, json: {} }))) satisfies MessageHandler,
      },
    },
    destinations: { [destination]: { deliver: () => refused(new Error("No such account.")) } },
  });
  const paying = before(sends("bank", 1));
  await order(paying);
  await paying.runDue(once);
  await before(sends("mail", 20)).route("orders").process({ producer: "web", id: "2", json: {} });
  assert.equal((await pool.query("select from inbox.effect_bundle")).rowCount, 1);
  await after().start(quietly);
  assert.match(
    (await finding())!.commands.join(),
    /quarantine list --destination bank.*waiting --destination mail/,
  );
});

test("another producer's effects are not reported, and do not hide the consumer's own", async (t) => {
  const { before, after, order, said, finding } = await releases(t);
  const payroll = before({ name: "payroll" });
  await order(payroll);
  await payroll.start(quietly);
  await (await after().start(quietly)).stop();
  assert.deepEqual([said(), await finding()], [[], undefined]);
  await order(before());
  await after().start(quietly);
  assert.deepEqual([said().length, (await finding())?.about], [1, ['"release" of "shop"']]);
});

test("effects that another consumer of the same producer sends are not reported, also while it is stopped", async (t) => {
  const { before, after, order, said, finding } = await releases(t);
  await order(before());
  const destinations = { release: { deliver: () => sent() } };
  await before({ name: "sender", outbox: { producer: "shop" }, routes: {}, destinations }).runDue(once);
  await after().start(quietly);
  assert.deepEqual([said(), await finding()], [[], undefined]);
});

for (const tenants of [[], ["north"]])
  test(`a rollout is quiet until the last old replica stops, and a rollback ends the finding (${tenants.length} tenants)`, async (t) => {
    const { before, after, order, said, finding, pool } = await releases(t, tenants);
    const store = postgres(pool, { schema: tenants.length > 0 ? "tenant_north" : "inbox" });
    const old = before();
    await old.start(quietly);
    await order(old);
    const reported = tenants.length > 0 ? "shop" : ">release";
    await until(
      async () => (await pool.query("select from inbox.worker where queue = $1", [reported])).rowCount,
    );
    const next = after();
    await next.start(quietly);
    assert.deepEqual([await finding(store), said()], [undefined, []]);
    await old.close();
    assert.match((await finding(store))!.fix, line);
    await next.close();
    await (await before().start(quietly)).stop();
    assert.equal(await finding(store), undefined);
  });

test("with many schemas, the start names those that have such effects", async (t) => {
  const { before, after, order, said } = await releases(t, ["north", "south"]);
  await order(before());
  await after().start(quietly);
  assert.match((await until(said, ({ length }) => length > 0)).join(), /Schemas: tenant_north\./);
});
