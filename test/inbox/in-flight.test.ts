import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import test from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { defineConsumer, formats, idempotent, type MessageHandler } from "../../src/index.ts";
import { shop } from "../consumer/support.ts";
import { runOf } from "./memory-run.ts";
import { message, testInbox } from "./support.ts";

const ids = ["a", "b", "a", "c", "a", "c", "d"];
const inOrder = ids.map((_, n) => n);
const events = ids.map((id, n) => message(id, { key: "k", payload: JSON.stringify({ id, key: "k", n }) }));

/** A handler that notes the number of each event. It calls `atFirst` for the first event. */
function noting(atFirst?: () => unknown): { seen: number[]; handler: MessageHandler } {
  const seen: number[] = [];
  const handler: MessageHandler = async (given) => {
    if (seen.push((given.json() as { n: number }).n) === 1) await atFirst?.();
  };
  return { seen, handler };
}

for (const way of ["run", "process", "processBatch", "a handler's call"])
  test(`events that share an id keep their order in ${way}`, async (t) => {
    const { inbox } = await testInbox(t, { protect: idempotent() });
    const { seen, handler } = noting();
    const batch = async (): Promise<void> => void (await inbox.processBatch(events, handler));
    if (way === "run") await runOf(t, inbox, handler).deliver(events);
    else if (way === "process") await Promise.all(events.map((one) => inbox.process(one, handler)));
    else if (way === "processBatch") await batch();
    else await inbox.process(message("outer", { key: "other" }), batch);
    assert.deepEqual(seen, inOrder);
  });

for (const hasSchemas of [false, true])
  test(`webhooks that share an id keep their order with ${hasSchemas ? "many schemas" : "one schema"}`, async (t) => {
    const { options, closing, logged } = await shop(t, ["acme"]);
    const { seen, handler } = noting();
    const format = formats.json({ producer: "shop", idPath: "/id", keyPath: "/key" });
    const hook = {
      webhook: { keepFailed: true, verify: false },
      tenant: "acme",
      protect: idempotent(),
      format,
      handler,
    } as const;
    const schema = hasSchemas ? () => "tenant_acme" : undefined;
    const route = closing(defineConsumer({ ...options, schema, routes: { hook } })).route("hook");
    const post = (id: string, n: number): Promise<Response> =>
      route.fetch(
        new Request("http://localhost/webhooks/hook", {
          method: "POST",
          body: JSON.stringify({ id, key: "k", n }),
        }),
      );
    for (const answer of await Promise.all(ids.map(post))) assert.equal(answer.status, 204, logged.join());
    assert.deepEqual(seen, inOrder);
  });

test("a stop gives back the events that wait behind a shared id", async (t) => {
  const { inbox } = await testInbox(t, { protect: idempotent(), maxBatch: 1 });
  const { seen, handler } = noting(() => {
    void run.stop();
    return sleep(50);
  });
  const run = runOf(t, inbox, handler);
  assert.deepEqual(await run.deliver(events), ["ack", ...ids.slice(1).map(() => "release")]);
  assert.deepEqual(seen, [0]);
});

test("other keys and accept do not wait behind a shared id", async (t) => {
  const { inbox } = await testInbox(t, { protect: idempotent() });
  let begun: (finish: (value?: unknown) => void) => void;
  const running = new Promise<() => void>((resolve) => (begun = resolve));
  const { handler } = noting(() => new Promise((finish) => begun(finish)));
  const batch = inbox.processBatch(events, handler);
  const finish = await running;
  assert.equal((await inbox.process(message("x", { key: "other" }), () => {})).outcome, "applied");
  assert.equal((await inbox.accept(message("y", { key: "k" }))).outcome, "stored");
  finish();
  await batch;
});

test("an event that has waited runs in its own caller's asynchronous context", async (t) => {
  const { inbox } = await testInbox(t, { protect: idempotent() });
  const caller = new AsyncLocalStorage<number>();
  const seen: unknown[] = [];
  const handler = (): void => void seen.push(caller.getStore());
  await Promise.all(events.map((one, n) => caller.run(n, () => inbox.process(one, handler))));
  assert.deepEqual(seen, inOrder);
});
