import { createMessage, type Inbox, type MessageHandler, type Source } from "../../../src/index.ts";
import { until } from "../../support/wait.ts";
import type { payment } from "../shop.ts";

interface Delivering {
  /** The name of the source. */
  readonly from: string;
  readonly messages: readonly ReturnType<typeof payment>[];
  readonly handler: MessageHandler;
  /** What else to wait for. */
  readonly isDone?: () => Promise<boolean>;
}

const done = (): Promise<void> => Promise.resolve();

/** Runs a queue that delivers each message once, until the inbox has acknowledged them all. */
export async function deliver(inbox: Inbox, { from, messages, handler, isDone }: Delivering): Promise<void> {
  let acknowledged = 0;
  const queue: Source = {
    name: from,
    async start(intake) {
      void intake.deliver(
        messages.map((message) => ({ received: createMessage(message), redelivered: false })),
      );
    },
    async settle(settlements) {
      acknowledged += settlements.filter(([, { kind }]) => kind === "ack").length;
    },
    stop: done,
    close: done,
  };
  const run = inbox.run(queue, handler);
  await until(async () => acknowledged === messages.length && (await (isDone?.() ?? true))).finally(() =>
    run.stop(),
  );
}
