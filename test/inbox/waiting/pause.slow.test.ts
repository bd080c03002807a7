import assert from "node:assert/strict";
import { test } from "node:test";
import { outcomeResponse } from "../../../src/brokers/http/outcome-response.ts";
import { codeOf } from "../../../src/errors.ts";
import { createAdmin, createInbox, postgres } from "../../../src/index.ts";
import { testDesk } from "../../cli/desk.ts";
import { runOf } from "../memory-run.ts";
import { message, recordEffect, testInbox } from "../support.ts";
import { payment, tenantDatabase } from "../many-schemas/support.ts";
import { keepLog } from "../../support/log.ts";
import { until } from "../../support/wait.ts";
import { effectsInOrder } from "./support.ts";

const ann = { by: "ann", why: "wrong rates" };

test("a pause holds for runs, new processes and callers, and loses nothing", async (t) => {
  const { store, pool, inboxWith } = await testInbox(t);
  const admin = createAdmin({ store });
  const line = ["1", "2", "3"].map((id) => message(id, { key: "k" }));
  const first = runOf(t, inboxWith({}), recordEffect);
  await first.deliver([message("before")]);
  assert.deepEqual(
    [await admin.pause("accounting", ann), await admin.pause("accounting", ann)],
    [true, false],
  );
  assert.equal((await until(first.health, ({ paused }) => paused)).status, "ok");
  const held = first.deliver(line);
  assert.equal((await inboxWith({}).accept(message("stored"))).outcome, "stored");
  await first.stop();
  assert.deepEqual(await held, ["release", "release", "release"]);

  const second = runOf(t, inboxWith({}), recordEffect);
  const again = second.deliver(line);
  await until(second.health, ({ inHand }) => inHand === 3);
  const { settle, error } = await inboxWith({}).process(message("call"), recordEffect);
  assert.deepEqual([settle, codeOf(error)], ["retry", "consumer-paused"]);
  const tx = await pool.connect();
  await tx.query("begin");
  const joined = await inboxWith({})
    .processInTransaction(tx, message("call"), () => 1)
    .catch(codeOf);
  await tx.query("rollback").finally(() => tx.release());
  assert.equal(joined, "consumer-paused");
  assert.deepEqual(await effectsInOrder(pool), ["before"]);

  await admin.resume("accounting", ann);
  assert.deepEqual(await again, ["ack", "ack", "ack"]);
  const order = await until(
    () => effectsInOrder(pool),
    (ids) => ids.includes("stored"),
  );
  await second.stop();
  assert.deepEqual(
    order.filter((id) => id !== "stored"),
    ["before", "1", "2", "3"],
  );
  assert.deepEqual(
    (await admin.decisions()).map(({ kind, by }) => `${kind} ${by}`),
    ["resume ann", "pause ann"],
  );
});

test("a pause in the schema inbox holds for all schemas", async (t) => {
  const { pool } = await tenantDatabase(t, ["a"]);
  const store = postgres(pool, { schema: ({ tenant }) => `tenant_${tenant}` });
  const inbox = () => createInbox({ store, consumer: "accounting", logger: keepLog().logger });
  await inbox().process(payment("a", "before"), () => []);
  await createAdmin({ store: store.home }).pause("accounting", ann);
  assert.equal(codeOf((await inbox().process(payment("a", "m"), () => [])).error), "consumer-paused");
  const tx = await pool.connect();
  await tx.query("begin");
  const joined = await inbox()
    .processInTransaction(tx, payment("a", "m"), () => 1)
    .catch(codeOf);
  await tx.query("rollback").finally(() => tx.release());
  assert.equal(joined, "consumer-paused");
});

test("the messages of a paused schema are kept and acknowledged, while the others go on", async (t) => {
  const { pool } = await tenantDatabase(t, ["a", "b"]);
  const store = postgres(pool, { schema: ({ tenant }) => `tenant_${tenant}` });
  const inbox = () => createInbox({ store, consumer: "accounting", logger: keepLog().logger });
  await inbox().process(payment("a", "before"), () => []);
  const admin = createAdmin({ store: store.storeOf("tenant_a") });
  await admin.pause("accounting", ann);
  const handled: string[] = [];
  const run = runOf(t, inbox(), ({ id }) => void handled.push(id));
  const settled = await run.deliver([payment("a", "a1"), payment("b", "b1")]);
  assert.deepEqual([settled, handled], [["ack", "ack"], ["b1"]]);
  assert.equal((await run.health()).status, "ok");
  await admin.resume("accounting", ann);
  await until(() => handled.includes("a1"));
  await run.stop();
});

test("inbox pause and inbox resume need a known consumer and a reason, and status tells of them", async (t) => {
  const { store, inbox } = await testDesk(t);
  await createInbox({ store, consumer: "accounting" }).process(message("1"), () => []);
  assert.match((await inbox("pause", "acounting", "--why", "x")).stderr, /There are: "accounting"/);
  assert.equal((await inbox("pause", "accounting")).code, 2);
  assert.match((await inbox("pause", "accounting", "--dry-run")).stderr, /would be paused/);
  assert.match((await inbox("status")).stdout, /last applied\naccounting +receiving .* ago/);
  await inbox("pause", "accounting", "--by", "ann", "--why", "wrong rates");
  const { code, stdout, stderr } = await inbox("status");
  assert.equal(code, 3);
  assert.match(stdout + stderr, /accounting +paused[^]*ann paused accounting .* ago: wrong rates/);
  assert.match((await inbox("resume", "accounting", "--why", "mended")).stderr, /is resumed/);
  assert.equal((await inbox("status")).code, 0);
});

test("a paused receiver asks its sender to come again", async (t) => {
  const { inbox, store } = await testInbox(t);
  await createInbox({ store, consumer: "accounting" }).process(message("first"), recordEffect);
  await createAdmin({ store }).pause("accounting", ann);
  const response = outcomeResponse(await inbox.process(message("second"), recordEffect));
  assert.deepEqual([response.status, response.headers.get("retry-after")], [503, "5"]);
});
