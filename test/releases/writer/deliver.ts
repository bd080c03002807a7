import { createMessage, type MessageHandler, type Source } from "../../../src/index.ts";
import { until } from "../../support/wait.ts";
import type { Options, payment, Shop } from "../shop.ts";

interface Delivering {
  /** The name of the source, under which the route stores its messages. */
  readonly from: string;
  readonly messages: readonly ReturnType<typeof payment>[];
  readonly handler: MessageHandler;
  readonly options?: Options;
  /** What else to wait for. */
  readonly isDone?: () => Promise<boolean>;
}

const done = (): Promise<void> => Promise.resolve();

/** Runs a queue that delivers each message once, until the inbox has acknowledged them all. */
export async function deliver(
  shop: Shop,
  consumer: string,
  { from, messages, handler, options, isDone }: Delivering,
): Promise<void> {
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
  const run = await shop.route(consumer, { handler, formerNames: [from] }, options).run(() => queue);
  await until(async () => acknowledged === messages.length && (await (isDone?.() ?? true))).finally(() =>
    run.stop(),
  );
}
