import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { formerNamesAdvice } from "../../src/doctor/former-names-advice.ts";
import { defineConsumer, doctor, type Store } from "../../src/index.ts";
import { identityDigest } from "../../src/message/identity.ts";
import { accept } from "../../src/store/queue/accept.ts";
import { readRouteNames } from "../../src/store/queue/route-names.ts";
import { runningTakers } from "../../src/store/queue/unrouted.ts";
import { books, quietly, shop } from "../consumer/support.ts";
import { put, storedMessage } from "../operate/quarantine/support.ts";
import { until } from "../support/wait.ts";

const findingOf = async (store: Store, code = "handler-missing") =>
  (await doctor(store, { stuckAfterMs: code === "handler-missing" ? undefined : 0 })).find(
    (finding) => finding.code === code,
  );

/** The list of the line that an advice tells you to add. */
const formerNamesIn = (advice: string): string[] =>
  JSON.parse(/formerNames: (\[.*?"\])/.exec(advice)![1]!) as string[];

/** One message of `shop` that an earlier program has left under a name. No route has reported itself. */
async function leftBehind(t: TestContext, source: string, place: "waiting" | "in quarantine") {
  const given = await shop(t);
  const { store, pool, options, closing } = given;
  const stored = storedMessage("1", {
    digest: identityDigest("shop", { tenant: "", producer: "shop", id: "1" }),
  });
  if (place === "waiting") await accept(store, { consumer: "shop", handlerVersion: "1" }, 1_000, [stored]);
  else await put(store, "1", { consumer: "shop" });
  await pool.query("update inbox.waiting set source = $1", [source]);
  const declare = (formerNames: string[] = []) =>
    closing(defineConsumer({ ...options, routes: { refunds: { formerNames, handler: books("refund") } } }));
  return { ...given, declare };
}

for (const source of ["rabbitmq:refunds", "", `kafka:"a",${"b".repeat(240)}`])
  for (const place of ["waiting", "in quarantine"] as const)
    test(`the printed line ends the finding of a message that is ${place} under the name ${JSON.stringify(source.slice(0, 16))}`, async (t) => {
      const { store, declare, retryAll, booked } = await leftBehind(t, source, place);
      const without = declare();
      const finding = (await findingOf(await without.store()))!;
      assert.match(finding.problem, new RegExp(`^No route takes the messages .* for "shop" \\(${place}\\)`));
      assert.ok(finding.fix.includes(`formerNames: [${JSON.stringify(source)}]`), finding.fix);

      // A process reports its routes, so the doctor needs no module from then on.
      const service = await without.start(quietly);
      await until(async () => (await readRouteNames(store)).all.some(({ route }) => route === "refunds"));
      assert.deepEqual(await until(() => findingOf(store)), finding);
      await service.stop();
      assert.deepEqual(await findingOf(store), finding);

      const mended = declare(formerNamesIn(finding.fix));
      assert.equal(await findingOf(await mended.store()), undefined);
      await retryAll();
      const running = await mended.start(quietly);
      assert.deepEqual(await booked(1), ["refund: 1"]);
      await running.stop();
      assert.equal(await findingOf(store), undefined);
    });

test("a module's missing name is found while a process without routes still takes it", async (t) => {
  const { store, pool, declare } = await leftBehind(t, "http:stripe", "waiting");
  const old = declare(["http:stripe"]);
  await pool.query("update inbox.waiting set state = 'scheduled', due_at = now() + interval '1 hour'");
  await old.start(quietly);
  await until(async () => (await readRouteNames(store)).all.some(({ source }) => source === "http:stripe"));
  await until(async () => (await runningTakers(store)).has("shop"));
  const next = await declare().store();
  assert.equal(await findingOf(next), undefined, "Another module of this consumer has the route.");
  await pool.query("delete from inbox.declared_route");
  assert.deepEqual(formerNamesIn((await findingOf(next))!.fix), ["http:stripe"]);
});

for (const [place, code] of [
  ["waiting", "consumer-stopped"],
  ["in quarantine", "quarantine-open"],
] as const)
  test(`without a known route, ${code} has the line`, async (t) => {
    const { store } = await leftBehind(t, "rabbitmq:refunds", place);
    assert.equal(await findingOf(store), undefined);
    assert.deepEqual(formerNamesIn((await findingOf(store, code))!.fix), ["rabbitmq:refunds"]);
  });

test("without a module, a name is not reported while a process of the previous release takes it", async (t) => {
  const { pool, store } = await leftBehind(t, "process", "in quarantine");
  await pool.query(
    "insert into inbox.worker (id, queue, lease_until, report) values (gen_random_uuid(), 'shop', now() + interval '1 hour', $1)",
    [{ owns: [], takes: "all" }],
  );
  await pool.query(
    "insert into inbox.declared_route (consumer, source, route) values ('shop', 'refunds', 'refunds')",
  );
  assert.equal(await findingOf(store), undefined);
  await pool.query("update inbox.worker set closed_at = now()");
  assert.deepEqual(formerNamesIn((await findingOf(store))!.fix), ["process"]);
});

test("the advice for several names has one line, and says that they may belong to several routes", () => {
  const advice = formerNamesAdvice(["", "process"]);
  assert.match(
    advice,
    /^Add formerNames: \["", "process"\] to .* several routes.* only one route can have it\.$/,
  );
});
