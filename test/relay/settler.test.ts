import assert from "node:assert/strict";
import { test } from "node:test";
import { ignore } from "../../src/errors.ts";
import { SlotLeases } from "../../src/queue/slot-leases.ts";
import type { RelayContext } from "../../src/relay/relay-context.ts";
import { Settler } from "../../src/relay/settler.ts";
import { destinationQueue } from "../../src/store/queue/queue-name.ts";
import { testOutbox } from "../outbox/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { effect, openDestination, relayId, until, verdict } from "./support.ts";

function afterMicrotasks(count: number, work: () => void): void {
  if (count === 0) work();
  else queueMicrotask(() => afterMicrotasks(count - 1, work));
}

test("a slot that ends without a verdict is given back, however close to the end of a write", async (t) => {
  const { store, outbox, commit } = await testOutbox(t);
  await openDestination(store);
  await commit((client) => outbox.send(client, effect("left", { key: "a" })));
  const errors: unknown[] = [];
  const onError = (error: unknown): void => void errors.push(error);
  const context = { store, watch: { works: ignore, failed: onError } } as unknown as RelayContext;
  let afterWrite: (() => void) | undefined;
  const slots = new SlotLeases({
    store,
    queue: destinationQueue("there"),
    workerId: relayId,
    leaseMs: 600_000,
    maxSlots: 64,
    onError,
  });
  onTestEnd(t, () => slots.stop());
  const settler: Settler = new Settler({
    context,
    destination: "there",
    slots,
    onSettled: () => afterWrite?.(),
  });

  for (let microtasks = 0; microtasks < 10; microtasks++) {
    await commit((client) => outbox.send(client, effect(`sent ${microtasks}`, { key: "b" })));
    const { messages } = await slots.take({
      maxMessages: 10,
      maxBytes: 1e9,
      done: [],
      onFree: () => settler.write(),
    });
    const [left, sent] = ["a", "b"].map((key) => messages.find((one) => one.key === key)!);
    assert.notEqual(left!.lease.slot, sent!.lease.slot);
    // As when a rate limit leaves an effect in its queue.
    afterWrite = () => {
      afterWrite = undefined;
      afterMicrotasks(microtasks, () => slots.done(left!));
    };
    settler.add(verdict(sent!));
    slots.done(sent!, { isWritten: false });
    await until(() => slots.isEmpty);
  }
  assert.deepEqual(errors, []);
});
