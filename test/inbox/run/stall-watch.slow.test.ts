import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { createMessage, type Intake, type MessageHandler } from "../../../src/index.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { gate, until } from "../../support/wait.ts";
import { message, testInbox } from "../support.ts";
import type { TestRoute } from "../../support/route.ts";

const stalledAfterMs = 3_000;
/** This limit uses real time. On a busy machine, the default would end the slow handler before the stopped clock has moved enough. */
const handlerTimeoutMs = 600_000;

/**
 * Stops the clock, and returns an `until` that moves it on by the time between two of its questions. So no time passes for a run while this
 * process or the database stands still.
 */
function stopClock(t: TestContext): typeof until {
  let now = Math.ceil(performance.now());
  const clock = t.mock.method(performance, "now", () => now);
  onTestEnd(t, () => clock.mock.restore());
  return (ask, holds) => until(() => ((now += 10), ask()), holds);
}

/** A replica of a queue whose lag includes what is unacknowledged, as that of NATS does. */
function replica(t: TestContext, inbox: TestRoute, queue: { lag: number }, handler: MessageHandler) {
  let intake: Intake | undefined;
  const done = (): Promise<void> => Promise.resolve();
  const run = inbox.run(
    {
      name: "queue",
      start: (given) => done().then(() => void (intake = given)),
      settle: (list) => done().then(() => void (queue.lag -= list.length)),
      lag: () => Promise.resolve(queue.lag),
      stop: done,
      close: done,
    },
    handler,
    { stalledAfterMs },
  );
  onTestEnd(t, async () => void (await run.stop()));
  return {
    health: () => run.health(),
    async deliver(id: string): Promise<void> {
      await until(() => intake !== undefined);
      queue.lag++;
      await intake!.deliver([{ received: createMessage(message(id)), redelivered: false }]);
    },
  };
}

test("one slow message stalls only its own replica, and a backlog that nobody works on stalls all", async (t) => {
  const { inboxWith } = await testInbox(t, { handlerTimeoutMs });
  const queue = { lag: 0 };
  const mayEnd = gate();
  const replicas = [1, 2, 3].map(() => replica(t, inboxWith({}), queue, () => mayEnd.opened));
  onTestEnd(t, () => mayEnd.open());
  const passUntil = stopClock(t);
  const healths = () => Promise.all(replicas.map((one) => one.health()));
  const statuses = async () => (await healths()).map(({ status }) => status).join(" ");
  await passUntil(healths, (all) => all.every(({ idleMs }) => idleMs >= stalledAfterMs));

  await replicas[0]!.deliver("slow");
  assert.equal(await statuses(), "ok ok ok", "the message has only just come");
  await passUntil(statuses, (all) => all.startsWith("stalled"));
  const { idleMs } = await replicas[1]!.health();
  await passUntil(replicas[1]!.health, (later) => later.idleMs >= idleMs + stalledAfterMs);
  assert.equal(await statuses(), "stalled ok ok");

  mayEnd.open();
  await passUntil(statuses, (all) => all === "ok ok ok");
  queue.lag = 40;
  await passUntil(statuses, (all) => all === "stalled stalled stalled");
});

test("a worker that has long been idle is stalled only when its message has waited", async (t) => {
  const { inbox } = await testInbox(t, { handlerTimeoutMs });
  const [begun, mayEnd] = [gate(), gate()];
  const work = inbox.work(() => (begun.open(), mayEnd.opened), { stalledAfterMs });
  onTestEnd(t, async () => void (mayEnd.open(), await work.stop()));
  const passUntil = stopClock(t);
  await passUntil(() => work.health().idleMs >= stalledAfterMs);
  await inbox.accept(message("slow"));
  await begun.opened;
  assert.equal(work.health().status, "ok");
  await passUntil(() => work.health().status === "stalled");
});
