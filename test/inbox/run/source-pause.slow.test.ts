import assert from "node:assert/strict";
import { test } from "node:test";
import { createAdmin, createMessage, retryIn, type Intake, type Source } from "../../../src/index.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { gate, until } from "../../support/wait.ts";
import { message, testInbox } from "../support.ts";

const who = { by: "ann", why: "a test" };

for (const when of ["before the pause", "after the resume"])
  test(`with order "block", a source resumes although a message began to wait ${when}`, async (t) => {
    const { inbox, store } = await testInbox(t, { consumer: "blocked", order: "block" });
    const admin = createAdmin({ store });
    const told: string[] = [];
    const handled: string[] = [];
    const fails = gate();
    const deliveries = ["first", "second"].map((id) => ({
      received: createMessage(message(id, { key: "k" })),
      redelivered: false,
    }));
    const source: Source = {
      name: "memory",
      start: async (intake: Intake) => void intake.deliver(deliveries),
      async settle(settlements) {
        for (const [delivery, { kind }] of settlements)
          told.push(`${kind} ${deliveries.findIndex((one) => one === delivery)}`);
      },
      pause: async () => void told.push("pause"),
      resume: async () => void told.push("resume"),
      stop: async () => undefined,
      close: async () => undefined,
    };
    if (when === "before the pause") fails.open();
    const run = inbox.run(source, async ({ id }) => {
      handled.push(id);
      await fails.opened;
      return retryIn(3_600_000);
    });
    onTestEnd(t, async () => void (await run.stop()));
    await until(() => handled.length > 0);
    await admin.pause("blocked", who);
    await until(() => told.includes("pause"));
    await admin.resume("blocked", who);
    await until(async () => !(await run.health()).paused);
    fails.open();
    await until(() => told.includes("resume"));
    assert.deepEqual(told, ["pause", "release 0", "release 1", "resume"]);
    assert.deepEqual(handled, ["first"]);
  });

test('with order "block", a source resumes although its message is behind a stored one that waits', async (t) => {
  const { inbox, store } = await testInbox(t, { consumer: "blocked", order: "block" });
  const admin = createAdmin({ store });
  const told: string[] = [];
  const handled: string[] = [];
  let intake: Intake | undefined;
  const source: Source = {
    name: "memory",
    start: async (given) => void (intake = given),
    settle: async (settlements) => void told.push(...settlements.map(([, { kind }]) => kind)),
    pause: async () => void told.push("pause"),
    resume: async () => void told.push("resume"),
    stop: async () => undefined,
    close: async () => undefined,
  };
  await inbox.accept(message("stored", { key: "k" }));
  const run = inbox.run(source, ({ id }) => (handled.push(id), retryIn(3_600_000)));
  onTestEnd(t, async () => void (await run.stop()));
  await until(() => handled.length > 0 && intake !== undefined);
  await intake!.deliver([{ received: createMessage(message("later", { key: "k" })), redelivered: false }]);
  await admin.pause("blocked", who);
  await until(() => told.includes("pause"));
  await admin.resume("blocked", who);
  await until(() => told.includes("resume"));
  assert.deepEqual(told, ["pause", "release", "resume"]);
  assert.ok(!handled.includes("later"));
});

test("after crashes, a pause stops the redelivered messages that a lane has taken, and gives them back in order", async (t) => {
  const { inbox, store, pool } = await testInbox(t, { consumer: "crashing" });
  await pool.query(
    `insert into worker (id, queue, lease_until, careful)
     values (gen_random_uuid(), 'crashing', now() - interval '1 second', true)`,
  );
  const ids = Array.from({ length: 15 }, (_, index) => `m${index}`);
  const deliveries = ids.map((id) => ({
    received: createMessage(message(id, { key: "k" })),
    redelivered: true,
  }));
  const told: string[] = [];
  const handled: string[] = [];
  let intake: Intake | undefined;
  const source: Source = {
    name: "memory",
    start: async (given) => void (intake = given).deliver(deliveries),
    async settle(settlements) {
      for (const [delivery, { kind }] of settlements)
        told.push(`${kind} ${ids[deliveries.findIndex((one) => one === delivery)] ?? "new"}`);
    },
    pause: async () => undefined,
    resume: async () => undefined,
    stop: async () => undefined,
    close: async () => undefined,
  };
  const mayGoOn = gate();
  const run = inbox.run(source, async ({ id }) => {
    if (handled.push(id) === 3) await mayGoOn.opened;
  });
  onTestEnd(t, async () => void (await run.stop()));
  await until(() => handled.length === 3);
  // Another lane takes it, and waits for the group.
  await intake!.deliver([{ received: createMessage(message("new", { key: "other" })), redelivered: false }]);
  await createAdmin({ store }).pause("crashing", who);
  await until(async () => (await run.health()).paused);
  mayGoOn.open();
  await until(() => told.length === ids.length + 1);
  assert.deepEqual(handled, ids.slice(0, 3));
  assert.deepEqual(
    told.filter((one) => one !== "release new"),
    ids.map((id, index) => `${index < 3 ? "ack" : "release"} ${id}`),
  );
});
