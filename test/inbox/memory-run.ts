import type test from "node:test";
import {
  createMessage,
  type Delivery,
  type Inbox,
  type Intake,
  type MessageHandler,
  type RunOptions,
} from "../../src/index.ts";
import type { Settlement } from "../../src/index.ts";
import type { MessageInput } from "../../src/message/message.ts";

/** A run whose source is under the test's hand. */
export function runOf(t: test.TestContext, inbox: Inbox, handler: MessageHandler, options?: RunOptions) {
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
  t.after(() => run.stop());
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
    finished: () => run.finished,
    health: () => run.health(),
    stop: () => run.stop(),
  };
}
