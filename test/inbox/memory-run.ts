import type test from "node:test";
import { createMessage, type Delivery, type Intake, type MessageHandler } from "../../src/index.ts";
import type { Settlement, Source } from "../../src/index.ts";
import type { Run } from "../../src/inbox/run/run.ts";
import type { MessageInput } from "../../src/message/message.ts";
import type { RunOptions } from "../../src/inbox/run/run.ts";

interface Runs {
  run(source: Source, handler: MessageHandler, options?: RunOptions): Run | Promise<Run>;
}

/** A run whose source is under the test's hand. */
export function runOf(t: test.TestContext, inbox: Runs, handler: MessageHandler, options?: RunOptions) {
  let started: (intake: Intake) => void;
  const intake = new Promise<Intake>((resolve) => (started = resolve));
  const open = new Map<Delivery, (kind: Settlement["kind"]) => void>();
  const run = inbox.run(
    {
      name: "memory",
      start: async (given) => started(given),
      async settle(list) {
        for (const [delivery, { kind }] of list) open.get(delivery)?.(kind);
      },
      stop: async () => undefined,
      close: async () => undefined,
    },
    handler,
    options,
  );
  t.after(async () => (await run).stop());
  return {
    /** Resolves when all of the messages are settled. */
    async deliver(messages: readonly MessageInput[]): Promise<Settlement["kind"][]> {
      const deliveries = messages.map((given): Delivery => ({
        received: createMessage(given),
        redelivered: false,
      }));
      const settled = deliveries.map(
        (delivery) => new Promise<Settlement["kind"]>((resolve) => open.set(delivery, resolve)),
      );
      void (await intake).deliver(deliveries);
      return Promise.all(settled);
    },
    end: async () => (await intake).end(),
    finished: async () => (await run).finished,
    health: async () => (await run).health(),
    stop: async () => (await run).stop(),
  };
}
