import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { subscribe } from "../../src/index.ts";
import { again, refused, sent, type Answer } from "../../src/relay/answer.ts";
import { publishEnds, withEnd } from "../../src/relay/effect-end.ts";
import type { Effect } from "../../src/relay/effect.ts";
import { sendingShop } from "../history/sending.ts";
import { testOutbox } from "../outbox/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { effect, startRelay, taken, until, verdict } from "./support.ts";

function hear(t: TestContext): string[] {
  const heard: string[] = [];
  onTestEnd(
    t,
    subscribe("effect-ended", (end) => void heard.push(Object.values(end).join(" "))),
  );
  return heard;
}

const answers: Record<string, (attempt: number) => Answer> = {
  exhausted: () => again("busy"),
  refused: () => refused("no"),
  retried: (attempt) => (attempt === 1 ? again("busy") : sent()),
  unclear: (attempt) => (attempt === 1 ? again("timeout", { ambiguous: true }) : refused("no")),
};

for (const kind of ["deliver", "deliverBatch"] as const)
  test(`each end of an effect has one event, with ${kind}`, async (t) => {
    const place = await testOutbox(t);
    const heard = hear(t);
    const effects = [effect("late", { lifetimeMs: 1 }), ...Object.keys(answers).map((id) => effect(id))];
    await place.commit((tx) =>
      place.outbox.sendAll(
        tx,
        effects.map((one) => ({ ...one, tenant: "acme" })),
      ),
    );
    const deliver = async ({ id, attempt }: Effect) => answers[id]!(attempt);
    const calls =
      kind === "deliver"
        ? { deliver }
        : { deliverBatch: (all: readonly Effect[]) => Promise.all(all.map(deliver)) };
    const relay = await startRelay(t, place, { there: { ...calls, retry: { maxAttempts: 2, delayMs: 1 } } });
    await until(() => heard.length >= 5);
    await relay.stop();
    assert.deepEqual(heard.sort(), [
      "there exhausted acme orders quarantined false false",
      "there late acme orders expired false false",
      "there refused acme orders quarantined false false",
      "there retried acme orders sent true false",
      "there unclear acme orders quarantined true false",
    ]);
  });

test("a verdict under a lost lease has no event", async (t) => {
  const place = await testOutbox(t);
  const heard = hear(t);
  await place.commit((tx) => place.outbox.send(tx, effect("1")));
  let calls = 0;
  async function there(): Promise<Answer> {
    if (++calls > 1) return sent();
    await place.pool.query(
      "update slot set lease_token = nextval('lease'), leased_until = now() where leased_until is not null",
    );
    return refused("no");
  }
  await startRelay(t, place, { there });
  await until(() => heard.length > 0);
  assert.deepEqual(heard, ["there 1  orders sent true false"]);
});

test("of two verdicts about one effect, only that of the later lease has an event", async (t) => {
  const heard = hear(t);
  const [lost, held] = [
    taken({ lease: { slot: 0, token: "9" } }),
    taken({ lease: { slot: 0, token: "10" } }),
  ];
  const crashed = verdict(held, { action: "quarantine", outcome: "rejected", code: "crashed" });
  await publishEnds([withEnd("there", held, crashed), withEnd("there", lost, verdict(lost))], []);
  assert.deepEqual(heard, ["there m1  orders quarantined true false"]);
});

test("a resend that is refused says that it is one, and that the effect has arrived", async (t) => {
  const shop = await sendingShop(t);
  const heard = hear(t);
  await shop.ask({ id: "1" });
  await shop.relay();
  shop.receiver.answer = () => refused("no");
  await shop.resend();
  await shop.relay();
  assert.deepEqual(heard, ["partner 1  shop sent true false", "partner 1  shop quarantined true true"]);
});
