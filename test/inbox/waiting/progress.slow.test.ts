import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { sent, type MessageHandler } from "../../../src/index.ts";
import { probeEveryMs } from "../../../src/queue/retry-limit.ts";
import type { Effect } from "../../../src/relay/effect.ts";
import { testOutbox } from "../../outbox/support.ts";
import { effect, networkError, startRelay } from "../../relay/support.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { gate, until } from "../../support/wait.ts";
import { message, testInbox } from "../support.ts";
import type { TestRoute } from "../../support/route.ts";

const range = (count: number) => Array.from({ length: count }, (_, n) => n);

function work(t: TestContext, inbox: TestRoute, handler: MessageHandler) {
  const worker = inbox.work(handler);
  onTestEnd(t, async () => void (await worker.stop()));
}

/** Records the ids of each key, in the order in which they are done. */
function orderOfKeys() {
  const ofKey = new Map<string | undefined, number[]>();
  return {
    add: ({ key, id }: { key?: string | undefined; id: string }) =>
      void ofKey.set(key, [...(ofKey.get(key) ?? []), Number(id)]),
    count: () => [...ofKey.values()].flat().length,
    assertRising() {
      for (const ids of ofKey.values())
        assert.deepEqual(
          ids,
          [...new Set(ids)].sort((a, b) => a - b),
        );
    },
  };
}

test("a stored backlog uses all lanes of two replicas", async (t) => {
  const { inbox, inboxWith } = await testInbox(t, { lanes: 6 }, { max: 16 });
  await inbox.accept(range(400).map((n) => message(`${n}`, { key: `k${n % 20}` })));
  const [done, { opened, open }, running] = [orderOfKeys(), gate(), [0, 0]];
  for (const replica of [0, 1]) {
    work(t, inboxWith({}), async (one) => {
      running[replica]!++;
      await opened;
      done.add(one);
    });
    await until(
      () => running[replica] === 6,
      Boolean,
      () => running,
    );
  }
  open();
  await until(() => done.count() === 400);
  done.assertRising();
});

test("a backlog of effects uses all calls", async (t) => {
  const { store, outbox, commit } = await testOutbox(t);
  const effects = range(1_200).map((n) => effect(`${n}`, { key: `k${n % 30}` }));
  await commit((tx) => outbox.sendAll(tx, effects));
  const [done, { opened, open }] = [orderOfKeys(), gate()];
  let running = 0;
  await startRelay(
    t,
    { store },
    {
      there: {
        async deliver(one) {
          running++;
          await opened;
          done.add(one);
          return sent();
        },
      },
    },
  );
  await until(
    () => running === 16,
    Boolean,
    () => running,
  );
  open();
  await until(() => done.count() === effects.length);
  done.assertRising();
});

test("retries that keep timing out get a quarter of the lanes, and all of them once they succeed", async (t) => {
  const { inbox } = await testInbox(t, { lanes: 8, retry: { delayMs: 0 } }, { max: 10 });
  const done = orderOfKeys();
  const state = { isDown: true, runs: 0, running: 0, most: 0 };
  const recovered = gate();
  let retried = 0;
  work(t, inbox, async (one) => {
    if (one.type !== "crm") return done.add(one);
    const { isDown } = state;
    state.runs++;
    state.most = Math.max(state.most, ++state.running);
    // After the outage, four retries lift the limit, and the next ones fill the lanes.
    await (isDown ? sleep(300) : Number(one.id) >= 30 || ++retried <= 4 ? undefined : recovered.opened);
    state.running--;
    if (isDown) throw new DOMException("The operation timed out.", "TimeoutError");
    done.add(one);
  });
  await inbox.accept(range(60).map((n) => message(`${n}`, { key: `k${n % 30}`, type: "crm" })));
  // Each key's first message, and the retries that were taken before one had failed.
  await until(() => state.runs >= 60 && state.running <= 2);
  await until(async () => ((state.most = 0), await sleep(700), state.most <= 2));
  const { runs } = state;
  await inbox.accept(range(20).map((n) => message(`${100 + n}`, { key: `other ${n}` })));
  await until(() => done.count() === 20 && state.runs >= runs + 5);
  assert.ok(state.most <= 2, `${state.most} retries at a time`);

  state.isDown = false;
  await until(
    () => state.running === 8,
    Boolean,
    () => state,
  );
  recovered.open();
  await until(() => done.count() === 80);
  done.assertRising();
});

test("effects that keep failing slowly get a quarter of the calls, and keep their order", async (t) => {
  const { store, outbox, commit } = await testOutbox(t);
  const done = orderOfKeys();
  const state = { isDown: true, runs: 0, running: 0, most: 0 };
  async function deliver(one: Effect) {
    if (one.type === "crm" && state.isDown) {
      state.runs++;
      state.most = Math.max(state.most, ++state.running);
      await sleep(300);
      state.running--;
      throw new Error("No answer in time.");
    }
    done.add(one);
    return sent();
  }
  const retry = { delayMs: 1, maxDelayMs: 1, maxAttempts: 1_000 };
  await startRelay(
    t,
    { store },
    { there: { deliver, retry, concurrency: 8 } },
    { limits: { pauseAfter: 1_000 } },
  );
  const effects = range(60).map((n) => effect(`${n}`, { key: `k${n % 30}`, type: "crm" }));
  await commit((tx) => outbox.sendAll(tx, effects));
  await until(() => state.runs >= 60);
  await until(async () => ((state.most = 0), await sleep(700), state.most <= 2));
  const { runs } = state;
  await commit((tx) => outbox.send(tx, effect("100")));
  await until(() => done.count() === 1 && state.runs >= runs + 5);
  assert.ok(state.most <= 2, `${state.most} retries at a time`);
  state.isDown = false;
  await until(() => done.count() === 61);
  done.assertRising();
});

test("while a service refuses connections, a backlog is only probed", async (t) => {
  const { inbox, pool } = await testInbox(t, { retry: { delayMs: 0 }, maxBatch: 1 });
  const done = orderOfKeys();
  const state = { isDown: true, runs: 0 };
  const tried = new Set<string>();
  work(t, inbox, (one) => {
    state.runs++;
    tried.add(one.id);
    if (state.isDown) throw networkError("ECONNREFUSED");
    done.add(one);
  });
  await inbox.accept(range(200).map((n) => message(`${n}`, { key: `k${n % 100}` })));
  const due = "select from waiting where state = 'scheduled' and due_at > now() + interval '10 s'";
  await until(async () => tried.size === 100 && (await pool.query(due)).rowCount! >= 98);
  const [before, since] = [state.runs, performance.now()];
  await until(() => state.runs >= before + 6);
  assert.ok(state.runs - before <= 3 + (performance.now() - since) / probeEveryMs);

  // Only a recall can bring them back now.
  await pool.query(
    "update waiting set due_at = now() + interval '1 day' where due_at > now() + interval '10 s'",
  );
  state.isDown = false;
  await until(() => done.count() === 200);
  done.assertRising();
});
