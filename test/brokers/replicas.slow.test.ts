import assert from "node:assert/strict";
import { test } from "node:test";
import { testInbox } from "../inbox/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { until } from "../support/wait.ts";
import { idsOf, openQueue, queueKinds } from "./queues.ts";

for (const kind of queueKinds) {
  test(`${kind.subject.name}: a replica with a slow handler leaves the backlog to another one`, async (t) => {
    const queue = await openQueue(t, kind);
    if (queue === undefined) return;
    const { inboxWith } = await testInbox(t);
    const inbox = () => inboxWith({ lanes: 2, handlerTimeoutMs: 120_000 });
    await queue.publish(idsOf("m", 120));
    let letGo = (): void => undefined;
    const held = new Promise<void>((resolve) => (letGo = resolve));
    const slow = inbox().run(await queue.source(), () => held);
    onTestEnd(t, async () => void (letGo(), await slow.stop()));
    await until(() => slow.stats().deliveries >= 4);
    const fast = inbox().run(await queue.source(), () => []);
    onTestEnd(t, async () => void (await fast.stop()));
    // RabbitMQ's first prefetch is 32.
    await until(() => fast.stats().outcomes.applied >= 120 - 32);
    letGo();
    await until(() => slow.stats().outcomes.applied + fast.stats().outcomes.applied === 120);
    assert.ok(slow.stats().outcomes.applied >= 2);
  });
}
